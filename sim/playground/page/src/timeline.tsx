// The timeline: losses by moment, faults that can be moved, clients, nodes.
import { memo } from 'preact/compat';
import { useRef } from 'preact/hooks';
import type { Design } from './design.ts';
import { type Fault, kFaults, shownFaults, titleOf, whoText } from './faults.ts';
import { type Runs, useNews } from './runs.ts';
import { type Copy, type Scene, type Operation, Role, copiesOf } from '@scene/scene.ts';
import { count, seconds, short } from '@scene/words.ts';

// Variants of the design in which `fault` happens at other times.
export interface Others { runs: Runs; fault: Fault; designs: { at: number; design: Design }[] }

interface Props {
  scene: Scene;
  width: number;
  picked: number;
  faults: Fault[];
  fixed?: { title: string; from: number; to: number }[];  // faults of a file
  others?: Others;
  pick: (write: number) => void;
  move: (fault: Fault, at: number) => void;
  remove: (fault: Fault) => void;
}

export const gutter = (width: number) => (width < 700 ? 44 : 74);
const kRow = 20;

export function scale(width: number, { from, load }: { from: number; load: number }) {
  const left = gutter(width);
  const each = (width - left - 10) / (load - from);
  return {
    x: (time: number) => left + (Math.min(Math.max(time, from), load) - from) * each,
    time: (x: number) => (x - left) / each + from,
  };
}

// Draws a bar for each time at which the fault could happen, with the number of
// lost writes. `lost` is undefined until that variant has been simulated.
function Moments({ others: { runs, fault: chosen, designs }, width, move, x, y }: {
  others: Others; width: number; move: Props['move']; x: (t: number) => number; y: number;
}) {
  useNews(runs);
  const moments = designs.map(({ at, design }) => ({ at, lost: runs.known(design)?.losses.count }));
  const height = 34;
  const top = Math.max(4, ...moments.map((m) => m.lost ?? 0));
  const bar = Math.min(x(moments[1].at) - x(moments[0].at), 40) - 3;
  const phone = width < 700;
  const current = moments.reduce((a, b) => (Math.abs(b.at - chosen.at) < Math.abs(a.at - chosen.at) ? b : a));
  const words = phone ? ['writes', 'lost'] : ['writes lost', 'if the fault', 'starts here'];
  return (
    <g>
      {words.map((text, i) => <text key={text} x="0" y={y + 15 + 13 * i}>{text}</text>)}
      {moments.map((moment, i) => {
        const lost = moment.lost ?? 0;
        const h = lost > 0 ? 3 + (lost / top) * (height - 14) : 2;
        const left = x(moment.at) - bar / 2;
        const label = lost > 0 && (!phone || i % 3 === 0 || moment === current);
        return (
          <g key={moment.at} class="moment" onClick={() => move(chosen, moment.at)}>
            <title>{`${titleOf(chosen)} at ${seconds(moment.at)}: ${
              moment.lost === undefined ? 'not run yet' : `${count(lost, 'acknowledged write')} lost`}`}</title>
            <rect class={`bar${lost > 0 ? ' loss' : ''}${moment === current ? ' cur' : ''}${moment.lost === undefined ? ' open' : ''}`}
              x={left} width={bar} y={y + height + 8 - h} height={h} />
            {label && <text class="n loss" x={x(moment.at)} y={y + height + 4 - h}>{lost}</text>}
            <rect x={left - 1.5} width={bar + 3} y={y} height={height + 10} fill="transparent" />
          </g>
        );
      })}
    </g>
  );
}

const placeOf = (e: { clientX: number; currentTarget: SVGElement }) =>
  e.clientX - e.currentTarget.ownerSVGElement!.getBoundingClientRect().left;

function FaultBar({ fault, props, x, time, y }: {
  fault: Fault; props: Props; x: (t: number) => number; time: (x: number) => number; y: number;
}) {
  const grab = useRef<number | undefined>(undefined);
  const left = x(fault.at);
  const width = Math.max(8, x(fault.at + fault.for) - left);
  const who = fault.kind === 'link' ? `${fault.node} | ${fault.other!.split('+').join(', ')}` : whoText(fault);
  const text = props.width < 700 ? kFaults[fault.kind].short : `${who} ${kFaults[fault.kind].short}`;
  const inside = width > text.length * 6.4 + 14 || left > props.width - 160;
  const { from, load } = props.scene;
  const step = Math.max(1, Math.round((load - from) / 170));  // ms; an arrow key moves 5 steps
  const moveTo = (at: number) => props.move(fault, Math.round(Math.min(load - 5 * step, Math.max(from, at)) / step) * step);
  return (
    <g>
      <rect class="faultbar drag" x={left} width={width} y={y} height="17" rx="2"
        tabindex={0} role="slider" aria-label={`When: ${titleOf(fault)}`}
        aria-valuemin={Math.round(from)} aria-valuemax={Math.round(load)} aria-valuenow={fault.at} aria-valuetext={seconds(fault.at)}
        onPointerDown={(e) => {
          e.preventDefault();
          e.currentTarget.focus();
          e.currentTarget.setPointerCapture(e.pointerId);
          grab.current = time(placeOf(e)) - fault.at;
        }}
        onPointerMove={(e) => { if (grab.current !== undefined) moveTo(time(placeOf(e)) - grab.current); }}
        onPointerUp={() => { grab.current = undefined; }}
        onPointerCancel={() => { grab.current = undefined; }}
        onKeyDown={(e) => {
          const way = { ArrowRight: 5, ArrowUp: 5, ArrowLeft: -5, ArrowDown: -5 }[e.key];
          if (way !== undefined) moveTo(fault.at + way * step);
          else if (e.key === 'Delete' || e.key === 'Backspace') props.remove(fault);
          else return;
          e.preventDefault();
          e.stopPropagation();
        }} />
      <text class="fault" x={inside ? left + 7 : left + width + 5} y={y + 12.5} pointer-events="none">{text}</text>
    </g>
  );
}

function Call({ op, props, x, y }: { op: Operation; props: Props; x: (t: number) => number; y: number }) {
  const { scene, picked } = props;
  const left = x(op.at);
  const width = Math.max(2, x(op.end) - left);
  const it = op.id === picked;
  const wrong = op === scene.wrong?.read;
  const about = `${op.writes ? `write ${op.key} = ${op.id}` : `read ${op.key} → ${op.seen || 'not found'}`}, ${
    op.answered ? short(op.end - op.at) : 'no response'}${op.lost ? ', acknowledged but lost' : ''}`;
  return (
    <g class={`op${it ? ' it' : ''}${op.lost ? ' lost' : ''}${wrong ? ' wrong' : ''}`}
      onClick={() => op.writes && props.pick(op.id)}>
      <title>{about}</title>
      {it && <rect class="halo" x={left - 3} y={y - 1} width={width + 6} height="14" rx="3" />}
      {op.answered ? <rect class={op.writes ? 'opw' : 'opr'} x={left} y={op.writes ? y + 2 : y + 3.5} width={width} height={op.writes ? 8 : 5} />
        : <rect class="opx" x={left} y={y + 2} width={width} height="8" />}
    </g>
  );
}

// A fault from the scenario file. The user cannot move it.
function FixedFault({ fault, width, x, y }: {
  fault: NonNullable<Props['fixed']>[number]; width: number; x: (t: number) => number; y: number;
}) {
  const left = x(fault.from);
  const long = Math.max(4, x(fault.to) - left);
  const inside = long > fault.title.length * 6.4 + 14;
  const before = !inside && left + long > width - fault.title.length * 6.4 - 14;
  return (
    <g>
      <rect class="faultbar" x={left} width={long} y={y} height="17" rx="2" />
      <text class="fault" x={inside ? left + 7 : before ? left - 5 : left + long + 5} text-anchor={before ? 'end' : 'start'}
        y={y + 12.5}>{fault.title}</text>
    </g>
  );
}

interface Span { kind: 'off' | 'leader' | 'follower'; from: number; to: number; term: number }

function spansOf(scene: Scene): Map<string, Span[]> {
  const spans = new Map<string, Span[]>(scene.nodes.map((name) => [name, []]));
  for (const { at, node, nodes } of scene.states()) {
    const state = nodes.get(node)!;
    const kind = !state.up ? 'off' : state.role === Role.leader ? 'leader' : 'follower';
    const mine = spans.get(node)!;
    const last = mine.at(-1);
    if (last && last.kind === kind && (last.term === state.term || kind !== 'leader')) continue;
    if (last) last.to = at;
    mine.push({ kind, from: at, to: scene.load, term: state.term });
  }
  return spans;
}

function CopyLine({ copy, x, y }: { copy: Copy; x: (t: number) => number; y: number }) {
  const line = (from: number, to: number, kind: string) => to > from
    && <line key={`${from}${kind}`} class={`copy${kind}`} x1={x(from)} x2={x(to)} y1={y} y2={y} />;
  const disk = Math.min(copy.disk, copy.to);
  const parts = [line(copy.from, disk, ' mem')];
  let from = disk;
  for (const [a, b] of copy.off) {
    parts.push(line(from, Math.min(a, copy.to), ''), line(Math.max(a, from), Math.min(b, copy.to), ' off'));
    from = Math.max(from, b);
  }
  parts.push(line(from, copy.to, ''));
  return <g>{parts}</g>;
}

function NodeLane({ name, spans, copies, scene, x, y, phone }: {
  name: string; spans: Span[]; copies: Copy[]; scene: Scene; x: (t: number) => number; y: number; phone: boolean;
}) {
  const last = copies.at(-1);
  return (
    <g>
      <text class="strong" x="0" y={y + 12}>{name}</text>
      {spans.map((span) => {
        const width = x(span.to) - x(span.from);
        if (width < 0.5) return null;
        const text = span.kind === 'leader' ? (scene.nodes.length === 1 ? 'serving' : phone ? 'leader' : `leader, term ${span.term}`) : span.kind === 'off' ? 'off' : '';
        return (
          <g key={span.from}>
            <rect class={span.kind} fill={span.kind === 'off' ? 'url(#off)' : undefined} x={x(span.from)} width={width} y={y} height="15" />
            {text && width > text.length * 6.4 + 8 && (
              <text class={span.kind === 'leader' ? 'on' : 'fault'} x={x(span.from) + 6} y={y + 11.5} pointer-events="none">{text}</text>
            )}
          </g>
        );
      })}
      {copies.map((copy) => <CopyLine key={copy.from} copy={copy} x={x} y={y + 19} />)}
      {last && last.to < scene.load && <text class="fault" x={x(last.to) + 4} y={y + 23}>× gone</text>}
    </g>
  );
}

export const Plot = memo((props: Props) => {
  const { scene, width } = props;
  const phone = width < 700;
  const { x, time } = scale(width, scene);
  const faults = shownFaults(props.faults);
  const parts = [];
  let y = 20;
  if (props.others) {
    parts.push(<Moments others={props.others} width={width} move={props.move} x={x} y={y} />);
    y += 50;
  }
  const lanes = y;
  if (faults.length + (props.fixed ?? []).length > 0) parts.push(<text x="0" y={y + 13}>faults</text>);
  for (const fault of props.fixed ?? []) {
    parts.push(<FixedFault fault={fault} width={width} x={x} y={y} />);
    y += kRow;
  }
  for (const fault of faults) {
    parts.push(<FaultBar fault={fault} props={props} x={x} time={time} y={y} />);
    y += kRow;
  }
  y += 4;
  for (const client of scene.clients) {
    parts.push(<text x="0" y={y + 10}>{phone ? `c${client}` : `client ${client}`}</text>);
    for (const op of scene.operations) {
      if (op.client === client) parts.push(<Call op={op} props={props} x={x} y={y} />);
    }
    y += 16;
  }
  y += 4;
  const spans = spansOf(scene);
  const copies = copiesOf(scene, props.picked);
  for (const name of scene.nodes) {
    parts.push(<NodeLane name={name} spans={spans.get(name)!} copies={copies.filter((c) => c.node === name)}
      scene={scene} x={x} y={y} phone={phone} />);
    y += 27;
  }
  const ticks = [];
  const about = (scene.load - scene.from) / (phone ? 3 : 7);
  const tick = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000].find((t) => t >= about) ?? 10_000;
  for (let t = Math.ceil(scene.from / tick) * tick; t <= scene.load; t += tick) ticks.push(t);
  return (
    <svg class="lines" role="group" aria-label="Timeline" viewBox={`0 0 ${width} ${y + 14}`} height={y + 14}>
      <defs>
        <pattern id="off" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <rect width="6" height="6" fill="var(--bg)" /><path d="M0 0H6M0 0V6" stroke="var(--fault)" stroke-width="1" opacity=".5" />
        </pattern>
      </defs>
      {ticks.map((t) => <line key={t} class="grid" x1={x(t)} x2={x(t)} y1={lanes} y2={y} />)}
      {parts}
      {ticks.map((t) => x(t) < width - 12 && <text key={t} class="n" x={x(t)} y={y + 8}>{t / 1000} s</text>)}
    </svg>
  );
});
