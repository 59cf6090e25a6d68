var __create = Object.create;
var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __getProtoOf = Object.getPrototypeOf;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toESM = (mod, isNodeMode, target) => (target = mod != null ? __create(__getProtoOf(mod)) : {}, __copyProps(
  // If the importer is in node compatibility mode or this is not an ESM
  // file that has been converted to a CommonJS file using a Babel-
  // compatible transform (i.e. "__esModule" has not been set), then set
  // "default" to the CommonJS "module.exports" for node compatibility.
  isNodeMode || !mod || !mod.__esModule ? __defProp(target, "default", { value: mod, enumerable: true }) : target,
  mod
));
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// server/index.js
var index_exports = {};
__export(index_exports, {
  CallError: () => CallError,
  Client: () => Client,
  addChanges: () => addChanges,
  channelOfRoom: () => channelOfRoom
});
module.exports = __toCommonJS(index_exports);

// server/client.js
var import_node_crypto3 = require("node:crypto");
var import_promises3 = require("node:timers/promises");

// server/arguments.js
var YEAR_1971_MS = Date.UTC(1971, 0);
var YEAR_10000_MS = Date.UTC(1e4, 0);
var TIMER_MS_MAX = 2 ** 31 - 1;
var WITHOUT_JSON = ["Map", "Set", "Promise", "ArrayBuffer", "Blob", "File"];
var YES = /^\s*(1|true|t|yes|y|on)\s*$/i;
var NO = /^\s*(0|false|f|no|n|off|none|null|undefined|)\s*$/i;
var warned = /* @__PURE__ */ new Set();
function warnOnce(text) {
  if (warned.has(text)) return;
  warned.add(text);
  process.emitWarning(text, "InkmeshWarning");
}
function refuse(name, expected) {
  throw new TypeError(`${name} must be ${expected}`);
}
var classOf = (value) => Object.prototype.toString.call(value).slice("[object ".length, -1);
var isBytes = (value) => classOf(value) === "Uint8Array";
var losesContent = (value) => typeof value === "object" && WITHOUT_JSON.includes(classOf(value)) && value.size !== 0;
var isOn = (value) => typeof value === "string" ? !NO.test(value) : Boolean(value);
var ANY = (value) => value;
function FLAG(value, name) {
  if (typeof value === "string" && isOn(value) && !YES.test(value))
    warnOnce(`${name} is neither true nor false, and is taken as true`);
  return isOn(value);
}
function FUNCTION(value, name) {
  if (typeof value === "function") return value;
  if (value) warnOnce(`${name} is ignored, because it is not a function`);
  return void 0;
}
function DURATION(value, name) {
  if (value === "") return void 0;
  if (!Number.isNaN(Number(value))) return Math.max(Number(value), 0);
  warnOnce(`${name} is ignored, because it is not a number of milliseconds`);
  return void 0;
}
function TIMER(value, name) {
  const ms = DURATION(value, name);
  return ms && Math.min(ms, TIMER_MS_MAX);
}
function TIME(value, name) {
  const time = new Date(typeof value === "string" && /^(?!\d{4}$)\d+$/.test(value) ? Number(value) : value);
  if (time.getTime() >= YEAR_1971_MS && time.getTime() < YEAR_10000_MS) return time;
  return refuse(name, "a Date or milliseconds since 1970 (not seconds), in the years 1971 to 9999");
}
function COUNT(value, name) {
  if (value === false || value === "") return void 0;
  const count = ["number", "string", "bigint"].includes(typeof value) ? Number(String(value).trim() || NaN) : NaN;
  return count >= 0 && count < 2 ** 53 ? Math.floor(count) : refuse(name, "a number of strokes");
}
function NAME(value, name) {
  if (value === false) return void 0;
  return typeof value === "string" || Number.isFinite(value) ? String(value) : refuse(name, "one string");
}
function TABLE(value, name) {
  return losesContent(value) ? refuse(name, `a plain object, because JSON has no ${classOf(value)}`) : value || void 0;
}
var camelCase = (name) => name.replace(/(?<=[a-z])_([a-z])/g, (_, letter) => letter.toUpperCase());
var OFF_AT_ZERO = ["dryRun", "soft", "ifEmpty", "ifNotExists", "ephemeral", "removed", "since", "after", "ttl"];
var asks = (name, value) => OFF_AT_ZERO.includes(name) ? isOn(value) : ![void 0, null, false, ""].includes(value);
function optionsOf(rules, given) {
  const { call, options = {}, ambiguousOptions = {}, refused = [], ambiguous = [], ignored = [] } = rules;
  if (given === true || typeof given === "string" && given)
    warnOnce(`${call} ignores a ${typeof given} in place of an object with options`);
  if (!given || !["object", "function"].includes(typeof given)) return {};
  const others = Object.keys(given).filter((name) => !Object.hasOwn(options, name));
  const listed = [Object.keys(ambiguousOptions), refused, ambiguous, ignored].flat();
  const isRecord = others.some((name) => !listed.includes(camelCase(name)));
  for (const name of others) {
    const isIn = (list) => list.includes(camelCase(name)) && asks(camelCase(name), given[name]);
    if (isIn(refused) || !isRecord && isIn(ambiguous))
      throw new TypeError(`${call} does not support ${name}, and would do something else without it`);
    if (!isRecord && isIn(ignored)) warnOnce(`${call} has no option ${name}, and ignores it`);
  }
  const read = {};
  const meant = Object.entries(ambiguousOptions).filter(([name]) => !isRecord && others.includes(name));
  for (const [name, kind] of [...Object.entries(options), ...meant]) {
    const value = given[name] === void 0 || given[name] === null ? void 0 : kind(given[name], name);
    if (value !== void 0) read[name] = value;
  }
  return read;
}
var jsonOf = (fields) => JSON.stringify(fields, (_, value) => {
  if (typeof value === "number" && !Number.isFinite(value)) warnOnce(`JSON has no ${value}, so it is sent as null`);
  else if (losesContent(value)) warnOnce(`JSON has no ${classOf(value)}, so its content is not sent`);
  return value;
});

// server/calls.js
var CONDITIONS = [
  "ifMatch",
  "ifNoneMatch",
  "ifUnmodifiedSince",
  "ifVersion",
  "ifEmpty",
  "ifNotExists",
  "expectedVersion",
  "expectedSeq",
  "dryRun",
  "validateOnly"
];
var RANGE = ["since", "until", "before", "after"];
var PARTS = ["version", "etag", "since", "until", "after", "strokes", "ids", "seq", "prefix", "filter", "where"];
var DEADLINES = ["signal", "timeout", "timeoutMs"];
function CERTIFICATES(value, name) {
  const textOf = (one) => String(isBytes(one) ? Buffer.from(one) : one);
  if (value && ![value].flat().some((one) => textOf(one).includes("-----BEGIN")))
    warnOnce(`${name} has no certificate in PEM: pass the text of the file, not its name`);
  return value;
}
var VERSION = (value) => /^(?:W\/)?"?(\w+)"?$/.exec(String(value))?.[1];
var POSITION = (value, name) => typeof value === "string" || value === false ? value || void 0 : refuse(name, "the `before` of an earlier result");
var FILTER = (value, name) => value === "" ? refuse(name, "a string that is not empty") : NAME(value, name);
function SIGNAL(value, name) {
  if (!value) return void 0;
  return [value, value.signal].find((one) => one?.aborted !== void 0) ?? refuse(name, "an AbortSignal");
}
var PERMANENT = (value, name) => FLAG(value, name) || refuse(name, "true, because a deletion cannot be undone");
var CLIENT = {
  call: "new Client()",
  options: {
    secret: ANY,
    keyId: ANY,
    audience: ANY,
    token: ANY,
    timeoutMs: TIMER,
    retryMs: DURATION,
    ca: CERTIFICATES
  },
  ignored: ["timeout", "timeoutMs", "retryMs", "keyId"]
};
var TOKEN = {
  call: "token()",
  refused: ["ttlS", "ttl", "ttlMs", "ttlSeconds", "expiresIn", "notBefore"],
  ambiguous: ["expiresAt", "maxAge", "subject", "jwtid"],
  ignored: ["algorithm", "audience", "issuer", "keyid"]
};
var PUBLISH = {
  call: "publish()",
  options: { removes: TABLE, client: ANY, op: ANY },
  refused: CONDITIONS,
  ambiguous: ["ttl", "expiresIn", "expiresAt", "ephemeral"],
  ignored: [...DEADLINES, "idempotencyKey"]
};
var HISTORY = {
  call: "history()",
  options: { cursor: TABLE, partial: FLAG },
  ambiguousOptions: { last: COUNT, before: POSITION },
  ambiguous: ["since", "until", "after", "removed"],
  ignored: [...DEADLINES, "limit"]
};
var DOCUMENT = {
  call: "document()",
  options: { version: VERSION, partial: FLAG },
  ignored: [...DEADLINES, "ifNoneMatch"]
};
var LIST = { call: "a list", ambiguous: RANGE, ignored: [...DEADLINES, "limit"] };
var CONNECTIONS = {
  call: "connections()",
  options: { channel: FILTER, room: FILTER, user: FILTER },
  ambiguous: ["sub", "userId", "client", "node", "prefix"],
  ignored: [...DEADLINES, "limit"]
};
var REVOKE = {
  call: "revoke()",
  options: { sub: ANY, jti: ANY, until: TIME, before: TIME },
  refused: [...CONDITIONS, "issuedBefore", "issuedAfter"],
  ambiguous: ["channel", "room", "since", "after", "except"],
  ignored: DEADLINES
};
var AFTER_REVOKE = { ...REVOKE, options: {}, ambiguous: [...REVOKE.ambiguous, "before"] };
var DELETE = {
  call: "delete()",
  options: { room: ANY },
  refused: [...CONDITIONS, "olderThan", "before", "soft"],
  ambiguous: [...PARTS, "user", "client"],
  ignored: DEADLINES
};
var DELETE_OPTIONS = {
  ...DELETE,
  options: { permanent: PERMANENT },
  refused: [...DELETE.refused, ...PARTS, "removes", "cursor", "keep"],
  ambiguous: ["user", "client", "op", "origin", "room", "from", "to", "limit"]
};
var hasOrigins = (value) => Object.keys(value ?? {}).some((name) => name.includes("~"));
var namesStrokes = (value) => Array.isArray(value) ? value.length > 0 : typeof value === "object" && (hasOrigins(value) || /~/.test(value?.origin) || Number.isInteger(value?.op) && Boolean(value.client));
var FOLLOW = {
  call: "follow()",
  options: {
    prefix: NAME,
    feed: FLAG,
    fromNow: FLAG,
    untilIdle: FLAG,
    everyMs: TIMER,
    signal: SIGNAL,
    roomOf: FUNCTION,
    onError: FUNCTION
  },
  ignored: ["cursor", "since", "fromNow", "untilIdle", "everyMs", "roomOf", "onError"]
};
var ADD_CHANGES = { call: "addChanges()", options: { reset: FLAG } };

// server/names.js
var import_node_crypto = require("node:crypto");
var ROOM = "yjs:";
var LONG_ROOM = "yjs:::";
function channelOfRoom(room) {
  const escaped = Buffer.from(room).toString("latin1").replace(/[^\w.-]/g, (byte) => `:${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return escaped.length <= 124 ? ROOM + escaped : LONG_ROOM + (0, import_node_crypto.createHash)("sha256").update(room).digest("hex");
}
function part(name) {
  if (typeof name !== "string" || !name) throw new TypeError("a channel or room must be a string that is not empty");
  return encodeURIComponent(name);
}
var channelPath = (channel) => `/channels/${part(channel)}`;
var documentPath = (room) => `/documents/${part(room)}`;
var documentPathOfChannel = (channel) => channel.startsWith(LONG_ROOM) ? void 0 : `/documents/${channel.slice(ROOM.length).replaceAll(":", "%")}`;
function withQuery(path, query) {
  const given = Object.entries(query).filter(([, value]) => (value ?? "") !== "").map(([name, value]) => `${name}=${encodeURIComponent(typeof value === "string" ? value : JSON.stringify(value))}`);
  return given.length > 0 ? `${path}?${given.join("&")}` : path;
}

// server/nodes.js
var import_node_http = __toESM(require("node:http"), 1);
var import_node_https = __toESM(require("node:https"), 1);
var import_promises = require("node:timers/promises");
var import_node_util = require("node:util");
var AVOID_MS = 6e4;
var CallError = class extends Error {
  /**
   * @param {string} code An error code of the protocol, or `unreachable`, `bad_answer`, `incomplete` or `unknown_room`.
   * @param {string} message
   * @param {number} [status] That of HTTP, or 0.
   */
  constructor(code, message, status = 0) {
    super(`${code}: ${message}`);
    this.name = "CallError";
    this.code = code;
    this.status = status;
  }
};
var isRefusal = (error) => error instanceof CallError && error.code !== "bad_answer" && error.status >= 400 && error.status < 500 && ![408, 429].includes(error.status);
function objectOf({ status, body }) {
  const foreign = () => new CallError("bad_answer", `the answer with status ${status} is not from an inkmesh node`, status);
  let value;
  try {
    value = JSON.parse(new import_node_util.TextDecoder().decode(body));
  } catch {
    throw foreign();
  }
  if (value && typeof value === "object" && status >= 200 && status < 300) return value;
  throw value?.code ? new CallError(value.code, value.message, status) : foreign();
}
var badNodes = () => new TypeError(
  "nodes must be an address such as http://127.0.0.1:8081 or a list of them, without password, query or fragment"
);
function urlOf(address) {
  const text = String(address).trim();
  const isSeveral = /[,\s]https?:/i.test(text);
  if (isSeveral || !/^https?:\/\/[^?#@]+$/i.test(text)) throw badNodes();
  try {
    return new URL(address);
  } catch {
    throw badNodes();
  }
}
var Nodes = class {
  /** @type {{url: URL, agent: http.Agent, avoidUntil: number}[]} */
  #nodes;
  #current = 0;
  #token;
  #timeoutMs;
  /**
   * @param {string[]} urls
   * @param {{token: () => Promise<string | undefined>, timeoutMs: number, ca?: string}} options
   */
  constructor(urls, { token, timeoutMs, ca }) {
    if (urls.length === 0) throw badNodes();
    this.#nodes = urls.map(urlOf).map((url) => ({
      url,
      agent: new (url.protocol === "https:" ? import_node_https.default : import_node_http.default).Agent({ keepAlive: true, ...ca && { ca } }),
      avoidUntil: 0
    }));
    this.#token = token;
    this.#timeoutMs = timeoutMs;
  }
  next() {
    this.#current = (this.#current + 1) % this.#nodes.length;
  }
  close() {
    for (const { agent } of this.#nodes) agent.destroy();
  }
  /**
   * @param {string} target
   * @param {Call} call
   * @returns {Promise<any>}
   */
  async call(target, call) {
    const { retryMs, read = objectOf } = call;
    const deadline = performance.now() + retryMs;
    let failure;
    for (let pauseMs = 100; ; pauseMs = Math.min(2 * pauseMs, 2e3)) {
      const nodes = this.#nodes.map((_, step) => (this.#current + step) % this.#nodes.length);
      const responsive = nodes.filter((node) => this.#nodes[node].avoidUntil <= performance.now());
      for (const node of failure || responsive.length === 0 ? nodes : responsive) {
        try {
          const result = read(await this.#send(node, target, call, Boolean(failure)));
          this.#current = node;
          return result;
        } catch (error) {
          if (!(error instanceof CallError) || isRefusal(error)) throw error;
          failure = error;
        }
      }
      if (performance.now() + pauseMs > deadline) throw failure;
      await (0, import_promises.setTimeout)(pauseMs * (0.5 + Math.random() / 2));
    }
  }
  /**
   * @param {number} index
   * @param {string} target
   * @param {Call} call
   * @param {boolean} isRepeat
   * @returns {Promise<Answer>}
   */
  async #send(index, target, call, isRepeat) {
    const node = this.#nodes[index];
    const token = await this.#token();
    const body = call.body?.(isRepeat);
    const request = (node.url.protocol === "https:" ? import_node_https.default : import_node_http.default).request(node.url, {
      agent: node.agent,
      method: call.method,
      path: node.url.pathname.replace(/\/+$/, "") + target,
      timeout: this.#timeoutMs,
      headers: {
        ...call.headers,
        ...token && { authorization: `Bearer ${token}` },
        ...body && { "content-type": "application/json", "content-length": Buffer.byteLength(body) }
      }
    });
    request.on("timeout", () => {
      node.avoidUntil = performance.now() + AVOID_MS;
      request.destroy(new Error(`no answer for ${this.#timeoutMs} ms`));
    });
    try {
      const response = await new Promise((resolve, reject) => {
        request.on("response", resolve).on("error", reject).end(body);
      });
      const chunks = [];
      for await (const chunk of response) chunks.push(chunk);
      return { status: response.statusCode, headers: response.headers, body: Buffer.concat(chunks) };
    } catch (error) {
      if (request.reusedSocket && ["ECONNRESET", "EPIPE"].includes(error.code))
        return this.#send(index, target, call, true);
      throw new CallError("unreachable", `${node.url.host}: ${error.message || error.code}`);
    }
  }
};

// server/reader.js
var import_promises2 = require("node:timers/promises");

// client/number_ranges.js
var REMOVES_BYTES_MAX = 48 * 1024;
var UNPROVEN = /^(\w{8})-(\d+)[eo]?~unproven$/;
var NumberRanges = class {
  /** @type {Removes} Sorted, and neither overlapping nor adjacent. */
  all = {};
  /** @type {Map<string, Map<string, number>>} By epoch: its unproven names, and their times. */
  #unproven = /* @__PURE__ */ new Map();
  /** @param {Removes} [removes] */
  constructor(removes = {}) {
    this.add(removes);
  }
  /** @param {{origin: string, seq: number, ts?: number}} stroke */
  has({ origin, seq, ts }) {
    for (const [name, latest] of this.#unproven.get(origin?.slice(-8)) ?? [])
      if (ts <= latest && this.has({ origin: name, seq })) return true;
    const ranges = this.all[origin] ?? [];
    return ranges[countWhile(ranges, ([, last]) => last < seq)]?.[0] <= seq;
  }
  /** @param {Removes} removes Ranges in any order. */
  add(removes) {
    for (const origin in removes) {
      this.all[origin] = joined([...this.all[origin] ?? [], ...removes[origin]]);
      const [, epoch, latest] = UNPROVEN.exec(origin) ?? [];
      if (epoch) this.#unproven.set(epoch, (this.#unproven.get(epoch) ?? /* @__PURE__ */ new Map()).set(origin, +latest));
    }
  }
};
function countWhile(list, isBefore) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = low + high >>> 1;
    if (isBefore(list[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}
function joined(ranges) {
  const result = [];
  let last;
  for (const range of ranges.sort((a, b) => a[0] - b[0])) {
    if (last && range[0] <= last[1] + 1) last[1] = Math.max(last[1], range[1]);
    else result.push(last = [...range]);
  }
  return result;
}

// client/drawing.js
function compareStrokes(a, b) {
  return a.ts - b.ts || (a.origin === b.origin ? a.seq - b.seq : a.origin < b.origin ? -1 : 1);
}
var comparePlaces = (a, b) => compareStrokes(a.place ?? a, b.place ?? b) || compareStrokes(a, b);
var opKey = ({ client, op }) => `${client} ${op}`;
var VERSION2 = "~replaced";
var UNPROVEN_LEAD_US = 12e7;
function shapeOf({ client = "", op, removes }) {
  for (const name in removes) if (name.endsWith(VERSION2)) return name;
  let hash = 0;
  for (const character of client) hash = (131 * hash + character.charCodeAt(0)) % 1e9;
  return `${op}-${hash}${VERSION2}`;
}
var Drawing = class {
  /** As that of Emitter. */
  [Symbol.toStringTag] = "inkmesh";
  /** @type {Map<string, string>} By the (client, op) of all strokes: the shape. Empty if the stroke is removed. */
  #ops = /* @__PURE__ */ new Map();
  /** The numbers that removals have named, also of strokes that have not arrived. */
  #removed = new NumberRanges();
  /** @type {DrawnStroke<T>[]} */
  #strokes = [];
  /** @type {Map<string, DrawnStroke<T>[]>} By shape: all received copies of all its versions that are not removed, the lowest first. */
  #shapes = /* @__PURE__ */ new Map();
  /** @type {Map<string, DrawnStroke<T> | undefined>} The shapes that the current call changes, and what was shown of them. */
  #before = /* @__PURE__ */ new Map();
  /** @type {Map<string, object>} By shape: its next version, which no node has sent yet. */
  #next = /* @__PURE__ */ new Map();
  /** In painting order. Do not change it. @returns {readonly DrawnStroke<T>[]} */
  get strokes() {
    return this.#strokes;
  }
  /** All received copies of a stroke in the drawing. A removal must name each of them. @returns {readonly DrawnStroke<T>[]} */
  copies(client, op) {
    const key = opKey({ client, op });
    return this.versions(this.#ops.get(key)).filter((stroke) => opKey(stroke) === key);
  }
  /**
   * Strokes that make an equal drawing, as JSON: a removal of all removed strokes, and all copies of the others.
   *
   * @returns {Stroke[]}
   */
  get content() {
    return [
      { removes: { ...this.#removed.all } },
      ...[...this.#shapes.values()].flat().map((stroke) => ({ ...stroke, removes: stroke.removes && { [shapeOf(stroke)]: [[1, 1]] } }))
    ];
  }
  clear() {
    this.#strokes = [];
    this.#shapes.clear();
    this.#removed = new NumberRanges();
    this.#ops.clear();
  }
  /**
   * Takes strokes, removals and gaps, in any order. If a stroke is already in the drawing, a lower copy moves it, and a
   * higher one changes nothing.
   *
   * @param {Iterable<Stroke>} strokes
   * @returns {number} How many strokes at the beginning of the drawing are unchanged and need no repainting.
   */
  add(strokes) {
    const list = [...strokes];
    const named = namedBy(list);
    this.#removed.add(named);
    const numbers = new NumberRanges(named);
    const isGone = (copy) => numbers.has(copy);
    for (const [shape, copies] of Object.keys(named).length ? this.#shapes : []) {
      if (copies.some(isGone)) this.#change(shape, copies, copies.filter(isGone));
    }
    for (const stroke of list) {
      if (!("data" in stroke)) continue;
      const shape = shapeOf(stroke);
      const copies = this.versions(shape);
      if (!this.#ops.has(opKey(stroke))) this.#ops.set(opKey(stroke), shape);
      if (copies.some((copy) => compareStrokes(copy, stroke) === 0)) continue;
      this.#change(shape, [...copies, stroke].sort(compareStrokes), this.#removed.has(stroke) ? [stroke] : []);
    }
    return this.#update();
  }
  /** All received copies of all versions of a shape. @returns {readonly DrawnStroke<T>[]} */
  versions(shape) {
    return this.#shapes.get(shape) ?? [];
  }
  /** What people see of a shape: its last version, which may still be on its way to the nodes. */
  latest(shape) {
    const copies = this.versions(shape);
    return this.#next.get(shape) ?? copies.filter((copy) => copies.find((one) => opKey(one) === opKey(copy)) === copy).pop();
  }
  /**
   * While the next version of a shape is on its way, the drawing does not show the shape.
   *
   * @param {string} shape
   * @param {object} [next] Undefined: no version is on its way.
   * @returns {number} As for add().
   */
  setNext(shape, next) {
    this.#change(shape, this.versions(shape));
    if (next) this.#next.set(shape, next);
    else this.#next.delete(shape);
    return this.#update();
  }
  #shown(shape) {
    return this.#next.has(shape) ? void 0 : this.latest(shape);
  }
  /** `removed`: with each of these strokes, all its copies go. */
  #change(shape, copies, removed = []) {
    if (!this.#before.has(shape)) this.#before.set(shape, this.#shown(shape));
    for (const stroke of removed) this.#ops.set(opKey(stroke), "");
    const left = copies.filter((copy) => this.#ops.get(opKey(copy)));
    if (left.length) this.#shapes.set(shape, left);
    else this.#shapes.delete(shape);
  }
  /** Puts what is new into its place, and takes out what is not shown any more. */
  #update() {
    const gone = /* @__PURE__ */ new Set();
    const fresh = [];
    for (const [shape, before] of this.#before) {
      const stroke = this.#shown(shape);
      if (stroke === before) continue;
      if (before) gone.add(before);
      if (stroke) fresh.push(stroke);
    }
    this.#before.clear();
    const [lowest] = [...gone, ...fresh].sort(comparePlaces);
    if (!lowest) return this.#strokes.length;
    const same = countWhile(this.#strokes, (stroke) => comparePlaces(stroke, lowest) < 0);
    const changed = [...this.#strokes.splice(same), ...fresh].filter((stroke) => !gone.has(stroke));
    for (const stroke of changed.sort(comparePlaces)) this.#strokes.push(stroke);
    return same;
  }
};
function namedBy(strokes) {
  const named = {};
  for (const stroke of strokes) {
    const { origin, seq, first = seq, ts, removes } = stroke;
    const last = "data" in stroke ? seq - 1 : seq;
    addNumbers(named, removes);
    for (const name in origin && removes) {
      if (name.endsWith("~unproven") && !(parseInt(name.slice(9)) <= ts + UNPROVEN_LEAD_US)) delete named[name];
    }
    if (first <= last) addNumbers(named, { [origin]: [[first, last]] });
  }
  return named;
}
function addNumbers(removes, more) {
  for (const from in more) if (!from.endsWith(VERSION2)) (removes[from] ??= []).push(...more[from]);
}

// server/reads.js
var LAST_MAX = 1e4;
var UNKNOWN = "unknown";
var incomplete = () => new CallError("incomplete", "nodes that may have more do not answer");
var withoutVersion = () => new CallError("bad_answer", "the answer has no version: it needs release 0.3.0");
var cannotScrollBack = () => new CallError(
  "bad_answer",
  "a node of release 0.5.0 or earlier has answered, which cannot scroll back: start again after its upgrade"
);
async function readHistory(nodes, channel, { last, before, ...options }) {
  if (last === void 0 || options.cursor) {
    if (before) refuse("before", "passed with last, and without a cursor");
    return readLog(nodes, channel, options);
  }
  if (before === UNKNOWN) throw cannotScrollBack();
  const history = before ? { strokes: [], cursor: {}, version: "", complete: true, before } : await readNewest(nodes, channel, last, options);
  while (history.strokes.length < last && history.before && history.before !== UNKNOWN) {
    const rest = { last: Math.min(last - history.strokes.length, LAST_MAX), before: history.before };
    const page = await readEarlierPage(nodes, channel, { ...options, ...rest });
    history.strokes = [...page.strokes, ...history.strokes];
    history.before = page.before;
    history.complete &&= page.complete;
  }
  return { ...history, visible: () => visibleOf(history.strokes) };
}
async function readNewest(nodes, channel, last, options) {
  let log = await readLog(nodes, channel, { ...options, last: Math.min(last, LAST_MAX) }).catch((error) => {
    if (error instanceof CallError && error.status === 400) return void 0;
    throw error;
  });
  if (log?.before !== void 0) return log;
  if (!log || last > LAST_MAX) log = await readLog(nodes, channel, options);
  return { ...log, strokes: last > 0 ? log.visible().slice(-last) : [], before: UNKNOWN };
}
function readEarlierPage(nodes, channel, { last, before, partial, retryMs }) {
  const read = (answer) => {
    const page = objectOf(answer);
    if (page.before === void 0) throw cannotScrollBack();
    if (!(page.complete || partial)) throw incomplete();
    return page;
  };
  return nodes.call(withQuery(`${channelPath(channel)}/strokes`, { last, before }), { retryMs, read });
}
function visibleOf(strokes) {
  const drawing = new Drawing();
  drawing.add(strokes);
  return [...drawing.strokes];
}
async function readLog(nodes, channel, { cursor, last, partial, retryMs }) {
  const read = (answer) => {
    const page = objectOf(answer);
    if (!page.version) throw withoutVersion();
    if (!(page.more || page.complete || partial)) throw incomplete();
    return page;
  };
  const strokes = [];
  const visible = () => visibleOf(strokes);
  for (; ; ) {
    const query = last === void 0 ? { cursor } : { last, plain: 1 };
    const page = await nodes.call(withQuery(`${channelPath(channel)}/strokes`, query), { retryMs, read });
    strokes.push(...page.strokes);
    [cursor, last] = [page.cursor, void 0];
    const { version, complete, before } = page;
    if (!page.more) return { strokes, visible, cursor, version, complete, ...before !== void 0 && { before } };
  }
}
function readDocument(nodes, path, { version, partial, retryMs }) {
  const read = (answer) => {
    if (answer.status !== 200 && answer.status !== 304) objectOf(answer);
    const tag = /^(?:W\/)?"(\w+)"$/.exec(String(answer.headers.etag));
    if (!tag || !answer.headers["inkmesh-complete"]) throw withoutVersion();
    const complete = answer.headers["inkmesh-complete"] === "true";
    if (!(complete || partial)) throw incomplete();
    return { update: answer.status === 200 ? answer.body : null, version: tag[1], complete };
  };
  return nodes.call(path, { retryMs, read, headers: version ? { "if-none-match": `W/"${version}"` } : {} });
}
async function* readList(nodes, path, { prefix, retryMs }) {
  prefix = NAME(prefix ?? "", "prefix");
  const read = (answer) => {
    const page = objectOf(answer);
    if (!page.complete) throw incomplete();
    return page;
  };
  for (let page = { more: true, after: null, entries: [] }; page.more; yield* page.entries)
    page = await nodes.call(withQuery(path, { prefix, after: page.after }), { retryMs, read });
}

// server/rows.js
var DOCUMENT_KEY = "-doc";
var isDocument = ({ key }) => key.endsWith(DOCUMENT_KEY);
var keyOf = (entry) => entry.id + ("room" in entry && entry.channel.startsWith("yjs:") ? DOCUMENT_KEY : "");
var namesOf = ({ channel, room = null }) => ({ channel, room });
var isDeletion = (entry) => isOn(entry.deleted);
var isChange = (entry) => (entry?.id ?? "") !== "" && (isDeletion(entry) || Boolean(entry.channel));
var newRow = (key) => ({ key, channel: "", room: null, version: null, listed: 0, done: 0, deleted: false });
async function stateOf(transaction) {
  return { cursor: null, prefix: "", resets: 0, compared: 0, ...JSON.parse(await transaction.getState() ?? "{}") };
}
async function addPage(transaction, { changes, reset }, position) {
  for (const entry of changes) {
    if (isDeletion(entry)) {
      for (const key2 of [entry.id, entry.id + DOCUMENT_KEY]) {
        const row2 = await transaction.get(key2) ?? newRow(key2);
        if (!row2.deleted) await transaction.put({ ...row2, deleted: true, listed: row2.channel ? row2.listed + 1 : 0 });
      }
      continue;
    }
    const key = keyOf(entry);
    const row = { ...await transaction.get(key) ?? newRow(key), ...namesOf(entry) };
    if (!row.deleted && (row.done < row.listed || !entry.version || row.version !== entry.version))
      await transaction.put({ ...row, listed: row.listed + 1 });
  }
  const state = await stateOf(transaction);
  const changed = JSON.stringify({ ...state, ...position, resets: state.resets + (reset ? 1 : 0) });
  if (changed !== JSON.stringify(state)) await transaction.putState(changed);
}
async function addChanges(store, changes, options) {
  if (
    /** @type {unknown} */
    options === true
  ) refuse("reset", "passed as { reset }");
  const { reset } = optionsOf(ADD_CHANGES, options);
  const entries = changes?.[Symbol.iterator] && [...changes];
  if (!entries?.every(isChange)) refuse("changes", "a list of entries, each with id, and with deleted or channel");
  await store.transaction((transaction) => addPage(transaction, { changes: entries, reset }));
}

// server/reader.js
var EMPTY_VERSION = "0".repeat(16);
var ROWS_AT_ONCE = 200;
var WORK_SLICE_MS = 2e3;
var PAUSE_MAX_MS = 3e5;
function logFailure(error, row) {
  const task = row ? `copy ${row.channel}` : "read the feed or the lists";
  console.warn("inkmesh: could not %s:", task, error instanceof CallError ? error.message : error);
}
var Reader = class {
  #nodes;
  #store;
  /** @type {FollowOptions} */
  #options;
  /** Where the pass over the work goes on. */
  #after = "";
  /** @type {Map<string, {pauseMs: number, retryAt: number}>} The rows that failed or waited in this pass. */
  #failed = /* @__PURE__ */ new Map();
  /** @type {Map<string, {pauseMs: number, retryAt: number}>} The same for the pass before. */
  #failedBefore = /* @__PURE__ */ new Map();
  /**
   * @param {import('./nodes.js').Nodes} nodes
   * @param {import('./rows.js').Store} store
   * @param {FollowOptions} [options]
   */
  constructor(nodes, store, options) {
    if (typeof store?.transaction !== "function") refuse("store.transaction", "a function");
    this.#nodes = nodes;
    this.#store = store;
    this.#options = {
      prefix: "",
      feed: true,
      everyMs: 1e3,
      onError: logFailure,
      ...optionsOf(FOLLOW, options)
    };
  }
  async run() {
    const { feed, untilIdle, everyMs, signal, onError } = this.#options;
    while (!signal?.aborted) {
      let page = { more: false, complete: true };
      try {
        if (feed) page = await this.#takePage();
        if (!page.more) await this.#compare();
      } catch (error) {
        if (!(error instanceof CallError) || isRefusal(error) && [400, 401, 403].includes(error.status)) throw error;
        page.complete = false;
        onError(error);
      }
      if (await this.#work() || page.more) continue;
      if (untilIdle && page.complete && (await this.#rowsWithWork("")).length === 0) return;
      await (0, import_promises2.setTimeout)(everyMs, void 0, { signal }).catch((error) => {
        if (!signal?.aborted) throw error;
      });
    }
  }
  /** @param {string} after */
  #rowsWithWork(after) {
    return this.#store.transaction(async (transaction) => transaction.rows(after, ROWS_AT_ONCE, true));
  }
  async #takePage() {
    const { prefix, fromNow } = this.#options;
    const state = await this.#store.transaction(stateOf);
    const stored = state.prefix === prefix ? state.cursor : null;
    const cursor = stored ?? (fromNow ? "now" : null);
    const page = await this.#nodes.call(withQuery("/changes", { cursor, prefix }), { retryMs: 0 });
    await this.#store.transaction((transaction) => addPage(transaction, page, { cursor: page.cursor, prefix }));
    if (!page.complete) this.#nodes.next();
    return page;
  }
  /**
   * After a reset the store may have strokes and deletions that the cluster has lost. So rows that differ from the lists are read
   * again, and deletions are forgotten: one that still holds makes the next read fail with 410.
   */
  async #compare() {
    const { prefix } = this.#options;
    const { resets, compared } = await this.#store.transaction(stateOf);
    if (compared === resets) return;
    const entries = /* @__PURE__ */ new Map();
    for (const path of /^[\w.:-]*$/.test(prefix) ? ["/documents", "/channels"] : ["/documents"]) {
      for await (const entry of readList(this.#nodes, path, { prefix, retryMs: 0 })) entries.set(keyOf(entry), entry);
    }
    let after = "";
    while (after !== void 0) {
      after = await this.#store.transaction(async (transaction) => {
        const rows = await transaction.rows(after, ROWS_AT_ONCE, false);
        for (const row of rows) {
          const entry = entries.get(row.key);
          const differs = row.version !== (entry?.version ?? null);
          if (!differs && !row.deleted) continue;
          const listed = row.listed + (differs ? 1 : 0);
          await transaction.put({ ...row, ...entry && namesOf(entry), listed, deleted: false });
        }
        if (rows.length === 0)
          await transaction.putState(JSON.stringify({ ...await stateOf(transaction), compared: resets }));
        return rows.at(-1)?.key;
      });
    }
  }
  /** Goes on with the pass over all rows with work. True: it was interrupted. */
  async #work() {
    const deadline = performance.now() + WORK_SLICE_MS;
    for (; ; ) {
      const rows = await this.#rowsWithWork(this.#after);
      if (rows.length === 0) break;
      for (const row of rows) {
        if (this.#options.signal?.aborted || performance.now() > deadline) return true;
        this.#after = row.key;
        await this.#try(row);
      }
    }
    [this.#after, this.#failedBefore, this.#failed] = ["", this.#failed, /* @__PURE__ */ new Map()];
    return false;
  }
  /** @param {Row} row */
  async #try(row) {
    const task = `${row.key} ${row.deleted}`;
    const last = this.#failedBefore.get(task) ?? { pauseMs: 500, retryAt: 0 };
    if (performance.now() < last.retryAt) {
      this.#failed.set(task, last);
      return;
    }
    try {
      await this.#copy(row);
    } catch (error) {
      const pauseMs = Math.min(2 * last.pauseMs, PAUSE_MAX_MS);
      this.#failed.set(task, { pauseMs, retryAt: performance.now() + pauseMs });
      this.#options.onError(error, row);
    }
  }
  /** @param {Row} before */
  async #copy(before) {
    let deleted = false;
    let content;
    try {
      if (!before.deleted) content = await this.#read(before);
    } catch (error) {
      if (error.code === "unknown_room") this.#options.onError(error, before);
      else if (isRefusal(error) && error.status === 410) deleted = true;
      else throw error;
    }
    await this.#store.transaction(async (transaction) => {
      const row = { ...await transaction.get(before.key) };
      if (row.done !== before.done || before.deleted && !row.deleted) return;
      row.deleted ||= deleted;
      if (row.deleted || content?.version === EMPTY_VERSION) {
        if (row.version !== null) await transaction.remove(row);
        row.version = null;
      } else if (content && content.version !== row.version) {
        row.version = content.version;
        await transaction.save(row, content);
      }
      await transaction.put({ ...row, done: row.deleted ? row.listed : before.listed });
    });
  }
  /** @param {Row} row */
  async #read(row) {
    if (!isDocument(row)) return readHistory(this.#nodes, row.channel, { retryMs: 0 });
    let path = documentPathOfChannel(row.channel);
    if (!path) {
      const room = await this.#options.roomOf?.(row.channel);
      const reason = "the room's name is too long for the feed, so it is left out: pass roomOf to follow()";
      if (!room) throw new CallError("unknown_room", reason);
      path = documentPath(room);
    }
    return readDocument(this.#nodes, path, { version: row.version, retryMs: 0 });
  }
};

// server/tokens.js
var import_node_crypto2 = require("node:crypto");
var TOKEN_BYTES_MAX = 8192;
var DEFAULT_TTL_S = 3600;
var YEAR_S = 366 * 86400;
var DURATION_TEXT = /^([\d.]+) ?(?!ms$)(?:([smhd])(?:ec|econd|in|inute|r|our|ay)?s?)?$/;
var UNIT_S = { s: 1, m: 60, h: 3600, d: 86400 };
var OURS = ["sub", "name", "color", "jti", "channels", "rooms", "aud", "iat", "nbf", "exp", "ttlS"];
var REFUSED = { ttl: "ttlS", ttlS: "ttlS", ttlMs: "ttlS", ttlSeconds: "ttlS", expiresIn: "ttlS", notBefore: "nbf" };
var DOUBTFUL = { expiresAt: "ttlS", maxAge: "ttlS", subject: "sub", userId: "sub", jwtid: "jti" };
function keyOfSecret(secret) {
  const bytes = Buffer.from(isBytes(secret) ? secret : secret.trim?.() ?? refuse("secret", "a string or a Buffer"));
  const key = Buffer.from(bytes.toString("latin1").replace(/^[\t-\r ]+|[\t-\r ]+$/g, ""), "latin1");
  if (key.length < 32)
    throw new TypeError("the secret must have at least 32 bytes: pass the text of the file, not its name");
  return key;
}
var bearerOf = (token) => String(isBytes(token) ? Buffer.from(token) : token || "").trim();
var isRights = (value) => typeof value === "object" && Object.values(value).every((right) => !Array.isArray(value) && ["none", "read", "write", "admin"].includes(right));
function hasException(rights) {
  const prefixes = Object.keys(rights).filter((pattern) => pattern.endsWith("*") && rights[pattern] !== "none");
  const isCovered = (pattern) => prefixes.some((prefix) => pattern.startsWith(prefix.slice(0, -1)));
  return Object.keys(rights).some((pattern) => rights[pattern] === "none" && isCovered(pattern));
}
function checkClaims(claims) {
  const isSet = (name) => name === "exp" || (claims[name] ?? null) !== null;
  for (const name of ["sub", "name", "color", "jti"].filter(isSet)) {
    if (typeof claims[name] !== "string") refuse(name, "a string");
  }
  if (claims.sub && Buffer.byteLength(claims.sub) > 128) refuse("sub", "a string of up to 128 bytes");
  if (claims.sub && Buffer.byteLength(claims.color ?? "") > 32) refuse("color", "a string of up to 32 bytes");
  for (const name of ["exp", "iat", "nbf"].filter(isSet)) {
    if (typeof claims[name] !== "number" || claims[name] < 0 || 1e3 * claims[name] > YEAR_10000_MS)
      refuse(name, "seconds since 1970 (not milliseconds)");
  }
  for (const name of ["channels", "rooms"].filter(isSet)) {
    if (!isRights(claims[name])) refuse(name, "rights such as { drawing_7: 'write' }, with read, write or admin");
    if (hasException(claims[name]))
      refuse(name, "without none for a name that a prefix grants, because the highest right counts");
  }
  if (!claims.channels && !claims.rooms)
    throw new TypeError("a token needs channels or rooms, as in token({ sub: 'u42', channels: { a: 'write' } })");
}
function isMet(name, value, claims, lifetimeS) {
  if ([null, false, ""].includes(value)) return true;
  const ours = REFUSED[camelCase(name)] ?? DOUBTFUL[camelCase(name)];
  if (ours !== "ttlS") return value === claims[ours] || ours === "nbf" && value === 0;
  const [, count, unit] = DURATION_TEXT.exec(["number", "string"].includes(typeof value) ? `${value}` : "") ?? [];
  return Number(count) * (unit ? UNIT_S[unit] : 1) === lifetimeS * (!unit && camelCase(name) === "ttlMs" ? 1e3 : 1);
}
var withoutMet = (options, claims, lifetimeS) => Object.fromEntries(
  Object.entries(options).map(([name, value]) => [name, isMet(name, value, claims, lifetimeS) ? void 0 : value])
);
function checkNames(given) {
  const has = (ours) => ours in given || ours === "ttlS" && "exp" in given;
  for (const [name, value] of Object.entries(given)) {
    const list = [REFUSED, DOUBTFUL].find((one) => Object.hasOwn(one, camelCase(name)));
    const ours = list?.[camelCase(name)];
    if (!ours || has(ours) || isMet(name, value, given, DEFAULT_TTL_S)) continue;
    const text = `nodes would ignore the claim ${name}: use ${ours}`;
    if (list === REFUSED) throw new TypeError(text);
    warnOnce(text);
  }
  if ("exp" in given && "ttlS" in given) warnOnce("token() ignores ttlS, because the claims have exp");
}
function expiryOf(ttlS, now) {
  const seconds = ttlS === void 0 || ttlS === "" ? DEFAULT_TTL_S : Number(ttlS);
  if (!Number.isFinite(seconds) || Math.abs(seconds - now) < YEAR_S || 1e3 * (now + seconds) > YEAR_10000_MS)
    refuse("ttlS", "a number of seconds from now, not a point in time");
  return now + seconds;
}
function signToken(wanted, { key, keyId, audience }, options) {
  const fields = Object.entries({ ...wanted, ttlS: wanted?.ttlS });
  const given = Object.fromEntries(
    fields.filter(([name, value]) => (OURS.includes(name) ? value ?? void 0 : value) !== void 0)
  );
  checkNames(given);
  for (const name of ["channels", "rooms"]) TABLE(given[name], name);
  const { ttlS, ...own } = given;
  const now = Math.floor(Date.now() / 1e3);
  const claims = { aud: audience, iat: now, exp: own.exp ?? expiryOf(ttlS, now), ...own };
  optionsOf(TOKEN, options && typeof options === "object" ? withoutMet(options, claims, claims.exp - now) : options);
  checkClaims(JSON.parse(JSON.stringify(claims)));
  const signed = [{ alg: "HS256", typ: "JWT", kid: keyId }, claims].map((part2) => Buffer.from(jsonOf(part2)).toString("base64url")).join(".");
  const token = `${signed}.${(0, import_node_crypto2.createHmac)("sha256", key).update(signed).digest("base64url")}`;
  if (token.length > TOKEN_BYTES_MAX)
    throw new TypeError(
      `the token has ${token.length} bytes, but nodes accept ${TOKEN_BYTES_MAX}: grant a prefix such as team7:*`
    );
  return token;
}

// server/client.js
var Client = class {
  #nodes;
  #signer;
  #retryMs;
  /**
   * @param {string | string[]} nodes The client addresses of some nodes, or of a load balancer.
   * @param {Options} [options]
   */
  constructor(nodes, options) {
    const settings = optionsOf(CLIENT, options);
    const { secret, keyId, audience = "inkmesh", token, timeoutMs = 2e4, retryMs = 3e4, ca } = settings;
    if (secret !== void 0) this.#signer = { key: keyOfSecret(secret), keyId, audience };
    this.#retryMs = retryMs;
    const ownToken = async () => {
      if (token !== void 0) return bearerOf(typeof token === "function" ? await token() : token);
      return this.#signer && this.token({ sub: "inkmesh:backend", channels: { "*": "admin" }, ttlS: 600 });
    };
    this.#nodes = new Nodes([nodes].flat(), { token: ownToken, timeoutMs, ca });
  }
  /** Closes the connections. A later call opens another one. */
  close() {
    this.#nodes.close();
  }
  /**
   * Signs a token for a user or a link. `ttlS`: how long it is valid, by default an hour.
   *
   * @param {{sub?: string, channels?: Rights, rooms?: Rights, ttlS?: number, name?: string, color?: string, jti?: string}} claims
   * @param {...unknown} surplus
   * @returns {string}
   */
  token(claims, ...surplus) {
    if (!this.#signer) throw new TypeError("token() needs a client with a secret");
    return signToken(claims, this.#signer, surplus[0]);
  }
  /**
   * Adds a stroke, and returns its ack. All attempts have the same op, so the stroke is drawn once.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value. Undefined for a stroke that only removes others.
   * @param {{removes?: Record<string, number[][]>, client?: string, op?: number}} [options] Without `op` it is random. Pass your
   *   own to repeat a publish safely after an error or a crash.
   * @returns {Promise<{channel: string, origin: string, seq: number, ts: number, copies: number, duplicate?: true}
   *   | {channel: string, removed: true, origin?: undefined, seq?: undefined}>}
   */
  async publish(channel, data, options) {
    const { removes, client = "backend", op } = optionsOf(PUBLISH, options);
    const drawn = op ?? (Number((0, import_node_crypto3.randomBytes)(8).readBigUInt64BE() >> 11n) || 1);
    const members = jsonOf({ client, op: drawn, data, removes }).slice(1);
    return this.#nodes.call(`${channelPath(channel)}/strokes`, {
      method: "POST",
      retryMs: this.#retryMs,
      body: (isRepeat) => `{"retry":${isRepeat || op !== void 0},${members}`
    });
  }
  /**
   * All strokes of a drawing, or those after a cursor.
   *
   * @param {string} channel
   * @param {{cursor?: Record<string, number>, last?: number, before?: string | null, partial?: boolean}} [options] `last`: only this
   *   number of the newest visible strokes, in painting order. A cursor overrides it. `before`, with `last`: scrolls back from the
   *   `before` of an earlier result. The result's `cursor` and `version` are empty. `partial`: an incomplete read is no error.
   * @returns {Promise<import('./reads.js').History>}
   */
  async history(channel, options) {
    if (hasOrigins(options)) refuse("a cursor", "passed as { cursor }");
    const given = optionsOf(HISTORY, options);
    return readHistory(this.#nodes, channel, { ...given, retryMs: this.#retryMs });
  }
  /**
   * A document of Yjs.
   *
   * @param {string} room
   * @param {{version?: string, partial?: boolean}} [options] `version`: that of the caller's copy. `partial`: as for `history()`.
   * @returns {Promise<import('./reads.js').Document>}
   */
  async document(room, options) {
    const given = optionsOf(DOCUMENT, options);
    return readDocument(this.#nodes, documentPath(room), { ...given, retryMs: this.#retryMs });
  }
  /**
   * All drawings, by name.
   *
   * @param {string} [prefix]
   * @param {...unknown} surplus
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  channels(prefix = "", ...surplus) {
    optionsOf(LIST, surplus[0]);
    return readList(this.#nodes, "/channels", { prefix, retryMs: this.#retryMs });
  }
  /**
   * All documents.
   *
   * @param {string} [prefix]
   * @param {...unknown} surplus
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  documents(prefix = "", ...surplus) {
    optionsOf(LIST, surplus[0]);
    return readList(this.#nodes, "/documents", { prefix, retryMs: this.#retryMs });
  }
  /**
   * @param {{channel?: string, room?: string, user?: string}} [filter]
   * @returns {Promise<{connections: Connection[], total: number, complete: boolean}>} With up to 200 connections.
   */
  async connections(filter) {
    if (filter && typeof filter !== "object") refuse("the filter", "an object such as { user }");
    const given = optionsOf(CONNECTIONS, filter);
    const asks2 = Object.entries(filter ?? {}).some(
      ([name, value]) => value && !CONNECTIONS.ignored.includes(name)
    );
    if (asks2 && !Object.keys(CONNECTIONS.options).some((name) => name in filter))
      refuse("the filter", "a channel, room or user, because connections() would list everybody");
    return this.#nodes.call(withQuery("/connections", given), { retryMs: this.#retryMs });
  }
  /**
   * Ends the tokens of a user, or those with an id, that were issued before `before`. `until`: when the last of them expires.
   *
   * `iat` has whole seconds. So without `before` it is the next whole second, and the call returns when that has begun: all earlier
   * tokens are revoked, and new ones are valid.
   *
   * @param {{sub?: string, jti?: string, until: Date | number, before?: Date | number}} tokens A number is in
   *   milliseconds since 1970.
   * @param {...unknown} surplus
   * @returns {Promise<{sub?: string, jti?: string, before: string, until: string, copies: number}>}
   */
  async revoke(tokens, ...surplus) {
    optionsOf(AFTER_REVOKE, surplus[0]);
    const { sub, jti, until, before } = optionsOf(REVOKE, tokens);
    if (sub === void 0 === (jti === void 0)) throw new TypeError("revoke() needs either sub or jti");
    const nextSecond = (Math.floor(Date.now() / 1e3) + 1) * 1e3;
    const body = JSON.stringify({ sub, jti, before: new Date(before ?? nextSecond), until: TIME(until, "until") });
    const answer = await this.#nodes.call("/revocations", { method: "POST", retryMs: this.#retryMs, body: () => body });
    while (!before && Date.now() < nextSecond) await (0, import_promises3.setTimeout)(nextSecond - Date.now());
    return answer;
  }
  /**
   * Deletes a drawing or a document permanently. Its name can never be used again.
   *
   * @param {string | {room: string}} name A channel, or a room.
   * @param {...unknown} surplus
   * @returns {Promise<void>}
   */
  async delete(name, ...surplus) {
    if (typeof name !== "string") optionsOf(DELETE, name);
    if (namesStrokes(surplus[0]))
      throw new TypeError("delete() deletes everything: to remove strokes, call publish() with { removes }");
    const isItsRecord = Object.values(surplus[0] ?? {}).includes(typeof name === "string" ? name : name?.room);
    optionsOf(isItsRecord ? DELETE : DELETE_OPTIONS, surplus[0]);
    const path = typeof name === "string" ? channelPath(name) : documentPath(name?.room);
    await this.#nodes.call(path, { method: "DELETE", retryMs: this.#retryMs });
  }
  /**
   * Keeps a store equal to the cluster. The process may be killed at any moment. Rejects if the nodes refuse the feed, for example
   * for a wrong token.
   *
   * @param {import('./rows.js').Store} store
   * @param {import('./reader.js').FollowOptions} [options]
   * @returns {Promise<void>}
   */
  async follow(store, options) {
    return new Reader(this.#nodes, store, options).run();
  }
};
