// The board that every node serves at `/`: Excalidraw with the hook of inkmesh-excalidraw.
import { get, set } from 'idb-keyval';
import { useEffect, useMemo, useRef, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { randomClient } from 'inkmesh-client';
import {
  Excalidraw,
  Footer,
  LiveCollaborationTrigger,
  MainMenu,
  WelcomeScreen,
  languages,
  useDevice,
} from '@excalidraw/excalidraw';
import { addressOf, atNode, readAddress } from '../common/address.js';
import { cleanName, ownLook } from '../common/look.js';
import { recall, remember } from '../common/memory.js';
import { readClaims, readToken } from '../common/token.js';
import { Context } from './board_context.js';
import { Cover } from './cover.jsx';
import { EncryptedBoard, EncryptionMark, Explanation, NewEncryptedBoard } from '../encrypted/board.jsx';
import { encryption } from '../encrypted/page.js';
import { drawByKeyboard } from './keyboard.js';
import { Nodes } from './nodes.jsx';
import { useInkmesh } from '../excalidraw/index.js';
import { HistoryEntry } from '../history/menu.jsx';
import { describe } from './status.js';
import { useTexts } from './texts.js';
import { keepView, recallView } from './view.js';

const BOARD_NAME_LENGTH = 10;
const LIBRARY = 'excalidraw library';
const SLOW_MS = 5_000;
const MESSAGE_MS = 4_000;
const FONTS_MS = 3_000; // after the board has opened

const home = new URL('.', location.href).href;
const address = readAddressOrExplain();
const token = readToken(location.hash);
const claims = readClaims(token);
const pad = addressOf(`${home}pad${location.search}`, address.board, token);
const look = ownLook();
const linkedElement = new URLSearchParams(location.search).get('element');
history.replaceState(null, '', addressOf(location.href, address.board, token, linkedElement));
document.title = `${address.board} · inkmesh`;
addEventListener('hashchange', () => location.reload()); // another token or key

function readAddressOrExplain() {
  try {
    return readAddress(location.search, Boolean(encryption));
  } catch (error) {
    document.getElementById('board').textContent = error.message;
    throw error;
  }
}

/** The browser's language, if Excalidraw has it. */
function languageCode() {
  for (const wanted of navigator.languages) {
    const found =
      languages.find(({ code }) => code.toLowerCase() === wanted.toLowerCase()) ??
      languages.find(({ code }) => code.split('-')[0] === wanted.split('-')[0]);
    if (found) return found.code;
  }
  return 'en';
}

function useTheme() {
  const [choice, setChoice] = useState(() => recall('theme').choice ?? 'system');
  const system = useMemo(() => matchMedia('(prefers-color-scheme: dark)'), []);
  const [isDark, setIsDark] = useState(system.matches);
  useEffect(() => {
    const change = () => setIsDark(system.matches);
    system.addEventListener('change', change);
    return () => system.removeEventListener('change', change);
  }, [system]);
  const choose = (next) => {
    remember('theme', { choice: next });
    setChoice(next);
  };
  const theme = choice === 'system' ? (isDark ? 'dark' : 'light') : choice;
  return { choice, choose, theme };
}

/** "Open" would replace the drawing for everybody. */
const UI_OPTIONS = { canvasActions: { loadScene: false, toggleTheme: true } };

/** The person's own shapes, for all boards. */
const loadLibrary = async () => {
  const items = await get(LIBRARY).catch(() => undefined); // private windows keep nothing
  return items ?? [];
};

/**
 * @param {object} properties
 * @param {(element: import('react').ReactNode) => void} properties.replace See board_context.js.
 * @param {Parameters<typeof useInkmesh>[1]['layer']} [properties.layer] As for `open()` of inkmesh-client.
 */
function Board({ replace, layer }) {
  const { props, state, client, drawing, error } = useInkmesh(address.channel, {
    discover: home,
    stay: address.stay,
    token,
    // Waiting changes are sent only with a token of the same person for the same board.
    user: token && `${address.channel} ${claims.sub ?? ''}`,
    layer,
    ...look,
  });
  const { choice, choose, theme } = useTheme();
  const language = useMemo(languageCode, []);
  const texts = useTexts(language);
  const api = useRef();
  const [excalidraw, setExcalidraw] = useState();
  const [covering, cover] = useState();

  const isLive = state.connection === 'live';
  const [isStorageBroken, setIsStorageBroken] = useState(false);
  useEffect(() => {
    return client?.on('storage_failed', () => {
      excalidraw.setToast({ message: texts.storageFailed });
      setIsStorageBroken(true);
    });
  }, [client, excalidraw, texts]);
  useEffect(() => {
    if (!isStorageBroken && !state.overdue) return undefined;
    const warn = (event) => (state.overdue || client.state.unkept) && event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [client, isStorageBroken, state.overdue]);
  useEffect(() => {
    window.inkmesh = { client, state, excalidraw }; // for tests, see web/README.md
  }, [client, state, excalidraw]);

  /** The page's own node may be gone, so links lead to the one to which the client is connected. */
  const reachable = (href) => atNode(href, home, isLive ? client.state.url : undefined);
  /** Without the token of a person. */
  const linkTo = (element) =>
    addressOf(reachable(location.href), address.board, claims.sub ? undefined : token, element);
  const share = async () => {
    const url = linkTo();
    try {
      await navigator.clipboard.writeText(url);
      excalidraw.setToast({ message: `${texts.linkCopied} ${texts.share}` });
      setTimeout(() => excalidraw.setToast(null), MESSAGE_MS); // the editor's own timer begins anew when others move
    } catch {
      prompt(texts.share, url);
    }
  };

  const rename = () => {
    const name = cleanName(prompt(texts.yourName, recall('look').name) ?? '');
    if (!name) return;
    const changed = { ...recall('look'), name };
    remember('look', changed);
    client.rename(changed);
  };

  useFonts(isLive);
  const isPartMissing = usePartMissing();
  const isSlow = useIsLong(state.waiting > 0, SLOW_MS);
  const mark = (
    <>
      <Mark {...describe(state, texts, error, isSlow)} />
      <EncryptionMark />
    </>
  );
  const context = {
    ...{ name: address.board, channel: address.channel, client, drawing, excalidraw, state, texts, language, theme },
    ...{ readOnly: props.viewModeEnabled === true, cover, replace },
  };
  return (
    <Context.Provider value={context}>
      <div className="board" inert={covering !== undefined}>
        <Excalidraw
          {...props}
          excalidrawAPI={(given) => {
            api.current = given;
            setExcalidraw(given);
            props.excalidrawAPI(given);
            keepView(given, address.board);
            drawByKeyboard(given);
          }}
          initialData={async () => {
            await props.initialData();
            const before = api.current.getAppState();
            // The person may have chosen a tool while the board was opening.
            const appState = { ...recallView(address.board, before), activeTool: before.activeTool };
            return { appState, libraryItems: loadLibrary() };
          }}
          generateLinkForSelection={linkTo}
          onLibraryChange={(items) =>
            set(LIBRARY, items).catch((failure) => console.warn('inkmesh: the library:', failure))
          }
          theme={theme}
          langCode={language}
          name={address.board}
          autoFocus
          handleKeyboardGlobally
          validateEmbeddable={false}
          aiEnabled={false}
          UIOptions={UI_OPTIONS}
          renderTopRightUI={(isMobile) =>
            !isMobile && <LiveCollaborationTrigger isCollaborating={state.people.length > 1} onSelect={share} />
          }
        >
          <MainMenu>
            <MainMenu.Group title={address.board}>
              <MainMenu.DefaultItems.LiveCollaborationTrigger
                isCollaborating={state.people.length > 1}
                onSelect={share}
              />
              <MainMenu.DefaultItems.Export />
              <MainMenu.DefaultItems.SaveAsImage />
              <MainMenu.DefaultItems.SearchMenu />
              <MainMenu.DefaultItems.ClearCanvas />
              <MainMenu.DefaultItems.Help />
            </MainMenu.Group>
            <MainMenu.Separator />
            <MainMenu.ItemLink
              href={addressOf(reachable(home + location.search), randomClient().slice(0, BOARD_NAME_LENGTH), token)}
            >
              {texts.newBoard}
            </MainMenu.ItemLink>
            <NewEncryptedBoard home={reachable(home)} token={token} />
            {!encryption && <MainMenu.ItemLink href={reachable(pad)}>{texts.pad}</MainMenu.ItemLink>}
            {/* Entries of other folders: components that call useBoard(). */}
            <HistoryEntry />
            {!claims.name && client && <MainMenu.Item onSelect={rename}>{texts.yourName}</MainMenu.Item>}
            <MainMenu.Separator />
            <MainMenu.DefaultItems.ToggleTheme allowSystemTheme theme={choice} onSelect={choose} />
            <MainMenu.DefaultItems.ChangeCanvasBackground />
          </MainMenu>
          <WelcomeScreen>
            <WelcomeScreen.Hints.MenuHint />
            <WelcomeScreen.Hints.ToolbarHint />
          </WelcomeScreen>
          <OnPhone>{mark}</OnPhone>
          <Footer>
            <Nodes connected={state.node} />
            {mark}
          </Footer>
          <EncryptedBoard />
          {isPartMissing && isLive && (
            <p className="notice" role="alert">
              {texts.partMissing} <button onClick={() => reload(reachable(location.href))}>{texts.reload}</button>
            </p>
          )}
          {state.handwritten && !isPartMissing && (
            <p className="notice">
              {texts.hasHandwriting} <a href={reachable(pad)}>{texts.pad}</a>
            </p>
          )}
        </Excalidraw>
      </div>
      {covering && <Cover>{covering}</Cover>}
    </Context.Provider>
  );
}

/** Loads this page again, maybe from another node. */
function reload(href) {
  if (href === location.href) location.reload();
  else location.assign(href);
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
  const [isMissing, setIsMissing] = useState(false);
  useEffect(() => {
    const tell = () => setIsMissing(true);
    addEventListener('part_missing', tell);
    document.fonts.addEventListener('loadingerror', tell);
    return () => {
      removeEventListener('part_missing', tell);
      document.fonts.removeEventListener('loadingerror', tell);
    };
  }, []);
  return isMissing;
}

/** Whether something has been true for so many ms. */
function useIsLong(isTrue, ms) {
  const [isLong, setIsLong] = useState(false);
  useEffect(() => {
    setIsLong(false);
    const timer = isTrue && setTimeout(() => setIsLong(true), ms);
    return () => clearTimeout(timer);
  }, [isTrue, ms]);
  return isLong;
}

/** Phones have no room for it at the top. */
function OnPhone({ children }) {
  return useDevice().editor.isMobile && <div className="on-phone">{children}</div>;
}

function Mark({ tone, text, detail }) {
  return (
    <output className="mark" data-tone={tone} title={detail} aria-live={tone === 'bad' ? 'polite' : 'off'}>
      {text}
    </output>
  );
}

/** The board, or what a part of it shows in its place. */
function Page() {
  const { layer, problem } = encryption ?? {};
  const [instead, replace] = useState(problem && <Explanation problem={problem} language={languageCode()} />);
  return instead ?? <Board replace={replace} layer={layer} />;
}

createRoot(document.getElementById('board')).render(<Page />);
