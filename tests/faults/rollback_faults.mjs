// Faults that take acknowledged writes from a node without any error of its disk. Each counts as a lost disk.
import { rename, rm, stat, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { sleep, until } from '../e2e/support/process.mjs';
import { sh } from './lab.mjs';
import { onOne } from './one_host.mjs';

/** Peers hear of a node's writes within a second, and store that within five more. */
const WITNESS_MS = 8_000;
const STORE_FAILURE_CODES = [1, 70];
const RESYNC = /resync(ing|s)\b|missing strokes are fetched|They are fetched/g;

const JOURNAL_DAMAGE = {
  emptied: (file) => truncate(file),
  cut: (file, bytes) => truncate(file, bytes),
  zeroed: async (file) => writeFile(file, Buffer.alloc((await stat(file)).size), { flag: 'r+' }),
  deleted: (file) => rm(file),
};

/**
 * A fault that changes the disk of a killed node with `damage(host, fault)`. Another node, which has the second copy of some lost strokes,
 * stays down until the first one has answered a history of each drawing.
 */
const afterKill = ({ details = () => ({}), damage, ...fields }) =>
  onOne({
    losesDisk: true,
    canBePermanent: false,
    plan(random, ids) {
      const [node, other] = random.shuffled(ids);
      return { node, down: [node, other], ...details(random) };
    },
    claims: ({ down }) => down.map((id) => `host ${id}`),
    hosts: ({ down }) => down,
    about: ({ down, how }) => [how, down.join(' without ')].filter(Boolean).join(' at '),
    async begin(world, fault) {
      const host = world.host(fault.node);
      for (const id of fault.down) await world.announceDown(id);
      await host.started();
      await Promise.all(fault.down.map((id) => world.host(id).kill()));
      await damage(host, fault);
      host.wentBack = true;
      fault.resyncs = host.logged(RESYNC);
      world.restart(host.id);
      await sleep(2_000); // until it has met its peers, and answers requests
    },
    async heal(world, { node, down, resyncs }) {
      const host = world.host(node);
      await host.started();
      await Promise.all(world.checker.channels.map((channel) => world.readHistory(host, channel)));
      for (const id of down.slice(1)) world.restart(id);
      const noticed = host.logged(RESYNC) > resyncs;
      return { hadEffect: noticed, how: noticed ? 'it began a resync' : 'it has not begun a resync yet' };
    },
    ...fields,
  });

export const ROLLBACKS = {
  lost_folder: onOne({
    summary: 'the folder of a running node is deleted or renamed: the node must exit',
    losesDisk: true,
    canBePermanent: false,
    plan: (random, ids) => ({ node: random.pick(ids), how: random.pick(['deleted', 'renamed']) }),
    about: ({ node, how }) => `${how} at ${node}`,
    async begin(world, { node, how }) {
      const host = world.host(node);
      await world.announceDown(node);
      await host.started();
      await (how === 'deleted' ? host.removeData() : rename(host.dataFolder, `${host.dataFolder}.renamed`));
    },
    async heal(world, { node, how }) {
      const host = world.host(node);
      const exit = await until(`${node} exits`, () => host.child.exit).catch((error) => error.message);
      const noticed = STORE_FAILURE_CODES.includes(exit.code);
      if (!noticed) world.checker.violation(`the folder of ${node} was ${how}: ${JSON.stringify(exit)}`);
      await host.kill();
      if (how === 'renamed') await rename(`${host.dataFolder}.renamed`, host.dataFolder);
      world.restart(node);
      return { hadEffect: noticed, how: `exit code ${exit.code}` };
    },
  }),

  lost_journal: afterKill({
    summary: 'SIGKILL, then its write-ahead log is emptied, cut, zeroed or deleted',
    details: (random) => ({
      how: random.pick(Object.keys(JOURNAL_DAMAGE)),
      bytes: Math.round(random.spread(100, 200_000)),
    }),
    async damage({ dataFolder }, { how, bytes }) {
      for (const name of ['journal.0', 'journal.1']) await JOURNAL_DAMAGE[how](path.join(dataFolder, name), bytes);
    },
  }),

  snapshot: afterKill({
    summary: 'SIGKILL, then its disk is set back to a snapshot; it starts without --restored',
    async beforeRound({ lab }, { node }) {
      const { disk, image } = lab.places.get(node);
      // One shell, so that an interrupted run leaves no frozen file system.
      await sh('bash', [
        '-ec',
        'fsfreeze -f "$0"; trap \'fsfreeze -u "$0"\' EXIT; cp --sparse=always "$1" "$1.snapshot"',
        disk,
        image,
      ]);
      await sleep(WITNESS_MS);
    },
    async damage({ lab, id }) {
      const { image } = lab.places.get(id);
      await lab.unmount(id);
      await rename(`${image}.snapshot`, image);
      await lab.mount(id);
    },
    async afterRound(world, { node, resyncs }, operator) {
      await operator.status();
      if (world.host(node).logged(RESYNC) === resyncs)
        world.checker.violation(`${node} has not noticed that its disk was set back`);
    },
  }),
};
