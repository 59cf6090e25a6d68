import { parseArgs } from 'node:util';
import { GROUP as REDIS_GROUP, scriptOf as redisScriptOf } from './redis/script.mjs';
import { newTally, play as playOnRedis } from './redis/stage.mjs';
import { GROUP, scriptOf } from './script.mjs';
import { describe, shrink } from './shrink.mjs';
import { play } from './stage.mjs';

const USAGE = `Compares several Socket.IO servers with one, or with the same servers on Redis, by random scripts.
  --oracle NAME   server or redis (server)
  --seed N        the first seed (0)
  --seeds N       how many (1)
  --adapter NAME  current, last or mixed (current, and mixed for every fifth seed)
  --clusters N    how many run at once, each with ${GROUP} seeds, or ${REDIS_GROUP} against Redis (3)
  --no-shrink     do not shrink the first failure. Those against Redis are never shrunk`;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
const { values } = parseArgs({
  options: { oracle: text, seed: text, seeds: text, adapter: text, clusters: text, 'no-shrink': flag, help: flag },
});
const [first, count, clusters] = [values.seed ?? 0, values.seeds ?? 1, values.clusters ?? 3].map(Number);
const hasNumbers = [first, count - 1, clusters - 1].every((number) => Number.isInteger(number) && number >= 0);
const { oracle = 'server' } = values;
if (
  values.help ||
  !hasNumbers ||
  !['server', 'redis'].includes(oracle) ||
  ![undefined, 'current', 'last', 'mixed'].includes(values.adapter)
) {
  console.log(USAGE);
  process.exit(values.help ? 0 : 2);
}

const failed = [];
function report(script, failure) {
  failed.push([script, failure]);
  console.log(describe(script, failure, oracle));
}

const isRedis = oracle === 'redis';
const group = isRedis ? REDIS_GROUP : GROUP;
const tally = newTally();
let [next, done] = [first, 0];
async function work() {
  while (next < first + count) {
    const length = Math.min(group - (next % group), first + count - next);
    const scripts = Array.from({ length }, () => (isRedis ? redisScriptOf : scriptOf)(next++, values.adapter));
    await (isRedis
      ? playOnRedis(scripts, { failed: report, isStrict: true, tally })
      : play(scripts, { failed: report }));
    console.log(`${(done += length)} seeds, ${failed.length} failed`);
  }
}
await Promise.all(Array.from({ length: clusters }, work));

if (isRedis) {
  console.log(`${tally.calls} calls. ${tally.better} failed only with Redis.`);
  console.log(`${tally.late} timed out only here, and ${tally.partial} of the last release left out a living server.`);
  console.log(`${tally.unknown} were made by a starting server while all others were reconnecting, and found nobody.`);
} else if (failed.length > 0 && !values['no-shrink']) {
  const { script, failure } = await shrink(...failed[0]);
  const { steps, ...setup } = script;
  console.log(`Shrunk to ${steps.length} steps:`);
  for (const line of [setup, ...steps]) console.log(`  ${JSON.stringify(line)}`);
  console.log(describe(script, failure));
}
process.exitCode = failed.length > 0 ? 1 : 0;
