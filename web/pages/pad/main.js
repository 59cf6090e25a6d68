// The handwriting pad: a small, complete application of the client library. Read this file first, then ink.js and hand.js.
import { open } from '../../packages/client/inkmesh.js';
import { addressOf, homeAddress, pageAddress, readAddress, showAddress } from '../common/address.js';
import { Credential } from '../common/credential.js';
import { iconButton } from '../common/dom.js';
import { Frame } from '../frame/frame.js';
import { say } from '../common/notices.js';
import { Reachable } from '../common/reachable.js';
import { language, loadTexts } from '../common/texts.js';
import { mayWriteWithoutToken } from '../../packages/excalidraw/rights.js';
import { installActions } from './actions.js';
import { Gone } from './gone.js';
import { Hand } from './hand.js';
import { installHook } from './hook.js';
import { placeOf, readInk, restored } from '../common/ink.js';
import { drawWithKeys } from './keyboard.js';
import { Live } from './live.js';
import { People } from './people.js';
import { Picture } from './picture.js';
import { Pointers } from './pointers.js';
import { previewOf } from './preview.js';
import { rescueLines } from './rescue.js';
import { Status } from './status.js';
import { Tools } from './tools.js';
import { View } from './view.js';
import { installPaperMenu } from './whole_picture.js';

/** In place of the history's words for shapes. */
const LINES = {
  countNew: ['1 line added', '{n} lines added'],
  countDeleted: ['1 line deleted', '{n} lines deleted'],
};

const $ = (id) => document.getElementById(id);

/**
 * Opens a drawing. Its strokes get a `key`, and an `ink` unless their data is invalid.
 *
 * @param {string} channel
 * @param {Parameters<typeof open>[1]} options
 * @param {() => string} author The person's name as others see it.
 */
async function openDrawing(channel, options, author) {
  let drawing;
  const gone = new Gone();
  const prepare = (stroke) => {
    const isOwn = stroke.client === undefined || stroke.client === drawing?.client.client;
    stroke.key = `${isOwn ? '' : stroke.client} ${stroke.op}`;
    stroke.ink = gone.has(stroke) ? undefined : readInk(stroke.data);
    const place = placeOf(stroke.data);
    if (place?.ts < stroke.ts) stroke.place = place; // nobody can paint over later strokes
  };
  const restore = (stroke) => gone.visible({ ...restored(stroke), by: author() });
  drawing = await open(channel, { ...options, prepare, restore });
  return { drawing, gone, prepare, restore };
}

/** The browser would show a dropped file in place of the pad. @param {() => void} explain */
function refuseFiles(explain) {
  const refuse = (/** @type {DragEvent} */ event) => {
    if (!event.dataTransfer?.types.includes('Files')) return;
    event.preventDefault();
    if (event.type === 'drop') explain();
  };
  for (const type of ['dragover', 'drop']) addEventListener(type, refuse);
}

async function start() {
  const { board, channel, stay } = readAddress(location.search);
  const credential = new Credential('pad', board);
  const { token, claims } = credential;
  showAddress(addressOf(pageAddress().href, board, credential.link));
  addEventListener('hashchange', () => location.reload()); // another token

  const texts = await loadTexts();
  const home = homeAddress();
  let client;
  const links = new Reachable(() => client?.state.node && client.state.url);
  const linkWith = (shared) => addressOf(links.link(pageAddress().href), board, shared);
  const pad = { kind: 'pad', name: board, token: credential.listed, stay };
  const frame = new Frame(texts, pad, credential, linkWith);
  document.querySelector('main').after(frame.header.element);
  const options = {
    discover: home,
    stay,
    token,
    user: credential.storageUser,
    _owner: credential.clientOwner,
    ...frame.look,
  };
  const author = () => claims.name ?? frame.look.name;
  const { drawing, gone, prepare, restore } = await openDrawing(channel, options, author);
  ({ client } = drawing);

  const readOnly = token !== undefined && !credential.allows(['write', 'admin']);
  const boardLink = Object.assign($('other-page'), { href: addressOf(home + location.search, board, credential.link) });
  boardLink.textContent = texts.board;
  boardLink.before(`${texts.hasShapes} `);
  boardLink.after(iconButton('close', texts.close));
  const status = new Status($('elsewhere'), drawing, frame, readOnly);
  gone.watch(drawing, async () => {
    if (!frame.links.access) await frame.links.learn();
    const { hasNoAuth, isEverybodyAdmin } = frame.links;
    return status.mayDraw && (credential.allows(['admin']) || (token ? hasNoAuth : isEverybodyAdmin));
  });
  const view = new View();
  const tools = new Tools($('tools'));
  const hand = new Hand(drawing, view, () => (status.mayDraw ? tools.chosen : undefined), author);
  const live = new Live(drawing, hand);
  const picture = new Picture($('picture'), view, drawing, () => [...live.lines, hand.ink ?? []].flat());
  for (const source of [live, hand]) source.on('changed', () => picture.repaint());
  new Pointers($('stage'), hand, view, (place) => status.mayDraw && live.pointAt(place));
  drawWithKeys($('stage'), $('cross'), hand, view);
  const people = new People($('pointers'), drawing, live, view, texts);
  installActions({ drawing, hand, view, tools, status, pad, texts });

  frame.gate.rescue = (changes) => rescueLines(changes?.data ?? frame.unsaved());
  frame.follow(drawing);
  frame.visit.preview = () => previewOf(drawing);
  frame.on('watching', () => hand.end());
  frame.on('look', (look) => drawing.client.rename(look));
  frame.on('done', () => $('stage').focus({ focusVisible: false }));
  frame.on('goTo', (person) => people.goTo(person));
  const showHistory = async () => {
    const { openHistory } = await import('./history.js');
    const inWords = { texts: language === 'en' ? { ...texts, ...LINES } : texts, language };
    const { client, subscription } = drawing;
    const { title, unsaved, makeRoom } = frame;
    openHistory(
      {
        client,
        channel,
        subscription,
        credential,
        title,
        unsaved,
        makeRoom,
        frame,
        ...inWords,
        readOnly: !status.mayDraw,
      },
      { drawing, view, prepare, restore },
    );
  };
  const historyButton = iconButton('history', texts.history, { onclick: showHistory, hidden: frame.isReadOnly });
  frame.header.actions.append(historyButton);
  frame.on('readOnly', (isReadOnly) => (historyButton.hidden = isReadOnly));
  // Only nodes know whether a proxy adds a token.
  const askRight = async () => {
    if (!token && frame.links.access?.anonymous === 'read' && !(await mayWriteWithoutToken(`${home}ws`, channel)))
      status.forbidDrawing();
  };
  frame.on('access', askRight);
  void askRight();
  installPaperMenu({ drawing, frame, texts, say });
  refuseFiles(() => say(texts.padNoFiles));
  installHook({ drawing, picture, live, view });
}

start().catch((error) => {
  console.error('inkmesh:', error);
  $('notice').textContent = `This page could not start: ${error.message}`;
});
