// Shared by failover_browser.mjs and failover_library.mjs. For each line "NODE PID" on standard input, clients draw at that
// node, the process is killed, and a line of JSON with the recovery times is printed.
//   node failover_browser.mjs ws1=http://127.0.0.1:8001 ws2=http://127.0.0.1:8002 ...
import readline from 'node:readline';
import { sleep } from '../../tests/e2e/support/process.mjs';

const BEFORE_MS = 400;

/**
 * @param open `open({node, http, board, nodes})` returns clients that draw continuously. Their `recovered(killedMs)` resolves
 *     when all of them draw at other nodes and no stroke is missing, with {back_ms, connected_ms, ..., drawn, channels,
 *     violations}. `close()` disconnects them.
 */
export async function measureFailover(open) {
  const nodes = new Map(process.argv.slice(2).map((node) => node.split(/=(.*)/s)));
  let run = 0;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [node, pid] = line.split(' ');
    const clients = await open({ node, http: nodes.get(node), board: `failover${++run}`, nodes });
    await sleep(BEFORE_MS);
    const killedMs = Date.now();
    process.kill(Number(pid), 'SIGKILL');
    console.log(JSON.stringify(await clients.recovered(killedMs)));
    await clients.close();
  }
}
