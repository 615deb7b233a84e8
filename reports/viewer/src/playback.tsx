// Plays the decisive part of the run, in the picture of the playground.
import { useEffect, useMemo } from 'preact/hooks';
import { type Document, type Messages, type Operations, readLogs } from './document';
import { MoveBar } from './scene/move';
import { placesFor } from './scene/places';
import { still, usePlayer } from './scene/player';
import { Stage as Picture } from './scene/stage';
import { useWidth } from './scene/width';
import { kNear, kSpeeds, paceFor } from './pace';
import { sceneOf, momentsOf, writeOf } from './scene_of_run';
import type { Stage } from './stage';
import { version } from './words';

export type Logs = Awaited<ReturnType<typeof readLogs>>;

export function Playback({ doc, ops, messages, logs, stage }: {
  doc: Document; ops: Operations; messages: Messages; logs: Logs; stage: Stage;
}) {
  const { story } = stage.picture;
  const { scene, write, moments, pace } = useMemo(() => {
    const made = sceneOf(doc, ops, messages, logs, story);
    const followed = writeOf(made, ops, story);
    const stops = momentsOf(made, followed, story);
    return { scene: made, write: followed, moments: stops, pace: paceFor(stops, made.load, made.trip) };
  }, [story]);
  const first = Math.max(scene.from, (moments[0] ?? scene.from) - kNear * scene.trip);
  const player = usePlayer({ start: first, from: scene.from, to: scene.load, stops: moments, speed: 1, pace, plays: true });
  const { place, width } = useWidth();

  // The time line below shows the same moment, and a click on a step goes there.
  useEffect(() => stage.showTime(player.time * 1000), [player.time]);
  useEffect(() => () => stage.showTime(null), []);
  useEffect(() => stage.listen(() => {
    const { selected, story: told } = stage.picture;
    if (selected?.kind !== 'step' || !told) return;
    player.stop();
    player.seek(told.steps[selected.at].t / 1000);
  }), []);
  useEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (event.key !== ' ' || event.target !== document.body) return;
      event.preventDefault();
      player.toggle();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  });

  const clients = scene.clients.map((client) => `c${client}`);
  const places = width > 0 && placesFor(width, scene, clients, scene.digits);
  return (
    <section class="playback" aria-label="Playback of the run">
      <MoveBar player={player} speeds={kSpeeds} digits={scene.trip < 1 ? 4 : 3}>
        {write > 0 && <span class="note"><i class="followed" />{version(write)}, the highlighted write</span>}
      </MoveBar>
      <div ref={place}>
        {places && <Picture scene={scene} places={places} time={player.time} picked={write}
          still={still.matches} unsure={doc.unsure} />}
      </div>
    </section>
  );
}
