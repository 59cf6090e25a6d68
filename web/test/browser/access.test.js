// The library and the page with real nodes that check tokens. INKMESH_BIN is the program of the nodes.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import WebSocket from 'ws';
import { keepToasts } from '../../../tests/e2e/support/browser.mjs';
import { startWithTokens } from '../../../tests/e2e/support/tokens.mjs';
import { sleep, until } from '../../../tests/e2e/support/process.mjs';
import { InkmeshClient } from '../../packages/client/inkmesh.js';
import { Fixture, allKept, deadAddress, draw, live, scribble, showsAll, state, when } from './fixture.mjs';

const LINE = [[300, 300], [400, 350], [500, 300]]; // prettier-ignore
const fixture = new Fixture();
let cluster;
let issuer;

before(async () => {
  await fixture.start();
  ({ cluster, issuer } = await startWithTokens('{drawing_open: write, drawing_show: read}'));
});
after(async () => {
  await cluster?.stop();
  await fixture.stop();
});

// ---- the library ------------------------------------------------------------------------------------------------------

function connect(token, options = {}) {
  const client = new InkmeshClient({ discover: cluster.nodes[0].http, WebSocket, token, ...options });
  client.events = [];
  client.on('unauthorized', ({ message }) => client.events.push(message));
  client.on('token_failed', ({ message }) => client.events.push(`failed: ${message}`));
  return client;
}

const untilPhase = async (client, phase) => {
  while (client.state.phase !== phase) await client.once('state');
};

describe('the library', { concurrency: true }, () => {
  test('strokes, signals and presence name the user', async () => {
    const ann = connect(issuer.token({ 'drawing_*': 'write' }, { name: 'Ann', color: '#e5383b' }), { client: 'tab1' });
    const bob = connect(async () => issuer.token({ 'drawing_*': 'write' }, { sub: 'bob' }));
    await Promise.all([ann.ready, bob.ready]);
    const seen = bob.subscribe('drawing_users', { presence: true });
    const [strokes, signals, present] = [seen.once('strokes'), [], []];
    seen.on('signal', (signal) => signals.push(signal));
    seen.on('presence', (people) => present.push(...people));
    await seen.once('live');
    await ann.subscribe('drawing_users').once('live');
    await ann.publish('drawing_users', 1).acked;
    const [{ user, client }] = await strokes;
    assert.deepEqual([user, client], ['ann', ann.client]);
    assert.match(ann.client, /^tab1.{12}$/);
    await until('a signal arrives', () => ann.signal('drawing_users', 'here') && signals.length > 0);
    assert.equal(signals[0].user, 'ann');
    while (!present.some(({ name }) => name)) await seen.once('presence');
    const { name, color } = present.find((person) => person.name);
    assert.deepEqual([name, color], ['Ann', '#e5383b']);
    await until('the other node is known', () => ann.nodes.length === 2);
    ann.close();
    bob.close();
  });

  test('a short token is renewed on the open connection; what it does not allow is refused', async () => {
    let right = 'read';
    let renewed; // the socket on which a node has accepted a token to write
    class Watched extends WebSocket {
      send(text) {
        const { type, id } = JSON.parse(text);
        if (type === 'token' && right === 'write') {
          this.on('message', (bytes) => {
            const answer = JSON.parse(bytes);
            if (answer.id === id && answer.type !== 'error') renewed = this;
          });
        }
        super.send(text);
      }
    }
    const client = connect(() => issuer.token({ drawing_a: right }, { ttl: 5 }), { WebSocket: Watched });
    await assert.rejects(client.publish('drawing_a', 1).acked, {
      code: 'forbidden',
      message: /may not write drawing_a/,
    });
    assert.equal(client.state.waiting, 0);
    right = 'write';
    // A client that gives up on a slow node renews its token again at the next one.
    const isOpen = () => renewed?.readyState === WebSocket.OPEN;
    await until(
      'a stroke is stored after a renewal',
      async () => isOpen() && (await client.publish('drawing_a', 2).acked) && isOpen(),
    );
    assert.deepEqual(client.events, []);
    client.close();
  });

  test('a new token without the right to a channel ends its subscription', async () => {
    let calls = 0;
    const client = connect(() => issuer.token({ [++calls > 1 ? 'other' : 'drawing_a']: 'read' }, { ttl: 5 }));
    await client.ready;
    const subscription = client.subscribe('drawing_a');
    const { code, message } = await subscription.once('refused');
    assert.equal(code, 'forbidden');
    assert.match(message, /drawing_a/);
    assert.equal(subscription.state, 'refused');
    client.close();
  });

  test('a bad token is tried once, and a function is asked for one more', async () => {
    const expired = () => issuer.token({ drawing_a: 'write' }, { ttl: -61 });
    let calls = 0;
    const asked = connect(() => (++calls, expired()));
    const given = connect(expired());
    await Promise.all([asked, given].map((client) => untilPhase(client, 'refused')));
    await given.ready;
    await assert.rejects(given.publish('drawing_a', 1).acked, {
      code: 'unauthorized',
      message: /the token has expired/,
    });
    await sleep(2_000); // nobody asks again
    assert.equal(calls, 2);
    for (const client of [asked, given]) assert.deepEqual(client.events, ['unauthorized: the token has expired']);
    given.setToken(issuer.token({ drawing_a: 'write' }));
    await given.once('ack');
    asked.close();
    given.close();
  });
});

// ---- the page ---------------------------------------------------------------------------------------------------------

/** Two browser profiles for all tests. */
const windows = [];

/** Opens a board of the cluster in one of the windows. */
async function open(i, board, token, { ready = live } = {}) {
  if (!windows[i]) {
    const fresh = await (await fixture.newContext()).newPage();
    fresh.on('pageerror', (error) => fresh.faults.push(String(error.stack ?? error)));
    fresh.on('request', (request) => fresh.sent.push(`${request.method()} ${request.url()}`));
    windows[i] = fresh;
  }
  const page = Object.assign(windows[i], { faults: [], sent: [] });
  await page.goto(`${cluster.nodes[0].http}/pad?board=${board}${token ? `#token=${token}` : ''}`);
  await ready(page);
  return page;
}

/** Follows a link to the same board, with which the page loads itself again. */
async function openLink(page, token) {
  const loaded = page.waitForEvent('load');
  await page.evaluate((hash) => void setTimeout(() => (location.hash = hash)), `token=${token}`);
  await loaded;
  await live(page);
}

const isReadOnly = (page) => page.locator('.mark', { hasText: 'view only' }).waitFor();
const canDraw = async (page) => {
  const { strokes, notInDrawing } = await state(page);
  await scribble(page, LINE);
  const now = await state(page);
  return now.strokes + now.notInDrawing > strokes + notInDrawing;
};

test('a token behind the # opens a board, and stays there after a reload', async () => {
  const page = await open(0, 'a1', issuer.token({ drawing_a1: 'write' }, { name: 'Ann Lee', color: '#00aa55' }));
  const other = await open(1, 'a1', issuer.token({ drawing_a1: 'write' }, { sub: 'bob', name: 'Bob' }));
  assert.equal(await canDraw(page), true);
  await showsAll(page, 1);
  await showsAll(other, 1);
  await page.reload();
  await live(page);
  assert.match(page.url(), /#token=ey/);
  await showsAll(page, 1);
  await when(other, () => document.querySelector('#list').textContent.includes('Ann Lee'));
  const color = await when(other, () => {
    const avatar = document.querySelector('#avatars [title="Ann Lee"]');
    const { length } = document.querySelectorAll('#avatars .avatar');
    return avatar && length === 2 && getComputedStyle(avatar).backgroundColor; // nobody is listed twice
  });
  assert.equal(color, 'rgb(0, 170, 85)');
  assert.ok(
    page.sent.every((request) => !request.includes('token')),
    'no request has the token in its address',
  );
  assert.deepEqual([...page.faults, ...other.faults], []);
});

test('with a token that allows no drawing, the board is read-only', async () => {
  const author = await open(1, 'a2', issuer.token({ 'drawing_*': 'write' }));
  const page = await open(0, 'a2', issuer.token({ 'drawing_*': 'read' }, { sub: undefined }));
  await isReadOnly(page);
  assert.equal(await canDraw(page), false);
  assert.equal(await page.locator('#pens').isVisible(), false);
  assert.equal(await page.locator('#all').isVisible(), true);
  await page.locator('#stage').focus();
  for (const key of ['Enter', 'ArrowRight', 'Enter', 'e', '3']) await page.keyboard.press(key);
  assert.equal((await state(page)).notInDrawing, 0);
  await draw(author, LINE);
  await showsAll(page, 1);
  await keepToasts(page);
  await page.evaluate(() => window.inkmesh.board.draw({}, [[1, 1], [50, 50]])); // prettier-ignore
  await page.locator('#toast').filter({ hasText: 'may not write drawing_a2' }).waitFor();
  assert.equal((await state(page)).waiting, 0);
  assert.deepEqual(page.faults, []);
});

test('a shared address contains a token only if that names nobody', async () => {
  for (const [board, claims, contains] of [
    ['a6', { sub: 'ann' }, false],
    ['a7', { sub: '' }, true],
  ]) {
    const page = await open(0, board, issuer.token({ [`drawing_${board}`]: 'read' }, claims));
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.locator('#share').click();
    await page.getByText('The link is copied.').waitFor();
    const address = await page.evaluate(() => navigator.clipboard.readText());
    assert.equal(address.includes(`?board=${board}#token=ey`), contains, address);
  }
});

test('without a token, the board follows the rights of anonymous clients', async () => {
  const writer = await open(0, 'open');
  assert.equal(await canDraw(writer), true);
  await showsAll(writer, 1);
  const reader = await open(1, 'show');
  await scribble(reader, LINE);
  await isReadOnly(reader);
  assert.equal((await state(reader)).notInDrawing, 0);
  assert.equal(await canDraw(reader), false);
  assert.deepEqual([...writer.faults, ...reader.faults], []);
});

test('strokes that wait while access is refused are sent with the next token of the same user', async () => {
  const page = await open(0, 'a5', issuer.token({ drawing_a5: 'write' }, { sub: 'dan' }));
  cluster.settings.auth.revoked = `[{sub: dan, before: "${new Date(Date.now() + 1_000).toISOString().slice(0, 19)}Z"}]`;
  await cluster.writeConfig();
  for (const { pid } of cluster.nodes) process.kill(pid, 'SIGHUP');
  await page.locator('#gate', { hasText: 'no longer works' }).waitFor();
  await draw(page, LINE);
  assert.equal((await state(page)).waiting, 1);
  await allKept(page);
  await openLink(page, issuer.token({ drawing_a5: 'write' }, { sub: 'eve' }));
  assert.deepEqual(
    [(await state(page)).waiting, (await state(page)).strokes],
    [0, 0],
    'they are not sent as another user',
  );
  await sleep(1_000); // the next token is issued after the time of the revocation
  await openLink(page, issuer.token({ drawing_a5: 'write' }, { sub: 'dan' }));
  await showsAll(page, 1);
  assert.deepEqual(page.faults, []);
});

test('an app at another address finds all nodes with its token', async () => {
  const page = await fixture.openEmpty();
  const found = await page.evaluate(
    async ([discover, token]) => {
      const { InkmeshClient } = await import('/inkmesh.js');
      const client = new InkmeshClient({ discover, token: async () => token });
      await client.ready;
      const { seq } = await client.publish('drawing_app', 1).acked;
      while (client.nodes.length < 2) await client.once('nodes');
      client.close();
      return { seq, nodes: client.nodes.length };
    },
    [cluster.nodes[1].http, issuer.token({ drawing_app: 'write' })],
  );
  assert.deepEqual(found, { seq: 1, nodes: 2 });
  await page.context().close();
});

test('the copy of a drawing goes when the person may not read it any more', async () => {
  const page = await fixture.openEmpty();
  const tokens = ['drawing_copy', 'drawing_other'].map((channel) => issuer.token({ [channel]: 'write' }));
  const shown = await page.evaluate(
    async ([discover, offline, [allowed, other]]) => {
      const { open: openDrawing } = await import('/inkmesh.js');
      /** Returns how many strokes are there at once. */
      const visit = async (address, token, event) => {
        const drawing = await openDrawing('drawing_copy', { discover: address, token, user: 'ann' });
        const { length } = drawing.strokes;
        const events = event ? [drawing.subscription.once(event)] : [];
        if (event === 'strokes') {
          events.push(drawing.client.once('ack')); // then only the copy has the stroke
          drawing.draw('secret');
        }
        await Promise.all(events);
        drawing.client.close();
        return length;
      };
      await visit(discover, allowed, 'strokes');
      const before = await visit(offline, allowed);
      await visit(discover, other, 'refused');
      return [before, await visit(offline, allowed)];
    },
    [cluster.nodes[0].http, `http://${await deadAddress()}`, tokens],
  );
  assert.deepEqual(shown, [1, 0]);
  await page.context().close();
});

test('refused access is shown with its reason, and a new link opens the board', async () => {
  const shown = (text) => (page) => page.locator('#gate', { hasText: text }).waitFor();
  const page = await open(0, 'a3', issuer.token({ drawing_a3: 'write' }, { ttl: -61 }), {
    ready: shown('has expired'),
  });
  await page.locator('.mark', { hasText: 'No access' }).waitFor();
  assert.equal(await page.locator('#pens').isVisible(), false);
  const fresh = issuer.token({ drawing_a3: 'write' });
  await openLink(page, fresh);
  assert.equal(await canDraw(page), true);
  const other = await open(1, 'a4', fresh, { ready: shown('may not read drawing_a4') });
  await other.locator('.mark', { hasText: 'No access' }).waitFor();
  assert.deepEqual([...page.faults, ...other.faults], []);
});
