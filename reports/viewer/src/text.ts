// Connects the text of the page with the picture: a click on a step, a piece of
// evidence or a fault selects it in the picture. The text itself is plain HTML
// and needs no script.
import { same, target, type Thing } from './picture';
import type { Stage } from './stage';

export async function copyText(command: Element, button: Element) {
  try {
    await navigator.clipboard.writeText(command.textContent!);
  } catch {
    // The browser forbids the clipboard to pages that were opened from a file.
    getSelection()?.selectAllChildren(command);
    document.execCommand('copy');
  }
  button.textContent = 'Copied';
  setTimeout(() => { button.textContent = 'Copy'; }, 1500);
}

export const copyCommand = () => document.querySelector<HTMLElement>('#command + button')!.click();

// Puts a button after each command of the page.
export function addCopyButtons() {
  for (const command of document.querySelectorAll('.repro code')) {
    const button = Object.assign(document.createElement('button'), { type: 'button', textContent: 'Copy' });
    button.addEventListener('click', () => copyText(command, button));
    command.after(button);
  }
}

export function tieText(stage: Stage) {
  const stories = [...document.querySelectorAll<HTMLDetailsElement>('details.story')];
  const buttons: { button: HTMLElement; thing: Thing; story: number }[] = [];
  const tie = (name: string, kind: Thing['kind']) => {
    for (const button of document.querySelectorAll<HTMLElement>(`[data-${name}]`)) {
      const thing = { kind, at: Number(button.dataset[name]) };
      const story = stories.findIndex((s) => s.contains(button));
      buttons.push({ button, thing, story });
      button.addEventListener('click', () => {
        stage.select(thing);
        const picture = document.getElementById('picture')!;
        if (kind === 'fault' && picture.getBoundingClientRect().top < 0) picture.scrollIntoView();
      });
      button.addEventListener('pointerenter', () => stage.hover(thing));
      button.addEventListener('pointerleave', () => stage.hover(null));
    }
  };
  tie('step', 'step');
  tie('evidence', 'evidence');
  tie('fault', 'fault');
  stories.forEach((story, at) => story.addEventListener('toggle', () => {
    if (story.open) stage.tell(stage.doc.stories[at]);
  }));
  let last: Thing | null = null;
  stage.listen(() => {
    const { selected, story } = stage.picture;
    if (same(selected, last)) return;
    last = selected;
    const told = stage.doc.stories.indexOf(story!);
    for (const { button, thing, story: of } of buttons) {
      const on = (of < 0 || of === told) &&
        (same(thing, selected) || (thing.kind === 'fault' && same(thing, target(stage.picture, selected))));
      if (on) button.setAttribute('aria-current', 'true'); else button.removeAttribute('aria-current');
      if (on && thing.kind !== 'fault') button.scrollIntoView({ block: 'nearest' });
    }
  });
}
