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
  now: (who: string) => string;       // "n1 is frozen"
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
    menu: 'cut the power while it writes', short: 'off, half written', for: 700, toml: ofNode('power-loss', 'keep = "50%"'),
    now: (who) => verb(who, 'loses power in the middle of a record', 'lose power in the middle of a record'),
  },
  crash: {
    menu: 'crash the process', short: 'crashed', for: 700, toml: ofNode('crash'),
    now: (who) => verb(who, 'crashes', 'crash'),
  },
  system: {
    menu: 'crash the operating system', short: 'system crashed', for: 700, toml: ofNode('os-crash', 'keep = "0%"'),
    now: (who) => `the system of ${who} crashes`,
  },
  freeze: {
    menu: 'freeze it', short: 'frozen', for: 1000, toml: ofNode('pause'),
    now: (who) => verb(who, 'is frozen', 'are frozen'),
  },
  busy: {
    menu: 'make its processor 100 times slower', short: 'slow processor', for: 1000, toml: ofNode('slow-cpu', 'factor = 100'),
    now: (who) => `the processor of ${who} becomes slow`,
  },
  alone: {
    menu: 'cut it off from all others', short: 'cut off', for: 1200,
    toml: (fault) => `do = "partition", isolate = "${fault.node}"`,
    now: (who) => `${who} is cut off`,
  },
  deaf: {
    menu: 'let it send, but not receive', short: 'receives nothing', for: 1200,
    toml: (fault) => `do = "partition", from = "all", to = "${fault.node}"`,
    now: (who) => `${who} receives nothing`,
  },
  lossy: {
    menu: 'lose half of what it sends', short: 'loses messages', for: 1200,
    toml: (fault) => `do = "link", from = "${fault.node}", to = "all", loss = "50%"`,
    now: (who) => `half of what ${who} sends is lost`,
  },
  late: {
    menu: 'hold back what it sends', short: 'messages held', for: 1000,
    toml: (fault) => `do = "link", from = "${fault.node}", to = "all", hold = true`,
    now: (who) => `what ${who} sends arrives late`,
  },
  wipe: {
    menu: 'give it an empty disk', short: 'new disk', for: 300, toml: ofNode('wipe'),
    now: (who) => verb(who, 'gets an empty disk', 'get empty disks'),
  },
  backup: {
    menu: 'restore its disk from a backup', short: 'old disk', for: 700, toml: ofNode('old-disk'),
    now: (who) => `the disk of ${who} is saved, and soon restored`,
  },
  foreign: {
    menu: 'give it the disk of another node', short: 'foreign disk', for: 700,
    toml: (fault) => `do = "foreign-disk", node = "${fault.node}", from = "${fault.node === 'n1' ? 'n2' : 'n1'}"`,
    now: (who) => `${who} gets the disk of another node`,
  },
  slow: {
    menu: 'make its disk 20 times slower', short: 'slow disk', for: 1000, toml: ofNode('slow-disk', 'factor = 20'),
    now: (who) => `the disk of ${who} becomes slow`,
  },
  full: {
    menu: 'fill its disk', short: 'disk full', for: 1000, toml: ofNode('disk-full'),
    now: (who) => `the disk of ${who} is full`,
  },
  errors: {
    menu: 'let its disk report errors', short: 'disk errors', for: 700,
    toml: ofNode('io-error', 'on = "write", errors = 3'), now: (who) => `writes to the disk of ${who} fail`,
  },
  hang: {
    menu: 'let its disk hang', short: 'disk hangs', for: 700, toml: ofNode('io-hang', 'on = ["write", "sync"]'),
    now: (who) => `the disk of ${who} does not answer`,
  },
  liar: {
    menu: 'let its disk lie about syncs', short: 'ignores syncs', for: 1200, toml: ofNode('ignored-sync'),
    now: (who) => `the disk of ${who} says “synced” and does nothing`,
  },
  forgets: {
    menu: 'let its disk forget writes', short: 'loses writes', for: 700, toml: ofNode('lost-write', 'writes = 0'),
    now: (who) => `the disk of ${who} forgets writes`,
  },
  mistakes: {
    menu: 'let its disk read wrong places', short: 'wrong reads', for: 700, toml: ofNode('misdirected-read', 'reads = 3'),
    now: (who) => `the disk of ${who} reads wrong places`,
  },
  rot: {
    menu: 'flip a bit on its disk', short: 'bit flips', for: 0, toml: ofNode('bit-rot', 'bits = 1'),
    now: (who) => `a bit flips on the disk of ${who}`,
  },
  sector: {
    menu: 'break a sector of its disk', short: 'bad sector', for: 0, toml: ofNode('bad-sector'),
    now: (who) => `a sector of the disk of ${who} breaks`,
  },
  clock: {
    menu: 'set its clock back by 2 s', short: 'clock −2 s', for: 0, toml: ofNode('clock-step', 'by = "-2s"'),
    now: (who) => `the clock of ${who} jumps back`,
  },
  ahead: {
    menu: 'set its clock forward by 2 s', short: 'clock +2 s', for: 0, toml: ofNode('clock-step', 'by = "2s"'),
    now: (who) => `the clock of ${who} jumps 2 s ahead`,
  },
  drift: {
    menu: 'let its clock run half as fast again', short: 'fast clock', for: 1500, toml: ofNode('clock-drift', 'rate = "500000ppm"'),
    now: (who) => `the clock of ${who} runs too fast`,
  },
  still: {
    menu: 'stop its clock', short: 'clock stands', for: 1000, toml: ofNode('clock-freeze'),
    now: (who) => `the clock of ${who} stands still`,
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
