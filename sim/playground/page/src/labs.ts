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
const lostOf = ({ scene }: Look) => (scene.lost.size === 0 ? 'No acknowledged write is lost.'
  : `${scene.losses.count} of ${count(scene.losses.of, 'acknowledged write')} ${scene.losses.count === 1 ? 'is' : 'are'} lost.`);
const lostIn = ({ lost, confirmed }: Judged) => (lost === 0 ? 'no acknowledged write is lost'
  : `${lost.toLocaleString('en')} of ${count(confirmed, 'acknowledged write')} ${lost === 1 ? 'is' : 'are'} lost`);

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
    text: ['One node, no replicas. It acknowledges a write (responds OK) as soon as it has passed it to the operating system.',
      'In the diagram, the top row is the node’s memory and the bottom row is its disk. You can also see its files.'],
    question: 'The power fails. How much data survives?',
    answers: ['Everything.', 'All but the last write.', 'Much less.'], right: 2,
    tasks: [
      {
        text: 'Cut power to n1.', go: { nodes: 1, store: 'memory', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'memory', result: lostOf,
      },
      {
        text: 'Acknowledge writes only once they are on disk, and try again.', go: { nodes: 1, store: 'disk', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store !== 'memory',
        result: (look) => `${lostOf(look)} A write takes ${short(look.scene.costs.write)}.`,
      }],
    why: ['A successful write only reaches the operating system’s page cache. That cache is in memory, so a power failure erases it.',
      'A write is durable only after a sync has flushed it to disk, and that takes time.'],
  },
  {
    id: 'sync-cost', name: 'What does a sync cost?', start: { nodes: 1, clients: 12 },
    text: ['Twelve clients write to one node. It syncs before it acknowledges each write, and a sync takes 12 ms.'],
    question: 'Can it be both fast and durable?',
    answers: ['No: each write needs its own sync.', 'Yes, if it responds before the sync.', 'Yes, if many writes share a sync.'], right: 2,
    tasks: [
      {
        text: 'See how long a write takes.', go: { nodes: 1, clients: 12 },
        done: ({ design }) => design.nodes === 1 && design.clients === 12 && design.store === 'disk',
        result: ({ scene }) => `${short(scene.costs.write)} per write, ${count(scene.costs.confirmed, 'write')} in total. Most of that time is spent queuing for the disk.`,
      },
      {
        text: 'Let the writes share a sync.', go: { nodes: 1, clients: 12, store: 'group' },
        done: ({ design }) => design.nodes === 1 && design.clients === 12 && design.store === 'group',
        result: ({ scene }) => `${short(scene.costs.write)} per write, ${count(scene.costs.confirmed, 'write')} in total.`,
      },
      {
        text: 'Cut the power. Is anything lost?', go: { nodes: 1, clients: 12, store: 'group', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'group', result: lostOf,
      }],
    why: ['One sync makes all earlier writes durable. If each write waits briefly for others, they share a sync and all finish sooner.',
      'This is called group commit, and most databases use it.'],
  },
  {
    id: 'half', name: 'Torn records', start: { nodes: 1, clients: 12, store: 'group' },
    text: ['The power may fail while the log is being written. Then only some sectors of the last record reach the disk: the record is torn.'],
    question: 'When the node restarts, how does it know which records are complete?',
    answers: ['It cannot know.', 'By their checksums.', 'It asks the other nodes.'], right: 1,
    tasks: [
      {
        text: 'Cut the power in the middle of a write, and watch the size of the log.',
        go: { nodes: 1, clients: 12, store: 'group', faults: [half(1500)] },
        done: (look) => has(look, 'half'), result: (look) => `The node truncates its log after the last complete record. ${lostOf(look)}`,
      },
      {
        text: 'Now with a bug: the node keeps the torn record and appends after it.',
        open: { name: 'mutants/wal_append_after_torn_tail.toml', settings: [] },
        result: ({ stuck }) => (stuck ? 'It never recovers: on the next restart, it finds a corrupt record in the middle of its log.' : 'It recovers.'),
      },
      {
        text: 'Repeat the run without the bug.', open: { name: 'mutants/wal_append_after_torn_tail.toml', settings: ['mutants=[]'] },
        result: (judged) => `It recovers, and ${lostIn(judged)}.`,
      }],
    why: ['Checksums show where the valid log ends. Anything after that point was never acknowledged, so it is safe to truncate. The node must do so before it appends again.'],
  },
  {
    id: 'vanish', name: 'Can an acknowledged write vanish?', start: {},
    text: ['Three nodes store the same data. n1 is the leader: clients write to it, and it replicates the writes to n2 and n3.',
      'It acknowledges a write (responds OK) as soon as it is on its own disk. The replicas get it a little later.'],
    question: 'n1 loses power. What happens to the writes it has acknowledged?',
    answers: ['All of them survive.', 'The most recent ones are lost.', 'It depends on something else.'], right: 2,
    tasks: [
      {
        text: 'Cut power to n1.', go: { faults: [power('n1')] },
        done: (look) => off(look, 'n1') && cuts(look) === 0,
        result: ({ scene }) => scene.lost.size > 0 ? `${scene.losses.count} lost.` : 'Nothing is lost. n1 had sent every acknowledged write before the power failed.',
      },
      {
        text: 'Cut both of n1’s links as well.', go: { rule: 'leader', faults: [...both, power('n1')] },
        done: (look) => off(look, 'n1') && cuts(look) === 2 && look.design.rule === 'leader',
        result: ({ scene }) => (scene.lost.size === 0 ? 'Nothing is lost yet: the writes were replicated before the links were cut.'
          : `${count(scene.losses.count, 'write')} lost: n1 kept acknowledging writes while it was cut off.`),
      },
      {
        text: 'Drag the power failure along the timeline. When is nothing lost?',
        go: { rule: 'leader', faults: [...both, power('n1', 2200)] },
        done: (look) => cuts(look) === 2 && (look.tried.size >= 3
          || (off(look, 'n1') && look.design.rule === 'leader' && look.scene.lost.size === 0)),
        result: () => 'Only when the replicas are up to date. The further they lag, the more is lost.',
      },
      {
        text: 'Choose a policy that loses nothing. What does it cost?', go: { rule: 'majority', faults: [...both, power('n1')] },
        done: (look) => cuts(look) === 2 && off(look, 'n1') && look.design.rule !== 'leader' && look.scene.lost.size === 0,
        result: ({ scene }) => `Nothing is lost. But a write takes ${short(scene.costs.write)}, and no client could write for ${short(scene.costs.gap)}.`,
      }],
    why: ['An acknowledgement is only as strong as the policy behind it. Here it means only that one disk has the write.',
      'Two things must go wrong at once: the replicas lag, and the only node with the writes fails. Either one alone is harmless, which is why this loss slips through testing and shows up in production.'],
  },
  {
    id: 'waiting', name: 'What does waiting cost?', start: { rule: 'all' },
    text: ['Now n1 acknowledges a write only when both replicas have it on disk. Losing one node cannot lose an acknowledged write.'],
    question: 'The link between n1 and n2 fails for 1.2 s. What do the clients notice?',
    answers: ['Nothing: n3 still gets every write.', 'Writes become slower.', 'Nobody can write.'], right: 2,
    tasks: [
      {
        text: 'Cut the link between n1 and n2.', go: { rule: 'all', faults: [cut('n2')] },
        done: (look) => cuts(look) === 1 && look.design.rule === 'all' && look.design.faults.length === 1,
        result: ({ scene }) => `No client could write for ${short(scene.costs.gap)}. One broken link stops all three nodes.`,
      },
      {
        text: 'Make n1 wait for just one replica (semi-sync).', go: { rule: 'one', faults: [cut('n2')] },
        done: (look) => cuts(look) > 0 && look.design.rule === 'one',
        result: ({ scene }) => scene.costs.gap < kNoticed ? 'Clients notice nothing: n3 is enough.' : 'Both links are cut, so it still waits.',
      },
      {
        text: 'Cut the other link too. Then switch to a majority (Raft).', go: { rule: 'majority', faults: both },
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority',
        result: ({ scene }) => `n2 and n3 elect a new leader. Clients wait only ${short(scene.costs.gap)}, instead of until the links are restored.`,
      }],
    why: ['If a write waits for all nodes, each node is a single point of failure. Three such nodes are less available than one.',
      'A majority is any two of the three. One node can be slow, cut off or down, and the others keep going.'],
  },
  {
    id: 'memory', name: 'Are three copies in memory safe?', start: { rule: 'majority', store: 'memory' },
    text: ['Disks are slow, so this cluster acknowledges a write once a majority has it in memory. The operating system flushes it to disk later.'],
    question: 'Which failure loses acknowledged writes?',
    answers: ['n1 loses power.', 'All nodes lose power at once.', 'Neither: there are three copies.'], right: 1,
    tasks: [
      {
        text: 'Cut power to n1.', go: { store: 'memory', faults: [power('n1')] },
        done: (look) => off(look, 'n1') && look.design.store === 'memory',
        result: ({ scene }) => scene.lost.size > 0 ? `${scene.losses.count} lost.` : 'Nothing is lost: the other nodes still have the writes in memory.',
      },
      {
        text: 'Cut power to all nodes.', go: { store: 'memory', faults: [power('all')] },
        done: (look) => off(look, 'all') && look.design.store === 'memory',
        result: ({ scene }) => `${count(scene.losses.count, 'acknowledged write')} lost, despite three replicas.`,
      },
      {
        text: 'Acknowledge writes only once they are on disk, and try again.', go: { store: 'disk', faults: [power('all')] },
        done: (look) => off(look, 'all') && look.design.store === 'disk',
        result: ({ scene }) => `Nothing is lost. A write now takes ${short(scene.costs.write)}.`,
      }],
    why: ['Replication protects against independent failures. A power outage in the building takes down all nodes at once.',
      'Either sync each write before you acknowledge it, or put the replicas in places that do not fail together.'],
  },
  {
    id: 'two-leaders', name: 'Two leaders', start: { rule: 'majority' },
    text: ['In Raft, the nodes elect a leader. It takes a majority to win an election, and a majority to commit a write.'],
    question: 'The leader, n1, is healthy but loses both of its links. What happens?',
    answers: ['It stays the leader until the links are restored.',
      'The others elect a new leader, so two nodes briefly think they are the leader.', 'The cluster stops.'], right: 1,
    tasks: [
      {
        text: 'Cut both of n1’s links.', go: { rule: 'majority', faults: both },
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority',
        result: ({ scene }) => {
          const next = scene.leaders[1];
          return next ? `${next.node} becomes leader at ${seconds(next.at)}, in term ${next.term}.` : 'No new leader.';
        },
      },
      {
        text: 'Go to 1.15 s. Does n1 acknowledge any writes?', go: { rule: 'majority', faults: both }, time: 1150,
        done: (look) => cuts(look) === 2 && look.design.rule === 'majority' && Math.abs(look.time - 1150) < 30,
        result: () => 'No. Each write needs a second node, and n1 cannot reach one.',
      }],
    why: ['Two nodes may think they are the leader, but only one can commit writes, because any two majorities share a node.',
      'The term number shows which leader is newer. When n1 sees term 2, it steps down.'],
  },
  {
    id: 'old-answers', name: 'Stale reads', start: { rule: 'majority', reads: 'any', seed: 2 },
    text: ['There are no faults. To spread the load, clients read from any node.'],
    question: 'Can a client miss a write that has already been acknowledged?',
    answers: ['Never.', 'Only after a failure.', 'At any time.'], right: 2,
    tasks: [
      {
        text: 'Find a stale read. If there is none, try another seed to change the timing.', go: { rule: 'majority', reads: 'any' },
        done: ({ design, scene }) => design.reads === 'any' && scene.wrong !== undefined,
        result: ({ scene }) => `Client ${scene.wrong!.read.client} reads ${scene.wrong!.read.key} at ${seconds(scene.wrong!.read.at)} and misses write ${scene.wrong!.missed.id}.`,
      },
      {
        text: 'Read only from nodes that have the client’s writes (“More”).', go: { rule: 'majority', reads: 'session' },
        done: ({ design }) => design.reads === 'session',
        result: ({ scene }) => (scene.wrong ? 'There is still a stale read.' : 'No client misses a write that it has made or seen.'),
      },
      {
        text: 'Read from the leader, and make it check that it is still the leader.', go: { rule: 'majority', reads: 'strong' },
        done: ({ design }) => design.reads === 'strong',
        result: ({ scene }) => `No stale reads. A read now takes ${short(readTime(scene))}.`,
      }],
    why: ['A replica may apply a write after the client has received its OK. Until then, a read from that replica returns a stale value.',
      'To read its own writes, a client only has to send the last log index it has seen. To see everyone’s writes, each read needs a round trip between the nodes.'],
  },
  {
    id: 'forgetful', name: 'A node with amnesia', start: { rule: 'majority', bug: 'votes' },
    text: ['n2 gets a new, empty disk and rejoins under its old name.'],
    question: 'Is it safe for n2 to vote right away?',
    answers: ['Yes: it will copy the data anyway.', 'No: it has forgotten what it acknowledged.', 'Only if all others agree.'], right: 1,
    tasks: [
      {
        text: 'Cut off n3, wipe n2’s disk, then crash n1. A planted bug lets n2 vote right away.', go: { rule: 'majority', bug: 'votes', faults: forgetful },
        done: (look) => look.design.bug === 'votes' && has(look, 'wipe') && has(look, 'crash'), result: lostOf,
      },
      {
        text: 'Remove the planted bug (“More”).', go: { rule: 'majority', bug: 'none', faults: forgetful },
        done: (look) => look.design.bug === 'none' && has(look, 'wipe') && has(look, 'crash'),
        result: (look) => `${lostOf(look)} No client could write for ${short(look.scene.costs.gap)}, because n2 waits for n1.`,
      }],
    why: ['Quorums work because any two majorities share a node that remembers what it acknowledged. n2 acknowledged some writes and then lost them, and n3 never had them. Together they elected a leader without those writes.'],
  },
  {
    id: 'last-writer', name: 'Last writer wins, but which write is last?', start: { rule: 'clock', clients: 2, seed: 2 },
    text: ['This cluster has three nodes and no leader. Two nodes must accept each write, and the value with the latest timestamp wins.',
      'Each client always talks to the same node.'],
    question: 'n1’s clock jumps two seconds ahead. What is lost?',
    answers: ['Nothing: the replicas repair each other.', 'A write that came later.', 'All of n1’s writes.'], right: 1,
    tasks: [
      {
        text: 'Set n1’s clock forward, and cut its link to n3 so that n3 does not see the new timestamps.', go: { rule: 'clock', ...equals },
        done: (look) => look.design.rule === 'clock' && has(look, 'ahead') && cuts(look) > 0, result: lostOf,
      },
      {
        text: 'Read the latest version from two nodes before each write (ABD).', go: { rule: 'asked', ...equals },
        done: (look) => look.design.rule === 'asked' && has(look, 'ahead'),
        result: (look) => `${lostOf(look)} A write now takes ${short(look.scene.costs.write)}.`,
      }],
    why: ['Timestamps from different clocks do not show which write came last: a clock that is ahead lets old writes beat newer ones. To order writes reliably, a node must first ask a quorum for the latest version.'],
  },
  {
    id: 'moving', name: 'Moving data under load', start: { nodes: 6, groups: 2, rule: 'majority' },
    text: ['The keys are sharded across two groups of three nodes. Now group 2’s keys move to group 3 while clients read and write them.'],
    question: 'Who owns the keys in the middle of the move?',
    answers: ['The old group.', 'The new group.', 'Neither.'], right: 2,
    tasks: [
      {
        text: 'Move the keys.', go: { nodes: 6, groups: 2, faults: [moveKeys] },
        done: ({ design, scene }) => design.bug === 'none' && scene.moves.length > 0,
        result: ({ scene: { moves: [move] } }) => `From ${seconds(move.stopped)} to ${seconds(move.began)} no group owns them, and clients have to wait.`,
      },
      {
        text: 'Crash the leader of group 2 during the move.',
        go: { nodes: 6, groups: 2, faults: [moveKeys, { kind: 'crash', node: 'n1', at: 1400, for: 700 }] },
        done: (look) => has(look, 'move') && has(look, 'crash') && look.design.bug === 'none',
        result: (look) => `The new leader resumes the move. ${lostOf(look)}`,
      },
      {
        text: 'Now with a bug: the new group starts before the old one has stopped.',
        go: { nodes: 6, groups: 2, bug: 'owners', faults: [moveKeys] },
        done: ({ design, scene }) => design.bug === 'owners' && brokenIn(scene).length > 0,
        result: ({ scene }) => sentenceOf(brokenIn(scene)[0]),
      }],
    why: ['The old owner must stop before the new one starts. In between, no group owns the keys and clients wait. That is the price of never having two owners.'],
  },
  {
    id: 'find', name: 'Find the bug', start: { rule: 'majority', bug: 'unmatched', faults: unrest },
    text: ['This cluster has a planted bug, but this seed does not trigger it. The seed controls everything random: message delays, sync times and election timeouts.'],
    question: 'How many runs do you need to see it?',
    answers: ['One: look closely.', 'A few dozen.', 'Thousands.'], right: 1,
    tasks: [
      {
        text: 'Run 40 other seeds (below the diagram).', go: { rule: 'majority', bug: 'unmatched', faults: unrest },
        done: ({ design, seeds }) => design.bug === 'unmatched' && seeds !== undefined && seeds.all >= 40,
        result: ({ seeds }) => `${seeds!.bad} of ${seeds!.all} runs failed.`,
      },
      {
        text: 'Open a failed run. What did each node believe, and when?', go: { rule: 'majority', bug: 'unmatched', faults: unrest, seed: 5 },
        done: ({ design, scene }) => design.bug === 'unmatched' && brokenIn(scene).length > 0,
        result: ({ scene }) => sentenceOf(brokenIn(scene)[0]),
      },
      {
        text: 'Remove the planted bug, and keep the seed.', go: { rule: 'majority', bug: 'none', faults: unrest, seed: 5 },
        done: ({ design, scene }) => design.bug === 'none' && design.seed > 1 && brokenIn(scene).length === 0,
        result: () => 'With the same seed and faults, all replicas agree.',
      }],
    why: ['n1 was cut off with a write that no other node had. When it reconnected, it applied that write without checking its log against the new leader’s.',
      'A seed is a complete bug report: anyone can use it to reproduce the same failure, every time.'],
  }];

export const designOfLab = (lab: Lab): Design => ({ ...kStart, faults: [], ...lab.start });
