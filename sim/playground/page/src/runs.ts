// Caches the scenes of designs, so that each design is run only once.
import { useEffect, useState } from 'preact/hooks';
import { type Design, scenarioText } from './design.ts';
import type { Engine } from './engine.ts';
import { SceneWithFiles as Scene } from './files.tsx';

const kRemembered = 400;

// A cache, because every redraw needs the same texts.
const texts = new WeakMap<Design, string>();
function textOf(design: Design): string {
  let text = texts.get(design);
  if (text === undefined) texts.set(design, text = scenarioText(design));
  return text;
}

export class Runs {
  private readonly scenes = new Map<string, Scene>();
  private readonly asked = new Map<string, Promise<Scene>>();
  private readonly listeners = new Set<() => void>();
  private told = true;
  constructor(private readonly engine: Engine) {}

  known(design: Design): Scene | undefined { return this.scenes.get(textOf(design)); }
  remember(scenario: string, scene: ConstructorParameters<typeof Scene>[0]) { this.scenes.set(scenario, new Scene(scene)); }

  // Requests the scene that the user waits for, and cancels the requests for all
  // other scenes.
  want(design: Design) {
    const text = textOf(design);
    const asked = this.asked.get(text);
    this.engine.forget('scene', text);
    this.asked.clear();
    if (asked) this.asked.set(text, asked);
    this.scene(design, 0).catch(() => {});  // the view retries
  }

  async scene(design: Design, urgency: number): Promise<Scene> {
    const text = textOf(design);
    const known = this.scenes.get(text);
    if (known) return known;
    let asked = this.asked.get(text);
    if (!asked) {
      asked = this.engine.ask(['scene', 'playground.toml', String(design.seed)], text, urgency)
        .then((output) => new Scene(JSON.parse(output)));
      this.asked.set(text, asked);
    }
    try {
      const scene = await asked;
      if (this.scenes.size >= kRemembered) this.scenes.delete(this.scenes.keys().next().value!);  // the oldest
      this.scenes.set(text, scene);
      this.tell();
      return scene;
    } finally {
      if (this.asked.get(text) === asked) this.asked.delete(text);
    }
  }

  // Scenes arrive fast, so listeners are called at most once a frame.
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

// Draws the component again when there are new scenes.
export function useNews(runs: Runs) {
  const [, draw] = useState(0);
  useEffect(() => runs.listen(() => draw((n) => n + 1)), [runs]);
}
