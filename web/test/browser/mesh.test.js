// The cluster page with the nodes of `inkmesh dev`. INKMESH_BIN is their program.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import WebSocket from 'ws';
import { Cluster, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import { startDev } from '../../../tests/e2e/support/dev.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { startWithTokens } from '../../../tests/e2e/support/tokens.mjs';
import { Editor, InkmeshClient } from '../../client/inkmesh.js';

const people = [];
let folder;
let cluster;
let browser;
let page;
before(
  async () => {
    folder = await temporaryFolder();
    cluster = await startDev(folder, 'mesh');
    browser = await chromium.launch({
      executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
      // Without that feature, the nodes alone keep strangers' pages away.
      args: ['--no-sandbox', '--disable-gpu', '--disable-features=LocalNetworkAccessChecks'],
    });
    page = await (await browser.newContext({ viewport: { width: 1280, height: 860 } })).newPage();
    page.setDefaultTimeout(20_000);
    page.faults = [];
    page.on('pageerror', (error) => page.faults.push(`${error.stack}`));
    page.on('console', (message) => /Content Security|CORS/.test(message.text()) && page.faults.push(message.text()));
    await page.goto(`${cluster.urls[0]}/mesh`);
  },
  { timeout: 120_000 },
);
after(async () => {
  for (const { client, timer } of people) {
    clearInterval(timer);
    client.close();
  }
  await browser?.close();
  await cluster?.dev.stop();
  await rm(folder, { recursive: true, force: true });
});

/** A person at one node who draws ten strokes a second. */
async function person(channel, i, name) {
  const client = new InkmeshClient({ urls: [cluster.urls[i].replace('http', 'ws') + '/ws'], WebSocket });
  const editor = new Editor(client, channel);
  await editor.subscription.once('live');
  let drawn = 0;
  const one = { client, editor, seen: (other) => editor.strokes.filter(({ data }) => data.name === other).length };
  one.timer = setInterval(() => editor.draw({ name, n: ++drawn }), 100);
  people.push(one);
  return one;
}

/** A drawing whose homes are ws1 and ws3. */
async function drawingAwayFromWs2() {
  for (let n = 0; ; ++n) {
    const channel = `drawing_${n}`;
    const client = new InkmeshClient({ urls: [cluster.urls[0].replace('http', 'ws') + '/ws'], WebSocket });
    await new Editor(client, channel).subscription.once('live');
    const { busy_channels: busy } = await (await fetch(`${cluster.urls[0]}/status`)).json();
    client.close();
    if (`${busy.find((one) => one.channel === channel).homes}` === 'ws1,ws3') return channel;
  }
}

const press = (name) => page.getByRole('button', { name, exact: true }).click();
const row = (id) => page.locator(`#nodes li[data-key=${id}]`);
const flows = () => page.locator('.flow title').allTextContents();
const shows = (selector, text) =>
  page.waitForFunction(([where, what]) => document.querySelector(where)?.textContent.includes(what), [selector, text]);

test('a drawing that is open at ws1 and ws3 sends nothing to ws2', async () => {
  const channel = await drawingAwayFromWs2();
  const ann = await person(channel, 0, 'ann');
  const bob = await person(channel, 2, 'bob');
  await shows('#summary', 'All 3 nodes answer');
  await page.getByRole('button', { name: channel }).click();
  await shows('#route', 'ws1 and ws3: people there have it open');
  await shows('#route', 'ws2: nothing');
  await until('the picture has both directions', async () => (await flows()).length === 2);
  assert.deepEqual((await flows()).map((text) => text.split(' ').slice(0, 3).join(' ')).sort(), [
    'ws1 sends ws3',
    'ws3 sends ws1',
  ]);
  await until('dots move', () => page.locator('.dot.interest').count());
  await until('the rate is right', async () => / ([7-9]|1[01])(\.\d)? strokes\/s/.test(await row('ws1').textContent()));
  assert.ok(ann.seen('bob') > 0 && bob.seen('ann') > 0);
});

test('cut off and heal: both sides draw on, and get what they missed', async () => {
  const [ann, bob] = people;
  await press('Cut off ws3');
  await shows('#happenings', 'ws3 does not reach ws1 and ws2');
  await shows('#nodes li[data-key=ws3]', 'cut off');
  await shows('#problems', 'ws3 does not answer other nodes');
  assert.ok(await page.locator('.broken').count());
  await shows('#route', 'ws1: strokes from ws3 come later');
  await shows('#route', 'ws3: strokes from ws1 come later');
  const apart = ann.editor.strokes.length;
  const missed = bob.seen('ann');
  await until('ann draws on', () => ann.editor.strokes.length > apart + 10);
  assert.equal(bob.seen('ann'), missed);
  await press('Heal ws3');
  await shows('#happenings', 'ws3 reaches ws1 and ws2 again');
  await until('bob gets what he missed', () => bob.seen('ann') > missed + 10);
  await until('ann gets what bob drew', () => ann.seen('bob') >= bob.seen('bob') - 3);
});

test('kill and start: the node catches up', async () => {
  const [ann, bob] = people;
  await press('Kill ws3');
  await shows('#nodes li[data-key=ws3]', 'was killed by signal 9');
  await shows('#summary', '2 of 3 nodes answer');
  await page.waitForSelector('.node.silent');
  assert.deepEqual(await row('ws3').getByRole('button').allTextContents(), ['Start']);
  const before = ann.seen('ann');
  await until('ann draws on', () => ann.seen('ann') > before + 10);
  await press('Start ws3');
  await shows('#happenings', 'ws3 was started again');
  await shows('#summary', 'All 3 nodes answer');
  await until('bob is back and has all', () => bob.client.state.phase === 'connected' && bob.seen('ann') > before + 10);
});

test('when the node of the page is killed, the page goes on with the others, and can start it again', async () => {
  await press('Kill ws1');
  await shows('#nodes li[data-key=ws1]', 'was killed');
  await shows('#summary', '2 of 3 nodes answer');
  await press('Start ws1');
  await shows('#summary', 'All 3 nodes answer');
});

test('the page of another server reads no key and stops no node', async () => {
  const { dev_controls: controls } = await (await fetch(`${cluster.urls[0]}/status`)).json();
  const stranger = await browser.newPage();
  await stranger.route('http://127.0.0.1:9/', (route) => route.fulfill({ contentType: 'text/html', body: 'hello' }));
  await stranger.goto('http://127.0.0.1:9/');
  const outcomes = await stranger.evaluate(async (address) => {
    const outcome = (request) =>
      request.then(
        (answer) => answer.type,
        (error) => error.name,
      );
    return [
      await outcome(fetch(address)),
      await outcome(fetch(`${address}/ws1/kill`, { method: 'POST' })),
      await outcome(fetch(`${address}/ws1/kill`, { method: 'POST', mode: 'no-cors' })),
    ];
  }, controls);
  assert.deepEqual(outcomes, ['TypeError', 'TypeError', 'opaque']);
  assert.equal((await fetch(`${cluster.urls[0]}/healthz`)).status, 200);

  // It may show the cluster page in a frame, but not its buttons.
  await stranger.setContent(`<iframe src="${cluster.urls[0]}/mesh" width="1200" height="800"></iframe>`);
  const frame = stranger.frameLocator('iframe');
  await frame.locator('#nodes li').first().waitFor();
  await until('all nodes are in the frame', async () => (await frame.locator('.ready').count()) >= 3);
  assert.equal(await frame.getByRole('button', { name: /Kill/ }).count(), 0);
  await stranger.close();
});

test('with tokens, the page is for administrators, and nodes outside of inkmesh dev have no buttons', async () => {
  const { cluster: guarded, issuer } = await startWithTokens('{"drawing_*": write}');
  const administrator = await browser.newPage();
  try {
    await administrator.goto(`${guarded.nodes[0].http}/mesh`);
    const access = administrator.locator('#access');
    await access.waitFor();
    assert.equal(await administrator.locator('#cluster').isVisible(), false);
    await access.getByRole('textbox').fill(issuer.token({ 'drawing_*': 'admin' }));
    await access.getByRole('button').click();
    await access.getByText('do not accept this token').waitFor();
    const token = issuer.token({ '*': 'admin' });
    await access.getByRole('textbox').fill(token);
    await access.getByRole('button').click();
    await administrator.getByText('All 2 nodes answer').waitFor();
    assert.equal(await administrator.getByRole('button', { name: /Kill/ }).count(), 0);

    await administrator.goto('about:blank');
    await administrator.goto(`${guarded.nodes[1].http}/mesh#token=${token}`);
    await administrator.getByText('All 2 nodes answer').waitFor();
  } finally {
    await administrator.close();
    await guarded.stop();
  }
});

test('without tokens, nodes tell only of the drawing that a person names', async () => {
  const open = await Cluster.start({ nodes: 2 });
  const visitor = await browser.newPage();
  const client = new InkmeshClient({ urls: [open.nodes[0].ws], WebSocket });
  try {
    await client.subscribe('drawing_secret').once('live');
    await visitor.goto(`${open.nodes[1].http}/mesh`);
    await visitor.getByText('All 2 nodes answer').waitFor();
    assert.ok(!(await visitor.locator('body').textContent()).includes('secret'));
    await visitor.getByRole('textbox', { name: 'Name of a board' }).fill('secret');
    await visitor.getByRole('button', { name: 'Show' }).click();
    await visitor.getByText('Where the strokes of drawing_secret go').waitFor();
    await visitor.getByText('ws1: people there have it open').waitFor();
  } finally {
    client.close();
    await visitor.close();
    await open.stop();
  }
});

test('no error on the page', () => assert.deepEqual(page.faults, []));
