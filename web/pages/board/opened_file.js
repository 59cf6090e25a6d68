// Adds the file for which "Open a file" on the start page has created this board. A visit that ends too early is finished by the next.
import { useEffect, useState } from 'react';
import { dropFile, titleOf, waitingFile } from '../list/opened_file.js';
import { isOtherLink } from '../common/identity.js';
import { addFile } from '../../packages/excalidraw/add_file.js';
import { readDrawing } from '../../packages/excalidraw/drawing_file.js';
import { addPdfs } from './pdf/inputs.js';
import { isPdf } from '../common/is_pdf.js';

const LOADING_MS = 50; // between two looks at whether the editor has loaded

/** @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api */

/**
 * What the board has already stays as it is, because people may have changed it since an earlier visit.
 *
 * @param {Api} excalidraw
 * @param {File} file
 * @param {import('../common/texts.js').Texts} texts
 * @returns {Promise<boolean>} False if the next visit must try again.
 */
async function addMissing(excalidraw, file, texts) {
  while (excalidraw.getAppState().isLoading) await new Promise((resolve) => setTimeout(resolve, LOADING_MS));
  if (await isPdf(file)) return addPdfs(excalidraw, [file], texts, 'opened');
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
  const [file, setFile] = useState(/** @type {File | undefined} */ (undefined));
  const [step, setStep] = useState(/** @type {'waiting' | 'adding' | 'added'} */ ('waiting'));
  useEffect(() => {
    const { identity } = frame.credential;
    const waiting = waitingFile(channel);
    void waiting.then((left) => left && (left.owner ?? identity) === identity && setFile(left.file));
    frame.offerKept(async () => {
      const { file: kept, owner } = (await waiting) ?? {};
      if (!isOtherLink(owner, identity)) return [];
      const rescue = () => ({ blob: kept, extension: kept.name.split('.').pop() });
      return [{ add: async () => setFile(kept), discard: () => dropFile(channel), rescue }];
    });
  }, [channel, frame]);

  const mayAdd =
    file && step === 'waiting' && excalidraw && !readOnly && ['live', 'offline'].includes(state.connection);
  useEffect(() => {
    if (!mayAdd) return;
    setStep('adding');
    if (!frame.title) frame.rename(titleOf(file));
    void addMissing(excalidraw, file, texts)
      .catch(({ message }) => excalidraw.setToast({ message, closable: true, duration: Infinity }))
      .then((isDone) => isDone !== false && setStep('added'));
  }, [mayAdd, excalidraw, file, frame, texts]);

  const isStored = file && step === 'added' && state.connection === 'live' && state.waiting === 0;
  useEffect(() => {
    if (!isStored) return;
    void dropFile(channel)
      .catch((error) => console.warn('inkmesh: the opened file stays in the browser:', error))
      .then(() => setFile(undefined));
  }, [isStored, channel]);
  return file !== undefined;
}
