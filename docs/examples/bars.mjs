// A back end that draws over HTTP, without a library: a bar on a handwriting pad for each number that it reads.
//
//     seq 10 | node bars.mjs http://127.0.0.1:8081 drawing_demo
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const [address, channel] = process.argv.slice(2);
const node = address.replace(/\/+$/, '');
const client = `bars-${randomUUID()}`; // a new name, because ops start at 1
let op = 0;

/** Publishes a stroke until it is on enough disks. Nodes store a repeated one once. */
async function draw(data) {
  ++op;
  for (let retry = false; ; retry = true) {
    const body = JSON.stringify({ client, op, data, retry });
    const answer = await fetch(`${node}/channels/${channel}/strokes`, { method: 'POST', body }).catch(() => undefined);
    if (answer?.ok) return;
    if (answer && answer.status < 500 && answer.status !== 429) throw new Error(await answer.text());
    await sleep(500);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const x = 100 + 40 * op;
  await draw({ t: 'pen', c: '#1971c2', w: 24, p: [[x, 900], [x, 900 - 10 * Number(line)]] }); // prettier-ignore
}
