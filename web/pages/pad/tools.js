import { recall, remember } from '../common/memory.js';
import { onDarkPaper } from '../common/dark_ink.js';

/** The radio buttons for the tool, the colour and the width. The last two are kept for the next visit. */
export class Tools {
  #buttons;

  /** @param {HTMLFormElement} form */
  constructor(form) {
    this.#buttons = form.elements;
    const { tool, color, width } = this.#buttons;
    for (const {
      parentElement: { style },
      value,
    } of color) {
      style.setProperty('--ink', value);
      style.setProperty('--ink-on-dark', onDarkPaper(value));
    }
    const kept = recall('pen');
    color.value = kept.color ?? color.value;
    width.value = kept.width ?? width.value;
    // For the styles, because Firefox 115 has no :has().
    const show = () => {
      document.body.dataset.tool = tool.value;
      for (const button of [...tool, ...color, ...width])
        button.parentElement.classList.toggle('chosen', button.checked);
    };
    show();
    form.addEventListener('change', ({ target }) => {
      if (target.name === 'color') tool.value = 'pen';
      show();
      remember('pen', { color: color.value, width: width.value });
    });
    form.addEventListener('submit', (event) => event.preventDefault());
  }

  /** @returns {{eraser: boolean, color: string, width: number}} The width is in pixels of the window. */
  get chosen() {
    const { tool, color, width } = this.#buttons;
    return { eraser: tool.value === 'eraser', color: color.value, width: Number(width.value) };
  }

  /**
   * Chooses a radio button, as a click does.
   *
   * @param {'tool' | 'color' | 'width'} group
   * @param {number} position Without a button there, nothing happens.
   */
  choose(group, position) {
    this.#buttons[group][position]?.click();
  }

  /** Chooses the next finer (-1) or broader (1) pen. */
  stepWidth(by) {
    const position = [...this.#buttons.width].findIndex(({ checked }) => checked);
    this.choose('width', position + by);
  }
}
