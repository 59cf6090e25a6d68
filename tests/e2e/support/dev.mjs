// A cluster that `inkmesh dev` runs.
import path from 'node:path';
import { httpGet, inkmesh } from './cluster.mjs';
import { Child, PATIENCE_MS, freePort, until } from './process.mjs';

/**
 * Starts `inkmesh dev` and waits until its nodes are ready. The caller stops `dev`.
 *
 * @param {string} folder Where it runs, and keeps its data in a folder `name`.
 * @param {string} name
 * @param {{nodes?: number, port?: number, options?: string[]}} [options] `port`: of ws1; a free one by default. `options`: further ones.
 */
export async function startDev(folder, name, { nodes = 3, port, options = [] } = {}) {
  // dev adds 1000 for gossip and 2000 for links.
  port ??= await freePort([0, 1_000, 2_000].flatMap((offset) => Array.from({ length: nodes }, (_, i) => offset + i)));
  const data = path.join(folder, name);
  const args = ['dev', '--nodes', `${nodes}`, '--port', `${port}`, '--data', data, ...options];
  const dev = new Child(inkmesh, args, { cwd: folder });
  const urls = Array.from({ length: nodes }, (_, i) => `http://127.0.0.1:${port + i}`);
  const output = () => dev.stdout + dev.stderr;
  try {
    await until('every node is ready', async () => {
      if (!dev.running) throw new Error(`dev ended: ${JSON.stringify(dev.exit)} ${output()}`);
      for (const url of urls) if ((await httpGet(`${url}/readyz`, PATIENCE_MS)).status !== 200) return false;
      return true;
    });
    const statuses = await Promise.all(urls.map(async (url) => JSON.parse((await httpGet(`${url}/status`)).text)));
    return { dev, urls, data, output, file: path.join(data, 'cluster.yaml'), pids: statuses.map((status) => status.pid) };
  } catch (error) {
    await dev.stop();
    throw error;
  }
}
