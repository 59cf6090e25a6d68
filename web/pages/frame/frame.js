// What board, pad and text share around their editors: the header, the entry on the start page, the person's name, and the page
// for somebody without access.
import { Visit } from '../list/visit.js';
import { Emitter } from '../../packages/client/emitter.js';
import { addressWithoutToken, homeAddress, isGenerated, showAddress } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { callNodes } from '../common/calls.js';
import { fileNameOf, saveFile } from '../common/files.js';
import { ignoreDoubleClicks } from '../common/double_clicks.js';
import { FullPanel } from './full_panel.js';
import { fullInWords } from '../common/full_words.js';
import { Gate } from './gate.js';
import { sendGuestChanges } from './guest_changes.js';
import { Header } from './header.js';
import { isOtherLink } from '../common/identity.js';
import { KeptChanges } from './kept_changes.js';
import { askAboutKept } from './kept_question.js';
import { useShortcutKeys } from '../common/keys.js';
import { Leave } from './leave.js';
import { LinkSource } from './link_source.js';
import { whyRefused } from './link_words.js';
import { ownLook, renameSelf } from '../common/look.js';
import { describe } from '../common/mark.js';
import { notices } from '../common/notices.js';
import { keepForOffline } from '../common/offline.js';
import { oldPensOfDrawing } from './old_pens.js';
import { PensSwitch } from './pens_switch.js';
import { PeoplePanel } from './people_panel.js';
import { currentPerson, isSignedOut, publicIdOf, watchPerson } from '../common/session.js';
import { SharePanel } from './share_panel.js';
import { language } from '../common/texts.js';
import '../common/theme.js';
import { DrawingTitle, cleanTitle } from '../common/title.js';

const SLOW_MS = 5_000; // then the mark tells how many changes wait
const HOME_MS = 500; // how long the way to the start page waits for the last thumbnail
const RENEW_CHECK_MS = 60_000;
const RECOVER_MS = 1_000; // between two attempts with a renewed token. It doubles up to RENEW_CHECK_MS

/**
 * @typedef {object} FrameEvents
 * @property {[title: string]} rename The person wants another title. Call showTitle() with it.
 * @property {[look: {name: string, color: string}]} look The person has another name.
 * @property {[person: import('./people_panel.js').Person]} goTo The person wants to see where somebody is.
 * @property {[isWatching: boolean]} watching `isWatching` has changed.
 * @property {[isReadOnly: boolean]} readOnly `isReadOnly` has changed.
 * @property {[]} done The editor should take the focus.
 * @property {[]} access `links.access` has arrived.
 * @property {[]} reconnect There is a new token in place of the refused one.
 * @property {[]} disconnect The person has signed out or left, so the token must not be used any more.
 */

/** @typedef {{channel: string, frozen: boolean, on: (event: 'frozen', listener: () => void) => unknown}} Freezable */

export class Frame {
  header;
  people;
  share;
  visit;
  /** This person's name and colour. */
  look;
  /** Her id as others see it, if she has signed in. @type {string | undefined} */
  user;
  /** Empty if there is none. */
  title = '';
  /** The pens are down for this person. The editor takes no input, and what is not saved yet waits. */
  isWatching = false;
  /** This person lacks the right to write, and so nodes refuse her the history. */
  isReadOnly = false;
  credential;
  links;
  gate;
  /** The data of this person's strokes that no node has stored. follow() sets it. @type {() => unknown[]} */
  unsaved = () => [];
  texts;
  #pens;
  /** @type {Freezable | undefined} */
  #subscription;
  #fullPanel;
  /** Why the changes that wait have found no room. @type {import('../common/full_words.js').Full | undefined} */
  #full;
  /** @type {(() => Promise<boolean>) | undefined} */
  #makeRoom;
  /** They find the work that waits under this person's other links. @type {(() => Promise<import('./kept_question.js').KeptWork[]>)[]} */
  #keptFinders = [];
  #placeholder;
  /** The address of the start page. */
  #start;
  #isSignedOut = false;
  #isRecovering = false;
  #isNamedAccepted = false;
  /** @type {boolean | undefined} */
  #isBlocked = false;
  #isText;
  #events = new Emitter();
  /** @type {[import('../common/mark.js').PageState, Error | undefined]} */
  #shown;
  #isSlow = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #slowTimer;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {import('../common/entries.js').Place} place
   * @param {import('../common/credential.js').Credential} credential
   * @param {(token?: string) => string} linkWith Returns the address of the page with this token.
   */
  constructor(texts, place, credential, linkWith) {
    const { kind, name, token, stay } = place;
    const claims = { ...credential.claims, sub: publicIdOf(credential.claims.sub ?? credential.named?.person.id) };
    const start = `${homeAddress()}boards${stay ? '?stay=1' : ''}`;
    ignoreDoubleClicks();
    document.body.append(notices);
    this.texts = texts;
    this.#isText = kind === 'text';
    this.credential = credential;
    const leave = new Leave(texts, {
      ...{ place, credential, door: start },
      hasUnsaved: () => this.#hasUnsaved,
      download: () => this.gate.rescue() && (() => this.#download()),
      close: async () => {
        const written = this.visit.end();
        this.#events.emit('disconnect');
        await written;
        return !this.visit.isUnkept;
      },
    });
    this.look = ownLook(claims);
    this.user = claims.sub;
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
    this.links = new LinkSource(texts, credential, { linkWith, place });
    this.share = new SharePanel(texts, this.links, {
      name: isEncrypted || credential.token ? undefined : name,
      kind: texts[kind],
    });
    this.#start = start;
    this.gate = new Gate(texts, start);
    this.#placeholder = isGenerated(name) ? texts.untitled : cleanTitle(name);
    this.header = new Header(texts, {
      home: token ? `${start}#token=${token}` : start,
      placeholder: this.#placeholder,
      kind,
      people: this.people,
      share: this.share,
      rename: (title) => this.rename(title),
      done: () => this.#events.emit('done'),
    });
    this.#fullPanel = new FullPanel(texts, { download: () => this.#download(), makeRoom: () => this.makeRoom() });
    this.header.actions.before(this.#fullPanel.button, this.#fullPanel.panel);
    this.#pens = new PensSwitch(texts, (isDown) => this.#freeze(isDown));
    this.header.actions.before(this.#pens.button, this.#pens.notice);
    this.header.element.append(leave.button);
    this.header.home.addEventListener('click', (event) => this.#goHome(event));
    this.showState({ connection: 'opening', waiting: 0, readOnly: true });
    void this.visit.before.then(() => this.showState(...this.#shown));
    this.links.changed = () => {
      this.share.refresh();
      this.showState(...this.#shown);
      this.#events.emit('access');
    };
    void this.links.learn();
    watchPerson(() => this.#personChanged());
    // A connection asks for a token only when its last one ends. By then, the stored one must not have expired too.
    if (credential.owner) setInterval(() => credential.personal(), RENEW_CHECK_MS);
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
    if (!this.isWatching) this.#events.emit('rename', cleanTitle(title));
  }

  /**
   * @param {import('../common/mark.js').PageState} state Its `readOnly` says what nodes allow, regardless of `isWatching`.
   * @param {Error} [error] Why the drawing cannot be opened.
   */
  showState(state, error) {
    const before = this.#shown?.[0].connection;
    if (this.#isSignedOut) state = { ...state, connection: 'refused', reason: undefined, problem: undefined };
    this.#shown = [state, error];
    this.#watchWaiting(state.waiting === 0);
    const { connection, readOnly } = state;
    const isShut = Boolean(error) || connection === 'refused' || connection === 'deleted';
    const isLive = !isShut && connection === 'live';
    if (isLive) this.#isNamedAccepted ||= this.credential.named?.isNamed;
    if (this.isReadOnly !== Boolean(readOnly)) this.#events.emit('readOnly', (this.isReadOnly = !this.isReadOnly));
    if (isLive && !state.error) this.links.mayWrite = !readOnly;
    if (connection === 'live' && before !== 'live' && before !== 'opening' && !this.links.access)
      void this.links.learn();
    // A newer version of a refused change waits in its place, and has not been refused yet.
    this.#full = state.full ?? (state.waiting > 0 && isLive ? this.#full : undefined);
    const mark = describe({ ...state, full: this.#full }, this.texts, error, this.#isSlow);
    // In doubt, nobody is invited to write what may never be saved.
    if (this.#isBlocked !== false && this.#isText && connection === 'offline' && !state.overdue)
      mark.advice = mark.detail = this.#isBlocked ? this.texts.needsWebSockets : '';
    if (this.#isBlocked && !this.#isText && isLive && !(mark.advice ?? mark.detail))
      mark.advice = mark.detail = this.texts.overHttp;
    if (this.visit.isUnkept && !isShut && !readOnly && !state.error && !state.overdue)
      mark.advice = mark.detail = this.texts.storageFailed;
    const wasWatching = this.isWatching;
    const isDown = this.#subscription?.frozen === true;
    this.isWatching = isDown && !this.links.mayAdminister;
    const isWatching = this.isWatching && !isShut;
    if (isWatching && mark.advice === this.texts.goOn) mark.advice = mark.detail = '';
    this.#pens.show({ isDown, maySwitch: this.#maySwitchPens && !isShut, isWatching });
    const person = { mayMakeRoom: this.makeRoom !== undefined, isText: this.#isText };
    const full = this.#full && !isShut ? fullInWords(this.#full, person, this.texts, language) : undefined;
    this.#fullPanel.show(full);
    if (full) mark.detail ??= full.why;
    this.header.showState(mark, { isShut, isLive, readOnly: readOnly || isWatching });
    if (connection === 'deleted') this.visit.deleted();
    else if (isShut) this.visit.refused();
    else if (isLive) this.visit.opened(!readOnly);
    this.#showGate(state);
    if (isLive && !readOnly && !isWatching && this.#keptFinders.length > 0) void this.#askAboutKept();
    if (connection === 'refused' && before !== 'refused') void this.#recover();
    if (this.isWatching !== wasWatching) this.#events.emit('watching', this.isWatching);
  }

  /**
   * Shows "Pens down" while the drawing is frozen.
   *
   * @param {Freezable} subscription
   * @param {import('./old_pens.js').OldPens} old
   */
  followPens(subscription, old) {
    this.#subscription = subscription;
    this.#pens.followOld(old);
    const show = () => {
      const { credential } = this;
      // The owner has come by her own edit link, whose changes nodes now refuse. Her waiting changes are kept for the next page.
      if (subscription.frozen && credential.owner && credential.link && credential.allows(['write'])) {
        showAddress(addressWithoutToken());
        location.reload();
      }
      this.showState(...this.#shown);
    };
    subscription.on('frozen', show);
    if (subscription.frozen) show();
  }

  /** @param {boolean} isFrozen */
  async #freeze(isFrozen) {
    const path = `channels/${this.#subscription.channel}/${isFrozen ? 'freeze' : 'unfreeze'}`;
    await callNodes('POST', path, { token: await this.credential.strongest() });
  }

  /** Where everybody administers the drawing, nobody would have to watch. */
  get #maySwitchPens() {
    const { links } = this;
    return links.mayAdminister && !links.isEverybodyAdmin && !this.#shown[0].readOnly;
  }

  /** Opens the dialog "Make room". Undefined unless this person may use it. */
  get makeRoom() {
    return this.links.mayAdminister ? this.#makeRoom : undefined;
  }

  /** @param {() => Promise<boolean>} action Opens the page's dialog "Make room", and returns whether something was removed. */
  offerRoom(action) {
    this.#makeRoom = action;
    this.showState(...this.#shown);
  }

  get #hasUnsaved() {
    return this.#shown[0].waiting > 0 || this.unsaved().length > 0;
  }

  /**
   * Asks the person about work that waits under his other links, as soon as he may write.
   *
   * @param {() => Promise<import('./kept_question.js').KeptWork[]>} find
   */
  offerKept(find) {
    this.#keptFinders.push(find);
    this.showState(...this.#shown);
  }

  async #askAboutKept() {
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: changes of other links stay unread:', error);
    const found = await Promise.all(this.#keptFinders.splice(0).map((find) => find().catch(warn)));
    const works = found.flatMap((some) => some || []);
    if (works.length > 0 && !this.gate.isShown) await askAboutKept(this.texts, works, (file) => this.#download(file));
  }

  /** Saves the unsaved work as a file. */
  #download(rescued = this.gate.rescue()) {
    if (rescued) saveFile(rescued.blob, `${this.fileName}.${rescued.extension}`);
  }

  /** Notes when changes have been waiting for long. @param {boolean} isRestart The time counts from now on. */
  #watchWaiting(isRestart) {
    if (isRestart) {
      clearTimeout(this.#slowTimer);
      [this.#isSlow, this.#slowTimer] = [false, undefined];
    }
    if (this.#shown[0].waiting === 0) return;
    this.#slowTimer ??= setTimeout(() => {
      this.#isSlow = true;
      this.showState(...this.#shown);
    }, SLOW_MS);
  }

  /** @param {boolean | undefined} isBlocked HTTP works, but WebSockets do not. Undefined while that is only suspected. */
  showBlocked(isBlocked) {
    this.#isBlocked = isBlocked;
    this.showState(...this.#shown);
  }

  /** @param {import('../common/mark.js').PageState} state */
  #showGate({ connection, reason, problem, overdue }) {
    const isDeleted = connection === 'deleted';
    const isShut = isDeleted || connection === 'refused';
    if (isShut !== this.gate.isShown) this.header.showTitle(isShut ? '' : this.title);
    if (!isShut) {
      const hadFocus = this.gate.isShown;
      this.gate.show(undefined);
      return hadFocus && this.#events.emit('done');
    }
    const { owner } = this.credential;
    const mayHelp = !isDeleted && (owner !== undefined || !currentPerson());
    const isLost = isDeleted || overdue > 0 || this.visit.isUnkept;
    return this.gate.show({
      why: isDeleted ? 'shutDeleted' : whyRefused(this.credential, problem),
      reason,
      signIn: (mayHelp && (this.links.access?.sign_in ?? owner?.via)) || 'off',
      unsaved: this.#hasUnsaved ? (isLost ? 'lost' : 'kept') : undefined,
    });
  }

  /** Nodes refuse the page's token. The owner may have a better one, or get it once the proxy answers again. */
  async #recover() {
    const { owner, link } = this.credential;
    // Nodes may have refused only the token with his name. The next attempt uses a new one, or the link itself.
    if (!owner && this.#isNamedAccepted) setTimeout(() => this.#events.emit('reconnect'), RECOVER_MS);
    this.#isNamedAccepted = false;
    if (!owner || this.#isRecovering) return;
    this.#isRecovering = true;
    if (link) {
      showAddress(addressWithoutToken());
      location.reload();
      return;
    }
    const isRefused = () => !this.#isSignedOut && this.#shown[0].connection === 'refused';
    let tried = this.credential.currentOwner?.token;
    for (let ms = RECOVER_MS; isRefused(); ms = Math.min(2 * ms, RENEW_CHECK_MS)) {
      const token = await this.credential.personal(true);
      if (token && token !== tried && isRefused()) this.#events.emit('reconnect');
      tried = token;
      await new Promise((resolve) => setTimeout(resolve, ms));
    }
    this.#isRecovering = false;
  }

  #personChanged() {
    const { owner, currentOwner, link, named } = this.credential;
    // Signing out forgets the links that he has opened. If his sign-in has only run out, the page continues with the link.
    if (named && !owner && !named.isSignedIn && (isSignedOut() || currentPerson())) {
      void this.visit.end();
      this.#events.emit('disconnect');
      location.replace(this.#start);
      return;
    }
    if (owner && !currentOwner && !link) {
      this.#isSignedOut = true;
      this.#events.emit('disconnect');
      this.showState(...this.#shown);
      // A sign-in that has run out leaves the page open, because it must tell her about unsaved changes.
      if (!isSignedOut() && !currentPerson()) return;
    }
    if (owner || currentOwner) location.reload();
    else this.showState(...this.#shown);
  }

  /**
   * @param {string} title Cleaned; empty for none.
   * @param {boolean} isCurrent False while the drawing may have a title that has not arrived.
   */
  showTitle(title, isCurrent) {
    this.title = title;
    if (!this.gate.isShown) this.header.showTitle(title);
    if (title || isCurrent) this.visit.note({ title });
  }

  /**
   * Shows the title, the pens and the people of a board or pad, and notes when it changes, until its client is closed.
   *
   * @param {import('../../packages/client/editor.js').Editor} drawing
   * @param {import('./kept_changes.js').Wanted['layer']} [layer] Of an encrypted board.
   */
  follow(drawing, layer) {
    const { client, subscription } = drawing;
    const title = new DrawingTitle(drawing);
    const showTitle = () => this.showTitle(title.value, subscription.complete);
    this.on('rename', (wanted) => {
      title.rename(wanted, this.look.name);
      showTitle();
    });
    title.watch(showTitle);
    this.followPens(subscription, oldPensOfDrawing(drawing));

    // A shape that is being dragged counts as waiting, but not for a node.
    const noteGesture = (/** @type {PointerEvent} */ { buttons }) => {
      if (buttons && !this.#isSlow && client.state.waiting === 0) this.#watchWaiting(true);
    };
    addEventListener('pointermove', noteGesture, true);

    const isOverHttp = () => client.state.transport === 'http';
    const showPeople = () => {
      if (isOverHttp() !== this.#isBlocked) this.showBlocked(isOverHttp());
      if (isOverHttp()) return this.people.showUnknown(this.texts.overHttp);
      const present = subscription.present.map((person) => ({ ...person, isSelf: person.client === client.client }));
      return this.people.show(present, subscription.total);
    };
    subscription.on('presence', showPeople);
    showPeople();

    const noteAuth = () => {
      const { welcome } = client._connection;
      if (welcome)
        this.links.areTokensIgnored = Boolean(this.credential.token) && welcome.token_expires_in_s === undefined;
    };
    client.on('state', noteAuth);
    noteAuth();

    /** @param {readonly {ts?: number}[]} strokes */
    const noteTime = (strokes) =>
      this.visit.changed(strokes.reduce((last, { ts = 0 }) => Math.max(last, ts), 0) / 1_000);
    subscription.on('strokes', noteTime);
    noteTime(drawing.strokes);
    this.#followAccess(drawing);
    this.#followKept(drawing, layer);
    const { credential } = this;
    this.offerRoom(async () => {
      const { makeRoom } = await import('../removal/make_room.js');
      const token = () => credential.strongest();
      return makeRoom(this.texts, { client, channel: drawing.channel, token, unsaved: this.unsaved });
    });
  }

  /** @param {import('../../packages/client/editor.js').Editor} drawing @param {import('./kept_changes.js').Wanted['layer']} layer */
  #followKept(drawing, layer) {
    const { credential } = this;
    const { token, named, storageUser: user, identity } = credential;
    if (!token) return;
    if (named && user !== credential.guestStorageUser)
      sendGuestChanges(credential, drawing, layer).catch((error) =>
        console.warn("inkmesh: a guest's changes still wait:", error),
      );
    this.offerKept(async () => {
      const isWanted = (/** @type {string | undefined} */ owner) => isOtherLink(owner, identity);
      const kept = await KeptChanges.find({ channel: drawing.channel, user, isWanted, layer });
      const add = () => kept.send(token, drawing.client);
      return kept.isEmpty ? [] : [{ add, discard: () => kept.discard(), rescue: () => this.gate.rescue(kept) }];
    });
  }

  /** @param {import('../../packages/client/editor.js').Editor} drawing */
  #followAccess({ client, subscription }) {
    /** A deletion empties the client's queue. @type {unknown[]} */
    const dropped = [];
    /** @param {readonly {data?: unknown, cancelled?: boolean}[]} publishes */
    const dataOf = (publishes) => publishes.flatMap(({ data, cancelled }) => (cancelled || !data ? [] : [data]));
    client.on('refused', (publish, { code }) => code === 'deleted' && dropped.push(...dataOf([publish])));
    const ofClosedTab = () => /** @type {any} */ (client)._leftovers?.waiting ?? [];
    this.unsaved = () => [...dataOf(ofClosedTab()), ...dropped, ...dataOf(client.waiting)];

    // The library deletes the browser's copy when a channel is refused. Without a valid token, it must not show offline either.
    const dropCopy = (message = '') => subscription.emit('refused', { code: 'unauthorized', message });
    const noteRefusal = () => client.state.phase === 'refused' && dropCopy(client.state.reason);
    client.on('unauthorized', noteRefusal);
    noteRefusal();
    this.on('reconnect', () => client.connect());
    this.on('disconnect', () => {
      dropCopy();
      client.close();
    });
    this.showState(...this.#shown);
  }

  /** @param {MouseEvent} event */
  async #goHome(event) {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    await atMost(HOME_MS, this.visit.flush());
    location.assign(this.header.home.href);
  }
}
