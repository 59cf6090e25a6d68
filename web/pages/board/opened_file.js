// Adds the file for which "Open a file" on the start page has created this board. A visit that ends too early is finished by the next.
import { useEffect, useState } from 'react';
import { dropFile, titleOf, waitingFile } from '../list/opened_file.js';
import { isOtherLink } from '../common/identity.js';
import { addFile } from '../../packages/excalidraw/add_file.js';
import { readDrawing } from '../../packages/excalidraw/drawing_file.js';
import { addPdfs } from './pdf/inputs.js';
import { isPdf } from '../common/is_pdf.js';

const LOADING_MS = 50; // between two looks at whether the editor has loaded

/**
 * @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api
 * @typedef {import('../list/opened_file.js').OpenedFile} OpenedFile
 */

/**
 * What the board has already stays as it is, because people may have changed it since an earlier visit.
 *
 * @param {Api} excalidraw
 * @param {OpenedFile} opened
 * @param {import('../common/texts.js').Texts} texts
 * @returns {Promise<boolean>} False if the next visit must try again.
 */
async function addMissing(excalidraw, { file, conversion }, texts) {
  while (excalidraw.getAppState().isLoading) await new Promise((resolve) => setTimeout(resolve, LOADING_MS));
  if (await isPdf(file)) return addPdfs(excalidraw, [file], texts, { name: 'opened', conversion });
  const drawing = await readDrawing(file);
  if (!drawing) throw new Error(texts.notADrawing);
  const present = new Map(excalidraw.getSceneElementsIncludingDeleted().map((element) => [element.id, element]));
  const elements = drawing.elements.map((element) => present.get(element?.id) ?? element);
  const appState = excalidraw.getAppState().viewBackgroundColor === '#ffffff' ? drawing.appState : {};
  await addFile(excalidraw, new Blob([JSON.stringify({ type: 'excalidraw', ...drawing, elements, appState })]));
  return true;
}

/**
 * @param {string} channel
 * @param {object} board
 * @param {Api} [board.excalidraw]
 * @param {import('../../packages/excalidraw/binding.js').BoardState} board.state
 * @param {boolean} board.readOnly
 * @param {import('../frame/frame.js').Frame} board.frame
 * @param {import('../common/texts.js').Texts} board.texts
 * @returns {boolean} Whether a file is not stored yet.
 */
export function useOpenedFile(channel, { excalidraw, state, readOnly, frame, texts }) {
  const [opened, setOpened] = useState(/** @type {OpenedFile | undefined} */ (undefined));
  const [step, setStep] = useState(/** @type {'waiting' | 'adding' | 'added'} */ ('waiting'));
  useEffect(() => {
    const { identity } = frame.credential;
    const waiting = waitingFile(channel);
    void waiting.then((left) => left && (left.owner ?? identity) === identity && setOpened(left));
    frame.offerKept(async () => {
      const kept = await waiting;
      if (!isOtherLink(kept?.owner, identity)) return [];
      const rescue = () => ({ blob: kept.file, extension: kept.file.name.split('.').pop() });
      return [{ add: async () => setOpened(kept), discard: () => dropFile(channel), rescue }];
    });
  }, [channel, frame]);

  const mayAdd =
    opened && step === 'waiting' && excalidraw && !readOnly && ['live', 'offline'].includes(state.connection);
  useEffect(() => {
    if (!mayAdd) return;
    setStep('adding');
    if (!frame.title) frame.rename(titleOf(opened.file));
    void addMissing(excalidraw, opened, texts)
      .catch(({ message }) => excalidraw.setToast({ message, closable: true, duration: Infinity }))
      .then((isDone) => isDone !== false && setStep('added'));
  }, [mayAdd, excalidraw, opened, frame, texts]);

  const isStored = opened && step === 'added' && state.connection === 'live' && state.waiting === 0;
  useEffect(() => {
    if (!isStored) return;
    void dropFile(channel)
      .catch((error) => console.warn('inkmesh: the opened file stays in the browser:', error))
      .then(() => setOpened(undefined));
  }, [isStored, channel]);
  return opened !== undefined;
}
