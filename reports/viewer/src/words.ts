// Turns numbers and objects into words. The whole page uses these functions.
import { Kind, Outcome, type Document, type Operations, type Role } from './document';

export const count = (n: number) => n.toLocaleString('en-US');
export const counted = (n: number, noun: string) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
export const seconds = (t: number, digits = 3) => `${(t / 1e6).toFixed(digits)} s`;
export function duration(t: number): string {
  if (t < 1000) return `${Math.round(t)} µs`;
  if (t < 1e6) return `${(t / 1000).toFixed(t < 1e4 ? 1 : 0)} ms`;
  return `${(t / 1e6).toFixed(2)} s`;
}

// Operations with this id or a higher one come from the simulator, not from a
// client of the workload.
export const scripted = 2 ** 40;
const garbage = 2 ** 62; // kGarbageTag
export const version = (id: number) =>
  id === 0 ? 'nothing' : id === garbage ? 'garbage' : id >= scripted ? 'the initial value' : `v${id}`;

export function action(doc: Document, ops: Operations, i: number): string {
  const text = ops.texts.get(i);
  if (text) return text[0];
  const key = doc.keys[ops.key[i]];
  const answered = ops.outcome[i] === Outcome.Ok;
  switch (ops.kind[i]) {
    case Kind.Get: return `get ${key}` + (answered ? ` → ${ops.seen[i] === 0 ? '(not found)' : version(ops.seen[i])}` : '');
    case Kind.Put: return `put ${key} = ${version(ops.id[i])}`;
    case Kind.Delete: return `delete ${key}`;
    default: return ops.refused[i] ? `cas ${key} refused, found ${version(ops.seen[i])}`
      : `cas ${key} = ${version(ops.id[i])}`;
  }
}

// A node that does not wait for syncs may have a write only in its page cache.
export const copyPlace = (doc: Document) => (doc.unsure ? 'in the log' : 'on disk');

export const client = (doc: Document, number: number) =>
  number > doc.clients ? 'final check' : `client ${number}`;

// Names of a node's background work, by WorkKind.
export const workNames = ['flush', 'compaction', 'checkpoint', 'write stall', 'snapshot install', 'disk queue'];

const roles: Record<string, string> = {
  peer: 'serving',
};
// Names for a role, longest first. The caller uses the first that fits.
export const roleNames = (role: Role) => [roleName(role), ...(role[3] === 'leader' ? ['leads'] : [])];
export const roleName = ([, , , role, term, groups]: Role) =>
  groups ? `leads group${groups.includes(',') ? 's' : ''} ${groups}`
    : role === 'leader' && term ? `leader, term ${term}` : roles[role] ?? role;
