// Faults of disks and of their power supply.
import { randomBytes } from 'node:crypto';
import { access, open, readFile, statfs } from 'node:fs/promises';
import path from 'node:path';
import { inkmesh } from '../e2e/support/cluster.mjs';
import { PATIENCE_MS, sleep, until } from '../e2e/support/process.mjs';
import { onOne } from './one_host.mjs';
import { PROCEDURES } from './procedures.mjs';
import { Random } from './random.mjs';

const UPLOAD_BYTES = 2_500_000;
const FLUSH_FAILED = /Input\/output error/g;
const DISK_FULL = /over 9\d % full|Free space on its disk|strokes: it is full/g;
const SEEN_BUT_NOT_STORED = /a stroke that subscribers have seen could not be stored/;
const STOP_GAVE_UP = /hangs, so the node ends without closing its store/;
const DISK_NAMED = /the disk with the store \S+ (is slow|hangs)/g;
/** A node must have named its disk after so many flushes of at least half a second. Up to four threads flush side by side. */
const SLOW_FLUSHES_NAMED = 40;

const isThere = (file) => access(file).then(() => true, () => false);

/** Allows exits that `explains(child)`. The process that runs when the fault heals may have met it, and still be ending. */
function mayEndDuring(world, fault, explains) {
  world.mayEnd.push(({ id, child }) => id === fault.node && child.startedAt < (fault.healedAt ?? Infinity) && explains(child));
}

/** Without other faults, a hanging disk must move the node's clients to other nodes, and they must be able to return. */
async function checkClientsMoveAndReturn(world, host) {
  const usesHost = (drawer) => drawer.node === host.id;
  const isServing = async () => (await Promise.all(world.members.map((member) => member.isReady()))).every(Boolean);
  await until('all nodes take clients', isServing);
  host.flush('hanging');
  try {
    await until(`${host.id} has sent its clients away`, async () => !(await host.isReady()) && !world.drawers.some(usesHost));
    const { problem_codes: codes, problems } = await host.status();
    if (!problems[codes.indexOf('disk_hangs')]?.includes(host.dataFolder)) world.checker.violation(`${host.id} does not name its disk: ${problems}`);
    // With fewer machines, or if it is the last one of a zone, an acknowledgement needs this disk.
    if (world.members.length > world.settings.ack && world.settings.ackZones < 2) {
      const acks = new Map(world.drawers.filter(({ drawing }) => drawing).map((drawer) => [drawer, drawer.ackCount]));
      await until('all clients get acks from other nodes', () => [...acks].every(([drawer, before]) => drawer.ackCount > before));
    }
  } finally {
    host.flush('good');
  }
  await until(`${host.id} has clients again`, async () => {
    if (await isServing()) world.drawers.find((drawer) => drawer.connected && !usesHost(drawer))?.cut();
    return world.drawers.some(usesHost);
  }, 2 * PATIENCE_MS, 200);
}

export const POWER = {
  power_cut: onOne({
    summary: 'power cut: data that was not synced is lost; then the machine boots',
    async begin(world, fault) {
      await world.announceDown(fault.node);
      await world.host(fault.node).cutPower();
    },
    async heal(world, fault) {
      await world.lab.mount(fault.node);
      const survived = (await readFile(world.host(fault.node).unsyncedFile, 'utf8').catch(() => '')).startsWith('unsynced');
      world.restart(fault.node);
      return { hadEffect: !survived, how: `unsynced data was ${survived ? 'still there' : 'lost'}` };
    },
  }),
};

export const FULL = {
  full_disk: onOne({
    summary: 'the disk is full',
    shortestMs: 2_000, // until the node checks its disk and clients publish
    async begin(world, fault) {
      const host = world.host(fault.node);
      fault.before = host.logged(DISK_FULL);
      // A start needs space. With `async`, a node must also end its epoch if it cannot store a stroke that it has delivered.
      mayEndDuring(world, fault, ({ exit, stderr }) => (exit.code === 1 ? /No space left/.test(stderr) && !/node started/.test(stderr)
        : world.settings.durability === 'async' && SEEN_BUT_NOT_STORED.test(stderr)));
      await host.fillDisk();
      // Strokes alone would take long to use up the space that the store has reserved. The upload may fail.
      host.call(`/channels/upload_${fault.id}/files`, { method: 'POST', body: randomBytes(UPLOAD_BYTES) });
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      const { bavail, bsize } = await statfs(host.disk);
      const refused = host.logged(DISK_FULL) - fault.before;
      await host.freeDisk();
      fault.healedAt = world.checker.tick();
      host.child.hadFullDisk = true;
      return { hadEffect: refused > 0, how: `the node reported a full disk ${refused} times, ${bavail * bsize} bytes were free at the end` };
    },
  }),

  failing_flush: onOne({
    shortestMs: 1_000,
    summary: 'fdatasync and fsync fail: the node must end, and restarts afterwards',
    async begin(world, fault) {
      const host = world.host(fault.node);
      Object.assign(fault, { before: host.counters().flushesAffected, starts: host.starts, logged: host.logged(FLUSH_FAILED) });
      mayEndDuring(world, fault, ({ stderr }) => stderr.match(FLUSH_FAILED) !== null);
      host.flush('failing');
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      const failed = host.counters().flushesAffected - fault.before;
      host.flush('good');
      fault.healedAt = world.checker.tick();
      return {
        hadEffect: failed > 0,
        how: `${failed} flushes failed, the node reported it ${host.logged(FLUSH_FAILED) - fault.logged} times and was started ${host.starts - fault.starts} times`,
      };
    },
  }),

  slow_flush: onOne({
    summary: 'each fdatasync takes 50 ms to 1.5 s longer',
    plan: (random, ids) => ({ node: random.pick(ids), ms: Math.round(random.spread(50, 1_500)) }),
    about: ({ node, ms }) => `${node} ${ms} ms`,
    async begin(world, fault) {
      const host = world.host(fault.node);
      Object.assign(fault, { before: host.counters().flushesAffected, starts: host.starts, logged: host.logged(DISK_NAMED) });
      mayEndDuring(world, fault, ({ stderr }) => STOP_GAVE_UP.test(stderr));
      host.flush('slow', fault.ms);
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      host.flush('good');
      const slowed = host.counters().flushesAffected - fault.before;
      const named = host.logged(DISK_NAMED) > fault.logged;
      fault.healedAt = world.checker.tick();
      if (!named && fault.ms >= 500 && slowed >= SLOW_FLUSHES_NAMED && host.starts === fault.starts)
        world.checker.violation(`${host.id} has not named its disk after ${slowed} flushes of ${fault.ms} ms`);
      return { hadEffect: slowed > 0, how: `${slowed} flushes of ${fault.ms} ms${named ? '; the node named its disk' : ''}` };
    },
  }),

  hanging_flush: onOne({
    summary: 'fdatasync and fsync do not return: clients move to other nodes, and return afterwards',
    shortestMs: 6_000, // until the node sends its clients away
    async begin(world, fault) {
      const host = world.host(fault.node);
      Object.assign(fault, { before: host.counters().flushesAffected, logged: host.logged(DISK_NAMED) });
      mayEndDuring(world, fault, ({ stderr }) => STOP_GAVE_UP.test(stderr));
      host.flush('hanging');
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      host.flush('good');
      fault.healedAt = world.checker.tick();
      const hung = host.counters().flushesAffected - fault.before;
      return { hadEffect: hung > 0, how: `${hung} flushes hung${host.logged(DISK_NAMED) > fault.logged ? '; the node named its disk' : ''}` };
    },
    // During the round, other faults may leave no node that is better off.
    async afterRound(world, { node }) {
      const host = world.host(node);
      // Release 1.0.0 does not watch its disk.
      if (host.program === inkmesh && world.members.length > 1 && world.members.includes(host)) await checkClientsMoveAndReturn(world, host);
    },
  }),
};

const PAGE_BYTES = 4096;

/** Flips random bytes in the used pages of a file. */
async function flipBytes(file, count, random) {
  const bytes = await readFile(file);
  const isUsed = (page) => bytes.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES).some((byte) => byte !== 0);
  const pages = Array.from({ length: Math.floor(bytes.length / PAGE_BYTES) }, (_, page) => page).filter(isUsed);
  if (pages.length === 0) return;
  const handle = await open(file, 'r+');
  for (let i = 0; i < count; ++i) {
    const at = random.pick(pages) * PAGE_BYTES + random.whole(0, PAGE_BYTES - 1);
    await handle.write(Buffer.from([bytes[at] ^ random.whole(1, 255)]), 0, 1, at);
  }
  await handle.close();
}

const DAMAGED_RECORD = /damaged record/g;

export const DISK = {
  flipped_bytes: onOne({
    summary: 'bytes of its store are flipped while it is down: it repairs them',
    losesDisk: true,
    canBePermanent: false,
    plan: (random, ids) => ({ node: random.pick(ids), count: random.whole(1, 64), seed: random.whole(1, 1e6) }),
    about: ({ node, count }) => `${node} ${count} bytes`,
    async begin(world, { node, count, seed }) {
      const host = world.host(node);
      await world.announceDown(node);
      await host.started();
      await host.kill();
      host.wentBack = true;
      const dice = new Random(seed);
      await flipBytes(path.join(host.dataFolder, 'data.mdb'), count, dice);
      for (const journal of ['journal.0', 'journal.1']) await flipBytes(path.join(host.dataFolder, journal), 2, dice);
    },
    async heal(world, { node, count }) {
      const host = world.host(node);
      const before = host.logged(DAMAGED_RECORD);
      host.damaged = { ended: false };
      world.restart(node);
      await sleep(2_500); // long enough to find damage during the start
      const met = host.damaged.ended ? 'it ended and repaired its store' : `it has found ${host.logged(DAMAGED_RECORD) - before} damaged records`;
      return { hadEffect: count > 0, how: `${count} bytes flipped; ${met}` };
    },
    // The status may demand another disk, which no other procedure's last command would get past.
    needsIdleOperator: true,
    async afterRound(world, { node }, operator) {
      const host = world.host(node);
      // Damage that nobody has found yet would add to the disk that the next round may lose.
      await operator.repeat(() => ['verify', host.admin]);
      await PROCEDURES.move_store.run(operator, [host]);
    },
  }),

  lost_disk: onOne({
    summary: 'its disk is lost; it restarts with an empty one',
    losesDisk: true,
    async begin(world, { node }) {
      const host = world.host(node);
      await world.announceDown(node);
      await host.kill();
      await host.replaceDisk();
    },
    async heal(world, { node }) {
      const host = world.host(node);
      const isEmpty = !(await isThere(path.join(host.dataFolder, 'data.mdb')));
      world.restart(node);
      return { hadEffect: isEmpty, how: isEmpty ? 'started on an empty disk' : 'the store was still there' };
    },
  }),
};
