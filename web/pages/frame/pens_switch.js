// "Pens down" in the header: the owner's switch, which freezes the drawing, and the notice that tells guests why they cannot draw.
import { element, icon, setText } from '../common/dom.js';

export class PensSwitch {
  button;
  notice = element('p', { id: 'pens-notice', role: 'status' });
  #texts;
  #state = { isDown: false, maySwitch: false, isWatching: false };
  /** What the owner is told until she turns to something else. */
  #remark = '';
  /** @type {Promise<unknown>} */
  #lastChange = Promise.resolve();
  /** @type {import('./old_pens.js').OldPens | undefined} */
  #old;

  /** @param {import('../common/texts.js').Texts} texts @param {(isDown: boolean) => Promise<unknown>} change Asks the nodes. */
  constructor(texts, change) {
    this.#texts = texts;
    const onclick = () => this.#switch(change);
    this.button = element(
      'button',
      { id: 'pens-switch', type: 'button', className: 'control labelled', hidden: true, onclick },
      icon('pensDown'),
      element('span', {}, texts.pensDown),
    );
    for (const type of ['pointerdown', 'keydown']) addEventListener(type, () => this.#dismiss(), true);
  }

  /** @param {import('./old_pens.js').OldPens} old */
  followOld(old) {
    this.#old = old;
    old.watch(() => this.show());
    this.show();
  }

  /** @param {{isDown: boolean, maySwitch: boolean, isWatching: boolean}} [state] */
  show(state = this.#state) {
    const { pensDown, pensEnded, pensOwner, pensWatch } = this.#texts;
    const { isDown, maySwitch, isWatching } = (this.#state = state);
    this.button.hidden = !maySwitch;
    this.button.title = isDown ? pensOwner : '';
    this.button.setAttribute('aria-pressed', `${isDown}`);
    const remark = this.#hasOld && !isDown ? `${pensDown}: ${pensEnded}` : this.#remark;
    setText(this.notice, isWatching ? `${pensDown}: ${pensWatch}` : remark);
  }

  get #hasOld() {
    return this.#state.maySwitch && this.#old?.areDown();
  }

  #dismiss() {
    if (this.#hasOld) this.#old.end();
    this.#remark = '';
    this.show();
  }

  /** @param {(isDown: boolean) => Promise<unknown>} change */
  async #switch(change) {
    const { pensDown, pensOwner, notSaved } = this.#texts;
    const isDown = !this.#state.isDown;
    // A request that is being repeated could overtake the next one.
    const turn = (this.#lastChange = this.#lastChange
      .then(() => change(isDown))
      .then(
        () => (isDown ? pensOwner : ''),
        (error) => `${pensDown}: ${notSaved} (${error.message})`,
      ));
    this.#remark = await turn;
    this.show();
  }
}
