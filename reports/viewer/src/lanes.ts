// Indexes the operations by client (one lane each), so that those in the
// visible time range are found without a full scan.
import { Outcome, type Document, type Operations } from './document';

// The operations of one client, ordered by the time of the call. `reach[i]` is
// the latest end of the first i + 1 operations. So it never decreases, even if
// operations of a client overlap, and a binary search works on it.
export interface Lane { rows: Uint32Array; reach: Float64Array }

export class Lanes {
  readonly byClient: Lane[] = [];
  // Operations that failed or got no answer. They are rare, so each is drawn.
  readonly odd: number[] = [];

  constructor(readonly doc: Document, readonly ops: Operations) {
    const sizes = new Uint32Array(doc.clients + 2);
    const laneOf = (i: number) => Math.min(ops.client[i], doc.clients + 1);
    for (let i = 0; i < ops.count; i++) sizes[laneOf(i)]++;
    for (const size of sizes) {
      this.byClient.push({ rows: new Uint32Array(size), reach: new Float64Array(size) });
    }
    sizes.fill(0);
    for (let i = 0; i < ops.count; i++) {
      const lane = this.byClient[laneOf(i)];
      const at = sizes[laneOf(i)]++;
      lane.rows[at] = i;
      lane.reach[at] = at > 0 ? Math.max(lane.reach[at - 1], ops.end[i]) : ops.end[i];
      if (ops.outcome[i] !== Outcome.Ok) this.odd.push(i);
    }
  }

  // Returns the lane of an operation. Reads that the simulator makes after the run
  // share the last lane.
  laneOf = (row: number) => Math.min(this.ops.client[row], this.doc.clients + 1);
}

// Returns the first index >= `from` whose value is at least `t`. Uses
// exponential search, because the result is usually near `from`.
export function firstAtLeast(sorted: Float64Array, t: number, from = 0): number {
  let low = from;
  let step = 1;
  while (low + step < sorted.length && sorted[low + step] < t) {
    low += step;
    step *= 2;
  }
  let high = Math.min(sorted.length, low + step + 1);
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle] < t) low = middle + 1; else high = middle;
  }
  return low;
}
