// Plots throughput, latency, replication lag and disk queue length over the
// whole run, and shows the values under the pointer. Dragging over a part of a
// plot zooms the timeline to that time range.
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { faultyTimes, type Document, type NodeLine, type Outage } from './document';
import type { Stage } from './stage';
import { font, readColours, type Colours } from './theme';
import { count, duration, seconds } from './words';

const height = 150;
const together = uPlot.sync('run');

interface Curve { name: string; values: (number | null)[]; colour: keyof Colours; width: number; filled?: boolean }
interface Plot {
  title: string; curves: Curve[]; log: boolean; text: (value: number) => string;
  high?: number;  // the y axis reaches at least this, so noise looks small
  steep?: boolean;  // the y axis is logarithmic, but it includes 0
  nodes?: boolean;  // hovering over a line's name fades the other lines
  outages?: Outage[];
}

const nodeColours = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5', 'node-6', 'node-7'] as const;

function ofNodes(lines: NodeLine[], scale: number): Curve[] {
  return lines.map(([name, values], i) => (
    { name, values: values.map((n) => n / scale), colour: nodeColours[i], width: 1.5 }));
}

// Omits plots whose values are all 0. This happens with a single node, or with
// disks that have no latency.
function plotsOfNodes(doc: Document): Plot[] {
  const plots: Plot[] = [{
    title: `Replication lag, in ${doc.lag_unit}`, log: false, high: 30, nodes: true,
    text: (n) => count(Math.round(n)), curves: ofNodes(doc.lag, 1),
  }, {
    title: 'Disk queue length', log: false, high: 1, nodes: true,
    text: (n) => n.toFixed(n < 10 ? 2 : 0), curves: ofNodes(doc.disk_queue, 1000),
  }];
  return plots.filter((plot) => plot.curves.some((curve) => curve.values.some((n) => n)));
}

// Shows the changes of the load, so that a pause of the clients does not look
// like an outage.
function plotsOfPace(doc: Document): Plot[] {
  if (!doc.pace.length) return [];
  const values = doc.buckets.reads.map((_, i) => doc.pace[i] ?? null);
  return [{
    title: 'Load, in % of the base rate', log: false, high: 100, text: count,
    steep: Math.max(...doc.pace) > 1000, curves: [{ name: 'load', values, colour: 'lead', width: 1.5 }],
  }];
}

// The mean of the buckets until the last one that is not empty.
const meanOf = (counts: number[]) => counts.reduce((sum, n) => sum + n, 0) / (counts.findLastIndex(Boolean) + 1);

// Real programs often complete only a few operations per bucket, so the rate would jump between 0 and a
// peak. Returns how many buckets to average, so that about ten operations are counted.
function windowOf(counts: number[]): number {
  return Math.max(1, Math.min(Math.ceil(10 / meanOf(counts)), Math.ceil((counts.findLastIndex(Boolean) + 1) / 16)));
}

// Each value becomes the mean of its group of `size` values.
function averaged(values: number[], size: number): number[] {
  return values.map((_, i) => {
    const group = values.slice(i - i % size, i - i % size + size);
    return group.reduce((sum, n) => sum + n, 0) / group.length;
  });
}

// The same for latencies, of which `pick` chooses one. 0 means that nothing was answered.
function latencies(values: number[], size: number, pick: (sorted: number[]) => number) {
  return values.map((_, i) =>
    pick(values.slice(i - i % size, i - i % size + size).filter(Boolean).sort((x, y) => x - y)) ?? null);
}

// Writes, reads and failures each have their own plot and scale, because many reads would flatten the writes.
function plotsOf(doc: Document): Plot[] {
  const b = doc.buckets;
  const failures = b.failed.map((n, i) => n + b.unknown[i]);
  const all = failures.map((n, i) => n + b.reads[i] + b.writes[i]);
  // A system without clients has no operations to plot.
  if (!all.some(Boolean)) return plotsOfNodes(doc);
  const size = windowOf(all);
  const rate = (title: string, name: string, counts: number[], colour: keyof Colours): Plot[] => !counts.some(Boolean) ? [] : [{
    title: `${title} per second${size > 1 ? `, averaged over ${duration(size * doc.bucket)}` : ''}`, log: false,
    text: (n) => n < 10 ? String(Number(n.toFixed(1))) : count(Math.round(n)),
    curves: [{ name, values: averaged(counts, size).map((n) => n / (doc.bucket / 1e6)), colour, width: 1.25, filled: true }],
    outages: counts === failures ? [] : doc.outages.filter((outage) => outage.reads === (counts === b.reads)),
  }];
  return [...rate('Writes', 'acknowledged', b.writes, 'lead'), ...rate('Reads', 'served', b.reads, 'lead'),
    ...rate('Failures', 'failed, or no response', failures, 'bad'), {
    title: size > 1 ? `Latency: typical median and highest p99 within ${duration(size * doc.bucket)}` : 'Latency', log: true, text: duration,
    curves: [
      { name: 'median', values: latencies(b.p50, size, (all) => all[all.length >> 1]), colour: 'op', width: 1.25 },
      { name: 'p99', values: latencies(b.p99, size, (all) => all[all.length - 1]), colour: 'lead', width: 1.25 },
    ],
  }, ...plotsOfPace(doc), ...plotsOfNodes(doc)];
}

const steepTicks = (u: uPlot) => [0, 1e2, 1e3, 1e4, 1e5, 1e6].filter((t) => t <= u.scales.y.max!);

// A bar along the top of the plot, with the length of the outage if there is room.
function drawOutages(u: uPlot, outages: Outage[], c: Colours) {
  const g = u.ctx;
  const scale = uPlot.pxRatio;
  g.save();
  g.font = font(11 * scale, 600);
  g.fillStyle = c.bad;
  g.textAlign = 'center';
  g.textBaseline = 'top';
  for (const { from, to, calls, length } of outages) {
    const [left, right] = [from, to].map((at) => u.valToPos(at / 1e6, 'x', true));
    g.fillRect(left, u.bbox.top, right - left, 3 * scale);
    const text = [`no ${calls} for ${length}`, length].find((one) => g.measureText(one).width <= right - left);
    if (text) g.fillText(text, (left + right) / 2, u.bbox.top + 6 * scale);
  }
  g.restore();
}

function make(place: HTMLElement, plot: Plot, stage: Stage): uPlot {
  const { doc } = stage;
  const c = readColours();
  const times = doc.buckets.reads.map((_, i) => (i + 0.5) * doc.bucket / 1e6);
  const axis = { stroke: c.ink2, font: font(11), grid: { stroke: c.line2, width: 1 }, ticks: { show: false } };
  return new uPlot({
    width: place.clientWidth, height,
    cursor: { sync: { key: together.key }, drag: { setScale: false, x: true, y: false }, points: { size: 5 },
      focus: { prox: plot.nodes ? 12 : -1 } },
    focus: { alpha: 0.25 },
    scales: { x: { time: false }, y: plot.log ? { distr: 3 } : {
      distr: plot.steep ? 4 : 1, asinh: 10, range: (_u, _low, high) => [0, Math.max(high, plot.high ?? 0) || 1] } },
    axes: [
      { ...axis, size: 24, values: (_u, ticks) => ticks.map((t) => `${t} s`) },
      { ...axis, size: 58, values: (_u, ticks) => ticks.map((t) => t === null ? '' : plot.text(t)),
        ...plot.steep && { splits: steepTicks, filter: (_u, ticks) => ticks } },
    ],
    series: [
      { label: 'at', value: (_u, t) => t === null ? '' : seconds(t * 1e6, 2) },
      ...plot.curves.map((curve) => ({
        label: curve.name, stroke: c[curve.colour], width: curve.width, points: { show: false },
        fill: curve.filled ? `${c[curve.colour]}26` : undefined,
        value: (_u: uPlot, value: number | null) => value === null ? '–' : plot.text(value),
      })),
    ],
    hooks: {
      drawClear: [(u) => {
        u.ctx.fillStyle = c.shade;
        for (const times of faultyTimes(doc)) {
          const from = u.valToPos(times[0] / 1e6, 'x', true);
          const to = u.valToPos(Math.min(times[1], doc.end) / 1e6, 'x', true);
          u.ctx.fillRect(from, u.bbox.top, Math.max(2, to - from), u.bbox.height);
        }
      }],
      draw: [(u) => drawOutages(u, plot.outages ?? [], c)],
      setSelect: [(u) => {
        if (u.select.width < 3) return;
        const from = u.posToVal(u.select.left, 'x');
        const to = u.posToVal(u.select.left + u.select.width, 'x');
        stage.go(from * 1e6, to * 1e6);
        u.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
      }],
    },
  }, [times, ...plot.curves.map((curve) => curve.values)], place);
}

// Returns a function that redraws the plots with the current colours and width.
export function drawCurves(stage: Stage) {
  const section = document.getElementById('curves')!;
  const places = plotsOf(stage.doc).map((plot) => {
    const figure = document.createElement('figure');
    const title = document.createElement('h2');
    title.textContent = plot.title;
    const place = document.createElement('div');
    figure.append(title, place);
    if (plot.outages?.length) {
      figure.ariaLabel = plot.outages.map(({ from, calls, length }) => `no ${calls} for ${length} from ${seconds(from, 2)}`).join('; ');
    }
    section.append(figure);
    return { plot, place };
  });
  let made: uPlot[] = [];
  // uPlot cannot change the colours of a plot, so recreate the plots when the
  // theme changes.
  const draw = () => {
    for (const old of made) old.destroy();
    made = places.map(({ plot, place }) => make(place, plot, stage));
  };
  draw();
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
  new ResizeObserver(() => places.forEach(({ place }, i) => {
    if (made[i].width !== place.clientWidth) made[i].setSize({ width: place.clientWidth, height });
  })).observe(section);
  return { draw };
}
