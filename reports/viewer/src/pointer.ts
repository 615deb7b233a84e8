// Handles mouse and touch input. Dragging moves the picture. Ctrl + wheel, or a
// two-finger pinch, zooms. The wheel alone scrolls the page.
import { firstAtLeast } from './lanes';
import { timeAt, xOf, type Thing } from './picture';
import type { Stage } from './stage';

const near = 4;  // pixels

function thingAt(stage: Stage, event: PointerEvent, canvas: HTMLCanvasElement): Thing | null {
  const s = stage.picture;
  const box = canvas.getBoundingClientRect();
  const x = event.clientX - box.left;
  const y = event.clientY - box.top;
  if (x < s.layout.gutter - 8) return null;
  const under = s.hits.filter((h) => y >= h.y && y <= h.y + h.h && x >= h.x0 - 3 && x <= h.x1 + 3);
  const step = under.findLast((h) => h.thing.kind === 'step');
  if (step) return step.thing;
  const lane = s.layout.clients.find((l) => y >= l.y && y < l.y + l.h);
  if (!lane) return under.at(-1)?.thing ?? null;
  const { rows, reach } = s.lanes.byClient[lane.client];
  const after = firstAtLeast(reach, timeAt(s, x));
  let best: Thing | null = null;
  let distance = near;
  for (const i of [after - 1, after, after + 1]) {
    const row = rows[i];
    if (row === undefined) continue;
    const away = Math.max(xOf(s, s.ops.call[row]) - x, x - xOf(s, s.ops.end[row]), 0);
    if (away < distance) { distance = away; best = { kind: 'op', at: row }; }
  }
  return best;
}

export function followPointer(stage: Stage, canvas: HTMLCanvasElement) {
  const fingers = new Map<number, number>();
  let start: { x: number; from: number; to: number; apart: number } | null = null;
  let moved = 0;
  const begin = () => {
    const xs = [...fingers.values()];
    const { from, to } = stage.picture;
    start = {
      x: xs.reduce((sum, x) => sum + x, 0) / xs.length, from, to,
      apart: xs.length > 1 ? Math.abs(xs[0] - xs[1]) : 0,
    };
  };
  canvas.addEventListener('wheel', (event) => {
    const s = stage.picture;
    const sideways = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
    if (event.ctrlKey || event.metaKey) {
      const x = event.clientX - canvas.getBoundingClientRect().left;
      stage.zoom(Math.exp(event.deltaY * 0.004), timeAt(s, x), true);
    } else if (sideways) {
      const by = (event.deltaX || event.deltaY) / (s.width - s.layout.gutter) * (s.to - s.from);
      stage.go(s.from + by, s.to + by, true);
    } else {
      return;
    }
    event.preventDefault();
  }, { passive: false });
  canvas.addEventListener('pointerdown', (event) => {
    fingers.set(event.pointerId, event.clientX);
    canvas.setPointerCapture(event.pointerId);
    if (fingers.size === 1) moved = 0;
    begin();
  });
  canvas.addEventListener('pointermove', (event) => {
    if (!start || !fingers.has(event.pointerId)) {
      const thing = thingAt(stage, event, canvas);
      canvas.classList.toggle('hit', !!thing);
      stage.hover(thing);
      return;
    }
    fingers.set(event.pointerId, event.clientX);
    const xs = [...fingers.values()];
    const middle = xs.reduce((sum, x) => sum + x, 0) / xs.length;
    moved = Math.max(moved, Math.abs(middle - start.x), fingers.size > 1 ? 9 : 0);
    if (moved <= 3) return;
    const s = stage.picture;
    const factor = start.apart > 0 ? start.apart / Math.max(10, Math.abs(xs[0] - xs[1])) : 1;
    const pixel = (start.to - start.from) / (s.width - s.layout.gutter);
    const left = canvas.getBoundingClientRect().left + s.layout.gutter;
    // Moves the picture so that each finger stays over the same point in time.
    const held = start.from + (start.x - left) * pixel;
    const from = held - (middle - left) * pixel * factor;
    stage.go(from, from + (start.to - start.from) * factor, true);
  });
  const end = (event: PointerEvent) => {
    fingers.delete(event.pointerId);
    if (event.type === 'pointerup' && start && moved <= 3) stage.select(thingAt(stage, event, canvas));
    if (fingers.size) begin(); else start = null;
  };
  canvas.addEventListener('pointerup', end);
  canvas.addEventListener('pointercancel', end);
  canvas.addEventListener('pointerleave', () => stage.hover(null));
  canvas.addEventListener('dblclick', (event) =>
    stage.zoom(0.25, timeAt(stage.picture, event.clientX - canvas.getBoundingClientRect().left)));
}

// Handles input on the overview: dragging selects a time range, and a click
// moves the view.
export function choosePart(stage: Stage, canvas: HTMLCanvasElement) {
  const { doc, picture } = stage;
  const time = (event: PointerEvent) => {
    const x = event.clientX - canvas.getBoundingClientRect().left - picture.layout.gutter;
    return Math.max(0, Math.min(doc.end, x / (picture.width - picture.layout.gutter) * doc.end));
  };
  let start: number | null = null;
  const wide = (t: number) => start !== null && Math.abs(t - start) > doc.end * 0.004;
  canvas.addEventListener('pointerdown', (event) => {
    canvas.setPointerCapture(event.pointerId);
    start = time(event);
  });
  canvas.addEventListener('pointermove', (event) => {
    const t = time(event);
    if (wide(t)) stage.go(Math.min(start!, t), Math.max(start!, t), true);
  });
  canvas.addEventListener('pointerup', (event) => {
    const half = (picture.to - picture.from) / 2;
    if (!wide(time(event))) stage.go(time(event) - half, time(event) + half);
    start = null;
  });
}
