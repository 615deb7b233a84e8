// The data of a comparison, as reports/compare/formats.h describes it. The page
// draws its figures, and computes none of its own.

export interface Measure {
  id: string; title: string; about: string;
  unit: 'ns' | 'ppm' | 'count' | 'per-second' | 'bytes' | 'bytes-per-second' | 'thousandths';
  more: boolean;  // more is better
  worst: boolean;  // the worst run counts, not the median
}
export interface Timeline {
  period_ns: number; reads: number[]; writes: number[];
  faults: { text: string; from_ns: number; to_ns: number }[];
}
export interface Design {
  name: string; labels: string[]; command: string; recommended: boolean;
  position: number; curve: string;  // on the axis `curve_axis`
  bottleneck: string;  // the id of a measure, or empty
  figures: Record<string, number | null>;
  values: Record<string, (number | null)[]>;
  // One character per seed: + holds, . not checked, - violated, ? undecided.
  guarantees: Record<string, string>;
  // By seed: a bug, why the cluster did not recover, and a missed expectation.
  defects: Record<string, string>; dead: Record<string, string>; unmet: Record<string, string>;
  timelines: Timeline[];  // of the first seeds
}
export interface Row {
  title: string; measure: string; guarantee: string; short: boolean;
  texts: string[]; failed: boolean[];
}
export interface Comparison {
  axes: string[]; curve_axis: number | null; best: string[];
  risks: string[]; years: string[]; warnings: string[]; left_out: string[];
  measures: Measure[]; guarantees: { id: string; title: string }[];
  seeds: string[]; rows: Row[]; cells: Design[];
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
    case 'bytes-per-second': return scaled(value / 1e6, 'MB/s');
    case 'thousandths': return value < 9995 ? (Math.round(value / 10) / 100).toFixed(2) : (Math.round(value / 100) / 10).toFixed(1);
    default: return value.toLocaleString('en-US') + (unit === 'per-second' ? '/s' : '');
  }
}
