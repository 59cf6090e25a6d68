// The dialog "Make room", for the owner of a full board or pad.
import { confirmAction, withProgress, withRetries } from '../common/dialog.js';
import { element } from '../common/dom.js';
import { sizeInWords } from '../common/full_words.js';
import { publicIdOf } from '../common/session.js';
import { language } from '../common/texts.js';
import { readClaims } from '../common/token.js';
import { personLabel } from '../common/person_label.js';
import { Remover } from './remover.js';
import { planRoom } from './room.js';

/** @typedef {import('./room.js').Plan} Plan */

/**
 * Asks what to remove, and removes it.
 *
 * @param {import('../common/texts.js').Texts} texts
 * @param {ConstructorParameters<typeof Remover>[0]} drawing
 * @returns {Promise<boolean>} Whether something was removed.
 */
export async function makeRoom(texts, drawing) {
  const attempt = async () => {
    const remover = new Remover(drawing);
    const sizes = await withProgress(texts, texts.makeRoom, async ({ signal }) => {
      // The list comes first: a file that is newer than the history would seem unused.
      const listed = await remover.listFiles(signal);
      await remover.read(signal);
      return listed;
    });
    const self = {
      unsaved: drawing.unsaved(),
      user: publicIdOf(readClaims(await drawing.token()).sub),
      now: Date.now() * 1_000,
    };
    const plan = await choose(texts, planRoom(remover.timeline, sizes, self));
    if (plan) await withProgress(texts, texts.makeRoom, (progress) => remover.carryOut(plan, progress));
    return plan;
  };
  return Boolean(await withRetries(texts, texts.makeRoom, attempt));
}

/**
 * @param {import('../common/texts.js').Texts} texts
 * @param {Plan[]} plans
 * @returns {Promise<Plan | undefined>}
 */
async function choose(texts, plans) {
  let [chosen] = plans;
  const labels = {
    unused: texts.roomUnused,
    erased: texts.roomErased,
    person: texts.roomPerson,
    guests: texts.roomGuests,
  };
  const hint = element('p', { className: 'warning', role: 'status' });
  /** @param {Plan} plan */
  const rowOf = (plan) => {
    const onchange = () => {
      chosen = plan;
      hint.textContent = plan.kind === 'person' || plan.kind === 'guests' ? texts.roomRestore : '';
    };
    const [before, after] = labels[plan.kind].split('{n}');
    const name = after === undefined ? [] : [personLabel(plan, texts), after];
    return element(
      'label',
      {},
      element('input', { type: 'radio', name: 'plan', checked: plan === chosen, onchange }),
      element('span', {}, before, ...name),
      element('small', { dir: 'ltr' }, sizeInWords(plan.bytes, language)),
    );
  };
  const field = element('div', { className: 'plans', role: 'radiogroup', ariaLabel: texts.makeRoom });
  field.append(...plans.map(rowOf), hint);
  const question = { action: texts.removeForGood, heading: texts.makeRoom, text: texts.roomQuestion, warnings: [] };
  return (await confirmAction(texts, { ...question, tone: 'danger' }, field)) ? chosen : undefined;
}
