// What a board puts on paper.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { inflateSync } from 'node:zlib';
import { chooseInBoardMenu } from './on_board.mjs';
import { picture } from './school.mjs';
import { browser, screenshotFolder, screenshots } from './steps.mjs';

const A4_CM = { width: 21, height: 29.7 };

/** Firefox keeps the objects of pages in compressed streams. @param {Buffer} pdf */
function countPages(pdf) {
  const text = pdf.toString('latin1');
  const packed = [...text.matchAll(/\/Type\s*\/ObjStm.*?stream\r?\n(.*?)endstream/gs)];
  const objects = [text, ...packed.map(([, bytes]) => inflateSync(Buffer.from(bytes, 'latin1')))].join();
  return objects.match(/\/Type\s*\/Page\b/g).length;
}

/** Runs in a page. Turns its rules for print on or off for the screen. */
function showAsPrinted(isOn) {
  window.printRules ??= [...document.styleSheets].flatMap(({ cssRules }) => [...cssRules]).filter(({ media }) => media?.mediaText === 'print');
  for (const { media } of window.printRules) media.mediaText = isOn ? 'all' : 'print';
}

/** The window stands for the paper. */
async function sheetsOfLayout(person, name) {
  await person.run(showAsPrinted, true);
  const [sheets, windows] = await person.run(() => [document.querySelectorAll('.sheet').length, document.documentElement.scrollHeight / innerHeight]);
  assert.equal(Math.round(windows * 10) / 10, sheets, 'each sheet fills one page, and nothing else is printed');
  for (let i = 0; screenshots && i < sheets; ++i) {
    await person.run((sheet) => scrollTo(0, sheet * innerHeight), i);
    await picture(`${name}-sheet-${i + 1}`, person);
  }
  await person.run(showAsPrinted, false);
  return sheets;
}

/** Chooses Print in the menu, and returns the number of sheets. @param {string} name For the files of `--screenshots`. */
export async function printBoard(person, name) {
  // No driver can answer the browser's dialog.
  await person.run(() => void (window.print = () => (window.isPrinting = true)));
  await chooseInBoardMenu(person, 'Print');
  await person.until('the page prints', () => window.isPrinting);
  if (browser === 'webkit') return sheetsOfLayout(person, name);
  const pdf = Buffer.from(await person.driver.printPage(A4_CM), 'base64');
  if (screenshots) await writeFile(path.join(await screenshotFolder(), `${name}.pdf`), pdf);
  return countPages(pdf);
}
