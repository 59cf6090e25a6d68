// Starts Chromium, Firefox or WebKit with a fresh profile, as a session of Selenium.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { Capabilities, WebDriver } from 'selenium-webdriver';
import { Executor, HttpClient } from 'selenium-webdriver/http/index.js';
import { FLAGS, findChromium } from '../support/browser.mjs';
import { httpGet, temporaryFolder } from '../support/cluster.mjs';
import { Child, PATIENCE_MS, freePort, until, within } from '../support/process.mjs';
import { Marionette } from './marionette.mjs';

/** The package pngjs, which Playwright contains. */
export const { PNG } = createRequire(import.meta.url)('playwright-core/lib/utilsBundle');

/** How each browser is made to refuse storage, and to hide who uses it. Sessions of Chromium and WebKit are always private. */
const PRIVACY = {
  usual: {},
  private: {
    firefox: { 'browser.privatebrowsing.autostart': true, 'browser.contentblocking.category': 'strict', 'privacy.resistFingerprinting': true },
    webkit: ['--enable-itp'],
  },
  blocked: {
    chromium: ['--disable-local-storage'],
    firefox: { 'network.cookie.cookieBehavior': 2 },
    webkit: ['--cookies-policy=never', '--enable-html5-local-storage=false', '--enable-html5-database=false'],
  },
};

async function driverAt(port) {
  const address = `http://127.0.0.1:${port}`;
  await until('the driver answers', () => httpGet(`${address}/status`));
  return new Executor(new HttpClient(address));
}

/** A browser that hangs must fail the test, and not stop it. */
function withTimeout(executor) {
  const execute = (command) => within(2 * PATIENCE_MS, executor.execute(command), `the browser does not answer the command ${command.getName()}`);
  return { execute };
}

/** WebKit's driver sometimes hangs on a large screenshot. This reads the window from Xvfb's screen, which is a file in XWD format. */
async function screenshotOfXvfb(folder, { x, y, width, height }) {
  const screen = await readFile(path.join(folder, 'Xvfb_screen0'));
  const [headerBytes, rowBytes, colours] = [0, 48, 76].map((at) => screen.readUInt32BE(at));
  const data = Buffer.alloc(4 * width * height);
  for (let row = 0, to = 0; row < height; ++row) {
    const start = headerBytes + 12 * colours + (y + row) * rowBytes + 4 * x;
    for (let i = 0; i < width; ++i, to += 4) data.writeInt32BE((screen.readInt32LE(start + 4 * i) << 8) | 255, to); // from BGRX to RGBA
  }
  return PNG.sync.write({ width, height, data }, { filterType: 0, deflateLevel: 1, deflateStrategy: 0 }).toString('base64');
}

const ENGINES = {
  async chromium({ start, port, proxy, privacy = [] }) {
    start('chromedriver', [`--port=${port}`]);
    // With a pipe, the browser ends when its driver does.
    const args = [...FLAGS, ...privacy, '--headless', '--no-sandbox', '--disable-dev-shm-usage', '--remote-debugging-pipe'];
    args.push(`--proxy-server=127.0.0.1:${proxy}`);
    return [await driverAt(port), { 'goog:chromeOptions': { binary: process.env.CHROMIUM_BIN ?? findChromium(), args } }];
  },

  async firefox({ start, port, proxy, privacy, folder }) {
    const preferences = {
      'marionette.port': port,
      'network.proxy.type': 1,
      'network.proxy.http': '127.0.0.1',
      'network.proxy.http_port': proxy,
      'network.proxy.ssl': '127.0.0.1',
      'network.proxy.ssl_port': proxy,
      'network.proxy.allow_bypass': false,
      'network.proxy.failover_direct': false,
      'network.captive-portal-service.enabled': false,
      'network.connectivity-service.enabled': false,
      'network.dns.disablePrefetch': true,
      'network.trr.mode': 5,
      'browser.newtabpage.enabled': false,
      'browser.startup.page': 0,
      'dom.ipc.processPrelaunch.enabled': false,
      // A session starts after Firefox's idle tasks, which would wait long on a busy machine.
      'idle_period.min': 0,
      'idle_period.during_page_load.min': 0,
      'layout.idle_period.time_limit': 0,
      'toolkit.legacyUserProfileCustomizations.stylesheets': true,
      ...privacy,
    };
    const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
    await writeFile(path.join(folder, 'user.js'), lines.join(''));
    await mkdir(path.join(folder, 'chrome'));
    const asNarrowAsPhones = ':root { min-width: 0 !important } #navigator-toolbox { contain: inline-size }';
    await writeFile(path.join(folder, 'chrome/userChrome.css'), asNarrowAsPhones);
    start(process.env.FIREFOX_BIN ?? 'firefox-esr', ['--headless', '--marionette', '--no-remote', '--profile', folder]);
    return [await until('Firefox answers', () => Marionette.connect(port), 3 * PATIENCE_MS), {}];
  },

  async webkit({ start, port, proxy, privacy = [], folder }) {
    await mkdir(path.join(folder, 'gtk-3.0'));
    const asNarrowAsPhones = 'button, entry { min-width: 0; padding: 0; margin: 0 }';
    await writeFile(path.join(folder, 'gtk-3.0/gtk.css'), asNarrowAsPhones);
    const screen = start('Xvfb', ['-displayfd', '1', '-screen', '0', '1400x900x24', '-fbdir', folder, '-nocursor', '-nolisten', 'tcp']);
    const [display] = await until('Xvfb has a display', () => /^\d+(?=\n)/.exec(screen.stdout));
    start('WebKitWebDriver', [`--port=${port}`], { DISPLAY: `:${display}`, WEBKIT_DISABLE_COMPOSITING_MODE: '1', NO_AT_BRIDGE: '1' });
    const args = ['--automation', `--proxy=http://127.0.0.1:${proxy}`, '--ignore-host=127.0.0.1', ...privacy];
    return [await driverAt(port), { 'webkitgtk:browserOptions': { args } }];
  },
};

/**
 * @param {keyof ENGINES} engine
 * @param {{proxy: number, privacy?: keyof PRIVACY}} options `proxy`: the port of proxy.mjs.
 */
export async function startBrowser(engine, { proxy, privacy = 'usual' }) {
  if (!ENGINES[engine]) throw new Error(`unknown browser ${engine}: choose ${Object.keys(ENGINES).join(', ')}`);
  const folder = await temporaryFolder();
  const children = [];
  const start = (program, args, env) => {
    children.unshift(new Child(program, args, { env: { HOME: folder, XDG_CONFIG_HOME: folder, DBUS_SESSION_BUS_ADDRESS: 'disabled:', ...env } }));
    return children[0];
  };
  const end = async () => {
    await Promise.all(children.map((child) => child.stop()));
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const [executor, own] = await ENGINES[engine]({ start, folder, proxy, port: await freePort(), privacy: PRIVACY[privacy][engine] });
    const driver = WebDriver.createSession(withTimeout(executor), new Capabilities({ ...own, timeouts: { script: PATIENCE_MS } }), end);
    await driver.getSession();
    if (engine === 'webkit') driver.takeScreenshot = async () => screenshotOfXvfb(folder, await driver.manage().window().getRect());
    return driver;
  } catch (error) {
    await end();
    throw new Error(`${engine} does not start: ${error.message}\n${children.map(({ stderr }) => stderr).join('\n')}`);
  }
}
