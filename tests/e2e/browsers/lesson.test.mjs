// A lesson from its worksheet to its printout, in any browser: see README.md. Each step continues where the last one has ended.
import assert from 'node:assert/strict';
import { after, before, describe } from 'node:test';
import { Key } from 'selenium-webdriver';
import { canRunPdfjs } from '../../../web/pages/common/pdf/oldest_browsers.js';
import { convertedWorksheet, worksheet } from '../support/pdf.mjs';
import { invite } from '../support/sign_in.mjs';
import { chooseInBoardMenu, draw, dropFile, hasShapes, saved } from './on_board.mjs';
import { printBoard } from './printing.mjs';
import { startProxy } from './proxy.mjs';
import { addressOf, picture, startSchool } from './school.mjs';
import { DESK, FINGER, PHONE, arrive, browser, leaveAll, screenshots, step } from './steps.mjs';

const TEACHER = 'Ms Lee';
const PROJECTOR = 1024;
const PAGES = ['image', 'image', 'image'];
const TASK = 'Describe your street.';

let address, cluster, nginx, teacher, pupil;

/** Saves what these people see. */
async function pictures(name, ...people) {
  for (const person of screenshots ? people : []) await picture(`${name}-${person === teacher ? DESK : PHONE}`, person);
}

async function create(kind, title) {
  await teacher.open(`${address}/boards`);
  await teacher.follow('#new a[href]', `New ${kind}`);
  await saved(teacher);
  await teacher.fill('#title', title, Key.RETURN);
}

/** @param {number[]} [widths] Other screens on which the code must be whole. */
async function joinByCode(name, widths = []) {
  await teacher.click('#share');
  await teacher.click('.made-link.write fieldset:enabled button', 'Join code');
  await teacher.sees('.typed-code strong', '-');
  const [where, code] = await teacher.run(() => ['bdi', 'strong'].map((part) => document.querySelector(`.typed-code ${part}`).textContent));
  for (const width of [...widths, DESK]) {
    await teacher.resize(width);
    const fits = await teacher.run(() => [...document.querySelectorAll('.typed-code strong')].every((one) => one.scrollWidth <= one.clientWidth));
    assert.ok(fits, `the code is cut off at ${width} pixels`);
    if (screenshots && width !== DESK) await picture(`${name}-shown-code-${width}`, teacher);
  }
  await pupil.open(`http://${where}`);
  await pupil.fill('#door #join input', code.toLowerCase());
  await pictures(`${name}-code`, teacher, pupil);
  await pupil.follow('#join button');
  await saved(pupil);
  await teacher.click('#projected button', 'Close');
  await teacher.closePanel('#sharing');
}

/** Waits until the names in a list are these. The name of somebody who has the mark ends with "*". */
const hasPeople = (person, rows, ...names) => person.until(`${rows} are ${names}`, (selector, wanted) => {
  const nameIn = (row) => row.querySelector('bdi').textContent + (row.querySelector('.signed-in') ? '*' : '');
  const shown = [...document.querySelectorAll(selector)].map(nameIn).sort().join();
  if (shown !== wanted) throw new Error(`they are ${shown}`);
  return true;
}, rows, names.sort().join());

async function takeName(name) {
  await pupil.click('#avatars');
  await pupil.fill('#name', name, Key.RETURN);
  await hasPeople(teacher, '#people .person', name, `${TEACHER}*`);
}

const isWatching = (wanted) => pupil.until(`watching is ${wanted}`, (is) => window.inkmesh.excalidraw.getAppState().viewModeEnabled === is, wanted);

/** Runs in a page. The controls and messages that a notice covers. */
function coveredBy(selector) {
  const notice = document.querySelector(selector).getBoundingClientRect();
  const isCovered = (control) => [...control.getClientRects()]
    .some(({ left, right, top, bottom }) => left < notice.right && right > notice.left && top < notice.bottom && bottom > notice.top);
  const others = [...document.querySelectorAll('button:enabled, a[href], .notice')].filter((one) => !one.closest(selector));
  return others.filter(isCovered).map((control) => control.ariaLabel ?? control.outerHTML);
}

async function putPensDown() {
  await teacher.click('#pens-switch');
  await pupil.sees('#pens-notice', 'You can only watch');
  await teacher.sees('#pens-switch[aria-pressed=true]'); // until then, her next click puts the pens down again
}

/** Runs in a page. All that the browser stores for it, except cached files. */
async function allStored() {
  const resultOf = (request) => new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: reject }));
  const all = [{ ...localStorage }, { ...sessionStorage }];
  // Firefox before 126 cannot list databases.
  for (const { name } of (await indexedDB.databases?.()) ?? [{ name: 'inkmesh-boards' }]) {
    const database = await resultOf(indexedDB.open(name));
    all.push(name);
    for (const store of [...database.objectStoreNames])
      for (const part of ['getAllKeys', 'getAll']) all.push(await resultOf(database.transaction(store).objectStore(store)[part]()));
    database.close();
  }
  return JSON.stringify(all);
}

async function leaveComputer(name, hisName) {
  const { searchParams } = new URL(await addressOf(pupil));
  const traces = [searchParams.get('board') ?? searchParams.get('room'), hisName];
  const storedTraces = async () => {
    const stored = await pupil.run(allStored);
    return traces.filter((trace) => stored.includes(trace));
  };
  assert.deepEqual(await storedTraces(), traces);
  await pupil.click('#leave');
  await pupil.sees('dialog', 'This browser forgets your name');
  await pictures(`${name}-leave`, pupil);
  await pupil.navigate(() => pupil.confirm('dialog .choices button', 'Leave'));
  await pupil.sees('#door #join');
  assert.equal(await addressOf(pupil), `${address}/boards`);
  assert.deepEqual(await storedTraces(), []);
  await pictures(`${name}-left`, pupil);
}

/** She chooses the name without the mark, which leads to the time before he began. */
async function goBackBefore(name, vandal, title) {
  const place = await teacher.until(`the history names ${vandal}`, (wanted) => {
    const isHis = (row) => row.textContent === wanted && !row.querySelector('.signed-in');
    return [...document.querySelectorAll('.history-people li')].findIndex(isHis) + 1;
  }, vandal);
  await teacher.click(`.history-people li:nth-child(${place}) button`);
  await teacher.sees('.history-heading', title);
  await pictures(`${name}-history`, teacher);
  await teacher.click('.history-restore');
  await teacher.sees('.history-notice', 'It is back to how it was');
  await teacher.sees('#title', title);
  assert.deepEqual(await teacher.run(coveredBy, '.history-notice'), []);
}

function lessonOn(kind) {
  const name = kind.split(' ')[0];
  let killed;

  step('the teacher opens a worksheet', async () => {
    await create(kind, 'Fractions');
    await hasShapes(teacher);
    await dropFile(teacher, worksheet(), 'worksheet.pdf', 'application/pdf');
    if (!(await teacher.run(canRunPdfjs))) {
      await teacher.sees('.Toast', 'too old to add a PDF');
      await hasShapes(teacher);
      await dropFile(teacher, convertedWorksheet(), 'worksheet.excalidraw', 'application/json');
    }
    await hasShapes(teacher, ...PAGES);
    await pictures(`${name}-worksheet`, teacher);
  });

  step('a pupil types her code at the front door, and draws', async () => {
    await joinByCode(name, name === 'encrypted' ? [PROJECTOR, PHONE] : []); // that code is the longest
    await hasShapes(pupil, ...PAGES);
    await pupil.sees('#title', 'Fractions');
    await takeName('Ben');
    await pupil.closePanel('#people');
    await draw(pupil, 'ellipse', [120, 200], FINGER);
    // She sees a shape before it is saved, and one that is not saved yet would wait until the pens are up.
    for (const person of [teacher, pupil]) await hasShapes(person, ...PAGES, 'ellipse');
    await pictures(`${name}-drawn`, teacher, pupil);
  });

  step('with the pens down he only watches, also after a reload', async () => {
    await putPensDown();
    await isWatching(true);
    await pictures(`${name}-pens-down`, teacher);
    await pupil.reload();
    await hasShapes(pupil, ...PAGES, 'ellipse');
    await pupil.sees('#pens-notice', 'You can only watch');
    assert.deepEqual(await pupil.run(coveredBy, '#pens-notice'), []);
    await pupil.click('canvas.interactive');
    await pupil.type('r');
    await pupil.drag([[150, 500], [160, 510], [170, 520]], FINGER);
    await hasShapes(pupil, ...PAGES, 'ellipse');
    await pictures(`${name}-watching`, pupil);
  });

  step('her node is killed; he sees what she draws next, and she puts the pens up', async () => {
    killed = cluster.node(await teacher.until('a node', () => window.inkmesh.state.node));
    await killed.kill();
    await draw(teacher, 'rectangle', [600, 500]);
    for (const person of [teacher, pupil]) await hasShapes(person, ...PAGES, 'ellipse', 'rectangle');
    await isWatching(true);
    await teacher.click('#pens-switch');
    await isWatching(false);
  });

  step('he takes her name, clears the board, scribbles and renames it; only she has the mark', async () => {
    await takeName(TEACHER);
    await teacher.click('#avatars');
    await hasPeople(pupil, '#people .person', TEACHER, `${TEACHER}*`);
    await pupil.sees('#people button.person > .signed-in');
    await teacher.sees('#people div.person > .signed-in');
    await pictures(`${name}-people`, teacher, pupil);
    for (const person of [teacher, pupil]) await person.closePanel('#people');
    await chooseInBoardMenu(pupil, 'Reset the canvas');
    await pupil.confirm('.confirm-dialog-buttons button', 'Confirm');
    await hasShapes(pupil);
    await draw(pupil, 'diamond', [150, 300], FINGER);
    await pupil.fill('#title', 'lol', Key.RETURN);
    await hasShapes(teacher, 'diamond');
    await teacher.sees('#title', 'lol');
    await pictures(`${name}-vandalized`, teacher);
  });

  step('she goes back to how it was in one step', async () => {
    const viewOf = () => teacher.run(() => ['scrollX', 'scrollY', 'zoom'].map((part) => window.inkmesh.excalidraw.getAppState()[part]));
    const view = await viewOf();
    await chooseInBoardMenu(teacher, 'History');
    await hasPeople(teacher, '.history-people button', 'Ben', TEACHER, `${TEACHER}*`);
    await goBackBefore(name, TEACHER, 'Fractions');
    assert.deepEqual(await viewOf(), view, 'she sees the same part of the board');
    for (const person of [teacher, pupil]) await hasShapes(person, ...PAGES, 'ellipse', 'rectangle');
    await pupil.sees('#title', 'Fractions');
    await pupil.until('he has the images of all pages', () => {
      const { excalidraw } = window.inkmesh;
      return excalidraw.getSceneElements().every(({ fileId }) => !fileId || excalidraw.getFiles()[fileId]);
    });
    await pictures(`${name}-back`, teacher, pupil);
  });

  step('she prints one sheet for each page', async () => {
    assert.equal(await printBoard(teacher, name), PAGES.length);
  });

  step('he leaves, and the computer has forgotten the board and his name', async () => {
    await leaveComputer(name, TEACHER);
    killed.start();
    await cluster.ready();
  });
}

describe(`a lesson in ${browser}`, () => {
  before(async () => {
    ({ address, cluster, nginx } = await startSchool());
    [teacher, pupil] = await arrive(await startProxy(cluster.nodes[0]), ['usual', DESK], ['usual', PHONE]);
    await teacher.open((await invite(cluster, TEACHER)).link);
    await teacher.sees('#account button', TEACHER);
  });
  after(async () => {
    try {
      await leaveAll();
    } finally {
      await nginx?.child.stop();
      await cluster?.stop();
    }
  });

  describe('on a board', () => lessonOn('board'));
  describe('on an encrypted board', () => lessonOn('encrypted board'));

  describe('on a text', () => {
    step('a pupil joins her text, and can download it while the pens are down', async () => {
      await create('text', 'Streets');
      await teacher.click('.tiptap');
      await teacher.type(TASK);
      await joinByCode('text');
      await pupil.sees('.tiptap', TASK);
      await putPensDown();
      await pictures('text-pens-down', teacher, pupil);
      assert.deepEqual(await pupil.run(coveredBy, '#pens-notice'), []);
      await teacher.confirm('#pens-switch', ''); // WebKit's driver drops the press of a quick second click
      await pupil.sees('.tiptap[contenteditable=true]');
    });

    step('he replaces all of it by "x" and leaves', async () => {
      await takeName('Mallory');
      await pupil.closePanel('#people');
      await pupil.click('.tiptap');
      await pupil.driver.actions({ async: true }).keyDown(Key.CONTROL).sendKeys('a').keyUp(Key.CONTROL).sendKeys('x').perform();
      await teacher.until('the text is "x"', () => window.inkmesh.editor.getText().trim() === 'x');
      await saved(pupil);
      await leaveComputer('text', 'Mallory');
    });

    step('she goes back', async () => {
      await teacher.click('.page-header [aria-label=History]');
      await goBackBefore('text', 'Mallory', 'Streets');
      assert.equal(await teacher.run(() => window.inkmesh.editor.getText()), TASK);
      await pictures('text-back', teacher);
    });
  });
});
