const GESTURE_MOVES = 12; // a shorter line of a finger was the begin of a gesture, or a hand that touched the screen
const LINE_PX = 16; // pixels for a line, in which some mice count
const HELD = [1, 4, 2, 8, 16, 32]; // the bits in `buttons` for the values of `button`

/**
 * Lets pointers draw or move the board. A mouse, a finger or a stylus draws. Two fingers, the wheel, the middle mouse button,
 * or any pointer while Space is held move the board. Beside a stylus, the hand that rests on the screen does nothing.
 */
export class Pointers {
  #stage;
  #hand;
  #view;
  #hover;
  /** @type {{id: number, type: string, at: [number, number], moves: number} | undefined} The pointer that draws. */
  #drawing;
  /** The buttons that pointers have pressed, as bits of `buttons`, by pointer id. @type {Map<number, number>} */
  #held = new Map();
  /** @type {Map<number, [number, number]>} The pointers that move the board, by id. */
  #moving = new Map();
  /** The view's place before they moved the board. */
  #before;
  #stylusSeen = false;
  #spaceHeld = false;

  /**
   * @param {HTMLElement} stage Covers the window.
   * @param {import('./hand.js').Hand} hand
   * @param {import('./view.js').View} view
   * @param {(place: [number, number] | undefined) => void} hover Gets the pointer's place on the board. Undefined if it left.
   * @param {AbortSignal} [signal] Ends it.
   */
  constructor(stage, hand, view, hover, signal) {
    this.#stage = stage;
    this.#hand = hand;
    this.#view = view;
    this.#hover = hover;
    stage.addEventListener('pointerdown', (event) => this.#pressed(event));
    stage.addEventListener('pointermove', (event) => this.#moved(event));
    stage.addEventListener('pointerup', (event) => this.#released(event));
    stage.addEventListener('pointercancel', (event) => this.#released(event, true));
    stage.addEventListener('lostpointercapture', (event) => this.#released(event));
    stage.addEventListener('pointerleave', ({ pointerType }) => pointerType !== 'touch' && hover(undefined));
    // Otherwise browsers may take a fast line for a scroll gesture, and ignore the next tap on a button.
    stage.addEventListener('touchstart', (event) => event.preventDefault(), { passive: false });
    stage.addEventListener('wheel', (event) => this.#wheel(event), { passive: false });
    stage.addEventListener('contextmenu', (event) => event.preventDefault());
    const isSpace = ({ key, target }) => key === ' ' && !target.matches('button, a, [type=text]');
    addEventListener('keydown', (event) => isSpace(event) && this.#holdSpace(true), { signal });
    addEventListener('keyup', (event) => isSpace(event) && this.#holdSpace(false), { signal });
    addEventListener('blur', () => this.#holdSpace(false), { signal });
  }

  #holdSpace(held) {
    this.#spaceHeld = held;
    this.#stage.classList.toggle('grab', held);
  }

  #pressed(event) {
    const { pointerId: id, pointerType: type, button, clientX: x, clientY: y } = event;
    const isTouch = type === 'touch';
    if (type === 'mouse' && button === 2) return;
    if (isTouch && this.#drawing && this.#drawing.type !== 'touch') return;
    if (type === 'pen') this.#ignoreHand();
    if (isTouch && event.isPrimary) this.#forgetFingers();
    this.#stage.setPointerCapture(id);
    this.#held.set(id, HELD[button]);
    const gesture = isTouch && (this.#drawing || this.#moving.size > 0 || this.#stylusSeen);
    if (gesture || button === 1 || this.#spaceHeld) this.#startMoving(id, [x, y]);
    else if (this.#hand.start(this.#point(event), button === 5)) this.#drawing = { id, type, at: [x, y], moves: 0 };
    else this.#startMoving(id, [x, y]);
  }

  #startMoving(id, at) {
    if (this.#moving.size === 0) this.#before = this.#view.place;
    if (this.#drawing) {
      this.#moving.set(this.#drawing.id, this.#drawing.at);
      this.#interrupt();
    }
    this.#moving.set(id, at);
  }

  /** A stylus is near, or touches the screen. So the touch that draws is the hand that holds it. */
  #stylusCame() {
    this.#stylusSeen = true;
    if (this.#drawing?.type !== 'touch') return;
    this.#drawing = undefined;
    this.#hand.cancel();
  }

  /** A stylus touches the screen: the hand has not moved the board either. */
  #ignoreHand() {
    this.#stylusCame();
    if (this.#moving.size > 0) this.#view.set(this.#before);
    this.#moving.clear();
  }

  /** The first finger is alone on the screen: browsers have lost the end of other touches. */
  #forgetFingers() {
    this.#moving.clear();
    this.#interrupt();
  }

  /** The pointer is taken away, or a second finger makes a gesture of it. A line that was drawn on purpose stays. */
  #interrupt() {
    if (!this.#drawing) return;
    const { type, moves } = this.#drawing;
    this.#drawing = undefined;
    if (type !== 'touch' || moves > GESTURE_MOVES) this.#hand.end();
    else this.#hand.cancel();
  }

  #moved(event) {
    const { pointerId: id, pointerType: type, clientX: x, clientY: y, buttons } = event;
    // The button was released in another window, or while another button was held: there is no `pointerup` for that.
    if (type !== 'touch' && !(buttons & this.#held.get(id))) this.#released(event);
    if (type === 'pen') this.#stylusCame();
    if (type !== 'touch' || id === this.#drawing?.id) this.#hover(this.#view.toBoard(x, y));
    if (this.#moving.has(id)) this.#moveBoard(id, [x, y]);
    if (id !== this.#drawing?.id) return;
    const steps = event.getCoalescedEvents?.() ?? [];
    this.#hand.move((steps.length > 0 ? steps : [event]).map((step) => this.#point(step)));
    this.#drawing.at = [x, y];
    ++this.#drawing.moves;
  }

  #moveBoard(id, at) {
    const was = this.#grip();
    this.#moving.set(id, at);
    const is = this.#grip();
    this.#view.moveBy(is.x - was.x, is.y - was.y);
    if (was.apart > 0 && is.apart > 0) this.#view.zoomBy(is.apart / was.apart, is.x, is.y);
  }

  /** The middle of the first two pointers that move the board, and their distance. */
  #grip() {
    const [a, b = a] = this.#moving.values();
    return { x: (a[0] + b[0]) / 2, y: (a[1] + b[1]) / 2, apart: Math.hypot(a[0] - b[0], a[1] - b[1]) };
  }

  #released({ pointerId: id, pointerType: type }, taken = false) {
    this.#held.delete(id);
    if (this.#moving.delete(id) && taken) this.#view.set(this.#before);
    if (type === 'touch') this.#hover(undefined);
    if (id !== this.#drawing?.id) return;
    if (taken) return this.#interrupt();
    this.#drawing = undefined;
    this.#hand.end();
  }

  #wheel(event) {
    event.preventDefault();
    const factor = event.deltaMode === 1 ? LINE_PX : 1;
    const [x, y] = [event.deltaX * factor, event.deltaY * factor];
    if (event.ctrlKey || event.metaKey) this.#view.zoomBy(Math.exp(-y * 0.002), event.clientX, event.clientY);
    else if (event.shiftKey && x === 0) this.#view.moveBy(-y, 0);
    else this.#view.moveBy(-x, -y);
  }

  /** Only a stylus reports its pressure. For other pointers, the width of a line follows from its speed. */
  #point(event) {
    const place = this.#view.toBoard(event.clientX, event.clientY);
    return event.pointerType === 'pen' ? [...place, event.pressure] : place;
  }
}
