const RIGHT_BUTTON = 2;

/**
 * Knows whether a mouse button, a finger or a pen is down.
 *
 * If a button is released where the page does not see it, such as in another window, the pointer comes back without one. A phone cancels a
 * touch, for example for a gesture of its own. Excalidraw would go on with the line. So it gets the event that ends it, at the last place
 * that is known.
 */
export class Hand {
  /** @type {PointerEvent | undefined} The last event with the button down. */
  #last;
  #end;

  constructor() {
    /** @type {Record<string, (event: any) => void>} */
    const listeners = {
      pointerdown: (event) => (this.#last = event.button === RIGHT_BUTTON ? undefined : event),
      pointermove: (event) => this.#moved(event),
      pointerup: () => (this.#last = undefined),
      pointercancel: ({ pointerId }) => pointerId === this.#last?.pointerId && this.#release(),
    };
    for (const [type, listener] of Object.entries(listeners)) addEventListener(type, listener, true);
    this.#end = () => {
      for (const [type, listener] of Object.entries(listeners)) removeEventListener(type, listener, true);
    };
  }

  get isDown() {
    return this.#last !== undefined;
  }

  #moved(event) {
    if (event.pointerId !== this.#last?.pointerId) return;
    if (event.buttons === 0) this.#release();
    else this.#last = event;
  }

  #release() {
    const { target, pointerId, pointerType, isPrimary, clientX, clientY } = this.#last;
    this.#last = undefined;
    if (!(target instanceof Element) || !target.closest('.excalidraw')) return;
    const place = { pointerId, pointerType, isPrimary, clientX, clientY };
    target.dispatchEvent(new PointerEvent('pointerup', { ...place, bubbles: true, composed: true, cancelable: true }));
  }

  close() {
    this.#end();
  }
}
