// The start page at `/boards`: a person's boards, what this browser has opened, and for administrators all that the cluster has.
import { belongsTo } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { learnOtherNodes } from '../common/calls.js';
import { element, setText } from '../common/dom.js';
import { ignoreDoubleClicks } from '../common/double_clicks.js';
import { isComposing } from '../common/keys.js';
import { keepForOffline } from '../common/offline.js';
import { currentPerson, isSignedOut, personalToken, watchPerson } from '../common/session.js';
import { direction, language, loadTexts } from '../common/texts.js';
import '../common/theme.js';
import { mayList, readClaims } from '../common/token.js';
import { Account } from './account.js';
import { readArrival } from './arrival.js';
import { BestTokens } from './best_tokens.js';
import { openByName } from './by_name.js';
import { CardMenu } from './card_menu.js';
import { closeDialogs } from '../common/dialog.js';
import { Door } from './door.js';
import { allEntries, askForLastingStorage, changeEntries, currentUser, idOf, removeEntry } from '../common/entries.js';
import { Guest } from './guest.js';
import { linkToNamed, renewedToken } from '../list/links.js';
import { isRefused, syncList } from '../list/list_sync.js';
import { ListTools } from './list_tools.js';
import { findUnsaved, removeCopies } from '../list/local_copies.js';
import { NewLinks } from './new_links.js';
import { OwnList } from './own_list.js';
import { Rights } from '../list/rights.js';
import { timeOf } from './search.js';

const TYPING_MS = 250; // before the cluster is asked
const READ_MS = 2_000; // how long the tools wait for the entries
const FIRST_ANSWER_MS = 3_000; // how long the cards wait to learn whether the cluster has sign-in, and whom a proxy names

/** @typedef {import('../common/entries.js').Entry} Entry */

const { token, stay, invitation, isBackFromProxy, isDamaged } = readArrival() ?? (await new Promise(() => {}));
addEventListener('hashchange', () => location.reload()); // another token
ignoreDoubleClicks();
const rights = new Rights(token, stay);
const bestTokens = new BestTokens(token, (entry, one) => isRefused(entry, one, 'unauthorized'));
const clusterAnswer = rights.askCluster();
void learnOtherNodes();

const $ = (/** @type {string} */ id) => document.getElementById(id);
const texts = await loadTexts();
const search = /** @type {HTMLInputElement} */ ($('search'));
Object.assign(document.documentElement, { lang: language, dir: direction });
showHeading(false);
search.placeholder = texts.search;
search.setAttribute('aria-label', texts.search);

/** @param {boolean} isFrontDoor Nobody is signed in, and there are no boards to call hers. */
function showHeading(isFrontDoor) {
  document.title = isFrontDoor ? `${texts.doorJoin} · inkmesh` : `${texts.boards} · inkmesh`;
  setText(document.querySelector('h1'), isFrontDoor ? 'inkmesh' : texts.boards);
}

/** @param {string} text What has gone wrong. */
function say(text) {
  setText($('message'), text);
  if (text) $('message').scrollIntoView({ block: 'nearest' });
}

const page = { say, refresh, menuItems: () => listTools.items };
const account = new Account(texts, page);
const door = new Door($('door'), $('tools'), texts);
const guest = new Guest($('guest'), texts, page);
const menu = new CardMenu(texts, rights, page);
const own = new OwnList($('own'), texts, menu);
$('guests').append(element('h2', {}, texts.guestBoards));
const guests = new OwnList($('guests'), texts, menu);
const newLinks = new NewLinks($('new'), texts, rights, say);
openByName($('by-name'), texts, (place) =>
  linkToNamed({ ...place, stay }, [...own.entries, ...guests.entries], rights.tokens),
);
const listTools = new ListTools($('list-tools'), $('list-result'), texts, () => {
  askForLastingStorage();
  return refresh();
});

/** Whose entries the page shows. @type {string | undefined} */
let shownUser;
/** Whose list the nodes were asked for. Until then, an empty list says nothing. @type {string | undefined} */
let syncedUser;

/** A user's entries with the best tokens. Expired ones are permanently replaced by newer ones of the same user. @param {string} user */
async function readEntries(user) {
  const entries = await allEntries(user);
  const tokens = [...new Set([token, ...entries.map((entry) => entry.token)])].filter(Boolean);
  /** @param {Entry | undefined} entry */
  const renewed = (entry) => {
    const newer = entry?.token && renewedToken(entry, tokens);
    return newer ? { ...entry, token: newer } : undefined;
  };
  const outdated = entries.filter(renewed);
  if (outdated.length > 0) await changeEntries(outdated, renewed, user);
  // An entry from another device does not know that this one is behind a load balancer.
  const isListed = (/** @type {Entry} */ entry) => user && (belongsTo(entry, user) || entry.linkedAt);
  const current = entries.map((entry) => renewed(entry) ?? (stay && isListed(entry) ? { ...entry, stay } : entry));
  return bestTokens.apply(current, user);
}

/** @param {string} user */
async function showCards(user) {
  try {
    const [entries, others, isUnsaved] = await Promise.all([
      readEntries(user),
      user ? readEntries('') : [],
      findUnsaved(),
    ]);
    if (user !== shownUser) return;
    const ids = new Set(entries.map(idOf));
    const onlyOfGuests = others.filter((entry) => !ids.has(idOf(entry)));
    const whenEmpty = user ? syncedUser === user && texts.nothingOwnYet : !rights.hasSignIn && texts.nothingYet;
    own.show(user, entries, isUnsaved, whenEmpty || '');
    guests.show('', onlyOfGuests, isUnsaved);
    void bestTokens.check().then((isNews) => isNews && show());
  } catch (error) {
    console.warn('inkmesh: the list cannot be read:', error);
    own.show(shownUser, [], () => false, texts.noList);
  }
}

function showTools() {
  const newest = [...own.entries, ...guests.entries].sort((a, b) => timeOf(b) - timeOf(a));
  rights.tokens = [...new Set([token, ...newest.map((entry) => entry.token)])].filter(
    (one) => one && !bestTokens.isRefused(one),
  );
  document.body.classList.toggle('has-cards', newest.length > 0);
  account.show();
  door.show(rights);
  guest.show(!shownUser, newest.length > 0, token);
  showHeading(door.isShown && newest.length === 0);
  document.body.classList.toggle('has-door', door.isShown);
  newLinks.show(newest.length === 0 && !shownUser); // her boards may still be on their way
  search.hidden = newest.length === 0 && door.isShown;
  setText(listTools.hint, shownUser ? texts.listHintOwn : texts.listHint);
  // Her list on the nodes has everything but keys, and a guest of such a cluster can ask for a link again.
  $('list-tools').hidden = rights.hasSignIn ? !own.entries.some(({ key }) => key) : newest.length === 0;
  // With sign-in, a name alone opens nothing.
  $('by-name').hidden = rights.hasSignIn && !token && !rights.cluster.open?.length;
  $('guests').hidden = guests.entries.length === 0;
  $('tools').hidden = false;
  $('tools').classList.toggle('few', $('new').querySelector('a[href]') === null);
}

/** Shows what the browser has now: other tabs change the entries, and who is signed in. */
async function show() {
  const user = currentUser();
  if (shownUser !== user) {
    shownUser = user;
    closeDialogs();
    own.show(user, [], () => false);
    if (user) say('');
    else if (!isSignedOut()) say(texts.signInEnded);
  }
  // A frozen tab can lock the databases for any time. The tools then work without the tokens of the entries.
  await atMost(READ_MS, showCards(user).then(showTools));
  showTools();
}

/** Merges the person's list on the nodes with her entries. */
async function sync() {
  const user = currentUser();
  if (!user) return;
  try {
    const deleted = await syncList(user);
    if (deleted.length > 0) await removeCopies(deleted);
    await Promise.all(deleted.map((entry) => removeEntry(entry, user)));
    syncedUser = user;
    if ($('message').textContent.startsWith(texts.listOffline)) say('');
  } catch (error) {
    const reason = error.code === 'unavailable' ? '' : ` (${error.message})`;
    if (!$('message').textContent) setText($('message'), texts.listOffline + reason);
  }
  await show();
}

/** Resolves before the nodes have answered. */
async function refresh() {
  await show();
  void sync();
}

async function start() {
  listenToSearch();
  if (isDamaged) say(`${texts.linkDamaged} ${texts.askForLink}`);
  if (invitation !== undefined) await account.accept(invitation);
  else if (isBackFromProxy) await account.returnFromProxy();
  shownUser = currentUser();
  // The sign-in may have ended since the last visit, and a proxy may know that somebody else is at this browser.
  if (currentPerson()?.via === 'proxy' && !isBackFromProxy) await atMost(FIRST_ANSWER_MS, personalToken(true));
  await personalToken();
  watchPerson(() => void refresh());
  if (!rights.cluster.sign_in) await atMost(FIRST_ANSWER_MS, clusterAnswer);
  await refresh();
  if (own.entries.length > 0) askForLastingStorage();
  document.addEventListener('visibilitychange', () => document.hidden || void refresh());
  addEventListener('pageshow', ({ persisted }) => persisted && void refresh());
  for (const type of ['focus', 'online']) addEventListener(type, () => void refresh());
  if (mayList(readClaims(token))) listCluster().catch((error) => say(`${texts.partMissing} (${error.message})`));
  void keepForOffline();

  await clusterAnswer;
  // A refused invitation must not be followed by somebody else's boards.
  if (invitation === undefined && !isBackFromProxy && rights.cluster.sign_in === 'proxy') await account.askProxy();
  await (currentUser() === shownUser ? show() : refresh());
}

function listenToSearch() {
  const filter = () => [own, guests].forEach((list) => list.filter(search.value));
  search.addEventListener('input', filter);
  search.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && !isComposing(event) && search.value)
      document.querySelector('.card')?.querySelector('a')?.click();
  });
  if (search.value) filter(); // it was typed while the page loaded
  // On a phone, the keyboard would cover the list.
  if (matchMedia('(hover: hover)').matches && document.activeElement === document.body) search.focus();
}

async function listCluster() {
  const { ClusterList } = await import('./cluster_list.js');
  const all = new ClusterList($('all'), texts, { token, stay }, own, menu);
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let typing;
  search.addEventListener('input', () => {
    clearTimeout(typing);
    typing = setTimeout(() => all.filter(search.value), TYPING_MS);
  });
  all.filter(search.value);
}

// The page counts as started while it waits for an answer to its question about an invitation.
start().catch((error) => {
  console.error('inkmesh:', error);
  say(`${texts.actionFailed} (${error.message})`);
});
