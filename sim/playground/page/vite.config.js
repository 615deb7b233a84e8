// Builds one folder of static files. All URLs are relative, so the folder can
// be served from any path. Then, with `--mode single`, it packs that folder into
// playground.html, which needs no server.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { defineConfig, runnerImport } from 'vite';
import { Simulator } from './src/wasi.js';

const folder = process.env.WRINGER_PLAYGROUND ?? fileURLToPath(new URL('../../../build/playground', import.meta.url));

// Simulates the first run at build time, so that the page can show it before
// the simulator has loaded.
const firstPicture = {
  name: 'first-picture',
  apply: 'build',
  async generateBundle() {
    const { module: { kStart, scenarioText } } = await runnerImport('/src/design.ts', { configFile: false });
    const scenario = scenarioText(kStart);
    const program = new WebAssembly.Module(gunzipSync(readFileSync(join(folder, 'simulator.bin'))));
    const { output } = new Simulator(program).run(['scene', 'playground.toml', String(kStart.seed)], scenario);
    this.emitFile({ type: 'asset', fileName: 'first.json', source: JSON.stringify({ scenario, scene: JSON.parse(output) }) });
  },
};

// Moves the script and the styles into the page.
const oneFile = {
  name: 'one-file',
  generateBundle: {
    order: 'post',  // Vite has then finished the script
    handler(_, bundle) {
      const files = Object.values(bundle);
      const text = (suffix) => files.filter((f) => f.fileName.endsWith(suffix)).map((f) => f.code ?? f.source).join('\n');
      const script = text('.js').replace(/<(\/script|!--)/g, '\\x3C$1');
      const source = text('.html')
        .replace(/<link rel="stylesheet".*?>/, () => `<style>${text('.css')}</style>`)
        .replace(/<script type="module".*?<\/script>/, () => `<script type="module">${script}</script>`);
      for (const name of Object.keys(bundle)) delete bundle[name];
      this.emitFile({ type: 'asset', fileName: 'playground.html', source });
    },
  },
};

export default defineConfig(({ mode }) => ({
  base: './',
  plugins: [mode === 'single' ? oneFile : firstPicture],
  assetsInclude: ['**/*.bin'],
  resolve: {
    // Drawing code that is shared with the report pages.
    alias: {
      '@scene': fileURLToPath(new URL('../../../reports/viewer/src/scene', import.meta.url)),
      '@viewer': fileURLToPath(new URL('../../../reports/viewer/src', import.meta.url)),
      '@site': folder,
      ...(mode === 'single' && { './assets.ts': fileURLToPath(new URL('src/assets_inline.ts', import.meta.url)) }),
    },
  },
  build: {
    outDir: folder,
    emptyOutDir: false,
    modulePreload: false,
    rolldownOptions: { output: { codeSplitting: mode !== 'single' } },
    // What DecompressionStream needs.
    target: ['chrome103', 'firefox113', 'safari16.4'],
  },
  worker: { format: mode === 'single' ? 'iife' : 'es' },
}));
