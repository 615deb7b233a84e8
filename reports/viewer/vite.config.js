// Builds template.html: the whole page in one file, with placeholders that
// `wringer` replaces by a report. Equal sources give equal bytes.
import { writeFileSync } from 'node:fs';
import { defineConfig } from 'vite';

// Copies the style and the script into the HTML file. The script comes last, so
// that the browser paints the text first.
const oneFile = {
  name: 'one-file',
  enforce: 'post',
  generateBundle(_, bundle) {
    const files = Object.values(bundle);
    const page = files.find((file) => file.fileName.endsWith('.html'));
    const script = files.find((file) => file.type === 'chunk').code;
    const style = files.find((file) => file.fileName.endsWith('.css')).source;
    const html = String(page.source)
      .replace(/\s*<script type="module"[^>]*><\/script>/, '')
      .replace(/\s*<link rel="stylesheet"[^>]*>/, '')
      .replace('<!--style-->', () => `<style>\n${String(style).trim()}\n</style>`)
      .replace('<!--script-->', () =>
        `<script type="module">\n${script.replaceAll('</script', '<\\/script').trim()}\n</script>`);
    writeFileSync(process.env.WRINGER_TEMPLATE ?? 'template.html', html);
    for (const name of Object.keys(bundle)) delete bundle[name];
  },
};

export default defineConfig({
  plugins: [oneFile],
  build: {
    write: false,
    modulePreload: false,
    cssCodeSplit: false,
    assetsInlineLimit: Number.MAX_SAFE_INTEGER,
    // What DecompressionStream('deflate-raw') needs.
    target: ['chrome103', 'firefox113', 'safari16.4'],
  },
});
