// The EventSource of a real Chromium, controlled from the harness. Its page has another origin than the cluster, as an app's page does.
import { once } from 'node:events';
import http from 'node:http';
import { FLAGS, findChromium } from '../e2e/support/browser.mjs';
import { sleep } from '../e2e/support/process.mjs';
import { chromium } from '../e2e/support/stock_clients.mjs';

const EXCHANGE_MS = 300;

/** Runs in the page. Opens and closes sources, and returns their events since the last call. */
function exchange(commands) {
  const { sources, events } = (globalThis.state ??= { sources: new Map(), events: [] });
  for (const { open, close } of commands) {
    if (close) {
      sources.get(close).close();
      sources.delete(close);
      continue;
    }
    const source = new globalThis.EventSource(open);
    source.onmessage = source.onerror = ({ type, data, lastEventId }) =>
      events.push({ url: open, readyState: source.readyState, type, data, lastEventId });
    sources.set(open, source);
  }
  return events.splice(0);
}

export class Chromium {
  /** url -> the source, until it is closed */
  #sources = new Map();
  #commands = [];
  #isWanted = true;
  #server = http.createServer((_, response) => response.setHeader('content-type', 'text/html').end('<!doctype html>'));
  #browser;
  #running;

  /** Starts the browser. If it fails later, the unhandled rejection ends the run. */
  async start({ lab, checker }) {
    this.#running = this.#openPage(lab);
    this.#running = this.#run(await this.#running, checker);
  }

  /**
   * Like `new EventSource(url)`, with `onmessage`, `onerror`, `readyState` and close(). No two sources may have the same `url`. Events have
   * two more fields. `code`: the status of an HTTP error, as with npm's EventSource, if it is known. `after`: a tick of the checker before the event.
   */
  open(url) {
    const close = () => this.#sources.delete(url) && this.#commands.push({ close: url });
    this.#sources.set(url, { close });
    this.#commands.push({ open: url });
    return this.#sources.get(url);
  }

  async #openPage(lab) {
    await once(this.#server.listen(0, lab.outside), 'listening');
    this.#browser = await chromium.launch({
      executablePath: process.env.CHROMIUM_BIN ?? findChromium(),
      args: [...FLAGS, '--no-proxy-server', '--ignore-certificate-errors'],
      // After a signal, the harness must remove its lab before the process ends.
      handleSIGINT: false,
      handleSIGTERM: false,
    });
    const page = await this.#browser.newPage();
    await page.goto(`http://${lab.outside}:${this.#server.address().port}/`);
    page.on('response', (response) => {
      const source = this.#sources.get(response.url());
      if (source && response.status() >= 400) source.code = response.status();
    });
    return page;
  }

  async #run(page, checker) {
    for (let after = checker.tick(); this.#isWanted; await sleep(EXCHANGE_MS)) {
      const next = checker.tick();
      for (const { url, readyState, ...event } of await page.evaluate(exchange, this.#commands.splice(0))) {
        const source = this.#sources.get(url);
        if (!source) continue;
        source.readyState = readyState;
        source[`on${event.type}`]({ ...event, code: source.code, after });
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
