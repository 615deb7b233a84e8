// How fast a page with 200,000 operations is: first paint, the whole picture,
// and a frame at five zoom levels. Run by `scripts/checks/page-test --bench`.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { open } from './browser.js';

const file = join(process.env.PAGES, 'large.html');
const browser = await open();
console.log(`file           ${(statSync(file).size / 1e6).toFixed(2)} MB   (bar: 5)`);
for (let round = 0; round < 3; round++) {
  const page = await browser.show(file);
  const times = await page.evaluate(() => ({
    paint: performance.getEntriesByName('first-contentful-paint')[0]?.startTime,
    picture: Number(document.body.dataset.ready),
  }));
  const frames = [];
  for (const key of ['a', '+', '+', '+', '+']) {
    await page.keyboard.press(key);
    await page.waitForTimeout(300);
    frames.push(await page.evaluate(() => document.getElementById('lanes').dataset.ms));
  }
  console.log(`first paint    ${Math.round(times.paint)} ms   (bar: 500)`);
  console.log(`whole picture  ${Math.round(times.picture)} ms   (bar: 1500)`);
  console.log(`frames         ${frames.join(', ')} ms   (bar: 16)`);
  await page.close();
}
console.log(`faults         ${browser.faults.length}`);
await browser.close();
