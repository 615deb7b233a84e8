// Saves a picture of a page after the page has drawn itself, for scripts/dist/pictures.
//
//   node screenshot.js PAGE.html HEIGHT PICTURE.png
import { open } from './browser.js';

const [file, height, path] = process.argv.slice(2);
const browser = await open({ viewport: { width: 1280, height: Number(height) } });
try {
  const page = await browser.show(file);  // waits for the first drawing
  // The page draws again in the next frame if its layout has changed.
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  await page.screenshot({ path });
} finally {
  await browser.close();
}
