// The picture and its actions: move, zoom, select, search. The mouse, the keys,
// the text of the page and the toolbar all call these functions. Parts of the page
// that show the state register a listener.
import type { Document, Messages, Operations, Story } from './document';
import { drawLanes, drawOverview } from './draw';
import { find, type Found } from './find';
import { Lanes } from './lanes';
import { layOut } from './layout';
import { readLogLines } from './log_lines';
import { same, target, type Picture, type Thing } from './picture';
import { readColours } from './theme';

const shortestView = 200;  // µs
const shortestHome = 20_000;  // µs; shows the operations around a short failure
const changeTakes = 180;   // ms

export class Stage {
  readonly picture: Picture;
  found: Found | null = null;
  foundAt = -1;
  private listeners: (() => void)[] = [];
  private frame = 0;
  private animation = 0;

  constructor(
    readonly doc: Document, ops: Operations, messages: Messages,
    private readonly lanes: HTMLCanvasElement, private readonly overview: HTMLCanvasElement,
  ) {
    const index = new Lanes(doc, ops);
    const story = doc.stories[0] ?? null;
    const width = lanes.clientWidth;
    const log = readLogLines(doc);
    this.picture = {
      doc, ops, lanes: index, messages, log, story, from: 0, to: doc.end,
      selected: null, hovered: null, now: null, showMessages: false, matches: null,
      layout: layOut(doc, index, story, width, log), width, colours: readColours(), hits: [],
    };
    this.home(true);
  }

  // Returns a function that removes the listener.
  listen(listener: () => void) {
    this.listeners.push(listener);
    return () => { this.listeners = this.listeners.filter((other) => other !== listener); };
  }

  // Draws immediately. Other files call `changed`, which draws at most once per
  // frame.
  draw() {
    // A hidden or very narrow page has no time axis, so no time has a position.
    if (this.picture.width <= this.picture.layout.gutter) return;
    drawLanes(this.lanes, this.picture);
    drawOverview(this.overview, this.picture);
  }

  changed() {
    for (const listener of this.listeners) listener();
    this.redraw();
  }
  private redraw() {
    if (this.frame) return;
    this.frame = requestAnimationFrame(() => { this.frame = 0; this.draw(); });
  }

  // Call this after the width, the theme or the explanation changed.
  fit() {
    const s = this.picture;
    s.width = this.lanes.clientWidth;
    s.colours = readColours();
    s.layout = layOut(this.doc, s.lanes, s.story, s.width, s.log);
    this.changed();
  }

  // ---- time ----
  go(from: number, to: number, now = false) {
    const { picture, doc } = this;
    const span = Math.max(shortestView, Math.min(to - from, doc.end * 1.02));
    let start = (from + to - span) / 2;
    start = Math.min(Math.max(start, -doc.end * 0.01), doc.end * 1.01 - span);
    const end = start + span;
    cancelAnimationFrame(this.animation);
    if (now || matchMedia('(prefers-reduced-motion: reduce)').matches) {
      picture.from = start;
      picture.to = end;
      this.changed();
      return;
    }
    const old = { from: picture.from, to: picture.to };
    const began = performance.now();
    const step = (time: number) => {
      const part = Math.min(1, Math.max(0, time - began) / changeTakes);
      const eased = 1 - (1 - part) ** 3;
      picture.from = old.from + (start - old.from) * eased;
      picture.to = old.to + (end - old.to) * eased;
      this.draw();
      if (part < 1) this.animation = requestAnimationFrame(step); else this.changed();
    };
    this.animation = requestAnimationFrame(step);
  }
  zoom(factor: number, around = (this.picture.from + this.picture.to) / 2, now = false) {
    const { from, to } = this.picture;
    this.go(around - (around - from) * factor, around + (to - around) * factor, now);
  }
  move(part: number) {
    const { from, to } = this.picture;
    this.go(from + (to - from) * part, to + (to - from) * part);
  }
  everything() { this.go(0, this.doc.end); }
  // Shows the time range of the failure. If there is no failure, shows the time
  // range of the load, because little happens after the load.
  home(now = false) {
    const { story } = this.picture;
    if (!story) return this.go(0, Math.min(this.doc.end, this.doc.load * 1.04), now);
    const from = Math.max(0, story.from);  // the preload is drawn at time 0
    const span = story.to - from;
    const around = Math.max(0, shortestHome - span) / 2;
    this.go(from - around - span * 0.05, story.to + around + span * 0.12, now);
  }

  // ---- selection ----
  tell(story: Story) {
    if (this.picture.story === story) return;
    Object.assign(this.picture, { story, selected: null, hovered: null });
    this.fit();
    this.home();
  }
  hover(thing: Thing | null) {
    if (same(thing, this.picture.hovered)) return;
    this.picture.hovered = thing;
    this.changed();
  }
  // Selecting the selected object again zooms in on it.
  select(thing: Thing | null) {
    const again = same(thing, this.picture.selected);
    this.picture.selected = thing;
    if (thing?.kind === 'evidence') {
      const [from, to] = this.doc.evidence[thing.at].view;
      if (to > 0) this.go(from, to);  // some evidence is about no particular time
    } else if (thing && again) this.closeUp();
    else if (thing) this.bringIntoView(thing);
    this.changed();
  }
  private extent(thing: Thing | null): [number, number] | null {
    const at = target(this.picture, thing);
    const { ops } = this.picture;
    if (at?.kind === 'op') return [ops.call[at.at], ops.end[at.at]];
    if (at?.kind === 'fault') return [this.doc.faults[at.at].from, this.doc.faults[at.at].to];
    if (at?.kind === 'log') return [this.picture.log[at.at].t, this.picture.log[at.at].t];
    if (thing?.kind === 'step') {
      const { t } = this.picture.story!.steps[thing.at];
      return [t - 15_000, t + 15_000];
    }
    if (at?.kind === 'role') return [this.doc.roles[at.at][1], this.doc.roles[at.at][2]];
    return null;
  }
  closeUp() {
    const extent = this.extent(this.picture.selected);
    if (!extent) return;
    const span = Math.max(2000, extent[1] - extent[0]);
    this.go(extent[0] - span * 0.5, extent[1] + span * 0.7);
  }
  // Moves the view only if the moment of a step, or all of another object, is outside.
  private bringIntoView(thing: Thing) {
    const { from, to, story } = this.picture;
    if (thing.kind === 'step') {
      const t = Math.max(0, story!.steps[thing.at].t);
      if (t >= from && t <= to && to - from >= shortestHome) return;
      if (t >= story!.from && t <= story!.to) return this.home();
      const span = Math.max(to - from, shortestHome);
      return this.go(t - span * 0.3, t + span * 0.7);
    }
    const extent = this.extent(thing);
    if (!extent || (extent[1] >= from && extent[0] <= to)) return;
    const span = Math.max(to - from, (extent[1] - extent[0]) * 1.5);
    this.go(extent[0] - span * 0.3, extent[0] + span * 0.7);
  }
  // Selects the next step of the explanation. In a run without a failure,
  // selects the next piece of evidence.
  nextStep(by: number) {
    const kind = this.picture.story ? 'step' : 'evidence';
    const count = this.picture.story?.steps.length ?? this.doc.evidence.length;
    const { selected } = this.picture;
    const at = selected?.kind === kind ? selected.at : by > 0 ? -1 : count;
    const next = Math.min(count - 1, Math.max(0, at + by));
    if (count && next !== at) this.select({ kind, at: next });
  }
  nextFault(by: number) {
    const faults = this.doc.faults.map((_, i) => i).filter((i) => this.doc.faults[i].fired)
      .sort((a, b) => this.doc.faults[a].from - this.doc.faults[b].from);
    if (!faults.length) return;
    const now = target(this.picture, this.picture.selected);
    let at = now?.kind === 'fault' ? faults.indexOf(now.at) : by > 0 ? -1 : 0;
    at = (at + by + faults.length) % faults.length;
    this.select({ kind: 'fault', at: faults[at] });
  }
  // Marks the playback position, and keeps it in view.
  showTime(now: number | null) {
    const { from, to } = this.picture;
    this.picture.now = now;
    if (now !== null && (now < from || now > to)) this.go(now - (to - from) * 0.1, now + (to - from) * 0.9, true);
    this.redraw();
  }
  toggleMessages() {
    this.picture.showMessages = !this.picture.showMessages;
    this.changed();
  }

  // ---- search ----
  search(query: string) {
    this.found = find(query, this.doc, this.picture.ops);
    this.foundAt = -1;
    this.picture.matches = this.found?.mask ?? null;
    this.changed();
  }
  nextFound(by: number) {
    const rows = this.found?.rows ?? [];
    if (!rows.length) return;
    const { ops, from } = this.picture;
    if (this.foundAt < 0) {
      const first = rows.findIndex((row) => ops.call[row] >= from);
      this.foundAt = (first < 0 ? 0 : first) - (by > 0 ? 1 : 0);
    }
    this.foundAt = (this.foundAt + by + rows.length) % rows.length;
    const row = rows[this.foundAt];
    this.picture.selected = { kind: 'op', at: row };
    const span = Math.min(this.picture.to - this.picture.from, 200_000);
    this.go(ops.call[row] - span / 2, ops.call[row] + span / 2);
    this.changed();
  }
}
