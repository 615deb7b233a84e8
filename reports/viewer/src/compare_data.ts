// The data of a comparison, as reports/compare/formats.h describes it, and the
// statistics over many runs. Medians and intervals depend only on the data; which
// design is best also depends on the guarantees that the reader needs.

export interface Measure {
  id: string; title: string; about: string;
  unit: 'ns' | 'ppm' | 'count' | 'per-second' | 'bytes' | 'thousandths';
  more: boolean; relative: boolean;
  worst: boolean;  // the worst run counts, not the median
  blur: number;  // differences up to this many per mille are ignored
}
export interface Design {
  name: string; labels: string[]; command: string;
  missed: string;  // a limit that it misses, such as "write_p99<5ms"; empty if none
  values: Record<string, (number | null)[]>;
  // One character per seed: + holds, . not checked, - violated, ? undecided.
  guarantees: Record<string, string>;
  defects: Record<string, string>;  // by seed
  dead: Record<string, string>;  // why the cluster did not recover, by seed
  faults: number[];  // for each seed, how many faults had an effect
  risk: string;   // "may lose acknowledged writes after a power loss"
  loses: number;  // bit mask of fault classes that may lose writes
  risk_ranks: number[];  // for each kind of weakness, the number of better designs
}
export interface Comparison {
  title: string; head: string; axes: string[]; loads: string[]; baseline: number;
  needs: string[]; best: string[];
  winners: number[];  // the cells that no measure has eliminated
  measures: Measure[]; guarantees: { id: string; title: string }[];
  seeds: string[]; ranks: [number, number] | null;
  cells: Design[];
}

// Quantiles of a measure over all runs, as in reports/compare/statistics.h.
export interface Spread {
  low: number; quarter: number; median: number; threeQuarters: number; high: number;
  figure: number;  // the value used to rank the design
}
export function spread(design: Design, measure: Measure): Spread | null {
  const sorted = design.values[measure.id].filter((v) => v !== null).sort((a, b) => a - b);
  if (sorted.length === 0) return null;
  const last = sorted.length - 1;
  return {
    low: sorted[Math.floor(last * 0.05)], quarter: sorted[Math.floor(last / 4)],
    median: sorted[Math.floor(last / 2)],
    threeQuarters: sorted[Math.ceil(last * 3 / 4)], high: sorted[Math.ceil(last * 0.95)],
    figure: !measure.worst ? sorted[Math.floor(last / 2)] : measure.more ? sorted[0] : sorted[last],
  };
}

// True if a and b are too close to count as different. Outages below 50 ms all
// count as equal, because they are only slow operations.
function blurred(measure: Measure, a: number, b: number): boolean {
  const larger = Math.max(Math.abs(a), Math.abs(b));
  const outage = measure.worst && measure.unit === 'ns' && measure.id !== 'stale_age';
  return (outage && larger < 50e6) || Math.abs(a - b) * 1000 <= larger * measure.blur;
}

// True if several runs of `worse` are clearly worse than every run of `better`,
// as in IsRepeatedlyWorse of statistics.cc.
function repeatedlyWorse(worse: Design, better: Design, measure: Measure): boolean {
  const runs = (design: Design) => design.values[measure.id].filter((v) => v !== null);
  const limit = spread(better, measure)!.figure;
  const own = runs(worse).length;
  const all = own + runs(better).length;
  const beyond = runs(worse).filter((v) => !blurred(measure, v, limit) && (v > limit) !== measure.more);
  return beyond.reduce((chance, _, i) => chance * (own - i) / (all - i), 1) <= 0.04;
}

export interface Difference { median: number; low: number; high: number; clear: boolean }
export function difference(doc: Comparison, design: Design, base: Design, measure: Measure): Difference | null {
  const [one, other] = [spread(design, measure), spread(base, measure)];
  if (!one || !other) return null;
  const same = blurred(measure, one.figure, other.figure);
  if (measure.worst) {
    const size = one.figure - other.figure;
    const repeats = repeatedlyWorse(design, base, measure) || repeatedlyWorse(base, design, measure);
    return { median: size, low: size, high: size, clear: !same && repeats && !!doc.ranks };
  }
  const theirs = base.values[measure.id];
  const all = design.values[measure.id].flatMap((ours, i) => {
    const other = theirs[i];
    if (ours === null || other === null) return [];
    if (!measure.relative || ours === other) return [ours - other];
    return other === 0 ? [] : [(ours - other) / other];
  }).sort((a, b) => a - b);
  if (all.length === 0) return null;
  const median = all[Math.floor((all.length - 1) / 2)];
  // `doc.ranks` gives the confidence interval only if both designs have a value
  // for every seed. Otherwise, return no interval.
  if (!doc.ranks || all.length < doc.seeds.length) return { median, low: median, high: median, clear: false };
  const [low, high] = doc.ranks.map((rank) => all[rank]);
  return { median, low, high, clear: !same && (low > 0 || high < 0) };
}

const count = (design: Design, guarantee: string, signs: string) =>
  [...design.guarantees[guarantee]].filter((sign) => signs.includes(sign)).length;
export const broken = (design: Design, guarantee: string) => count(design, guarantee, '-?');

// Returns "✗ 2 of 6", "? 1 of 6" or "✓". "✓ 4 of 6" means that the other two
// runs did not test the guarantee.
export function resultText(design: Design, guarantee: string): string {
  const all = design.guarantees[guarantee].length;
  for (const [sign, shown] of [['-', '✗ violated in'], ['?', '? undecided in']]) {
    const runs = count(design, guarantee, sign);
    if (runs > 0) return `${shown} ${runs} of ${all}`;
  }
  const held = count(design, guarantee, '+');
  return held === 0 ? 'not checked' : held === all ? '✓' : `✓ ${held} of ${all}`;
}

// Returns the guarantees that some run broke, or that only some designs were
// tested for.
export const questionable = (doc: Comparison) => doc.guarantees.filter(({ id }) => {
  const tested = doc.cells.filter((c) => count(c, id, '+') > 0).length;
  return doc.cells.some((c) => broken(c, id) > 0) || (tested > 0 && tested < doc.cells.length);
});

// Returns Spread.figure, negated if more is better. So less is always better.
export function cost(design: Design, measure: Measure): number {
  const s = spread(design, measure);
  return s === null ? Infinity : measure.more ? -s.figure : s.figure;
}

export const wasHit = (design: Design) => design.faults.some((effective) => effective > 0);

export const meets = (design: Design, needed: ReadonlySet<string>) =>
  !design.missed && Object.keys(design.defects).length === 0 && Object.keys(design.dead).length === 0 &&
  [...needed].every((id) => broken(design, id) === 0 && count(design, id, '+') > 0);

// Returns the safest designs. A design is left out if another design keeps
// acknowledged writes under the same kinds of faults and under at least one
// more. If the kinds are equal, the ranks decide, as in IsSafer of comparison.h.
const isSafer = (a: Design, b: Design) => a.loses !== b.loses ? (a.loses & ~b.loses) === 0
  : a.risk_ranks.some((rank, i) => rank < b.risk_ranks[i]) && a.risk_ranks.every((rank, i) => rank <= b.risk_ranks[i]);
export const safest = (designs: Design[]) => designs.filter((a) => !designs.some((b) => isSafer(b, a)));

// Returns `ordered`, but with the recommended design in front if the first one
// leads only by chance, as in PreferInTie of answer.cc.
export function preferInTie(doc: Comparison, ordered: Design[], measure: Measure): Design[] {
  const taken = doc.cells[doc.winners[0]];
  if (doc.winners.length !== 1 || !ordered.includes(taken) || !doc.ranks) return ordered;
  const d = difference(doc, taken, ordered[0], measure);
  return d && !d.clear ? [taken, ...ordered.filter((design) => design !== taken)] : ordered;
}

// Returns the Pareto front: the designs for which no other design is better in
// one measure and at least as good in the other.
export const front = (designs: Design[], x: Measure, y: Measure) => designs.filter((a) =>
  !designs.some((b) => cost(b, x) <= cost(a, x) && cost(b, y) <= cost(a, y) &&
    (cost(b, x) < cost(a, x) || cost(b, y) < cost(a, y))));

// Returns the index of the worst run in this measure.
export function worstRun(design: Design, measure: Measure): number {
  let worst = 0;
  const badness = (i: number) => {
    const value = design.values[measure.id][i];
    return value === null ? -Infinity : measure.more ? -value : value;
  };
  design.values[measure.id].forEach((_, i) => { if (badness(i) > badness(worst)) worst = i; });
  return worst;
}

const scaled = (value: number, unit: string) =>
  `${value < 9.95 ? value.toFixed(1) : Math.round(value).toLocaleString('en-US')} ${unit}`;

export function valueText(unit: Measure['unit'], value: number): string {
  switch (unit) {
    case 'ns':
      return value === 0 ? '0 ms' : value < 999_500 ? scaled(value / 1e3, 'µs')
        : value < 999_500_000 ? scaled(value / 1e6, 'ms') : scaled(value / 1e9, 's');
    case 'ppm': return `${value % 10_000 === 0 ? value / 10_000 : (Math.floor(value / 1000) / 10).toFixed(1)} %`;
    case 'bytes':
      return value < 1024 ? `${value} B` : value < 1 << 20 ? scaled(value / 1024, 'KiB')
        : value < 2 ** 30 ? scaled(value / 2 ** 20, 'MiB') : scaled(value / 2 ** 30, 'GiB');
    case 'thousandths': return value < 9995 ? (Math.round(value / 10) / 100).toFixed(2) : (Math.round(value / 100) / 10).toFixed(1);
    default: return value.toLocaleString('en-US') + (unit === 'per-second' ? '/s' : '');
  }
}

export function differenceText(measure: Measure, value: number): string {
  const sign = value > 0 ? '+' : value < 0 ? '−' : '';
  const size = Math.abs(value);
  if (measure.relative) {
    if (value >= 3) return `${Math.round(value + 1)}×`;
    return `${sign}${(size * 100).toFixed(size < 0.1 ? 1 : 0)} %`;
  }
  if (measure.unit === 'ppm') return `${sign}${(size / 10_000).toFixed(1)} points`;
  return sign + valueText(measure.unit, size);
}
