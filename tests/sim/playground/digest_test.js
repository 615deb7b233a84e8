// The simulator in a browser runs what the native one runs: the same scenario
// and seed give the same digest, for every scenario of the gallery, and for
// generated designs. Those show a function that waits although
// functions_that_never_wait.py lists it.
//
// SCENARIOS=a.toml,b.toml names other scenarios.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { Simulator } from '../../../sim/playground/page/src/wasi.js';
import { folder, root, wringer } from './site.js';

const gallery = 'scenarios/gallery';
const scratch = mkdtempSync(join(tmpdir(), 'wringer-'));
after(() => rmSync(scratch, { recursive: true }));

function generated(number) {
  const file = join(scratch, `generated-${number}.toml`);
  writeFileSync(file, execFileSync(wringer, ['fuzz', '--dump', '--seed', String(number)]));
  return file;
}

const files = process.env.SCENARIOS?.split(',') ?? [
  ...readdirSync(join(root, gallery)).filter((name) => name.endsWith('.toml')).map((name) => `${gallery}/${name}`),
  ...Array.from({ length: 200 }, (_, i) => generated(i + 1))];
const seed = '7';
let simulator;  // one for all, as in the browser

before(() => {
  simulator = new Simulator(new WebAssembly.Module(gunzipSync(readFileSync(join(folder, 'simulator.bin')))));
});

async function nativeDigest(file) {
  const words = ['run', file, '--seed', seed, '--json', '--no-keep', '--quiet'];
  const options = { cwd: root, maxBuffer: 1 << 28 };
  // A scenario may fail: its digest counts.
  const { stdout } = await promisify(execFile)(wringer, words, options).catch((failed) => failed);
  return JSON.parse(stdout).digest;
}

for (const file of files) {
  const text = readFileSync(resolve(root, file), 'utf8');
  // SQLite is not part of the WebAssembly program, and the message says so.
  const name = text.match(/engine *= *"sqlite"/) ? `${file}: is refused` : file;
  test(name, async () => {
    const done = simulator.run(['digest', file, seed], text);
    if (name !== file) {
      assert.match(done.messages, /sqlite/);
      return;
    }
    assert.equal(done.output.trim().replaceAll(' ', ''), await nativeDigest(file), done.messages);
  });
}
