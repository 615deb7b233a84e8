// The playback controls: play, step and speed.
import type { ComponentChildren } from 'preact';
import type { Player } from './player.ts';
import { seconds } from './words.ts';

export function MoveBar({ player, speeds, digits = 3, children }: {
  player: Player; speeds: [number, string][]; digits?: number; children?: ComponentChildren;
}) {
  const step = (way: 1 | -1) => { player.stop(); player.step(way); };
  return (
    <div class="move">
      <button type="button" class="play" onClick={player.toggle}>{player.playing ? 'Pause' : 'Play'}</button>
      <button type="button" aria-label="One step back" onClick={() => step(-1)}>‹ Back</button>
      <button type="button" aria-label="One step forward" onClick={() => step(1)}>Next ›</button>
      <select aria-label="Speed" value={player.speed} onChange={(e) => player.setSpeed(Number(e.currentTarget.value))}>
        {speeds.map(([speed, name]) => <option key={name} value={speed}>{name}</option>)}
      </select>
      <output>{seconds(player.time, digits)}</output>
      <span class="gap" />
      {children}
    </div>
  );
}
