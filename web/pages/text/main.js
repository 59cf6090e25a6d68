// A text that people write together: Tiptap on Yjs, with the clients from npm. docs/apps/yjs.md shows the same in a few lines.
import { HocuspocusProvider } from '@hocuspocus/provider';
import { Editor } from '@tiptap/core';
import Collaboration from '@tiptap/extension-collaboration';
import CollaborationCaret from '@tiptap/extension-collaboration-caret';
import StarterKit from '@tiptap/starter-kit';
import * as Y from 'yjs';
import { linkTo } from '../list/links.js';
import { addressWithoutToken, homeAddress, pageAddress, showAddress } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { Credential } from '../common/credential.js';
import { Frame } from '../frame/frame.js';
import { oldPensOfText } from '../frame/old_pens.js';
import { identityOf } from '../common/identity.js';
import { Popup } from '../common/popup.js';
import { confirmUser, findUser, socketOf } from '../common/proxy_user.js';
import { Reachable } from '../common/reachable.js';
import { language, loadTexts } from '../common/texts.js';
import { cleanTitle } from '../common/title.js';
import { lastView, setLastView } from '../common/views.js';
import { watchBlocked } from './blocked.js';
import { keepUnseenWords } from './deleted_notice.js';
import { OWN_DIRECTION, caretOf } from './direction.js';
import { download, fileOf, fileOfUpdates } from './download.js';
import { offerHistory } from './history.js';
import { showNodes } from './nodes.js';
import { OtherCopies, databaseOf, holdCopy } from './other_copies.js';
import { showPeople } from './people.js';
import { Room } from './room.js';
import { Route } from './route.js';
import { openCopy, watchSaving } from './saving.js';

const PREVIEW_LENGTH = 2_000;
const CHANGED_AT_MS = 60_000; // how exact the time of the last change is
/** In milliseconds. Another node usually takes over at the first attempt. */
const RECONNECT = { delay: 100, minDelay: 50, maxDelay: 4_000 };

const query = new URLSearchParams(location.search);
const room = query.get('room')?.trim() || 'demo';
const credential = new Credential('text', room);
const stay = query.has('stay');
addEventListener('hashchange', () => location.reload()); // another token

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

const texts = { ...(await loadTexts()), goOn: language === 'en' ? 'You can go on writing.' : '' };
const route = new Route(homeAddress(), stay);
/** @type {import('../common/entries.js').Place} */
const place = { kind: 'text', name: room, token: credential.listed, stay };
const links = new Reachable(() => route.socket);
const frame = new Frame(texts, place, credential, (token) => links.link(linkTo({ ...place, token })));
document.body.prepend(frame.header.element);
const proxyUser = credential.token ? undefined : await findUser(route.url);
const identity = proxyUser ? identityOf({ owner: proxyUser }) : credential.identity;
const Socket = proxyUser ? socketOf(proxyUser) : WebSocket;
route.learnedAuth = (hasAuth) => {
  frame.links.areTokensIgnored = !hasAuth;
  // The copy is nobody's, so it is synced before the answer. The first user takes it over.
  if (hasAuth && !credential.token && !proxyUser) void confirmUser(route.url, undefined);
};

// ---- the document ---------------------------------------------------------------------------------------------------

const doc = new Y.Doc();
const database = databaseOf(room, identity);
holdCopy(database);
const [copy, before] = await Promise.all([openCopy(database, doc), atMost(3_000, frame.visit.before)]);
const otherCopies = new OtherCopies(room, identity, frame.visit, copy);
const warnOfCopies = (/** @type {Error} */ error) => console.warn('inkmesh: other copies of the text stay:', error);
const hasAdoptedEdits = await atMost(3_000, otherCopies.adoptShared(proxyUser !== undefined).catch(warnOfCopies));
/** The provider awaits it before each sync, which may delete the blocks in which a closed tab has written. */
const token = async () => {
  await copy?.fetchUnsaved();
  return typeof credential.token === 'function' ? credential.token() : credential.token;
};
const socketOptions = { ...RECONNECT, WebSocketPolyfill: Socket };
const provider = new HocuspocusProvider({ url: route.url, name: room, document: doc, token, ...socketOptions });
const status = new Room(provider);
keepUnseenWords(texts, provider, copy);
route.follow(provider);
watchBlocked(provider, (isBlocked) => frame.showBlocked(isBlocked));
frame.on('reconnect', () => provider.connect());
frame.on('disconnect', () => provider.disconnect());

const editor = new Editor({
  element: $('text'),
  injectCSS: false, // the page's policy forbids it
  editorProps: {
    attributes: { class: 'prose', role: 'textbox', 'aria-multiline': 'true', 'aria-label': texts.text, dir: 'auto' },
  },
  extensions: [
    StarterKit.configure({ undoRedo: false, ...OWN_DIRECTION }), // Yjs undoes only this person's changes
    Collaboration.configure({ document: doc }),
    CollaborationCaret.configure({ provider, user: frame.look, render: caretOf }),
  ],
});

// Unsaved edits cannot be taken out of the text around them.
frame.gate.rescue = () => (editor.isEmpty ? undefined : { blob: fileOf(editor, frame, 'md'), extension: 'md' });

let isOpen = false;
/** Puts the cursor into an empty text, and scrolls any other to where the person left it. */
function showOpened() {
  isOpen = true;
  if (editor.isEmpty && editor.isEditable && document.activeElement === document.body) editor.view.focus();
  if (scrollY === 0) scrollTo(0, lastView(place)?.y ?? 0);
  const keep = () => setLastView(place, scrollY > 0 ? { x: 0, y: scrollY, scale: 1 } : undefined);
  addEventListener('pagehide', keep);
  document.addEventListener('visibilitychange', keep);
}

const noteUnsaved = (/** @type {boolean} */ hasEdits) => frame.visit.noteUnsaved(database, hasEdits);
// A refused edit would be sent again at each visit, and all later ones depend on it.
$('discard').textContent = texts.discard;
$('discard').addEventListener('click', async () => {
  await copy?.clearData();
  noteUnsaved(false);
  await frame.visit.flush();
  location.reload();
});
frame.offerKept(async () =>
  (await otherCopies.tidy()).map((stored) => ({
    add: () => otherCopies.add(stored),
    discard: () => otherCopies.discard(stored),
    rescue: () => ({ blob: fileOfUpdates(editor, stored.updates), extension: 'md' }),
  })),
);
// A link that was taken back leaves no saved copy, and a page for viewing asks nothing.
provider.on('authenticationFailed', () => otherCopies.tidy().catch(warnOfCopies));
provider.on('synced', () => provider.authorizedScope === 'readonly' && otherCopies.tidy().catch(warnOfCopies));
const isUnsaved = hasAdoptedEdits || before?.unsaved?.[database] === true;
let mayWrite = true;
function showEditable() {
  const isEditable = mayWrite && !frame.isWatching;
  if (editor.isEditable !== isEditable) editor.setEditable(isEditable);
  $('formats').hidden = !isEditable;
}
frame.on('watching', showEditable);
/** @type {import('../common/mark.js').PageState} */
let saving;
const showState = () => frame.showState({ ...saving, isIncomplete: provider.synced && !status.complete });
status.on('state', showState);
watchSaving(provider, { copy, isUnsaved, isGuest: credential.listed !== undefined, noteUnsaved }, (state) => {
  saving = state;
  showState();
  $('discard').hidden = state.error === undefined;
  mayWrite = !state.readOnly && state.connection !== 'refused' && state.connection !== 'deleted';
  showEditable();
  if (!isOpen && state.connection !== 'opening') showOpened();
});

// ---- the header, and the entry on the start page --------------------------------------------------------------------

const facts = doc.getMap('inkmesh');
const showTitle = () => frame.showTitle(cleanTitle(facts.get('title')), provider.synced);
facts.observe(showTitle);
provider.on('synced', showTitle);
showTitle();
frame.on('rename', (title) => facts.set('title', title));
frame.on('look', (look) => editor.commands.updateUser(look));
frame.on('done', () => editor.commands.focus());

frame.followPens(status, oldPensOfText(facts));

showPeople(frame, provider, status);
offerHistory(texts, { frame, editor, provider, facts, room: status });

// Updates of Yjs have no time, so writers note it in the document.
doc.on('update', (_, origin, __, { beforeState, afterState }) => {
  const [now, noted] = [Date.now(), Number(facts.get('changedAt')) || 0];
  const isOwn = origin !== provider && origin !== copy;
  // A full text takes deletions, but would refuse the note, and all edits after it.
  const hasAdded = afterState.get(doc.clientID) !== beforeState.get(doc.clientID);
  if (isOwn && hasAdded && Math.abs(now - noted) > CHANGED_AT_MS) queueMicrotask(() => facts.set('changedAt', now));
  frame.visit.changed(isOwn ? now : Math.min(noted, now));
});
frame.visit.preview = () => {
  const content = editor.state.doc;
  return { words: content.textBetween(0, Math.min(content.content.size, PREVIEW_LENGTH), ' ') };
};

// ---- the tools ------------------------------------------------------------------------------------------------------

/** @type {Record<string, () => void>} */
const formats = {
  bold: () => editor.chain().focus().toggleBold().run(),
  italic: () => editor.chain().focus().toggleItalic().run(),
  heading: () => editor.chain().focus().toggleHeading({ level: 2 }).run(),
  bulletList: () => editor.chain().focus().toggleBulletList().run(),
  undo: () => editor.chain().focus().undo().run(),
  redo: () => editor.chain().focus().redo().run(),
};
const tools = [...$('formats').querySelectorAll('button')];
const toolNames = [...texts.formats, texts.undo, texts.redo];
$('tools').setAttribute('aria-label', texts.tools);
for (const [i, tool] of tools.entries()) {
  tool.setAttribute('aria-label', toolNames[i]);
  tool.title = `${toolNames[i]} (${tool.dataset.keys})`;
  tool.addEventListener('pointerdown', (event) => event.preventDefault()); // the selection stays
  tool.addEventListener('click', formats[tool.dataset.format ?? '']);
}
editor.on('transaction', () => {
  for (const tool of tools)
    if (tool.hasAttribute('aria-pressed'))
      tool.setAttribute('aria-pressed', `${editor.isActive(tool.dataset.format ?? '')}`);
});

$('download').title = texts.download;
for (const id of ['download', 'files']) $(id).setAttribute('aria-label', texts.download);
const files = new Popup($('download'), $('files'));
for (const button of $('files').querySelectorAll('button')) {
  button.addEventListener('click', () => {
    files.close();
    download(editor, frame, button.value);
  });
}

// Browsers print the page's address on each sheet.
addEventListener('beforeprint', () => {
  const { href } = pageAddress();
  showAddress(addressWithoutToken());
  addEventListener('afterprint', () => showAddress(href), { once: true });
});

void showNodes($('nodes'), () => route.node);

/** For browser tests. */
Object.assign(globalThis, { inkmesh: { doc, editor, provider, proxyUser } });
