// The faults of nodes and links: their texts on the page and their form in a
// scenario (docs/reference/scenarios.md, "Fault types").

export interface Fault {
  kind: string;       // a key of kFaults
  node: string;       // "n1" or "all"; for a link: one end
  other?: string;     // a link's other end
  at: number;         // ms
  for: number;  // ms; 0: the fault has no duration
}

interface FaultKind {
  menu: string;  // label of the button
  now: (who: string) => string;       // "n1 is paused"
  short: string;  // label on the timeline
  for: number;  // default duration in ms
  toml: (fault: Fault) => string;  // TOML keys for this kind
}

const ofNode = (what: string, keys = '') => (fault: Fault) =>
  `do = "${what}", node = "${fault.node}"${keys && `, ${keys}`}`;
const plural = (who: string) => who === 'all nodes';
const verb = (who: string, one: string, many: string) => `${who} ${plural(who) ? many : one}`;

export const kFaults: Record<string, FaultKind> = {
  power: {
    menu: 'cut the power', short: 'off', for: 700, toml: ofNode('power-loss', 'keep = "0%"'),
    now: (who) => verb(who, 'loses power', 'lose power'),
  },
  half: {
    menu: 'cut the power during a write', short: 'off, torn write', for: 700, toml: ofNode('power-loss', 'keep = "50%"'),
    now: (who) => verb(who, 'loses power during a write', 'lose power during a write'),
  },
  crash: {
    menu: 'crash the process', short: 'crashed', for: 700, toml: ofNode('crash'),
    now: (who) => verb(who, 'crashes', 'crash'),
  },
  system: {
    menu: 'crash the operating system', short: 'OS crash', for: 700, toml: ofNode('os-crash', 'keep = "0%"'),
    now: (who) => `the OS on ${who} crashes`,
  },
  freeze: {
    menu: 'pause the process', short: 'paused', for: 1000, toml: ofNode('pause'),
    now: (who) => verb(who, 'is paused', 'are paused'),
  },
  busy: {
    menu: 'make its CPU 100 times slower', short: 'slow CPU', for: 1000, toml: ofNode('slow-cpu', 'factor = 100'),
    now: (who) => `the CPU on ${who} slows down`,
  },
  alone: {
    menu: 'cut it off from the other nodes', short: 'cut off', for: 1200,
    toml: (fault) => `do = "partition", isolate = "${fault.node}"`,
    now: (who) => `${who} is cut off`,
  },
  deaf: {
    menu: 'drop its incoming messages', short: 'cannot receive', for: 1200,
    toml: (fault) => `do = "partition", from = "all", to = "${fault.node}"`,
    now: (who) => `${who} cannot receive messages`,
  },
  lossy: {
    menu: 'drop half of its outgoing messages', short: 'drops messages', for: 1200,
    toml: (fault) => `do = "link", from = "${fault.node}", to = "all", loss = "50%"`,
    now: (who) => `half of the messages from ${who} are dropped`,
  },
  late: {
    menu: 'delay its outgoing messages', short: 'sends delayed', for: 1000,
    toml: (fault) => `do = "link", from = "${fault.node}", to = "all", hold = true`,
    now: (who) => `messages from ${who} are delayed`,
  },
  wipe: {
    menu: 'wipe its disk', short: 'disk wiped', for: 300, toml: ofNode('wipe'),
    now: (who) => verb(who, 'gets an empty disk', 'get empty disks'),
  },
  backup: {
    menu: 'restore its disk from a backup', short: 'old disk', for: 700, toml: ofNode('old-disk'),
    now: (who) => `the disk on ${who} is backed up, then rolled back`,
  },
  foreign: {
    menu: 'give it another node’s disk', short: 'wrong disk', for: 700,
    toml: (fault) => `do = "foreign-disk", node = "${fault.node}", from = "${fault.node === 'n1' ? 'n2' : 'n1'}"`,
    now: (who) => `${who} gets another node’s disk`,
  },
  slow: {
    menu: 'make its disk 20 times slower', short: 'slow disk', for: 1000, toml: ofNode('slow-disk', 'factor = 20'),
    now: (who) => `the disk on ${who} slows down`,
  },
  full: {
    menu: 'fill its disk', short: 'disk full', for: 1000, toml: ofNode('disk-full'),
    now: (who) => `the disk on ${who} is full`,
  },
  errors: {
    menu: 'make its disk writes fail', short: 'disk errors', for: 700,
    toml: ofNode('io-error', 'on = "write", errors = 3'), now: (who) => `disk writes on ${who} fail`,
  },
  hang: {
    menu: 'make its disk hang', short: 'disk hangs', for: 700, toml: ofNode('io-hang', 'on = ["write", "sync"]'),
    now: (who) => `the disk on ${who} hangs`,
  },
  liar: {
    menu: 'make its disk ignore syncs', short: 'ignores syncs', for: 1200, toml: ofNode('ignored-sync'),
    now: (who) => `the disk on ${who} ignores syncs`,
  },
  forgets: {
    menu: 'make its disk lose writes', short: 'loses writes', for: 700, toml: ofNode('lost-write', 'writes = 0'),
    now: (who) => `the disk on ${who} silently loses writes`,
  },
  mistakes: {
    menu: 'make its disk read the wrong blocks', short: 'bad reads', for: 700, toml: ofNode('misdirected-read', 'reads = 3'),
    now: (who) => `the disk on ${who} reads the wrong blocks`,
  },
  rot: {
    menu: 'flip a bit on its disk', short: 'bit flip', for: 0, toml: ofNode('bit-rot', 'bits = 1'),
    now: (who) => `the disk on ${who} flips a bit`,
  },
  sector: {
    menu: 'make a disk sector unreadable', short: 'bad sector', for: 0, toml: ofNode('bad-sector'),
    now: (who) => `a disk sector on ${who} becomes unreadable`,
  },
  clock: {
    menu: 'set its clock back by 2 s', short: 'clock −2 s', for: 0, toml: ofNode('clock-step', 'by = "-2s"'),
    now: (who) => `the clock on ${who} jumps back 2 s`,
  },
  ahead: {
    menu: 'set its clock forward by 2 s', short: 'clock +2 s', for: 0, toml: ofNode('clock-step', 'by = "2s"'),
    now: (who) => `the clock on ${who} jumps forward 2 s`,
  },
  drift: {
    menu: 'make its clock run 50% fast', short: 'clock drift', for: 1500, toml: ofNode('clock-drift', 'rate = "500000ppm"'),
    now: (who) => `the clock on ${who} runs 50% fast`,
  },
  still: {
    menu: 'stop its clock', short: 'clock stopped', for: 1000, toml: ofNode('clock-freeze'),
    now: (who) => `the clock on ${who} stops`,
  },
  move: {
    menu: 'move its keys', short: 'keys move', for: 0, toml: () => 'do = "move-shard", key = "k0", group = 3',
    now: () => 'half of the keys move to group 3',
  },
  link: {
    menu: 'cut', short: 'cut', for: 1200,
    toml: (fault) => `do = "partition", sides = [["${fault.node}"], [${fault.other!.split('+').map((n) => `"${n}"`).join(', ')}]]`,
    now: (who) => `${who} is cut`,
  },
};

// The faults that can hit a node in a cluster of `nodes` nodes.
export const faultsOfNode = (nodes: number) =>
  Object.entries(kFaults).filter(([kind]) => !['link', 'move'].includes(kind) && (nodes > 1 || !['alone', 'deaf', 'lossy', 'late', 'foreign'].includes(kind)));

export const whoText = (fault: Fault) => (fault.kind === 'move' ? 'half of the' : fault.node === 'all' ? 'all nodes' : fault.node);
// Whether the fault hits this node, alone or together with all others.
export const hits = (fault: Fault, node: string) =>
  !['link', 'move'].includes(fault.kind) && (fault.node === node || fault.node === 'all');

export function titleOf(fault: Fault): string {
  if (fault.kind !== 'link') return kFaults[fault.kind].now(whoText(fault));
  return `${fault.node} cannot reach ${fault.other!.split('+').join(' and ')}`;
}

// Several links of one node that are cut at the same time are one partition.
function merged(faults: Fault[]): Fault[] {
  const out: Fault[] = [];
  for (const fault of faults) {
    const same = fault.kind === 'link' && out.find((f) => f.kind === 'link'
      && f.node === fault.node && f.at === fault.at && f.for === fault.for);
    if (same) same.other += `+${fault.other}`;
    else out.push({ ...fault });
  }
  return out;
}

export function faultLines(faults: Fault[]): string[] {
  return merged(faults).map((fault, i) => {
    const ends = fault.for > 0 ? `, for = "${fault.for}ms"` : '';
    return `  { id = "${fault.kind}-${i + 1}", at = "${fault.at}ms", ${kFaults[fault.kind].toml(fault)}${ends} },`;
  });
}
export const shownFaults = merged;
