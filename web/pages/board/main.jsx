// The board that every node serves at `/`: Excalidraw with the hook of inkmesh-excalidraw.
import { useEffect, useReducer, useRef, useState, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { Excalidraw, WelcomeScreen } from '@excalidraw/excalidraw';
import { addressOf, homeAddress, pageAddress, readAddress, showAddress } from '../common/address.js';
import { Credential } from '../common/credential.js';
import { Frame } from '../frame/frame.js';
import { say } from '../common/notices.js';
import { Reachable } from '../common/reachable.js';
import { currentPerson } from '../common/session.js';
import { signedInMark } from '../common/signed_in_mark.js';
import { language, loadTexts } from '../common/texts.js';
import { chooseTheme, currentTheme, watchTheme } from '../common/theme.js';
import { Context } from './board_context.js';
import { Cover } from './cover.jsx';
import { EncryptedBoard, Explanation } from './encrypted_board.jsx';
import { encryption } from './encrypted_page.js';
import { drawByKeyboard } from './keyboard.js';
import { Library } from './library.js';
import { Menu } from './menu.jsx';
import { Nodes } from './nodes.jsx';
import { Notice } from './notice.jsx';
import { useOpenedFile } from './opened_file.js';
import { OwnWords } from './own_words.js';
import { useInkmesh } from '../../packages/excalidraw/index.js';
import { markPointers } from '../../packages/excalidraw/pointer_marks.js';
import { takeDrops } from './pdf/inputs.js';
import { usePensDown } from './pens_down.js';
import { previewOf } from './preview.js';
import { boardSheets } from './print/board_sheets.js';
import { installPrinting } from '../frame/paper.js';
import { rescueShapes } from './rescue.js';
import { keepView, openAtWorksheet, recallView } from './view.js';

const FONTS_MS = 3_000; // after the board has opened

const home = homeAddress();
const address = readAddress(location.search, Boolean(encryption));
const kind = encryption ? 'encrypted' : 'board';
const credential = new Credential(kind, address.board);
const pad = addressOf(`${home}pad${location.search}`, address.board, credential.link);
const linkedElement = new URLSearchParams(location.search).get('element');
showAddress(addressOf(pageAddress().href, address.board, credential.link, linkedElement));
addEventListener('hashchange', () => location.reload()); // another token or key
// Only iPhones and iPads zoom into a small text when it is edited, and only they still let people zoom with this.
if (navigator.standalone !== undefined) document.querySelector('[name=viewport]').content += ', maximum-scale=1';

/** The WebSocket address of the node to which the board is connected. */
let connected;
const links = new Reachable(() => connected);
const reachable = (href) => links.link(href);
/** For a link that this person follows. A sign-in holds only at the page's own address. */
const forSelf = (href) => (currentPerson() ? href : reachable(href));
const linkWith = (shared, element) => addressOf(reachable(pageAddress().href), address.board, shared, element);

let wasPartMissing = false;
addEventListener('part_missing', () => (wasPartMissing = true));
const texts = await loadTexts();
const place = { kind, name: address.board, token: credential.listed, key: encryption?.layer?.key, stay: address.stay };
const frame = new Frame(texts, place, credential, linkWith);
document.body.prepend(frame.header.element);

// The editor's own shortcut would change only its canvas.
addEventListener(
  'keydown',
  (event) => {
    if (!event.altKey || !event.shiftKey || event.code !== 'KeyD' || event.target.matches('input, textarea')) return;
    event.stopPropagation();
    chooseTheme(currentTheme().shown === 'dark' ? 'light' : 'dark');
  },
  true,
);

/** "Open" would replace the drawing for everybody. */
const UI_OPTIONS = { canvasActions: { loadScene: false, toggleTheme: true } };

const library = new Library();

/** "Link to object" stores its link in the drawing. There a token would give every reader the author's rights. */
function linkToElement(api, id) {
  const isStored = api.getAppState().openDialog?.name === 'elementLinkSelector';
  return linkWith(isStored || credential.owner ? undefined : frame.links.passedOn, id);
}

/** Follows a link to an element of this board within the page, which has the token that the link lacks. */
function followLink(api, link, event) {
  const { pathname, search } = Object.assign(document.createElement('a'), { href: link }); // `new URL` would throw
  const searchParams = new URLSearchParams(search);
  const id = searchParams.get('element');
  const isHere = (element) => element.id === id || element.groupIds.includes(id);
  const isThisBoard = pathname === location.pathname && searchParams.get('board') === address.board;
  const targets = isThisBoard ? api.getSceneElements().filter(isHere) : [];
  if (targets.length === 0) return;
  event.preventDefault();
  api.scrollToContent(targets, { animate: true });
}

/**
 * @param {object} properties
 * @param {(element: import('react').ReactNode) => void} properties.replace See board_context.js.
 * @param {Parameters<typeof useInkmesh>[1]['layer']} [properties.layer] As for `open()` of inkmesh-client.
 */
function Board({ replace, layer }) {
  const [look, setLook] = useState(frame.look);
  useEffect(() => frame.on('look', setLook), []);
  const { props, state, client, drawing, error } = useInkmesh(address.channel, {
    discover: home,
    stay: address.stay,
    token: credential.token,
    user: credential.storageUser,
    _owner: credential.clientOwner,
    texts,
    layer,
    ...look,
  });
  const { choice, shown: theme } = useSyncExternalStore(watchTheme, currentTheme);
  const api = useRef();
  const [excalidraw, setExcalidraw] = useState();
  const [covering, cover] = useState();

  const isLive = state.connection === 'live';
  const [isStorageBroken, setIsStorageBroken] = useState(false);
  useEffect(() => {
    return client?.on('storage_failed', () => {
      if (client.state.unkept > 0) excalidraw?.setToast({ message: texts.storageFailed });
      setIsStorageBroken(true);
    });
  }, [client, excalidraw]);
  useEffect(() => {
    if (!isStorageBroken && !state.overdue) return undefined;
    const warn = (event) => (state.overdue || client.state.unkept) && event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [client, isStorageBroken, state.overdue]);
  useEffect(() => {
    window.inkmesh = { client, state, excalidraw }; // for tests, see web/README.md
  }, [client, state, excalidraw]);

  const [, showLinks] = useReducer((times) => times + 1, 0);
  links.changed = showLinks;
  useEffect(() => frame.on('access', showLinks), []);
  connected = isLive ? client.state.url : undefined;
  const readOnly = props.viewModeEnabled === true;
  const isWatching = usePensDown(frame, excalidraw);
  const print = usePrinting(excalidraw);
  useEffect(() => excalidraw && takeDrops(excalidraw, texts), [excalidraw]);
  const hasUnstoredFile = useOpenedFile(address.channel, { excalidraw, state, readOnly, frame, texts });
  useFrame({ drawing, excalidraw, state, readOnly, error, hasUnstoredFile });
  useFonts(isLive);
  const isPartMissing = usePartMissing();
  const hasHandwriting = useHandwriting(drawing) || state.handwritten;
  const [isHandwritingKnown, setIsHandwritingKnown] = useState(false);
  const context = {
    ...{ name: address.board, channel: address.channel, client, drawing, excalidraw, state, texts, language, theme },
    ...{ frame, readOnly, cover, replace },
  };
  return (
    <Context.Provider value={context}>
      <div className="board" inert={covering !== undefined}>
        <Excalidraw
          {...props}
          viewModeEnabled={readOnly || isWatching || undefined}
          excalidrawAPI={(given) => {
            api.current = given;
            setExcalidraw(given);
            props.excalidrawAPI(given);
            keepView(given, place);
            if (!linkedElement) openAtWorksheet(given, place);
            markPointers(given, () => document.querySelector('#board .excalidraw').appendChild(signedInMark(texts)));
            drawByKeyboard(given);
            library.follow(given);
          }}
          initialData={async () => {
            await props.initialData();
            const before = api.current.getAppState();
            // The person may have chosen a tool while the board was opening.
            // The editor would keep its first `name` for saved files. With an empty one it follows the property.
            const appState = { ...recallView(place, before), activeTool: before.activeTool, name: '' };
            return { appState, libraryItems: library.load() };
          }}
          generateLinkForSelection={(id) => linkToElement(api.current, id)}
          onLinkOpen={({ link }, event) => followLink(api.current, link, event)}
          onLibraryChange={(items) => library.save(items)}
          theme={theme}
          langCode={language}
          name={frame.fileName}
          autoFocus
          handleKeyboardGlobally
          validateEmbeddable={false}
          aiEnabled={false}
          UIOptions={UI_OPTIONS}
        >
          <Menu place={place} home={forSelf(home)} pad={forSelf(pad)} themeChoice={choice} print={print} />
          <WelcomeScreen>
            <WelcomeScreen.Hints.MenuHint />
            <WelcomeScreen.Hints.ToolbarHint />
          </WelcomeScreen>
          <Nodes connected={state.node} />
          <EncryptedBoard />
          <OwnWords />
          {isPartMissing && isLive && (
            <Notice role="alert">
              {texts.partMissing} <button onClick={() => reload(forSelf(pageAddress().href))}>{texts.reload}</button>
            </Notice>
          )}
          {hasHandwriting && !isHandwritingKnown && !isPartMissing && (
            <Notice role="status">
              {texts.hasHandwriting} <a href={forSelf(pad)}>{texts.pad}</a>{' '}
              <button onClick={() => setIsHandwritingKnown(true)}>{texts.close}</button>
            </Notice>
          )}
        </Excalidraw>
      </div>
      {covering && <Cover>{covering}</Cover>}
    </Context.Provider>
  );
}

/** Loads this page again, maybe from another node. */
function reload(href) {
  if (href === pageAddress().href) location.reload();
  else location.assign(href);
}

/** Returns the function that opens the browser's print dialog. */
function usePrinting(excalidraw) {
  const printing = useRef();
  useEffect(() => {
    if (!excalidraw) return undefined;
    printing.current = installPrinting(frame, () => boardSheets(excalidraw, texts));
    return printing.current.end;
  }, [excalidraw]);
  return () => printing.current.print();
}

/** Loads all fonts of the editor once the board is open. The page's node may be gone when somebody chooses one. */
function useFonts(isOpen) {
  useEffect(() => {
    const load = async () => {
      for (const font of document.fonts) await font.load().catch(() => {}); // usePartMissing() tells it
    };
    const timer = isOpen && setTimeout(load, FONTS_MS);
    return () => clearTimeout(timer);
  }, [isOpen]);
}

/** Whether the nodes no longer have a script or a font of this page, see common/later_part.js. */
function usePartMissing() {
  const [isMissing, setIsMissing] = useState(wasPartMissing);
  useEffect(() => {
    const tell = () => setIsMissing(true);
    // PDF.js tries fonts that the system may not have, under names such as "g_d0_s1".
    const tellOfFonts = async ({ fontfaces }) => {
      if (fontfaces.every(({ family }) => /^"?g_d\d/.test(family))) return;
      // While the page's node is down, a reload brings no font either.
      if ((await fetch(`${home}healthz`).catch(() => undefined))?.ok) tell();
    };
    addEventListener('part_missing', tell);
    document.fonts.addEventListener('loadingerror', tellOfFonts);
    return () => {
      removeEventListener('part_missing', tell);
      document.fonts.removeEventListener('loadingerror', tellOfFonts);
    };
  }, []);
  return isMissing;
}

/** Whether the pad of the same name has lines, which the board does not show. */
function useHandwriting(drawing) {
  const [hasLines, setHasLines] = useState(false);
  useEffect(() => {
    const look = () => setHasLines(drawing.strokes.some(({ data }) => data?.t === 'pen'));
    if (drawing) look();
    return drawing?.on('changed', look);
  }, [drawing]);
  return hasLines && !encryption;
}

/** Connects the board with the header, and with its entry on the start page. */
function useFrame({ drawing, excalidraw, state, readOnly, error, hasUnstoredFile }) {
  const [isComplete, setIsComplete] = useState(true);
  const [, setTitle] = useState(); // saved files have it as their name
  useEffect(() => {
    if (!drawing) return;
    frame.follow(drawing, encryption?.layer);
    setTitle(frame.title);
    frame.on('rename', setTitle);
    drawing.on('changed', () => setTitle(frame.title));
    drawing.subscription.on('live', ({ complete }) => setIsComplete(complete));
  }, [drawing]);
  useEffect(() => {
    const waiting = state.waiting || Number(hasUnstoredFile);
    frame.showState({ ...state, waiting, readOnly: readOnly || !drawing, isIncomplete: !isComplete }, error);
    if (state.waiting > 0) frame.visit.changed(Date.now());
  }, [drawing, state, readOnly, isComplete, error, hasUnstoredFile]);
  useEffect(() => {
    if (!excalidraw) return;
    frame.gate.rescue = ({ data, files } = { data: frame.unsaved(), files: {} }) =>
      rescueShapes(data, files, excalidraw, drawing?.strokes ?? []);
  }, [drawing, excalidraw]);
  useEffect(() => {
    if (!excalidraw) return;
    frame.visit.preview = () => previewOf(excalidraw, !encryption);
    const focus = () => document.querySelector('#board .excalidraw').focus();
    frame.on('done', focus);
    frame.on('goTo', ({ client, name }) => {
      const userToFollow = { socketId: client, username: name ?? texts.someone };
      if (excalidraw.getAppState().collaborators.get(client)?.view)
        excalidraw.updateScene({ appState: { userToFollow } });
      else say(texts.placeUnknown); // viewers send no signals
      focus();
    });
  }, [excalidraw]);
}

/** The board, or what a part of it shows in its place. */
function Page() {
  const { layer, problem } = encryption ?? {};
  const [instead, replace] = useState(problem && <Explanation problem={problem} texts={texts} />);
  return instead ?? <Board replace={replace} layer={layer} />;
}

if (encryption?.problem) frame.showState({ connection: 'opening', waiting: 0, readOnly: true }, new Error());
createRoot(document.getElementById('board')).render(<Page />);
