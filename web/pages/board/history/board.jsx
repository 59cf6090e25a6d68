// The history of a board: an old scene in the same editor, and the bar with the time line below it.
import { CaptureUpdateAction, Excalidraw, getCommonBounds, getDataURL } from '@excalidraw/excalidraw';
import { currentTheme, watchTheme } from '../../common/theme.js';
import { createRoot } from 'react-dom/client';
import { randomClient } from '../../../packages/client/identity.js';
import { elementOf, readStrokes } from '../../../packages/excalidraw/elements.js';
import { repairFile } from '../../../packages/excalidraw/repair.js';
import { restore } from '../../../packages/excalidraw/restore.js';
import { addStep, componentOf } from '../../../packages/excalidraw/undo.js';
import { versionsOf } from '../../../packages/excalidraw/versions.js';
import { bringBack, compareWithToday, lockedIfPage, renameGone } from './bring_back.js';
import { Marks } from './marks.js';
import { HistoryPage } from '../../history/page.js';
import { personLabel } from '../../common/person_label.js';
import { restoreBoard } from './restore_board.js';
import { showsAny } from '../../history/reveal.js';
import {
  copiesOf,
  deletedBy,
  hidingKind,
  imagesAt,
  inWords,
  kindOf,
  missingImages,
  nearOf,
  sceneOf,
  strokesOf,
} from './scene.js';
import { showable } from './showable.js';
import { titleIn, titleKind } from '../../history/title.js';
import { showUndoNotice } from '../../history/undo_notice.js';

const TOAST_MS = 6_000;
const ZOOM_MIN = 0.1; // the editor's
/** The editor's keys that move and zoom. Others open dialogs. */
const VIEW_KEYS = /^(Arrow|Page|Space|Equal|Minus|Numpad|Digit[0-2]|Escape|Tab|Shift|Control|Meta|Alt)/;

/** Nothing but the drawing. */
const UI_OPTIONS = {
  canvasActions: {
    changeViewBackgroundColor: false,
    clearCanvas: false,
    export: false,
    loadScene: false,
    saveAsImage: false,
    saveToActiveFile: false,
    toggleTheme: false,
  },
};

/**
 * Opens the history of a board over the page. Today's board and its editor stay as they are until the person brings something back.
 *
 * @param {import('../../history/page.js').PageOptions & {api: import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI,
 *     drawing: import('../../../packages/client/editor.js').Editor}} options `api` and `drawing` are today's.
 */
export function openHistory({ api, drawing, ...options }) {
  new BoardHistory(options, api, drawing).open();
}

class BoardHistory extends HistoryPage {
  #api;
  #drawing;
  #root = createRoot(this.picture);
  /** The editor that shows the old scene. */
  #viewer;
  /** @type {Marks} */
  #marks;
  /** The chosen scene as it is stored. */
  #then = { elements: [] };
  /** The elements that the chosen step has deleted. They are marked, and can be selected and brought back, too. */
  #deleted = [];
  /** The part of the board that the editor has, and the elements there. */
  #area = [0, 0, 0, 0];
  #near = [];
  #requested = new Set();
  #isMarking = false;

  constructor(options, api, drawing) {
    const today = document.querySelectorAll('#board, .page-header, #notices');
    super(options, {
      today,
      kindOf: (change) => kindOf(change) ?? hidingKind(change, this.timeline) ?? titleKind(change),
    });
    this.#api = api;
    this.#drawing = drawing;
    const filter = (event) => {
      if (!VIEW_KEYS.test(event.code) && event.target !== this.#marks?.canvas) event.stopPropagation();
    };
    this.picture.addEventListener('keydown', filter, true);
    this.ends.push(
      () => setTimeout(() => this.#root.unmount()), // not within an event of React
      () => /** @type {HTMLElement | null} */ (document.querySelector('#board .excalidraw'))?.focus(),
    );
  }

  open() {
    const { language } = this.options;
    const { scrollX, scrollY, zoom, viewBackgroundColor } = this.#api.getAppState();
    const appState = { scrollX, scrollY, zoom, viewBackgroundColor };
    const elements = structuredClone(this.#api.getSceneElements());
    const render = () =>
      this.#root.render(
        <Excalidraw
          excalidrawAPI={(viewer) => this.#begin(viewer)}
          initialData={{ appState, elements, files: this.#api.getFiles() }}
          viewModeEnabled
          handleKeyboardGlobally={false}
          theme={currentTheme().shown}
          langCode={language}
          validateEmbeddable={false}
          UIOptions={UI_OPTIONS}
        />,
      );
    render();
    this.ends.push(watchTheme(render));
  }

  #begin(viewer) {
    if (this.#viewer) return;
    this.#viewer = viewer;
    // The editor's canvases are in the page a moment later.
    setTimeout(() => {
      if (this.isClosed) return;
      const onSelect = () => (this.panel.selected = this.#marks.selected.size);
      this.#marks = new Marks(viewer, this.picture, this.options.readOnly ? undefined : onSelect);
      this.ends.push(
        () => this.#marks.close(),
        viewer.onScrollChange(() => isWithin(viewOf(viewer), this.#area) || this.paint()),
      );
      this.read();
    });
  }

  select(isSelecting) {
    this.#marks.selecting = isSelecting;
  }

  show(ts, step) {
    const strokes = this.timeline.at(ts);
    this.#then = sceneOf(strokes);
    this.panel.title = titleIn(strokes);
    const { elements: all, background: viewBackgroundColor } = this.#then;
    // The editor needs long for thousands of elements. So it has only those that are visible or near.
    this.#area = viewOf(this.#viewer, 1);
    const elements = nearOf(all, this.#area).map(showable).filter(Boolean);
    this.#deleted = deletedBy(step, all);
    this.#near = [...elements, ...this.#deleted.map(showable).filter(Boolean)];
    const appState = { viewBackgroundColor };
    this.#viewer.updateScene({ elements, appState, captureUpdate: CaptureUpdateAction.NEVER });
    // The history opens with today's board as people know it, without frames, unless they show what has just been deleted.
    this.#isMarking ||= ts !== Infinity || this.#deleted.length > 0;
    const marks = this.#isMarking ? this.#marksOf(step, elements) : undefined;
    this.#marks.show(this.#near, this.#known, marks);
    if (marks?.elements.length > 0) this.#reveal(step, marks.elements);
    const images = elements.some(({ fileId }) => fileId) && imagesAt(this.timeline, ts);
    for (const { fileId } of elements) if (fileId) this.#loadImage(fileId, images.get(fileId));
  }

  #reveal(step, changed) {
    const view = this.viewFor(step, boxAround(changed), placeOf(this.#viewer), ZOOM_MIN);
    if (view)
      this.#viewer.updateScene({ appState: { scrollX: -view.x, scrollY: -view.y, zoom: { value: view.scale } } });
  }

  /** Somebody who chooses the moment of a deletion means what was deleted, too. */
  get #known() {
    return [...this.#then.elements, ...this.#deleted];
  }

  /** The shapes that a step has changed, with the last look of deleted ones. */
  #marksOf(step, elements) {
    if (!step) return undefined;
    const shown = new Map(elements.map((one) => [one.id, one]));
    const touched = new Map();
    for (const { drawn, removed } of step.changes) {
      for (const one of [...removed, drawn].map(elementOf)) {
        if (one && !one.isDeleted) touched.set(one.id, shown.get(one.id) ?? showable(one));
      }
    }
    const { texts } = this.options;
    return {
      color: this.colorOf(step.person),
      label: personLabel(step.person, texts),
      elements: [...touched.values()].filter(Boolean),
    };
  }

  async #loadImage(id, hash) {
    const { client, channel } = this.options;
    if (!hash || this.#requested.has(id) || this.#viewer.getFiles()[id]) return;
    this.#requested.add(id);
    try {
      const blob = await client.download(channel, hash);
      const dataURL = await getDataURL(blob);
      this.#viewer.addFiles([repairFile({ id, dataURL, mimeType: blob.type, created: Date.now() })]);
    } catch (error) {
      this.#requested.delete(id);
      console.warn(`inkmesh: image ${id} cannot be loaded:`, error);
    }
  }

  // ---- changes of today's board -----------------------------------------------------------------------------------------------

  restore(ts) {
    const [api, drawing] = [this.#api, this.#drawing];
    const { frame, credential, texts } = this.options;
    const by = credential.claims.name ?? frame.look.name;
    const reverse = restoreBoard({ drawing, versions: versionsOf(drawing), frame, by }, this.timeline, ts);
    if (!reverse) {
      this.panel.hint = texts.nothingMissing;
      return;
    }
    const { scrollX, scrollY, zoom } = (showsSome(api, this.#then.elements) ? api : this.#viewer).getAppState();
    this.close();
    const appState = { scrollX, scrollY, zoom, selectedElementIds: {}, selectedGroupIds: {} };
    api.updateScene({ appState, captureUpdate: CaptureUpdateAction.NEVER });
    const undo = addStep(componentOf(api), () => {
      hideNotice();
      reverse();
    });
    const hideNotice = showUndoNotice(texts, undo, { drawing, frame });
  }

  async bringBack() {
    const api = this.#api;
    const { client, channel, texts } = this.options;
    const { selected } = this.#marks;
    const now = new Map(sceneOf(this.timeline.at(Infinity)).elements.map((one) => [one.id, one]));
    const then = this.#known.filter(({ id }) => selected.size === 0 || selected.has(id)).map(lockedIfPage);
    const { missing, changed } = compareWithToday(then, now, api.getSceneElementsIncludingDeleted());
    if (missing.length + changed.length === 0) {
      this.panel.hint = texts.nothingMissing;
      return;
    }
    const keep = selected.size > 0 ? texts.keepBoth : texts.keepToday;
    const question = texts.changedSince.replace('{n}', String(changed.length));
    if (changed.length > 0) {
      const different = nearOf(changed, this.#area).map(showable).filter(Boolean);
      this.#marks.show(this.#near, this.#known, { color: '#e8590c', elements: different });
    }
    const answer = changed.length > 0 ? await this.panel.ask(question, { keep, replace: texts.useOld }) : 'keep';
    if (!answer) return;
    const wanted = selected.size > 0 || answer === 'replace' ? [...missing, ...changed] : missing;
    const shapes = wanted.map(restore).filter(Boolean);
    if (shapes.length === 0) return;
    for (const image of missingImages(shapes, this.timeline)) client.publish(channel, { f: image });
    renameGone(shapes, readStrokes(/** @type {any} */ (this.timeline.at(Infinity))).gone);
    const { elements, ids } = bringBack(api.getSceneElementsIncludingDeleted(), shapes, answer === 'replace');
    const { scrollX, scrollY, zoom } = this.#viewer.getAppState();
    this.close();
    // The editor would drag locked shapes along with the rest of a selection.
    const selectedElementIds = Object.fromEntries(shapes.filter(({ locked }) => !locked).map(({ id }) => [id, true]));
    const appState = { scrollX, scrollY, zoom, selectedElementIds };
    api.updateScene({ elements, appState, captureUpdate: CaptureUpdateAction.IMMEDIATELY });
    api.setToast({ message: texts.broughtBack.replace('{n}', String(ids.length)), duration: TOAST_MS });
    const end = api.onChange(() => {
      if (componentOf(api)?.history.isRedoStackEmpty !== false) return;
      end();
      api.setToast(null); // it is undone
    });
    setTimeout(end, TOAST_MS);
  }

  async removeForGood() {
    const { texts } = this.options;
    const { selected } = this.#marks;
    const copies = copiesOf(selected, this.timeline);
    const parts = inWords(
      this.#known.filter(({ id }) => selected.has(id)),
      texts,
    );
    const answer = await this.askToRemove(parts, copies.length > 0);
    if (!answer) return;
    const ids = new Set([...selected, ...(answer === 'all' ? copies : [])]);
    const remark = copiesOf(ids, this.timeline).length > 0 ? texts.imageStays : '';
    // The stroke's format has a deleted element that is on no board.
    const unknown = { id: randomClient(), version: 1, versionNonce: 1, isDeleted: true };
    await this.remove(ids, (timeline) => strokesOf(ids, timeline), { more: { e: unknown }, remark });
  }
}

/**
 * The visible part of the board, as left, top, right and bottom.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {number} [around] So many times the window's size is added at each side.
 */
function viewOf(api, around = 0) {
  const { scrollX, scrollY, width, height, zoom } = api.getAppState();
  const [wide, high] = [width / zoom.value, height / zoom.value];
  return [
    -scrollX - around * wide,
    -scrollY - around * high,
    (1 + around) * wide - scrollX,
    (1 + around) * high - scrollY,
  ];
}

function boxAround(elements) {
  const [left, top, right, bottom] = getCommonBounds(elements);
  return { left, top, right, bottom };
}

/** An editor's view, as reveal.js takes it. @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api */
function placeOf(api) {
  const { scrollX, scrollY, zoom } = api.getAppState();
  return { x: -scrollX, y: -scrollY, scale: zoom.value };
}

/** Whether any of these stored elements would be in an editor's window. */
function showsSome(api, elements) {
  const near = nearOf(elements, viewOf(api)).map(showable).filter(Boolean);
  const boxes = near.map((one) => boxAround([one]));
  return showsAny(boxes, placeOf(api), api.getAppState());
}

/** @type {(inner: number[], outer: number[]) => boolean} */
const isWithin = (box, [left, top, right, bottom]) =>
  box[0] >= left && box[1] >= top && box[2] <= right && box[3] <= bottom;
