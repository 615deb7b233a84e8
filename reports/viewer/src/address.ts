// Keeps the state of the page in the URL, as in "#t=0.4272..2.1602&story=1&step=3".
// So a copied link opens the same view.
import { target } from './picture';
import type { Stage } from './stage';

function restore(stage: Stage, asked: URLSearchParams) {
  const number = (name: string) => Number(asked.get(name) ?? NaN);
  const story = stage.doc.stories[number('story')];
  if (story) {
    stage.tell(story);
    document.querySelectorAll<HTMLDetailsElement>('details.story')[number('story')]?.setAttribute('open', '');
  }
  const steps = stage.picture.story?.steps ?? [];
  const row = stage.picture.ops.id.indexOf(number('op'));
  const step = asked.has('step') ? number('step') : steps.findIndex((s) => s.op === row);
  if (steps[step]) stage.select({ kind: 'step', at: step });
  else if (row >= 0) stage.select({ kind: 'op', at: row });
  else if (stage.doc.faults[number('fault')]) stage.select({ kind: 'fault', at: number('fault') });
  const [from, to] = (asked.get('t') ?? '').split('..').map((t) => parseFloat(t) * 1e6);
  if (to > from) stage.go(from, to, true);
}

function addressOf({ picture, doc }: Stage): string {
  const seconds = (t: number) => (Math.max(0, t) / 1e6).toFixed(4);
  const { selected } = picture;
  const thing = target(picture, selected);
  const story = doc.stories.indexOf(picture.story!);
  return [
    `#t=${seconds(picture.from)}..${seconds(picture.to)}`,
    story > 0 && `story=${story}`,
    (selected?.kind === 'step' || selected?.kind === 'fault') && `${selected.kind}=${selected.at}`,
    thing?.kind === 'op' && `op=${picture.ops.id[thing.at]}`,
  ].filter(Boolean).join('&');
}

export function followAddress(stage: Stage) {
  restore(stage, new URLSearchParams(location.hash.slice(1)));
  let timer = 0;
  stage.listen(() => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      try {
        history.replaceState(null, '', addressOf(stage));
      } catch { /* some browsers forbid it for files */ }
    }, 250);
  });
}
