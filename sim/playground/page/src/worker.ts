// A worker that runs the simulator, one run at a time.
import { Simulator } from './wasi.js';

export interface Job {
  id: number;
  words: string[];  // FORMAT NAME SEED [KEY=VALUE]..., see sim/playground/main.cc
  scenario: string;
}
export type Reply = { id: number; output: string; took: number } | { id: number; problem: string };

let simulator: Simulator | undefined;

function answer(job: Job): Reply {
  try {
    const began = performance.now();
    const done = simulator!.run(job.words, job.scenario);
    if (done.code === 2 || done.output === '') {
      return { id: job.id, problem: done.messages || `the simulator exited with code ${done.code}` };
    }
    return { id: job.id, output: done.output, took: performance.now() - began };
  } catch (problem) {
    return { id: job.id, problem: `the simulator crashed: ${String(problem)}` };
  }
}

// The first message is the program, all others are jobs.
onmessage = ({ data }: MessageEvent<WebAssembly.Module | Job>) => {
  if (data instanceof WebAssembly.Module) {
    simulator = new Simulator(data);
    return;
  }
  postMessage(answer(data));
};
