// Builds one folder of static files. All URLs are relative, so the folder can
// be served from any path.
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

export default defineConfig({
  base: './',
  plugins: [firstPicture],
  resolve: {
    // Drawing code that is shared with the report pages.
    alias: {
      '@scene': fileURLToPath(new URL('../../../reports/viewer/src/scene', import.meta.url)),
      '@viewer': fileURLToPath(new URL('../../../reports/viewer/src', import.meta.url)),
    },
  },
  build: {
    outDir: folder,
    emptyOutDir: false,
    modulePreload: false,
    // What DecompressionStream needs.
    target: ['chrome103', 'firefox113', 'safari16.4'],
  },
  worker: { format: 'es' },
});
