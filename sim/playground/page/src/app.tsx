// The playground: each change of the design runs the simulator again.
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Reproduce, Rivals, rivalsOf } from './below.tsx';
import { Keys, Life, Move, Rules } from './controls.tsx';
import { Break, BreakMore } from './break.tsx';
import { type Design, addressOf, designOf, kLength, rulesOf, scenarioText } from './design.ts';
import { type Fault, kFaults } from './faults.ts';
import { steps } from '@scene/scene.ts';
import { Files, type SceneWithFiles as Scene } from './files.tsx';
import { useKeys } from './keys.ts';
import { LabPanel, type Progress } from './lab.tsx';
import { type FileRun, FileView, type Judged, addressOfFile, fileOf } from './file.tsx';
import { type Task, designOfLab, kLabs } from './labs.ts';
import { Open } from './open.tsx';
import { Seeds, useSeeds } from './seeds.tsx';
import { type Places, placesFor } from '@scene/places.ts';
import { still, usePlayer } from '@scene/player.ts';
import type { Runs } from './runs.ts';
import { Stage } from '@scene/stage.tsx';
import { useWidth } from '@scene/width.ts';
import { answerOf, chooseWrite, lifeOf } from './story.ts';
import { type Others, Plot, scale } from './timeline.tsx';

const kFirstView = 640;  // ms: a moment at which much happens
const kFirstLab = 4;     // the first one with a cluster
const kMoments = Array.from({ length: 17 }, (_, i) => 600 + 100 * i);
const kSlow = 100;  // ms without a response after which the old picture is dimmed

// Parses the URL fragment: the design, the time ("t1500") and the lab ("lab2").
function readAddress() {
  const words = location.hash.slice(1).split(',');
  const number = (name: string) => {
    const word = words.find((w) => w.startsWith(name) && /^\d+$/.test(w.slice(name.length)));
    return word === undefined ? undefined : Number(word.slice(name.length));
  };
  return {
    design: designOf(words), time: number('t') ?? kFirstView,
    lab: Math.min(kLabs.length, Math.max(1, number('lab') ?? kFirstLab)) - 1, words,
  };
}

const sameCut = (a: Fault, b: Fault) =>
  a.kind === 'link' && b.kind === 'link' && a.node === b.node && a.at === b.at && a.for === b.for;

const moved = (faults: Fault[], fault: Fault, at: number) =>
  faults.map((f) => (f === fault || sameCut(f, fault)
    || (f.kind === fault.kind && f.node === fault.node && f.at === fault.at && !f.other) ? { ...f, at } : f));

// The fault that the user probably adds first. It is simulated in advance.
const kLikely: Fault = { kind: 'power', node: 'n1', at: 1500, for: kFaults.power.for };

// All scenes that the page shows for a design: this run first, then the other
// rules, then other moments for the last fault, from that moment outwards.
function useScenes(runs: Runs, design: Design) {
  const [shown, setShown] = useState<{ scene?: Scene; of?: Design; problem?: string }>({});
  const [slow, setSlow] = useState(false);
  const rivals = useMemo(() => rivalsOf(design), [design]);
  const others = useMemo<Others | undefined>(() => {
    const fault = design.faults.findLast((one) => one.kind !== 'link');
    return fault && { runs, fault, designs: kMoments.map((at) => ({ at, design: { ...design, faults: moved(design.faults, fault, at) } })) };
  }, [design]);

  useEffect(() => {
    let current = true;
    const timer = setTimeout(() => current && setSlow(true), kSlow);
    const ended = () => { clearTimeout(timer); if (current) setSlow(false); };
    runs.scene(design, 0).then((scene) => { if (current) setShown({ scene, of: design }); ended(); },
      (problem) => { if (current) setShown((old) => ({ ...old, problem: String(problem.message) })); ended(); });
    const later = (other: Design, urgency: number) => { runs.scene(other, urgency).catch(() => {}); };
    for (const rival of rivals) later(rival, 1);
    if (others) {
      const { at } = others.fault;
      for (const other of [...others.designs].sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at))) later(other.design, 2);
    } else if (design.faults.length === 0) {
      later({ ...design, faults: [kLikely] }, 4);
    }
    return () => { current = false; clearTimeout(timer); };
  }, [design]);
  const known = runs.known(design);
  return { ...(known ? { scene: known, of: design } : shown), slow, rivals, others };
}

// Returns a function whose identity never changes and that calls the latest
// `act`. So a component that receives it need not be rendered again.
function useAction<Words extends unknown[]>(act: (...words: Words) => void) {
  const latest = useRef(act);
  latest.current = act;
  return useCallback((...words: Words) => latest.current(...words), []);
}

// Any scenario file that is dropped on the page runs here.
function useDrop(open: (file: FileRun) => void) {
  useEffect(() => {
    const over = (e: DragEvent) => e.preventDefault();
    const drop = async (e: DragEvent) => {
      e.preventDefault();
      const [file] = e.dataTransfer?.files ?? [];
      if (file) open({ name: file.name, settings: [], text: await file.text() });
    };
    addEventListener('dragover', over);
    addEventListener('drop', drop);
    return () => { removeEventListener('dragover', over); removeEventListener('drop', drop); };
  }, []);
}

// On a narrow screen the lab stands below the picture.
function bringPictureIntoView() {
  const main = document.querySelector('main:not([hidden])')!;
  if (main.getBoundingClientRect().top < 0) main.scrollIntoView({ behavior: still.matches ? 'auto' : 'smooth' });
}

function besideNode({ boxes, width }: Places) {
  const box = boxes.get('n1')!;
  const left = box.x + box.w + 36;
  return { left, width: width - left - 16 };
}

export function App({ runs }: { runs: Runs }) {
  const [begin] = useState(readAddress);
  const [design, show] = useState(begin.design);
  const [lab, setLab] = useState(begin.lab);
  const [progress, setProgress] = useState<Progress[]>(() => kLabs.map(() => ({ results: [] })));
  const [wanted, setWanted] = useState(0);  // the write that the reader chose
  const [help, setHelp] = useState(false);
  const [choosing, setChoosing] = useState(false);  // a file
  const [file, setFile] = useState<FileRun>();      // shown instead of the cluster
  const tried = useRef(new Set<number>());
  const { scene, of, problem, slow, rivals, others } = useScenes(runs, design);
  const stops = useMemo(() => (scene ? steps(scene) : []), [scene]);
  const player = usePlayer({ start: begin.time, to: scene?.load ?? kLength, stops, speed: 0.04 });
  const { place, width } = useWidth();
  const seeds = useSeeds(runs, design);
  const openFile = (wanted: FileRun) => { setChoosing(false); setFile(wanted); };
  useDrop(openFile);
  useEffect(() => { fileOf(begin.words).then(setFile, () => {}); }, []);

  // The run begins at once, not after the page was drawn.
  const setDesign = (to: Design) => { runs.want(to); show(to); };
  const change = useAction((to: Partial<Design>, time?: number) => {
    setDesign({ ...design, ...to });
    setWanted(0);
    if (time !== undefined) player.seek(time);
  });
  const add = (kind: string, node: string, other?: string) => {
    const here = Math.round(player.time / 20) * 20;
    // If a node fault begins now, cut the link earlier, so that both overlap.
    const broken = design.faults.find((f) => f.kind !== 'link' && f.at === here);
    const at = kind === 'move' ? Math.min(1000, Math.max(800, here))
      : kind !== 'link' ? (here < 800 ? 1500 : here)
      : broken ? Math.max(100, here - 700) : Math.max(800, here);
    const fault: Fault = { kind, node, ...(other ? { other } : {}), at: Math.min(at, kLength - 400), for: kFaults[kind].for };
    change({ faults: [...design.faults, fault] }, broken ? undefined : fault.at + 1);
  };
  const remove = useAction((fault: Fault) => change({
    faults: design.faults.filter((f) => f !== fault && !(fault.other?.includes('+') && sameCut(f, fault))),
  }));
  const move = useAction((fault: Fault, at: number) => { if (at !== fault.at) change({ faults: moved(design.faults, fault, at) }, at + 1); });

  const picked = useMemo(() => (scene?.byId.get(wanted)?.writes ? wanted : scene ? chooseWrite(scene, of ?? design, kFirstView) : 0), [scene, wanted]);
  const life = useMemo(() => (scene ? lifeOf(scene, of ?? design, picked) : []), [scene, picked]);
  const storyStep = (way: 1 | -1) => {
    const next = life[life.findLastIndex((s) => s.at <= player.time) + way];
    if (next) { player.stop(); player.seek(next.at + 0.5); }
  };
  useKeys(file !== undefined, {
    play: player.toggle, storyStep, help: () => setHelp(true), rules: rulesOf(design), rule: (rule) => change({ rule }),
    step: (way) => { player.stop(); player.step(way); },
    store: () => { if (design.groups === 1) change({ store: design.store === 'disk' ? 'memory' : 'disk' }); },
  });

  // Records the tasks that are done. A task keeps its first result.
  const tick = (result: (task: Task) => string | undefined) => setProgress((all) => {
    const mine = all[lab];
    const results = kLabs[lab].tasks.map((task, i) => mine.results[i] ?? result(task));
    return results.every((text, i) => text === mine.results[i]) ? all : all.map((p, i) => (i === lab ? { ...p, results } : p));
  });
  const judged = (ran: FileRun, verdict: Judged) => tick((task) => (task.open && task.open.name === ran.name
    && task.open.settings.join() === ran.settings.join() ? task.result(verdict) : undefined));
  useEffect(() => {
    if (!scene || of !== design) return;
    const fault = design.faults.find((f) => f.kind === 'power');
    if (fault && design.rule === 'leader' && design.faults.filter((f) => f.kind === 'link').length === 2) tried.current.add(fault.at);
    const look = { design, scene, time: player.time, tried: tried.current, ...(seeds.wanted ? { seeds } : {}) };
    tick((task) => (task.go && task.done(look) ? task.result(look) : undefined));
  }, [scene, of, design, player.time, lab, seeds.all]);

  useEffect(() => {
    if (player.playing) return undefined;
    const timer = setTimeout(async () => {
      const shown = file ? await addressOfFile(file) : `${addressOf(design)},t${Math.round(player.time)}`;
      history.replaceState(null, '', `#${shown},lab${lab + 1}`);
    }, 200);  // browsers refuse many changes in a short time
    return () => clearTimeout(timer);
  }, [design, player.time, player.playing, lab, file]);

  const openLab = useAction((number: number) => {
    tried.current = new Set();
    player.stop();
    setLab(number);
    setFile(undefined);
    setDesign(designOfLab(kLabs[number]));
    setWanted(0);
    player.seek(kFirstView);
  });
  const showTask = useAction((task: Task) => {
    requestAnimationFrame(bringPictureIntoView);
    if (task.open) return setFile(task.open);
    setFile(undefined);
    const first = task.go.faults?.find((fault) => fault.kind === 'power') ?? task.go.faults?.[0];
    change({ ...designOfLab(kLabs[lab]), ...task.go }, task.time ?? (first ? first.at + 1 : undefined));
  });
  const guess = useAction((answer: number) => setProgress(progress.map((p, i) => (i === lab ? { ...p, guess: answer } : p))));
  const explain = useAction(() => openFile({ name: 'playground.toml', settings: [], text: scenarioText(design), report: true }));

  const clients = (scene?.clients ?? [1, 2, 3]).map((client) => `c${client}`);
  const places = scene && width > 0 ? placesFor(width, scene, clients, scene.digits) : undefined;
  const answer = scene && answerOf(scene, of ?? design);
  const { x } = scale(width, scene ?? { from: 0, load: kLength });
  const shownDesign = scene && (scene.nodes.length !== design.nodes || scene.groups.length > 1 !== design.groups > 1) ? of! : design;
  const breaking = scene && places && { design: shownDesign!, scene, places, moves: scene.groups.length > 1, add, remove };
  return (
    <>
      <header class="top quiet">
        <span><b>Wringer playground</b> &nbsp;The real database on a simulated network, in slow motion.</span>
        <span class="buttons">
          <button type="button" onClick={() => setChoosing(true)}>Open a scenario …</button>
          <button type="button" onClick={() => setHelp(true)}>Help <kbd>?</kbd></button>
        </span>
      </header>
      {problem && <p class="told" role="alert">{problem}</p>}
      <div class="cols">
        {file && (
          <main><FileView runs={runs} file={file} change={setFile} close={() => setFile(undefined)} told={judged} /></main>
        )}
        <main hidden={file !== undefined} aria-busy={of !== design}>
          <div class="verdict" aria-live="polite">
            <h1>{answer ? <><span class="bad">{answer.bad}</span>{answer.rest}</> : 'Starting the simulator …'}</h1>
            <p>{answer?.because}</p>
          </div>
          <Rules design={design} change={change} />
          <div ref={place} class={slow ? 'slow' : ''}>
            {scene && places && (
              <Stage scene={scene} places={places} time={player.time} picked={picked}
                still={still.matches} unsure={shownDesign!.store === 'memory'}
                tool={(name, narrow) => <Break name={name} narrow={narrow} {...breaking!} />}>
                <BreakMore {...breaking!} />
                {scene.files.length > 0 && !places.phone && <Files scene={scene} time={player.time} place={besideNode(places)} />}
              </Stage>
            )}
            {scene && scene.files.length > 0 && places?.phone && <Files scene={scene} time={player.time} />}
          </div>
          {scene && places && (
            <>
              <Move player={player} scene={scene} picked={picked} pick={setWanted} />
              <Life steps={life} time={player.time} seek={(to) => { player.stop(); player.seek(to); }} />
              <div class="line">
                <input type="range" min="0" max={scene.load} step="1" aria-label="Time" value={player.time}
                  aria-valuetext={`${Math.round(player.time)} ms`} style={{ left: `${x(0) - 6}px`, width: `${x(scene.load) - x(0) + 12}px` }}
                  onInput={(e) => { player.stop(); player.seek(Number(e.currentTarget.value)); }} />
                <Plot scene={scene} width={width} picked={picked} faults={design.faults}
                  {...(others ? { others } : {})} pick={setWanted} move={move} remove={remove} />
                <div class="now" style={{ left: `${x(player.time)}px` }} />
              </div>
            </>
          )}
        </main>
        <LabPanel lab={lab} progress={progress[lab]} open={openLab} show={showTask} guess={guess} />
      </div>
      {scene && !file && (
        <div class="below">
          <div>
            <Rivals runs={runs} rivals={rivals} design={design} scene={scene} choose={change} />
            <Seeds seeds={seeds} design={design} choose={(seed) => change({ seed })} />
          </div>
          <Reproduce design={design} scene={scene} explain={explain} />
        </div>
      )}
      {help && <Keys close={() => setHelp(false)} />}
      {choosing && <Open open={openFile} close={() => setChoosing(false)} />}
    </>
  );
}
