// The model of one document: all its edits, and the rules that its editors and the nodes must meet.
import { isDeepStrictEqual } from 'node:util';
import { contentOf, covers } from './edits.mjs';
import { ACK, LIMITS } from './nodes.mjs';

/** A node may call a document full when its edits, with the deleted ones, reach this share of the limit. */
const FULL_SHARE = 0.6;
/** Nodes forget a state that is not renewed for 30 s. */
const RENEWAL_MS = 10_000;

/** @typedef {{ rule: string, text: string }} Problem */

export class Room {
  /** @type {import('./edits.mjs').Edit[]} */
  edits = [];
  /** The ids of the stateless messages that were sent. */
  stateless = new Set();
  /** How many were too long, and have not been reported to their senders yet. */
  longStateless = 0;
  #unaudited = [];
  #isAuditing = false;
  /** The content at each rest, by the time of the last version then. */
  #past = new Map();

  constructor(run, key) {
    this.run = run;
    this.nodes = run.nodes;
    this.name = `${key}/${run.id}`;
    /** The cluster file allows stateless messages and the presence of readers. */
    this.hasRule = key.startsWith('board');
  }

  get editors() {
    return this.run.editors.filter((editor) => editor.room === this);
  }

  get mayBeFull() {
    return this.edits.reduce((sum, edit) => sum + edit.bytes, 0) > FULL_SHARE * LIMITS.documentBytes;
  }

  // ---- claims of providers ----

  #noteSeen(edit, node, kills = this.nodes.kills[node]) {
    if (edit.saved && edit.seenAt[node]?.kills !== kills) edit.seenAt[node] = { time: this.run.now(), kills };
  }

  /** The editor must have each saved edit that its node is known to have had when the editor began to connect. */
  checkSynced(editor, node, began) {
    const isDue = ({ seenAt }) => seenAt[node]?.time < began && seenAt[node].kills === this.nodes.kills[node];
    const due = this.edits.filter(isDue);
    if (due.length > 0) this.run.count('synced claims');
    const missing = due.find((edit) => !edit.isIn(editor.doc));
    if (missing) this.run.fail('synced', `${editor.label} is synced without ${missing.name}, which was saved before`);
  }

  noteSaved(editor, claimed) {
    const { node } = editor.connection;
    const edits = claimed.filter((edit) => !edit.saved);
    if (edits.length === 0) return;
    this.run.count('saved claims');
    for (const edit of edits) {
      edit.saved = true;
      if (node !== this.nodes.down) this.#noteSeen(edit, node);
    }
    // An audit opens the document at all nodes, so some apps go without.
    if (!editor.app.options.audited || this.run.hasKills) return;
    this.#unaudited.push(...edits);
    if (!this.#isAuditing) this.run.inBackground(this.#audit());
  }

  /** The first answers after a claim must show the edits at `ack` nodes. */
  async #audit() {
    this.#isAuditing = true;
    while (this.#unaudited.length > 0) {
      const edits = this.#unaudited.splice(0);
      const docs = await this.#load();
      for (const edit of edits) {
        const copies = docs.filter((doc) => doc === null || edit.isIn(doc)).length;
        if (copies < ACK) this.run.fail('saved', `${edit.name} counts as saved, but ${copies} nodes have it`);
      }
    }
    this.#isAuditing = false;
  }

  /** The document at each node that is not down. */
  #load() {
    return Promise.all(this.nodes.indexes.filter((node) => node !== this.nodes.down).map(async (node) => {
      const kills = this.nodes.kills[node];
      const doc = await this.nodes.document(node, this.name);
      for (const edit of this.edits) if (doc && edit.isIn(doc)) this.#noteSeen(edit, node, kills);
      return doc;
    }));
  }

  /** While a node is dead, each of the others must come to have these edits. @returns {Promise<Problem | undefined>} */
  async problemOfSurvivors(edits) {
    const docs = await this.#load();
    const lost = edits.find((edit) => !docs.every((doc) => doc && edit.isIn(doc)));
    return lost && { rule: 'saved', text: `${lost.name} counted as saved, and is lost with its node` };
  }

  // ---- at rest ----

  /** What the editors themselves show. @returns {Generator<Problem>} */
  *problemsOfEditors() {
    for (const editor of this.editors.filter(({ wantsToBeIn }) => wantsToBeIn)) {
      const { label, refusal, provider } = editor;
      if (refusal) {
        if (!refusal.isJustified) yield { rule: 'refused', text: `${label} is refused without a cause: ${refusal.text}` };
      } else if (!editor.connection?.isOpen || editor.exchange.token === null || editor.app.lateTokens > 0) {
        yield { rule: 'connected', text: `${label} does not connect` };
      } else if (!editor.hasAcceptedToken) {
        yield { rule: 'told', text: `${label} is not told that its ${editor.exchange.token} token is refused` };
      } else if (!provider.synced) {
        yield { rule: 'progress', text: `${label} does not become synced` };
      } else if (!editor.hasCountedDown && (editor.isWriter || editor.hasNothingToSave)) {
        yield { rule: 'progress', text: `${label} stays at ${provider.unsyncedChanges} unsynced changes` };
      }
    }
  }

  /** @returns {Generator<Problem>} */
  *problemsOfPresence() {
    const { editors } = this;
    for (const { awareness, state, label } of editors) {
      if (!isDeepStrictEqual(awareness.getLocalState(), state)) yield { rule: 'overwritten', text: `a node has overwritten the state of ${label}` };
    }
    const present = editors.filter((editor) => editor.isPresent);
    for (const viewer of editors.filter((editor) => editor.isIn)) {
      for (const person of present.filter((other) => other !== viewer && !sees(viewer, other))) {
        yield { rule: 'presence', text: `${viewer.label} does not see the latest state of ${person.label}` };
      }
      for (const [client, state] of viewer.awareness.getStates()) {
        const isExpected = [viewer, ...present].some(({ doc }) => doc.clientID === client) || viewer.leftovers.has(client);
        if (!isExpected) yield { rule: 'absence', text: `${viewer.label} still sees ${state.user} (${client})` };
      }
    }
  }

  /** Renews only states that everybody sees, so that a long run loses none and a renewal repairs nothing. */
  renewCursors() {
    const { editors } = this;
    for (const person of editors.filter((editor) => Date.now() > editor.renewedMs + RENEWAL_MS && editor.isPresent)) {
      if (editors.every((viewer) => !viewer.isIn || !viewer.provider.synced || sees(viewer, person))) person.renewCursor();
    }
  }

  /** Compares the editors and the model with the document at each node. @returns {Promise<Problem[]>} */
  async problemsOfNodes() {
    const docs = await this.#load();
    if (docs.includes(null)) return [{ rule: 'nodes', text: `a node does not answer with ${this.name}` }];
    const [stored] = docs;
    const problems = [...this.#problemsOfEdits(docs)];
    const content = contentOf(stored);
    if (!docs.every((doc) => this.#hasSameEdits(doc, stored) && contentOf(doc) === content)) {
      problems.push({ rule: 'nodes', text: `the nodes have different versions of ${this.name}` });
    }
    for (const { doc, label } of this.editors.filter((editor) => editor.isIn)) {
      if (!covers(doc, stored) || this.edits.some((edit) => edit.isIn(stored) && !edit.isIn(doc))) {
        problems.push({ rule: 'whole', text: `${label} does not get the whole document` });
      } else if (this.#hasSameEdits(doc, stored) && contentOf(doc) !== content) {
        problems.push({ rule: 'content', text: `${label} and the nodes have the same edits, but different content` });
      }
    }
    return problems.length > 0 ? problems : this.#problemsOfHistory(content);
  }

  /** The last version must be today's content, and those of earlier rests must not have changed. */
  async #problemsOfHistory(content) {
    const node = this.nodes.reachable(this.#past.size % this.nodes.indexes.length);
    const last = await this.nodes.lastVersion(node, this.name);
    if (last === null) return [{ rule: 'history', text: `a node does not list the versions of ${this.name}` }];
    for (const [ts, expected] of [...this.#past, [last, content]]) {
      const doc = await this.nodes.documentAt(node, this.name, ts);
      if (!doc || contentOf(doc) !== expected) return [{ rule: 'history', text: `the history of ${this.name} is wrong at ${ts}` }];
    }
    this.run.count('histories');
    // A killed node may bring an edit later that has an earlier time.
    if (!this.run.hasKills) this.#past.set(last, content);
    return [];
  }

  #hasSameEdits(a, b) {
    return covers(a, b) && covers(b, a) && this.edits.every((edit) => edit.isIn(a) === edit.isIn(b));
  }

  *#problemsOfEdits(docs) {
    for (const edit of this.edits.filter((one) => !docs.some((doc) => one.isIn(doc)))) {
      const author = this.editors.find((editor) => editor.isIn && editor.copy.edits.includes(edit));
      if (edit.saved) {
        yield { rule: 'saved', text: `${edit.name} counted as saved, and is not stored` };
      } else if (edit.handedOver && !this.mayBeFull) {
        yield { rule: 'arrived', text: `${edit.name} reached the node before its author left, and is not stored` };
      } else if (author && (author.isWriter || !author.knowsOfDroppedEdits)) {
        yield { rule: 'stored', text: `${edit.name} is not stored, and ${author.label} is not told` };
      }
    }
  }
}

const sees = (viewer, person) => isDeepStrictEqual(viewer.awareness.getStates().get(person.doc.clientID), person.state);
