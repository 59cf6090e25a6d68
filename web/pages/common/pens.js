// Whether the pens of a board or pad are down. web/README.md describes the stroke.
import { DrawingSetting } from './drawing_setting.js';

/** @typedef {import('./drawing_setting.js').Stroke} Stroke */

/** Like a title, it has an empty `gone`. @param {Stroke} stroke */
const isPens = ({ data }) => (data?.pens === 'down' || data?.pens === 'up') && Array.isArray(data.gone);

/**
 * Any writer can store such a stroke, so one with a `user` outranks all that have none.
 *
 * @param {readonly Stroke[]} strokes In painting order.
 * @param {boolean} hasOwner Then strokes without a `user` never count.
 * @returns {'down' | 'up' | undefined} Undefined if no stroke counts.
 */
export function pensIn(strokes, hasOwner) {
  const all = strokes.filter(isPens);
  return (all.findLast(({ user }) => user) ?? (hasOwner ? undefined : all.at(-1)))?.data.pens;
}

/**
 * Reports the state of a drawing's pens now and after each change.
 *
 * @param {import('../../packages/client/editor.js').Editor} drawing
 * @param {object} page
 * @param {boolean} page.hasOwner
 * @param {() => boolean} page.maySwitch
 * @param {(isDown: boolean) => void} page.show
 * @returns {(isDown: boolean) => void} Switches them.
 */
export function followPens(drawing, { hasOwner, maySwitch, show }) {
  const { subscription } = drawing;
  const setting = new DrawingSetting(drawing, isPens);
  const publish = (/** @type {boolean} */ isDown) => setting.publish({ pens: isDown ? 'down' : 'up', gone: [] });
  /** Only a stroke that says "up" ends it. An erased stroke does not, because any writer can erase. */
  let isStoredDown = false;
  let mayRestore = false;
  const update = () => {
    const stored = pensIn(setting.stored, hasOwner);
    if (stored) [isStoredDown, mayRestore] = [stored === 'down', stored === 'down'];
    // Guests who join later need the stroke. There is one attempt, because nodes may refuse it.
    const isCurrent = subscription.state === 'live' && subscription.complete;
    if (!stored && mayRestore && isCurrent && !setting.pending && maySwitch()) {
      mayRestore = false;
      publish(true);
    }
    const { pending } = setting;
    show(pending ? pending.data.pens === 'down' : isStoredDown);
  };
  setting.watch(update);
  return (isDown) => {
    publish(isDown);
    update();
  };
}
