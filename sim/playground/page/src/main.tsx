import { render } from 'preact';
import { App } from './app.tsx';
import { fetchFirstRun, fetchSimulator, newWorker } from './assets.ts';
import { Engine } from './engine.ts';
import { Runs } from './runs.ts';
import './page.css';

// The first run (first.json) was simulated at build time. So the page can show
// it before the simulator has loaded.
const simulator = fetchSimulator();
simulator.catch(() => {});  // Engine reports the error
const first = await fetchFirstRun().then((file) => file.json()).catch(() => undefined);
const runs = new Runs(new Engine(simulator, newWorker));
if (first) runs.remember(first.scenario, first.scene);
render(<App runs={runs} />, document.getElementById('page')!);
