// Every task of every lab still shows what its text promises. A change of the
// simulator can move a bug to another seed, and the page would not notice.
//
// The runs use the native build of the playground's program, which has the same
// digests. So this test needs no WebAssembly, and scripts/checks/page-test runs it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { root } from './site.js';

const page = join(root, 'sim/playground/page');
const { runnerImport } = await import(createRequire(join(page, 'package.json')).resolve('vite'));
const alias = { '@scene': join(root, 'reports/viewer/src/scene'), '@viewer': join(root, 'reports/viewer/src') };
const load = async (name) => (await runnerImport(join(page, 'src', name), { root: page, resolve: { alias } })).module;
globalThis.matchMedia = () => ({});  // the player calls it while it loads
const { designOfLab, kLabs } = await load('labs.ts');
const { kLength, scenarioText } = await load('design.ts');
const { SceneWithFiles } = await load('files.tsx');
const { judgedOf, seedOf } = await load('file.tsx');
const { harmOf } = await load('story.ts');

const program = join(root, 'build/release/sim/playground/playground_program');
function run(words, input) {
  const { status, stdout, stderr } = spawnSync(program, words, { input, encoding: 'utf8', maxBuffer: 1 << 28 });
  assert.ok(status !== 2 && stdout, stderr);
  return stdout;
}
const sceneOf = (design) => new SceneWithFiles(JSON.parse(run(['scene', 'playground.toml', String(design.seed)], scenarioText(design))));

function resultOfFile({ open, result }) {
  const text = readFileSync(join(root, 'scenarios', open.name), 'utf8');
  const output = run(['page', open.name, open.seed ?? seedOf(text, open), '--no-expect', ...open.settings], text);
  return result(judgedOf(JSON.parse(output.slice(0, output.indexOf('\n')))));
}

function resultOfDesign(lab, task) {
  const design = { ...designOfLab(lab), ...task.go };
  const look = { design, scene: sceneOf(design), time: task.time ?? kLength, tried: new Set() };
  if (task.text.startsWith('Run 40')) {
    const harms = Array.from({ length: 40 }, (_, i) => harmOf(sceneOf({ ...design, seed: i + 1 })));
    look.seeds = { bad: harms.filter(Boolean).length, all: harms.length };
  }
  assert.ok(task.done(look), `cannot be done: ${task.text}`);
  return task.result(look);
}

// For each task, the part of its result that the lesson needs.
const lost = /^[1-9].* lost/;
const safe = /no acknowledged write is lost|nothing (is )?lost/i;
const lessons = {
  synced: [lost, safe],
  'sync-cost': [/^1\d\d ms/, /^\d\d ms/, safe],
  half: [safe, /never recovers/, /^It recovers, and no/],
  vanish: [safe, lost, /lag/, safe],
  waiting: [/^No client could write for [\d.]+ s/, /notice nothing/, /elect a new leader/],
  memory: [safe, lost, safe],
  'two-leaders': [/^n[23] becomes leader/, /^No/],
  'old-answers': [/misses write/, /^No client misses/, /^No stale reads/],
  forgetful: [lost, safe],
  'last-writer': [lost, safe],
  moving: [/no group owns them/, safe, /both own/],
  find: [/^[1-9] of 40/, /had applied a different entry/, /all replicas agree/],
};

for (const lab of kLabs) {
  test(lab.name, () => {
    lab.tasks.forEach((task, i) => {
      assert.match(task.open ? resultOfFile(task) : resultOfDesign(lab, task), lessons[lab.id][i]);
    });
  });
}
