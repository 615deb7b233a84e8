// The page of a comparison. The reader chooses the guarantees that are needed, sees
// which design has them and what it costs, and can open the runs behind each
// number.
import { render } from 'preact';
import { useState } from 'preact/hooks';
import {
  broken, cost, difference, differenceText, meets, preferInTie, questionable, resultText, safest, spread, valueText, wasHit,
  worstRun, type Comparison, type Design, type Measure,
} from './compare_data';
import { Differences, Scatter } from './compare_plots';
import { showCopyButton } from './text';

// `broken`: the guarantee whose violations were selected.
interface Place { design: Design; measure: Measure; broken?: Comparison['guarantees'][number] }

function Choice({ name, measures, chosen, choose }: {
  name: string; measures: Measure[]; chosen: Measure; choose: (m: Measure) => void;
}) {
  return (
    <select aria-label={name} value={chosen.id}
      onChange={(event) => choose(measures.find((m) => m.id === event.currentTarget.value)!)}>
      {measures.map((m) => <option value={m.id}>{m.title}</option>)}
    </select>
  );
}

// "It needs 3.1 KiB, 69 % less than btree."
function Advice({ doc, best, next, by }: { doc: Comparison; best?: Design; next?: Design; by: Measure }) {
  if (!best) return <p class="advice"><b>No design meets the requirements in every run.</b></p>;
  const ours = spread(best, by);
  const d = next && difference(doc, best, next, by);
  return (
    <p class="advice" role="status">
      For {by.title}: <b>{best.name}</b>{ours && `, ${valueText(by.unit, ours.figure)}`}
      {next && d && (d.clear ? ` (${differenceText(by, d.median)} compared to ${next.name})`
        : ` (no clear difference from ${next.name})`)}.
      {best.risk && ` It ${best.risk}.`}
      {!wasHit(best) && doc.cells.some(wasHit) && ` The faults had no effect on ${best.name}, so the comparison may be unfair.`}
    </p>
  );
}

function Range({ design, measure, designs }: Place & { designs: Design[] }) {
  const spreads = designs.map((one) => spread(one, measure)).filter((s) => s !== null);
  const from = Math.min(...spreads.map((s) => s.low));
  const width = Math.max(...spreads.map((s) => s.high)) - from;
  const s = spread(design, measure)!;
  const x = (value: number) => width === 0 ? 32 : 4 + 56 * (value - from) / width;
  return (
    <svg class="range" viewBox="0 0 64 8" aria-hidden="true">
      <path class="scale" d="M4 4H60" /><path d={`M${x(s.low)} 4H${x(s.high)}`} />
      <circle cx={x(s.figure)} cy="4" r="3" />
    </svg>
  );
}

function Row({ doc, design, columns, by, first, at, show }: {
  doc: Comparison; design: Design; columns: Measure[]; by: Measure; first: boolean;
  at: Place | null; show: (place: Place) => void;
}) {
  return (
    <tr class={first ? 'first' : ''}>
      <th scope="row">{design.name}{first && <small>best for these requirements</small>}
        {design.missed && <small class="risk">does not meet {design.missed}</small>}
        {design.risk && <small class="risk">{design.risk}</small>}</th>
      {questionable(doc).map((g) => {
        if (!broken(design, g.id)) return <td>{resultText(design, g.id)}</td>;
        return (
          <td class="bad"><button type="button" class="cell" aria-pressed={at?.design === design && at.broken === g}
            onClick={() => show({ design, measure: by, broken: g })}><b>{resultText(design, g.id)}</b></button></td>
        );
      })}
      {columns.map((measure) => {
        const s = spread(design, measure);
        if (!s) return <td>–</td>;
        return (
          <td>
            <button type="button" class="cell" aria-pressed={at?.design === design && at.measure === measure && !at.broken}
              onClick={() => show({ design, measure })}>
              {valueText(measure.unit, s.figure)}
              <Range design={design} measure={measure} designs={doc.cells} />
            </button>
          </td>
        );
      })}
    </tr>
  );
}

function Command({ label, command }: { label: string; command: string }) {
  return (
    <div class="repro"><span>{label}</span><code>{command}</code>
      <button type="button" onClick={() => navigator.clipboard?.writeText(command)}>Copy</button></div>
  );
}

// Shows all runs behind one number, and the command that repeats the selected run.
function Runs({ doc, place: { design, measure, broken: rule } }: { doc: Comparison; place: Place }) {
  const [chosen, choose] = useState(rule ? [...design.guarantees[rule.id]].findIndex((sign) => '-?'.includes(sign)) : worstRun(design, measure));
  const values = design.values[measure.id];
  const rows = values.map((value, i) => ({ value, i }))
    .sort((a, b) => ((a.value ?? Infinity) - (b.value ?? Infinity)) * (measure.more ? 1 : -1));
  const command = `${design.command} --seed ${doc.seeds[chosen]}`;
  const faults = doc.guarantees.filter((g) => design.guarantees[g.id][chosen] === '-').map((g) => g.title);
  return (
    <section class="runs" aria-label="Runs">
      <h2>{design.name}: {rule ? `${rule.title}: ${resultText(design, rule.id)} runs`
        : doc.seeds.length === 1 ? `${measure.title} in one run`
        : `${measure.title} in ${doc.seeds.length} runs, worst first`}</h2>
      <p class="note">{measure.about}</p>
      <div class="seeds">{rows.map(({ value, i }) => (
        <button type="button" aria-pressed={i === chosen} onClick={() => choose(i)}>
          <small>seed {doc.seeds[i]}</small> {value === null ? '–' : valueText(measure.unit, value)}
        </button>))}
      </div>
      <p class="note">{design.defects[doc.seeds[chosen]] ?? design.dead[doc.seeds[chosen]] ?? (faults.length ? `Violated: ${faults.join(', ')}.` : 'No guarantee was violated.')}</p>
      <Command label="Reproduce this run" command={command} />
    </section>
  );
}

function App({ doc }: { doc: Comparison }) {
  const find = (id: string) => doc.measures.find((m) => m.id === id);
  const wanted = doc.best.map(find).filter((m) => m !== undefined);
  const asked = questionable(doc);
  const [needed, need] = useState<ReadonlySet<string>>(new Set(asked.map((g) => g.id).filter((id) =>
    doc.needs.includes(id) || (id === 'lost-acks' && doc.needs.includes('lost_acks==0')))));
  // Orders by the first measure in which the remaining designs differ.
  const differs = (m: Measure) => new Set(doc.cells.filter((c) => meets(c, needed)).map((c) => cost(c, m))).size > 1;
  const [by, setBy] = useState(() => wanted.find(differs) ?? wanted[0] ?? doc.measures[0]);
  const [all, showAll] = useState(false);
  const [at, show] = useState<Place | null>(null);

  const usual = ['can_write', 'write_p50', 'write_p99', 'read_p99', 'throughput', 'messages', 'disk_written'];
  const few = [...new Set([...wanted, ...usual.map(find).filter((m) => m !== undefined)])].slice(0, Math.max(4, 8 - asked.length));
  const columns = all ? doc.measures : few.includes(by) ? few : [by, ...few.slice(0, -1)];
  const order = [...doc.cells].sort((a, b) => cost(a, by) - cost(b, by));
  const enough = order.filter((c) => meets(c, needed));
  // A reader who does not ask for "lost-acks" accepts that writes may be lost.
  const mayLose = asked.some((g) => g.id === 'lost-acks') && !needed.has('lost-acks');
  const good = preferInTie(doc, mayLose ? enough : safest(enough), by);
  const riskier = enough.filter((c) => !good.includes(c));
  const bad = order.filter((c) => !meets(c, needed));
  const toggle = (id: string) => {
    const next = new Set(needed);
    if (!next.delete(id)) next.add(id);
    need(next);
  };
  const row = (design: Design) =>
    <Row doc={doc} design={design} columns={columns} by={by} first={design === good[0] && doc.loads.length === 0} at={at} show={show} />;
  return (
    <>
      <form class="ask" onSubmit={(event) => event.preventDefault()}>
        {asked.length > 0 && 'Require '}
        {asked.map((g) => (
          <label><input type="checkbox" checked={needed.has(g.id)} onChange={() => toggle(g.id)} />{g.title}</label>))}
        {asked.length > 0 ? ' and rank by ' : 'Rank by '}
        <Choice name="Metric to rank by" measures={doc.measures} chosen={by} choose={setBy} />
      </form>
      {doc.loads.length === 0 && <Advice doc={doc} best={good[0]} next={good[1]} by={by} />}
      <p class="note">{doc.seeds.length === 1 ? 'Numbers are from one run.'
        : `Numbers are medians of ${doc.seeds.length} runs (worst run for data loss and outages). `
          + 'Bars show the 5th to 95th percentile, with one scale per column.'} Select a number to see its runs. </p>
      <div class="scroll" tabIndex={0} role="region" aria-label="Designs">
        <table class="designs">
          <thead><tr><th scope="col">Design</th>
            {asked.map((g) => <th scope="col">{g.title}</th>)}
            {columns.map((m) => <th scope="col" title={m.about}>{m.title}</th>)}</tr></thead>
          <tbody>
            {good.map(row)}
            {riskier.length > 0 && <tr><td class="t" colSpan={99}>Riskier: may lose acknowledged writes more easily, or under more kinds of faults</td></tr>}
            {riskier.map(row)}
            {bad.length > 0 && <tr><td class="t" colSpan={99}>Excluded: did not recover, failed a requirement, or not tested for a requirement</td></tr>}
            {bad.map(row)}
          </tbody>
        </table>
      </div>
      <button type="button" class="more" aria-pressed={all} onClick={() => showAll(!all)}>All {doc.measures.length} metrics</button>
      {at && <Runs key={at.design.name + at.measure.id + at.broken?.id} doc={doc} place={at} />}
      <div class="two">
        <Scatter doc={doc} good={good} by={by} Choice={Choice} />
        <Differences doc={doc} columns={few.slice(0, 5)} />
      </div>
      <p class="note">To export all runs, use <code>wringer compare</code> with --format json, csv or md.</p>
    </>
  );
}

export function showComparison(place: HTMLElement) {
  showCopyButton();
  const doc = JSON.parse(document.getElementById('data')!.textContent!) as Comparison;
  place.replaceChildren();
  render(<App doc={doc} />, place);
  document.body.dataset.ready = performance.now().toFixed();  // for tests
}
