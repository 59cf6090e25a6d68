// Bundles applications with the library's sources, and shows them in Chromium.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import http from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import babel from '@babel/core';
import reactCompiler from 'babel-plugin-react-compiler';
import { launch } from '../e2e/support/browser.mjs';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';

export const here = path.join(projectRoot, 'tests/frameworks');
export const fromWeb = createRequire(path.join(projectRoot, 'web/package.json'));
export const read = (file) => readFile(path.join(projectRoot, file), 'utf8');

/** The first code block of a page of the manual in this language. */
export const blockOf = async (file, language) => new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``).exec(await read(file))[1];

/** Replaces a text that must be there. */
export function replaced(text, from, to) {
  assert.ok(text.includes(from), from);
  return text.replace(from, to);
}

/** The source after React Compiler, which must have compiled exactly these components. */
export function compiled(source, components) {
  const events = [];
  const logger = { logEvent: (_, { kind, fnName }) => events.push(kind === 'CompileSuccess' ? fnName : kind) };
  const options = { configFile: false, babelrc: false, filename: 'app.jsx', parserOpts: { plugins: ['jsx'] } };
  const { code } = babel.transformSync(source, { ...options, plugins: [[reactCompiler, { logger }]] });
  assert.deepEqual(events, components);
  return code;
}

/** @returns {Promise<{js: string, css?: string}>} With React's development build, unless `options` define another. */
export async function bundle(contents, options) {
  const { outputFiles } = await fromWeb('esbuild').build({
    stdin: { contents, loader: 'jsx', resolveDir: here },
    bundle: true,
    format: 'esm',
    jsx: 'automatic',
    alias: {
      'inkmesh-client': path.join(projectRoot, 'web/packages/client/inkmesh.js'),
      'inkmesh-client/react': path.join(projectRoot, 'web/packages/react/index.js'),
      react: path.join(here, 'node_modules/react'), // web has another copy
    },
    nodePaths: [path.join(projectRoot, 'web/node_modules')],
    outfile: 'app.js',
    write: false,
    logLevel: 'error',
    ...options,
  });
  return Object.fromEntries(outputFiles.map((file) => [path.extname(file.path).slice(1), file.text]));
}

/** Waits until the elements have these texts. */
export const shows = (page, selector, ...texts) =>
  until(`${selector} shows ${texts}`, async () => {
    assert.deepEqual(await page.locator(selector).allTextContents(), texts);
    return true;
  });

/** A browser, and a server for its pages. */
export class Stage {
  #files = new Map();
  #server = http.createServer(({ url }, response) => {
    const [type, body] = this.#files.get(url.split('?')[0]) ?? [];
    response.writeHead(type ? 200 : 404, { 'content-type': `text/${type}; charset=utf-8` }).end(body);
  });
  #browser;

  async start() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.#browser = await launch('--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
    return this;
  }

  async stop() {
    await this.#browser?.close();
    this.#server.close();
  }

  /** Opens a bundle in a profile of its own. The test fails if the page has an error, or React logs one. `root` is a server's HTML. */
  async open(test, { js, css = '' }, { query = '', root = '' } = {}) {
    const name = `/${this.#files.size}`;
    const head = `<!doctype html><link rel="icon" href="data:,"><style>${css}</style>`;
    this.#files.set(name, ['html', `${head}<div id="root" style="height: 95vh">${root}</div><script type="module" src="${name}.js"></script>`]);
    this.#files.set(`${name}.js`, ['javascript', js]);
    const context = await this.#browser.newContext({ viewport: { width: 800, height: 600 } });
    // tldraw asks its makers' servers for fonts, icons and translations.
    await context.route(({ hostname }) => hostname !== '127.0.0.1', (route) => route.fulfill({ json: {} }));
    const page = await context.newPage();
    const errors = [];
    page.on('pageerror', (error) => errors.push(error.stack));
    page.on('console', (message) => {
      const isOfNetwork = /^(Failed to load resource|WebSocket connection|NetworkError)/.test(message.text());
      if (message.type() === 'error' && !isOfNetwork) errors.push(message.text());
    });
    test.after(async () => {
      await context.close();
      assert.deepEqual(errors, []);
    });
    await page.goto(`http://127.0.0.1:${this.#server.address().port}${name}?${query}`);
    return page;
  }
}
