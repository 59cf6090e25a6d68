'use client';
import { useCallback, useEffect, useMemo, useReducer, useRef, useState } from 'react';
import { _mayWrite as mayWrite, _readClaims as readClaims, open, randomClient } from 'inkmesh-client';
import { ExcalidrawBinding } from './binding.js';
import { EditorSlot } from './editor_slot.js';
import { TEXTS } from './notices.js';
import { mayWriteWithoutToken } from './rights.js';

/**
 * All options of `open()` of inkmesh-client, and:
 *
 * @typedef {Parameters<typeof open>[1] & {
 *   nodes?: string[],
 *   readOnly?: boolean,
 *   texts?: import('./notices.js').Texts,
 * }} BoardOptions `nodes`: WebSocket addresses of nodes. Without `nodes` and `discover`, the page's own address. `texts`:
 *     translations of the notices.
 */

const RENAME_MS = 500; // each new name needs a new connection, and somebody may still be typing it

// With these, the editor has no tools: nothing that people draw would be stored as they expect.
const DETACHED = new Error('nothing is stored: your own excalidrawAPI must also call props.excalidrawAPI');
const WRONG_KEY = new Error('the board is encrypted with another key');
const NO_KEY = new Error('the board is encrypted: give its key as the option layer');

/** @type {import('./binding.js').BoardState} */
const OPENING = { connection: 'opening', waiting: 0, readOnly: false, handwritten: false, people: [] };

/**
 * Connects an <Excalidraw> with a channel. Everybody who opens the same channel draws together.
 *
 * @param {string} channel
 * @param {BoardOptions} [options] `readOnly`, `name`, `color` and `token` may change. Of functions for `token`, the last one is called when a
 *     token is needed. Another channel, `user` or address opens a board anew, and so does a `layer` with another key. The other
 *     options are read when that happens.
 * @returns {{
 *   props: Pick<import('@excalidraw/excalidraw/types').ExcalidrawProps,
 *     'excalidrawAPI' | 'initialData' | 'onPointerUpdate' | 'isCollaborating' | 'viewModeEnabled' | 'UIOptions' |
 *     'validateEmbeddable'>,
 *   state: import('./binding.js').BoardState,
 *   client: import('inkmesh-client').InkmeshClient | undefined,
 *   drawing: import('inkmesh-client').Editor | undefined,
 *   error: Error | undefined,
 * }} `props` are for <Excalidraw>. `client` and `drawing` are undefined until the channel is open. `error`: why it cannot be opened,
 *     or why people cannot draw on it.
 */
export function useInkmesh(channel, options = {}) {
  const { token, name, color, user, discover, nodes, urls, layer } = options;
  // As a text: many applications make new lists and functions with each rendering.
  const whereAndWho = JSON.stringify([user, discover, nodes, urls, Boolean(layer), /** @type {any} */ (layer)?.key]);
  const latest = useRef(options);
  latest.current = options;
  const [state, setState] = useState(OPENING);
  const [error, setError] = useState();
  const [binding, setBinding] = useState();
  const [editor] = useState(() => new EditorSlot());
  const [fetched, setFetched] = useState(); // the last token of a function
  const tokenText = typeof token === 'function' ? fetched : token;
  const mayDraw = useMayDraw(channel, tokenText, state.connection === 'live' ? binding?.client : undefined);
  const [isWrongKey, setIsWrongKey] = useState(false);
  const [isDetached, setIsDetached] = useState(false);
  const lacksKey = !layer && state.handwritten && binding?.drawing.strokes.every(({ data }) => data?.sealed);
  const mistake = (isDetached && DETACHED) || (isWrongKey && WRONG_KEY) || (lacksKey && NO_KEY) || undefined;
  const readOnly = options.readOnly || !mayDraw || mistake !== undefined;
  useEffect(() => {
    if (mistake) console.warn(`useInkmesh: ${mistake.message}`);
  }, [mistake]);

  /** Stays the same: another function alone is no reason for a request. */
  const fetchToken = useCallback(async (/** @type {{channels: string[]}} */ needed) => {
    const given = latest.current.token;
    const text = typeof given === 'function' ? await given(needed) : given;
    setFetched(text);
    return text;
  }, []);
  const usedToken = typeof token === 'function' ? fetchToken : token;
  const used = useRef({});

  useEffect(() => {
    let isOver = false;
    let opened;
    let unwatch;
    const begin = async () => {
      const { nodes, readOnly: _, texts, ...rest } = latest.current;
      const given = typeof rest.token === 'function' ? fetchToken : rest.token;
      used.current = { token: given, name: rest.name, color: rest.color };
      const connect = nodes ? { urls: nodes } : {};
      unwatch = /** @type {any} */ (rest.layer)?.watch?.(({ wrongKey }) => setIsWrongKey(wrongKey));
      const drawing = await open(channel, { ...connect, ...rest, token: given, presence: true });
      if (isOver) return drawing.client.close();
      opened = new ExcalidrawBinding(drawing, setState, { ...rest, texts });
      setBinding(opened);
      return editor.join(opened);
    };
    // React's StrictMode calls each effect twice. The first call opens nothing.
    const timer = setTimeout(() => begin().catch((reason) => isOver || setError(reason)));
    return () => {
      isOver = true;
      clearTimeout(timer);
      opened?.close();
      editor.leave();
      opened?.client.close();
      unwatch?.();
      setIsWrongKey(false);
      setState(OPENING);
      setBinding(undefined);
      setError(undefined);
    };
  }, [channel, whereAndWho, editor, fetchToken]);

  useEffect(() => {
    // Together with the channel: this client is closed, and the next one begins with the new token.
    if (!binding || binding.client.state.phase === 'stopped' || used.current.token === usedToken) return;
    used.current.token = usedToken;
    binding.client.setToken(usedToken);
    // Others see the name of a new token only on a new connection.
    binding.client.rename({ name: used.current.name, color: used.current.color });
  }, [binding, usedToken]);

  useEffect(() => {
    if (!binding || (used.current.name === name && used.current.color === color)) return undefined;
    const timer = setTimeout(() => {
      Object.assign(used.current, { name, color });
      binding.client.rename({ name, color });
    }, RENAME_MS);
    return () => clearTimeout(timer);
  }, [binding, name, color]);

  useEffect(() => {
    if (binding) binding.readOnly = readOnly;
  }, [binding, readOnly, tokenText]); // another token may allow what a node has refused

  useEffect(() => {
    if (binding) binding._author = readClaims(tokenText).name ?? name;
  }, [binding, name, tokenText]);

  // Many applications do not show `state`, and the board would only be frozen or empty.
  const [editorCount, countEditor] = useReducer((count) => count + 1, 0);
  const shutName = { refused: 'noAccess', deleted: 'deletedDetail' }[state.connection];
  const whyShut = shutName && (options.texts?.[shutName] ?? TEXTS[shutName]);
  useEffect(() => whyShut && editor.announce(whyShut), [whyShut, editor, editorCount]);

  const wasDetached = useRef(false);
  wasDetached.current = isDetached;
  const excalidrawAPI = useCallback(
    (api) => {
      editor.attach(api);
      if (wasDetached.current) setIsDetached(false); // React forbids it while it makes an editor
    },
    [editor],
  );
  const initialData = useCallback(() => {
    countEditor();
    return editor.begin();
  }, [editor]);
  const onPointerUpdate = useCallback(
    (pointer) => (editor.hasEditor ? editor.binding?.pointerMoved(pointer) : setIsDetached(true)),
    [editor],
  );
  const isUnknown = typeof token === 'function' && fetched === undefined && state.connection === 'opening';
  const isReadOnly = readOnly || isUnknown || state.readOnly || ['refused', 'deleted'].includes(state.connection);
  return {
    props: {
      excalidrawAPI,
      initialData,
      onPointerUpdate,
      isCollaborating: true,
      viewModeEnabled: isReadOnly || undefined,
      UIOptions: UI_OPTIONS,
      validateEmbeddable: false, // otherwise any writer could make all readers load YouTube and other sites
    },
    state,
    client: binding?.client,
    drawing: binding?.drawing,
    error: error ?? mistake,
  };
}

/**
 * Whether the person may draw, as far as a page can know it.
 *
 * @param {string} channel
 * @param {string | undefined} token
 * @param {import('inkmesh-client').InkmeshClient | undefined} client If it is connected.
 */
function useMayDraw(channel, token, client) {
  const [mayEverybody, setMayEverybody] = useState(true);
  // Only with access control, a node makes the name of a client longer.
  const isControlled = client !== undefined && client.client.length > randomClient().length;
  useEffect(() => {
    if (isControlled && !token) mayWriteWithoutToken(client.state.url, channel).then(setMayEverybody);
  }, [isControlled, client, token, channel]);
  return useMemo(() => (token ? mayWrite(readClaims(token), channel) : mayEverybody), [token, channel, mayEverybody]);
}

/** "Open" would replace the drawing for everybody. */
const UI_OPTIONS = { canvasActions: { loadScene: false } };
