// Tells the recorder of the history what happens in the editor and to the page.
import { ySyncPluginKey } from '@tiptap/y-tiptap';
import { callNodes } from '../common/calls.js';
import { fullInReason } from '../common/full_words.js';
import { cleanTitle } from '../common/title.js';
import { VersionLog } from './versions/text_log.js';
import { Recorder } from './versions/text_recorder.js';
import { UnrecordedWords } from './versions/text_unrecorded.js';
import { editBetween, writeContent } from './versions/content.js';

const TICK_MS = 500;
/** The part of the size limit that one version may take. The text itself needs the room more. */
const LIMIT_SHARE = 1 / 4;

/**
 * Records versions while nodes let this person write. Returns a function that records the text at once.
 *
 * @param {import('./history.js').TextParts} parts
 * @param {() => void} onRescued Is called when somebody has deleted this person's words before they were recorded.
 */
export function recordVersions({ frame, editor, provider, facts, client, subscription, copy }, onRescued) {
  const read = () => ({ title: cleanTitle(facts.get('title')), doc: editor.state.doc });
  let content = read();
  const log = new VersionLog(client, subscription);
  const recorder = new Recorder(log, {
    content: () => writeContent(content),
    isSynced: () => provider.synced,
    // The provider has removed this person's own state when the page closes.
    people: () => 1 + [...provider.awareness.getStates().keys()].filter((id) => id !== facts.doc.clientID).length,
    name: () => frame.look.name,
    recorded: () => unrecorded.clear(),
  });
  let isRefused = false;
  const mayRecord = () => !isRefused && provider.authorizedScope !== 'readonly' && client.state.phase !== 'stopped';
  client.on('refused', (_, error) => {
    console.warn('inkmesh: a version of the text was refused:', error);
    isRefused ||= error.code === 'forbidden';
  });

  /** Whether the text has got more since the history paused. Once that is saved, the text has had the first use of the room. */
  let hasGrown = false;
  /** @param {number} limit A guest may not ask for it, and so learns it only from a refusal. */
  const giveWay = (limit) => {
    log.bytesMax = LIMIT_SHARE * limit;
    if (!log.isPaused) hasGrown = false;
    log.pause();
  };
  client.on('state', () => {
    const limit = client.waiting.find((entry) => entry.limit)?.limit;
    if (limit) giveWay(limit);
  });
  provider.on('close', ({ event }) => {
    const limit = fullInReason(event?.reason)?.limit;
    if (!limit) return;
    giveWay(limit);
    hasGrown = true; // by what was refused
  });

  const unrecorded = new UnrecordedWords(facts.doc, (words) => {
    if (!mayRecord() || !recorder.rescue()) return;
    // Splitting a block or changing its type deletes its words too, but writes them again.
    facts.doc.once('afterTransaction', () => {
      const today = `${content.title}\n${content.doc.textContent}`;
      if (words.some((piece) => !today.includes(piece.trim()))) onRescued();
    });
  });
  copy?.on('fetched', () => {
    const added = unrecorded.adopt(copy.unsavedClocks);
    if (added > 0) recorder.edited({ added, deleted: 0, first: -1, last: -1 }, () => writeContent(content));
  });

  /** @param {boolean} isOwn */
  const note = (isOwn) => {
    const before = content;
    content = read();
    const found = mayRecord() && editBetween(before, content);
    if (!found) return;
    hasGrown ||= found.added > 0;
    const { shift: _, ...edit } = found;
    if (isOwn) recorder.edited(edit, () => writeContent(before));
    else recorder.received(found, () => writeContent(before));
  };
  /** Whether Yjs last changed by going back, which reaches the editor as changes from elsewhere do. */
  let isRestoring = false;
  facts.doc.on('beforeObserverCalls', ({ origin }) => (isRestoring = origin === ySyncPluginKey));
  editor.on('transaction', ({ transaction }) => {
    const { isChangeOrigin, isUndoRedoOperation } = transaction.getMeta(ySyncPluginKey) ?? {};
    note(!isChangeOrigin || isUndoRedoOperation || isRestoring);
  });
  facts.observe((_, { local }) => note(local));

  setInterval(() => {
    if (!mayRecord()) return;
    if (hasGrown && provider.synced && provider.unsyncedChanges === 0) log.resume();
    recorder.tick();
  }, TICK_MS);
  document.addEventListener('visibilitychange', () => mayRecord() && recorder.flush());
  addEventListener('pagehide', () => mayRecord() && recorder.leave());

  const learnLimit = async () => {
    await subscription.once('live');
    const { credential } = frame;
    const token = await credential.strongest();
    const answer = await callNodes('GET', `channels/${subscription.channel}/files?limit=1`, { token });
    log.bytesMax = LIMIT_SHARE * ((await answer.json()).size_limit ?? Infinity);
  };
  learnLimit().catch((error) => console.warn('inkmesh: the size limit of the text is unknown:', error));
  return () => void (mayRecord() && recorder.catchUp());
}
