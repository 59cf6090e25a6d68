// Fresh projects that install the npm packages of a running node, as people do.
import { cp, readFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { succeed } from './command.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const TYPES = { '.html': 'text/html; charset=utf-8', '.js': 'text/javascript', '.css': 'text/css', '.woff2': 'font/woff2' };
/** Each project pins its direct dependencies. This date pins the indirect ones, in place of a lock file for each project. */
const PUBLISHED_BEFORE = '2026-12-24';

const npm = (cwd, ...args) => succeed(cwd, 'npm', [...args, '--no-audit', '--no-fund', '--no-update-notifier']);
export const npmInstall = (cwd, ...packages) => npm(cwd, 'install', ...packages);

/**
 * Copies the project `name` of this folder into `folder`, and installs its packages, then those that a node serves.
 *
 * @param {string} folder
 * @param {string} name
 * @param {string} node Its HTTP address.
 * @param {string[]} packages
 * @returns {Promise<string>} The project's folder.
 */
export async function freshProject(folder, name, node, packages) {
  const home = path.join(folder, name);
  await cp(path.join(here, name), home, { recursive: true, filter: (file) => !file.endsWith('node_modules') });
  // From npm's cache, which keeps them between runs. It may have packages of another build at a node's address, so not these.
  await npm(home, 'install', '--prefer-offline', `--before=${PUBLISHED_BEFORE}`);
  if (packages.length > 0) await npmInstall(home, ...packages.map((one) => `${node}/${one}.tgz`));
  return home;
}

/** Serves a folder. Returns its address and a function that ends it. */
export async function serve(folder, headers = {}) {
  const server = http.createServer(async ({ url }, response) => {
    const name = path.normalize(new URL(url, 'http://localhost').pathname);
    const file = path.join(folder, name === '/' ? 'index.html' : name);
    const bytes = await readFile(file).catch(() => undefined);
    response.writeHead(bytes ? 200 : 404, { 'content-type': TYPES[path.extname(file)] ?? 'application/octet-stream', ...headers });
    response.end(bytes);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    address: `http://127.0.0.1:${server.address().port}`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
