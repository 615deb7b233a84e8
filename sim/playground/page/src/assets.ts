// What the page loads from its folder. assets_inline.ts replaces this module in
// the page that is one file.
export const fetchSimulator = () => fetch('simulator.bin');
export const fetchFirstRun = () => fetch('first.json');
export const newWorker = () => new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
