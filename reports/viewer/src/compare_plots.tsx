// The plots of a comparison: two measures of all designs against each other, and
// the differences for each seed.
import type { FunctionComponent } from 'preact';
import { useState } from 'preact/hooks';
import {
  cost, difference, differenceText, front, spread, valueText, type Comparison, type Design, type Measure,
} from './compare_data';

const width = 560;
const height = 320;
const left = 76;
const bottom = 34;

// Maps values to positions on an axis, with some space at both ends.
function axis(designs: Design[], measure: Measure, from: number, to: number) {
  const spreads = designs.map((d) => spread(d, measure)).filter((s) => s !== null);
  const low = Math.min(...spreads.map((s) => s.quarter));
  const high = Math.max(...spreads.map((s) => s.threeQuarters));
  const room = (high - low || Math.abs(high) || 1) * 0.1;
  const start = low >= 0 ? Math.max(0, low - room) : low - room;
  const end = high + room;
  const place = (value: number) => from + (to - from) * (value - start) / (end - start);
  const ticks = [0.05, 0.35, 0.65, 0.95].map((part) => Math.round(start + part * (end - start)));
  return { place, ticks };
}

export function Scatter({ doc, good, by, Choice }: {
  doc: Comparison; good: Design[]; by: Measure;
  Choice: FunctionComponent<{ name: string; measures: Measure[]; chosen: Measure; choose: (m: Measure) => void }>;
}) {
  const others = doc.measures.filter((m) => m !== by && doc.cells.every((c) => spread(c, m)));
  const usual = ['disk_written', 'messages', 'write_p99'].map((id) => others.find((m) => m.id === id))
    .find((m) => m && new Set(doc.cells.map((c) => cost(c, m))).size > 1);
  const [picked, pick] = useState<Measure | null>(null);
  const across = picked && picked !== by ? picked : usual ?? others[0];
  const shown = doc.cells.filter((c) => spread(c, by));
  if (!across || shown.length === 0) return <section />;
  const x = axis(shown, across, left, width - 16);
  const y = axis(shown, by, height - bottom, 12);
  const best = front(good.filter((c) => spread(c, by)), across, by)
    .map((c) => [x.place(spread(c, across)!.figure), y.place(spread(c, by)!.figure)])
    .sort((a, b) => a[0] - b[0]);
  // If two names would overlap, one of them goes below its point.
  const at = (c: Design) => [x.place(spread(c, across)!.figure), y.place(spread(c, by)!.figure)];
  const labelled: { design: Design; below: boolean }[] = [];
  for (const design of [...shown].sort((a, b) => at(a)[0] - at(b)[0])) {
    const before = labelled.at(-1);
    const near = before && at(design)[0] - at(before.design)[0] < 8 * before.design.name.length + 12 &&
      Math.abs(at(design)[1] - at(before.design)[1]) < 14;
    labelled.push({ design, below: !!near && !before.below });
  }
  return (
    <section>
      <h2>Trade-off between two metrics</h2>
      <p class="note">Y axis: {by.title}. X axis: <Choice name="X axis metric" measures={others} chosen={across} choose={pick} /></p>
      <svg class="scatter" viewBox={`0 0 ${width} ${height}`} role="img"
        aria-label={`${by.title} and ${across.title} of each design; the table has the same numbers.`}>
        {y.ticks.map((t) => <><path class="grid" d={`M${left} ${y.place(t)}H${width - 16}`} />
          <text x={left - 6} y={y.place(t) + 4} text-anchor="end">{valueText(by.unit, t)}</text></>)}
        {x.ticks.map((t) => <text x={x.place(t)} y={height - 14} text-anchor="middle">{valueText(across.unit, t)}</text>)}
        <path class="front" d={best.map(([a, b], i) => `${i ? 'L' : 'M'}${a} ${b}`).join('')} />
        {labelled.map(({ design, below }) => {
          const a = spread(design, across)!;
          const b = spread(design, by)!;
          const [cx, cy] = [x.place(a.figure), y.place(b.figure)];
          const ok = good.includes(design);
          const end = cx > width * 0.7;
          return (
            <g class={ok ? '' : 'bad'}>
              <path d={`M${x.place(a.quarter)} ${cy}H${x.place(a.threeQuarters)}M${cx} ${y.place(b.quarter)}V${y.place(b.threeQuarters)}`} />
              {ok ? <circle cx={cx} cy={cy} r="4.5" /> : <path class="cross" d={`M${cx - 4} ${cy - 4}l8 8m0-8l-8 8`} />}
              <text x={cx + (end ? -9 : 9)} y={below ? cy + 15 : cy - 6} text-anchor={end ? 'end' : 'start'}>{design.name}</text>
            </g>
          );
        })}
      </svg>
      <p class="note">● meets the requirements, ✗ does not. The dashed line is the Pareto front.
        {by.more ? ' Higher' : ' Lower'} and further {across.more ? 'right' : 'left'} is better. Thin lines show the interquartile range.</p>
    </section>
  );
}

export function Differences({ doc, columns }: { doc: Comparison; columns: Measure[] }) {
  const [base, choose] = useState(doc.cells[doc.baseline]);
  return (
    <section>
      <h2>Differences, paired by seed</h2>
      <p class="note">Baseline: <select aria-label="Baseline" value={base.name}
        onChange={(event) => choose(doc.cells.find((c) => c.name === event.currentTarget.value)!)}>
        {doc.cells.map((c) => <option>{c.name}</option>)}</select></p>
      <div class="scroll" tabIndex={0} role="region" aria-label="Differences">
        <table>
          <thead><tr><th scope="col">Design</th>{columns.map((m) => <th scope="col">{m.title}</th>)}</tr></thead>
          <tbody>{doc.cells.filter((c) => c !== base).map((design) => (
            <tr><th scope="row">{design.name}</th>{columns.map((measure) => {
              const d = difference(doc, design, base, measure);
              if (!d) return <td>–</td>;
              const better = d.median > 0 === measure.more;
              return (
                <td class={d.clear ? better ? 'better' : 'worse' : 't'}>
                  {d.clear ? better ? '● ' : '■ ' : '○ '}{differenceText(measure, d.median)}
                  {d.clear && <small>{differenceText(measure, d.low)} to {differenceText(measure, d.high)}</small>}
                </td>
              );
            })}</tr>))}
          </tbody>
        </table>
      </div>
      <p class="note">Median of the differences between runs with the same seed, with its 95 % confidence interval. For data loss and outages, the worst runs are compared.
        ● better, ■ worse, ○ no clear difference. The interval reflects variation between seeds; there is no measurement noise.</p>
    </section>
  );
}
