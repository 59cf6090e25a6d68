// Faults of a node's identity: another node's store, and a second process under the same id.
import { cp, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Child, PATIENCE_MS } from '../e2e/support/process.mjs';
import { sh } from './lab.mjs';
import { onOne } from './one_host.mjs';
import { clusterFile } from './setup.mjs';

const SECOND = 'second';
const SECOND_PLACE = 30; // its address's last number, from 0

export const IDENTITY = {
  foreign_folder: onOne({
    summary: 'a node starts on a copy of another node\'s store, which it must refuse',
    canBePermanent: false,
    usesOtherStore: true,
    plan(random, ids) {
      const [node, other] = random.shuffled(ids);
      return { node, other };
    },
    claims: ({ node, other }) => [`host ${node}`, `host ${other}`],
    about: ({ node, other }) => `${node} on ${other}'s`,
    async begin(world, fault) {
      const host = world.host(fault.node);
      await world.announceDown(fault.node);
      await Promise.all([host.started(), world.host(fault.other).started()]);
      await host.kill();
      fault.own = `${host.dataFolder}.own`;
      await rename(host.dataFolder, fault.own);
      // A copy from a node that writes could be damaged, and be refused for that reason.
      const other = world.host(fault.other);
      await other.pauseWhenRunning();
      await cp(other.dataFolder, host.dataFolder, { recursive: true }).finally(() => other.resume());
      host.start();
      const timer = setTimeout(() => host.child.stop('SIGKILL'), PATIENCE_MS);
      fault.exit = await host.child.exited;
      clearTimeout(timer);
      fault.output = host.child.stderr;
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      await rm(host.dataFolder, { recursive: true, force: true });
      await rename(fault.own, host.dataFolder);
      await sh('sync', ['-f', host.disk]); // or a power cut would bring the other store back
      world.restart(fault.node);
      const isRefused = fault.exit.code === 1 && /is the store of node/.test(fault.output);
      if (!isRefused) world.checker.violation(`${fault.node} on ${fault.other}'s store: ${JSON.stringify(fault.exit)} ${fault.output.slice(-400)}`);
      return { hadEffect: isRefused, how: 'refused: another node\'s store' };
    },
  }),

  second_process: onOne({
    summary: 'a second process with the same node id starts on another machine, which it must refuse',
    claims: ({ node }) => [`host ${node}`, SECOND],
    canBePermanent: true,
    usesOtherStore: true,
    shortestMs: 5_000,
    async begin(world, fault) {
      const { lab } = world;
      const host = world.host(fault.node);
      await lab.place(SECOND, SECOND_PLACE);
      const { netns, disk } = lab.places.get(SECOND);
      const config = path.join(lab.folder, `${SECOND}.yaml`);
      await writeFile(config, clusterFile(world, { anywhere: fault.node, store: path.join(disk, 'store') }));
      fault.child = new Child('nsenter', [`--net=/run/netns/${netns}`, '--', host.program, 'node', '--config', config, '--node', fault.node], {
        logFile: path.join(lab.folder, `${SECOND}.log`), cwd: lab.folder,
      });
      const startedMs = Date.now();
      fault.child.exited.then(() => { fault.endedMs = Date.now() - startedMs; });
    },
    async heal(world, fault) {
      const refused = !fault.child.running && fault.child.exit.code === 1 && /another process already runs as /.test(fault.child.stderr);
      await fault.child.stop('SIGKILL');
      await world.lab.displace(SECOND);
      if (refused) world.journal.measured('second_process_refused', fault.endedMs, { node: fault.node });
      return { hadEffect: refused, how: refused ? `it ended after ${fault.endedMs} ms` : `it kept running: ${fault.child.stderr.slice(-200)}` };
    },
  }),
};
