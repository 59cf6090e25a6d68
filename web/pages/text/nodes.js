import { findControls } from '../common/node_controls.js';

const REFRESH_MS = 1_000; // other pages have such buttons, too

/**
 * Buttons that kill and start the nodes of `inkmesh dev`: writing goes on. Other clusters have none.
 *
 * @param {HTMLElement} place
 * @param {() => string | undefined} connected The id of the node to which this page is connected.
 */
export async function showNodes(place, connected) {
  /** @param {Error} error */
  const warn = (error) => console.warn('inkmesh: the buttons for nodes do not work:', error.message);
  const controls = await findControls().catch(warn);
  if (!controls) return;
  /** @param {string} id */
  const isRunning = (id) => controls.nodes.some((/** @type {any} */ node) => node.id === id && node.running);
  /** @type {HTMLButtonElement[]} */
  const buttons = controls.nodes.map(({ id }) => {
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'control';
    button.value = id;
    button.addEventListener('click', () => {
      controls.act(id, isRunning(id) ? 'kill' : 'start').then(show, warn);
    });
    return button;
  });
  function show() {
    for (const button of buttons) {
      const id = button.value;
      button.textContent = `${isRunning(id) ? 'Kill' : 'Start'} ${id}`;
      button.dataset.running = `${isRunning(id)}`;
      button.setAttribute('aria-current', `${id === connected()}`);
      button.title = id === connected() ? 'This page is connected to it' : '';
    }
  }
  show();
  place.append(...buttons);
  place.hidden = false;
  setInterval(() => {
    if (!document.hidden) controls.refresh().then(show, warn);
  }, REFRESH_MS);
}
