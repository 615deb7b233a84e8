// Builds the Scene (the data of the animation) for the recorded part of the run.
import { Outcome, type Document, type Messages, type Operations, type Story, firstClient } from './document';
import { Scene, type SceneData, copiesOf } from './scene/scene';
import { scripted, workNames } from './words';

const clientsMost = 4;
const nodesMost = 7;

type Log = [number, number, number, number, number];

// Kinds of SceneEvent and SceneMessage whose first number is a log index.
const inLog = { events: [1, 2, 3, 4], messages: [2, 3] };
const appended = 1;
const held = 7;

const groupsMost = 2;

// Returns the groups to show: the groups between which keys moved last, or else
// the first groups. A node is drawn only once, so if groups share a node, only
// the first group is shown.
function groupsOf(doc: Document): Document['groups'] {
  const members = doc.groups.flatMap(([, nodes]) => nodes);
  if (new Set(members).size < members.length) return doc.groups.slice(0, 1);
  if (doc.groups.length <= groupsMost) return doc.groups;
  const [from, to] = doc.scene;
  const busy = doc.shards.filter(([at]) => at >= from && at <= to).map(([, group]) => group);
  const shown = [...new Set([...busy.reverse(), ...doc.groups.map(([group]) => group)])].slice(0, groupsMost);
  return doc.groups.filter(([group]) => shown.includes(group));
}

// The nodes to show. In a large cluster, prefers leaders and nodes hit by a
// fault.
function nodesOf(doc: Document, logs: Log[]): number[] {
  if (doc.groups.length > 1) {
    const names = groupsOf(doc).flatMap(([, nodes]) => nodes);
    return doc.nodes.map((_, i) => i).filter((node) => names.includes(doc.nodes[node]));
  }
  const busy = new Set(logs.filter(([, , kind]) => kind === appended || kind === held).map(([, node]) => node - 1));
  const all = doc.nodes.map((_, i) => i).filter((node) => busy.has(node));
  if (all.length <= nodesMost) return all;
  const matter = new Set(doc.roles.filter(([, , , role]) => role === 'leader').map(([node]) => node));
  for (const fault of doc.faults) for (const node of fault.nodes) matter.add(node);
  return [...all].sort((a, b) => Number(matter.has(b)) - Number(matter.has(a)) || a - b)
    .slice(0, nodesMost).sort((a, b) => a - b);
}

function clientsOf(doc: Document, ops: Operations, story: Story | null): number[] {
  const told = (story?.steps ?? []).flatMap((step) => (step.op === undefined ? [] : [ops.client[step.op]]));
  const all = [...told, ...Array.from({ length: doc.clients }, (_, i) => i + 1)];
  return [...new Set(all)].filter((client) => client > 0 && client <= doc.clients)
    .slice(0, Math.max(clientsMost - 1, new Set(told).size)).slice(0, clientsMost).sort((a, b) => a - b);
}

// Returns the id of the write that the story explains, if no disk has this
// write at the end.
function lostOf(ops: Operations, story: Story | null): number[] {
  if (!story || story.subject < 0 || story.copies.length === 0) return [];
  return story.copies.every(([, from, , end]) => from < 0 || end !== '') ? [ops.id[story.subject]] : [];
}

export function sceneOf(doc: Document, ops: Operations, messages: Messages, logs: Log[], story: Story | null): Scene {
  const [from, to] = doc.scene;
  const id = (write: number) => (write < scripted ? write : 0);
  const nodes = nodesOf(doc, logs);
  const clients = clientsOf(doc, ops, story);
  const parties = [...nodes.map((node) => doc.nodes[node]), ...clients.map((client) => `c${client}`)];
  const places = new Map([...nodes.map((node) => node + 1), ...clients.map((client) => firstClient + client)]
    .map((party, i) => [party, i]));
  // Renumber log indexes from each group's first append in the scene, to keep
  // the logs short.
  const groupOf = new Map(groupsOf(doc).toReversed().flatMap(([group, names]) => names.map((name) => [doc.nodes.indexOf(name) + 1, group])));
  const first = new Map<number, number>();
  for (const [, node, kind, index] of logs) {
    const group = groupOf.get(node) ?? 0;
    if (kind === appended) first.set(group, Math.min(first.get(group) ?? Infinity, index));
  }
  const near = (node: number, kinds: number[], kind: number, index: number) => {
    const least = first.get(groupOf.get(node) ?? 0);
    return kinds.includes(kind) && least !== undefined ? Math.max(0, index - least + 1) : index;
  };
  const data: SceneData = {
    digest: '', passed: doc.verdict === 'pass', from, load: to, end: doc.end, parties, keys: doc.keys, clients, sign: 'v',
    groups: groupsOf(doc), shards: doc.shards,
    ops: [], messages: [], violations: [], lost: lostOf(ops, story), wrong: [],
    events: logs.flatMap(([at, node, kind, a, b]) => {
      const place = places.get(node);
      return place === undefined ? [] : [
        [at, place, kind, near(node, inLog.events, kind, a), kind === appended || kind === held ? id(b) : b]];
    }),
    faults: doc.faults.filter((f) => f.fired).map((f) => (
      { id: f.id, kind: f.kind, target: f.target, from: f.from, to: f.to, effective: f.effective, effect: f.effect })),
    works: doc.works.filter(([, begin, end]) => end >= from && begin <= to).map(([node, begin, end, kind]) => (
      { node: doc.nodes[node], from: begin / 1000, to: end / 1000, text: workNames[kind] })),
  };
  for (let i = 0; i < ops.count; i++) {
    if (ops.end[i] < from || ops.call[i] > to) continue;
    if (ops.texts.has(i)) continue;  // the scene can only show operations on one key
    data.ops.push([ops.id[i], ops.client[i], ops.kind[i], ops.key[i], ops.call[i], ops.end[i] - ops.call[i],
      ops.refused[i] ? Outcome.Failed : ops.outcome[i],
      ops.node[i] ? doc.nodes[ops.node[i] - 1] : '', id(ops.seen[i])]);
  }
  for (let i = 0; i < messages.count; i++) {
    const sender = places.get(messages.from[i]);
    const receiver = places.get(messages.to[i]);
    if (sender === undefined || receiver === undefined) continue;
    const lost = messages.latency[i] === 0;
    data.messages.push([messages.sent[i], lost ? 0 : messages.latency[i] - 1, sender, receiver,
      messages.kind[i], near(messages.from[i], inLog.messages, messages.kind[i], messages.first[i]), messages.entries[i], lost ? 1 : 0]);
  }
  const wrong = story?.steps.find((step) => step.weight === 'wrong' && step.op !== undefined);
  if (wrong && story!.subject >= 0) data.wrong.push([ops.id[wrong.op!], ops.id[story!.subject]]);
  return new Scene(data);
}

// Returns the write that the animation highlights: the subject of the
// explanation, or else the first write that was answered after a fault.
export function writeOf(scene: Scene, ops: Operations, story: Story | null): number {
  if (story && story.subject >= 0) return ops.id[story.subject];
  const first = Math.min(...scene.faults.map((fault) => fault.from).filter((from) => from >= scene.from), scene.load);
  const writes = scene.operations.filter((op) => op.writes && scene.clients.includes(op.client));
  return (writes.find((op) => op.end > first) ?? writes.at(-1))?.id ?? 0;
}

// The important moments of the scene, in ms.
export function momentsOf(scene: Scene, write: number, story: Story | null): number[] {
  const times = (story?.steps ?? []).map((step) => step.t / 1000);
  const followed = scene.byId.get(write);
  if (followed) times.push(followed.at, followed.end);
  for (const copy of copiesOf(scene, write)) times.push(copy.from, copy.disk, copy.to);
  for (const leader of scene.leaders) times.push(leader.at);
  for (const fault of scene.faults) times.push(fault.from, fault.to);
  return [...new Set(times)].filter((t) => t > scene.from && t < scene.load).sort((a, b) => a - b);
}
