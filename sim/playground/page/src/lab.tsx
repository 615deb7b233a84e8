// The lab beside the picture: question, guess, things to try, explanation.
import { memo } from 'preact/compat';
import { useRef, useState } from 'preact/hooks';
import { kLabs, type Task } from './labs.ts';

export interface Progress { guess?: number; results: (string | undefined)[]; shown?: boolean }

interface Props {
  lab: number;
  progress: Progress;
  open: (lab: number) => void;
  guess: (answer: number) => void;
  show: (task: Task) => void;
}

export const LabPanel = memo(({ lab: number, progress, open, guess, show }: Props) => {
  const lab = kLabs[number];
  const [asked, setAsked] = useState(-1);  // the lab whose explanation was asked for
  const tried = lab.tasks.every((_, i) => progress.results[i] !== undefined);
  const explained = asked === number || (tried && progress.guess !== undefined);
  const next = kLabs[number + 1];
  // The button disappears with its lab, so the focus moves to the new title.
  const title = useRef<HTMLHeadingElement>(null);
  const openNext = () => { open(number + 1); title.current!.focus(); };
  return (
    <aside class="lab" aria-label="Lab">
      <label class="quiet">Lab
        <select class="pick" value={number} onChange={(e) => open(Number(e.currentTarget.value))}>
          {kLabs.map((l, i) => <option key={l.id} value={i}>{i + 1}. {l.name}</option>)}
        </select>
      </label>
      <h2 ref={title} tabIndex={-1}>{lab.name}</h2>
      {lab.text.map((text) => <p key={text}>{text}</p>)}
      <fieldset>
        <legend>Predict: {lab.question}</legend>
        {lab.answers.map((answer, i) => (
          <label key={answer}>
            <input type="radio" name="guess" checked={progress.guess === i} onChange={() => guess(i)} />
            <span>{answer}{explained && progress.guess !== undefined && i === lab.right && ' ✓'}</span>
          </label>
        ))}
      </fieldset>
      <h3>Try it</h3>
      <ul class="try">
        {lab.tasks.map((task, i) => {
          const result = progress.results[i];
          return (
            <li key={task.text} class={result === undefined ? '' : 'done'}>
              <span class="box" aria-hidden="true">{result !== undefined && '✓'}</span>
              <span>{task.text}</span>
              <button type="button" onClick={() => show(task)}>show me</button>
              {result !== undefined && <span class="got">{result}</span>}
            </li>
          );
        })}
      </ul>
      {explained ? (
        <div class="why" role="status">
          <h3>{progress.guess === undefined ? 'Explanation' : progress.guess === lab.right ? 'Correct. Here is why.' : 'Not quite. Here is why.'}</h3>
          {lab.why.map((text) => <p key={text}>{text}</p>)}
          {next && <p><button type="button" onClick={openNext}>Next lab: {next.name}</button></p>}
        </div>
      ) : (
        <p class="quiet">
          {tried ? 'Choose an answer above to see the explanation. ' : 'Make a prediction and finish the tasks to see the explanation. '}
          <button type="button" onClick={() => setAsked(number)}>Show it now</button>
        </p>
      )}
    </aside>
  );
});
