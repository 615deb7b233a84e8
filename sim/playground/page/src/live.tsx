// Plays back the run of a scenario file, from the data of its report page, and
// adds the buttons that break nodes and links.
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import type { Scene } from '@scene/scene.ts';
import { MoveBar } from '@scene/move.tsx';
import { placesFor } from '@scene/places.ts';
import { still, usePlayer } from '@scene/player.ts';
import { Stage } from '@scene/stage.tsx';
import { useWidth } from '@scene/width.ts';
import { type Document, readDocument, readLogs, readMessages, readOperations } from '@viewer/document.ts';
import { kNear, kSpeeds, paceFor } from '@viewer/pace.ts';
import { sceneOf, momentsOf, writeOf } from '@viewer/scene_of_run.ts';
import { Break, BreakMore } from './break.tsx';
import { Life } from './controls.tsx';
import { type Fault, kFaults } from './faults.ts';
import { useKeys } from './keys.ts';
import { type Step, capital, lifeOf } from './story.ts';
import { Plot, scale } from './timeline.tsx';

export interface Remedy { text: string; detail: string; settings: string[] }
export interface Shown {
  doc: Document;
  scene: Scene;
  write: number;      // the one to follow
  moments: number[];
  steps: Step[];
  remedies: Remedy[];
}

// The prefix of the ids of faults that the user has added.
const kMine = 'added-';
export const settingOf = (fault: Fault, i: number) =>
  `faults.timeline.${kMine}${i + 1}={ at = "${fault.at}ms", ${kFaults[fault.kind].toml(fault)}${fault.for > 0 ? `, for = "${fault.for}ms"` : ''} }`;

function stepsOf(doc: Document, scene: Scene, write: number): Step[] {
  const [story] = doc.stories;
  if (story) {
    return story.steps.map((step) => ({
      at: step.t / 1000, text: capital(step.text.replace(/\.$/, '')),
      sign: step.weight === 'wrong' ? 'bad' : step.fault !== undefined ? 'fault' : step.weight === 'subject' ? 'write' : '',
    }));
  }
  const faults: Step[] = doc.faults.filter((fault) => fault.fired).map((fault) => ({ at: fault.from / 1000, text: capital(fault.title), sign: 'fault' }));
  return [...lifeOf(scene, { nodes: scene.nodes.length, store: doc.unsure ? 'memory' : 'disk', faults: [] }, write), ...faults]
    .filter((step) => step.at >= scene.from && step.at < scene.load).sort((a, b) => a.at - b.at).slice(0, 8);
}

const textIn = (element: Element, name: string) => element.querySelector(name)?.textContent ?? '';
function remediesOf(page: globalThis.Document): Remedy[] {
  return [...page.querySelectorAll('.remedies li')].map((item) => ({
    text: item.firstChild?.textContent ?? '', detail: textIn(item, '.d'),
    settings: textIn(item, 'code').split(/\s*--set\s+/).filter(Boolean).map((word) => word.replace(/^'(.*)'$/, '$1')),
  }));
}

// Reads a report page. `live` says why there is no picture, if there is none.
export async function read(html: string): Promise<{ doc: Document; live: Shown | string }> {
  const page = new DOMParser().parseFromString(html, 'text/html');
  const doc = readDocument(page);
  const [ops, messages, logs] = await Promise.all([
    readOperations(doc.ops, page), readMessages(doc.msgs, page), readLogs(doc.logs, page)]);
  if (logs.length === 0) return { doc, live: 'No diagram is available, because this replication model has no log to show.' };
  const story = doc.stories[0] ?? null;
  const scene = sceneOf(doc, ops, messages, logs, story);
  const write = writeOf(scene, ops, story);
  return { doc, live: { doc, scene, write, moments: momentsOf(scene, write, story), steps: stepsOf(doc, scene, write), remedies: remediesOf(page) } };
}

export function Live({ shown, faults, change, children }: {
  shown: Shown; faults: Fault[]; change: (faults: Fault[]) => void; children?: ComponentChildren;
}) {
  const { doc, scene, write, moments, steps } = shown;
  const pace = useMemo(() => paceFor(moments, scene.load, scene.trip), [shown]);
  const first = Math.max(scene.from, (moments[0] ?? scene.from) - kNear * scene.trip);
  const player = usePlayer({ start: first, from: scene.from, to: scene.load, stops: moments, speed: 1, pace });
  const { place, width } = useWidth();
  const seek = (to: number) => { player.stop(); player.seek(to); };
  const last = useRef(faults);
  useEffect(() => {
    // Go to the fault that has changed, or else to the first important moment.
    const changed = faults.find((fault) => !last.current.includes(fault));
    last.current = faults;
    seek(changed && changed.at >= scene.from && changed.at < scene.load ? changed.at + 1 : first);
  }, [shown]);

  const add = (kind: string, node: string, other?: string) => {
    const long = Math.round(Math.min(kFaults[kind].for, doc.load / 4000));
    change([...faults, { kind, node, ...(other ? { other } : {}), at: Math.round(Math.max(1, player.time)), for: long }]);
  };
  const remove = (fault: Fault) => change(faults.filter((one) => one !== fault));
  const move = (fault: Fault, at: number) => { if (at !== fault.at) change(faults.map((one) => (one === fault ? { ...one, at } : one))); };
  useKeys(false, {
    play: player.toggle,
    step: (way) => { player.stop(); player.step(way); },
    storyStep: (way) => {
      const next = steps[steps.findLastIndex((step) => step.at <= player.time) + way];
      if (next) seek(next.at + 1e-3);
    },
  });
  const clients = scene.clients.map((client) => `c${client}`);
  const places = width > 0 ? placesFor(width, scene, clients, scene.digits) : undefined;
  const breaking = places && { design: { nodes: doc.nodes.length, faults }, scene, places, add, remove };
  const fixed = useMemo(() => doc.faults.filter((f) => f.fired && !f.id.startsWith(kMine))
    .map((f) => ({ title: f.title, from: f.from / 1000, to: f.to / 1000 }))
    .filter((f) => f.to >= scene.from && f.from < scene.load).slice(0, 6), [shown]);
  const { x } = scale(width, scene);
  const digits = scene.trip < 1 ? 4 : 3;
  return (
    <>
      <div ref={place}>
        {places && (
          <Stage scene={scene} places={places} time={player.time} picked={write} still={still.matches} unsure={doc.unsure}
            tool={(name, narrow) => <Break name={name} narrow={narrow} {...breaking!} />}>
            <BreakMore {...breaking!} />
          </Stage>
        )}
      </div>
      <MoveBar player={player} speeds={kSpeeds} digits={digits}>{children}</MoveBar>
      <Life steps={steps} time={player.time} digits={digits} seek={seek} />
      {places && (
        <div class="line">
          <input type="range" min={scene.from} max={scene.load} step="any" aria-label="Time" value={player.time}
            aria-valuetext={`${player.time.toFixed(1)} ms`} style={{ left: `${x(scene.from) - 6}px`, width: `${x(scene.load) - x(scene.from) + 12}px` }}
            onInput={(e) => seek(Number(e.currentTarget.value))} />
          <Plot scene={scene} width={width} picked={write} faults={faults} fixed={fixed} pick={() => {}} move={move} remove={remove} />
          <div class="now" style={{ left: `${x(player.time)}px` }} />
        </div>
      )}
    </>
  );
}
