// Draws the background of the picture: the time axis, the faults, the operations
// of clients, and the roles of nodes.
import { faultyTimes, Kind, Outcome, WorkKind } from './document';
import { firstAtLeast } from './lanes';
import { axisHeight, faultHeight, workHeight, type ClientLane } from './layout';
import { cross, fitted, hatch, haloed, type Pen } from './paint';
import { isClose, xOf, type Picture } from './picture';
import { font } from './theme';
import { action, client, roleNames, seconds, workNames } from './words';

const bar = (lane: ClientLane) =>
  lane.tall ? { y: lane.y + 21, h: 7 } : { y: lane.y + 2, h: lane.h - 4 };

export function drawAxis(g: Pen, s: Picture) {
  const wanted = (s.width - s.layout.gutter) / (s.layout.narrow ? 72 : 100);
  let step = 1;
  while ((s.to - s.from) / step > wanted) step *= String(step)[0] === '2' ? 2.5 : 2;
  const digits = Math.max(0, Math.min(6, 6 - Math.floor(Math.log10(step) + 1e-9)));
  g.font = font(11);
  g.textAlign = 'center';
  for (let t = Math.ceil(s.from / step) * step; t <= s.to; t += step) {
    const x = Math.round(xOf(s, t));
    g.fillStyle = s.colours.line2;
    g.fillRect(x, axisHeight - 4, 1, s.layout.height - axisHeight + 4);
    g.fillStyle = s.colours.ink2;
    if (x > s.layout.gutter + 14 && x < s.width - 20) g.fillText(seconds(t, digits), x, 9);
  }
  g.textAlign = 'left';
}

const cutsLinks = (kind: string) => kind === 'partition' || kind === 'link';

export function drawFaults(g: Pen, s: Picture) {
  const c = s.colours;
  const below = Math.max(0, ...s.layout.faults.map((f) => f.y + faultHeight - 3));
  g.fillStyle = c.shade;
  for (const [from, to] of faultyTimes(s.doc)) {
    g.fillRect(xOf(s, from), below, Math.max(2, xOf(s, to) - xOf(s, from)), s.layout.height - below);
  }
  for (const { fault, y } of s.layout.faults) {
    const f = s.doc.faults[fault];
    const x0 = xOf(s, f.from);
    const x1 = Math.max(x0 + 2, xOf(s, f.to));
    if (x1 < s.layout.gutter || x0 > s.width) continue;
    const h = faultHeight - 3;
    g.fillStyle = c['fault-bg'];
    g.fillRect(x0, y, x1 - x0, h);
    g.strokeStyle = c.fault;
    g.lineWidth = 1;
    g.globalAlpha = f.effective ? 0.4 : 0.15;
    hatch(g, x0, y, x1 - x0, h, 7, cutsLinks(f.kind) ? 'rising' : 'falling');
    g.globalAlpha = 1;
    g.strokeRect(x0 + 0.5, y + 0.5, Math.max(1, x1 - x0 - 1), h - 1);
    s.hits.push({ x0, x1, y, h, thing: { kind: 'fault', at: fault } });
  }
}

// Draws operations that are less than a pixel apart as one rectangle, and skips
// operations that end within a pixel that is already drawn. So the cost depends
// on the width of the picture and not on the number of operations.
function drawOperations(g: Pen, s: Picture, lane: ClientLane, colour: string, only: Uint8Array | null) {
  const { rows, reach } = s.lanes.byClient[lane.client];
  const { call, end, kind } = s.ops;
  const { y, h } = bar(lane);
  const pixel = (s.to - s.from) / (s.width - s.layout.gutter);
  let left = -1;
  let right = -1;
  g.fillStyle = colour;
  g.beginPath();
  const flush = () => { if (left >= 0) g.rect(left, y, right - left, h); left = -1; };
  for (let i = firstAtLeast(reach, s.from); i < rows.length;) {
    const row = rows[i];
    if (call[row] > s.to) break;
    if (only && !only[row]) { i++; continue; }
    const x0 = Math.max(s.layout.gutter, xOf(s, call[row]));
    const x1 = Math.max(x0 + 1, Math.min(s.width, xOf(s, end[row])));
    if (x1 - x0 >= 3 && kind[row] === Kind.Get) {
      flush();  // draw a read as a bracket
      g.rect(x0, y + h - 2, x1 - x0, 2);
      g.rect(x0, y, 1, h);
      g.rect(x1 - 1, y, 1, h);
    } else if (left >= 0 && x0 - right < 0.7) {
      right = Math.max(right, x1);
    } else {
      flush();
      left = x0;
      right = x1;
    }
    i = only ? i + 1 : firstAtLeast(reach, end[row] + pixel * 0.7, i + 1);
  }
  flush();
  g.fill();
}

// Draws a symbol for each operation that failed or got no answer, at every zoom
// level, but at most one symbol per 3 pixels.
function drawOddOnes(g: Pen, s: Picture) {
  const { call, end, outcome } = s.ops;
  const lanes = new Map(s.layout.clients.map((lane) => [lane.client, { lane, last: -9 }]));
  g.strokeStyle = s.colours.ink2;
  g.lineWidth = 1;
  for (const row of s.lanes.odd) {
    if (end[row] < s.from || call[row] > s.to) continue;
    const place = lanes.get(s.lanes.laneOf(row));
    const x1 = Math.min(s.width - 1, xOf(s, end[row]));
    if (!place || x1 - place.last < 3) continue;
    place.last = x1;
    const { y, h } = bar(place.lane);
    const x0 = Math.max(s.layout.gutter, xOf(s, call[row]));
    const middle = y + h / 2;
    g.fillStyle = s.colours.bg;
    g.fillRect(x0, y, Math.max(3, x1 - x0), h);
    g.setLineDash(outcome[row] === Outcome.Unknown ? [3, 2] : []);
    g.beginPath();
    g.moveTo(x0, middle);
    g.lineTo(x1, middle);
    g.stroke();
    g.setLineDash([]);
    if (outcome[row] === Outcome.Unknown) {
      g.beginPath();
      g.moveTo(x1 - 3, y); g.lineTo(x1, middle); g.lineTo(x1 - 3, y + h);
      g.stroke();
    } else {
      cross(g, x1 - 2, middle, Math.min(3, h / 2));
    }
  }
}

// Writes the key and the value beside each operation. Called only if a pixel
// covers less than 60 µs.
function drawActions(g: Pen, s: Picture, lane: ClientLane, told: Set<number>) {
  const { rows, reach } = s.lanes.byClient[lane.client];
  g.font = font(11);
  g.fillStyle = s.colours.ink2;
  for (let i = firstAtLeast(reach, s.from); i < rows.length && s.ops.call[rows[i]] < s.to; i++) {
    if (told.has(rows[i])) continue;
    const x = Math.max(s.layout.gutter, xOf(s, s.ops.call[rows[i]]));
    const next = i + 1 < rows.length ? xOf(s, s.ops.call[rows[i + 1]]) : s.width;
    const text = fitted(g, action(s.doc, s.ops, rows[i]), next - x - 6);
    if (text) g.fillText(text, x, lane.y + 9);
  }
}

export function drawClients(g: Pen, s: Picture) {
  const told = new Set((s.story?.steps ?? []).flatMap((step) => step.op ?? []));
  for (const lane of s.layout.clients) {
    drawOperations(g, s, lane, s.matches ? s.colours.line : s.colours.op, null);
    if (s.matches) drawOperations(g, s, lane, s.colours.mark, s.matches);
    if (isClose(s) && lane.tall) drawActions(g, s, lane, told);
  }
  drawOddOnes(g, s);
}

function drawRole(g: Pen, s: Picture, at: number, y: number, h: number, numbered: boolean) {
  const c = s.colours;
  const role = s.doc.roles[at];
  const x0 = xOf(s, role[1]);
  const x1 = xOf(s, role[2]);
  if (x1 < s.layout.gutter || x0 > s.width) return;
  const w = Math.max(1, x1 - x0);
  s.hits.push({ x0, x1, y, h, thing: { kind: 'role', at } });
  const leads = role[3] === 'leader';
  if (leads) {
    g.fillStyle = c.lead;
    g.fillRect(x0, y, Math.max(2, w), h);
  } else if (role[3] === 'down') {
    g.strokeStyle = c.ink2;
    g.lineWidth = 1;
    g.globalAlpha = 0.5;
    hatch(g, x0, y, w, h, 5, 'crossed');
    g.globalAlpha = 1;
  } else {
    g.fillStyle = c.panel;
    g.fillRect(x0, y, w, h);
    const dashes: Record<string, number[]> = { candidate: [3, 2], paused: [1, 3], starting: [1, 3] };
    g.strokeStyle = role[3] === 'candidate' ? c.ink : c.line;
    g.lineWidth = 1;
    g.setLineDash(dashes[role[3]] ?? []);
    g.strokeRect(x0 + 0.5, y + 0.5, Math.max(1, w - 1), h - 1);
    g.setLineDash([]);
  }
  if (h < 14) return;
  const left = Math.max(x0, s.layout.gutter) + (numbered ? 20 : 6);
  g.font = font(11);
  const room = Math.min(x1, s.width) - left - 4;
  const text = roleNames(role).find((name) => g.measureText(name).width <= room);
  if (!text) return;
  if (!leads) {
    g.fillStyle = role[3] === 'down' ? c.bg : c.panel;
    g.fillRect(left - 3, y + 1, g.measureText(text).width + 6, h - 2);
  }
  g.fillStyle = leads ? c['lead-ink'] : role[3] === 'down' ? c.ink : c.ink2;
  g.fillText(text, left, y + h / 2 + 0.5);
}

export function drawNodes(g: Pen, s: Picture) {
  const numbered = new Set((s.story?.steps ?? []).flatMap((step) => step.role ?? []));
  const lanes = new Map(s.layout.nodes.map((lane) => [lane.node, lane]));
  const height = (h: number) => h < 20 ? h - 3 : 17;
  s.doc.roles.forEach((role, at) => {
    const lane = lanes.get(role[0]);
    if (lane) drawRole(g, s, at, lane.y + 2, height(lane.h), numbered.has(at));
  });
  // Diagonal strokes over the role of a node show that a partition cuts it off.
  g.strokeStyle = s.colours.fault;
  g.lineWidth = 1;
  for (const { fault } of s.layout.faults) {
    const f = s.doc.faults[fault];
    if (f.kind !== 'partition' || !f.effective || f.nodes.length > s.doc.nodes.length / 2) continue;
    for (const node of f.nodes) {
      const lane = lanes.get(node);
      if (!lane) continue;
      g.globalAlpha = 0.45;
      hatch(g, xOf(s, f.from), lane.y + 2, xOf(s, f.to) - xOf(s, f.from), height(lane.h), 7, 'rising');
      g.globalAlpha = 1;
    }
  }
}

// Draws the background work of a node below its role, because such work may
// have delayed clients.
export function drawWorks(g: Pen, s: Picture) {
  const c = s.colours;
  const lanes = new Map(s.layout.nodes.filter((lane) => lane.works > 0).map((lane) => [lane.node, lane]));
  g.font = font(10);
  s.doc.works.forEach(([node, from, to, kind], at) => {
    const lane = lanes.get(node);
    const x0 = Math.max(xOf(s, from), s.layout.gutter);
    const x1 = Math.min(Math.max(xOf(s, to), xOf(s, from) + 1), s.width);
    if (!lane || x1 < x0) return;
    const y = lane.y + lane.works;
    const waits = kind === WorkKind.Stall || kind === WorkKind.Queue;
    g.fillStyle = waits ? c.fault : c.cell;
    g.fillRect(x0, y, x1 - x0, workHeight - 2);
    const text = x1 - x0 > 40 ? fitted(g, workNames[kind], x1 - x0 - 8) : '';
    g.fillStyle = waits ? c['fault-bg'] : c.ink;
    if (text) g.fillText(text, x0 + 4, y + workHeight / 2 - 0.5);
    s.hits.push({ x0, x1, y, h: workHeight, thing: { kind: 'work', at } });
  });
}

export function drawNames(g: Pen, s: Picture) {
  const { layout: l, colours: c } = s;
  g.fillStyle = c.bg;
  g.fillRect(0, 0, l.gutter - 10, l.height);
  g.font = font(12);
  g.fillStyle = c.ink2;
  if (l.faults.length) g.fillText(l.narrow ? '!' : 'faults', 0, l.faults[0].y + 8);
  l.clients.forEach((lane, i) => {
    const name = client(s.doc, lane.client);
    g.font = font(lane.tall ? 12 : 10);
    g.fillStyle = lane.tall ? c.ink : c.ink2;
    const short = lane.client > s.doc.clients ? 'end' : `c${lane.client}`;
    if (lane.tall) g.fillText(l.narrow ? short : name, 0, lane.y + 24);
    else if (!l.narrow && (lane.h > 10 || i % 4 === 0)) g.fillText(name, 0, lane.y + lane.h / 2);
  });
  g.fillStyle = c.ink;
  for (const lane of l.nodes) {
    g.font = font(lane.h < 20 ? 10 : 12);
    g.fillText(s.doc.nodes[lane.node], 0, lane.y + (lane.h < 20 ? lane.h / 2 : 10.5));
  }
  g.fillStyle = c.line;
  g.fillRect(0, l.nodesTop - 5, s.width, 1);
}

// Draws the titles of the faults. A title that does not fit into its bar is
// drawn to the right of the bar.
export function drawFaultTitles(g: Pen, s: Picture) {
  const numbers = new Map((s.story?.steps ?? []).flatMap(
    (step, i) => step.fault === undefined ? [] : [[step.fault, i] as const]));
  const c = s.colours;
  for (const { fault, y } of s.layout.faults) {
    const f = s.doc.faults[fault];
    const x0 = xOf(s, f.from);
    const x1 = Math.max(x0 + 2, xOf(s, f.to));
    if (x1 < s.layout.gutter || x0 > s.width) continue;
    const start = Math.max(x0, s.layout.gutter) + (numbers.has(fault) ? 21 : 5);
    const next = Math.min(s.width, ...s.layout.faults
      .filter((other) => other.y === y && s.doc.faults[other.fault].from > f.from)
      .map((other) => xOf(s, s.doc.faults[other.fault].from) - 4));
    g.font = font(12);
    const title = f.effective ? f.title : `${f.title} (no effect)`;
    const wide = g.measureText(title).width;
    const inside = start + wide + 5 <= x1 || next - x1 < x1 - start;
    const left = inside ? start : Math.max(x1 + 5, start);
    const room = (inside ? Math.min(x1, next) : next) - left - 3;
    const text = [title, f.effective ? f.nodes.map((node) => s.doc.nodes[node]).join(' ') : 'no effect']
      .find((name) => g.measureText(name).width <= room);
    if (!text) continue;
    if (!inside) {
      haloed(g, text, left, y + 8, c.fault, c.bg);
      continue;
    }
    g.fillStyle = c['fault-bg'];
    g.fillRect(left - 2, y + 1, g.measureText(text).width + 4, faultHeight - 5);
    g.fillStyle = c.fault;
    g.fillText(text, left, y + 8);
  }
}
