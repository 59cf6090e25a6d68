// Writes an HTTP request in the different ways that RFC 9110 and 9112 call equal, and reads the answer from a socket.
import { once } from 'node:events';
import net from 'node:net';
import { gunzipSync } from 'node:zlib';
import { PATIENCE_MS } from '../support/process.mjs';

/**
 * @typedef {{method: string, path: string, query: string[], headers: Record<string, string | string[]>, body: Buffer}} Request
 *   `query` has encoded pairs. A header whose value is an array is a list.
 * @typedef {{status: number, headers: Record<string, string>, body: string}} Answer
 * @typedef {(count: number) => number} Choose Returns a number below `count`. 0 selects the usual spelling.
 */

const CASELESS_LISTS = ['accept', 'accept-encoding', 'connection', 'expect', 'transfer-encoding', 'upgrade'];

/** @param {number} seed 0: always the usual spelling. @returns {Choose} */
function chooser(seed) {
  let state = seed * 7919;
  return (count) => {
    state = (state * 48271) % 2147483647;
    return state % count;
  };
}

/** @param {string} text @param {Choose} choose */
const anyCase = (text, choose) => text.replace(/[a-z]/gi, (c) => [c, c.toLowerCase(), c.toUpperCase()][choose(3)]);

/** @param {Request} request @param {Choose} choose */
function targetOf({ path, query }, choose) {
  const target = path + (query.length > 0 ? `?${query.join('&')}` : '');
  const encoded = target.replace(/%..|[\w.~-]/g, (part) => {
    if (part.length > 1) return anyCase(part, choose);
    return choose(4) === 3 ? anyCase(`%${part.charCodeAt(0).toString(16)}`, choose) : part;
  });
  return (choose(2) ? anyCase('http://localhost', choose) : '') + encoded;
}

/** @param {string} name @param {string | string[]} value @param {Choose} choose */
function headerLines(name, value, choose) {
  const space = () => ['', ' ', '\t', '  '][choose(4)];
  const start = () => `${anyCase(name, choose)}:${space()}`;
  if (!Array.isArray(value))
    return `${start()}${value.replace(/^(Bearer|localhost)/, (word) => anyCase(word, choose))}${space()}\r\n`;
  const elements = value.map((each) =>
    CASELESS_LISTS.includes(name) ? anyCase(each, choose).replace(';', `${space()};${space()}`) : each,
  );
  const separator = [',', `${space()},${space()}`, ', ,', `\r\n${start()}`][choose(4)];
  return `${start()}${elements.join(separator)}${['', ','][choose(2)]}\r\n`;
}

/** @param {Buffer} body @param {Choose} choose */
function chunked(body, choose) {
  const sizeLine = (size) =>
    `${'0'.repeat(choose(3))}${anyCase(size.toString(16), choose)}${['', ';a', ' ; a="b;c"'][choose(3)]}\r\n`;
  let text = '';
  for (let at = 0; at < body.length; ) {
    const chunk = body.toString('latin1', at, at + 1 + choose(body.length));
    text += `${sizeLine(chunk.length)}${chunk}\r\n`;
    at += chunk.length;
  }
  return Buffer.from(`${text}${sizeLine(0)}${['', 'Took: 1\r\n'][choose(2)]}\r\n`, 'latin1');
}

/** A repeated header becomes a list. @param {Buffer} bytes @returns {Answer} */
function parseAnswer(bytes) {
  const end = bytes.indexOf('\r\n\r\n');
  const [first, ...lines] = bytes.toString('latin1', 0, end).split('\r\n');
  const status = Number(first.split(' ')[1]);
  const rest = bytes.subarray(end + 4);
  if (status === 100) return parseAnswer(rest);
  const headers = {};
  for (const line of lines) {
    const name = line.slice(0, line.indexOf(':')).toLowerCase();
    headers[name] = (name in headers ? `${headers[name]}, ` : '') + line.slice(name.length + 2);
  }
  if (status === 101 || rest.length === 0) return { status, headers, body: '' };
  return { status, headers, body: (headers['content-encoding'] ? gunzipSync(rest) : rest).toString('latin1') };
}

/**
 * @param {string} base The address of a node.
 * @param {Request} request
 * @param {number} [seed] Selects the spelling. With an odd one, the body is chunked.
 * @returns {Promise<Answer>}
 */
export async function exchange(base, request, seed = 0) {
  const choose = chooser(seed);
  const headers = { host: 'localhost', connection: ['te', 'close'], ...request.headers };
  const isChunked = seed % 2 === 1 && !headers.upgrade;
  if (isChunked) headers['transfer-encoding'] = ['chunked'];
  else if (request.body.length > 0) headers['content-length'] = '0'.repeat(choose(2)) + request.body.length;
  if (request.body.length > 0 && choose(2)) headers.expect = ['100-continue'];
  const lines = [];
  for (const [name, value] of Object.entries(headers))
    lines.splice(choose(lines.length + 1), 0, headerLines(name, value, choose));

  const { hostname, port } = new URL(base);
  const socket = net.connect({ host: hostname, port: Number(port), noDelay: true });
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const parts = [];
  socket.on('data', (part) => parts.push(part));
  socket.write(`${request.method} ${targetOf(request, choose)} HTTP/1.1\r\n${lines.join('')}\r\n`);
  const sendBody = () => socket.write(isChunked ? chunked(request.body, choose) : request.body);
  if (headers.expect) socket.once('data', sendBody);
  else sendBody();
  try {
    await once(socket, headers.upgrade ? 'data' : 'end', { signal });
  } finally {
    socket.destroy();
  }
  return parseAnswer(Buffer.concat(parts));
}
