// The plots of a comparison: curves over a numeric axis, throughput over the time
// of a run, and the utilization of each resource.
import { useState } from 'preact/hooks';
import { valueText, type Comparison, type Design, type Measure, type Timeline } from './compare_data';

const colors = 7;  // --node-1 to --node-7 in tokens.css
const color = (i: number) => `var(--node-${i % colors + 1})`;
const dashes = (i: number) => ['', '6 3', '2 3'][Math.floor(i / colors) % 3];

// Round values from 0 to at least `high`.
function ticksTo(high: number): number[] {
  const rough = Math.max(high, 4) / 4;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= rough)!;
  return Array.from({ length: Math.max(1, Math.ceil(high / step)) + 1 }, (_, i) => i * step);
}

// Maps values to [0, 1]. Positive values that span more than a factor of 20 get a
// logarithmic scale, because a linear one would hide all but the largest.
function scaleOf(values: number[], fromZero: boolean) {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const log = low > 0 && high > 20 * low;
  let ticks = [low, high];
  if (fromZero && log) {
    const first = Math.floor(Math.log10(low));
    ticks = Array.from({ length: Math.ceil(Math.log10(high)) - first + 1 }, (_, i) => 10 ** (first + i));
  } else if (fromZero) {
    ticks = ticksTo(high);
  }
  const f = log ? Math.log : (value: number) => value;
  return { log, ticks, place: (value: number) => (f(value) - f(ticks[0])) / (f(ticks.at(-1)!) - f(ticks[0]) || 1) };
}

function Curve({ doc, lines, first }: { doc: Comparison; lines: Design[][]; first: Measure }) {
  const [measure, choose] = useState(first);
  const [width, height, left, right, top, bottom] = [560, 230, 76, 48, 10, 40];
  const known = (cell: Design) => cell.figures[measure.id] !== null;
  const xs = scaleOf(doc.cells.map((c) => c.position), false);
  const ys = scaleOf(doc.cells.filter(known).map((c) => c.figures[measure.id]!), true);
  const x = (cell: Design) => left + 12 + (width - left - right - 12) * xs.place(cell.position);
  const y = (value: number) => height - bottom - (height - bottom - top) * ys.place(value);
  const label = (cell: Design) => cell.labels[doc.curve_axis!];
  const labelled: Design[] = [];
  for (const cell of [...doc.cells].sort((a, b) => a.position - b.position)) {
    const before = labelled.at(-1);
    if (!before || x(cell) - x(before) > 3.4 * (label(cell).length + label(before).length) + 4) labelled.push(cell);
  }
  return (
    <figure>
      <select aria-label="Metric" value={measure.id}
        onChange={(event) => choose(doc.measures.find((m) => m.id === event.currentTarget.value)!)}>
        {doc.measures.map((m) => <option value={m.id}>{m.title}</option>)}
      </select>
      {ys.log && <span class="note"> logarithmic</span>}
      <svg class="plot" viewBox={`0 0 ${width} ${height}`} role="img"
        aria-label={`${measure.title} by ${doc.axes[doc.curve_axis!]}; the table has the same numbers.`}>
        {ys.ticks.map((t) => <><path class="grid" d={`M${left} ${y(t)}H${width - right + 12}`} />
          <text x={left - 6} y={y(t) + 4} text-anchor="end">{valueText(measure.unit, t)}</text></>)}
        {labelled.map((c) => <text x={x(c)} y={height - 22} text-anchor="middle">{label(c)}</text>)}
        <text x={(left + width - right) / 2} y={height - 5} text-anchor="middle">
          {doc.axes[doc.curve_axis!]}{xs.log && ' (logarithmic)'}</text>
        {lines.map((line, i) => (
          <g style={{ color: color(i) }}>
            <polyline stroke-dasharray={dashes(i)}
              points={line.filter(known).map((c) => `${x(c)},${y(c.figures[measure.id]!)}`).join(' ')} />
            {line.filter(known).map((c) => (
              <circle cx={x(c)} cy={y(c.figures[measure.id]!)} r="3.5">
                <title>{c.name}: {valueText(measure.unit, c.figures[measure.id]!)}</title></circle>))}
          </g>))}
      </svg>
    </figure>
  );
}

export function Curves({ doc }: { doc: Comparison }) {
  const names = [...new Set(doc.cells.map((c) => c.curve))];
  const lines = names.map((name) => doc.cells.filter((c) => c.curve === name).sort((a, b) => a.position - b.position));
  const varies = (id: string) => id && new Set(doc.cells.map((c) => c.figures[id])).size > 1;
  const ids = [...new Set([...doc.best, ...doc.rows.filter((row) => row.short).map((row) => row.measure)])];
  const measures = ids.filter(varies).slice(0, 4).map((id) => doc.measures.find((m) => m.id === id)!);
  if (measures.length === 0) return null;
  return (
    <section class="curves">
      <h2>By {doc.axes[doc.curve_axis!]}</h2>
      {names.length > 1 && <p class="legend">{names.map((name, i) => (
        <span><svg viewBox="0 0 24 12" aria-hidden="true">
          <path d="M0 6H24" stroke={color(i)} stroke-width="2.5" stroke-dasharray={dashes(i)} /></svg>{name}</span>))}</p>}
      <div class="two">{measures.map((m) => <Curve doc={doc} lines={lines} first={m} />)}</div>
    </section>
  );
}

// One strip for each design. All have the same scales.
export function Timelines({ doc }: { doc: Comparison }) {
  const [seed, choose] = useState(0);
  const runs = doc.cells.map((c) => c.timelines[seed]);
  const totals = (run: Timeline) => run.writes.map((writes, i) => writes + run.reads[i]);
  // A burst after an outage is clipped, or it would flatten everything else.
  const rates = runs.flatMap(totals).filter((rate) => rate > 0).sort((a, b) => a - b);
  const peak = rates.at(-1) ?? 0;
  const top = Math.max(1, Math.min(peak, 2 * (rates[Math.floor(0.9 * rates.length)] ?? 0)));
  const end = Math.max(1, ...runs.map((run) => run.period_ns * run.writes.length));
  const [width, height] = [1000, 60];
  const x = (ns: number) => width * ns / end;
  const area = (run: Timeline, shown: number[]) =>
    `M0 ${height}${shown.map((rate, i) => `V${height * Math.max(0, 1 - rate / top)}H${x((i + 1) * run.period_ns)}`).join('')}V${height}Z`;
  const share = (ns: number) => `${100 * ns / end}%`;
  // The targets and times of a fault may differ between the designs.
  const labels = (run?: Timeline) => JSON.stringify(run?.faults.map((f) => [f.text, Math.round(x(f.from_ns) / 10)]));
  const maxLabels = 8;
  return (
    <section class="timelines">
      <h2>Throughput over time</h2>
      <p class="legend">
        {doc.seeds.length > 1 && <select aria-label="Seed" value={seed} onChange={(event) => choose(Number(event.currentTarget.value))}>
          {doc.cells[0].timelines.map((_, i) => <option value={i}>seed {doc.seeds[i]}</option>)}</select>}
        {['writes', 'reads', 'fault'].map((kind) => (
          <span><svg viewBox="0 0 24 12" aria-hidden="true"><rect class={kind} width="24" height="12" /></svg>{kind}</span>))}
        <span>Each strip shows 0 to {valueText('per-second', top)}.
          {peak > top && ` Bursts of up to ${valueText('per-second', peak)} are cut off.`}</span>
      </p>
      {runs.map((run, i) => (
        <>
          {labels(run) !== labels(runs[i - 1]) && <div class="strip"><span /><div class="faults">{run.faults.slice(0, maxLabels).map((f) => (
            <p style={f.from_ns > end / 2 ? { marginRight: share(end - f.from_ns), textAlign: 'right' } : { marginLeft: share(f.from_ns) }}
              class={f.from_ns > end / 2 ? 'before' : ''}>{f.text}</p>))}</div></div>}
          <div class="strip">
            <span>{doc.cells[i].name}</span>
            <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" role="img"
              aria-label={`Successful operations per second of ${doc.cells[i].name}`}>
              <path class="reads" d={area(run, totals(run))} /><path class="writes" d={area(run, run.writes)} />
              {run.faults.map((f) => (
                <rect class="fault" x={x(f.from_ns)} width={Math.max(2, x(f.to_ns - f.from_ns))} height={height}>
                  <title>{f.text}</title></rect>))}
            </svg>
          </div>
        </>))}
      <div class="strip"><span /><div class="times">{[0, 1, 2, 3, 4].map((i) => <span>{valueText('ns', end * i / 4)}</span>)}</div></div>
    </section>
  );
}

export function Utilization({ doc }: { doc: Comparison }) {
  const resources = doc.measures.filter((m) => m.id.endsWith('_busy'));
  if (resources.length === 0) return null;
  return (
    <section>
      <h2>Utilization of the busiest node</h2>
      <div class="scroll" tabIndex={0} role="region" aria-label="Utilization">
        <table class="busy">
          <thead><tr><td />{resources.map((m) => <th scope="col" title={m.about}>{m.title.replace(' busy', '')}</th>)}</tr></thead>
          <tbody>{doc.cells.map((cell) => (
            <tr><th scope="row">{cell.name}</th>{resources.map(({ id }) => {
              const busy = cell.figures[id];
              return busy === null ? <td>–</td> : (
                <td class={id === cell.bottleneck ? 'limit' : ''}>
                  {Math.floor(busy / 10_000)} %{id === cell.bottleneck && ', bottleneck'}
                  <span class="bar"><span style={{ width: `${busy / 10_000}%` }} /></span>
                </td>);
            })}</tr>))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
