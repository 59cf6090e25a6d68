// The start page at `/boards`: what this browser has opened, and for administrators all that the cluster has.
import { readAddress } from '../common/address.js';
import { element, icon } from '../common/dom.js';
import { isComposing } from '../common/keys.js';
import { keepForOffline } from '../common/offline.js';
import { direction, language, loadTexts } from '../common/texts.js';
import '../common/theme.js';
import { mayList, readClaims, readToken } from '../common/token.js';
import { openByName } from './by_name.js';
import { ClusterList } from './cluster_list.js';
import { askForLastingStorage } from './entries.js';
import { linkToNamed, linkToNew } from './links.js';
import { ListTools } from './list_tools.js';
import { OwnList } from './own_list.js';
import { timeOf } from './search.js';

const TYPING_MS = 250; // before the cluster is asked

const texts = await loadTexts();
const token = readToken(location.hash);
const { stay } = readAddress(location.search);
const search = /** @type {HTMLInputElement} */ (document.getElementById('search'));
const own = new OwnList(document.getElementById('own'), texts);

Object.assign(document.documentElement, { lang: language, dir: direction });
document.title = `${texts.boards} · inkmesh`;
document.querySelector('h1').textContent = texts.boards;
search.placeholder = texts.search;
search.setAttribute('aria-label', texts.search);

/** The page's token, then those of the entries, newest first. */
function knownTokens() {
  const newest = [...own.entries].sort((a, b) => timeOf(b) - timeOf(a));
  return [...new Set([token, ...newest.map((entry) => entry.token)])].filter(Boolean);
}

/** The links get new names whenever they may have been used. */
function showNewLinks() {
  const tokens = knownTokens();
  for (const [kind, link] of newLinks) link.href = linkToNew(kind, tokens, stay);
}

/** @type {[import('./entries.js').Place['kind'], string, string][]} */
const kinds = [
  ['board', texts.newBoard, texts.aboutBoard],
  ['pad', texts.newPad, texts.aboutPad],
  ['text', texts.newText, texts.aboutText],
];
if (isSecureContext) kinds.push(['encrypted', texts.newEncryptedBoard, texts.aboutEncrypted]);
const newLinks = new Map(
  kinds.map(([kind, text, about]) => {
    const className = kind === 'board' ? 'control primary' : 'control outlined';
    return [kind, element('a', { className }, icon(kind), element('span', {}, text), element('small', {}, about))];
  }),
);
const newOnes = document.getElementById('new');
newOnes.append(...newLinks.values());
for (const type of ['click', 'auxclick']) newOnes.addEventListener(type, () => setTimeout(showNewLinks));

async function refresh() {
  await own.refresh();
  showNewLinks();
}
openByName(document.getElementById('by-name'), texts, (place) =>
  linkToNamed({ ...place, stay }, own.entries, knownTokens()),
);
new ListTools(document.getElementById('list-tools'), texts, () => {
  askForLastingStorage();
  return refresh();
});
await refresh();
if (own.entries.length > 0) askForLastingStorage();
document.addEventListener('visibilitychange', () => document.hidden || void refresh());
addEventListener('pageshow', ({ persisted }) => persisted && void refresh());
addEventListener('focus', () => void refresh());
addEventListener('hashchange', () => location.reload()); // another token

const all = mayList(readClaims(token)) && new ClusterList(document.getElementById('all'), texts, { token, stay }, own);
/** @type {ReturnType<typeof setTimeout> | undefined} */
let typing;
search.addEventListener('input', () => {
  own.filter(search.value);
  clearTimeout(typing);
  if (all) typing = setTimeout(() => all.filter(search.value), TYPING_MS);
});
search.addEventListener('keydown', (event) => {
  if (event.key === 'Enter' && !isComposing(event) && search.value)
    document.querySelector('.card')?.querySelector('a')?.click();
});
if (search.value) own.filter(search.value); // it was typed while the page loaded
if (all) all.filter(search.value);
// On a phone, the keyboard would cover the list.
if (matchMedia('(hover: hover)').matches && document.activeElement === document.body) search.focus();
void keepForOffline();
