// Clients of event streams in a real Chromium, controlled from the harness: its own EventSource, event-source-polyfill and
// @microsoft/fetch-event-source. Their page has another origin than the cluster, as an app's page does.
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import http from 'node:http';
import { FLAGS, findChromium } from '../e2e/support/browser.mjs';
import { sleep } from '../e2e/support/process.mjs';
import { chromium } from '../e2e/support/stock_clients.mjs';

const EXCHANGE_MS = 300;
const LIBRARIES = { polyfill: 'event-source-polyfill/src', fetch: '@microsoft/fetch-event-source/lib/esm' };
const PAGE = `<!doctype html>
<script src="/polyfill/eventsource"></script>
<script type="module">
  import { fetchEventSource } from '/fetch/index';
  globalThis.fetchEventSource = fetchEventSource;
</script>`;

/** Runs in the page. Opens and closes sources, and returns their events since the last call. */
function exchange(commands) {
  const { sources, events } = (globalThis.state ??= { sources: new Map(), events: [] });
  const [CONNECTING, OPEN, CLOSED] = [0, 1, 2];
  const watch = (source, report) => {
    source.onmessage = source.onerror = ({ type, data, lastEventId, status }) =>
      report({ readyState: source.readyState, type, data, lastEventId, code: status });
    return source;
  };
  /** Apps choose these libraries because they can send the token in a header. */
  const withHeader = (text) => {
    const url = new URL(text);
    const token = url.searchParams.get('token');
    url.searchParams.delete('token');
    return [url.href, token ? { Authorization: `Bearer ${token}` } : {}];
  };
  const clients = {
    chromium: (url, report) => watch(new globalThis.EventSource(url), report),
    polyfill(text, report) {
      const [url, headers] = withHeader(text);
      return watch(new globalThis.EventSourcePolyfill(url, { headers }), report);
    },
    // With the error handling of its README: it gives up after a client error, and retries after all others and after a response's end.
    fetch(text, report) {
      const [url, headers] = withHeader(text);
      const end = new AbortController();
      const following = globalThis.fetchEventSource(url, {
        headers,
        signal: end.signal,
        async onopen({ ok, status }) {
          if (!ok) throw Object.assign(new Error(`status ${status}`), { status });
        },
        onmessage: ({ data, id }) => report({ readyState: OPEN, type: 'message', data, lastEventId: id }),
        onclose() {
          throw new Error('the response has ended');
        },
        onerror(error) {
          if (error.status >= 400 && error.status < 500) throw error;
          report({ readyState: CONNECTING, type: 'error', code: error.status });
        },
      });
      following.catch(({ status }) => report({ readyState: CLOSED, type: 'error', code: status }));
      return { close: () => end.abort() };
    },
  };
  for (const { open, client, close } of commands) {
    if (close) {
      sources.get(close).close();
      sources.delete(close);
    } else {
      sources.set(open, clients[client](open, (event) => events.push({ url: open, ...event })));
    }
  }
  return events.splice(0);
}

/** The page of an app with both libraries, and their files. */
async function serve({ url }, response) {
  const [, folder, name] = /^\/(polyfill|fetch)\/(\w+)$/.exec(url) ?? [];
  if (!folder) return response.setHeader('content-type', 'text/html').end(PAGE);
  const script = await readFile(new URL(`../e2e/node_modules/${LIBRARIES[folder]}/${name}.js`, import.meta.url));
  return response.setHeader('content-type', 'text/javascript').end(script);
}

export class Chromium {
  /** url -> the source, until it is closed */
  #sources = new Map();
  /** The libraries have a page in another profile, because a profile opens only six connections to one address. */
  #own = { page: undefined, commands: [] };
  #libraries = { page: undefined, commands: [] };
  #isWanted = true;
  #server = http.createServer(serve);
  #browser;
  #running;

  /** Starts the browser. If it fails later, the unhandled rejection ends the run. */
  async start({ lab, checker }) {
    this.#running = this.#openPages(lab);
    await this.#running;
    this.#running = Promise.all([this.#own, this.#libraries].map((tab) => this.#run(tab, checker)));
  }

  /**
   * Like `new EventSource(url)`, with `onmessage`, `onerror`, `readyState` and close(). No two sources may have the same `url`. Events have
   * two more fields. `code`: the status of an HTTP error, as with npm's EventSource, if it is known. `after`: a tick of the checker before the event.
   * @param {string} url
   * @param {'chromium' | 'polyfill' | 'fetch'} client
   */
  open(url, client) {
    const { commands } = client === 'chromium' ? this.#own : this.#libraries;
    const close = () => this.#sources.delete(url) && commands.push({ close: url });
    this.#sources.set(url, { close });
    commands.push({ open: url, client });
    return this.#sources.get(url);
  }

  async #openPages(lab) {
    await once(this.#server.listen(0, lab.outside), 'listening');
    this.#browser = await chromium.launch({
      executablePath: process.env.CHROMIUM_BIN ?? findChromium(),
      args: [...FLAGS, '--no-proxy-server', '--ignore-certificate-errors'],
      // After a signal, the harness must remove its lab before the process ends.
      handleSIGINT: false,
      handleSIGTERM: false,
    });
    for (const tab of [this.#own, this.#libraries]) {
      tab.page = await this.#browser.newPage();
      await tab.page.goto(`http://${lab.outside}:${this.#server.address().port}/`);
    }
    this.#own.page.on('response', (response) => {
      const source = this.#sources.get(response.url());
      if (source && response.status() >= 400) source.code = response.status();
    });
  }

  async #run({ page, commands }, checker) {
    for (let after = checker.tick(); this.#isWanted; await sleep(EXCHANGE_MS)) {
      const next = checker.tick();
      for (const { url, readyState, ...event } of await page.evaluate(exchange, commands.splice(0))) {
        const source = this.#sources.get(url);
        if (!source) continue;
        source.readyState = readyState;
        source[`on${event.type}`]({ ...event, code: event.code ?? source.code, after });
      }
      after = next;
    }
  }

  async stop() {
    this.#isWanted = false;
    await Promise.allSettled([this.#running]);
    await this.#browser?.close();
    this.#server.close();
  }
}
