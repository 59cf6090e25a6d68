// A text that people write together: Tiptap on Yjs, with the clients from npm. docs/apps/yjs.md shows the same in a few lines.
import { Editor } from '@tiptap/core';
import Collaboration from '@tiptap/extension-collaboration';
import CollaborationCaret from '@tiptap/extension-collaboration-caret';
import StarterKit from '@tiptap/starter-kit';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';
import { cleanName, newLook, ownLook } from '../common/look.js';
import { remember } from '../common/memory.js';
import { readToken } from '../common/token.js';
import { showNodes } from './nodes.js';
import { Route } from './route.js';

const query = new URLSearchParams(location.search);
const room = query.get('room')?.trim() || 'demo';
const token = readToken(location.hash);
const look = ownLook();

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

// ---- the document ---------------------------------------------------------------------------------------------------

const doc = new Y.Doc();
const route = new Route(location.href, query.has('stay'));
const provider = new WebsocketProvider(route.url, encodeURIComponent(room), doc, {
  params: token === undefined ? {} : { token },
  disableBc: true, // windows of one browser show what the nodes do
});
route.follow(provider);

const editor = new Editor({
  element: $('text'),
  injectCSS: false, // the page's policy forbids it
  editorProps: { attributes: { 'aria-label': 'Text', dir: 'auto' } },
  extensions: [
    StarterKit.configure({ undoRedo: false }), // Yjs undoes only this person's changes
    Collaboration.configure({ document: doc }),
    CollaborationCaret.configure({ provider, user: look }),
  ],
});

// ---- the page -------------------------------------------------------------------------------------------------------

document.title = `${room} – inkmesh`;
$('room').textContent = room;
/** @type {HTMLAnchorElement} */ ($('board')).href = `./?${new URLSearchParams({ board: room })}${location.hash}`;

provider.on('status', ({ status }) => {
  $('status').textContent = status === 'connected' ? `Connected to ${route.node ?? 'a node'}` : 'Connecting…';
});
provider.on('closed', ({ reason }) => {
  $('status').textContent = `Not connected: ${reason}`;
  editor.setEditable(false);
});
route.onNode = (node) => {
  if (provider.wsconnected) $('status').textContent = `Connected to ${node}`;
};

function showPeople() {
  const others = [...provider.awareness.getStates()].filter(([client]) => client !== doc.clientID);
  const people = others.flatMap(([, { user }]) => (user ? [user] : []));
  $('people').replaceChildren(
    ...people.map(({ name, color }) => {
      const person = document.createElement('li');
      person.textContent = name;
      person.style.color = color;
      return person;
    }),
  );
}
provider.awareness.on('change', showPeople);

const name = /** @type {HTMLInputElement} */ ($('name'));
name.value = look.name;
name.addEventListener('change', () => {
  look.name = cleanName(name.value) || newLook().name;
  name.value = look.name;
  remember('look', look);
  editor.commands.updateUser({ ...look });
});

/** @type {Record<string, () => void>} */
const formats = {
  bold: () => editor.chain().focus().toggleBold().run(),
  italic: () => editor.chain().focus().toggleItalic().run(),
  heading: () => editor.chain().focus().toggleHeading({ level: 2 }).run(),
  bulletList: () => editor.chain().focus().toggleBulletList().run(),
  undo: () => editor.chain().focus().undo().run(),
  redo: () => editor.chain().focus().redo().run(),
};
const tools = /** @type {NodeListOf<HTMLButtonElement>} */ (document.querySelectorAll('#tools button'));
for (const tool of tools) {
  tool.addEventListener('pointerdown', (event) => event.preventDefault()); // the selection stays
  tool.addEventListener('click', formats[tool.dataset.format ?? '']);
}
editor.on('transaction', () => {
  for (const tool of tools) tool.setAttribute('aria-pressed', `${editor.isActive(tool.dataset.format ?? '')}`);
});

void showNodes($('nodes'), () => route.node);

/** For browser tests. */
Object.assign(globalThis, { inkmesh: { doc, editor, provider } });
