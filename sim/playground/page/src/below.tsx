// The sections below the picture: the results of other rules with the same
// faults, and the scenario file of the run.
import { memo } from 'preact/compat';
import { useState } from 'preact/hooks';
import { type Design, kReads, kRules, kStores, leaderless, ruleWords, rulesOf, scenarioLines, storesOf } from './design.ts';
import type { Scene } from '@scene/scene.ts';
import { type Runs, useNews } from './runs.ts';
import { harmOf, kNoticed } from './story.ts';
import { short } from '@scene/words.ts';

interface Rival { design: Design; scene?: Scene }

// Returns the designs to compare with: each rule, and the current rule with
// another storage, with session reads, or without the planted bug.
export function rivalsOf(design: Design): Design[] {
  if (design.nodes === 1) return storesOf(design).map((store) => ({ ...design, store }));
  const others = rulesOf(design).map((rule) => ({ ...design, rule }));
  if (design.reads === 'any') others.push({ ...design, reads: 'session' });
  if (design.bug !== 'none') others.push({ ...design, bug: 'none' });
  if (design.groups > 1) return others;
  return [...others, { ...design, store: design.store === 'disk' ? 'memory' : 'disk' }];
}

function remedy(rivals: Rival[], design: Design, scene: Scene): string {
  const safe = rivals.filter((r) => r.scene && r.scene.lost.size === 0 && !r.scene.wrong);
  const price = (r: Rival) => r.scene!.costs.gap + 5 * r.scene!.costs.write;
  const [best] = safe.sort((a, b) => price(a) - price(b));
  if (scene.lost.size === 0 && !scene.wrong) return 'Select a row to see that run.';
  if (rivals.some((r) => !r.scene)) return 'Running the alternatives …';
  if (!best) return 'None of these policies would have helped.';
  const times = `A write then takes ${short(best.scene!.costs.write)} instead of ${short(scene.costs.write)}.`;
  if (rivals.some((r) => r.design.bug !== design.bug && safe.includes(r))) return 'The same policy without the planted bug.';
  if (best.design.reads !== design.reads) return `Reading ${kReads[best.design.reads].who}.`;
  if (best.design.store !== design.store) return `Acknowledging writes once they are ${kStores[best.design.store].where}. ${times}`;
  if (leaderless(design)) return `Reading the latest version from two nodes before each write. ${times}`;
  return `Waiting for replicas: if ${kRules[best.design.rule].who} must store each write, nothing is lost. ${times}`;
}

export const Rivals = memo(({ runs, rivals: designs, design, scene, choose }: {
  runs: Runs; rivals: Design[]; design: Design; scene: Scene; choose: (design: Design) => void;
}) => {
  useNews(runs);
  const rivals: Rival[] = designs.map((rival) => ({ design: rival, scene: runs.known(rival) }));
  const lost = scene.losses.count;
  return (
    <div>
      <h2>{lost > 0 ? `What would have saved ${lost === 1 ? 'this write' : `these ${lost} writes`}?`
        : scene.wrong ? 'What would have prevented the stale read?' : 'The same faults under other policies'}</h2>
      <p>{remedy(rivals, design, scene)}</p>
      <table>
        <thead><tr>
          <th>OK means the write<br />is {design.nodes === 1 ? '…' : 'stored by'}</th><th>what goes<br />wrong</th>
          <th>write<br />latency</th><th>longest<br />write outage</th>
        </tr></thead>
        <tbody>
          {rivals.map(({ design: other, scene: run }) => {
            const current = other.rule === design.rule && other.store === design.store && other.reads === design.reads && other.bug === design.bug;
            const { text: name, term } = ruleWords(other, design);
            return (
              <tr key={name} class={current ? 'cur' : ''}>
                <td>{current ? name : <button type="button" onClick={() => choose(other)}>{name}</button>}
                  {' '}<span class="quiet">{term}</span></td>
                <td class={`nb${run && harmOf(run) ? ' bad' : ''}`}>{run ? harmOf(run) || 'nothing' : '…'}</td>
                <td class="nb">{run ? short(run.costs.write) : '…'}</td>
                <td class="nb">{run ? (run.costs.gap < kNoticed ? 'none' : short(run.costs.gap)) : '…'}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
});

export function Copy({ text, children }: { text: () => string; children: string }) {
  const [says, setSays] = useState('');
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text());
      setSays('Copied');
    } catch {
      setSays('Copy it manually');
    }
    setTimeout(() => setSays(''), 1200);
  };
  return <button type="button" onClick={copy}>{says || children}</button>;
}

export const Reproduce = memo(({ design, scene, explain }: { design: Design; scene: Scene; explain: () => void }) => {
  const lines = scenarioLines(design);
  const command = 'scripts/wringer run playground.toml --html report.html';
  return (
    <div>
      <h2>Run it yourself</h2>
      <p class="quiet">
        Save this as <code>playground.toml</code>. Blue lines are your choices. The run prints the digest{' '}
        <code>{scene.digest}</code>, because it reproduces this run exactly.
      </p>
      <div class="cmd"><code>{command}</code><Copy text={() => command}>Copy</Copy></div>
      <pre tabIndex={0} aria-label="The scenario as TOML">
        {lines.map((line, i) => <span key={i} class={line.chosen ? 'ch' : ''}>{`${line.text}\n`}</span>)}
      </pre>
      <p class="buttons">
        <Copy text={() => `${lines.map((line) => line.text).join('\n')}\n`}>Copy the scenario</Copy>
        <Copy text={() => location.href}>Copy a link to this moment</Copy>
        <button type="button" onClick={explain}>Open the report</button>
      </p>
    </div>
  );
});
