// Somebody who draws through the balancer of a Cloud, twice a second.
import assert from 'node:assert/strict';
import { until } from '../e2e/support/process.mjs';
import { NAME } from './cloud.mjs';

const LOOK_EVERY_MS = 500;

export class Drawer {
  /** `token`: a word for sh, which is expanded for each request. Empty: none. */
  static async start(cloud, machine, token = '') {
    await cloud.on(machine, `touch acknowledged; cat >draw <<'END'
      n=1
      while sleep 0.5; do
        curl -sf --max-time 5 -o /dev/null ${token && `-H "Authorization: Bearer ${token}"`} https://${NAME}/channels/drawing_a/strokes \\
          -d "{\\"client\\":\\"pen\\",\\"op\\":$n,\\"data\\":$n}" && echo $n >>acknowledged && n=$((n + 1))
      done\nEND`);
    return Object.assign(new Drawer(), { cloud, machine, token, stop: cloud.machines.get(machine).start('sh draw').stop });
  }

  /** Each stroke that was acknowledged so far is there, once, and a later one is acknowledged. */
  async check() {
    const { cloud, machine, token } = this;
    const acknowledged = async () => Number(await cloud.on(machine, 'wc -l <acknowledged'));
    const count = await acknowledged();
    await until('somebody still draws', async () => await acknowledged() > count, undefined, LOOK_EVERY_MS);
    const lines = await cloud.on(machine, `inkmesh tail https://${NAME} drawing_a --once ${token && `--token "${token}"`}`);
    const stored = lines.split('\n').map((line) => JSON.parse(line).data).filter((number) => number <= count);
    assert.deepEqual(stored.sort((a, b) => a - b), Array.from({ length: count }, (_, i) => i + 1));
  }
}
