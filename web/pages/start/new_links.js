// "New …" and "Open a file" on the start page. A phone shows only the first, and the other tools behind a button.
import { isPdf } from '../common/is_pdf.js';
import { element, icon } from '../common/dom.js';
import { ownIcon } from '../common/icons.js';
import { linkTo, linkToNew } from '../list/links.js';
import { leaveFile } from '../list/opened_file.js';
import { KINDS } from '../list/rights.js';

export class NewLinks {
  #place;
  #rights;
  #links;
  #open;
  #toggle;
  /** Once the person uses the tools, only she collapses them. */
  #isInUse = false;

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {import('../list/rights.js').Rights} rights
   * @param {(text: string) => void} say
   */
  constructor(place, texts, rights, say) {
    this.#place = place;
    this.#rights = rights;
    const words = {
      board: [texts.newBoard, texts.aboutBoard],
      pad: [texts.newPad, texts.aboutPad],
      text: [texts.newText, texts.aboutText],
      encrypted: [texts.newEncryptedBoard, texts.aboutEncrypted],
      load: [texts.openFile, texts.aboutOpenFile],
    };
    const contentOf = (/** @type {keyof typeof words} */ name) => [
      icon(name),
      element('span', {}, words[name][0]),
      element('small', {}, words[name][1]),
    ];
    const kinds = KINDS.filter((kind) => kind !== 'encrypted' || isSecureContext);
    const classOf = (/** @type {string} */ kind) => `control tile ${kind === 'board' ? 'primary' : 'outlined'}`;
    this.#links = new Map(kinds.map((kind) => [kind, element('a', { className: classOf(kind) }, ...contentOf(kind))]));

    // With `accept`, iPads would not let people choose a file whose extension they do not know.
    const input = element('input', { id: 'board-file', type: 'file', hidden: true });
    /** @param {File} file It is checked here, so that a wrong file leaves no empty board. */
    const open = async (file) => {
      say('');
      let conversion;
      if (await isPdf(file)) {
        const { convertPdf } = await import('../common/pdf/convert.js');
        conversion = await convertPdf(file, texts).catch(() => ({ images: undefined, message: texts.partMissing }));
        if (!conversion.images) return say(conversion.message ?? '');
      } else {
        const { drawingOf, libraryOf, readContent } = await import('../../packages/excalidraw/drawing_file.js');
        const content = await readContent(file);
        if (!drawingOf(content)) return say(libraryOf(content) ? texts.isLibrary : texts.notADrawing);
      }
      const board = rights.newPlace('board');
      await leaveFile({ file, conversion }, board);
      return location.assign(linkTo(board));
    };
    input.addEventListener('change', async () => {
      if (input.files.length > 0)
        await open(input.files[0]).catch((error) => say(`${texts.actionFailed} (${error.message})`));
      input.value = ''; // so that the same file can be chosen again
    });
    this.#open = element('button', { className: classOf('load'), onclick: () => input.click() }, ...contentOf('load'));

    const onclick = () => this.#expand(this.#toggle.getAttribute('aria-expanded') !== 'true');
    for (const type of ['click', 'input']) place.parentElement.addEventListener(type, () => (this.#isInUse = true));
    this.#toggle = element(
      'button',
      { id: 'expand', className: 'control outlined', onclick },
      texts.moreTools,
      ownIcon('expand'),
    );
    const [first, ...others] = this.#links.values();
    place.append(first, this.#toggle, ...others, this.#open, input);
    for (const type of ['click', 'auxclick']) place.addEventListener(type, () => setTimeout(() => this.#rename()));
  }

  /** @param {boolean} hasRoom The tools would push no boards off a phone's screen. */
  show(hasRoom) {
    this.#rename();
    if (!this.#isInUse) this.#expand(hasRoom);
  }

  /** @param {boolean} isExpanded */
  #expand(isExpanded) {
    this.#toggle.setAttribute('aria-expanded', `${isExpanded}`);
    this.#place.parentElement.classList.toggle('collapsed', !isExpanded);
  }

  /** The links get new names whenever they may have been used. */
  #rename() {
    for (const [kind, link] of this.#links) {
      const place = this.#rights.newPlace(kind);
      // Without sign-in, the editor explains what is missing, because this page could not say how to get in.
      link.hidden = !place.isAllowed && this.#rights.hasSignIn;
      if (link.hidden) link.removeAttribute('href');
      else link.href = linkToNew(place);
    }
    this.#open.hidden = !this.#rights.newPlace('board').isAllowed;
  }
}
