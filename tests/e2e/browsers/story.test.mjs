// A teacher's lesson on a cluster with sign-in, in any browser: see README.md. Three nodes are behind the shipped nginx.conf.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, before, describe } from 'node:test';
import { Key } from 'selenium-webdriver';
import { until } from '../support/process.mjs';
import { invite } from '../support/sign_in.mjs';
import { PNG } from './engines.mjs';
import { draw, hasShapes, saved } from './on_board.mjs';
import { startProxy } from './proxy.mjs';
import { addressOf, picture, startSchool } from './school.mjs';
import { DESK, FINGER, PHONE, arrive, browser, leaveAll, step } from './steps.mjs';

const decodeQr = createRequire(new URL('../../../web/', import.meta.url))('jsqr');

/** To spare browsers, `phone` is first a stranger's, then a parent's, and at last the teacher's. */
let teacher, pupil, phone;
let cluster, nginx, address, invitation;
const links = {};

/** Shows the code of a link in the open Share panel, and reads it from the screen. @param {'write' | 'read'} right */
async function scan(right, label) {
  await teacher.click(`.made-link.${right} fieldset:enabled button`, 'Join code');
  await teacher.sees('#projected h2', label);
  const link = await until('the code can be read', async () => {
    const { data, width, height } = PNG.sync.read(Buffer.from(await teacher.driver.takeScreenshot(), 'base64'));
    return decodeQr(new Uint8ClampedArray(data), width, height, { inversionAttempts: 'dontInvert' })?.data;
  });
  await picture(`code-${right}`, teacher);
  await teacher.click('#projected button', 'Close');
  assert.ok(link.startsWith(`${address}/?board=${invitation.prefix}`), link);
  return link;
}

async function chooseInMenu(item) {
  await phone.click('#own .card > button');
  await phone.sees('dialog.menu button', item);
  await picture(`menu-${item.toLowerCase()}`, phone);
  await phone.click('dialog.menu button', item);
}

describe(`a teacher's story in ${browser}`, () => {
  before(async () => {
    ({ address, cluster, nginx } = await startSchool());
    [teacher, pupil, phone] = await arrive(await startProxy(cluster.nodes[0]), ['usual', DESK], ['private', PHONE], ['usual', PHONE]);
  });
  after(async () => {
    try {
      await leaveAll();
    } finally {
      await nginx?.child.stop();
      await cluster?.stop();
    }
  });

  step('a stranger at the bare address learns how to get in, and can create nothing', async () => {
    for (const [name, stranger] of Object.entries({ desk: teacher, phone })) {
      await stranger.open(address);
      await stranger.sees('#door', 'Open your invitation link');
      assert.equal(await addressOf(stranger), `${address}/boards`);
      assert.equal(await stranger.run(() => document.querySelectorAll('#new a[href]').length), 0);
      await picture(`door-${name}`, stranger);
    }
  });

  step('the teacher signs in with her invitation, makes a board and draws, with no token in her address bar', async () => {
    invitation = await invite(cluster, 'Ms Okafor');
    await teacher.open(invitation.link);
    await teacher.sees('#account button[title="Signed in as Ms Okafor"]');
    await teacher.sees('#own', 'on all your devices');
    assert.equal(await addressOf(teacher), `${address}/boards`);
    await picture('signed-in', teacher);
    await teacher.follow('#new a[href]', 'New board');
    await saved(teacher);
    await teacher.fill('#title', 'Fractions', Key.RETURN);
    await hasShapes(teacher);
    await draw(teacher, 'rectangle', [290, 250]);
    await hasShapes(teacher, 'rectangle');
    assert.equal(new URL(await addressOf(teacher)).hash, '');
    await picture('board', teacher);
  });

  step('a pupil scans the code for editing, joins and draws', async () => {
    await teacher.click('#share');
    await teacher.sees('.made-link.write fieldset:enabled');
    await teacher.sees('.made-link.read fieldset:enabled');
    await picture('share', teacher);
    links.edit = await scan('write', 'Can edit');
    await pupil.open(links.edit);
    await hasShapes(pupil, 'rectangle');
    await pupil.sees('#title', 'Fractions');
    await draw(pupil, 'ellipse', [60, 450], FINGER);
    await hasShapes(teacher, 'rectangle', 'ellipse');
    await picture('pupil', pupil);
  });

  step('the lesson goes on when the node of the teacher is killed', async () => {
    await cluster.node(await teacher.until('a node', () => window.inkmesh.state.node)).kill();
    await draw(pupil, 'diamond', [200, 450], FINGER);
    for (const person of [pupil, teacher]) await hasShapes(person, 'rectangle', 'ellipse', 'diamond');
    await picture('node-killed', teacher);
  });

  step('a parent opens the link for viewing, and cannot draw', async () => {
    links.view = await scan('read', 'Can view');
    await phone.open(links.view);
    await hasShapes(phone, 'rectangle', 'ellipse', 'diamond');
    await phone.sees('.mark', 'view only');
    await picture('parent', phone);
    await phone.click('canvas.interactive');
    await phone.type('r');
    await phone.drag([[150, 500], [190, 530], [230, 560]], FINGER);
    await hasShapes(phone, 'rectangle', 'ellipse', 'diamond');
    const headers = { authorization: `Bearer ${new URLSearchParams(new URL(links.view).hash.slice(1)).get('token')}` };
    const strokes = `${address}/channels/drawing_${new URL(links.view).searchParams.get('board')}/strokes`;
    const answer = await fetch(strokes, { method: 'POST', headers, body: JSON.stringify({ client: 'parent', op: 1, data: {} }) });
    assert.equal(answer.status, 403, 'the nodes refuse it too');
  });

  step('she resets the link of the class: the pupil is told so, and the parent goes on viewing', async () => {
    await teacher.click('.made-link.write fieldset:enabled button', 'Reset link');
    await teacher.sees('.made-link.write .question', 'stop working at once');
    await picture('reset-question', teacher);
    await teacher.confirm('.made-link.write .question button', 'Reset link');
    await teacher.sees('.made-link.write [role=status]', 'The old link no longer works');
    await picture('reset-done', teacher);
    await pupil.sees('#gate', 'This link no longer works');
    await picture('pupil-shut-out', pupil);
    await teacher.click('#share');
    await draw(teacher, 'arrow', [500, 300]);
    await hasShapes(phone, 'rectangle', 'ellipse', 'diamond', 'arrow');
    await pupil.reload();
    await pupil.sees('#gate', 'This link no longer works');
  });

  step('she finds the board on the first screen of her phone, and renames it', async () => {
    await phone.open(invitation.link);
    await phone.sees('#own .card .heading', 'Fractions');
    assert.ok(await phone.run(() => document.querySelector('#own .card').getBoundingClientRect().bottom < innerHeight));
    await picture('phone', phone);
    await chooseInMenu('Rename');
    await phone.fill('dialog input', 'Fractions 7b');
    await picture('rename', phone);
    await phone.confirm('dialog .choices button', 'Rename');
    await phone.sees('#own .card .heading', 'Fractions 7b');
    await teacher.sees('#title', 'Fractions 7b');
  });

  step('she deletes it after a question, and it is gone on both of her devices', async () => {
    await chooseInMenu('Delete');
    await phone.sees('dialog', 'permanently');
    await picture('delete-question', phone);
    await phone.confirm('dialog .choices button', 'Delete');
    await phone.sees('#own', 'on all your devices');
    await picture('deleted-phone', phone);
    await teacher.sees('#gate', 'deleted for everybody');
    await picture('deleted-desk', teacher);
    await teacher.follow('#gate a', 'Your boards');
    await teacher.sees('#own', 'on all your devices');
    for (const person of [teacher, phone]) assert.equal(await person.run(() => document.querySelectorAll('.card').length), 0);
  });

  step('without the server, her bare address still leads to the start page', async () => {
    await teacher.until('the pages are kept', async () => (await navigator.serviceWorker.ready) && Boolean(await caches.match('door')));
    await nginx.child.stop();
    await teacher.open(address);
    await teacher.sees('#account button', 'Ms Okafor');
    assert.equal(await addressOf(teacher), `${address}/boards`);
    await picture('offline', teacher);
  });
});
