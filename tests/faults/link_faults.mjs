// Faults of links: partitions, lost and late packets, low bandwidth and resets.
import { sleep } from '../e2e/support/process.mjs';
import { onOne } from './one_host.mjs';

const RESET_EVERY_MS = [100, 900];
const FLAP_MS = [150, 1_500];

/** Drops packets from `right` at `left`, and unless `oneWay` also in the other direction. */
function cutBetween(world, fault, left, right, oneWay = false) {
  const addresses = (ids) => ids.flatMap((id) => world.host(id).addresses);
  for (const id of left) world.net.set(fault, world.host(id), { drop: addresses(right) });
  if (!oneWay) for (const id of right) world.net.set(fault, world.host(id), { drop: addresses(left) });
}

const twoSides = ({ order, size }) => [order.slice(0, size), order.slice(size)];

/** A fault between two groups of nodes. */
const partition = (summary, fields = {}) => ({
  summary,
  canBePermanent: true,
  plan: (random, ids) => ({ order: random.shuffled(ids), size: random.whole(1, Math.max(1, Math.floor(ids.length / 2))) }),
  claims: () => ['partition'],
  hosts: (plan) => twoSides(plan)[0],
  about: (plan) => twoSides(plan).map((side) => side.join('+')).join(' | '),
  async begin(world, fault) {
    cutBetween(world, fault, ...twoSides(fault));
    await world.net.apply();
  },
  heal: (world, fault) => world.liftAndConverge(fault),
  ...fields,
});

const bridgeSides = ({ order, size }) => [order.slice(1, 1 + size), order.slice(1 + size)];

export const LINKS = {
  partition: partition('two groups of nodes are separated'),

  one_way: partition('packets pass in one direction only', {
    about: (plan) => twoSides(plan).map((side) => side.join('+')).join(' gets nothing from '),
    async begin(world, fault) {
      cutBetween(world, fault, ...twoSides(fault), true);
      await world.net.apply();
    },
  }),

  flapping: partition('a partition that comes and goes, up to several times a second', {
    plan: (random, ids) => ({
      order: random.shuffled(ids), size: 1, beats: Array.from({ length: 400 }, () => random.between(...FLAP_MS)),
    }),
    async begin(world, fault) {
      fault.flips = 0;
      fault.flap = (async () => {
        for (const beat of fault.beats) {
          if (fault.enough) break;
          if (fault.flips++ % 2 === 0) cutBetween(world, fault, ...twoSides(fault));
          else await world.net.lift(fault);
          await world.net.apply();
          await sleep(beat);
        }
      })();
    },
    async heal(world, fault) {
      fault.enough = true;
      await fault.flap;
      const evidence = await world.liftAndConverge(fault);
      return { ...evidence, how: `${evidence.how}, ${fault.flips} flips` };
    },
  }),

  bridge: partition('two groups of nodes are separated, and one node reaches both', {
    plan: (random, ids) => ({ order: random.shuffled(ids), size: random.whole(1, Math.max(1, Math.floor((ids.length - 1) / 2))) }),
    hosts: (plan) => bridgeSides(plan)[0],
    about: (plan) => `${bridgeSides(plan).map((side) => side.join('+')).join(' | ')}, ${plan.order[0]} reaches both`,
    async begin(world, fault) {
      cutBetween(world, fault, ...bridgeSides(fault));
      await world.net.apply();
    },
  }),

  isolated: onOne({
    summary: 'neither peers nor clients reach the node, which keeps running',
    claims: ({ node }) => [`link ${node}`],
    async begin(world, fault) {
      const host = world.host(fault.node);
      cutBetween(world, fault, [fault.node], world.ids.filter((id) => id !== fault.node));
      world.net.set(fault, host, { drop: [world.lab.outside, ...world.hosts.filter((o) => o !== host).flatMap((o) => o.addresses)] });
      await world.net.apply();
    },
    heal: (world, fault) => world.liftAndConverge(fault),
  }),

  loss: onOne({
    summary: '5 % to 33 % of all packets of the node are lost',
    plan: (random, ids) => ({ node: random.pick(ids), percent: random.whole(5, 33) }),
    claims: ({ node }) => [`loss ${node}`],
    about: ({ node, percent }) => `${node} ${percent} %`,
    async begin(world, fault) {
      world.net.set(fault, world.host(fault.node), { loss: fault.percent });
      await world.net.apply();
    },
    async heal(world, fault) {
      const packets = await world.net.dropped(fault);
      await world.net.clear(fault);
      return { hadEffect: packets > 0, how: `${packets} packets lost` };
    },
  }),

  rate: onOne({
    summary: 'the node can send only 64 to 1,000 kbit/s (tbf)',
    plan: (random, ids) => ({ node: random.pick(ids), kbit: Math.round(random.spread(64, 1_000)) }),
    claims: ({ node }) => [`rate ${node}`],
    about: ({ node, kbit }) => `${node} ${kbit} kbit/s`,
    async begin(world, { node, kbit }) {
      await world.lab.inside(node, 'tc', ['qdisc', 'replace', 'dev', 'eth0', 'root', 'tbf', 'rate', `${kbit}kbit`,
        'burst', '4kb', 'latency', '400ms']);
    },
    async heal(world, { node }) {
      const [tbf] = JSON.parse(await world.lab.inside(node, 'tc', ['-s', '-j', 'qdisc', 'show', 'dev', 'eth0']));
      await world.lab.inside(node, 'tc', ['qdisc', 'del', 'dev', 'eth0', 'root']);
      return { hadEffect: tbf.overlimits > 0, how: `${tbf.overlimits} packets had to wait, ${tbf.drops} were dropped` };
    },
  }),

  delay: onOne({
    summary: 'packets of the node come up to 0.5 s late and out of order (delay_link.c)',
    plan: (random, ids) => ({
      node: random.pick(ids), delayMs: Math.round(random.spread(5, 250)), jitterMs: Math.round(random.spread(2, 250)),
      seed: random.whole(1, 1e6),
    }),
    claims: ({ node }) => [`wire ${node}`],
    about: ({ node, delayMs, jitterMs }) => `${node} ${delayMs} to ${delayMs + jitterMs} ms`,
    async begin(world, fault) {
      fault.delayedLink = await world.lab.delayLink(fault.node, fault);
    },
    async heal(world, fault) {
      const { carried, overtaken, lost } = await world.lab.restoreLink(fault.node, fault.delayedLink);
      return { hadEffect: carried > 0, how: `${carried} frames were late, ${overtaken} of them out of order, ${lost} lost` };
    },
  }),

  reset: onOne({
    summary: 'all its connections are reset again and again (ss -K)',
    plan: (random, ids) => ({ node: random.pick(ids), beats: Array.from({ length: 400 }, () => random.between(...RESET_EVERY_MS)) }),
    claims: ({ node }) => [`reset ${node}`],
    async begin(world, fault) {
      fault.torn = 0;
      fault.tearing = (async () => {
        for (const beat of fault.beats) {
          if (fault.enough) break;
          const text = await world.lab.inside(fault.node, 'ss', ['-K', '-H', '-t', '-n', 'state', 'established']);
          fault.torn += text.trim() === '' ? 0 : text.trim().split('\n').length;
          await sleep(beat);
        }
      })();
    },
    async heal(world, fault) {
      fault.enough = true;
      await fault.tearing;
      return { hadEffect: fault.torn > 0, how: `${fault.torn} connections reset` };
    },
  }),
};
