// Chooses a write to follow, lists its steps, and puts the verdict into words.
import { type Design, leaderless } from './design.ts';
import { type Fault, shownFaults, titleOf } from './faults.ts';
import { type Copy, type Scene, type Operation, copiesOf } from '@scene/scene.ts';
import { count, list, short } from '@scene/words.ts';

export interface Step { at: number; text: string; sign: 'write' | 'fault' | 'bad' | '' }

// A pause that a client notices: longer than any write without a fault.
export const kNoticed = 320;  // ms

// Chooses the write to follow. In order of preference: a lost write, a write
// that waited very long, the last write before the first fault, the first write
// after `time` (so that Play shows all its steps).
export function chooseWrite(scene: Scene, design: Design, time: number): number {
  if (scene.wrong && scene.lost.has(scene.wrong.missed.id)) return scene.wrong.missed.id;
  const [lost] = scene.lost;
  if (lost !== undefined) return lost;
  const writes = scene.operations.filter((op) => op.writes);
  if (writes.length === 0) return 0;
  const waited = (op: Operation) => Math.min(op.end, scene.load) - op.at;
  const longest = writes.reduce((a, b) => (waited(b) > waited(a) ? b : a));
  if (waited(longest) > 250) return longest.id;
  const first = Math.min(...design.faults.map((fault) => fault.at));
  if (first < Infinity) return (writes.findLast((op) => op.answered && op.end < first) ?? writes[0]).id;
  return (writes.find((op) => op.at > time - 20) ?? writes.at(-1)!).id;
}

// Capitalizes `text`, unless it begins with a node name.
export const capital = (text: string) => (/^n\d/.test(text) ? text : text[0].toUpperCase() + text.slice(1));

// The parts of a design on which the steps of a write depend.
type Setting = Pick<Design, 'nodes' | 'store' | 'faults'>;

function copySteps(copies: Copy[], write: Operation, design: Setting): Step[] {
  const until = write.answered ? write.end + 400 : Infinity;
  const groups: Copy[][] = [];
  for (const copy of copies.filter((c) => c.disk < until).sort((a, b) => a.disk - b.disk)) {
    if (groups.some((group) => group.some((c) => c.node === copy.node))) continue;
    const last = groups.at(-1);
    if (groups.length > 1 && last && copy.disk - last.at(-1)!.disk < 60) last.push(copy);
    else groups.push([copy]);
  }
  return groups.slice(0, 3).map((group, i) => ({
    at: group.at(-1)!.disk, sign: 'write',
    text: `${list(group.map((c) => c.node).sort())} ${group.length > 1 ? 'have' : 'has'} it${
      i > 0 ? ' too' : design.store === 'memory' ? ' in memory' : ' on disk'}`,
  }));
}

function faultSteps(faults: Fault[], write: Operation, scene: Scene): Step[] {
  const end = Math.min(write.end, 1e9);
  const last = write.lost ? Math.max(end + 900, scene.goneAt) : end + 900;
  return shownFaults(faults).filter((fault) => fault.at < last).flatMap((fault) => {
    const begins: Step = { at: fault.at, text: capital(titleOf(fault)), sign: 'fault' };
    const waits = write.end - write.at > 250 && fault.kind === 'link' && fault.at + fault.for < end + 100;
    return waits ? [begins, { at: fault.at + fault.for, text: 'The link is restored', sign: 'fault' as const }] : [begins];
  });
}

// The step that names the new leader and says whether it has the write.
function leaderSteps(scene: Scene, write: Operation, design: Setting): Step[] {
  const broken = Math.min(...scene.faults.map((fault) => fault.from));
  const group = scene.nodesWith(write.node || scene.nodes[0]);
  const takes = scene.leaders.slice(1).filter((leader) => leader.at > broken && group.includes(leader.node));
  const leader = takes.find((l) => l.at >= Math.min(scene.goneAt, scene.load)) ?? takes[0];
  if (!leader) return [];
  const knows = scene.stateAt(leader.at).get(leader.node)!.log.includes(write.id);
  const misses = write.answered && write.end < leader.at && !knows;
  const tail = write.at >= leader.at ? '' : knows ? ' and has it' : misses ? ' without it' : '';
  const does = design.nodes === 1 ? 'recovers' : 'takes over';
  return [{ at: leader.at, text: `${leader.node} ${does}${tail}`, sign: misses ? 'bad' : '' }];
}

export function lifeOf(scene: Scene, design: Setting, id: number): Step[] {
  const write = scene.byId.get(id);
  if (!write) return [];
  const copies = copiesOf(scene, id);
  const steps: Step[] = [
    { at: write.at, text: `Client ${write.client} writes ${write.key} = ${scene.sign}${id}`, sign: 'write' },
    ...copySteps(copies, write, design),
    write.answered ? { at: write.end, text: `Client ${write.client} gets OK`, sign: 'write' }
      : { at: Math.min(write.end, scene.load), text: `Client ${write.client} gives up: no response`, sign: 'bad' },
    ...faultSteps(design.faults, write, scene),
    ...leaderSteps(scene, write, design),
  ];
  if (scene.wrong?.missed.id === id) {
    const { read } = scene.wrong;
    steps.push({ at: read.end, text: `Client ${read.client} reads ${read.key}, gets ${read.seen ? `stale value ${read.seen}` : 'nothing'}`, sign: 'bad' });
  }
  if (write.lost && scene.byKey) {
    for (const copy of copies.filter(({ to }) => to < Infinity)) {
      const other = scene.stateAt(copy.to).get(copy.node)!.held.get(Number(write.key.slice(1)));
      const forgot = !other || (other < id && copy.off.length > 0);
      const does = forgot ? 'no longer has it' : `replaces it with ${other}, which has a later timestamp`;
      steps.push({ at: copy.to, text: `${copy.node} ${does}`, sign: 'bad' });
    }
  }
  const home = copies.find((copy) => copy.node === write.node);
  if (write.lost && home && home.to < Infinity && home.to > scene.goneAt) {
    steps.push({ at: home.to, text: `${home.node} rejoins and discards it`, sign: 'bad' });
  }
  return steps.sort((a, b) => a.at - b.at).slice(0, 8);
}

export interface Answer { bad: string; rest: string; because: string }

// Returns the violations of guarantees that the design promises.
export const brokenIn = (scene: Scene) => scene.violations.filter((violation) => !violation.waived);

// Turns the summary of a violation into a sentence.
export const sentenceOf = ({ summary }: { summary: string }) =>
  `${capital(summary).replace(/"" \.\. "(\w+)"/, 'the keys before $1')}.`;

// Describes the harm in a few words; '' if there is none.
export const harmOf = (scene: Scene) => (scene.lost.size > 0 ? `${scene.losses.count} lost` : scene.wrong ? 'stale reads'
  : brokenIn(scene).length > 0 ? 'violation' : '');

export function readTime(scene: Scene): number {
  const times = scene.operations.filter((op) => !op.writes && op.answered).map((op) => op.end - op.at).sort((a, b) => a - b);
  return times[Math.floor(times.length / 2)] ?? 0;
}

const kBroken: Record<string, string> = {
  'safety/log': 'Two nodes applied different writes.', 'safety/state': 'The replicas have diverged.',
  'safety/once': 'A write was applied twice.', 'safety/one-owner': 'Two groups own the same keys.',
};

const kDiskLosses = ['wipe', 'backup', 'foreign', 'liar', 'forgets'];
const kMemoryLosses = ['power', 'half', 'system'];
const kClockFaults = ['clock', 'ahead', 'drift', 'still'];

// Names a cause only if the run had a fault of that kind, and no other kind
// explains the loss as well.
function lossBecause(scene: Scene, design: Design): string {
  const among = (kinds: string[]) => design.faults.filter((fault) => kinds.includes(fault.kind));
  const disks = among(kDiskLosses);
  const offs = design.store === 'memory' || design.bug !== 'none' ? among(kMemoryLosses) : [];
  const clocks = design.rule === 'clock' && leaderless(design) ? among(kClockFaults) : [];
  const all = [...disks, ...offs].some((fault) => fault.node === 'all');
  const [id] = scene.lost;
  const holders = [...new Set(copiesOf(scene, id).map((copy) => copy.node))];
  const next = scene.leaders.find((leader) => leader.at >= scene.goneAt && !holders.includes(leader.node));
  const them = scene.losses.count === 1 ? 'it' : 'them';
  if (next && design.nodes > 1 && !all) {
    return `${holders.length > 0 ? `Only ${list(holders)} had ${them}` : `No log had ${them}`}, and ${next.node} took over without ${them}.`;
  }
  if ([disks, offs, clocks].filter((faults) => faults.length > 0).length !== 1) return `No node has ${them} at the end of the run.`;
  if (disks.length > 0) return `A disk lost ${them} after this fault: ${titleOf(disks[0])}.`;
  if (clocks.length > 0) return 'Clock skew gave an older write to the same key a later timestamp, so all nodes keep the older write.';
  const when = offs.every((fault) => fault.kind === 'system') ? 'the OS crashed' : 'the power failed';
  return `The data was only in memory when ${when}.${
    design.nodes > 1 ? ' In-memory replicas do not help if they all fail at once.' : ''}`;
}

// Completes the sentence "But no client could write for 2 s".
function gapBecause(scene: Scene, design: Design): string {
  const { gapFrom, gapTo } = scene.costs;
  const led = scene.leaders.findLast((leader) => leader.at <= gapFrom);
  const took = scene.leaders.find((leader, i) => i > 0 && leader.at > gapFrom && leader.at <= gapTo);
  if (took && design.nodes === 1) return ': n1 had to restart.';
  if (took) return took.node === led?.node ? `: ${took.node} had to become leader again.` : ': a new leader had to take over.';
  const active = design.faults.filter((fault) => fault.at < gapTo && fault.at + fault.for > gapFrom - kNoticed);
  if (active.length === 0) return '.';
  const elsewhere = active.every((fault) => fault.kind === 'link' || ![led?.node, 'all'].includes(fault.node));
  if (led && elsewhere && design.rule !== 'leader' && design.groups === 1) return `: ${led.node} was waiting for replicas.`;
  const titles = shownFaults(active).map(titleOf);
  return `. Active ${titles.length === 1 ? 'fault' : 'faults'}: ${list(titles)}.`;
}

export function answerOf(scene: Scene, design: Design): Answer {
  const { costs, losses } = scene;
  if (losses.count > 0) {
    return {
      bad: `${losses.count.toLocaleString('en')} of ${count(losses.of, 'acknowledged write')}`,
      rest: ` ${losses.count === 1 ? 'is' : 'are'} lost.`,
      because: lossBecause(scene, design),
    };
  }
  const wrong = scene.wrong;
  if (wrong) {
    return {
      bad: 'A client reads a stale value.', rest: '',
      because: `No write is lost, but client ${wrong.read.client} gets ${wrong.read.seen || 'nothing'} for ${wrong.read.key} after write ${wrong.missed.id} was acknowledged.`,
    };
  }
  const [broken] = brokenIn(scene);
  if (broken) {
    const stuck = broken.id.startsWith('liveness/');
    return {
      bad: kBroken[broken.id] ?? (stuck ? 'The cluster does not recover.' : 'A node violates a safety property.'), rest: '',
      because: `${stuck ? '' : 'No client has noticed yet. '}${sentenceOf(broken)}`,
    };
  }
  const rest = 'No acknowledged write is lost.';
  const [move] = scene.moves;
  if (move && move.began < scene.load) {
    return {
      bad: '', rest,
      because: `Half of the keys moved to group ${move.to}. For ${short(move.began - move.stopped)} no group served them.`,
    };
  }
  if (costs.gap < kNoticed) {
    const broken = design.faults.length > 0;
    const idle = scene.faults.length > 0 && scene.faults.every((fault) => !fault.effective);
    const links = design.faults.every((fault) => fault.kind === 'link');
    const because = idle && links ? 'No messages were sent over this link: replicas get their writes from the leader.'
      : idle ? 'The fault did not affect anything the nodes used. It may matter after a restart, so try adding a crash.'
      : broken ? `Writes never paused for more than ${short(costs.gap)}, and a typical write takes ${short(costs.write)}.`
      : `No faults yet. A write takes ${short(costs.write)}.`;
    return { bad: '', rest, because };
  }
  return { bad: '', rest, because: `But no client could write for ${short(costs.gap)}${gapBecause(scene, design)}` };
}
