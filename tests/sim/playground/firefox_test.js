// The playground in Firefox. Puppeteer, because Playwright cannot drive the
// Firefox of Debian.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import puppeteer from 'puppeteer-core';
import { serve } from './site.js';

let site;
let browser;
let page;
const problems = [];

before(async () => {
  site = await serve();
  browser = await puppeteer.launch({
    browser: 'firefox', executablePath: process.env.FIREFOX ?? '/usr/bin/firefox-esr', timeout: 120_000, protocolTimeout: 180_000,
  });
  page = await browser.newPage();
  await page.setViewport({ width: 1440, height: 900 });
  page.on('pageerror', (error) => problems.push(String(error)));
  await page.goto(site.address);
});
after(async () => {
  await browser.close();
  site.close();
});
const says = (words) => page.waitForFunction(
  (text) => new RegExp(text).test(document.querySelector('h1').textContent), { timeout: 90_000 }, words);

test('a click runs the simulator', async () => {
  await says('No acknowledged write is lost');
  for (const name of ['Cut power to n1', 'Cut the link between n1 and n2', 'Cut the link between n1 and n3']) {
    const button = `[aria-label="${name}"]`;
    await page.click(button);
    // The result of the run may move the next button.
    await page.waitForSelector(`main[aria-busy="false"]:not(:has(${button}))`, { timeout: 90_000 });
  }
  await says('\\d+ of \\d+ acknowledged writes are lost');
});

test('the labs can be done', async () => {
  const labs = await page.$$eval('.pick option', (options) => options.length);
  for (let lab = 0; lab < labs; lab += 1) {
    await page.select('.pick', String(lab));
    await page.click('.try li button');
    await page.waitForSelector('.try li:first-child .got', { timeout: 120_000 }).catch(async (problem) => {
      // These two take more than a click; the test in Chromium does them.
      const text = await page.$eval('.try li', (item) => item.textContent);
      assert.match(text, /^(Drag|Run 40)/, `lab ${lab + 1}: ${problem}`);
    });
  }
});

test('no errors', () => { assert.deepEqual(problems, []); });
