// Decides which lanes (rows) the timeline has, and their positions and heights.
// Usually only the lanes that the explanation refers to are tall enough for
// text, so that a dozen clients fit.
import type { Document, Story } from './document';
import type { Lanes } from './lanes';
import { logMarksHeight, type LogLine } from './log_lines';
import { counted } from './words';

export interface FaultBar { fault: number; y: number }
export interface ClientLane { client: number; y: number; h: number; tall: boolean }
// `works` is the y offset for the node's background work, or 0 if none is
// drawn.
export interface NodeLane { node: number; y: number; h: number; works: number }
export interface Layout {
  gutter: number;  // width of the lane names on the left
  narrow: boolean;
  faults: FaultBar[];
  clients: ClientLane[];
  nodes: NodeLane[];
  nodesTop: number;
  height: number;
  hidden: string;  // says how many clients and nodes have no lane
}

export const axisHeight = 22;
export const faultHeight = 18;
export const workHeight = 15;
const faultRowsMost = 6;
const manyClients = 24;
const manyNodes = 12;
const nodesMost = 30;

// Up to four faults have a row each. More faults share rows, if they do not
// overlap.
function placeFaults(doc: Document, top: number): FaultBar[] {
  const fired = doc.faults.map((fault, i) => ({ fault, i })).filter((f) => f.fault.fired)
    .sort((a, b) => a.fault.from - b.fault.from);
  const free: number[] = [];
  return fired.map(({ fault, i }) => {
    const span = Math.max(fault.to - fault.from, doc.end * 0.08);
    let row = fired.length <= 4 ? -1 : free.findIndex((end) => end <= fault.from);
    if (row < 0) {
      row = free.length < faultRowsMost ? free.length : free.indexOf(Math.min(...free));
    }
    free[row] = fault.from + span;
    return { fault: i, y: top + row * faultHeight };
  });
}

// Returns all nodes. In a large cluster, returns only those that were leader,
// were down or had a fault.
function nodesToShow(doc: Document): number[] {
  const all = doc.nodes.map((_, i) => i);
  if (all.length <= nodesMost) return all;
  const eventful = new Set<number>();
  for (const role of doc.roles) {
    if (role[3] === 'leader' || role[3] === 'down') eventful.add(role[0]);
  }
  for (const fault of doc.faults) for (const node of fault.nodes) eventful.add(node);
  return all.filter((node) => eventful.has(node)).slice(0, nodesMost);
}

export function layOut(doc: Document, lanes: Lanes, story: Story | null, width: number, log: LogLine[]): Layout {
  const narrow = width < 560;
  const told = new Set((story?.steps ?? []).flatMap(
    (step) => step.op === undefined ? [] : [lanes.laneOf(step.op)]));
  const faults = placeFaults(doc, axisHeight);
  let y = axisHeight;
  for (const bar of faults) y = Math.max(y, bar.y + faultHeight);
  if (faults.length) y += 8;
  const clients: ClientLane[] = [];
  for (let client = 0; client < lanes.byClient.length; client++) {
    if (!lanes.byClient[client].rows.length) continue;
    const inStory = told.has(client);
    const extra = client === 0 || client > doc.clients;
    if (!inStory && (extra || doc.clients > manyClients)) continue;
    const tall = inStory || (doc.clients <= 4 && !narrow);
    const h = tall ? 34 : doc.clients > 12 ? 9 : 11;
    clients.push({ client, y, h, tall });
    y += h;
  }
  y += 10;
  const nodesTop = y;
  const shown = nodesToShow(doc);
  const working = new Set(shown.length > manyNodes ? [] : doc.works.map(([node]) => node));
  const logging = new Set(log.filter((line) => line.output).map((line) => line.node));
  const nodes = shown.map((node) => {
    const plain = story?.copies.length ? 38 : shown.length > manyNodes ? 13 : 24;
    const works = working.has(node) ? plain - 3 : 0;
    const h = plain + (works ? workHeight : 0) + (logging.has(node) ? logMarksHeight + 2 : 0);
    const lane = { node, y, h, works };
    y += h;
    return lane;
  });
  const without = [
    doc.clients - clients.filter((lane) => lane.client <= doc.clients).length,
    doc.nodes.length - nodes.length];
  const hidden = [without[0] > 0 && counted(without[0], 'client'), without[1] > 0 && counted(without[1], 'node')]
    .filter(Boolean).join(' and ');
  return {
    gutter: narrow ? 30 : 86, narrow, faults, clients, nodes, nodesTop, height: y + 4,
    hidden: hidden && `${hidden} not shown.`,
  };
}
