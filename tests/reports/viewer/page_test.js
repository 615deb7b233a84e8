// The report page in a real browser. PAGES names a folder with pages that
// scripts/checks/page-test has made:
//
//   sample.html  a run that failed, with a story of three steps
//   good.html    a run that passed
//   alone.html   a run of one node
//   scan.html    a run in which a scan is wrong
//   skew.html    a run with a cycle of transactions
//   cycle.html   `check` of transactions
//   order.html   `check` of a register
//   program.html a real program that logs an error; missing if guests cannot run
//   sweep.html   a sweep with failures
//   compare.html three designs, of which one loses writes
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { open } from './browser.js';

const file = (name) => join(process.env.PAGES, `${name}.html`);
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
let browser;
before(async () => { browser = await open(); });
after(async () => { await browser.close(); });

async function accessibilityFaults(page) {
  await page.evaluate(axe);
  const { violations } = await page.evaluate(() => globalThis.axe.run(document, {
    runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'],
  }));
  return violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.html.slice(0, 120)).join(' | ')}`);
}

const noGuests = !existsSync(file('program')) && 'SKIPPED: programs need user namespaces';

for (const name of ['sample', 'good', 'compare', 'skew', 'cycle', 'order', 'sweep', ...noGuests ? [] : ['program']]) {
  test(`${name}: fits every viewport width, with no network requests or script errors`, async () => {
    const page = await browser.show(file(name));
    for (const width of [1, 40]) {  // too narrow for anything, but the page must go on
      await page.setViewportSize({ width, height: 800 });
      await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    }
    for (const width of [390, 768, 1280, 1920]) {
      await page.setViewportSize({ width, height: 800 });
      await page.waitForTimeout(100);
      const beyond = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(beyond <= 0, `${beyond} px too wide at ${width}`);
    }
    assert.deepEqual(browser.faults, []);
    await page.close();
  });

  test(`${name}: meets WCAG AA in light and dark mode`, async () => {
    const page = await browser.show(file(name));
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await accessibilityFaults(page), [], colorScheme);
    }
    await page.close();
  });
}

test('no source file imports itself through others, not even for a type', () => {
  const files = globSync(join(import.meta.dirname, '../../../reports/viewer/src/**/*.{ts,tsx}'));
  const imports = new Map(files.map((path) => [path.replace(/\.tsx?$/, ''),
    [...readFileSync(path, 'utf8').matchAll(/from '(\.[^']+)'/g)].map(([, name]) => join(dirname(path), name))]));
  assert.ok(imports.size > 20);
  const visit = (path) => {
    for (const next of imports.get(path.at(-1)) ?? []) {
      assert.ok(!path.includes(next), [...path, next].join(' -> '));
      visit([...path, next]);
    }
  };
  for (const name of imports.keys()) visit([name]);
});

test('logs can be searched and filtered, and selected on the timeline', { skip: noGuests }, async () => {
  const page = await browser.show(file('program'));
  const shown = (kind) => page.locator(`#log pre > .${kind}:visible`);
  const all = await shown('out').count();
  await page.getByLabel('Search the logs').fill('RECOVERED keys');
  assert.match(await shown('out').innerText(), /recovered \d+ keys/);
  await page.getByLabel('Search the logs').fill('');
  assert.equal(await shown('out').count(), all);
  for (const filter of ['only warnings and errors', 'only lines that are new since the first fault']) {
    await page.getByLabel(filter).check();
    assert.match(await shown('out').last().innerText(), /checksum mismatch/);
    assert.ok(await shown('out').count() < all);
    await page.getByLabel(filter).uncheck();
  }
  assert.equal(await shown('data').count(), 0);
  await page.getByLabel('message contents').check();
  assert.match(await shown('data').last().innerText(), /to [cn]\d+: \{"/);
  await shown('problem').click();
  assert.match(await page.locator('.info').innerText(), /n1 at .*checksum mismatch/);
  await page.keyboard.press('z');
  await page.waitForTimeout(400);
  await page.getByLabel('only the visible time range').check();
  assert.ok(await shown('out').count() < all);
  assert.match(await page.locator('#curves h2').first().innerText(), /averaged over/);
  await page.close();
});

test('every command can be copied', async () => {
  for (const name of ['sample', 'compare', 'cycle', 'sweep']) {
    const page = await browser.show(file(name));
    const buttons = page.getByRole('button', { name: 'Copy' });
    assert.equal(await buttons.count(), await page.locator('.repro code').count(), name);
    await buttons.first().click();
    await page.getByText('Copied').waitFor();
    await page.close();
  }
});

test('a run that passed says what was not checked', async () => {
  const page = await browser.show(file('good'));
  assert.match(await page.locator('.verdict').innerText(), /Not checked\W+\w/);
  await page.close();
});

test('the scenario of a run can be downloaded', async () => {
  const page = await browser.show(file('skew'));
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download the scenario').click()]);
  assert.match(readFileSync(await download.path(), 'utf8'), /^seed\s*=/m);
  await page.close();
});

test('keyboard shortcuts select a step, zoom to it and reset the view', async () => {
  const page = await browser.show(file('sample'));
  const view = async () => {
    await page.waitForTimeout(600);  // the move, then the address
    const [, from, to] = new URL(page.url()).hash.match(/t=([\d.]+?)\.\.([\d.]+)/);
    return to - from;
  };
  await page.keyboard.press('0');  // the address follows what a reader does
  const home = await view();
  for (const key of ['j', 'j', 'j']) await page.keyboard.press(key);
  const chosen = page.locator('[data-step][aria-current]');
  assert.equal(await chosen.getAttribute('data-step'), '2');
  assert.match(await page.locator('.info').innerText(), /client \d+ · called at/);
  await page.keyboard.press('z');
  assert.ok(await view() < home / 10);
  await page.keyboard.press('0');
  assert.ok(Math.abs(await view() - home) < home / 100);
  await page.keyboard.press('Escape');
  assert.equal(await chosen.count(), 0);
  await page.close();
});

// The visible time range in seconds, once the view has stopped moving.
async function viewOf(page, act) {
  await page.evaluate(() => history.replaceState(null, '', '#'));
  await act();
  await page.waitForURL(/t=/);
  await page.waitForTimeout(600);
  return new URL(page.url()).hash.match(/t=([\d.]+?)\.\.([\d.]+)/).slice(1).map(Number);
}

test('a hidden timeline does not freeze the page', async () => {
  const page = await browser.show(file('sample'));
  for (const hidden of [true, false]) {
    await page.evaluate((hide) => { document.body.hidden = hide; }, hidden);
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
  }
  await page.locator('[data-step="0"]').click();
  assert.equal(await page.locator('[data-step="0"]').getAttribute('aria-current'), 'true');
  await page.close();
});

test('each step shows its moment, wherever the view was', async () => {
  for (const name of ['sample', 'skew']) {
    const page = await browser.show(file(name));
    const { stories } = JSON.parse(await page.locator('#data').textContent());
    for (const [at, { t }] of stories[0].steps.entries()) {
      await viewOf(page, async () => { for (const key of '+++') await page.keyboard.press(key); });
      const [from, to] = await viewOf(page, () => page.locator(`[data-step="${at}"]`).first().click());
      assert.ok(from - 1e-4 <= t / 1e6 && t / 1e6 <= to + 1e-4, `${name}, step ${at} at ${t} µs: ${from}..${to}`);
    }
    await page.close();
  }
});

test('evidence never moves the view to an empty range', async () => {
  const page = await browser.show(file('good'));
  for (const button of await page.locator('[data-evidence]').all()) {
    const [, to] = await viewOf(page, () => button.click());
    assert.ok(to > 0.001, await button.innerText());
  }
  await page.close();
});

test('a reload keeps the selected step', async () => {
  const page = await browser.show(file('sample'));
  for (const at of [0, 1, 2]) {
    await viewOf(page, () => page.locator(`[data-step="${at}"]`).click());
    await page.reload();
    await page.locator(`[data-step="${at}"][aria-current]`).waitFor();
  }
  await page.close();
});

test('search finds what the page calls an operation, and Esc ends it', async () => {
  const page = await browser.show(file('sample'));
  await page.locator('[data-step="2"]').click();
  const label = await page.locator('.info b').innerText();
  for (const query of [label, 'write', 'read']) {
    await page.getByLabel('Find operations').fill(query);
    assert.match(await page.locator('.found').innerText(), /^[1-9][\d,]* found$/, query);
  }
  await page.keyboard.press('Escape');
  await page.locator('.found:empty').waitFor({ state: 'attached' });
  await page.close();
});

test('Space pauses after a click on Play', async () => {
  const page = await browser.show(file('sample'));
  await page.getByRole('button', { name: 'Play' }).first().click();
  await page.locator('.playback').getByRole('button', { name: 'Pause' }).waitFor();
  await page.keyboard.press(' ');
  await page.locator('.playback').getByRole('button', { name: 'Play' }).waitFor();
  await page.close();
});

test('clicking a step or a fault selects it', async () => {
  const page = await browser.show(file('sample'));
  await page.locator('[data-step="0"]').click();
  assert.equal(await page.locator('[data-step="0"]').getAttribute('aria-current'), 'true');
  await page.locator('[data-fault="0"]').click();
  assert.equal(await page.locator('[data-fault="0"]').getAttribute('aria-current'), 'true');
  await page.close();
});

test('the failure animation can be played, paused and stepped', async () => {
  const page = await browser.show(file('sample'));
  await page.getByRole('button', { name: 'Play' }).first().click();
  assert.equal(await page.locator('.playback .node').count(), 2);  // n3 got no entry
  const time = async () => Number.parseFloat(await page.locator('.playback output').innerText());
  const before = await time();
  await page.waitForFunction(
    (then) => Number.parseFloat(document.querySelector('.playback output').innerText) > then, before);
  await page.locator('.playback').getByRole('button', { name: 'Pause' }).click();
  // Two steps may be closer than the digits that are shown.
  const step = async (name) => {
    for (let i = 0; i < 6; ++i) await page.getByRole('button', { name }).click();
  };
  await step('One step forward');
  const late = await time();
  assert.ok(late > before);
  await step('One step back');
  assert.ok(await time() < late);
  await step('One step forward');
  await page.locator('[data-step="0"]').click();
  assert.ok(await time() < late);
  assert.deepEqual(browser.faults, []);
  await page.close();
});

test('search counts the operations that match every word', async () => {
  const page = await browser.show(file('sample'));
  await page.keyboard.press('/');
  await page.keyboard.type('client 1 put');
  assert.match(await page.locator('.found').innerText(), /^\d+ found$/);
  await page.keyboard.press('Enter');
  assert.match(await page.locator('.found').innerText(), /^\d+ of \d+$/);
  await page.keyboard.press('Control+A');
  await page.keyboard.type('unknown');
  assert.equal(await page.locator('.found').innerText(), '1 found');
  await page.close();
});

test('an incorrect scan is highlighted with details, and scans are searchable', async () => {
  const page = await browser.show(file('scan'));
  await page.keyboard.press('0');
  await page.keyboard.press('j');
  assert.match(await page.locator('.info').innerText(),
    /^scan \S+.*: \d+ rows\s*client \d · called at .* served by n\d .* · .*k\d+ = v\d+, /);
  await page.waitForURL(/op=/);
  const [, from, to] = new URL(page.url()).hash.match(/t=([\d.]+?)\.\.([\d.]+)/);
  assert.ok(to - from > 0.015 && to - from < 0.1, `${from}..${to}`);
  await page.keyboard.press('/');
  await page.keyboard.type('scan');
  assert.match(await page.locator('.found').innerText(), /^\d{3} found$/);
  await page.keyboard.type(' get');
  assert.doesNotMatch(await page.locator('.found').innerText(), /[1-9]/);
  assert.deepEqual(browser.faults, []);
  await page.close();
});

test('per-node charts label each node and omit metrics that are always zero', async () => {
  const page = await browser.show(file('sample'));
  for (const title of ['Replication lag, in entries', 'Disk queue length']) {
    const legend = page.locator('figure', { hasText: title }).locator('.u-legend');
    assert.match(await legend.innerText(), /n1[^]*n2[^]*n3/);
  }
  await page.close();
  const alone = await browser.show(file('alone'));
  assert.equal(await alone.getByText('Replication lag').count(), 0);
  await alone.close();
});

test('writes and reads have their own plots, which mark the outages', async () => {
  const outagesOf = async (name) => {
    const page = await browser.show(file(name));
    assert.equal(await page.getByText('Reads per second').count(), 1);
    const outages = await page.locator('figure', { hasText: 'Writes per second' }).getAttribute('aria-label');
    await page.close();
    return outages;
  };
  assert.match(await outagesOf('failover'), /^no writes for 500 ms from [\d.]+\ss$/);
  assert.equal(await outagesOf('alone'), null);
});

test('the load is plotted only if it changes', async () => {
  for (const [name, plots] of [['sample', 1], ['alone', 0]]) {
    const page = await browser.show(file(name));
    assert.equal(await page.getByText('Load, in % of the base rate').count(), plots);
    await page.close();
  }
});

test('the report is readable without JavaScript', async () => {
  const plain = await open({ javaScriptEnabled: false });
  const page = await plain.show(file('sample'));
  const text = await page.locator('main').innerText();
  for (const words of ['FAIL', 'Raft lost', 'wringer run', 'Client 2 reads.', 'n2 crashes', 'needs JavaScript']) {
    assert.ok(text.includes(words), words);
  }
  assert.equal(await page.getByRole('button', { name: 'Copy' }).count(), 0, 'a button that can do nothing');
  await plain.close();
});

test('a comparison: a design that misses a limit is not recommended', async () => {
  const page = await browser.show(file('limit'));
  assert.match(await page.locator('.advice').textContent(), /^No design meets/);
  assert.equal(await page.locator('.first').count(), 0);
  assert.doesNotMatch(await page.locator('body').innerText(), /\b1 seeds|median of 1 /);
  await page.close();
});

test('a comparison: a numeric axis gets one curve for each design', async () => {
  const page = await browser.show(file('limit'));
  const chart = page.locator('.curves figure').first();
  await chart.getByLabel('Metric').selectOption('throughput');
  assert.equal(await chart.locator('polyline').count(), 2);
  const [few, many] = await chart.locator('circle').evaluateAll((dots) => dots.map((dot) => dot.cy.baseVal.value));
  assert.ok(many < few, 'more clients get more done');
  await page.close();
});

test('a comparison: lost writes come first, and clicking a value shows its worst run', async () => {
  const page = await browser.show(file('compare'));
  assert.equal(await page.locator('.advice').count(), 0, 'nobody said what to optimize');
  assert.match(await page.locator('.designs tbody tr').first().innerText(), /^lost writes \(worst\)\s+[1-9]\d*\s+0\s+0/);
  assert.equal(await page.locator('.timelines .strip svg').count(), 3);
  assert.match(await page.locator('.faults').first().innerText(), /power-loss n1/);
  await page.locator('.cell').first().click();
  assert.match(await page.locator('.runs code').textContent(), /^\S*wringer run .* --set \S+ --seed \d+$/);
  await page.close();
});
