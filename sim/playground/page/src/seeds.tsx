// The same design with other seeds: how often does it go wrong?
import { useEffect, useState } from 'preact/hooks';
import { type Design, scenarioText } from './design.ts';
import type { Runs } from './runs.ts';
import { harmOf } from './story.ts';
import { count } from '@scene/words.ts';

const kSeeds = Array.from({ length: 40 }, (_, i) => i + 1);

// The harm of each seed; undefined until it ran.
export type Harms = Map<number, string>;

export function useSeeds(runs: Runs, design: Design) {
  const which = scenarioText({ ...design, seed: 0 });
  const [asked, ask] = useState('');  // the design whose seeds are wanted
  const [harms, setHarms] = useState<Harms>(new Map());
  useEffect(() => {
    if (asked !== which) return undefined;
    let current = true;
    for (const seed of kSeeds) {
      runs.scene({ ...design, seed }, 3).then((scene) => {
        if (current) setHarms((old) => new Map(old).set(seed, harmOf(scene)));
      }, () => {});
    }
    return () => { current = false; };
  }, [asked, which, design]);  // each new design cancels the waiting runs, even an equal one
  useEffect(() => setHarms(new Map()), [which]);
  const bad = [...harms.values()].filter(Boolean).length;
  return { harms, bad, all: harms.size, wanted: asked === which, start: () => ask(which) };
}

export function Seeds({ seeds, design, choose }: {
  seeds: ReturnType<typeof useSeeds>; design: Design; choose: (seed: number) => void;
}) {
  return (
    <section class="luck">
      <h2>Was it luck?</h2>
      <p>{!seeds.wanted ? 'The seed controls everything random, such as the delay of each message.'
        : `${seeds.bad} of ${count(seeds.all, 'seed')} failed.${seeds.bad > 0 ? ' Select a seed to see its run.' : ''}`}</p>
      {!seeds.wanted ? <p class="buttons"><button type="button" onClick={seeds.start}>Run 40 other seeds</button></p> : (
        <p class="seeds">
          {kSeeds.map((seed) => {
            const harm = seeds.harms.get(seed);
            return (
              <button key={seed} type="button" class={`${harm ? 'harm' : ''}${harm === undefined ? ' open' : ''}`}
                aria-pressed={seed === design.seed} title={harm || undefined}
                aria-label={`Seed ${seed}: ${harm === undefined ? 'not run yet' : harm || 'no problems'}`}
                onClick={() => choose(seed)}>{seed}</button>
            );
          })}
        </p>
      )}
    </section>
  );
}
