// The keyboard shortcuts of the page.
import { useEffect, useRef } from 'preact/hooks';
import type { Rule } from './design.ts';

interface Actions {
  play: () => void;
  step: (way: 1 | -1) => void;
  storyStep: (way: 1 | -1) => void;
  rules?: Rule[];
  rule?: (rule: Rule) => void;
  store?: () => void;
  help?: () => void;
}

export function useKeys(off: boolean, actions: Actions) {
  const latest = useRef(actions);
  latest.current = actions;
  useEffect(() => {
    if (off) return undefined;
    const press = (e: KeyboardEvent) => {
      const target = e.target as HTMLElement;
      if (e.ctrlKey || e.metaKey || e.altKey || e.defaultPrevented || document.querySelector('dialog[open]')) return;
      const field = target as HTMLInputElement;
      if (['SELECT', 'TEXTAREA'].includes(target.tagName) || (target.tagName === 'INPUT' && field.type !== 'range')) return;
      const act = latest.current;
      const rule = act.rules?.[Number(e.key) - 1];
      if (e.key === ' ' && target.tagName !== 'BUTTON' && target.tagName !== 'SUMMARY') act.play();
      else if (e.key === 'ArrowRight') act.step(1);
      else if (e.key === 'ArrowLeft') act.step(-1);
      else if (e.key === 'j') act.storyStep(1);
      else if (e.key === 'k') act.storyStep(-1);
      else if (e.key === 'd' && act.store) act.store();
      else if (e.key === '?' && act.help) act.help();
      else if (rule) act.rule!(rule);
      else return;
      e.preventDefault();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, [off]);
}
