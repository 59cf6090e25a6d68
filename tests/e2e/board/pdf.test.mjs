// PDFs come to a board, and boards and pads go to paper. A printed PDF is read by dropping it on another board.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, post, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { colorsOfPages, dropPdf, makePdf, pdfStream, worksheet } from '../support/pdf.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';

const [RED, GREEN, BLUE, YELLOW, WHITE, BLACK] = ['100', '010', '001', '110', '111', '000'];

let cluster, node, ann, browser, teacher, viewer;
const requests = [];
before(async () => {
  cluster = await startWithSignIn();
  [node] = cluster.nodes;
  [ann, browser] = await Promise.all([invite(cluster, 'ann'), launch()]);
  teacher = await BoardWindow.lean(browser);
  viewer = await BoardWindow.lean(browser, { colorScheme: 'dark' });
  teacher.page.on('request', (request) => requests.push(request.url()));
  await teacher.page.goto(`${node.http}/healthz`);
  const session = JSON.stringify({ token: ann.token, renewedAt: Date.now() });
  await teacher.page.evaluate((text) => localStorage.setItem('inkmesh.session', text), session);
});
afterEach(() => Promise.all([teacher.leave(), viewer.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (name) => teacher.show(node.http, ann.prefix + name);
const told = (words) => teacher.page.locator('.Toast', { hasText: words }).waitFor();
const blank = (length) => makePdf(Array.from({ length }, () => ({})));
const isWide = ({ width, height }) => width > height;
const filled = (id, color, place) => shape(id, { strokeColor: color, backgroundColor: color, roughness: 0, ...place });

async function viewLink(path, name) {
  const token = await makeLink(node, ann.token, { channel: `drawing_${ann.prefix}${name}`, right: 'read' });
  return `${node.http}${path}?board=${ann.prefix}${name}#token=${token}`;
}

async function choose({ page }, entry) {
  await page.getByTestId('main-menu-trigger').click();
  await page.getByRole('button', { name: entry }).click();
}

/** Prints as the browser's own menu does, and returns the sheets as pages of the teacher's board. */
async function printed({ page }, name) {
  const bytes = await page.pdf({ format: 'A4', printBackground: true });
  await open(name);
  await dropPdf(teacher.page, bytes);
  return teacher.when('the sheets', ({ length }) => length > 0);
}

it('a worksheet becomes locked pages in one step, and is printed with what was drawn on and beside it', async () => {
  await open('sheet');
  await teacher.add(filled('before', '#000000', { width: 800, height: 400 }));
  assert.ok(!requests.some((address) => /pdfjs|add_pdf/.test(address)));
  await dropPdf(teacher.page, worksheet());
  const [before, ...pages] = await teacher.holds(4);
  assert.deepEqual(pages.map(isWide), [false, true, false]);
  assert.ok(pages.every(({ locked, x }) => locked && x > before.x + before.width));
  assert.ok(pages.slice(1).every(({ y }, i) => y > pages[i].y + pages[i].height));
  const corners = [[1, 0.06, 0.06], [2, 0.92, 0.08], [3, 0.06, 0.06]]; // prettier-ignore
  assert.deepEqual(await colorsOfPages(teacher.page, corners), [RED, GREEN, BLUE]);
  await teacher.saved();
  await teacher.page.keyboard.press('Control+z');
  await teacher.holds(1);
  await teacher.page.keyboard.press('Control+Shift+z');
  await teacher.holds(4);
  const { x, y, width, height } = pages[1];
  await teacher.add(filled('answer', '#ffff00', { x: x + width / 2 - 50, y: y + height / 2 - 50 }));
  await teacher.saved();

  await viewer.visit(await viewLink('/', 'sheet'));
  await viewer.page.waitForFunction(() => Object.keys(globalThis.inkmesh.excalidraw.getFiles()).length === 3);
  assert.equal((await viewer.place(pages[0].id))[0], 640); // his first visit shows the first page
  assert.deepEqual((await printed(viewer, 'printed')).map(isWide), [false, true, false, true]);
  const middles = [1, 2, 4].map((number) => [number, 0.5, 0.5]);
  const colors = await colorsOfPages(teacher.page, [...corners, ...middles, [4, 0.01, 0.01]]);
  assert.deepEqual(colors, [RED, GREEN, BLUE, WHITE, YELLOW, BLACK, WHITE]);

  await viewer.page.evaluate(() => {
    document.getElementById('paper').remove();
    globalThis.print = () => (globalThis.sheets = document.querySelectorAll('.sheet').length);
  });
  await viewer.page.keyboard.press('Control+p');
  await viewer.page.waitForFunction(() => globalThis.sheets === 4);
  await viewer.page.evaluate(() => delete globalThis.sheets);
  await choose(viewer, 'Print');
  await viewer.page.waitForFunction(() => globalThis.sheets === 4);
  assert.deepEqual([...teacher.elsewhere, ...viewer.elsewhere], []);
});

it('a PDF that cannot be read, or is cancelled, adds nothing', async () => {
  await open('refused');
  const hex = (bytes) => `<${'ab'.repeat(bytes)}>`;
  const encryption = `/Encrypt << /Filter /Standard /V 1 /R 2 /P -4 /O ${hex(32)} /U ${hex(32)} >> /ID [${hex(16)} ${hex(16)}]`;
  for (const [bytes, words] of [
    [Buffer.alloc(0), 'empty or damaged'],
    [makePdf([{}], { trailer: encryption }), 'needs a password'],
    [worksheet().subarray(0, 300), 'empty or damaged'],
    [blank(101), 'more than 100 pages'],
  ]) {
    await dropPdf(teacher.page, bytes);
    await told(words);
  }
  await dropPdf(teacher.page, blank(100));
  await teacher.page.waitForFunction(() => document.querySelector('dialog progress')?.value > 0);
  await teacher.page.getByRole('button', { name: 'Cancel' }).click();
  await until('its worker has ended', () => teacher.page.workers().length === 0);
  await teacher.saved();
  assert.deepEqual(await teacher.elements(), []);
  assert.equal(await teacher.page.locator('.Toast').count(), 0);
});

it('an encrypted board takes a PDF from its menu, names the pages that lack something, and can be duplicated', async () => {
  await teacher.visit(`${node.http}/encrypted#new=empty`);
  const image = '/Subtype /Image /Width 9 /Height 9 /ColorSpace /DeviceGray /BitsPerComponent 8 /Filter /JPXDecode';
  const system = '/CIDSystemInfo << /Registry (Adobe) /Ordering (Japan1) /Supplement 2 >>';
  const glyphs = `<< /Subtype /CIDFontType2 /BaseFont /MS-Gothic ${system} /FontDescriptor << /FontName /MS-Gothic /Flags 4 >> >>`;
  const japanese = `<< /Subtype /Type0 /BaseFont /MS-Gothic /Encoding /90ms-RKSJ-H /DescendantFonts [${glyphs}] >>`;
  const fonts = `/Font << /J ${japanese} /Z << /Subtype /Type1 /BaseFont /ZapfDingbats >> >>`;
  const pages = [
    { resources: fonts, content: 'BT /Z 400 Tf 145 280 Td (n) Tj /J 20 Tf <82a041> Tj ET' }, // a black square
    { text: 'A scan', resources: '/XObject << /Scan 3 0 R >>', content: '/Scan Do' },
    {},
  ];
  const buffer = makePdf(pages, { objects: [pdfStream(image, 'no image')] });
  const [chooser] = await Promise.all([teacher.page.waitForEvent('filechooser'), choose(teacher, 'Add a PDF')]);
  await chooser.setFiles({ name: 'scan.pdf', mimeType: 'application/pdf', buffer });
  await told(/blank or incomplete: 2, 3$/);
  await teacher.saved();
  assert.equal(await teacher.page.getByText('cannot be loaded').count(), 0); // the system lacks MS Gothic

  const original = teacher.page.url();
  await choose(teacher, 'Duplicate');
  await teacher.page.getByRole('dialog').getByRole('button', { name: 'Duplicate' }).click();
  await teacher.page.waitForURL(({ href }) => href !== original);
  await teacher.live();
  await teacher.page.waitForFunction(() => Object.keys(globalThis.inkmesh.excalidraw.getFiles()).length === 3);
  assert.deepEqual(await colorsOfPages(teacher.page, [[1, 0.5, 0.5]]), [BLACK]);
});

it('"Open a file" makes a board only of a PDF that has been converted', async () => {
  const { page, context } = teacher;
  const openFile = async (buffer) => {
    const opener = page.getByRole('button', { name: 'Open a file' });
    const [chooser] = await Promise.all([page.waitForEvent('filechooser'), opener.click()]);
    await chooser.setFiles({ name: 'Sums.pdf', mimeType: 'application/pdf', buffer });
  };
  const says = (words) => page.locator('#message', { hasText: words }).waitFor();
  const sums = makePdf([{ color: [1, 0, 0] }, {}]);
  await context.route('**/pdfjs-*/worker.js*', (route) => route.fulfill({ status: 404 }));
  await page.goto(`${node.http}/boards`);
  await openFile(sums);
  await says('cannot be loaded');
  await context.unrouteAll();
  await openFile(sums.subarray(0, 300));
  await says('empty or damaged');
  await openFile(blank(101));
  await says('more than 100 pages');
  await openFile(blank(100));
  await page.getByRole('button', { name: 'Cancel' }).click();
  await until('its worker has ended', () => page.workers().length === 0);
  await page.evaluate(() => delete CSS.registerProperty);
  await openFile(sums);
  await says('too old to add a PDF');
  await page.reload();
  await page.locator('a[href*="sheet"]').first().waitFor({ state: 'attached' });
  assert.equal(await page.getByText('Sums').count(), 0);

  await openFile(sums);
  await page.waitForURL(/board=/);
  await teacher.live();
  await teacher.holds(2);
  await told(/blank or incomplete: 2$/);
  assert.deepEqual(await colorsOfPages(page, [[1, 0.06, 0.06]]), [RED]);
  assert.match(await page.title(), /^Sums(?!\.)/);
  await teacher.saved();
});

it('a scan is decoded with WebAssembly and without, also if a node of another release answers first', async () => {
  await open('scan');
  // Group 4 fax: eight white lines, which `BlackIs1` turns black.
  const fax = '/Subtype /Image /Width 8 /Height 8 /ColorSpace /DeviceGray /BitsPerComponent 1 /Filter [/ASCIIHexDecode /CCITTFaxDecode] /DecodeParms [null << /K -1 /Columns 8 /Rows 8 /BlackIs1 true >>]';
  const page = { resources: '/XObject << /Scan 3 0 R >>', content: '500 0 0 800 0 0 cm /Scan Do' };
  const scan = makePdf([page], { objects: [pdfStream(fax, 'ff001001>')] });
  for (const [i, [missing, needed]] of [['jbig2.wasm', /jbig2\.wasm\?retry/], ['jbig2.wasm*', /jbig2_nowasm/]].entries()) {
    await teacher.context.route(`**/pdfjs-*/${missing}`, (route) => route.fulfill({ status: 404 }));
    await dropPdf(teacher.page, scan);
    await teacher.holds(i + 1);
    assert.deepEqual(await colorsOfPages(teacher.page, [[i + 1, 0.5, 0.5]]), [BLACK]);
    assert.ok(requests.some((address) => needed.test(address)));
  }
  await teacher.context.unrouteAll();
  assert.equal(await teacher.page.locator('.Toast').count(), 0);
  await teacher.saved();
});

it('a reader prints a huge pad, and saves it as a picture', async () => {
  const line = (c, x) => ({ data: { t: 'pen', c, w: 400, p: [[x - 2_000, 0, 1], [x, 0, 1], [x + 2_000, 0, 1]] } }); // prettier-ignore
  for (const stroke of [line('#ff0000', -20_000), line('#000000', 0), line('#0000ff', 20_000)])
    await post(node, `drawing_${ann.prefix}pad`, stroke, { authorization: `Bearer ${ann.token}` });
  const { page } = viewer;
  await page.goto(await viewLink('/pad', 'pad'));
  await page.waitForFunction(() => globalThis.inkmesh?.board.strokes().length === 3);
  await page.getByRole('button', { name: 'Menu' }).click();
  const [saved] = await Promise.all([page.waitForEvent('download'), page.getByText('Save as picture').click()]);
  assert.match(saved.suggestedFilename(), /\.png$/);
  const png = await readFile(await saved.path());
  assert.deepEqual([png.toString('latin1', 1, 4), png.readUInt32BE(16) <= 2 ** 14], ['PNG', true]);

  assert.deepEqual((await printed(viewer, 'printed-pad')).map(isWide), [true]);
  const places = [0.06, 0.25, 0.5, 0.94].map((x) => [1, x, 0.5]);
  assert.deepEqual(await colorsOfPages(teacher.page, places), [RED, WHITE, BLACK, BLUE]);
});
