// Keeps a connection or a drawing open while a component is mounted.
import { useCallback, useEffect, useRef, useState } from 'react';
import { connect } from '../client/inkmesh.js';

/** @import { ConnectOptions, InkmeshClient } from '../client/inkmesh.js' */

const RENAME_MS = 500; // each new name needs a new connection, and somebody may still be typing it

/**
 * Calls `open`, and closes its result when `open` changes or the component ends.
 *
 * @template {{close(): void}} T
 * @param {() => Promise<T> | undefined} open
 * @returns {{value?: T, error?: unknown}} Never the result of an earlier `open`.
 */
export function useOpened(open) {
  const [result, setResult] = useState(/** @type {{open?: typeof open, value?: T, error?: unknown}} */ ({}));
  useEffect(() => {
    let isOver = false;
    /** @type {T | undefined} */
    let value;
    const begin = async () => {
      value = isOver ? undefined : await open();
      if (isOver) value?.close();
      else setResult({ open, value });
    };
    // StrictMode ends the first of its two effects at once, so that one opens nothing.
    queueMicrotask(() => begin().catch((error) => isOver || setResult({ open, error })));
    return () => {
      isOver = true;
      queueMicrotask(() => value?.close()); // React ends the children later, and they may still clear their presence
      setResult({});
    };
  }, [open]);
  return result.open === open ? result : {};
}

/**
 * A client that follows its options.
 *
 * @param {ConnectOptions} options
 * @returns {InkmeshClient | undefined}
 */
export function useConnection(options) {
  const { token, name, color, user, discover, urls, stay, layer } = options;
  const latest = useRef(options);
  useEffect(() => {
    latest.current = options;
  });
  // Applications make new lists and functions in each render, and those are no reason to connect or to fetch a token.
  const place = JSON.stringify([user, discover, urls, stay, Boolean(layer), /** @type {any} */ (layer)?.key]);
  const fetchToken = useCallback((/** @type {{channels: string[]}} */ needed) => {
    const given = latest.current.token;
    return typeof given === 'function' ? given(needed) : given;
  }, []);
  const stableToken = typeof token === 'function' ? fetchToken : token;
  const used = useRef(/** @type {ConnectOptions} */ ({}));
  const open = useCallback(() => {
    const given = latest.current.token;
    used.current = { ...latest.current, token: typeof given === 'function' ? fetchToken : given };
    return /** @type {Promise<InkmeshClient>} */ (connect(used.current));
  }, [place, fetchToken]);
  const { value: client, error } = useOpened(open);

  useEffect(() => {
    if (!client || used.current.token === stableToken) return;
    used.current.token = stableToken;
    client.setToken(stableToken);
  }, [client, stableToken]);

  useEffect(() => {
    if (!client || (used.current.name === name && used.current.color === color)) return undefined;
    const timer = setTimeout(() => {
      Object.assign(used.current, { name, color });
      client.rename({ name, color });
    }, RENAME_MS);
    return () => clearTimeout(timer);
  }, [client, name, color]);

  if (error) throw error;
  return client;
}
