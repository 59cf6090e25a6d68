// The cluster page with the nodes of `inkmesh dev`. INKMESH_BIN is their program.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { launch } from '../../../tests/e2e/support/browser.mjs';
import { Cluster, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import { startDev } from '../../../tests/e2e/support/dev.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { startWithTokens } from '../../../tests/e2e/support/tokens.mjs';
import { Editor, InkmeshClient } from '../../packages/client/inkmesh.js';
import { ALLOW_LOCAL_NETWORK, deadAddress } from './fixture.mjs';

const people = [];
let folder;
let cluster;
let browser;
let page;
before(async () => {
  folder = await temporaryFolder();
  cluster = await startDev(folder, 'mesh');
  browser = await launch(ALLOW_LOCAL_NETWORK); // then the nodes alone keep strangers' pages away
  // Moving dots keep a core busy.
  page = await (
    await browser.newContext({ viewport: { width: 1280, height: 860 }, reducedMotion: 'reduce' })
  ).newPage();
  page.faults = [];
  page.on('pageerror', (error) => page.faults.push(`${error.stack}`));
  page.on('console', (message) => /Content Security|CORS/.test(message.text()) && page.faults.push(message.text()));
  await page.goto(`${cluster.urls[0]}/mesh`);
});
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
  const one = {
    client,
    editor,
    drawn: 0,
    seen: (other) => editor.strokes.filter(({ data }) => data.name === other).length,
  };
  one.timer = setInterval(() => editor.draw({ name, n: ++one.drawn }), 100);
  people.push(one);
  return one;
}

/** A drawing whose homes are ws1 and ws3. */
async function drawingAwayFromWs2() {
  for (let n = 0; ; ++n) {
    const channel = `drawing_${n}`;
    const client = new InkmeshClient({ urls: [cluster.urls[0].replace('http', 'ws') + '/ws'], WebSocket });
    await new Editor(client, channel).subscription.once('live');
    const { homes } = await until(`ws1 tells of ${channel}`, async () => {
      const { busy_channels: busy } = await (await fetch(`${cluster.urls[0]}/status`)).json();
      return busy.find((one) => one.channel === channel);
    });
    client.close();
    if (`${homes}` === 'ws1,ws3') return channel;
  }
}

const press = (name) => page.getByRole('button', { name, exact: true }).click();
const row = (id) => page.locator(`#nodes li[data-key=${id}]`);
const flows = () => page.locator('.flow title').allTextContents();
/** Waits until the text of an element matches a regular expression. */
const shows = (selector, pattern) =>
  page.waitForFunction(
    ([where, what]) => new RegExp(what).test(document.querySelector(where)?.textContent),
    [selector, pattern],
    { polling: 100 },
  );

test('a drawing that is open at ws1 and ws3 sends nothing to ws2', async () => {
  const channel = await drawingAwayFromWs2();
  const ann = await person(channel, 0, 'ann');
  const bob = await person(channel, 2, 'bob');
  await shows('#summary', 'All 3 nodes answer');
  await page.getByRole('button', { name: channel }).click();
  await shows('#route', 'ws1 and ws3: people there have it open');
  await shows('#route', 'ws2: nothing');
  await until('the picture has both directions, and no other', async () => {
    const directions = (await flows()).map((text) => text.split(' ').slice(0, 3).join(' '));
    return `${directions.sort()}` === 'ws1 sends ws3,ws3 sends ws1';
  });
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await until('dots move', () => page.locator('.dot.interest').count());
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await shows('#nodes li[data-key=ws1]', ' [1-9][0-9.]* strokes/s');
  await until('each sees what the other draws', () => ann.seen('bob') > 0 && bob.seen('ann') > 0);
});

test('cut off and heal: both sides draw on, and get what they missed', async () => {
  const [ann, bob] = people;
  await press('Cut off ws3');
  // The links are told one by one if the nodes notice it at different times.
  await shows('#happenings', 'ws3 does not reach ws1|ws1 does not reach (ws2 and )?ws3');
  await shows('#nodes li[data-key=ws3]', 'cut off');
  await shows('#problems', 'ws3 does not answer other nodes');
  await until('a link is broken', () => page.locator('.broken').count());
  await shows('#route', 'ws1: strokes from ws3 come later');
  await shows('#route', 'ws3: strokes from ws1 come later');
  const before = [ann.drawn, bob.drawn];
  await until('ann draws on', () => ann.seen('ann') > before[0] + 10);
  assert.ok(bob.seen('ann') <= before[0] && ann.seen('bob') <= before[1]);
  const apart = [ann.drawn, bob.drawn];
  await press('Heal ws3');
  await shows('#happenings', '(ws3 reaches ws1( and ws2)?|ws1 reaches (ws2 and )?ws3) again');
  await until('both get what they missed', () => bob.seen('ann') >= apart[0] && ann.seen('bob') >= apart[1]);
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
  await shows('#problems', 'no answer from ws3');
  await page.getByRole('button', { name: 'Start ws3' }).dblclick({ delay: 150 }); // "Cut off" takes its place
  await shows('#happenings', 'ws3 was started again');
  await shows('#summary', 'All 3 nodes answer');
  assert.equal(await row('ws3').getByRole('button', { name: 'Heal' }).count(), 0);
  await until('bob is back and has all', () => bob.client.state.phase === 'connected' && bob.seen('ann') > before + 10);
  for (const { timer } of people) clearInterval(timer);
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
  const stranger = await browser.newPage({ reducedMotion: 'reduce' });
  const elsewhere = `http://${await deadAddress()}/`;
  await stranger.route(elsewhere, (route) => route.fulfill({ contentType: 'text/html', body: 'hello' }));
  await stranger.goto(elsewhere);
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
