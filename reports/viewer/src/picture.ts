// The state of the picture: the data, the visible time range, and the
// selection.
// All drawing functions read it; only stage.ts changes it.
import type { Document, Messages, Operations, Story } from './document';
import type { Lanes } from './lanes';
import type { Layout } from './layout';
import type { LogLine } from './log_lines';
import type { Colours } from './theme';

export type ThingKind = 'step' | 'op' | 'fault' | 'role' | 'work' | 'evidence' | 'log';
export interface Thing { kind: ThingKind; at: number }
export const same = (a: Thing | null, b: Thing | null) =>
  a === b || (!!a && !!b && a.kind === b.kind && a.at === b.at);

export interface Hit { x0: number; x1: number; y: number; h: number; thing: Thing }

export interface Picture {
  doc: Document; ops: Operations; lanes: Lanes; messages: Messages; log: LogLine[];
  story: Story | null;
  from: number; to: number;  // the visible time range
  selected: Thing | null; hovered: Thing | null;
  now: number | null;  // the playback position
  showMessages: boolean;
  matches: Uint8Array | null;  // by operation; null: no active search
  layout: Layout; width: number; colours: Colours;
  hits: Hit[];  // clickable areas as last drawn; later ones are on top
}

export const xOf = (s: Picture, t: number) =>
  s.layout.gutter + (t - s.from) / (s.to - s.from) * (s.width - s.layout.gutter);
export const timeAt = (s: Picture, x: number) =>
  s.from + (x - s.layout.gutter) / (s.width - s.layout.gutter) * (s.to - s.from);
// True if the view is so short that operations get labels.
export const isClose = (s: Picture) => (s.to - s.from) / (s.width - s.layout.gutter) < 60;

// For a step, returns the operation, fault or role that it refers to. Returns
// any other thing unchanged.
export function target(s: Picture, thing: Thing | null): Thing | null {
  if (thing?.kind !== 'step') return thing;
  const step = s.story!.steps[thing.at];
  if (step.op !== undefined) return { kind: 'op', at: step.op };
  if (step.fault !== undefined) return { kind: 'fault', at: step.fault };
  return step.role !== undefined ? { kind: 'role', at: step.role } : thing;
}
