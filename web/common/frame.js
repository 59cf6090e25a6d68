// What board, pad and text share around their editors: the header, the entry on the start page, and the person's name.
import { Visit } from '../boards/visit.js';
import { Emitter } from '../client/emitter.js';
import { homeAddress, isGenerated } from './address.js';
import { fileNameOf } from './files.js';
import { Header } from './header.js';
import { useShortcutKeys } from './keys.js';
import { rightsInWords } from './link_words.js';
import { ownLook, renameSelf } from './look.js';
import { describe } from './mark.js';
import { keepForOffline } from './offline.js';
import { PeoplePanel } from './people_panel.js';
import { SharePanel } from './share_panel.js';
import { language } from './texts.js';
import './theme.js';
import { DrawingTitle, cleanTitle } from './title.js';
import { isPersonal, readClaims } from './token.js';

const SLOW_MS = 5_000; // then the mark tells how many changes wait
const LEAVE_MS = 500; // how long the way to the start page waits for the last thumbnail

/**
 * @typedef {object} FrameEvents
 * @property {[title: string]} rename The person wants another title. Call showTitle() with it.
 * @property {[look: {name: string, color: string}]} look The person has another name.
 * @property {[person: import('./people_panel.js').Person]} goTo The person wants to see where somebody is.
 * @property {[]} done The editor should take the focus.
 */

export class Frame {
  header;
  people;
  share;
  visit;
  /** This person's name and colour. */
  look;
  /** Empty if there is none. */
  title = '';
  /** Whether a node has shown that the cluster has no `auth`. Then a token neither limits a link nor grants anything. */
  areTokensIgnored = false;
  #texts;
  #hasToken;
  #placeholder;
  /** Undefined until a node has accepted the link. @type {boolean | undefined} */
  #mayWrite;
  #events = new Emitter();
  /** @type {[import('./mark.js').PageState, Error | undefined]} */
  #shown;
  #isSlow = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #slowTimer;

  /**
   * @param {import('./texts.js').Texts} texts
   * @param {import('../boards/entries.js').Place} place
   * @param {(token?: string) => string} linkWith Returns the address of the page with this token.
   */
  constructor(texts, place, linkWith) {
    const { kind, name, token, stay } = place;
    const claims = readClaims(token);
    this.#texts = texts;
    this.#hasToken = token !== undefined;
    this.look = ownLook(claims);
    this.visit = new Visit(place);
    this.people = new PeoplePanel(texts, {
      name: claims.name ? undefined : this.look.name,
      rename: (wanted) => {
        this.look = renameSelf(wanted, claims);
        this.#events.emit('look', this.look);
        return this.look.name;
      },
      goTo: (person) => this.#events.emit('goTo', person),
    });
    const isEncrypted = kind === 'encrypted';
    const rights = () =>
      this.areTokensIgnored ? texts.shareEdit : rightsInWords(claims, this.#mayWrite, texts, language);
    this.share = new SharePanel(texts, {
      link: () => linkWith(isPersonal(claims) ? undefined : token),
      explain: () => rights() + (isEncrypted ? ` ${texts.onlyKey}` : ''),
      name: isEncrypted || token ? undefined : name,
      kind: texts[kind],
    });
    this.#placeholder = isGenerated(name) ? texts.untitled : cleanTitle(name);
    this.header = new Header(texts, {
      home: `${homeAddress()}boards${stay ? '?stay=1' : ''}${token ? `#token=${token}` : ''}`,
      placeholder: this.#placeholder,
      kind,
      people: this.people,
      share: this.share,
      rename: (title) => this.rename(title),
      done: () => this.#events.emit('done'),
    });
    this.header.home.addEventListener('click', (event) => this.#leave(event));
    this.showState({ connection: 'opening', waiting: 0, readOnly: true });
    void this.visit.before.then(() => this.showState(...this.#shown));
    useShortcutKeys();
    void keepForOffline();
  }

  /**
   * @template {keyof FrameEvents} Name
   * @param {Name} name
   * @param {(...values: FrameEvents[Name]) => void} listener
   * @returns {() => void} Removes the listener.
   */
  on(name, listener) {
    return this.#events.on(name, listener);
  }

  /** The name of saved files, without an extension. */
  get fileName() {
    return fileNameOf(this.title || this.#placeholder);
  }

  /** Asks the page to store another title. @param {string} title */
  rename(title) {
    this.#events.emit('rename', cleanTitle(title));
  }

  /**
   * @param {import('./mark.js').PageState} state
   * @param {Error} [error] Why the drawing cannot be opened.
   */
  showState(state, error) {
    this.#shown = [state, error];
    if (state.waiting === 0) {
      clearTimeout(this.#slowTimer);
      [this.#isSlow, this.#slowTimer] = [false, undefined];
    } else {
      this.#slowTimer ??= setTimeout(() => {
        this.#isSlow = true;
        this.showState(...this.#shown);
      }, SLOW_MS);
    }
    const { connection, readOnly } = state;
    const isShut = Boolean(error) || connection === 'refused' || connection === 'deleted';
    const isLive = !isShut && connection === 'live';
    if (isLive && !state.error) this.#mayWrite = !readOnly;
    const mark = describe(state, this.#texts, error, this.#isSlow);
    if (this.visit.isUnkept && !isShut && !readOnly && !state.error && !state.overdue)
      mark.advice = mark.detail = this.#texts.storageFailed;
    this.header.showState(mark, { isShut, isLive, readOnly });
    if (connection === 'deleted') this.visit.deleted();
    else if (isShut) this.visit.refused();
    else if (isLive) this.visit.opened(!readOnly);
  }

  /**
   * @param {string} title Cleaned; empty for none.
   * @param {boolean} isCurrent False while the drawing may have a title that has not arrived.
   */
  showTitle(title, isCurrent) {
    this.title = title;
    this.header.showTitle(title);
    if (title || isCurrent) this.visit.note({ title });
  }

  /**
   * Shows the title and the people of a board or pad, and notes when it changes, until its client is closed.
   *
   * @param {import('../client/editor.js').Editor} drawing
   */
  follow(drawing) {
    const { client, subscription } = drawing;
    const title = new DrawingTitle(drawing);
    const showTitle = () => this.showTitle(title.value, subscription.complete);
    this.on('rename', (wanted) => {
      title.rename(wanted);
      showTitle();
    });
    drawing.on('changed', showTitle);
    subscription.on('live', showTitle);
    client.on('ack', showTitle);
    client.on('refused', showTitle);
    showTitle();

    const showPeople = () => {
      const present = subscription.present.map((person) => ({ ...person, isSelf: person.client === client.client }));
      this.people.show(present, subscription.total);
    };
    subscription.on('presence', showPeople);
    showPeople();

    const noteAuth = () => {
      const { welcome } = client._connection;
      if (welcome) this.areTokensIgnored = this.#hasToken && welcome.token_expires_in_s === undefined;
    };
    client.on('state', noteAuth);
    noteAuth();

    /** @param {readonly {ts?: number}[]} strokes */
    const noteTime = (strokes) =>
      this.visit.changed(strokes.reduce((last, { ts = 0 }) => Math.max(last, ts), 0) / 1_000);
    subscription.on('strokes', noteTime);
    noteTime(drawing.strokes);
  }

  /** @param {MouseEvent} event */
  async #leave(event) {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    await Promise.race([this.visit.flush(), new Promise((resolve) => setTimeout(resolve, LEAVE_MS))]);
    location.assign(this.header.home.href);
  }
}
