// How people get to a board from the start page: by a code, by a damaged link, or by their list on another device.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, shape, textShape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, goHome, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, post, revokePerson, startWithSignIn } from '../support/sign_in.mjs';
import { choose } from './card_menu.mjs';

const PHONE = { viewport: { width: 390, height: 700 } };
const LINE = { t: 'pen', c: '#c0392b', w: 6, p: [[1, 1], [90, 90], [200, 20]] };

let cluster;
let http;
let browser;
let ann;
before(async () => {
  [cluster, browser] = await Promise.all([startWithSignIn({ nodes: 3 }), launch()]);
  [{ http }] = cluster.nodes;
  ann = await invite(cluster, 'ann');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const shows = (page, wanted, list) => until(`the cards ${wanted}`, async () => `${(await titles(page, list)).sort()}` === `${wanted}`);
const confirm = (page, name) => page.getByRole('dialog', { name, exact: true }).getByRole('button', { name }).click();
const comeBack = (page) => page.evaluate(() => dispatchEvent(new Event('focus')));
const everythingKept = async (window) => JSON.stringify([await window.kept(), await window.page.evaluate(() => ({ ...localStorage }))]);
let ops = 0;
const publish = (channel, data) => post(`${http}/channels/${channel}/strokes`, ann.token, { client: 'test', op: ++ops, data });

async function newWindow(test, options) {
  const window = await BoardWindow.lean(browser, options);
  test.after(() => window.close());
  return window;
}

/** A drawing of Ann's with a title, and the path of its edit link. */
async function annsDrawing(page, title, ...strokes) {
  const name = ann.prefix + title.toLowerCase();
  const channel = `drawing_${name}`;
  for (const data of [{ title, gone: [] }, ...strokes]) await publish(channel, data);
  const token = await makeLink(cluster.nodes[0], ann.token, { channel, right: 'write' });
  return { name, channel, token, path: `/${page}?board=${name}#token=${token}` };
}

async function type(page, code) {
  await page.getByLabel('Join code').fill(code);
  await page.keyboard.press('Enter');
}

/** Types a code while another node is being told its link. */
async function typeShown(page, typed, body, arrived) {
  await type(page, typed);
  await until(`the code ${typed} is answered`, async () => {
    assert.equal((await post(`${cluster.nodes[1].http}/codes`, ann.token, body)).status, 202);
    return arrived();
  });
}

it('a pupil joins by a code or a damaged link, and leaves nothing for the next one', async (test) => {
  const { channel, path, name, token } = await annsDrawing('pad', 'Fractions', LINE);
  const window = await newWindow(test);
  const { page } = window;
  const says = (hasText) => page.locator('#join p', { hasText });
  await page.goto(`${http}/`);
  await page.locator('#door input:focus').waitFor();
  assert.equal(await page.title(), 'Join a board · inkmesh');
  await assertAccessible(page);
  for (const [typed, answer] of [['bcd-fgh', 'typed 6'], ['bcd-fgh-jk0', 'Codes have no'], [`https://other.test${path}`, 'not lead to this server']]) {
    await type(page, typed);
    await says(answer).waitFor();
  }
  await page.route('**/codes/open', (route) => route.fulfill({ status: 429, json: {} }), { times: 3 });
  await type(page, 'zzz-zzz-zzz');
  await says('busy').waitFor();
  await type(page, 'zzz-zzz-zzz');
  await says('Nobody is showing').waitFor();
  const personal = { channel, code: 'BBBBBBBBB', link: `/pad?board=${name}#token=${ann.token}` };
  await typeShown(page, personal.code, personal, () => says('not lead to this server').isVisible());
  await typeShown(page, 'ｂｃｄ fgh-JKL', { channel, code: 'BCDFGHJKL', link: path }, () => page.url() === http + path);
  await saved(page);

  await window.visit(`${http}${path.replace('#', '%23')}).`, { wait: false });
  await saved(page);
  assert.equal(page.url(), http + path);
  await window.visit(`${http}${path.replace('#', '%23').slice(0, -60)}`, { wait: false });
  await page.getByText('This link is incomplete').waitFor();
  await page.goto(`${http}/pad?board=${name}${token}`, { waitUntil: 'commit' });
  await page.getByText('This link is damaged').waitFor();
  assert.equal(page.url(), `${http}/boards`);
  await type(page, `<${http}${path}>`);
  await saved(page);

  await page.evaluate(() => {
    WebSocket.prototype.send = () => {};
    globalThis.inkmesh.board.draw({}, [[5, 5], [50, 5]]);
  });
  await until('the line waits', async () => (await window.kept()).some(({ store }) => store === 'outbox'));
  await page.goto(`${http}/`);
  await shows(page, ['Fractions']);
  const look = await page.evaluate(() => JSON.parse(localStorage.getItem('inkmesh.look')).name);
  await page.getByText(`Others see you as ${look}.`).waitFor();
  await page.getByRole('button', { name: 'Leave' }).click();
  await page.getByText(/not saved yet.*Fractions/).waitFor();
  await Promise.all([page.waitForEvent('load'), confirm(page, 'Leave')]);
  await page.locator('#door input:focus').waitFor();
  assert.doesNotMatch(await everythingKept(window), new RegExp(`${ann.prefix}|eyJ|${look}`));
  assert.deepEqual(window.errors, []);
});

it("a colleague finds her board on his phone, with a preview, until he forgets it", async (test) => {
  const shapes = [shape('box', { backgroundColor: '#ffc9c9' }), textShape('words', 'Hello'), shape('odd', { points: [null], angle: 'x' })];
  const [guests, hers] = [await annsDrawing('pad', 'Chess', LINE), await annsDrawing('pad', 'Trip', LINE, ...shapes.map((e) => ({ e })))];
  const bob = await invite(cluster, 'bob');
  const list = `${http}/channels/boards:${bob.prefix.slice(0, -1)}/strokes`;
  const listed = async () => (await fetch(`${list}?removed=1`, { headers: { authorization: `Bearer ${bob.token}` } })).text();
  const [laptop, phone] = [await newWindow(test), await newWindow(test, PHONE)];
  const { page } = laptop;
  await page.goto(http + guests.path);
  await saved(page);
  await page.goto(`${http}/boards#sign-in=${bob.token}`);
  await page.getByRole('button', { name: 'Signed in as bob' }).waitFor();
  await page.goto(http + hers.path);
  await until('his list has it', async () => (await listed()).includes('Trip'));
  assert.doesNotMatch(await listed(), /chess/i);
  await goHome(page);
  const asBoard = { kind: 'board', name: hers.name, title: 'Shapes', token: hers.token, addedAt: 1, linkedAt: 1 };
  await post(list, bob.token, { client: 'test', op: 1, data: asBoard });

  await phone.page.goto(`${http}/boards#sign-in=${bob.token}`);
  await shows(phone.page, ['Shapes', 'Trip']);
  await until('both have a preview', async () => (await phone.page.locator('.preview img').count()) === 2);
  await phone.page.getByRole('link', { name: 'Trip' }).click();
  await saved(phone.page);
  await goHome(phone.page);
  await choose(phone.page, 'Trip', 'Forget');
  await phone.page.getByText('on all your devices').first().waitFor();
  await confirm(phone.page, 'Forget');
  await until('the nodes have neither title nor token', async () => !/Trip|eyJ/.test(await listed()));
  await comeBack(page);
  await until('the laptop has forgotten it', async () => !(await everythingKept(laptop)).includes(hers.name));

  await page.goto(http + hers.path);
  await until('it is back', async () => (await listed()).includes('Trip'));
  await comeBack(phone.page);
  await shows(phone.page, ['Trip']);
  await phone.page.getByRole('button', { name: 'Signed in as bob' }).click();
  assert.deepEqual(await phone.page.locator('.menu button').allTextContents(), ['Save list', 'Load list', 'Sign out']);
  await phone.page.getByRole('button', { name: 'Sign out' }).click();
  await confirm(phone.page, 'Sign out');
  await until('the phone has nothing', async () => !/eyJ|Trip|data:image/.test(await everythingKept(phone)));
  assert.deepEqual([laptop.errors, phone.errors], [[], []]);
});

it("cards open with the start page's new token after theirs was revoked", async (test) => {
  const [old, fresh] = ['olga', 'otto'].map((sub) => cluster.issuer.token({ '*': 'write' }, { sub }));
  const { page } = await newWindow(test);
  await page.goto(`${http}/pad?board=plan#token=${old}`);
  await saved(page);
  await goHome(page);
  await revokePerson(cluster, 'olga');
  await page.goto('about:blank');
  await page.goto(`${http}/boards#token=${fresh}`);
  await page.locator(`.card a[href$="${fresh}"]`).click();
  await saved(page);
});

it('the code of an encrypted board keeps its key from the nodes, outlives a node, and says when it does not work', async (test) => {
  const [teacher, pupil] = [await newWindow(test), await newWindow(test)];
  const { page } = teacher;
  await page.goto(`${http}/boards#sign-in=${ann.token}`);
  await page.getByRole('link', { name: 'New encrypted board' }).click();
  await teacher.live();
  await pupil.page.goto(`${cluster.nodes[2].http}/`);
  await pupil.page.route('**/encrypted?*', (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await page.getByRole('button', { name: 'Share' }).click();
  const offered = page.waitForRequest('**/codes');
  await page.getByRole('button', { name: 'Join code' }).first().click();
  const letters = page.locator('.typed-code strong');
  await letters.waitFor();
  const [code, key] = [await letters.textContent(), /key=([\w-]+)/.exec(page.url())[1]];
  assert.match(code, /^\w{4}-\w{4}-\w{4}$/);
  assert.equal(await page.locator('.typed-code bdi').textContent(), new URL(http).host);
  assert.doesNotMatch((await offered).postData(), new RegExp(`${key}|${code.replaceAll('-', '')}|token=`));

  await cluster.nodes[0].kill();
  await type(pupil.page, code);
  await pupil.page.waitForURL((url) => url.origin === cluster.nodes[2].http && url.hash.startsWith(`#key=${key}&token=`));

  for (const [answer, sentence] of [
    [(route) => route.abort(), 'does not answer'],
    [(route) => route.fulfill({ status: 403, headers: { 'access-control-allow-origin': '*' } }), 'HTTP 403'],
  ]) {
    await page.route('**/codes', answer);
    await page.locator('.typed-code [role=status]', { hasText: sentence }).waitFor();
    assert.equal(await letters.isVisible(), false);
  }
  await page.unroute('**/codes');
  await letters.waitFor();
  await page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 3_600_000;
  });
  await page.getByRole('button', { name: 'New code' }).click();
  await letters.waitFor();
  assert.notEqual(await letters.textContent(), code);
});
