// The playground in a real browser, with the simulator inside.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { folder, root, serve, wringer } from './site.js';

const require = createRequire(join(root, 'tests/reports/viewer/package.json'));
const { chromium } = require('playwright-core');
let site;
let browser;
const problems = [];

before(async () => {
  site = await serve();
  browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', '--disable-gpu'],
  });
});
after(async () => {
  await browser.close();
  site.close();
});

async function open(hash = '', options = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, ...options });
  const page = await context.newPage();
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (line) => { if (line.type() === 'error') problems.push(line.text()); });
  await page.goto(`${site.address}#${hash}`);
  await page.waitForSelector('.below tr, section .verdict, .told', { timeout: 60_000 });
  return page;
}
const head = (page) => page.textContent('h1');
// The verdict follows a click within a moment.
const says = (page, words) => page.waitForFunction(
  (text) => new RegExp(text).test(document.querySelector('h1').textContent), words, { timeout: 20_000 });
const name = (text) => `[aria-label="${text}"]`;
const bothLinks = 'link:n1-n2@800+1200,link:n1-n3@800+1200';

test('the page that is one file runs the simulator without a server', async () => {
  const page = await (await browser.newContext({ offline: true })).newPage();
  page.on('pageerror', (error) => problems.push(String(error)));
  await page.goto(`file://${join(folder, 'playground.html')}`);
  await page.locator('.try button').nth(1).click();
  await page.waitForSelector('h1 .bad', { timeout: 120_000 });
  await page.getByText('Open a scenario …').click();
  await page.getByText('gallery/torn-wal.toml').waitFor();
});

test('on a phone, a task shows its picture, and the next lab gets the focus', async () => {
  const page = await open('', { viewport: { width: 375, height: 667 }, hasTouch: true, isMobile: true });
  assert.equal(await page.textContent(name('Cut power to n1')), 'unplug');
  await page.locator('.try button').nth(2).tap();
  await page.waitForSelector('.try li:nth-child(3).done');
  await page.waitForFunction(() => Math.abs(document.querySelector('main').getBoundingClientRect().top) < 2);
  await page.getByText('Show it now').tap();
  await page.getByText('Next lab').tap();
  await page.waitForFunction(() => document.activeElement.textContent === 'What does waiting cost?');
});

test('two failures must meet before a write is lost', async () => {
  const page = await open();
  await says(page, 'No acknowledged write is lost');
  await page.click(name('Cut power to n1'));
  await page.waitForSelector('.try .done');  // the first task ticks itself when its run has ended
  await says(page, 'No acknowledged write is lost');
  await page.click(name('Cut the link between n1 and n2'));
  await page.click(name('Cut the link between n1 and n3'));
  await says(page, '\\d+ of \\d+ acknowledged writes are lost');
  await page.waitForFunction(() => document.querySelectorAll('.try .done').length >= 2);
  await page.context().close();
});

test('the verdict has the count of the command line, and a cause that happened', async () => {
  for (const [address, words] of [
    ['majority,memory,wipe:all@1500+300', /(\d+) of \1 acknowledged writes are lost.*empty disks?\./s],
    ['clock,memory,power:n1@1500+700,power:n2@1500+700', /only in memory when the power failed/],
    ['leader,disk,nodes1,slow:n1@1500+1000', /Active fault: the disk on n1/],
    ['leader,disk,freeze:n1@1500+400', /Active fault: n1 is paused/],
  ]) {
    const page = await open(address);
    assert.match(await page.textContent('body'), words);
    await page.context().close();
  }
});

test('keys do what the mouse does', async () => {
  const page = await open(`leader,disk,${bothLinks},power:n1@1500+700`);
  await says(page, 'are lost');
  const before = await page.textContent('output');
  await page.keyboard.press('ArrowRight');
  assert.notEqual(await page.textContent('output'), before);
  await page.keyboard.press('4');
  await says(page, 'No acknowledged write is lost');
  await page.keyboard.press('1');
  await says(page, 'are lost');
  await page.focus(name('When: n1 loses power'));
  for (let i = 0; i < 8; i += 1) await page.keyboard.press('ArrowRight');
  await says(page, 'No acknowledged write is lost');  // the copies have caught up
  await page.context().close();
});

test('the address holds the whole run', async () => {
  const page = await open(`leader,disk,${bothLinks},power:n1@1500+700,t1500,lab1`);
  await says(page, 'are lost');
  const again = await open(new URL(page.url()).hash.slice(1));
  assert.equal(await head(again), await head(page));
  await again.context().close();
  await page.context().close();
});

// How a reader presses something.
const hands = {
  mouse: { press: (part) => part.click() },
  keyboard: { press: async (part) => { await part.focus(); await part.press('Enter'); } },
  'finger on a phone': {
    press: (part) => part.tap(), options: { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true },
  },
};

for (const [hand, { press, options }] of Object.entries(hands)) {
  test(`every lab can be done with a ${hand}`, async () => {
    const page = await open('', options);
    const titles = await page.locator('.pick option').allTextContents();
    const labs = titles.length;
    const pages = readdirSync(join(root, 'docs/learn/labs')).filter((file) => /^\d/.test(file));
    assert.deepEqual(titles, pages.map((file, i) => `${i + 1}. ${readFileSync(join(root, 'docs/learn/labs', file), 'utf8').match(/: (.*)/)[1]}`));
    for (let lab = 0; lab < labs; lab += 1) {
      await page.selectOption('.pick', String(lab));
      await press(page.locator('.lab fieldset label input').first());
      if (hand === 'keyboard') await page.keyboard.press('Space');
      const tasks = await page.locator('.try li').count();
      for (let task = 0; task < tasks; task += 1) {
        const item = page.locator('.try li').nth(task);
        await press(item.locator('button'));
        const text = await item.textContent();
        if (text.startsWith('Drag')) {
          for (const key of ['ArrowLeft', 'ArrowLeft', 'ArrowRight']) {
            await page.locator(name('When: n1 loses power')).press(key);
            await page.waitForSelector('main[aria-busy=false]');
          }
        }
        if (text.startsWith('Run 40')) await press(page.getByRole('button', { name: 'Run 40 other seeds' }));
        await item.locator('.got').waitFor({ timeout: 60_000 }).catch(() => assert.fail(`lab ${lab + 1}: ${text}`));
      }
      await page.locator('.why').waitFor();
    }
    await page.context().close();
  });
}

for (const [hand, { press, options }] of Object.entries(hands)) {
  test(`each link of five nodes can be cut with a ${hand}`, async () => {
    const page = await open('majority,disk,nodes5', options);
    for (const [a, b] of [['n1', 'n5'], ['n2', 'n4']]) {
      if (hand === 'finger on a phone') {
        await page.selectOption(name(`Other faults for ${a}`), `link:${b}`);
      } else if (hand === 'keyboard') {
        await press(page.locator(name(`Cut the link between ${a} and ${b}`)));
      } else {
        // In the middle of the line, where no node covers it.
        await page.locator(name(`Cut the link between ${a} and ${b}`)).dispatchEvent('click');
      }
      await page.locator(name(`Restore the link between ${a} and ${b}`)).waitFor({ state: 'attached' });
    }
    await page.context().close();
  });
}

test('keys are seen while they move, and the page says who served them', async () => {
  const page = await open('groups2,majority,t1000');
  await page.getByRole('button', { name: 'move keys' }).click();
  await page.getByText('no group served them').waitFor();
  const states = new Set();
  await page.locator(name('Time')).focus();
  for (let time = 1000; time < 3400; time += 50) {
    await page.locator(name('Time')).fill(String(time));
    for (const state of await page.locator('.group i').evaluateAll((all) => all.map((one) => one.className))) states.add(state);
  }
  assert.deepEqual([...states].sort(), ['arrives', 'leaves', 'owned']);
  await page.context().close();
});

test('what needs SQLite names the command to run instead', async () => {
  const page = await open('file:mutants/pb_reads_without_round.toml');
  await page.getByText('scripts/wringer run scenarios/mutants/pb_reads_without_round.toml').waitFor();
  await page.context().close();
});

// Drops a file on the page.
const drop = (page, name, text) => page.evaluate(([file, toml]) => {
  const data = new DataTransfer();
  data.items.add(new File([toml], file));
  dispatchEvent(new DragEvent('drop', { dataTransfer: data, cancelable: true }));
}, [name, text]);
const ran = (page) => page.waitForSelector('section[aria-busy=false] .verdict', { timeout: 60_000 });

test('a file that is dropped on the page runs, can be broken, and its link holds it', async () => {
  const page = await open();
  await drop(page, 'mine.toml', readFileSync(join(root, 'scenarios/smoke/three_nodes.toml'), 'utf8'));
  await ran(page);
  const view = page.locator('section[aria-label="Scenario file"]');
  assert.deepEqual(await view.locator('.node').evaluateAll((all) => all.map((one) => one.ariaLabel)), ['n1', 'n2', 'n3']);
  await view.locator(name('Cut power to n1')).click();
  await view.locator(name('When: n1 loses power')).waitFor();
  await ran(page);
  await view.getByText('n1 loses power').first().waitFor();
  await page.waitForFunction(() => location.hash.includes('text:') && location.hash.includes('power:n1'));
  const again = await open(new URL(page.url()).hash.slice(1));
  await ran(again);
  assert.equal(await again.textContent('section h1'), await page.textContent('section h1'));
  await again.context().close();
  // The report is one click away.
  await view.getByRole('button', { name: 'Open the report' }).click();
  await page.frameLocator('.report').locator('h1').waitFor();
  // A mistake is shown with its line.
  await drop(page, 'wrong.toml', 'format = 1\nname = "x"\n[cluster]\nnods = 3\n');
  await page.getByText('wrong.toml:4').waitFor();
  await page.context().close();
});

test('a file shows a loss that its design allows, and possible fixes', async () => {
  const page = await open('file:gallery%2Fasync-failover.toml');
  await ran(page);
  assert.match(await page.textContent('section h1'), /lost \d+ of .* acknowledged writes/);
  await page.getByText('Possible fixes').waitFor();
  await page.locator('section .try button').first().click();
  await page.waitForFunction(() => /kept/.test(document.querySelector('section h1').textContent), undefined, { timeout: 60_000 });
  await page.context().close();
});

test('the scenario on the page gives its digest with the native program', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'wringer-playground-'));
  for (const design of [`leader,disk,${bothLinks},power:n1@1500+700`, 'all,disk,link:n1-n2@800+1200',
    'majority,memory,power:all@1500+700', 'majority,disk,nodes5,alone:n2@900+1200', 'one,memory,freeze:n3@900+1000',
    'nodes1,memory,engine-lsm,power:n1@1500+700', 'groups2,majority,move:all@1000+0,crash:n1@1400+700',
    'clock,disk,clients2,seed2,ahead:n1@1000+0,link:n1-n3@1100+1200']) {
    const page = await open(design);
    const file = join(folder, 'playground.toml');
    writeFileSync(file, await page.textContent('pre'));
    const words = ['run', file, '--json', '--no-keep', '--quiet'];
    // A run may fail: its digest counts.
    const { digest } = JSON.parse(spawnSync(wringer, words, { encoding: 'utf8' }).stdout);
    const shown = await page.locator('.below code').first().textContent();
    const page2 = await page.textContent('.below');
    assert.ok(page2.replaceAll(' ', '').includes(digest), `${design}: ${digest} ${shown}`);
    await page.context().close();
  }
  rmSync(folder, { recursive: true });
});

test('nothing overlaps or is too wide', async () => {
  for (const width of [1440, 1024, 800, 390, 360]) {
    for (const design of [`leader,disk,${bothLinks},power:n1@1500+700,t1700`, 'majority,memory,nodes5,power:all@1500+700,t1700',
      'groups2,majority,move:all@1000+0,t1500']) {
      const page = await open(design, { viewport: { width, height: 900 } });
      const found = await page.evaluate(() => {
        const boxes = [...document.querySelectorAll('.scene .node, .scene .client, .linkcut, .allcut')]
          .map((e) => [e.getAttribute('aria-label') ?? e.className, e.getBoundingClientRect()]);
        const overlaps = boxes.flatMap(([a, p], i) => boxes.slice(i + 1)
          .filter(([, q]) => p.left < q.right - 1 && q.left < p.right - 1 && p.top < q.bottom - 1 && q.top < p.bottom - 1)
          .map(([b]) => `${a} × ${b}`));
        for (const control of document.querySelectorAll('.scene .node .break')) {
          if (control.getBoundingClientRect().right > control.closest('.node').getBoundingClientRect().right) overlaps.push('a button leaves its node');
        }
        return { overlaps, beyond: document.documentElement.scrollWidth - innerWidth };
      });
      assert.deepEqual(found.overlaps, [], `${width} ${design}`);
      assert.ok(found.beyond <= 0, `${found.beyond} px too wide at ${width}`);
      await page.context().close();
    }
  }
});

test('no errors in the console', () => { assert.deepEqual(problems, []); });
