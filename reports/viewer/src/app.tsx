// The picture with its toolbar, the line below it, and the legend.
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useReducer, useRef, useState } from 'preact/hooks';
import { followAddress } from './address';
import { drawCurves } from './curves';
import type { Document, Messages, Operations } from './document';
import { Playback, type Logs } from './playback';
import { infoOf } from './info';
import { tieLog } from './log_table';
import { choosePart, followPointer } from './pointer';
import { Stage } from './stage';
import { copyCommand, tieText } from './text';
import { copyPlace, count, counted, version } from './words';

const keys: [string, string][] = [
  ['j k', 'next, previous step'], ['f F', 'next, previous fault'],
  ['/', 'find operations; Enter goes to the next one'], ['z', 'zoom to the selection'],
  ['+ − ← →', 'zoom and pan'], ['0 a', 'the failure, the whole run'],
  ['p', 'play the key events; Space pauses'], ['m', 'show or hide messages'], ['c', 'copy the command'], ['Esc', 'clear the selection'],
];

function listenToKeys(stage: Stage, find: HTMLInputElement, help: HTMLDialogElement, play: () => void) {
  const actions: Record<string, () => void> = {
    j: () => stage.nextStep(1), k: () => stage.nextStep(-1),
    f: () => stage.nextFault(1), F: () => stage.nextFault(-1),
    '/': () => find.focus(), z: () => stage.closeUp(),
    '+': () => stage.zoom(0.5), '=': () => stage.zoom(0.5), '-': () => stage.zoom(2),
    ArrowLeft: () => stage.move(-0.2), ArrowRight: () => stage.move(0.2),
    0: () => stage.home(), a: () => stage.everything(), m: () => stage.toggleMessages(),
    p: play, c: copyCommand, '?': () => help.showModal(), Escape: () => stage.select(null),
  };
  addEventListener('keydown', (event) => {
    const typing = event.target instanceof HTMLInputElement;
    if (event.ctrlKey || event.metaKey || event.altKey || typing || help.open) return;
    const act = Object.hasOwn(actions, event.key) ? actions[event.key] : null;
    if (!act) return;
    event.preventDefault();
    act();
  });
}

function Sign({ children, name }: { children: ComponentChildren; name: string }) {
  return <span><svg viewBox="0 0 24 12" aria-hidden="true">{children}</svg>{name}</span>;
}

function Legend({ subject, place, log }: { subject: string; place: string; log: boolean }) {
  return (
    <div class="legend">
      <Sign name="write"><rect class="op" x="1" y="2" width="22" height="8" /></Sign>
      <Sign name="read"><path class="op-line" d="M1.5 2v8h21V2" /></Sign>
      <Sign name="no response"><path class="ink-line" stroke-dasharray="3 2" d="M1 6h19M17 2l5 4-5 4" /></Sign>
      <Sign name="leader"><rect class="lead" x="1" y="1" width="22" height="10" /></Sign>
      <Sign name="down"><path class="ink-line" d="M1 1l10 10M7 1l10 10M13 1l10 10M11 1L1 11M17 1L7 11M23 1L13 11" /></Sign>
      {log && <Sign name="log lines"><path class="ink-line" d="M6 3v7M10 3v7M18 3v7" /></Sign>}
      {subject && <Sign name={`${subject} ${place}`}>
        <path class="mark-line" d="M3 6h20" /><circle class="mark" cx="4" cy="6" r="3.5" /></Sign>}
      {subject && <Sign name={`${place}, but the node is down`}>
        <path class="mark-line" stroke-dasharray="4 3" d="M1 6h22" /></Sign>}
    </div>
  );
}

export function App({ doc, ops, messages, logs }: {
  doc: Document; ops: Operations; messages: Messages; logs: Logs;
}) {
  const lanes = useRef<HTMLCanvasElement>(null);
  const overview = useRef<HTMLCanvasElement>(null);
  const search = useRef<HTMLInputElement>(null);
  const help = useRef<HTMLDialogElement>(null);
  const stage = useRef<Stage | null>(null);
  const [, update] = useReducer((n: number) => n + 1, 0);
  const [plays, setPlays] = useState(false);

  useLayoutEffect(() => {
    const made = new Stage(doc, ops, messages, lanes.current!, overview.current!);
    stage.current = made;
    made.listen(() => update(0));
    made.draw();
    update(0);
  }, []);
  useEffect(() => {
    const made = stage.current!;
    followPointer(made, lanes.current!);
    choosePart(made, overview.current!);
    listenToKeys(made, search.current!, help.current!, () => setPlays((old) => logs.length > 0 && !old));
    tieText(made);
    tieLog(made);
    followAddress(made);
    const curves = drawCurves(made);
    new ResizeObserver(() => {
      if (lanes.current!.clientWidth !== made.picture.width) made.fit();
    }).observe(lanes.current!);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => made.fit());
    // For printing, redraw in the light theme and at the width of the paper.
    // Draw at once, because the browser prints before the next frame.
    const print = (theme: string | null) => () => {
      if (theme) document.documentElement.dataset.theme = theme;
      else delete document.documentElement.dataset.theme;
      document.documentElement.classList.toggle('paper', theme !== null);
      made.fit();
      made.draw();
      curves.draw();
    };
    addEventListener('beforeprint', print('light'));
    addEventListener('afterprint', print(null));
    document.body.dataset.ready = performance.now().toFixed();  // for tests
  }, []);

  const s = stage.current;
  // On a phone, a picture that is not too tall stays visible while the steps scroll
  // below it.
  lanes.current?.parentElement!.classList.toggle('low', !plays && !!s && s.picture.layout.height < 340);
  const info = s && infoOf(s.picture);
  const found = s?.found && (s.foundAt < 0 ? `${count(s.found.rows.length)} found`
    : `${count(s.foundAt + 1)} of ${count(s.found.rows.length)}`);
  const subject = s?.picture.story?.copies.length && s.picture.story.subject >= 0
    ? version(ops.id[s.picture.story.subject]) : '';
  return (
    <>
      <div class="toolbar">
        {logs.length > 0 && <button type="button" class="play" aria-expanded={plays}
          onClick={(event) => {
            setPlays(!plays);
            if (event.detail > 0) event.currentTarget.blur();  // after a click, Space pauses
          }}>{plays ? 'Close' : '▶ Play'}<kbd>p</kbd></button>}
        {doc.stories.length > 0 &&
          <button type="button" onClick={() => s!.home()}>Failure<kbd>0</kbd></button>}
        <button type="button" onClick={() => s!.everything()}>Whole run<kbd>a</kbd></button>
        <button type="button" aria-label="Zoom out" onClick={() => s!.zoom(2)}>−</button>
        <button type="button" aria-label="Zoom in" onClick={() => s!.zoom(0.5)}>+</button>
        <button type="button" class="wide" aria-pressed={s?.picture.showMessages ?? false}
          onClick={() => s!.toggleMessages()}>Messages<kbd>m</kbd></button>
        <span class="gap" />
        <input ref={search} type="search" aria-label="Find operations" placeholder="Find: k2, v197, client 3"
          onInput={(event) => s!.search(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === 'Enter') s!.nextFound(event.shiftKey ? -1 : 1);
            if (event.key !== 'Escape') return;
            event.currentTarget.value = '';
            event.currentTarget.blur();
            s!.search('');
          }} />
        <span class="found" role="status">{found}</span>
        <button type="button" aria-label="Keys" onClick={() => help.current!.showModal()}>?</button>
      </div>
      {plays && <Playback key={doc.stories.indexOf(s!.picture.story!)} doc={doc} ops={ops} messages={messages} logs={logs} stage={s!} />}
      <canvas ref={overview} id="overview" height="84" role="img"
        aria-label="Throughput, latency and faults over the whole run. Drag to select a time range." />
      <canvas ref={lanes} id="lanes" tabIndex={0} role="img"
        aria-label={`Timeline of ${counted(doc.clients, 'client')} and ${counted(doc.nodes.length, 'node')}. The steps beside it describe the same events.`} />
      <p class="info">{info?.strong && <b>{info.strong} </b>}{info?.rest}</p>
      <Legend subject={subject} place={copyPlace(doc)} log={!!s?.picture.log.length} />
      <dialog ref={help} aria-label="Keys">
        <h2>Keys</h2>
        <table><tbody>{keys.map(([key, does]) =>
          <tr><td>{key.split(' ').map((one) => <kbd>{one}</kbd>)}</td><td>{does}</td></tr>)}</tbody></table>
        <p class="note">Mouse: drag to pan, Ctrl+wheel to zoom. Touch: pinch to zoom.</p>
        <form method="dialog"><button>Close</button></form>
      </dialog>
    </>
  );
}
