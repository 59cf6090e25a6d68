// What the tests for all browsers share: their command line, the people who are present, and steps that build on each other.
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { parseArgs } from 'node:util';
import { artifactFolder } from '../support/cluster.mjs';
import { startBrowser } from './engines.mjs';
import { Person } from './person.mjs';

export const { browser = 'chromium', screenshots } = parseArgs({ options: { browser: { type: 'string' }, screenshots: { type: 'string' } } }).values;
export const [DESK, PHONE] = [1280, 390];
/** WebKitGTK's driver has only a mouse, and that of Firefox has no pen. */
export const FINGER = browser === 'webkit' ? 'mouse' : 'touch';
export const PEN = browser === 'chromium' ? 'pen' : 'mouse';

const people = new Set();
let hasFailed = false;

/**
 * Starts a browser for each person.
 *
 * @param {{port: number}} proxy Of proxy.mjs.
 * @param {...[privacy: 'usual' | 'private' | 'blocked', width: number]} settings
 */
export async function arrive(proxy, ...settings) {
  const arriving = settings.map(async ([privacy, width]) => {
    const person = new Person(await startBrowser(browser, { proxy: proxy.port, privacy }));
    people.add(person);
    await person.resize(width);
    return person;
  });
  await Promise.allSettled(arriving); // leaveAll() must know everybody
  return Promise.all(arriving);
}

export function leave(person) {
  people.delete(person);
  return person.driver.quit();
}

export const leaveAll = () => Promise.all([...people].map(leave));

/** The folder of `--screenshots`, or else one among the artifacts of the tests. */
export async function screenshotFolder() {
  if (!screenshots) return artifactFolder(`${path.basename(process.argv[1], '.test.mjs')}_${browser}`);
  await mkdir(screenshots, { recursive: true });
  return screenshots;
}

/** A test that continues where the last one has ended. It also fails after an error in anybody's page. */
export function step(name, action) {
  it(name, async (test) => {
    if (hasFailed) return test.skip('an earlier step has failed');
    try {
      await action();
      for (const person of people) await person.assertNoErrors();
    } catch (error) {
      hasFailed = true;
      const folder = await screenshotFolder();
      test.diagnostic(`screenshots are in ${folder}`);
      await Promise.allSettled([...people].map((person, i) => person.screenshot(path.join(folder, `failed-${i}.png`))));
      throw error;
    }
  });
}
