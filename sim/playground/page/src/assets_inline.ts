// Like assets.ts, for the page that is one file. A page that was opened from a
// disk may not load its neighbours, so everything is a data URL.
/// <reference types="vite/client" />
import first from '@site/first.json?raw';
import simulator from '@site/simulator.bin?inline';
import InlineWorker from './worker.ts?worker&inline';

export const fetchSimulator = () => fetch(simulator);
export const fetchFirstRun = async () => new Response(first);
export const newWorker = () => new InlineWorker();
