// The picture of one moment: clients, nodes with their logs, links, messages.
import type { ComponentChildren } from 'preact';
import { type Scene, type Group, Holds, type Message, type NodeState, Role, Say } from './scene.ts';
import { type Places, ends } from './places.ts';
import { short } from './words.ts';

export interface Props {
  scene: Scene;
  places: Places;
  time: number;
  picked: number;   // the write that is followed
  still: boolean;   // the reader wants no motion
  unsure: boolean;  // nodes do not wait for syncs: data "on disk" may be lost
  tool?: (node: string, narrow: boolean) => ComponentChildren;  // in a node
  children?: ComponentChildren;  // over the picture
}

const roleWords = (node: NodeState, narrow: boolean, alone: boolean) => {
  if (!node.up) return narrow ? 'off' : 'down';
  if (alone) return node.role === Role.leader ? 'serving' : 'starting';
  if (node.role === Role.leader) return narrow ? `leads · ${node.term}` : `leader, term ${node.term}`;
  if (node.role === Role.candidate) return 'candidate';
  if (node.role === Role.peer) return 'peer';
  return node.role === Role.starting ? 'starting' : 'follower';
};

// Returns the log indexes to show. All nodes show the same indexes, so that a
// missing copy appears as a hole. 0 stands for a range that is left out.
function window(nodes: NodeState[], cells: number, picked: number): number[] {
  const most = Math.max(0, ...nodes.map((n) => n.log.length));
  const up = nodes.filter((n) => n.up);
  const least = Math.min(...(up.length > 0 ? up : nodes).map((n) => n.log.length));
  const where = Math.max(0, ...nodes.map((n) => n.log.indexOf(picked) + 1));
  let first = Math.max(1, Math.min(most - cells + 1, Math.max(least, 1)));
  if (where > first + cells - 2) first = Math.min(where - cells + 2, most - cells + 1);
  const places = Array.from({ length: cells }, (_, i) => first + i);
  if (least > 0 && first > least + 1) {
    places[0] = least;
    places[1] = 0;
  }
  return places;
}

function Shelf({ name, node, places, most, look }: {
  name: string; node: NodeState; places: number[]; most: number;
  look: (id: number, at: number) => string;  // CSS classes; '': no entry
}) {
  return (
    <div class="shelf">
      <span>{name}</span>
      {places.map((at, i) => {
        if (at === 0) return <i key={i} class="gap">…</i>;
        const id = node.log[at - 1];
        const here = at <= node.log.length ? look(id, at) : '';
        if (!here) return <i key={i} class={at <= most ? 'hole' : ''} />;
        const more = i === places.length - 1 && node.log.length > at;
        if (more) return <i key={i} class="rest">+{node.log.length - at + 1}</i>;
        return <i key={i} class={here}>{here === 'none' ? '' : id || '·'}</i>;
      })}
    </div>
  );
}

// For leaderless nodes: a row of keys, and below each key the stored write.
function KeyShelves({ node, keys, mark }: { node: NodeState; keys: number[]; mark: (id: number) => string }) {
  return (
    <>
      <div class="shelf"><span>key</span>{keys.map((key) => <i key={key} class="gap">k{key}</i>)}</div>
      <div class="shelf">
        <span>holds</span>
        {keys.map((key) => {
          const id = node.held.get(key);
          return <i key={key} class={id ? `disk${mark(id)}` : 'hole'}>{id || ''}</i>;
        })}
      </div>
    </>
  );
}

function NodeBox({ name, node, props, cells, most, gone }: {
  name: string; node: NodeState; props: Props; cells: number[]; most: number; gone: boolean;
}) {
  const { scene, picked, places } = props;
  const box = places.boxes.get(name)!;
  const narrow = box.w < 240;
  const mark = (id: number) => (id === picked ? ' it' : '') + (gone && scene.lost.has(id) ? ' lost' : '');
  const work = scene.works.findLast((w) => w.node === name && w.from <= props.time && props.time <= w.to);
  const state = node.up ? (node.role === Role.leader ? ' leads' : '') : ' off';
  return (
    <div class={`party node${state}`} role="group" aria-label={name}
      style={{ left: `${box.x}px`, top: `${box.y}px`, width: `${box.w}px` }}>
      <div class="head">
        <b>{name}</b>
        <span class="role">{roleWords(node, narrow, scene.nodes.length === 1)}</span>
        {props.tool?.(name, narrow)}
        {work && <span class="work">{work.text}</span>}
      </div>
      {scene.byKey ? <KeyShelves node={node} keys={cells} mark={mark} /> : (
        <>
          <Shelf name="memory" node={node} places={cells} most={most}
            look={(id, at) => (!node.up ? '' : at <= node.begin ? 'none' : `mem${mark(id)}`)} />
          <Shelf name="disk" node={node} places={cells} most={most}
            look={(id, at) => {
              if (at <= node.begin) return `disk state${mark(id)}`;
              if (at > node.disk) return '';
              return (!props.unsure || at <= node.sure ? 'disk' : 'unsure') + mark(id);
            }} />
        </>
      )}
    </div>
  );
}

function Client({ name, props }: { name: string; props: Props }) {
  const { scene, time, places } = props;
  const box = places.boxes.get(name)!;
  const number = Number(name.slice(1));
  const op = scene.operations.findLast((o) => o.client === number && o.at <= time);
  const wrong = op !== undefined && op === scene.wrong?.read && op.end <= time;
  let says = '';
  if (op && op.end > time) says = `waiting ${short(time - op.at)}`;
  else if (op && !op.answered) says = op.failed ? 'failed' : 'no response';
  else if (op) says = op.writes ? 'OK' : op.seen ? `gets ${scene.sign}${op.seen}` : 'not found';
  const slow = op !== undefined && op.end > time && time - op.at > 7 * scene.trip;
  if (box.h < 40) {
    const sign = !op || op.end <= time ? (op?.answered === false ? '×' : '') : '…';
    return (
      <div class="party client brief" style={{ left: `${box.x}px`, top: `${box.y}px`, width: `${box.w}px` }}>
        <b>{number}</b> {op && (op.writes ? `writes ${op.id}` : `reads ${op.key}`)} <span class={`say${wrong || slow ? ' bad' : ''}`}>{sign}</span>
      </div>
    );
  }
  return (
    <div class="party client" style={{ left: `${box.x}px`, top: `${box.y}px`, width: `${box.w}px` }}>
      <b>client {number}</b>
      <span class="now">{op && (op.deletes ? `deletes ${op.key}` : op.writes ? `writes ${op.key} = ${scene.sign}${op.id}` : `reads ${op.key}`)}</span>
      <span class={`say${wrong || slow ? ' bad' : ''}`}>{says}{wrong && ', stale'}</span>
    </div>
  );
}

// Returns the label of a message. `it` is true if the message is about the
// highlighted write.
function labelOf(m: Message, scene: Scene, nodes: Map<string, NodeState>, picked: number) {
  const log = nodes.get(m.from)?.log ?? [];
  const op = scene.byId.get(m.first);
  const label = (text: string, it = false, answers = false) => ({ text, it, answers });
  switch (m.kind) {
    case Say.entries: {
      const ids = log.slice(m.first - 1, m.first - 1 + m.count).filter(Boolean);
      return label(ids.length > 2 ? `${ids.length} writes` : ids.join(' ') || '·', ids.includes(picked));
    }
    case Say.has: return label(`ack ${log[m.first - 1] || '·'}`, log[m.first - 1] === picked, true);
    case Say.request: return op && label(op.writes ? String(op.id) : `${op.key}?`, op.id === picked);
    case Say.answer: return op && label(op.failed ? 'no' : op.writes ? 'OK' : op.seen ? `= ${op.seen}` : 'none', op.id === picked, true);
    case Say.refusal: return op && label('refused', op.id === picked, true);
    case Say.askVote: return label('vote?');
    case Say.vote: return label('yes', false, true);
    case Say.noVote: return label('no', false, true);
    case Say.noMatch: return label('mismatch', false, true);
    case Say.snapshot: return label('snapshot');
    case Say.move: return label('keys');
    case Say.store: return label(String(m.first), m.first === picked);
    case Say.heartbeat: return label('');
    default: return undefined;
  }
}

// How long a message on a cut link is shown, and then the cross that marks its
// loss. Both are multiples of the median latency of a message.
const kLostNear = 0.6;
const kCrossStays = 0.5;

function MessageSign({ m, nodes, props }: { m: Message; nodes: Map<string, NodeState>; props: Props }) {
  const { scene, time, places, picked } = props;
  const a = places.boxes.get(m.from);
  const b = places.boxes.get(m.to);
  const label = labelOf(m, scene, nodes, picked);
  if (!a || !b || !label) return null;
  const [p, q] = ends(a, b);
  // A message that is lost at once (a cut link) stops in the sender's half of
  // the link. A message that is lost later travels all the way.
  const far = m.end - m.at > 0.2 * scene.trip;
  const dies = m.lost ? (far ? m.end : m.at + kLostNear * scene.trip) : Infinity;
  const reach = far ? 1 : 0.42;
  const way = props.still ? 0.5
    : m.lost ? Math.min(reach, (reach * (time - m.at)) / (dies - m.at))
      : (time - m.at) / (m.end - m.at || 1);
  const length = Math.hypot(q[0] - p[0], q[1] - p[1]) || 1;
  const lane = m.from < m.to ? 7 : -7;  // so that answers do not hide questions
  const x = p[0] + (q[0] - p[0]) * way - ((q[1] - p[1]) / length) * lane;
  const y = p[1] + (q[1] - p[1]) * way + ((q[0] - p[0]) / length) * lane;
  const width = label.text.length * 6.6 + 9;
  return (
    <g class={`msg${label.answers ? ' ok' : ''}${label.it ? ' it' : ''}`} transform={`translate(${x.toFixed(1)} ${y.toFixed(1)})`}>
      {time > dies ? <path d="M-5 -5L5 5M5 -5L-5 5" />
        : label.text === '' ? <circle r="2.5" />
          : <><rect rx="4" height="17" y="-8.5" width={width} x={-width / 2} /><text>{label.text}</text></>}
    </g>
  );
}

// Pairs of nodes that copy from each other.
export const linksOf = (scene: Scene): [string, string][] => scene.nodes.flatMap((a, i) =>
  scene.nodes.slice(i + 1).filter((b) => scene.nodesWith(a).includes(b)).map((b): [string, string] => [a, b]));

const kHolds: Record<number, string> = { [Holds.arrives]: 'arrives', [Holds.owned]: 'owned', [Holds.leaves]: 'leaves' };

// The frame of a group, with the keys that it holds.
function GroupFrame({ group, props }: { group: Group; props: Props }) {
  const { scene, places, time } = props;
  const box = places.boxes.get(`g${group.number}`)!;
  const held = scene.heldAt(time, group.number);
  return (
    <div class="group" role="group" aria-label={`Group ${group.number}`}
      style={{ left: `${box.x}px`, top: `${box.y}px`, width: `${box.w}px`, height: `${box.h}px` }}>
      <b>group {group.number}</b>
      {held.length === 0 && <span>has no keys</span>}
      {held.map(({ text, state }) => (
        <i key={text} class={kHolds[state]} title={`${text} ${kHolds[state]}`}>{text}</i>
      ))}
      {held.some(({ state }) => state === Holds.arrives) && <span>{places.phone ? 'copying' : 'copying from the other group'}</span>}
      {held.some(({ state }) => state === Holds.leaves) && <span>{places.phone ? 'stopped' : 'no longer serves these keys'}</span>}
    </div>
  );
}

function Links({ props }: { props: Props }) {
  const { scene, places, time } = props;
  const cut = (a: string, b: string) => scene.faults.some((f) => f.kind === 'partition' && f.from <= time && time < f.to
    && separates(f.target, a, b));
  return (
    <g>
      {linksOf(scene).map(([a, b]) => {
        const [p, q] = ends(places.boxes.get(a)!, places.boxes.get(b)!);
        return <line key={a + b} class={`wire${cut(a, b) ? ' cut' : ''}`} x1={p[0]} y1={p[1]} x2={q[0]} y2={q[1]} />;
      })}
    </g>
  );
}

// `target` is "n1 | n2 n3" or "n1 | the rest": messages pass only within a side.
function separates(target: string, a: string, b: string) {
  const sides = target.split('|').map((side) => side.trim().split(/[ ,]+/));
  const rest = sides.findIndex((side) => side.join(' ') === 'the rest');
  const sideOf = (node: string) => {
    const side = sides.findIndex((names) => names.includes(node));
    return side < 0 ? rest : side;
  };
  return sideOf(a) >= 0 && sideOf(b) >= 0 && sideOf(a) !== sideOf(b);
}

export function Stage(props: Props) {
  const { scene, places, time } = props;
  const nodes = scene.stateAt(time);
  // Each group has a log of its own.
  const logs = (scene.groups.length > 1 ? scene.groups : [{ nodes: scene.nodes }]).map((group) => {
    const mine = group.nodes.map((name) => nodes.get(name)!);
    const cells = scene.byKey ? scene.keysAround(props.picked, places.cells) : window(mine, places.cells, props.picked);
    return { nodes: group.nodes, cells, most: Math.max(0, ...mine.map((n) => n.log.length)) };
  });
  const gone = time >= scene.goneAt;
  const seen = scene.messages.filter((m) => m.at <= time
    && time <= (m.lost ? Math.max(m.end, m.at + kLostNear * scene.trip) + kCrossStays * scene.trip : m.end));
  return (
    <div class="scene" style={{ height: `${places.height}px`, '--cell-width': `${places.cell - 2}px` }}>
      {scene.groups.length > 1 && scene.groups.map((group) => <GroupFrame key={group.number} group={group} props={props} />)}
      <svg aria-hidden="true">
        <Links props={props} />
        {seen.map((m, i) => <MessageSign key={i} m={m} nodes={nodes} props={props} />)}
      </svg>
      {scene.clients.map((client) => <Client key={client} name={`c${client}`} props={props} />)}
      {logs.flatMap(({ nodes: names, cells, most }) => names.map((name) => (
        <NodeBox key={name} name={name} node={nodes.get(name)!} props={props} cells={cells} most={most} gone={gone} />
      )))}
      {props.children}
      {props.unsure && <p class="dashed">Dashed: may not be on disk.</p>}
      {!scene.byKey && logs.some(({ nodes: names, cells }) => names.some((name) => cells.some((at) => at > 0 && at <= nodes.get(name)!.begin)))
        && <p class="dashed">Underlined: in the snapshot, no longer in the log.</p>}
    </div>
  );
}
