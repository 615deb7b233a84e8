// What a reader can break in the picture: nodes, links, all power at once.
import type { Scene } from '@scene/scene.ts';
import { type Places, ends } from '@scene/places.ts';
import { linksOf } from '@scene/stage.tsx';
import type { Design } from './design.ts';
import { type Fault, faultsOfNode, hits, kFaults, whoText } from './faults.ts';

export interface Breaking {
  design: Pick<Design, 'nodes' | 'faults'>;
  scene: Scene;
  moves?: boolean;  // keys can be moved, too
  places: Places;
  add: (kind: string, node: string, other?: string) => void;
  remove: (fault: Fault) => void;
}

const cutOf = (design: Breaking['design'], a: string, b: string) =>
  design.faults.find((f) => f.kind === 'link' && [f.node, f.other].includes(a) && [f.node, f.other].includes(b));

// One button for the usual fault, and a list of all others.
export function Break({ name, narrow, design, scene, add, remove }: Breaking & { name: string; narrow: boolean }) {
  const last = design.faults.findLast((f) => hits(f, name));
  const links = scene.nodesWith(name).filter((other) => other !== name);
  const choose = (kind: string) => {
    const [, other] = kind.split(':');
    const cut = other && cutOf(design, name, other);
    if (cut) remove(cut);
    else if (other) add('link', ...([name, other].sort() as [string, string]));
    else add(kind, name);
  };
  return (
    <span class="break">
      {last ? (
        <button type="button" aria-label={`Undo: ${kFaults[last.kind].now(whoText(last))}`} onClick={() => remove(last)}>undo</button>
      ) : (
        <button type="button" aria-label={`Cut power to ${name}`} onClick={() => add('power', name)}>
          {narrow ? 'unplug' : 'cut power'}
        </button>
      )}
      <select aria-label={`Other faults for ${name}`} value="" onChange={(e) => choose(e.currentTarget.value)}>
        <option value="" disabled>{`Inject a fault into ${name}`}</option>
        {faultsOfNode(design.nodes).map(([kind, fault]) => (
          <option key={kind} value={kind}>{fault.menu}</option>
        ))}
        {links.map((other) => (
          <option key={other} value={`link:${other}`}>{cutOf(design, name, other) ? 'restore' : 'cut'} its link to {other}</option>
        ))}
      </select>
    </span>
  );
}

// The button is next to the link, so that it hides no message.
function LinkButton({ index, other, design, places, add, remove }: Breaking & { index: number; other: string }) {
  const [p, q] = ends(places.boxes.get('n1')!, places.boxes.get(other)!);
  const away = places.phone ? [index === 0 ? -54 : 54, -4] : [-6, index === 0 ? -30 : 30];
  const cut = cutOf(design, 'n1', other);
  return (
    <button type="button" class={`linkcut${cut ? ' on' : ''}`}
      aria-label={`${cut ? 'Restore' : 'Cut'} the link between n1 and ${other}`}
      style={{ left: `${(p[0] + q[0]) / 2 + away[0]}px`, top: `${(p[1] + q[1]) / 2 + away[1]}px` }}
      onClick={() => (cut ? remove(cut) : add('link', 'n1', other))}>
      {cut ? 'undo cut' : 'cut'}
    </button>
  );
}

const hasButtons = (scene: Scene) => scene.nodes.length <= 3;

// Other links have no room for a button, so their lines are buttons.
function LinkLines({ design, scene, places, add, remove }: Breaking) {
  return (
    <svg class="linklines">
      {linksOf(scene).filter(([a]) => a !== 'n1' || !hasButtons(scene)).map(([a, b]) => {
        const [p, q] = ends(places.boxes.get(a)!, places.boxes.get(b)!);
        const cut = cutOf(design, a, b);
        const press = () => (cut ? remove(cut) : add('link', a, b));
        return (
          <line key={a + b} x1={p[0]} y1={p[1]} x2={q[0]} y2={q[1]} role="button" tabindex={0}
            aria-label={`${cut ? 'Restore' : 'Cut'} the link between ${a} and ${b}`} onClick={press}
            onKeyDown={(e) => {
              if (e.key !== 'Enter' && e.key !== ' ') return;
              e.preventDefault();
              press();
            }}><title>{cut ? 'restore this link' : 'cut this link'}</title></line>
        );
      })}
    </svg>
  );
}

export function BreakMore(props: Breaking) {
  const { design, scene, moves, places, add, remove } = props;
  const all = design.faults.find((f) => f.node === 'all' && f.kind !== 'move');
  const move = design.faults.find((f) => f.kind === 'move');
  return (
    <>
      <LinkLines {...props} />
      {hasButtons(scene) && scene.nodes.slice(1).map((other, i) => (
        <LinkButton key={other} index={i} other={other} {...props} />
      ))}
      {scene.nodes.length > 1 && (
        <button type="button" class="allcut" onClick={() => (all ? remove(all) : add('power', 'all'))}>
          {all ? 'undo' : places.phone ? 'unplug all' : 'cut all power'}
        </button>
      )}
      {moves && (
        <button type="button" class="allcut movekeys" onClick={() => (move ? remove(move) : add('move', 'all'))}>
          {move ? 'undo the move' : 'move keys'}
        </button>
      )}
    </>
  );
}
