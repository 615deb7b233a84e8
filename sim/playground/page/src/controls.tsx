// The form that chooses the design, the playback controls and the help dialog.
import { memo } from 'preact/compat';
import { type Design, kBugs, kEngines, kReads, kRules, kStores, leaderless, rulesOf, storesOf } from './design.ts';
import type { Scene } from '@scene/scene.ts';
import { MoveBar } from '@scene/move.tsx';
import type { Player } from '@scene/player.ts';
import type { Step } from './story.ts';
import { count, seconds } from '@scene/words.ts';

function Choice<Name extends string>({ name, legend, hidden, options, value, choose }: {
  name: string; legend: string; hidden?: boolean; value: Name;
  options: [Name, string, string][]; choose: (value: Name) => void;
}) {
  return (
    <fieldset>
      <legend class={hidden ? 'sr' : ''}>{legend}</legend>
      <div class="seg">
        {options.map(([id, text, term]) => (
          <label key={id}>
            <input type="radio" name={name} checked={value === id} onChange={() => choose(id)} />
            {text}<small>{term}</small>
          </label>
        ))}
      </div>
    </fieldset>
  );
}

function Select<Name extends string>({ legend, value, names, choose }: {
  legend: string; value: Name; names: [Name, string][]; choose: (value: Name) => void;
}) {
  return (
    <label>{legend} <select value={value} onChange={(e) => choose(e.currentTarget.value as Name)}>
      {names.map(([name, text]) => <option key={name} value={name}>{text}</option>)}
    </select></label>
  );
}

const numbers = (...all: number[]) => all.map((n): [string, string] => [String(n), String(n)]);
const texts = <Name extends string, Value>(from: Record<Name, Value>, text: (value: Value) => string) =>
  (Object.keys(from) as Name[]).map((name): [Name, string] => [name, text(from[name])]);

function More({ design, change }: { design: Design; change: (to: Partial<Design>) => void }) {
  const alone = design.nodes === 1;
  const equal = leaderless(design);
  const summary = [
    alone ? '1 node' : `${design.nodes} nodes${design.groups > 1 ? ' in two groups' : ''}`, count(design.clients, 'client'),
    ...(alone ? [kEngines[design.engine]] : equal ? ['no leader'] : [`reads ${kReads[design.reads].who}`]), `seed ${design.seed}`,
    ...(design.bug === 'none' ? [] : [`planted bug: ${kBugs[design.bug].text}`]),
  ];
  return (
    <details class="more">
      <summary>More: {summary.join(', ')}</summary>
      <div class="extra">
        <Select legend="Nodes" names={[...numbers(1, 3, 4, 5, 6, 7), ['groups', '6, in two groups']]}
          value={design.groups > 1 ? 'groups' : String(design.nodes)}
          choose={(nodes) => change(nodes === 'groups' ? { nodes: 6, groups: 2, rule: 'majority', store: 'disk', faults: [] }
            : { nodes: Number(nodes), groups: 1, faults: [] })} />
        {!alone && design.groups === 1 && (
          <Select legend="Leader" names={[['one', 'one node'], ['none', 'none (leaderless)']]} value={equal ? 'none' : 'one'}
            choose={(leader) => change({ rule: leader === 'one' ? 'majority' : 'clock' })} />
        )}
        <Select legend="Clients" names={numbers(1, 2, 3, 6, 12)} value={String(design.clients)}
          choose={(clients) => change({ clients: Number(clients) })} />
        {!alone && !equal && <Select legend="Reads" names={texts(kReads, (reads) => reads.who)} value={design.reads}
          choose={(reads) => change({ reads })} />}
        <Select legend="Storage engine" names={texts(kEngines, (engine) => engine)} value={design.engine}
          choose={(engine) => change({ engine })} />
        <Select legend="Planted bug" names={texts(kBugs, (bug) => bug.text)} value={design.bug}
          choose={(bug) => change({ bug })} />
        <label>Seed <input type="number" min="1" max="999999" value={design.seed}
          onChange={(e) => change({ seed: Math.max(1, Math.floor(Number(e.currentTarget.value)) || 1) })} /></label>
        <button type="button" onClick={() => change({ seed: design.seed + 1 })}>next seed</button>
      </div>
    </details>
  );
}

export const Rules = memo(({ design, change }: { design: Design; change: (to: Partial<Design>) => void }) => {
  const alone = design.nodes === 1;
  return (
    <form class="rules" onSubmit={(e) => e.preventDefault()}>
      {design.groups > 1 && <p>OK means a majority of the group has the write on disk.</p>}
      {!alone && design.groups === 1 && (
        <Choice name="rule" legend="OK means the write is stored by" value={design.rule}
          options={rulesOf(design).map((rule) => [rule, kRules[rule].who, kRules[rule].term])}
          choose={(rule) => change({ rule })} />
      )}
      {design.groups === 1 && (
        <Choice name="store" legend={alone ? 'OK means the write is' : 'Where the write is stored'} hidden={!alone} value={design.store}
          options={storesOf(design).map((store) => [store, kStores[store].where, kStores[store].term])}
          choose={(store) => change({ store })} />
      )}
      <More design={design} change={change} />
    </form>
  );
});

const kSpeeds: [number, string][] = [[0.015, 'very slow'], [0.04, 'slow'], [0.15, 'fast'], [1, 'real time']];

export function Move({ player, scene, picked, pick }: {
  player: Player; scene: Scene; picked: number; pick: (id: number) => void;
}) {
  return (
    <MoveBar player={player} speeds={kSpeeds}>
      <label class="quiet">Follow write{' '}
        <select value={picked} onChange={(e) => pick(Number(e.currentTarget.value))}>
          {scene.operations.filter((op) => op.writes).map((op) => (
            <option key={op.id} value={op.id}>{op.key} = {op.id}{op.lost ? ' (lost)' : op.answered ? '' : ' (no response)'}</option>
          ))}
        </select>
      </label>
    </MoveBar>
  );
}

export function Life({ steps, time, digits = 3, seek }: { steps: Step[]; time: number; digits?: number; seek: (to: number) => void }) {
  const here = steps.findLastIndex((step) => step.at <= time);
  return (
    <ol class="story" aria-label="History of this write">
      {steps.map((step, i) => (
        <li key={i} class={`${step.sign}${i < here ? ' past' : i === here ? ' here' : ''}`}>
          <button type="button" aria-current={i === here ? 'step' : undefined} onClick={() => seek(step.at + 0.5)}>
            <span class="when"><span class="no">{i + 1}</span><time>{seconds(step.at, digits)}</time></span>
            <span>{step.text}</span>
          </button>
        </li>
      ))}
    </ol>
  );
}

export function Keys({ close }: { close: () => void }) {
  return (
    <dialog ref={(dialog) => { if (dialog && !dialog.open) dialog.showModal(); }} onClose={close}>
      <h2>Legend</h2>
      <dl>
        <dt><i class="s w" /></dt><dd>a write; <i class="s" /> a read; <i class="s x" /> no response</dd>
        <dt><i class="s w it" /></dt><dd>the write you are following, and where it is stored</dd>
        <dt><i class="s w lost" /></dt><dd>an acknowledged write that was lost</dd>
      </dl>
      <h2>Keyboard shortcuts</h2>
      <dl>
        <dt><kbd>Space</kbd></dt><dd>play or pause</dd>
        <dt><kbd>←</kbd> <kbd>→</kbd></dt><dd>previous or next event</dd>
        <dt><kbd>k</kbd> <kbd>j</kbd></dt><dd>previous or next step of the followed write</dd>
        <dt><kbd>1</kbd> to <kbd>4</kbd></dt><dd>choose the acknowledgement policy</dd>
        <dt><kbd>d</kbd></dt><dd>switch between disk and memory</dd>
        <dt><kbd>Tab</kbd></dt><dd>select a node, link or fault; the arrow keys move a fault, and Delete removes it</dd>
      </dl>
      <form method="dialog"><button>Close</button></form>
    </dialog>
  );
}
