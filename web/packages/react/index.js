'use client';
// Hooks for React 18 and later. docs/apps/javascript.md explains them.
import { createContext, createElement, useCallback, useContext, useMemo, useSyncExternalStore } from 'react';
import { useConnection, useOpened } from './connection.js';

/** @import { ConnectOptions, Editor, InkmeshClient, Saving } from '../client/inkmesh.js' */

/** Undefined while the provider connects. */
const ClientContext = createContext(/** @type {InkmeshClient | undefined | null} */ (null));
const DrawingContext = createContext(/** @type {Editor | null} */ (null));

/**
 * Keeps one connection for all drawings below it. `token`, `name` and `color` may change. Another `user`, address or encryption key
 * makes a new connection, which also reads the other options again.
 *
 * @param {ConnectOptions & {children?: import('react').ReactNode}} props
 * @returns {import('react').ReactNode}
 */
export function InkmeshProvider({ children, ...options }) {
  return createElement(ClientContext.Provider, { value: useConnection(options) }, children);
}

/**
 * Opens a drawing for the components below it. Until then, and on a server, it renders `fallback` in their place.
 *
 * @param {{channel: string, fallback?: import('react').ReactNode, children?: import('react').ReactNode}} props
 * @returns {import('react').ReactNode}
 */
export function DrawingProvider({ channel, fallback, children }) {
  const client = useContext(ClientContext);
  if (client === null) throw new Error('<DrawingProvider> needs an <InkmeshProvider> above it');
  const { value, error } = useOpened(useCallback(() => client?.open(channel), [client, channel]));
  if (error) throw error;
  return value ? createElement(DrawingContext.Provider, { value }, children) : fallback;
}

/**
 * The Editor, for making changes. It never causes a render, so read the drawing with the other hooks.
 *
 * @template [T=any] The type of a shape.
 * @returns {Editor<T>}
 */
export function useDrawing() {
  const drawing = useContext(DrawingContext);
  if (!drawing) throw new Error("inkmesh's hooks need a <DrawingProvider> above them");
  return drawing;
}

/**
 * @template Value
 * @param {'shapes' | 'people' | 'steps' | 'saving'} event
 * @param {(drawing: Editor) => Value} read Returns the same value until it changes.
 */
function useSnapshot(event, read) {
  const drawing = useDrawing();
  const subscribe = useCallback((/** @type {() => void} */ notify) => drawing.on(event, notify), [drawing, event]);
  return useSyncExternalStore(subscribe, () => read(drawing));
}

/**
 * All shapes by id, in the order of their creation. Renders after every change.
 *
 * @template [T=any]
 * @returns {Editor<T>['shapes']}
 */
export function useShapes() {
  return useSnapshot('shapes', ({ shapes }) => shapes);
}

/** The ids in the order of creation. Renders only when a shape is added or deleted. @returns {readonly string[]} */
export function useShapeIds() {
  return useSnapshot('shapes', ({ shapeIds }) => shapeIds);
}

/**
 * One shape, if it exists. Renders only when that shape changes.
 *
 * @template [T=any]
 * @param {string} id
 * @returns {Readonly<T> | undefined}
 */
export function useShape(id) {
  return useSnapshot('shapes', (drawing) => drawing.shape(id));
}

/** The other clients that have the drawing open, with their presence. @returns {Editor['people']} */
export function usePeople() {
  return useSnapshot('people', ({ people }) => people);
}

/** Whether this client's changes are saved, or why not. @returns {Saving} */
export function useSaving() {
  return useSnapshot('saving', ({ saving }) => saving);
}

/** @returns {{undo: () => boolean, redo: () => boolean, canUndo: boolean, canRedo: boolean}} */
export function useUndo() {
  const drawing = useDrawing();
  const actions = useMemo(() => ({ undo: () => drawing.undo(), redo: () => drawing.redo() }), [drawing]);
  const canUndo = useSnapshot('steps', (editor) => editor.canUndo);
  const canRedo = useSnapshot('steps', (editor) => editor.canRedo);
  return { ...actions, canUndo, canRedo };
}
