// Draws the timeline (the "picture") from back to front, and the overview of
// the run above it.
import { faultyTimes } from './document';
import { drawLogMarks } from './draw_log';
import { drawMessages } from './draw_messages';
import { drawCopies, drawDuty, drawFound, drawSteps } from './draw_story';
import {
  drawAxis, drawClients, drawFaults, drawFaultTitles, drawNames, drawNodes, drawWorks,
} from './draw_world';
import { begin, hatch } from './paint';
import { xOf, type Picture } from './picture';
import { font } from './theme';
import { duration } from './words';

export function drawLanes(canvas: HTMLCanvasElement, s: Picture) {
  const started = performance.now();
  const g = begin(canvas, s.layout.height);
  s.hits = [];
  g.save();
  g.beginPath();
  g.rect(s.layout.gutter - 10, 0, s.width, s.layout.height);
  g.clip();
  drawAxis(g, s);
  drawFaults(g, s);
  drawClients(g, s);
  drawNodes(g, s);
  drawWorks(g, s);
  drawLogMarks(g, s);
  drawCopies(g, s);
  drawMessages(g, s);
  drawFound(g, s);
  drawDuty(g, s);
  drawFaultTitles(g, s);
  drawSteps(g, s);
  if (s.now !== null) {
    g.fillStyle = s.colours.mark;
    g.fillRect(xOf(s, s.now) - 1, 0, 2, s.layout.height);
  }
  g.restore();
  drawNames(g, s);
  canvas.dataset.ms = (performance.now() - started).toFixed(1);
}

export const overviewHeight = 84;

export function drawOverview(canvas: HTMLCanvasElement, s: Picture) {
  const g = begin(canvas, overviewHeight);
  const { doc, colours: c, layout: { gutter, narrow }, width } = s;
  const b = doc.buckets;
  const x = (t: number) => gutter + t / doc.end * (width - gutter);
  const step = x(doc.bucket) - gutter;
  g.fillStyle = c.shade;
  for (const [from, to] of faultyTimes(doc)) g.fillRect(x(from), 4, Math.max(2, x(to) - x(from)), 64);
  // Draw throughput. Below it, mark intervals with failed or unanswered
  // operations.
  const answered = b.reads.map((reads, i) => reads + b.writes[i]);
  const most = Math.max(1, ...answered);
  answered.forEach((n, i) => {
    const h = n / most * 32;
    g.fillStyle = c.op;
    g.fillRect(gutter + i * step, 37 - h, Math.max(1, step - 0.4), h);
    if (b.failed[i] + b.unknown[i] > 0) {
      g.fillStyle = c.ink;
      g.fillRect(gutter + i * step, 38, Math.max(2, step - 0.4), 2);
    }
  });
  // Latency on a logarithmic scale from 100 µs.
  const slowest = Math.max(100, ...b.p99);
  const scale = Math.max(1, Math.log10(slowest / 100));
  g.strokeStyle = c.ink;
  g.lineWidth = 1.25;
  g.beginPath();
  let drawing = false;
  b.p99.forEach((p99, i) => {
    const at = gutter + (i + 0.5) * step;
    const y = 67 - Math.max(0, Math.log10(p99 / 100)) / scale * 23;
    if (p99 > 0 && drawing) g.lineTo(at, y);
    else if (p99 > 0) { g.moveTo(at - 1, y); g.lineTo(at, y); }
    drawing = p99 > 0;
  });
  g.stroke();
  g.strokeStyle = c.fault;
  g.lineWidth = 1;
  for (const [from, to] of faultyTimes(doc)) {
    const w = Math.max(3, x(to) - x(from));
    hatch(g, x(from), 71, w, 6, 4, 'rising');
    g.strokeRect(x(from) + 0.5, 71.5, Math.max(1, w - 1), 5);
  }
  g.fillStyle = c.bad;
  for (const step of s.story?.steps ?? []) {
    if (step.weight !== 'wrong') continue;
    g.fillRect(x(step.t) - 1, 2, 2, 76);
    g.beginPath();
    g.moveTo(x(step.t) - 5, 0); g.lineTo(x(step.t) + 5, 0); g.lineTo(x(step.t), 6);
    g.fill();
  }
  if (s.now !== null) {
    g.fillStyle = c.mark;
    g.fillRect(x(s.now) - 1, 0, 2, 81);
  }
  // Draw a frame around the visible time range.
  const from = x(Math.max(0, s.from));
  const to = x(Math.min(doc.end, s.to));
  g.fillStyle = c.bg;
  g.globalAlpha = 0.62;
  g.fillRect(gutter, 0, from - gutter, 81);
  g.fillRect(to, 0, width - to, 81);
  g.globalAlpha = 1;
  g.strokeStyle = c.ink2;
  g.strokeRect(from + 0.5, 0.5, Math.max(4, to - from - 1), 80);
  g.fillStyle = c.ink2;
  g.font = font(11);
  const rate = most / (doc.bucket / 1e6);
  const { reads, writes, failed, unknown } = doc.buckets;
  if (![reads, writes, failed, unknown].some((counts) => counts.some(Boolean))) return;
  if (narrow) {
    g.fillText('op', 0, 20);
    g.fillText('p99', 0, 54);
  } else {
    g.fillText('op/s', 0, 11);
    g.fillText(`max ${rate >= 1000 ? `${(rate / 1000).toFixed(1)}k` : Math.round(rate)}`, 0, 25);
    g.fillText('p99', 0, 50);
    g.fillText(`max ${duration(slowest)}`, 0, 63);
  }
}
