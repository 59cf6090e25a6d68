// "Save list" and "Load list" in the start page's menu, and the advice to save it.
import { element, icon } from '../common/dom.js';
import { saveFile } from '../common/files.js';
import { count } from '../common/mark.js';
import { confirmAction } from '../common/dialog.js';
import { allEntries, changeEntries } from '../common/entries.js';

/** @typedef {typeof import('./list_file.js')} Format */

export class ListTools {
  #texts;
  #loaded;
  /** Says what is only in this browser. */
  hint = element('p', { className: 'hint' });
  /** @type {import('../common/dialog.js').MenuItem[]} */
  items;
  #result;

  /**
   * @param {HTMLElement} place For the advice.
   * @param {HTMLElement} result
   * @param {import('../common/texts.js').Texts} texts
   * @param {() => Promise<void>} loaded Shows the changed list.
   */
  constructor(place, result, texts, loaded) {
    this.#result = result;
    this.#texts = texts;
    this.#loaded = loaded;
    const input = element('input', { id: 'list-file', type: 'file', hidden: true });
    input.addEventListener('change', async () => {
      if (input.files.length > 0) await this.#run((format) => this.#load(format, input.files[0]));
      input.value = ''; // so that the same file can be chosen again
    });
    const save = () => void this.#run((format) => this.#save(format));
    this.items = [
      { label: texts.saveList, icon: icon('save'), choose: save },
      { label: texts.loadList, icon: icon('load'), choose: () => input.click() },
    ];
    const button = element(
      'button',
      { id: 'save-list', className: 'control outlined', onclick: save },
      icon('save'),
      texts.saveList,
    );
    place.append(this.hint, button, input);
  }

  /**
   * The format is loaded only when needed, because every board fetches the start page for offline use.
   *
   * @param {(format: Format) => Promise<void>} action
   */
  async #run(action) {
    /** @param {string} text @returns {(error: Error) => void} */
    const failWith = (text) => (error) => this.#say(`${text} (${error.message})`, true);
    await import('./list_file.js').then(action, failWith(this.#texts.partMissing)).catch(failWith(this.#texts.noList));
  }

  /** @param {Format} format */
  async #save({ writeList }) {
    const { saveList: action, listKeys } = this.#texts;
    const text = this.hint.textContent;
    const file = writeList(await allEntries()); // before the click, after which Safari allows a download only briefly
    if (await confirmAction(this.#texts, { action, text, warnings: [listKeys], tone: 'primary' }))
      saveFile(file, `inkmesh-list-${new Date().toISOString().slice(0, 10)}.json`);
  }

  /** @param {Format} format @param {File} file */
  async #load({ hasOtherKey, merged, readList }, file) {
    const texts = this.#texts;
    const entries = await readList(file).catch((error) => this.#say(`${texts.listBad} (${error.message})`, true));
    if (!entries) return;
    let [added, conflicts] = [0, 0];
    await changeEntries(entries, (kept, entry) => {
      if (!kept) added += 1;
      if (hasOtherKey(kept, entry)) conflicts += 1;
      return merged(kept, entry);
    });
    await this.#loaded();
    const skipped = conflicts > 0 ? ` ${count(texts.listOtherKey, conflicts)}` : '';
    this.#say(count(texts.listLoaded, added) + skipped, conflicts > 0);
  }

  /** @param {string} text @param {boolean} isWarning */
  #say(text, isWarning) {
    this.#result.textContent = text;
    this.#result.classList.toggle('warning', isWarning);
    this.#result.scrollIntoView({ block: 'nearest' });
  }
}
