// The page of a comparison: the table, the runs behind each of its numbers, and
// the plots.
import { render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { valueText, type Comparison, type Design, type Row } from './compare_data';
import { Curves, Timelines, Utilization } from './compare_plots';
import { copyText } from './text';

interface Place { design: Design; row: Row }

const states: Record<string, string> = { '-': 'violated', '?': 'undecided', '+': 'holds', '.': 'not checked' };

// The result of each run in a row of the table, the worst first.
function resultsOf(doc: Comparison, { design, row }: Place) {
  const measure = doc.measures.find((m) => m.id === row.measure);
  return doc.seeds.map((seed, i) => {
    if (!measure) {
      const sign = design.guarantees[row.guarantee][i];
      return { seed, i, text: states[sign], order: Object.keys(states).indexOf(sign) };
    }
    const value = design.values[measure.id][i];
    return value === null ? { seed, i, text: '–', order: Number.MAX_VALUE }
      : { seed, i, text: valueText(measure.unit, value), order: measure.more ? value : -value };
  }).sort((a, b) => a.order - b.order);
}

// Shows all runs behind one entry, and the command that repeats the selected run.
function Runs({ doc, place }: { doc: Comparison; place: Place }) {
  const { design, row } = place;
  const results = resultsOf(doc, place);
  const [chosen, choose] = useState(results[0].i);
  const seed = doc.seeds[chosen];
  const command = `${design.command} --seed ${seed}`;
  const violated = doc.guarantees.filter((g) => design.guarantees[g.id][chosen] === '-').map((g) => g.title);
  const panel = useRef<HTMLElement>(null);
  useEffect(() => { panel.current!.scrollIntoView({ block: 'nearest' }); }, []);
  return (
    <section ref={panel} class="runs" aria-label="Runs">
      <h2>{design.name}: {row.title}</h2>
      <p class="note">{doc.measures.find((m) => m.id === row.measure)?.about}</p>
      <div class="seeds">{results.map((one) => (
        <button type="button" aria-pressed={one.i === chosen} onClick={() => choose(one.i)}>
          <small>seed {one.seed}</small> {one.text}
        </button>))}
      </div>
      <p class="note">{design.defects[seed] ?? design.dead[seed] ?? design.unmet[seed] ??
        (violated.length ? `Violated: ${violated.join(', ')}.` : 'No guarantee was violated.')}</p>
      <div class="repro"><span>Reproduce this run</span><code>{command}</code>
        <button type="button" onClick={({ currentTarget }) => copyText(currentTarget.previousElementSibling!, currentTarget)}>Copy</button></div>
    </section>
  );
}

function Table({ doc, rows, at, show }: { doc: Comparison; rows: Row[]; at: Place | null; show: (place: Place) => void }) {
  const mark = (design: Design) => design.recommended ? 'first' : '';
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Designs">
      <table class="designs">
        <thead>{doc.axes.map((axis, i) => (
          <tr><th scope="row">{axis}</th>{doc.cells.map((c) => <th scope="col" class={mark(c)}>{c.labels[i]}</th>)}</tr>))}
        </thead>
        <tbody>{rows.map((row) => (
          <tr><th scope="row" title={doc.measures.find((m) => m.id === row.measure)?.about}>{row.title}</th>
            {doc.cells.map((design, i) => (
              <td class={row.failed[i] ? 'bad' : mark(design)}>
                {row.measure || row.guarantee
                  ? <button type="button" class="cell" aria-pressed={at?.design === design && at.row === row}
                    onClick={() => show({ design, row })}><b>{row.texts[i]}</b></button>
                  : <b>{row.texts[i]}</b>}
              </td>))}
          </tr>))}
        </tbody>
      </table>
    </div>
  );
}

function App({ doc }: { doc: Comparison }) {
  const [all, showAll] = useState(false);
  const [at, show] = useState<Place | null>(null);
  const notes = [...doc.risks, ...doc.years, ...doc.warnings, ...doc.left_out.map((text) => `Cannot run ${text}`)];
  const timelines = <Timelines doc={doc} />;
  const faults = doc.cells.some((c) => c.timelines.some((t) => t.faults.length > 0));
  return (
    <>
      <Table doc={doc} rows={doc.rows.filter((row) => all || row.short)} at={at} show={show} />
      <p class="note">
        <button type="button" class="more" aria-pressed={all} onClick={() => showAll(!all)}>All {doc.measures.length} metrics</button>
        {' '}Select a number to see its runs.
      </p>
      {at && <Runs key={at.design.name + at.row.title} doc={doc} place={at} />}
      {notes.length > 0 && <ul class="remarks">{notes.map((note) => <li>{note}</li>)}</ul>}
      {faults && timelines}
      {doc.curve_axis !== null && <Curves doc={doc} />}
      <Utilization doc={doc} />
      {!faults && timelines}
    </>
  );
}

export function showComparison(place: HTMLElement) {
  const doc = JSON.parse(document.getElementById('data')!.textContent!) as Comparison;
  place.replaceChildren();
  render(<App doc={doc} />, place);
  document.body.dataset.ready = performance.now().toFixed();  // for tests
}
