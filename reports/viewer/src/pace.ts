// Computes the playback speed of a run. The speed varies, because a message
// takes a fraction of a millisecond, but the important moments are far apart.
const tripTakes = 550;  // ms of real time in which a message travels
const gapTakes = 1200;  // ms of real time between two moments, at most
export const kNear = 2.5;  // slow time around a moment, in message latencies
export const kSpeeds: [number, string][] = [[0.3, 'very slow'], [1, 'slow'], [4, 'fast']];

// Returns the speed as a function of time. It is higher between two important
// moments. `trip` is the typical latency of a message.
export function paceFor(moments: number[], end: number, trip: number) {
  const usual = trip / tripTakes;
  return (time: number) => {
    const next = moments.find((t) => t + kNear * trip >= time) ?? end;
    if (time >= next - kNear * trip) return usual;
    const before = moments.findLast((t) => t + kNear * trip < time) ?? time;
    return Math.max(usual, (next - before - 2 * kNear * trip) / gapTakes);
  };
}
