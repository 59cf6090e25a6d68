// A web application of somebody else with the hook of inkmesh-excalidraw, on a server of its own.
import { readFile, rm } from 'node:fs/promises';
import http from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import { projectRoot, temporaryFolder } from './cluster.mjs';

const web = path.join(projectRoot, 'web');
const { build } = createRequire(path.join(web, 'package.json'))('esbuild');

const HTML = `<!doctype html><html lang="en"><meta charset="utf-8"><title>App</title><link rel="stylesheet" href="/board_app.css">
<link rel="stylesheet" href="/page.css"><body><div id="root"></div><script type="module" src="/board_app.js"></script></body></html>`;
const FILES = { '/page.css': 'html, body, #root { height: 100%; margin: 0 }' };
const TYPES = { '.js': 'text/javascript', '.css': 'text/css', '.woff2': 'font/woff2' };
/** As strict as Excalidraw allows it. */
const POLICY = "default-src 'self'; img-src 'self' data:; connect-src http://127.0.0.1:* ws://127.0.0.1:*";

/** Changes the application's settings, and waits until React has rendered them. */
export async function set(window, settings) {
  await window.page.waitForFunction(() => globalThis.set, undefined, { polling: 60 });
  await window.page.evaluate((more) => globalThis.set(more), settings);
  await window.pass();
}

export class App {
  /** Bundles fixtures/board_app.jsx with React for development, where StrictMode mounts everything twice. */
  static async start() {
    const app = new App();
    app.folder = await temporaryFolder();
    await build({
      entryPoints: [path.join(projectRoot, 'tests/e2e/fixtures/board_app.jsx')],
      outdir: app.folder, bundle: true, format: 'esm', splitting: true, jsx: 'automatic', logLevel: 'error',
      // With these two functions, React describes each rendering for the browser's developer tools.
      define: { 'process.env.NODE_ENV': '"development"', 'console.timeStamp': 'undefined', 'console.createTask': 'undefined' },
      conditions: ['production'],
      loader: { '.woff2': 'file' },
      nodePaths: [path.join(web, 'node_modules')],
      alias: {
        'inkmesh-excalidraw': path.join(web, 'packages/excalidraw/index.js'),
        'inkmesh-client/encrypted': path.join(web, 'packages/encrypted/index.js'),
        'inkmesh-client': path.join(web, 'packages/client/inkmesh.js'),
      },
    });
    app.server = http.createServer((request, response) => app.answer(request, response));
    await new Promise((resolve) => app.server.listen(0, '127.0.0.1', resolve));
    app.http = `http://127.0.0.1:${app.server.address().port}`;
    return app;
  }

  async answer({ url }, response) {
    const { pathname } = new URL(url, 'http://app');
    const content = pathname === '/' ? HTML
      : FILES[pathname] ?? await readFile(path.join(this.folder, path.basename(pathname))).catch(() => undefined);
    response.writeHead(content === undefined ? 404 : 200, {
      'content-type': pathname === '/' ? 'text/html' : TYPES[path.extname(pathname)] ?? 'text/plain',
      'content-security-policy': POLICY,
      'cache-control': content === undefined ? 'no-store' : 'max-age=3600', // the browser keeps what it has compiled
    }).end(content);
  }

  async stop() {
    this.server.close();
    this.server.closeAllConnections();
    await rm(this.folder, { recursive: true });
  }
}
