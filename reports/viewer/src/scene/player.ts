// The playback position, and its controls: play, step, seek.
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

const kRest = 1200;  // ms between steps with prefers-reduced-motion
const kLongestFrame = 60;

export const still = matchMedia('(prefers-reduced-motion: reduce)');

// Times are milliseconds of the run.
export interface Show {
  start: number;
  from?: number;
  to: number;
  stops: number[];  // the times at which stepping stops
  speed: number;
  pace?: (time: number) => number;  // a factor that speeds up idle time
  plays?: boolean;  // if true, starts playing at once
}
export type Player = ReturnType<typeof usePlayer>;

export function usePlayer({ start, from = 0, to: length, stops, speed: usual, pace, plays = false }: Show) {
  const [time, setTime] = useState(start);
  const [playing, setPlaying] = useState(plays);
  const [speed, setSpeed] = useState(usual);
  const now = useRef(time);
  now.current = time;

  const seek = useCallback((to: number) => setTime(Math.max(from, Math.min(length, to))), [from, length]);
  // Step to just after a moment, so that its effect is visible.
  const hair = (length - from) * 1.5e-4;
  const step = useCallback((way: 1 | -1) => {
    const next = way > 0 ? stops.find((t) => t > now.current + 0.2 * hair) : stops.findLast((t) => t < now.current - 2.2 * hair);
    if (next !== undefined) seek(next + hair);
    return next !== undefined;
  }, [stops, seek, hair]);

  useEffect(() => {
    if (!playing) return undefined;
    if (still.matches) {
      const timer = setInterval(() => { if (!step(1)) setPlaying(false); }, kRest);
      return () => clearInterval(timer);
    }
    let before = 0;
    let frame = requestAnimationFrame(function tick(at) {
      if (before > 0) {
        const to = now.current + Math.min(kLongestFrame, at - before) * speed * (pace?.(now.current) ?? 1);
        seek(to);
        if (to >= length) return setPlaying(false);
      }
      before = at;
      frame = requestAnimationFrame(tick);
      return undefined;
    });
    return () => cancelAnimationFrame(frame);
  }, [playing, speed, pace, length, step, seek]);

  const toggle = () => {
    if (!playing && time >= length - 1e-3) setTime(from);
    setPlaying(!playing);
  };
  return { time, playing, speed, setSpeed, toggle, seek, step, stop: () => setPlaying(false) };
}
