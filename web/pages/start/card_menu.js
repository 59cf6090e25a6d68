// The menu of a card, and what its items do.
import { FROZEN } from '../../packages/client/errors.js';
import { belongsTo } from '../common/address.js';
import { callNodes } from '../common/calls.js';
import { icon } from '../common/dom.js';
import { readToken } from '../common/token.js';
import { headingOf } from '../list/heading.js';
import { askTitle, confirmAction, openMenu, withProgress } from '../common/dialog.js';
import { duplicateEntry, editorOf } from '../list/duplicate.js';
import {
  allEntries,
  changeEntries,
  changeEntry,
  currentUser,
  entryOf,
  noteDeleted,
  placesOfDrawing,
  withPin,
  withTitle,
} from '../common/entries.js';
import { forgetDrawing } from '../list/forget.js';
import { ownIcon } from '../common/icons.js';
import { isSharedLink, pathOf } from '../list/links.js';
import { findUnsaved, removeCopies } from '../list/local_copies.js';

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 *
 * @typedef {object} Card
 * @property {Entry} entry
 * @property {string} [user] Whose entries have it. Undefined in the list of the cluster.
 * @property {(entry?: Entry) => void} [changed] It has another title, or was deleted.
 */

/** The page shows the entries of the person, and those of people who were not signed in. */
const shownUsers = () => [...new Set([currentUser(), ''])];

export class CardMenu {
  #texts;
  #rights;
  #page;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {import('../list/rights.js').Rights} rights
   * @param {{say: (text: string) => void, refresh: () => Promise<void>}} page
   */
  constructor(texts, rights, page) {
    this.#texts = texts;
    this.#rights = rights;
    this.#page = page;
  }

  /** @param {HTMLElement} button @param {Card} card */
  open(button, card) {
    const { entry } = card;
    const note = entry.kind === 'encrypted' && !entry.key ? this.#texts.keyElsewhereHint : undefined;
    const setItems = openMenu(button, headingOf(entry, this.#texts), note);
    const known = this.#itemsOf(card);
    setItems(known);
    if (this.#rights.allows(entry, 'admin')) return;
    void this.#rights.askAnonymous(entry).then((anonymous) => {
      const all = this.#itemsOf(card, anonymous);
      if (all.length > known.length) setItems(all);
    });
  }

  /** @param {Card} card @param {string} [anonymous] @returns {import('../common/dialog.js').MenuItem[]} */
  #itemsOf(card, anonymous) {
    const { entry, user } = card;
    const texts = this.#texts;
    const allows = (/** @type {import('../list/rights.js').Right} */ right) =>
      this.#rights.allows(entry, right, anonymous);
    const isReadable = entry.kind !== 'encrypted' || Boolean(entry.key && isSecureContext);
    /** @param {string} label @param {Element} picture @param {() => Promise<unknown>} action @param {string} [failure] */
    const item = (label, picture, action, failure = texts.actionFailed) => ({
      label,
      icon: picture,
      choose: () => void this.#run(card, action, failure),
    });
    const mayDuplicate = isReadable && allows('read') && this.#rights.newPlace(entry.kind).isAllowed;
    const duplicate = () => duplicateEntry(texts, this.#rights, entry, user);
    return [
      isReadable && allows('write') && item(texts.rename, icon('pad'), () => this.#rename(card)),
      mayDuplicate && item(texts.duplicate, icon('copy'), duplicate, texts.duplicateFailed),
      user !== undefined && item(entry.isPinned ? texts.unpin : texts.pin, icon('pin'), () => this.#pin(card)),
      user !== undefined && !belongsTo(entry, user) && item(texts.forget, icon('close'), () => this.#forget(card)),
      allows('admin') && { ...item(texts.delete, ownIcon('delete'), () => this.#delete(card)), isDanger: true },
    ].filter(Boolean);
  }

  /** @param {Card} card @param {() => Promise<unknown>} action @param {string} failure */
  async #run(card, action, failure) {
    const { say, refresh } = this.#page;
    say('');
    try {
      await action().catch(async (error) => {
        if (error.code !== 'deleted') throw error;
        say(this.#texts.deletedDetail);
        await this.#removeDeleted(card);
      });
    } catch (error) {
      if (error.problem === FROZEN) say(this.#texts.pensWatch);
      else if (error.name !== 'AbortError') say(`${failure} (${error.message})`);
    }
    await refresh();
  }

  /** @param {Entry} entry @param {import('../list/rights.js').Right} right */
  async #withToken(entry, right) {
    return { ...entry, token: await this.#rights.tokenFor(entry, right) };
  }

  /** @param {Card} card */
  async #rename({ entry, changed }) {
    const texts = this.#texts;
    const title = await askTitle(texts, { action: texts.rename, warnings: [] }, entry.title ?? '');
    if (title === undefined) return;
    await withProgress(texts, texts.rename, async (progress) =>
      (await editorOf(entry)).rename(await this.#withToken(entry, 'write'), title, progress),
    );
    changed?.({ ...entry, title });
    for (const user of shownUsers())
      await changeEntries(placesOfDrawing(entry), (now) => now && withTitle(now, title), user);
  }

  /** @param {Card} card */
  #pin({ entry, user }) {
    return changeEntry(entry, (now) => now && withPin(now, !entry.isPinned), user);
  }

  /** @param {Card} card */
  async #forget({ entry, user }) {
    const texts = this.#texts;
    const now = await entryOf(entry, user);
    if (!now) return;
    const isListed = Boolean(user && now.linkedAt) && isSharedLink(now.token);
    const losesKey = now.key || (isListed && now.kind === 'encrypted'); // maybe on another device
    const warnings = [(await findUnsaved())(now) && texts.forgetUnsaved, losesKey && texts.forgetKey].filter(Boolean);
    const text = isListed ? texts.forgetEverywhere : texts.forgetQuestion;
    const question = { action: texts.forget, subject: headingOf(now, texts), text, warnings };
    if (!(await confirmAction(texts, { ...question, tone: 'danger' }))) return;
    await forgetDrawing(now);
    // The way here has put the token into this page's address.
    const isLastUse = now.token && !(await allEntries(user)).some(({ token }) => token === now.token);
    if (isLastUse && readToken(location.hash) === now.token) location.replace('#');
  }

  /** @param {Card} card */
  async #delete(card) {
    const { entry } = card;
    const texts = this.#texts;
    const both = placesOfDrawing(entry).length > 1 ? [texts.deleteBoth] : [];
    const text = [texts.deleteQuestion, ...both, texts.copiesStay, texts.titleStays].join(' ');
    const question = { action: texts.delete, subject: headingOf(entry, texts), text, warnings: [] };
    if (!(await confirmAction(texts, { ...question, tone: 'danger' }))) return;
    await callNodes('DELETE', pathOf(entry), { token: await this.#rights.tokenFor(entry, 'admin') });
    await this.#removeDeleted(card);
  }

  /** @param {Card} card */
  async #removeDeleted({ entry, changed }) {
    changed?.();
    await removeCopies(placesOfDrawing(entry).map((place) => ({ ...entry, ...place })));
    for (const user of shownUsers()) await noteDeleted(entry, user);
  }
}
