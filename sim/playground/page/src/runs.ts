// Caches the films of designs, so that each design is run only once.
import { useEffect, useState } from 'preact/hooks';
import { type Design, scenarioText } from './design.ts';
import type { Engine } from './engine.ts';
import { FilmWithFiles as Film } from './files.tsx';

const kRemembered = 400;

// A cache, because every redraw needs the same texts.
const texts = new WeakMap<Design, string>();
function textOf(design: Design): string {
  let text = texts.get(design);
  if (text === undefined) texts.set(design, text = scenarioText(design));
  return text;
}

export class Runs {
  private readonly films = new Map<string, Film>();
  private readonly asked = new Map<string, Promise<Film>>();
  private readonly listeners = new Set<() => void>();
  private told = true;
  constructor(private readonly engine: Engine) {}

  known(design: Design): Film | undefined { return this.films.get(textOf(design)); }
  remember(scenario: string, film: ConstructorParameters<typeof Film>[0]) { this.films.set(scenario, new Film(film)); }

  // Requests the film that the user waits for, and cancels the requests for all
  // other films.
  want(design: Design) {
    const text = textOf(design);
    const asked = this.asked.get(text);
    this.engine.forget('film', text);
    this.asked.clear();
    if (asked) this.asked.set(text, asked);
    this.film(design, 0).catch(() => {});  // the view retries
  }

  async film(design: Design, urgency: number): Promise<Film> {
    const text = textOf(design);
    const known = this.films.get(text);
    if (known) return known;
    let asked = this.asked.get(text);
    if (!asked) {
      asked = this.engine.ask(['film', 'playground.toml', String(design.seed)], text, urgency)
        .then((output) => new Film(JSON.parse(output)));
      this.asked.set(text, asked);
    }
    try {
      const film = await asked;
      if (this.films.size >= kRemembered) this.films.delete(this.films.keys().next().value!);  // the oldest
      this.films.set(text, film);
      this.tell();
      return film;
    } finally {
      if (this.asked.get(text) === asked) this.asked.delete(text);
    }
  }

  // Films arrive fast, so listeners are called at most once a frame.
  listen(heard: () => void): () => void {
    this.listeners.add(heard);
    return () => this.listeners.delete(heard);
  }
  private tell() {
    if (!this.told) return;
    this.told = false;
    requestAnimationFrame(() => {
      this.told = true;
      for (const heard of this.listeners) heard();
    });
  }

  // Returns a line with the verdict on a run, followed by its report page. The
  // expectations in the file are ignored, so that a run does not fail because
  // the user has fixed the design.
  page(text: string, name: string, seed: string, settings: string[]): Promise<string> {
    this.engine.forget('page');
    return this.engine.ask(['page', name, seed, '--no-expect', ...settings], text, 0);
  }
}

// Draws the component again when there are new films.
export function useNews(runs: Runs) {
  const [, draw] = useState(0);
  useEffect(() => runs.listen(() => draw((n) => n + 1)), [runs]);
}
