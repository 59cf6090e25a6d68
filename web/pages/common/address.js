import { httpUrl } from '../../packages/client/node_list.js';

export const BOARD_PREFIX = 'drawing_';
const ENCRYPTED = 'u::'; // follows the prefix for encrypted boards. No name of another board leads to such a channel
const CHANNEL_MAX = 128;
const DEFAULT = 'demo';
const ENCODED = 'u:'; // begins the channel of a name with characters that channels do not allow

/**
 * Reads the page's address: `?board=abc123` selects the board, `?stay=1` uses only this address (a load balancer's).
 *
 * @param {string} search
 * @param {boolean} [isEncrypted] The page is `/encrypted`: a board with the same name at `/` is another one.
 * @returns {{board: string, channel: string, stay: boolean}} `board`: the name as a person typed it.
 * @throws {Error} The name is too long.
 */
export function readAddress(search, isEncrypted = false) {
  const query = new URLSearchParams(search);
  const board = (query.get('board') ?? '').trim().normalize('NFC') || DEFAULT;
  return { board, channel: channelOf(board, isEncrypted), stay: stays(search) };
}

/** Whether the page must use only its own address. @param {string} search */
export const stays = (search) => ['1', 'true', ''].includes(new URLSearchParams(search).get('stay') ?? 'no');

/** @param {string} board */
const isPlain = (board) => /^[A-Za-z0-9_.:-]+$/.test(board) && !board.startsWith(ENCODED);

/** Two names never have the same channel. */
export function channelOf(board, isEncrypted) {
  const channel = BOARD_PREFIX + (isEncrypted ? ENCRYPTED : '') + (isPlain(board) ? board : ENCODED + base64Url(board));
  if (channel.length > CHANNEL_MAX) throw new Error("The board's name is too long.");
  return channel;
}

/**
 * The board that has a channel.
 *
 * @param {string} channel
 * @returns {{kind: 'board' | 'encrypted', name: string} | undefined} Undefined if no address leads to it.
 */
export function boardOf(channel) {
  const isEncrypted = channel.startsWith(BOARD_PREFIX + ENCRYPTED);
  const rest = channel.slice(BOARD_PREFIX.length + (isEncrypted ? ENCRYPTED.length : 0));
  try {
    const base64 = rest.slice(ENCODED.length).replaceAll('-', '+').replaceAll('_', '/');
    const decoded = () => new TextDecoder().decode(Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)));
    const query = new URLSearchParams({ board: rest.startsWith(ENCODED) ? decoded() : rest });
    const found = readAddress(`${query}`, isEncrypted);
    return found.channel === channel ? { kind: isEncrypted ? 'encrypted' : 'board', name: found.board } : undefined;
  } catch {
    return undefined; // it is not base64
  }
}

/** A name for a new board or room: 78 random bits. Without tokens, it is all that keeps others out. */
export function newName() {
  const digitOf = (byte, i) => (byte % (i === 0 ? 8 : 32)).toString(32);
  return [...crypto.getRandomValues(new Uint8Array(16))].map(digitOf).join('');
}

/** Whether a name has the form of newName(), maybe after a person's prefix, and so means nothing to people. */
export const isGenerated = (name) => /^([0-9a-v]{16}-)?[0-7][0-9a-v]{15}$/.test(name);

/**
 * Whether a person's token covers a drawing. It does not if the name is encoded in the channel, which then lacks her prefix.
 *
 * @param {{kind: string, name: string}} place
 * @param {string} [prefix] Hers. Nothing belongs to people who are not signed in.
 */
export const belongsTo = ({ kind, name }, prefix) =>
  Boolean(prefix) && name.startsWith(prefix) && (kind === 'text' || isPlain(name));

/** The page's address without the user and the password for a proxy, which fetch() refuses and nobody else may get. */
export function pageAddress() {
  return Object.assign(new URL(location.href), { username: '', password: '' });
}

/** The address below which this page's node has its pages. It ends with a slash. */
export const homeAddress = () => new URL('.', pageAddress()).href;

/** Changes the query and the fragment that the browser shows. A whole address would have to repeat the user and the password. */
export function showAddress(href) {
  const { search, hash } = new URL(href);
  history.replaceState(history.state, '', `./${location.pathname.split('/').pop()}${search}${hash}`);
}

/** The page's address with all that follows its `#` but the token. */
export function addressWithoutToken() {
  const secrets = new URLSearchParams(location.hash.slice(1));
  secrets.delete('token');
  return Object.assign(pageAddress(), { hash: `${secrets}` }).href;
}

function base64Url(text) {
  const bytes = String.fromCharCode(...new TextEncoder().encode(text));
  return btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/**
 * The address of a board, with the other options of the page's address.
 *
 * @param {string} href With the key of an encrypted board, if the address should have it.
 * @param {string} board
 * @param {string} [token]
 * @param {string} [element] The id of an element to which the page scrolls.
 */
export function addressOf(href, board, token, element) {
  const url = new URL(href);
  url.searchParams.set('board', board);
  url.searchParams.delete('element');
  if (element) url.searchParams.set('element', element);
  const key = new URLSearchParams(url.hash.slice(1)).get('key');
  url.hash = [key && `key=${key}`, token && `token=${token}`].filter(Boolean).join('&');
  return url.href;
}

/**
 * The address of a page at another node: the one that this page came from may be gone.
 *
 * @param {string} href
 * @param {string} home The address of the pages at this page's own node.
 * @param {string} [node] The WebSocket address of the other one. Without it, the address stays as it is.
 */
export const atNode = (href, home, node) => (node ? httpUrl(node, '') + href.slice(home.length) : href);
