// How long a reader waits, on an idle machine: from opening the page to the first
// picture, from a click to the new verdict, and to the losses at all other
// moments. Only the size is the same everywhere, so only it can fail.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { folder, root, serve } from './site.js';

const require = createRequire(join(root, 'tests/reports/viewer/package.json'));
const { chromium } = require('playwright-core');

test('the download is at most 3 MB', (t) => {
  // playground.html is the same once more, as one file for a release.
  const files = readdirSync(folder, { recursive: true }).filter((name) => name !== 'playground.html')
    .map((name) => join(folder, name)).filter((name) => statSync(name).isFile());
  const bytes = files.reduce((sum, name) => sum + gzipSync(readFileSync(name)).length, 0);
  t.diagnostic(`${(bytes / 1e6).toFixed(2)} MB, compressed`);
  assert.ok(bytes <= 3e6, `${bytes} bytes`);
});

test('the reader does not wait', async (t) => {
  const site = await serve();
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', '--disable-gpu'],
  });
  const page = await browser.newPage();
  await page.addInitScript(() => {
    new MutationObserver(() => { if (document.querySelector('.scene')) window.first ??= performance.now(); })
      .observe(document, { childList: true, subtree: true });
  });
  await page.goto(site.address);
  await page.waitForFunction(() => window.first);
  t.diagnostic(`first picture after ${Math.round(await page.evaluate(() => window.first))} ms`);
  await page.waitForFunction(() => !document.querySelector('.below').textContent.includes('…'), { timeout: 60_000 });
  for (const name of ['Cut power to n1', 'Cut the link between n1 and n2', 'Cut the link between n1 and n3']) {
    const [verdict, bars] = await page.evaluate(async (label) => {
      const until = async (done) => { while (!done()) await new Promise((next) => { setTimeout(next, 2); }); };
      const button = () => document.querySelector(`[aria-label="${label}"]`);
      const began = performance.now();
      button().click();
      await until(() => !button() && !document.querySelector('main[aria-busy=true]'));
      const shown = performance.now();
      await until(() => document.querySelector('.bar') && !document.querySelector('.bar.open'));
      return [shown - began, performance.now() - began].map(Math.round);
    }, name);
    t.diagnostic(`${name}: verdict after ${verdict} ms, all moments after ${bars} ms`);
  }
  await browser.close();
  site.close();
});
