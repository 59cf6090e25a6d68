import { Alarm } from './clock.js';

const TEXT_LENGTH_MAX = 4 << 20; // of an answer or an event, which nodes keep below 1 MiB
/** Errors that the same request would get again. */
const PERMANENT = ['bad_message', 'bad_channel', 'forbidden', 'op_reused', 'deleted', 'too_large'];

/**
 * @typedef {{fetch: typeof globalThis.fetch, clock: import('./clock.js').Clock}} Network
 *
 * @typedef {object} Outcome
 * @property {number} [status] Undefined if no answer has come.
 * @property {Record<string, any>} body The JSON of the answer. Empty for events, and for errors that are a proxy's doing.
 * @property {boolean} [isSilent] The call has ended because nothing arrived in time.
 */

/** Whether a node has refused a request permanently. @param {Outcome} outcome */
export const isPermanent = ({ body: { type, code, problem } }) =>
  // A wrong setting `origins` is the operator's to correct. Until then, strokes wait, as they do behind a refused handshake.
  type === 'error' && PERMANENT.includes(code) && problem !== 'origin_refused';

/** One HTTP request with a time limit for silence. It never rejects. */
export class HttpCall {
  /** The longest wait for the answer, and for each next part of it. It may be changed while events arrive. */
  silenceMs;
  /** The longest wait for the rest of an event that has begun. */
  restMs = Infinity;
  #network;
  #end = new AbortController();

  /** @param {Network} network @param {number} silenceMs */
  constructor(network, silenceMs) {
    this.#network = network;
    this.silenceMs = silenceMs;
  }

  /** No more events are passed on, and run() resolves soon. */
  abort() {
    this.#end.abort();
  }

  /**
   * @param {string} url Without `body`, it has a query.
   * @param {{token?: string, body?: string}} request With `body`, it is a POST.
   * @param {(message: any) => void} [onEvent] The answer has server-sent events. Gets the JSON of each.
   * @returns {Promise<Outcome>}
   */
  async run(url, { token, body }, onEvent) {
    const { fetch, clock } = this.#network;
    const { signal } = this.#end;
    /** @type {Outcome} */
    const outcome = { body: {} };
    const silence = new Alarm(clock, () => {
      outcome.isSilent = true;
      this.abort();
    });
    silence.set(this.silenceMs);
    try {
      // A unique address passes caches, and does not wait for an equal request of another tab. With the option `cache`, browsers
      // would repeat the CORS preflight for each request.
      const answer = await fetch(body ? url : `${url}&${Math.random()}`, {
        method: body ? 'POST' : 'GET',
        body,
        headers: token ? { authorization: `Bearer ${token}` } : {},
        signal,
      });
      outcome.status = answer.status;
      const hasEvents = onEvent && answer.ok;
      let text = '';
      for await (const part of partsOf(answer)) {
        text += part;
        if (hasEvents) {
          const lines = text.split('\n');
          text = lines.pop(); // unfinished
          for (const line of lines) if (line.startsWith('data:') && !signal.aborted) onEvent(JSON.parse(line.slice(5)));
        }
        if (text.length > TEXT_LENGTH_MAX) this.abort();
        if (signal.aborted) return outcome;
        silence.set(Math.min(this.silenceMs, text ? this.restMs : Infinity));
      }
      if (!hasEvents) outcome.body = answer.ok ? (JSON.parse(text) ?? {}) : errorOf(JSON.parse(text), token);
    } catch {
      this.abort(); // the outcome tells how far it came
    } finally {
      silence.clear();
    }
    return outcome;
  }
}

/**
 * A node's error as a WebSocket would get it. Empty if a proxy has answered, or has removed the token.
 *
 * @param {any} json
 * @param {string} [token] Of the request.
 */
function errorOf(json, token) {
  if (json?.type !== 'error') return {};
  const lacksRight = json.problem === 'right_needs_token';
  if (token && (lacksRight || json.problem === 'token_required')) return {};
  // Over HTTP, an anonymous client that lacks one right gets 401, although it may stay connected.
  return lacksRight ? { ...json, code: 'forbidden' } : json;
}

/** The text of an answer as it arrives, or at once without streams or TextDecoder. @param {Response} answer */
async function* partsOf(answer) {
  const reader = globalThis.TextDecoder && answer.body?.getReader?.();
  if (!reader) return yield await answer.text();
  const decoder = new TextDecoder();
  for (let part; !(part = await reader.read()).done; ) yield decoder.decode(part.value, { stream: true });
  return undefined;
}
