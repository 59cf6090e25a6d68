// One walk through all pages, in any browser: see README.md. Each step continues where the last one has ended.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe } from 'node:test';
import { Key } from 'selenium-webdriver';
import { textShape } from '../support/board.mjs';
import { png } from '../support/board_files.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep } from '../support/process.mjs';
import { completeHistory } from '../support/waits.mjs';
import { assertFontIsSubset, catchSavedFiles } from './exports.mjs';
import { chooseInBoardMenu, draw, dropFile, hasShapes, hasTool, saved } from './on_board.mjs';
import { startProxy } from './proxy.mjs';
import { DESK, FINGER, PEN, PHONE, arrive, browser, leave, leaveAll, screenshotFolder, screenshots, step } from './steps.mjs';

const HOME = '.page-header > a';

let cluster, proxy, teacher, pupil;
const links = {};

async function picture(name, person = teacher) {
  if (!screenshots) return;
  for (const width of [PHONE, DESK]) {
    await person.resize(width);
    await person.run(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
    await sleep(700); // transitions
    await person.screenshot(path.join(await screenshotFolder(), `${name}-${width}.png`));
  }
}

const hasLines = (person, count) => person.until(`the pad has ${count} lines`, (wanted) => {
  const { board } = window.inkmesh;
  return board.strokes().filter(({ drawable }) => drawable).length === wanted && board.state().subscription === 'live';
}, count);

const hasCards = (person, count) => person.until(`${count} cards`, (wanted) => document.querySelectorAll('.card').length === wanted, count);

async function create(kind, title) {
  await teacher.follow('#new a[href]', `New ${kind}`);
  await saved(teacher);
  await teacher.fill('#title', title, Key.RETURN);
}

/** Returns the link that Share shows. */
async function share(name) {
  await teacher.click('#share');
  await teacher.sees('#qr svg');
  const link = await teacher.run(() => document.querySelector('#sharing input').value);
  if (name) await picture(name);
  await teacher.closePanel('#sharing');
  return link;
}

/** Clicks a button in the board's dialog for images, and returns the file as text. */
async function exported(format) {
  await teacher.click(`[aria-label="Export to ${format}"]`);
  return teacher.until(`a ${format} file`, () => window.savedFiles.pop()?.text());
}

describe(`all pages in ${browser}`, () => {
  before(async () => {
    cluster = await Cluster.start({ settings: { auth: 'none' } });
    proxy = await startProxy(cluster.nodes[1]);
    [teacher, pupil] = await arrive(proxy, ['usual', DESK], ['private', PHONE]);
  });
  after(async () => {
    try {
      await leaveAll();
    } finally {
      await cluster?.stop();
    }
  });

  step('a new board gets a title and a shape', async () => {
    await teacher.open(`${cluster.nodes[0].http}/boards`);
    await create('board', 'Garden');
    await hasShapes(teacher);
    await draw(teacher, 'rectangle', [290, 250]);
    await hasShapes(teacher, 'rectangle');
    const colour = await teacher.run(() => getComputedStyle(document.querySelector('.page-header')).backgroundColor);
    assert.equal(colour, 'rgb(255, 255, 255)', 'light-dark() works');
  });

  step('a second person opens the shared link in a narrow private window, takes a name and draws', async () => {
    links.board = await share('share');
    await pupil.open(links.board);
    await hasShapes(pupil, 'rectangle');
    await pupil.sees('#title', 'Garden');
    await pupil.click('#avatars');
    await pupil.fill('#name', 'Ben', Key.RETURN);
    await pupil.closePanel('#people');
    await draw(pupil, 'ellipse', [60, 400], FINGER);
    await hasShapes(teacher, 'rectangle', 'ellipse');
    await teacher.click('#avatars');
    await teacher.sees('#people', 'Ben');
    await picture('people');
    await teacher.closePanel('#people');
  });

  step('a dropped image is scaled down and reaches the other person', async () => {
    await dropFile(teacher, png(1600, 20), 'photo.png', 'image/png');
    await hasShapes(pupil, 'rectangle', 'ellipse', 'image');
    await pupil.until('the image can be shown', async () => {
      const image = Object.assign(new Image(), { src: Object.values(window.inkmesh.excalidraw.getFiles())[0].dataURL });
      await image.decode();
      return image.width === 1440;
    });
    await picture('board');
  });

  step('the history brings back a deleted shape', async () => {
    await pupil.click('[aria-label=Undo]');
    await hasShapes(teacher, 'rectangle', 'image');
    await chooseInBoardMenu(teacher, 'History');
    await teacher.sees('.history-line input:focus');
    await teacher.type(Key.END, Key.ARROW_LEFT);
    await picture('history');
    await teacher.click('.history-back');
    await hasShapes(pupil, 'rectangle', 'ellipse', 'image');
  });

  step('both go on when their node is killed, and a reload shows everything', async () => {
    const node = cluster.node(await teacher.until('a node', () => window.inkmesh.state.node));
    await node.kill();
    await draw(teacher, 'diamond', [500, 300]);
    await hasShapes(pupil, 'rectangle', 'ellipse', 'image', 'diamond');
    node.start();
    await cluster.ready();
    await teacher.reload();
    await hasShapes(teacher, 'rectangle', 'ellipse', 'image', 'diamond');
    await teacher.sees('#title', 'Garden');
  });

  step('the page as one file exports PNG, and SVG with a subset of its font', async () => {
    await teacher.open(`${links.board}&whole=1`);
    await hasShapes(teacher, 'rectangle', 'ellipse', 'image', 'diamond');
    await teacher.run(catchSavedFiles);
    await teacher.run((text) => {
      const { excalidraw } = window.inkmesh;
      excalidraw.updateScene({ elements: [...excalidraw.getSceneElements(), text], appState: { openDialog: { name: 'imageExport' } } });
    }, textShape('word', 'Beans'));
    assert.match(await exported('PNG'), /^.PNG/);
    assertFontIsSubset(await exported('SVG'));
    await teacher.run(() => window.inkmesh.excalidraw.updateScene({ appState: { openDialog: null } }));
    await hasShapes(pupil, 'rectangle', 'ellipse', 'image', 'diamond', 'text');
  });

  step('an encrypted board is drawn on by keyboard, and opens with its link', async () => {
    await teacher.follow(HOME);
    await create('encrypted board', 'Marks');
    await hasShapes(teacher);
    await teacher.type('r');
    await hasTool(teacher, 'rectangle');
    await teacher.type(Key.RETURN);
    await hasShapes(teacher, 'rectangle');
    await picture('encrypted');
    links.encrypted = await share();
    await pupil.open(links.encrypted);
    await hasShapes(pupil, 'rectangle');
    await pupil.sees('#title', 'Marks');
  });

  step('a pad takes lines from a pen, a finger and the keyboard', async () => {
    await teacher.follow(HOME);
    await create('pad', 'Sketch');
    await teacher.type(Key.RETURN, Key.ARROW_RIGHT, Key.ARROW_DOWN, Key.RETURN);
    await teacher.drag([[140, 250], [200, 320], [300, 240]], PEN);
    links.pad = await share();
    await pupil.open(links.pad);
    await hasLines(pupil, 2);
    await pupil.drag([[100, 400], [180, 450], [260, 400]], FINGER);
    await hasLines(teacher, 3);
    const { strokes } = await completeHistory(cluster.nodes[0], `drawing_${new URL(links.pad).searchParams.get('board')}`);
    assert.deepEqual(strokes.filter(({ data }) => data?.p?.length === 1), [], 'no line has become a dot');
    await picture('pad');
  });

  step('two people write a text', async () => {
    await teacher.follow(HOME);
    await create('text', 'Notes');
    await teacher.sees('.tiptap:focus');
    await teacher.type('Apples');
    links.text = await share();
    await pupil.open(links.text);
    await pupil.sees('.tiptap', 'Apples');
    await saved(pupil);
    await pupil.click('.tiptap');
    await pupil.type(' pears');
    await teacher.sees('.tiptap', 'pears');
    await picture('text');
    await pupil.assertNoErrors();
    await leave(pupil);
  });

  step('the start page lists all four and opens a card, and the cluster page shows the nodes', async () => {
    await teacher.follow(HOME);
    for (const title of ['Garden', 'Marks', 'Sketch', 'Notes']) await teacher.sees('.card .heading', title);
    await picture('start');
    await teacher.follow('.card a', 'Sketch');
    await hasLines(teacher, 3);
    await teacher.open(`${cluster.nodes[0].http}/mesh`);
    for (const { id } of cluster.nodes) await teacher.sees('#nodes', id);
    await picture('mesh');
  });

  step('the editors work over plain HTTP with cookies and storage blocked', async () => {
    const [guest] = await arrive(proxy, ['blocked', DESK]);
    const join = async (link) => {
      const { pathname, search } = new URL(link);
      await teacher.open(link);
      await guest.open(`${proxy.insecure}${pathname}${search}&stay=1`);
      await saved(guest);
    };
    await join(links.board);
    assert.equal(await guest.run(() => window.isSecureContext), false);
    await assert.rejects(guest.run(() => window.localStorage.length));
    await hasShapes(guest, 'rectangle', 'ellipse', 'image', 'diamond', 'text');
    await draw(guest, 'arrow', [800, 450]);
    await hasShapes(teacher, 'rectangle', 'ellipse', 'image', 'diamond', 'text', 'arrow');
    await picture('blocked', guest);
    await join(links.pad);
    await hasLines(guest, 3);
    await guest.drag([[500, 400], [600, 450]]);
    await hasLines(teacher, 4);
    await join(links.text);
    await guest.click('.tiptap');
    await guest.type(' plums');
    await teacher.sees('.tiptap', 'plums');
    await guest.follow(HOME);
    await guest.sees('#new a[href]', 'New board');
    await guest.assertNoErrors();
    await leave(guest);
  });

  step('the start page finds one of five cards, although the page before was left in the middle of a transaction', async () => {
    await teacher.open(`${cluster.nodes[0].http}/pad?board=plan`);
    await saved(teacher);
    await teacher.until('the pad has an entry', async () => {
      const resultOf = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const entries = (await resultOf(indexedDB.open('inkmesh-boards'))).transaction('entries', 'readwrite').objectStore('entries');
      if (!(await resultOf(entries.get('pad plan')))) return false;
      const keepBusy = () => (entries.count().onsuccess = keepBusy);
      return Boolean(keepBusy());
    });
    await teacher.open(`${cluster.nodes[0].http}/boards`);
    await hasCards(teacher, 5);
    await teacher.fill('#search', 'gard');
    await hasCards(teacher, 1);
    await teacher.sees('.card .heading', 'Garden');
  });
});
