// The positions of nodes and clients in the picture. n1 is next to the clients,
// and the other nodes are to its right. On a phone the clients are above.

import type { Group } from './scene.ts';

export interface Box { x: number; y: number; w: number; h: number }
export interface Places {
  width: number;
  height: number;
  phone: boolean;
  cells: number;  // log entries that a node shows
  cell: number;  // width of one entry
  boxes: Map<string, Box>;  // of nodes, clients ("c1") and groups ("g2")
}

const kNodeHeight = 94;
const kLabel = 74;  // "memory" and margins
const kGroupHead = 32;

function phonePlaces(width: number, nodes: string[], clients: string[], cell: number): Places {
  const w = (width - 26) / 2;
  const cells = Math.max(2, Math.floor((w - 68) / cell));
  const boxes = new Map<string, Box>();
  const top = 38 + clientsAbove(width, clients, boxes);
  const rows = Math.ceil((nodes.length - 1) / 2);
  nodes.forEach((name, i) => {
    const row = Math.ceil(i / 2);
    const x = i === 0 ? (width - w) / 2 : i % 2 === 1 ? 8 : width - w - 8;
    boxes.set(name, { x, y: top + row * (kNodeHeight + 56), w, h: kNodeHeight });
  });
  return { width, height: top + rows * (kNodeHeight + 56) + kNodeHeight + 34, phone: true, cells, cell, boxes };
}

// Places the clients on a phone, three in a row. If there are more than three,
// each gets only one line of text.
function clientsAbove(width: number, clients: string[], boxes: Map<string, Box>): number {
  const h = clients.length > 3 ? 20 : 50;
  clients.forEach((name, i) => boxes.set(name, {
    x: 12 + ((i % 3) * (width - 12)) / 3, y: 8 + Math.floor(i / 3) * h, w: (width - 16) / 3, h,
  }));
  return Math.ceil(clients.length / 3) * h;
}

// Places a frame for each group, one below the other. The second node of a
// group is placed lower, so that the link between its neighbours is visible.
function groupPlaces(width: number, groups: Group[], clients: string[], cell: number): Places {
  const phone = width < 700;
  const boxes = new Map<string, Box>();
  const left = phone ? 6 : 162;
  let y = phone ? clientsAbove(width, clients, boxes) + 18 : 8;
  const room = width - left - (phone ? 6 : 10);
  const columns = phone ? 2 : Math.max(...groups.map((group) => group.nodes.length));
  const gap = phone ? 10 : 56;
  const each = (room - 16 - gap * (columns - 1)) / columns;
  const cells = Math.max(2, Math.min(6, Math.floor((each - (phone ? 68 : kLabel + 2)) / cell)));
  const w = phone ? each : kLabel + cells * cell + 2;
  for (const group of groups) {
    const low = phone ? kNodeHeight + 40 : group.nodes.length > 2 ? 54 : 0;
    const step = columns > 1 ? (room - 16 - w) / (columns - 1) : 0;
    group.nodes.forEach((name, i) => {
      const top = y + kGroupHead + (phone ? low * Math.ceil(i / 2) : i % 2 === 1 ? low : 0);
      const x = !phone ? left + 8 + i * step : i === 0 ? left + (room - w) / 2 : left + 8 + ((i + 1) % 2) * step;
      boxes.set(name, { x, y: top, w, h: kNodeHeight });
    });
    const rows = phone ? Math.ceil((group.nodes.length - 1) / 2) : 1;
    const h = kGroupHead + low * rows + kNodeHeight + 8;
    boxes.set(`g${group.number}`, { x: left, y, w: room, h });
    y += h + 8;
  }
  if (!phone) {
    const space = Math.min(88, (y - 20) / clients.length);
    clients.forEach((name, i) => boxes.set(name, {
      x: 14, y: (y - 30 - clients.length * space) / 2 + (i + 0.5) * space - Math.min(50, space) / 2, w: 128, h: Math.min(50, space),
    }));
  }
  return { width, height: y + (phone ? 34 : 0), phone, cells, cell, boxes };
}

// `digits` is the number of characters that a log cell must hold.
export function placesFor(width: number, scene: { nodes: string[]; groups: Group[] }, clients: string[], digits = 2): Places {
  const { nodes, groups } = scene;
  const cell = Math.max(22, 8 + 7 * digits);
  if (groups.length > 1) return groupPlaces(width, groups, clients, width < 700 ? cell - 1 : cell);
  if (width < 700) return phonePlaces(width, nodes, clients, cell - 1);
  const others = nodes.slice(1);
  const columns = others.length > 3 ? 2 : 1;
  const rows = Math.ceil(others.length / columns);
  const client = 128;
  const room = (width - client - 28 - 60 * (columns + 1)) / (columns + 1);
  const cells = Math.max(3, Math.min(9, Math.floor((room - kLabel - 2) / cell)));
  const w = kLabel + cells * cell + 2;
  const gap = rows > 2 ? 26 : 76;
  const height = Math.max(292, rows * (kNodeHeight + gap) - gap + 28);
  const free = width - 28 - client - (columns + 1) * w;
  const boxes = new Map<string, Box>();
  // With many clients, each gets only one line of text.
  const each = Math.min(88, (height - 20) / clients.length);
  clients.forEach((name, i) => boxes.set(name, {
    x: 14, y: (height - clients.length * each) / 2 + (i + 0.5) * each - Math.min(50, each) / 2, w: client, h: Math.min(50, each),
  }));
  boxes.set(nodes[0], { x: 14 + client + (free * (columns === 1 ? 0.32 : 0.3)), y: (height - kNodeHeight) / 2, w, h: kNodeHeight });
  others.forEach((name, i) => {
    const column = columns - 1 - Math.floor(i / rows);
    const inColumn = Math.min(rows, others.length - Math.floor(i / rows) * rows);
    const step = kNodeHeight + gap;
    const top = (height - (inColumn * step - gap)) / 2;
    boxes.set(name, {
      x: width - 14 - w - column * (w + free * 0.32), y: top + (i % rows) * step, w, h: kNodeHeight,
    });
  });
  return { width, height, phone: false, cells, cell, boxes };
}

// The points where a straight line between two boxes leaves `a` and reaches
// `b`.
export function ends(a: Box, b: Box): [[number, number], [number, number]] {
  const middle = (box: Box): [number, number] => [box.x + box.w / 2, box.y + box.h / 2];
  const border = (box: Box, from: [number, number], to: [number, number]): [number, number] => {
    const dx = to[0] - from[0];
    const dy = to[1] - from[1];
    const share = Math.min(dx ? (box.w / 2 + 3) / Math.abs(dx) : 9, dy ? (box.h / 2 + 3) / Math.abs(dy) : 9);
    return [from[0] + dx * share, from[1] + dy * share];
  };
  return [border(a, middle(a), middle(b)), border(b, middle(b), middle(a))];
}
