// The twelve labs of docs/learn/labs. A task is done once its `done` condition
// has been true. Its result text is computed from the run. `go` (a design) and
// `open` (a scenario file) let the page do the task for the user.
import { type Design, kStart } from './design.ts';
import type { FileRun, Judged } from './file.tsx';
import type { Fault } from './faults.ts';
import type { Scene } from '@scene/scene.ts';
import { brokenIn, kNoticed, readTime, sentenceOf } from './story.ts';
import { count, seconds, short } from '@scene/words.ts';

export interface Look {
  design: Design;
  scene: Scene;
  time: number;
  tried: Set<number>;  // power failure times tried with both links cut
  seeds?: { bad: number; all: number };  // results of other seeds
}
interface TaskOfDesign {
  open?: undefined;
  text: string;
  go: Partial<Design>;
  time?: number;
  done: (look: Look) => boolean;
  result: (look: Look) => string;
}
// A task that runs a scenario file of the repository.
interface TaskOfFile {
  go?: undefined;
  text: string;
  open: FileRun;
  result: (judged: Judged) => string;
}
export type Task = TaskOfDesign | TaskOfFile;
export interface Lab {
  id: string;
  name: string;
  start: Partial<Design>;
  text: string[];
  question: string;
  answers: string[];
  right: number;
  tasks: Task[];
  why: string[];
}

const power = (node: string, at = 1500): Fault => ({ kind: 'power', node, at, for: 700 });
const half = (at: number): Fault => ({ kind: 'half', node: 'n1', at, for: 700 });
const cut = (other: string): Fault => ({ kind: 'link', node: 'n1', other, at: 800, for: 1200 });
const both = [cut('n2'), cut('n3')];

const cuts = ({ design }: Look) => design.faults.filter((f) => f.kind === 'link').length;
const off = ({ design }: Look, node: string) => design.faults.some((f) => f.kind === 'power' && f.node === node);
const has = ({ design }: Look, kind: string) => design.faults.some((f) => f.kind === kind);
const lostOf = ({ scene }: Look) => (scene.lost.size === 0 ? 'No confirmed write is lost.'
  : `${scene.losses.count} of ${scene.losses.of} confirmed writes are lost.`);
const lostIn = ({ lost, confirmed }: Judged) => (lost === 0 ? 'no confirmed write is lost'
  : `${lost.toLocaleString('en')} of ${count(confirmed, 'confirmed write')} ${lost === 1 ? 'is' : 'are'} lost`);

// n3 is cut off, n2 loses its disk, and n1, the only node that has all writes,
// crashes.
const forgetful: Fault[] = [
  { kind: 'alone', node: 'n3', at: 800, for: 700 }, { kind: 'wipe', node: 'n2', at: 1500, for: 300 },
  { kind: 'crash', node: 'n1', at: 1500, for: 1200 },
];
// A new leader takes over from one that was cut off, and crashes.
const unrest = [...both, { ...power('n2', 1700), for: 300 }];

// n2 and n3 accept a write, but n1 already has a value with a later timestamp.
const ahead: Fault[] = [{ kind: 'ahead', node: 'n1', at: 1000, for: 0 }, { ...cut('n3'), at: 1100 }];
const equals = { clients: 2, seed: 2, faults: ahead };
const moveKeys: Fault = { kind: 'move', node: 'all', at: 1000, for: 0 };

export const kLabs: Lab[] = [
  {
    id: 'synced', name: 'When is a write safe?', start: { nodes: 1, store: 'memory' },
    text: ['One node, no copies. It says OK as soon as the operating system has the write.',
      'The upper shelf is memory, the lower one is the disk. Beside it stand its files.'],
    question: 'The power fails. What is left?',
    answers: ['Everything.', 'All but the last write.', 'Much less.'], right: 2,
    tasks: [
      {
        text: 'Cut the power of n1.', go: { nodes: 1, store: 'memory', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'memory', result: lostOf,
      },
      {
        text: 'Say OK only when the write is on disk, and do it again.', go: { nodes: 1, store: 'disk', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store !== 'memory',
        result: (look) => `${lostOf(look)} A write takes ${short(look.scene.costs.write)}.`,
      }],
    why: ['“Written” means: the operating system has it. Its memory is memory, and the power failure takes it.',
      'A write is safe when a sync has put it on the disk. That takes time.'],
  },
  {
    id: 'sync-cost', name: 'What does safety cost on a disk?', start: { nodes: 1, clients: 12 },
    text: ['Twelve clients write to one node. It syncs before each OK, and a sync takes 12 ms.'],
    question: 'Can it be fast and safe?',
    answers: ['No: each write needs its own sync.', 'Yes, if it answers before the sync.', 'Yes, if many writes share a sync.'], right: 2,
    tasks: [
      {
        text: 'Look how long a write takes.', go: { nodes: 1, clients: 12 },
        done: ({ design }) => design.nodes === 1 && design.clients === 12 && design.store === 'disk',
        result: ({ scene }) => `${short(scene.costs.write)}, and ${scene.costs.confirmed} writes in all: most of the time they queue for the disk.`,
      },
      {
        text: 'Let the writes share a sync.', go: { nodes: 1, clients: 12, store: 'group' },
        done: ({ design }) => design.nodes === 1 && design.clients === 12 && design.store === 'group',
        result: ({ scene }) => `${short(scene.costs.write)}, and ${scene.costs.confirmed} writes in all.`,
      },
      {
        text: 'Cut the power. Is anything lost?', go: { nodes: 1, clients: 12, store: 'group', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'group', result: lostOf,
      }],
    why: ['One sync makes everything safe that was written before it. So each write waits a moment for others, and all of them are faster.',
      'This is called group commit. Every database with a log does it.'],
  },
  {
    id: 'half', name: 'Half a record', start: { nodes: 1, clients: 12, store: 'group' },
    text: ['The power may fail while the log is being written. Then the disk has some sectors of the last record, and not the others.'],
    question: 'How does the node know at its next start which records are whole?',
    answers: ['It cannot know.', 'By their checksums.', 'It asks the other nodes.'], right: 1,
    tasks: [
      {
        text: 'Cut the power while the node writes, and watch the length of its log.',
        go: { nodes: 1, clients: 12, store: 'group', faults: [half(1500)] },
        done: (look) => has(look, 'half'), result: (look) => `The node cuts its log at the end of the last whole record. ${lostOf(look)}`,
      },
      {
        text: 'Now with a bug: the node does not cut off the half record, and writes behind it.',
        open: { name: 'mutants/wal_append_after_torn_tail.toml', settings: [] },
        result: ({ stuck }) => (stuck ? 'It never serves again: its next start finds garbage in front of good records.' : 'It survived.'),
      },
      {
        text: 'The same run without the bug.', open: { name: 'mutants/wal_append_after_torn_tail.toml', settings: ['mutants=[]'] },
        result: (judged) => `It serves again, and ${lostIn(judged)}.`,
      }],
    why: ['Checksums find the end of the log. What stands behind it was never confirmed, so the node may cut it off, and must do so before it writes again.'],
  },
  {
    id: 'vanish', name: 'Can a confirmed write vanish?', start: {},
    text: ['Three nodes keep the same data. n1 leads: clients write to it, and it sends copies to n2 and n3.',
      'It says OK as soon as the write is on its own disk. The copies arrive a little later.'],
    question: 'n1 loses power. What happens to the writes that it has confirmed?',
    answers: ['All of them survive.', 'The last ones are lost.', 'That depends on something else.'], right: 2,
    tasks: [
      {
        text: 'Cut the power of n1.', go: { faults: [power('n1')] },
        done: (look) => off(look, 'n1') && cuts(look) === 0,
        result: ({ scene }) => scene.lost.size > 0 ? `${scene.losses.count} lost.` : 'Nothing is lost. Every copy had left before the power failed.',
      },
      {
        text: 'Cut both links of n1 as well.', go: { rule: 'leader', faults: [...both, power('n1')] },
        done: (look) => off(look, 'n1') && cuts(look) === 2 && look.design.rule === 'leader',
        result: ({ scene }) => (scene.lost.size === 0 ? 'Nothing is lost yet: the copies had left before the links were cut.'
          : `${count(scene.losses.count, 'write')} lost: n1 went on confirming, alone.`),
      },
      {
        text: 'Drag the power failure along the time line. When does it cost nothing?',
        go: { rule: 'leader', faults: [...both, power('n1', 2200)] },
        done: (look) => cuts(look) === 2 && (look.tried.size >= 3
          || (off(look, 'n1') && look.design.rule === 'leader' && look.scene.lost.size === 0)),
        result: () => 'Only while the copies do not lag behind. The longer they lag, the more is lost.',
      },
      {
        text: 'Choose a rule that loses nothing. What is its price?', go: { rule: 'majority', faults: [...both, power('n1')] },
        done: (look) => cuts(look) === 2 && off(look, 'n1') && look.design.rule !== 'leader' && look.scene.lost.size === 0,
        result: ({ scene }) => `Nothing lost. But a write takes ${short(scene.costs.write)}, and for ${short(scene.costs.gap)} no client could write.`,
      }],
    why: ['“OK” guarantees only what the rule says. Here it says: one disk has the write.',
      'Two things must go wrong together: the copies lag behind, and the only node that has the writes fails. Each alone is harmless. That is why such a loss stays hidden in tests and appears in production.'],
  },
  {
    id: 'waiting', name: 'What does waiting cost?', start: { rule: 'all' },
    text: ['Now n1 says OK only when both other nodes have the write on disk. Nothing that is confirmed can be lost with one node.'],
    question: 'One link, n1 to n2, fails for 1.2 s. What do the clients notice?',
    answers: ['Nothing: n3 still has every copy.', 'Writes become slower.', 'Nobody can write.'], right: 2,
    tasks: [
      {
        text: 'Cut the link between n1 and n2.', go: { rule: 'all', faults: [cut('n2')] },
        done: (look) => cuts(look) === 1 && look.design.rule === 'all' && look.design.faults.length === 1,
        result: ({ scene }) => `For ${short(scene.costs.gap)} no client could write. One cable stops three nodes.`,
      },
      {
        text: 'Let n1 wait for only one more node.', go: { rule: 'one', faults: [cut('n2')] },
        done: (look) => cuts(look) > 0 && look.design.rule === 'one',
        result: ({ scene }) => scene.costs.gap < kNoticed ? 'Clients notice nothing: n3 is enough.' : 'Both links are cut, so it still waits.',
      },
      {
        text: 'Cut the other link, too. Then try the majority.', go: { rule: 'majority', faults: both },
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority',
        result: ({ scene }) => `n2 and n3 choose a new leader. Clients wait ${short(scene.costs.gap)}, not until the repair.`,
      }],
    why: ['Waiting for all makes every node necessary. Three nodes that must all answer fail more often than one.',
      'A majority needs any two of three. So one node may be slow, cut off or dead, and the others go on.'],
  },
  {
    id: 'memory', name: 'Are three copies in memory safe?', start: { rule: 'majority', store: 'memory' },
    text: ['Disks are slow. So this cluster confirms a write when a majority has it in memory, and lets the system write it to disk some time later.'],
    question: 'Which failure loses confirmed writes?',
    answers: ['n1 loses power.', 'All nodes lose power together.', 'Neither: there are three copies.'], right: 1,
    tasks: [
      {
        text: 'Cut the power of n1.', go: { store: 'memory', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'memory',
        result: ({ scene }) => scene.lost.size > 0 ? `${scene.losses.count} lost.` : 'Nothing lost: the others still have it in memory.',
      },
      {
        text: 'Cut all power.', go: { store: 'memory', faults: [power('all')] },
        done: (look) => off(look, 'all') && look.design.store === 'memory',
        result: ({ scene }) => `${count(scene.losses.count, 'confirmed write')} lost, with three copies.`,
      },
      {
        text: 'Confirm only what is on disk, and do it again.', go: { store: 'disk', faults: [power('all')] },
        done: (look) => off(look, 'all') && look.design.store === 'disk',
        result: ({ scene }) => `Nothing lost. A write now takes ${short(scene.costs.write)}.`,
      }],
    why: ['Copies protect against failures that hit one node. A power cut in the building hits all of them at the same moment.',
      'Either the disk has the write before the client gets OK, or the copies stand in places that do not fail together.'],
  },
  {
    id: 'two-leaders', name: 'Two leaders', start: { rule: 'majority' },
    text: ['Raft lets the nodes vote. A leader needs the votes of a majority, and so does every write.'],
    question: 'n1 leads and loses both links. It is healthy otherwise. What happens?',
    answers: ['It goes on leading until the links work again.',
      'The others choose a new leader; for a moment two nodes believe that they lead.', 'The cluster stops.'], right: 1,
    tasks: [
      {
        text: 'Cut both links of n1.', go: { rule: 'majority', faults: both },
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority',
        result: ({ scene }) => {
          const next = scene.leaders[1];
          return next ? `${next.node} leads from ${seconds(next.at)}, term ${next.term}.` : 'No new leader.';
        },
      },
      {
        text: 'Go to 1.15 s. Does n1 confirm anything?', go: { rule: 'majority', faults: both }, time: 1150,
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority' && Math.abs(look.time - 1150) < 30,
        result: () => 'No. It needs one more node for each write, and reaches none.',
      }],
    why: ['Two nodes may believe that they lead, but only one can confirm writes, because two majorities of three nodes always share a node.',
      'The term tells old from new. When n1 hears of term 2, it steps back.'],
  },
  {
    id: 'old-answers', name: 'Old answers', start: { rule: 'majority', reads: 'any', seed: 2 },
    text: ['Nothing is broken. To spread the load, clients read from any node.'],
    question: 'Can a client miss a write that was confirmed before?',
    answers: ['Never.', 'Only after a failure.', 'At any time.'], right: 2,
    tasks: [
      {
        text: 'Look for a read that is too old. Another seed draws other times.', go: { rule: 'majority', reads: 'any' },
        done: ({ design, scene }) => design.reads === 'any' && scene.wrong !== undefined,
        result: ({ scene }) => `Client ${scene.wrong!.read.client} reads ${scene.wrong!.read.key} at ${seconds(scene.wrong!.read.at)} and misses write ${scene.wrong!.missed.id}.`,
      },
      {
        text: 'Read only from nodes that know your writes.', go: { rule: 'majority', reads: 'session' },
        done: ({ design }) => design.reads === 'session',
        result: ({ scene }) => (scene.wrong ? 'Still an old answer.' : 'No client misses what it has written or read.'),
      },
      {
        text: 'Ask the leader for a proof that it still leads.', go: { rule: 'majority', reads: 'strong' },
        done: ({ design }) => design.reads === 'strong',
        result: ({ scene }) => `No old answers. A read now takes ${short(readTime(scene))}.`,
      }],
    why: ['A copy arrives later than the answer. Who reads from the copy in between gets the old value.',
      'A number in the request is enough to find one’s own writes. To find everybody’s, each read needs a round of messages.'],
  },
  {
    id: 'forgetful', name: 'A node without memory', start: { rule: 'majority', bug: 'votes' },
    text: ['n2 gets a new, empty disk, and joins again under its old name.'],
    question: 'May it vote at once?',
    answers: ['Yes: it copies the data anyway.', 'No: it has forgotten what it promised.', 'Only if all others agree.'], right: 1,
    tasks: [
      {
        text: 'Cut n3 off, give n2 an empty disk, then crash n1. Here n2 votes at once.', go: { rule: 'majority', bug: 'votes', faults: forgetful },
        done: (look) => look.design.bug === 'votes' && has(look, 'wipe') && has(look, 'crash'), result: lostOf,
      },
      {
        text: 'Take the planted bug out (“More”).', go: { rule: 'majority', bug: 'none', faults: forgetful },
        done: (look) => look.design.bug === 'none' && has(look, 'wipe') && has(look, 'crash'),
        result: (look) => `${lostOf(look)} For ${short(look.scene.costs.gap)} no client could write: n2 waits for n1.`,
      }],
    why: ['A majority works because two majorities share a node that remembers. n2 had confirmed writes and forgot them, and n3 never had them. Together they chose a leader without these writes.'],
  },
  {
    id: 'last-writer', name: 'The last writer wins. Which one is last?', start: { rule: 'clock', clients: 2, seed: 2 },
    text: ['Now without a leader: three equal nodes. Two of them must take a write, and of two values the one with the later time wins.',
      'Each client uses one node.'],
    question: 'The clock of n1 jumps two seconds ahead. What is lost?',
    answers: ['Nothing: the nodes repair their copies.', 'A write that came later.', 'All writes of n1.'], right: 1,
    tasks: [
      {
        text: 'Set the clock of n1 forward, and cut its link to n3, so that n3 does not learn the new time.', go: { rule: 'clock', ...equals },
        done: (look) => look.design.rule === 'clock' && has(look, 'ahead') && cuts(look) > 0, result: lostOf,
      },
      {
        text: 'Ask two nodes for the newest version before each write.', go: { rule: 'asked', ...equals },
        done: (look) => look.design.rule === 'asked' && has(look, 'ahead'),
        result: (look) => `${lostOf(look)} A write now takes ${short(look.scene.costs.write)}.`,
      }],
    why: ['Whoever wants an order must ask for it. A clock only guesses, and a wrong clock guesses wrong for as long as it is ahead.'],
  },
  {
    id: 'moving', name: 'Moving data while it is used', start: { nodes: 6, groups: 2, rule: 'majority' },
    text: ['Six nodes share the keys: each group of three keeps half of them. Now the keys of group 2 move to group 3, while clients read and write them.'],
    question: 'Who owns the keys in the middle of the move?',
    answers: ['The old group.', 'The new group.', 'Nobody.'], right: 2,
    tasks: [
      {
        text: 'Move the keys.', go: { nodes: 6, groups: 2, faults: [moveKeys] },
        done: ({ design, scene }) => design.bug === 'none' && scene.moves.length > 0,
        result: ({ scene: { moves: [move] } }) => `From ${seconds(move.stopped)} to ${seconds(move.began)} no group owns them, and their clients wait.`,
      },
      {
        text: 'Crash the leader of group 2 during the move.',
        go: { nodes: 6, groups: 2, faults: [moveKeys, { kind: 'crash', node: 'n1', at: 1400, for: 700 }] },
        done: (look) => has(look, 'move') && has(look, 'crash') && look.design.bug === 'none',
        result: (look) => `The next leader goes on with the move. ${lostOf(look)}`,
      },
      {
        text: 'Now with a bug: the new group starts before the old one has stopped.',
        go: { nodes: 6, groups: 2, bug: 'owners', faults: [moveKeys] },
        done: ({ design, scene }) => design.bug === 'owners' && brokenIn(scene).length > 0,
        result: ({ scene }) => sentenceOf(brokenIn(scene)[0]),
      }],
    why: ['First stop the old owner, then start the new one. In between no group owns the keys, clients wait, and that is right.'],
  },
  {
    id: 'find', name: 'Find the bug', start: { rule: 'majority', bug: 'unmatched', faults: unrest },
    text: ['A bug is planted in this cluster. With this seed nothing happens. The seed decides all that is left to chance: times of messages, of syncs, of elections.'],
    question: 'How many runs do you need to see it?',
    answers: ['One: look closely.', 'Some dozens.', 'Thousands.'], right: 1,
    tasks: [
      {
        text: 'Run 40 other seeds (below the picture).', go: { rule: 'majority', bug: 'unmatched', faults: unrest },
        done: ({ design, seeds }) => design.bug === 'unmatched' && seeds !== undefined && seeds.all >= 40,
        result: ({ seeds }) => `${seeds!.bad} of ${seeds!.all} runs go wrong.`,
      },
      {
        text: 'Open one of them. What did each node believe, and when?', go: { rule: 'majority', bug: 'unmatched', faults: unrest, seed: 5 },
        done: ({ design, scene }) => design.bug === 'unmatched' && brokenIn(scene).length > 0,
        result: ({ scene }) => sentenceOf(brokenIn(scene)[0]),
      },
      {
        text: 'Take the planted bug out, with the same seed.', go: { rule: 'majority', bug: 'none', faults: unrest, seed: 5 },
        done: ({ design, scene }) => design.bug === 'none' && design.seed > 1 && brokenIn(scene).length === 0,
        result: () => 'The same run, and all copies agree.',
      }],
    why: ['n1 was cut off with a write that only it had. When it came back, it executed this write without comparing its log with that of the new leader.',
      'A seed is a bug report: with it everybody sees the same failure, every time.'],
  }];

export const designOfLab = (lab: Lab): Design => ({ ...kStart, faults: [], ...lab.start });
