// Converts the user's choices to a scenario, to a URL fragment and to text.
import { type Fault, faultLines, kFaults } from './faults.ts';

export type Rule = 'leader' | 'one' | 'all' | 'majority' | 'clock' | 'asked';
export type Store = 'disk' | 'group' | 'memory';
export type Reads = 'leader' | 'any' | 'session' | 'strong';
export type Engine = 'memory' | 'lsm' | 'btree';

export interface Design {
  rule: Rule;  // ignored if there is only one node
  store: Store;
  nodes: number;
  groups: number;  // 2: each half of the nodes stores half of the keys
  clients: number;
  engine: Engine;
  reads: Reads;
  seed: number;
  bug: string;      // a key of kBugs
  faults: Fault[];
}

export const kStart: Design = {
  rule: 'leader', store: 'disk', nodes: 3, groups: 1, clients: 3, engine: 'memory', reads: 'leader', seed: 1, bug: 'none', faults: [],
};
export const kLength = 3400;  // ms

export const kRules: Record<Rule, { who: string; term: string }> = {
  leader: { who: 'the leader', term: 'async' },
  one: { who: 'two nodes', term: 'semi-sync' },
  all: { who: 'all nodes', term: 'sync' },
  majority: { who: 'a majority', term: 'Raft' },
  clock: { who: 'any two', term: 'last writer wins' },
  asked: { who: 'any two, read first', term: 'ABD' },
};
// True if the design has no leader, so that any node accepts writes.
export const leaderless = ({ nodes, rule }: Design) => nodes > 1 && (rule === 'clock' || rule === 'asked');
export function rulesOf(design: Design): Rule[] {
  if (leaderless(design)) return ['clock', 'asked'];
  return design.groups > 1 ? ['majority'] : ['leader', 'one', 'all', 'majority'];
}
export const kStores: Record<Store, { where: string; term: string }> = {
  disk: { where: 'on disk', term: 'sync first' },
  group: { where: 'on disk, batched', term: 'group commit' },
  memory: { where: 'in memory', term: 'sync later' },
};
// Group commit is offered only for one node, where a write waits only for the
// disk.
export const storesOf = ({ nodes, groups, store }: Design) => (groups > 1 ? ['disk'] as Store[]
  : (Object.keys(kStores) as Store[]).filter((name) => name !== 'group' || nodes === 1 || store === 'group'));
export const kReads: Record<Reads, { who: string; about: string }> = {
  leader: { who: 'from the leader', about: 'no leadership check' },
  any: { who: 'from any node', about: 'fast, may be stale' },
  session: { who: 'from any node with the client’s writes', about: 'session' },
  strong: { who: 'from the leader, after a leadership check', about: 'strong' },
};

export const kEngines: Record<Engine, string> = {
  memory: 'in-memory map', lsm: 'LSM tree', btree: 'B-tree',
};
// Bugs known from other systems, planted on purpose.
export const kBugs: Record<string, { text: string; mutants: string[] }> = {
  none: { text: 'none', mutants: [] },
  votes: { text: 'a node with an empty disk votes', mutants: ['raft_wiped_node_votes'] },
  unmatched: { text: 'a follower applies unmatched log entries', mutants: ['raft_commits_unmatched'] },
  early: { text: 'a write is acknowledged before its sync', mutants: ['wal_ack_before_sync'] },
  tail: { text: 'a node appends after a torn record', mutants: ['wal_append_after_torn_tail'] },
  owners: { text: 'keys get a new owner before the old one stops', mutants: ['shard_grant_before_freeze'] },
};

export interface Line { text: string; chosen: boolean }

function replicationLines({ nodes, rule, store }: Design): Line[] {
  const chosen = (text: string) => ({ text, chosen: true });
  const always = (text: string) => ({ text, chosen: false });
  if (nodes === 1) return [chosen('model = "single"')];
  if (rule === 'clock' || rule === 'asked') {
    return [always('model  = "quorum"'),
      chosen(`quorum = { n = 3, w = 2, r = 2, versions = "${rule === 'clock' ? 'lww' : 'abd'}", repair = "blocking" }`)];
  }
  if (rule === 'majority') {
    return [chosen('model = "raft"'), always(''), always('[replication.raft]'), always('heartbeat = "100ms"'),
      always('election  = "250ms..400ms"')];
  }
  return [chosen('model = "primary_backup"'), always(''), always('[replication.primary_backup]'),
    chosen(`ack              = "${kRules[rule].term}"`),
    ...(store === 'memory' && rule !== 'leader' ? [chosen('acked_by         = "remote-write"')] : []),
    always('heartbeat        = "100ms"'), always('failover_timeout = "500ms"')];
}

// Messages take 22 ms and a sync 12 ms, slow enough to watch.
export function scenarioLines(design: Design): Line[] {
  const lines: Line[] = [];
  const say = (...texts: string[]) => { for (const text of texts) lines.push({ text, chosen: false }); };
  const choose = (...texts: string[]) => { for (const text of texts) lines.push({ text, chosen: true }); };
  const { mutants } = kBugs[design.bug];
  const equal = leaderless(design);
  const anywhere = design.nodes > 1 && !equal && (design.reads === 'any' || design.reads === 'session');
  // A torn record is only possible if a record is longer than a sector.
  const long = design.bug === 'tail' || design.faults.some((fault) => fault.kind === 'half');
  say('format = 1', 'name   = "Playground"');
  choose(`seed   = ${design.seed}`);
  if (mutants.length > 0) choose(`mutants = ${JSON.stringify(mutants)}`);
  say('', '[run]', `length = "${kLength}ms"`, '', '[cluster]');
  choose(`nodes = ${design.nodes}`);
  if (design.groups > 1) choose(`groups = ${design.groups}`);
  if (design.nodes === 1 || design.groups > 1 || equal) say('config_service = "none"');
  say('', '[wal]');
  choose(`sync = "${{ disk: 'every', group: 'group', memory: 'none' }[design.store]}"`);
  say('', '[disk]', 'flush = "10ms..14ms"');
  if (long) say('file_system = "posix-strict"');
  if (design.engine !== 'memory') {
    say('', '[storage]');
    choose(`engine = "${design.engine}"`);
    // Small sizes, so that tables are written and merged within the run.
    if (design.engine === 'lsm') say('lsm    = { memtable = "16KiB", table = "8KiB", level0_compact = 2 }');
  }
  say('', '[replication]');
  lines.push(...replicationLines(design));
  say('', '[network]', 'latency = "18ms..26ms"', '', '[workload]');
  choose(`clients = ${design.clients}`);
  if (design.groups > 1) say('keys    = { count = 6 }');
  else if (long) say('keys    = { count = 3 }', 'values  = "4KiB"');
  else if (design.engine === 'memory') say('keys    = { count = 3 }');
  else say('keys    = { count = 12 }', 'values  = "1KiB"');
  say('mix     = { get = 35, put = 65 }');
  // The client reads from a random node right after a write, and that node may
  // not have the write yet.
  if (anywhere) choose('pace    = "closed 5ms"', 'route   = "random"');
  // Many clients are there to show a queue, so they hardly pause.
  else say(`pace    = "closed ${design.clients >= 12 ? 5 : 50}ms"`);
  if (equal) say('route   = "sticky"', `levels  = { read = "${design.rule === 'clock' ? 'quorum' : 'strong'}" }`);
  else if (design.nodes > 1) {
    choose(`levels  = { read = "${{ leader: 'leader', any: 'local', session: 'session', strong: 'strong' }[design.reads]}" }`);
  }
  say('timeout = "400ms"');
  if (design.faults.length > 0) {
    say('', '[faults]', 'timeline = [');
    choose(...faultLines(design.faults));
    say(']');
  }
  // This design may lose writes, so the scenario must ask for the check.
  if (equal) say('', '[expect]', 'lost_acks = 0');
  return lines;
}

// Describes the rule of `design`, and the options that differ from `beside`.
export function ruleWords(design: Design, beside: Design): { text: string; term: string } {
  if (design.nodes === 1) return { text: kStores[design.store].where, term: kStores[design.store].term };
  const where = design.store === beside.store ? '' : `, ${kStores[design.store].where}`;
  const reads = design.reads === beside.reads ? '' : `, reads ${kReads[design.reads].who}`;
  const bug = design.bug === beside.bug ? '' : ', without the bug';
  return { text: `${kRules[design.rule].who}${where}${reads}${bug}`, term: kRules[design.rule].term };
}

export const scenarioText = (design: Design) => `${scenarioLines(design).map((line) => line.text).join('\n')}\n`;

// Options that go into the URL if they differ from kStart: "nodes5",
// "reads-any".
const kNumbers = { nodes: [1, 7], groups: [1, 2], clients: [1, 12], seed: [1, 999_999] } as const;
const kNames = { engine: kEngines, reads: kReads, bug: kBugs } as const;

export const wordOf = ({ kind, node, other, at, for: long }: Fault) => `${kind}:${node}${other ? `-${other}` : ''}@${at}+${long}`;
export function faultOf(word: string): Fault | undefined {
  const [, kind, node, other, at, long] = word.match(/^([a-z]+):(n\d+|all)(?:-(n\d+))?@(\d+)\+(\d+)$/) ?? [];
  if (!Object.hasOwn(kFaults, kind ?? '') || (kind === 'link') !== (other !== undefined)) return undefined;
  return { kind, node, ...(other ? { other } : {}), at: Number(at), for: Number(long) };
}

// "#leader,disk,nodes5,seed2,power:n1@1500+700,link:n1-n2@800+1200"
export function addressOf(design: Design): string {
  const words: string[] = [design.rule, design.store];
  for (const name of Object.keys(kNumbers) as (keyof typeof kNumbers)[]) {
    if (design[name] !== kStart[name]) words.push(`${name}${design[name]}`);
  }
  for (const name of Object.keys(kNames) as (keyof typeof kNames)[]) {
    if (design[name] !== kStart[name]) words.push(`${name}-${design[name]}`);
  }
  return [...words, ...design.faults.map(wordOf)].join(',');
}

export function designOf(words: string[]): Design {
  const design: Design = { ...kStart, faults: [] };
  for (const word of words) {
    const fault = faultOf(word);
    const number = word.match(/^(nodes|groups|clients|seed)(\d+)$/);
    const name = word.match(/^(engine|reads|bug)-(\w+)$/);
    if (Object.hasOwn(kRules, word)) design.rule = word as Rule;
    else if (Object.hasOwn(kStores, word)) design.store = word as Store;
    else if (number) {
      const which = number[1] as keyof typeof kNumbers;
      const [least, most] = kNumbers[which];
      design[which] = Math.min(most, Math.max(least, Number(number[2])));
    } else if (name && Object.hasOwn(kNames[name[1] as keyof typeof kNames], name[2])) {
      Object.assign(design, { [name[1]]: name[2] });
    } else if (fault) {
      design.faults.push({ ...fault, at: Math.min(kLength - 100, fault.at), for: Math.min(kLength, fault.for) });
    }
  }
  if (design.nodes === 2) design.nodes = 3;
  if (design.groups > 1) Object.assign(design, { nodes: 6, rule: 'majority', store: 'disk' });
  design.faults = design.faults.filter((f) => [f.node, f.other ?? 'n1'].every((n) => n === 'all' || Number(n.slice(1)) <= design.nodes));
  return design;
}
