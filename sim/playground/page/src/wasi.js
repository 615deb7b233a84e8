// Runs a WebAssembly program that needs only arguments, standard streams and a
// clock. This file is JavaScript, so that tests can run it in Node directly.
// https://github.com/WebAssembly/WASI/blob/main/legacy/preview1/docs.md

const kNotSupported = 52;

// The memory of the program. Its buffer is replaced when it grows, so every
// access creates a new view.
class Memory {
  /** @param {() => WebAssembly.Memory} memory */
  constructor(memory) { this.memory = memory; }

  bytes() { return new Uint8Array(this.memory().buffer); }

  /** @param {number} at @param {number} value */
  set32(at, value) { new DataView(this.memory().buffer).setUint32(at, value, true); }

  /** @param {number} at @param {bigint} value */
  set64(at, value) { new DataView(this.memory().buffer).setBigUint64(at, value, true); }

  // The buffers that a call of fd_read or fd_write names.
  /** @param {number} list @param {number} count */
  * buffers(list, count) {
    for (let i = 0; i < count; i += 1) {
      const view = new DataView(this.memory().buffer);
      const from = view.getUint32(list + 8 * i, true);
      yield this.bytes().subarray(from, from + view.getUint32(list + 8 * i + 4, true));
    }
  }
}

// One call of the program: what it reads, and what it has written.
class Streams {
  /** @param {string[]} words @param {string} input */
  constructor(words, input) {
    const encoder = new TextEncoder();
    this.words = words.map((word) => encoder.encode(`${word}\0`));
    this.input = encoder.encode(input);
    this.read = 0;
    /** @type {Uint8Array[][]} */
    this.written = [[], [], []];
  }

  /** @param {number} stream */
  textOf(stream) {
    const parts = this.written[stream];
    const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let at = 0;
    for (const part of parts) {
      all.set(part, at);
      at += part.length;
    }
    return new TextDecoder().decode(all);
  }
}

/**
 * @param {Memory} memory
 * @param {() => Streams} now
 * @returns {Record<string, (...numbers: any[]) => number>}
 */
function systemCalls(memory, now) {
  return {
    args_sizes_get(count, size) {
      const { words } = now();
      memory.set32(count, words.length);
      memory.set32(size, words.reduce((sum, word) => sum + word.length, 0));
      return 0;
    },
    args_get(places, at) {
      now().words.forEach((word, i) => {
        memory.set32(places + 4 * i, at);
        memory.bytes().set(word, at);
        at += word.length;
      });
      return 0;
    },
    environ_sizes_get(count, size) {
      memory.set32(count, 0);
      memory.set32(size, 0);
      return 0;
    },
    environ_get() { return 0; },
    clock_time_get(_clock, _precision, at) {
      memory.set64(at, BigInt(Math.round(performance.now() * 1e6)));
      return 0;
    },
    fd_read(_stream, list, count, sum) {
      const streams = now();
      const before = streams.read;
      for (const buffer of memory.buffers(list, count)) {
        const part = streams.input.subarray(streams.read, streams.read + buffer.length);
        buffer.set(part);
        streams.read += part.length;
      }
      memory.set32(sum, streams.read - before);
      return 0;
    },
    fd_write(stream, list, count, sum) {
      let written = 0;
      for (const buffer of memory.buffers(list, count)) {
        now().written[stream].push(buffer.slice());
        written += buffer.length;
      }
      memory.set32(sum, written);
      return 0;
    },
    fd_fdstat_get(_stream, at) {
      memory.bytes().fill(0, at, at + 24);
      memory.bytes()[at] = 2;  // a character device
      return 0;
    },
    proc_exit(code) { throw new Error(`exit ${code}`); },
  };
}

// A simulated node that crashes leaks its memory. So an instance whose memory
// has grown beyond this size is replaced.
const kKeptBytes = 96 * 2 ** 20;

// Reuses one instance for many runs, because starting an instance takes as long
// as a short run.
export class Simulator {
  /** @param {WebAssembly.Module} program */
  constructor(program) {
    this.program = program;
    this.streams = new Streams([], '');
    /** @type {WebAssembly.Exports | undefined} */
    this.exports = undefined;
  }

  start() {
    /** @type {WebAssembly.Instance} */
    let instance;
    const memory = new Memory(() => /** @type {WebAssembly.Memory} */ (instance.exports.memory));
    const known = systemCalls(memory, () => this.streams);
    const refuse = () => kNotSupported;
    instance = new WebAssembly.Instance(this.program, {
      wasi_snapshot_preview1: new Proxy(known, { get: (calls, name) => calls[String(name)] ?? refuse }),
    });
    /** @type {() => void} */ (instance.exports._initialize)();
    return instance.exports;
  }

  /**
   * @param {string[]} words  see sim/playground/main.cc
   * @param {string} input
   * @returns {{code: number, output: string, messages: string}}
   */
  run(words, input) {
    this.streams = new Streams(words, input);
    const exports = this.exports ?? this.start();
    this.exports = undefined;  // never reuse an instance that has thrown
    const code = /** @type {() => number} */ (exports.answer)();
    const { buffer } = /** @type {WebAssembly.Memory} */ (exports.memory);
    if (buffer.byteLength <= kKeptBytes) this.exports = exports;
    return { code, output: this.streams.textOf(1), messages: this.streams.textOf(2) };
  }
}
