import { element } from '../common/dom.js';
import { colorOf } from '../common/look.js';
import { say } from '../common/notices.js';
import { signedInMark } from '../common/signed_in_mark.js';
import { clamp } from '../common/ink.js';

const NAME_PX = 180; // the longest name beside a pointer

/** Shows the pointers of the people who have the drawing open. */
export class People {
  #place;
  #drawing;
  #live;
  #view;
  #texts;
  /** @type {Map<string, HTMLElement>} By client name. */
  #pointers = new Map();
  /** Of those who are present, by client name. @type {Map<string, number[]>} */
  #lastPlaces = new Map();

  /**
   * @param {HTMLElement} place
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing
   * @param {import('./live.js').Live} live
   * @param {import('./view.js').View} view
   * @param {import('../common/texts.js').Texts} texts
   */
  constructor(place, drawing, live, view, texts) {
    this.#place = place;
    this.#drawing = drawing;
    this.#live = live;
    this.#view = view;
    this.#texts = texts;
    drawing.subscription.on('presence', () => this.#showPointers());
    for (const source of [live, view]) source.on('changed', () => this.#showPointers());
  }

  /** Moves the view to a person's pointer. A pointer disappears when it rests or a finger lifts, so its last place counts too. */
  goTo({ client }) {
    const lastLine = this.#drawing.strokes.findLast((stroke) => stroke.client === client && stroke.ink);
    const place = this.#lastPlaces.get(client) ?? lastLine?.ink.points.at(-1);
    if (!place) return void say(this.#texts.placeUnknown);
    const [x, y] = place;
    const { scale } = this.#view;
    this.#view.fly({ x: x - innerWidth / 2 / scale, y: y - innerHeight / 2 / scale, scale });
  }

  #showPointers() {
    // Over HTTP, only some signals arrive, and no names.
    const places = this.#drawing.client.state.transport === 'http' ? new Map() : this.#live.pointers;
    const top = document.querySelector('.page-header').clientHeight + 3;
    const present = new Map(this.#drawing.subscription.present.map((person) => [person.client, person]));
    this.#lastPlaces = new Map([...this.#lastPlaces, ...places].filter(([client]) => present.has(client)));
    for (const [client, pointer] of this.#pointers) {
      if (places.has(client)) continue;
      pointer.remove();
      this.#pointers.delete(client);
    }
    for (const [client, place] of places) {
      const pointer = this.#pointers.get(client) ?? element('div', { className: 'pointer' }, element('bdi'));
      if (!pointer.isConnected) this.#place.append(pointer);
      this.#pointers.set(client, pointer);
      const person = present.get(client) ?? {};
      pointer.style.setProperty('--person', colorOf(person));
      pointer.firstChild.textContent = nameOf(person) ?? this.#texts.someone;
      const [, mark] = pointer.children;
      if (!person.user) mark?.remove();
      else if (!mark) pointer.append(signedInMark(this.#texts));
      // At the edge of the window, a pointer shows where the person is.
      const [x, y] = this.#view.toWindow(place);
      pointer.style.transform = `translate(${clamp(x, 0, innerWidth - 14)}px, ${clamp(y, top, innerHeight - 36)}px)`;
      pointer.classList.toggle('at-end', x > innerWidth - NAME_PX);
    }
  }
}

/** The names of people are chosen by them or by their tokens. Other programs may have none. */
function nameOf({ name }) {
  return typeof name === 'string' && name.trim() ? name : undefined;
}
