// The history of a drawing on the pad. It reuses the pad's own parts: an old drawing is painted and moved as today's.
import { Emitter } from '../../packages/client/emitter.js';
import { element } from '../common/dom.js';
import { count } from '../common/mark.js';
import { say } from '../common/notices.js';
import { HistoryPage } from '../history/page.js';
import { personLabel } from '../common/person_label.js';
import { restorePad, returning } from './restore_pad.js';
import { showsAny } from '../history/reveal.js';
import { placeOf } from '../../packages/history/timeline.js';
import { titleIn, titleKind } from '../history/title.js';
import { showUndoNotice } from '../history/undo_notice.js';
import { around, boxOf, distance, placeOf as namedPlace } from '../common/ink.js';
import { Picture } from './picture.js';
import { Pointers } from './pointers.js';
import { SCALE_MIN, View } from './view.js';

const CHOSEN = '#2667ff';
const REACH_PX = 8; // how near a click must be to a line

/**
 * Opens the history over the page.
 *
 * @param {import('../history/page.js').PageOptions} options
 * @param {object} parts
 * @param {import('../../packages/client/inkmesh.js').Editor} parts.drawing Today's.
 * @param {View} parts.view Today's.
 * @param {(stroke: object) => void} parts.prepare Reads the data of a stroke, as for today's.
 * @param {(stroke: object) => unknown} parts.restore Returns the data with which a stroke is drawn again.
 */
export function openHistory(options, parts) {
  return new PadHistory(options, parts);
}

class PadHistory extends HistoryPage {
  #drawing;
  #restore;
  #view = new View();
  #todaysView;
  #picture;
  /** What the picture shows, as it needs it. */
  #then = { strokes: [], waiting: [], on: (_, listener) => (this.#changed = listener) };
  #changed;
  #area = new Area((points) => this.#choose(points));
  /** The selected lines, by the names of their places. @type {Set<string>} */
  #selected = new Set();
  #name = element('div', { className: 'history-name' });
  #step;

  constructor(options, { drawing, view, prepare, restore }) {
    const today = /** @type {Iterable<HTMLElement>} */ (document.body.children);
    super(options, { today, kindOf, prepare });
    this.#drawing = drawing;
    this.#restore = restore;
    this.#todaysView = view;
    const canvas = element('canvas');
    const stage = element('div', { className: 'stage' }, canvas, this.#name);
    this.picture.append(stage);
    this.#view.set(view.place);
    const end = new AbortController();
    this.ends.push(() => end.abort());
    this.#picture = new Picture(canvas, this.#view, /** @type {any} */ (this.#then), () => this.#marks, end.signal);
    new Pointers(stage, /** @type {any} */ (this.#area), this.#view, () => {}, end.signal);
    this.#area.on('changed', () => this.#picture.repaint());
    this.#view.on('changed', () => this.#showName());
    this.read();
  }

  show(ts, step) {
    this.#then.strokes = this.timeline.at(ts);
    this.panel.title = titleIn(this.#then.strokes);
    this.#step = step;
    const present = new Set(this.#then.strokes.map(placeOf));
    this.#select([...this.#selected].filter((name) => present.has(name)));
    this.#changed();
    const inks = this.#changedInks;
    const view = inks.length > 0 && this.viewFor(step, around(inks.map(boxOf)), this.#view.place, SCALE_MIN);
    if (view) this.#view.set(view);
    this.#showName();
  }

  get #changedInks() {
    const changes = this.#step?.changes ?? [];
    return changes.flatMap(({ drawn, removed }) => (drawn?.ink ? [drawn] : removed)).flatMap(({ ink }) => ink ?? []);
  }

  /** The name of the person who has changed something stands where that was. */
  #showName() {
    const inks = this.#changedInks;
    this.#name.hidden = inks.length === 0;
    if (inks.length === 0) return;
    const ink = inks.at(-1);
    const [x, y] = this.#view.toWindow([ink.points.at(-1)[0], boxOf(ink).top]);
    this.#name.style.transform = `translate(${x}px, ${y}px)`;
    this.#name.classList.toggle('at-end', x > innerWidth / 2);
    this.#name.style.setProperty('--person', this.colorOf(this.#step.person));
    this.#name.replaceChildren(personLabel(this.#step.person, this.options.texts));
  }

  // ---- selecting --------------------------------------------------------------------------------------------------------------

  select(isSelecting) {
    this.#area.isActive = isSelecting;
    if (!isSelecting) this.#select([]);
  }

  #select(names) {
    this.#selected = new Set(names);
    this.panel.selected = this.#selected.size;
    this.#picture.repaint();
  }

  /** @param {import('../common/ink.js').Point[]} points Where the pointer was pressed and released: a line, or the corners of an area. */
  #choose(points) {
    const [from, to] = points;
    const reach = REACH_PX / this.#view.scale;
    const lines = this.#then.strokes.filter(({ ink }) => ink?.color);
    const next = new Set(this.#selected);
    if (Math.hypot(to[0] - from[0], to[1] - from[1]) < reach) {
      const hit = lines.filter(({ ink }) => distance(ink, [to[0], to[1]]) <= reach).at(-1);
      if (!hit) next.clear();
      else if (!next.delete(placeOf(hit))) next.add(placeOf(hit));
    } else {
      const area = around([from, to].map(([x, y]) => ({ left: x, top: y, right: x, bottom: y })));
      const isInside = (/** @type {number[]} */ [x, y]) =>
        x >= area.left && x <= area.right && y >= area.top && y <= area.bottom;
      for (const line of lines) if (line.ink.points.every(isInside)) next.add(placeOf(line));
    }
    this.#select(next);
  }

  /** Selected lines, and the edge of the area that is being chosen. */
  get #marks() {
    const chosen = this.#then.strokes.filter((stroke) => this.#selected.has(placeOf(stroke)));
    const width = 1 / this.#view.scale / devicePixelRatio; // so thin lines have sharp corners
    const edge = this.#area.edge.map((points) => ({ color: CHOSEN, width, points }));
    return [...chosen.map(({ ink }) => ({ ...ink, color: CHOSEN })), ...edge];
  }

  // ---- changes of today's drawing ---------------------------------------------------------------------------------------------

  restore(ts) {
    const drawing = this.#drawing;
    const { texts, frame } = this.options;
    if (!restorePad(drawing, this.timeline.at(ts), this.#restore, frame?.title ?? titleIn(drawing.strokes))) {
      this.panel.hint = texts.nothingMissing;
      return;
    }
    this.close();
    const boxes = this.#then.strokes.flatMap(({ ink }) => (ink ? boxOf(ink) : []));
    if (!showsAny(boxes, this.#todaysView.place, { width: innerWidth, height: innerHeight }))
      this.#todaysView.set(this.#view.place);
    const hideNotice = showUndoNotice(texts, () => drawing.undo(), { drawing, frame });
    void drawing.once('steps').then(hideNotice); // from then on, an undo means another step
  }

  bringBack() {
    const drawing = this.#drawing;
    const isMeant = (stroke) => stroke.ink && (this.#selected.size === 0 || this.#selected.has(placeOf(stroke)));
    const today = [...drawing.strokes, ...drawing.waiting].filter(({ ink }) => ink);
    const lost = [...this.#deletedByStep(today), ...this.timeline.lostSince(this.ts, today)].filter(isMeant);
    const { texts } = this.options;
    if (lost.length === 0) {
      this.panel.hint = texts.nothingMissing;
      return;
    }
    this.close();
    drawing._change(returning(drawing, lost, this.#restore));
    this.#todaysView.set(this.#view.place);
    say(texts.broughtBack.replace('{n}', String(lost.length)));
  }

  /** Somebody who chooses the moment of a deletion means what was deleted, too. */
  #deletedByStep(today) {
    const changes = this.#step?.changes ?? [];
    const places = new Set(changes.flatMap(({ removed }) => removed.map(placeOf)));
    const before = places.size > 0 ? this.timeline.lostSince(changes[0].ts - 1, today) : [];
    const then = new Set(this.#then.strokes.map(placeOf));
    return before.filter((stroke) => places.has(placeOf(stroke)) && !then.has(placeOf(stroke)));
  }

  async removeForGood() {
    const names = new Set(this.#selected);
    // The remover's own timeline does not prepare its strokes, so they have no `place`.
    const isMeant = (stroke) => {
      const place = namedPlace(stroke.data);
      return names.has(placeOf(place?.ts < stroke.ts ? place : stroke));
    };
    if (await this.askToRemove([count(this.options.texts.partLines, names.size)]))
      await this.remove(names, () => isMeant);
  }
}

/** Chooses an area, where today's drawing has the hand that draws. Event: `changed`(). */
class Area extends Emitter {
  isActive = false;
  /** Where the pointer was pressed, and where it is. @type {import('../common/ink.js').Point[]} */
  #points = [];
  #choose;

  /** @param {(points: import('../common/ink.js').Point[]) => void} choose Called with the two corners of each area. */
  constructor(choose) {
    super();
    this.#choose = choose;
  }

  get down() {
    return this.#points.length > 0;
  }

  /** The area's outline as lines. @returns {import('../common/ink.js').Point[][]} */
  get edge() {
    if (!this.down) return [];
    const [[x1, y1], [x2, y2]] = this.#points;
    return [
      [
        [x1, y1],
        [x2, y1],
        [x2, y2],
        [x1, y2],
        [x1, y1],
      ],
    ];
  }

  start(point) {
    if (this.isActive) this.#set([point, point]);
    return this.isActive;
  }

  move(points) {
    if (this.down) this.#set([this.#points[0], points.at(-1)]);
  }

  end() {
    const points = this.#points;
    this.#set([]);
    if (points.length > 0) this.#choose(points);
  }

  cancel() {
    this.#set([]);
  }

  #set(points) {
    this.#points = points;
    this.emit('changed');
  }
}

/**
 * What people see: lines, and not the shapes of the board, which may be in the same channel.
 *
 * @returns {import('../common/steps.js').Kind | undefined}
 */
function kindOf(change) {
  if (change.drawn?.ink) return 'drawn';
  return change.removed.some(({ ink }) => ink) ? 'removed' : titleKind(change);
}
