// Keeps the visible time range and the selection in the URL, as in
// "#t=0.4272..2.1602&op=197". So a copied link opens the same view.
import type { Stage } from './stage';
import { target } from './picture';

export function followAddress(stage: Stage) {
  const asked = new URLSearchParams(location.hash.slice(1));
  const { ops } = stage.picture;
  if (asked.has('op')) {
    const row = ops.id.indexOf(Number(asked.get('op')));
    const step = stage.picture.story?.steps.findIndex((s) => s.op === row) ?? -1;
    if (row >= 0) stage.select(step >= 0 ? { kind: 'step', at: step } : { kind: 'op', at: row });
  }
  const [from, to] = (asked.get('t') ?? '').split('..').map((t) => parseFloat(t) * 1e6);
  if (to > from) stage.go(from, to, true);
  let timer = 0;
  stage.listen(() => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      const { picture } = stage;
      const seconds = (t: number) => (Math.max(0, t) / 1e6).toFixed(4);
      const thing = target(picture, picture.selected);
      const op = thing?.kind === 'op' ? `&op=${ops.id[thing.at]}` : '';
      try {
        history.replaceState(null, '', `#t=${seconds(picture.from)}..${seconds(picture.to)}${op}`);
      } catch { /* some browsers forbid it for files */ }
    }, 250);
  });
}
