// The page's interface to the simulator: requests a run and returns its scene.
//
// Runs wait in a queue, the most urgent first. A change of the settings makes
// most of them useless, so the queue can be emptied.
import type { Job, Reply } from './worker.ts';

const kLong = 300;  // ms; an unneeded run older than this is killed

interface Waiting extends Job {
  urgency: number;  // 0 is served first
  began: number;
  done: (output: string) => void;
  failed: (problem: Error) => void;
}

// The program is gzipped (3 MB instead of 8), because some servers do not
// compress.
async function load(download: Promise<Response>): Promise<WebAssembly.Module> {
  const packed = await download;
  // Let the browser paint the page first, because compiling uses all CPUs.
  await new Promise((shown) => { requestAnimationFrame(() => setTimeout(shown)); });
  if (!packed.ok || !packed.body) throw new Error(`${packed.url}: ${packed.status}`);
  const bytes = packed.body.pipeThrough(new DecompressionStream('gzip'));
  return WebAssembly.compileStreaming(new Response(bytes, { headers: { 'Content-Type': 'application/wasm' } }));
}

export class Engine {
  private readonly newWorker: () => Worker;
  private program?: WebAssembly.Module;
  private readonly idle: Worker[] = [];
  private readonly busy = new Map<Worker, Waiting>();
  private waiting: Waiting[] = [];
  private last = 0;
  private broken?: Error;  // the program could not be loaded

  // `ask` may be called at once; runs begin when the program has loaded.
  constructor(download: Promise<Response>, newWorker: () => Worker) {
    this.newWorker = newWorker;
    load(download).then((program) => {
      this.program = program;
      const cores = navigator.hardwareConcurrency || 2;
      for (let i = 0; i < Math.min(4, Math.max(2, cores)); i += 1) this.start();
      this.next();
    }, (problem) => {
      this.broken = new Error(`The simulator failed to start: ${problem}`);
      for (const job of this.waiting) job.failed(this.broken);
    });
  }

  private start() {
    const worker = this.newWorker();
    worker.postMessage(this.program);
    worker.onmessage = ({ data }: MessageEvent<Reply>) => {
      const job = this.busy.get(worker);
      this.busy.delete(worker);
      this.idle.push(worker);
      if (job) {
        if ('output' in data) job.done(data.output);
        else job.failed(new Error(data.problem));
      }
      this.next();
    };
    this.idle.push(worker);
  }

  private next() {
    while (this.idle.length > 0 && this.waiting.length > 0) {
      // While an urgent run is in progress, do not start background runs,
      // because they would slow it down.
      const waits = [...this.busy.values()].some((job) => job.urgency === 0);
      if (waits && this.waiting[0].urgency > 0) return;
      const job = this.waiting.shift()!;
      const worker = this.idle.pop()!;
      job.began = performance.now();
      this.busy.set(worker, job);
      worker.postMessage({ id: job.id, words: job.words, scenario: job.scenario });
    }
  }

  ask(words: string[], scenario: string, urgency: number): Promise<string> {
    return new Promise((done, failed) => {
      if (this.broken) return failed(this.broken);
      this.last += 1;
      this.waiting.push({ id: this.last, words, scenario, urgency, began: 0, done, failed });
      this.waiting.sort((a, b) => a.urgency - b.urgency || a.id - b.id);
      this.next();
    });
  }

  // Drops the runs of a format, because their results are no longer needed.
  // Runs of the scenario `but` stay and become urgent.
  forget(format: string, but?: string) {
    for (const job of [...this.waiting, ...this.busy.values()]) if (job.scenario === but) job.urgency = 0;
    const useless = ({ words, scenario }: Job) => words[0] === format && scenario !== but;
    this.waiting = this.waiting.filter((job) => !useless(job));
    for (const [worker, job] of this.busy) {
      if (!useless(job) || performance.now() - job.began < kLong) continue;
      worker.terminate();
      this.busy.delete(worker);
      this.start();
    }
  }
}
