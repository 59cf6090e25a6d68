// Today's pages and library open what a release has left in a browser: copies of drawings, and changes that wait to be sent.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { BoardWindow, storedNow } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { inkmesh } from '../e2e/support/cluster.mjs';
import { freePort, until } from '../e2e/support/process.mjs';
import { Splitter } from '../e2e/support/splitter.mjs';
import { ANONYMOUS, KINDS, ORIGIN } from './browser_scene.mjs';
import { releasesWith, unpack } from './released.mjs';
import { createSignInCluster, turnBackClock } from './sign_in_scene.mjs';

/** The requests that still succeed while a page is offline, as from the browser's cache. */
const FILES = /^\/(|pad|text|encrypted|assets\/.*|inkmesh\.js|licenses\.txt)$/;

/** Runs in a page. @param {number} offsetMs */
function shiftClock(offsetMs) {
  const Real = Date;
  globalThis.Date = class extends Real {
    constructor(...given) {
      super(...(given.length > 0 ? given : [Real.now() + offsetMs]));
    }

    static now() {
      return Real.now() + offsetMs;
    }
  };
}

/** Runs in a page. A reload keeps what the page has changed. @param {Record<string, string>} session */
function restoreSession(session) {
  if (location.protocol === 'http:' && sessionStorage.length === 0) Object.assign(sessionStorage, session);
}

for (const release of releasesWith('browser.json')) {
  const { at, visits } = await release.json('browser.json');

  for (const isSameTab of [true, false]) {
    describe(`a browser with the storage of ${release.name}, ${isSameTab ? 'after a reload' : 'in a new tab'}`, () => {
      let cluster;
      let node;
      let browser;
      let splitter;
      let offsetMs;
      let isOnline;
      let bob; // his token
      before(async () => {
        const created = await createSignInCluster(ANONYMOUS);
        ({ cluster } = created);
        [node] = cluster.nodes;
        await unpack(path.join(release.folder, 'browser.tar.xz'), path.join(cluster.folder, 'data'));
        offsetMs = await turnBackClock(cluster, at);
        cluster.adminToken = await created.command(inkmesh, 'token', '--key', 'token.secret', '--channel', '*=admin');
        bob = await created.command(inkmesh, 'token', '--key', 'token.secret', '--channel', '*=write', '--user', 'bob');
        node.start();
        await node.ready();
        const nobody = { port: await freePort() };
        splitter = await Splitter.listen((request) => (isOnline || FILES.test(request.path) ? node : nobody));
        browser = await launch();
      });
      after(async () => {
        await browser?.close();
        await splitter?.close();
        await cluster?.stop();
      });

      /** A window with this state of Playwright, and this sessionStorage. */
      async function windowWith(test, origins, session = {}) {
        const storageState = { cookies: [], origins: JSON.parse(JSON.stringify(origins).replaceAll(ORIGIN, new URL(splitter.http).host)) };
        const window = await BoardWindow.lean(browser, { storageState });
        test.after(() => window.close());
        await window.context.addInitScript(shiftClock, offsetMs);
        await window.page.addInitScript(restoreSession, session);
        return window;
      }

      for (const visit of visits) {
        const kind = KINDS[visit.kind];
        const { origins, session } = visit.storage;
        const showsAll = (page) => until('the page shows what it showed then', async () => {
          assert.deepEqual(await kind.shown(page), visit.shown);
          return true;
        }, undefined, 100);

        it(`${visit.kind} ${visit.who} is whole, and its waiting changes are stored once and under her name`, async (test) => {
          const { page, errors } = await windowWith(test, origins, isSameTab ? session : {});
          if (visit.kind === 'app') {
            // Somebody else uses the application first.
            isOnline = true;
            await kind.open(page, splitter.http, { ...visit, options: { token: bob } });
            await kind.saved(page);
          }
          // open() kept no copy for a token without `user`. Only the tab that made a change shows it before a node has it.
          isOnline = !isSameTab || Boolean(visit.options?.token && !visit.options.user);
          await kind.open(page, splitter.http, visit);
          if (!isOnline) await showsAll(page);
          isOnline = true;
          await kind.saved(page);
          await showsAll(page);

          // Her other device has only her sign-in.
          const other = await windowWith(test, origins.map(({ origin, localStorage }) => ({ origin, localStorage })));
          await kind.open(other.page, splitter.http, visit);
          await kind.saved(other.page);
          await showsAll(other.page);

          await until('the node has each change once', async () => {
            const { strokes } = await node.history(kind.channel(visit.name));
            assert.deepEqual([...new Set(strokes.filter(({ client }) => client).map(({ user }) => user))], [visit.user]);
            if (Array.isArray(visit.shown)) assert.equal(storedNow(strokes).length, visit.shown.length);
            return true;
          });
          assert.deepEqual([errors, other.errors], [[], []]);
        });
      }
    });
  }
}
