// The set-up of a run, and its cluster file.
import { Random } from './random.mjs';

export const PORTS = { client: 8081, gossip: 9081, mesh: 10081, admin: 9090 };
const ZONES = 3;
const PRODUCTION_SHARE = 0.4;

/**
 * docs/operating/production.md. `tls`: the nodes terminate TLS; otherwise the balancer does, if there is one. `threads`: 0 is the default.
 * `ackZones`: 0 means no zones. `compacts`: removed strokes become gaps without the usual hour of delay. `init`: see init.mjs.
 */
const production = {
  nodes: 3,
  replicas: 2,
  ack: 2,
  keys: true,
  tokens: true,
  balancer: true,
  tls: false,
  threads: 0,
  ackZones: 0,
  durability: 'sync',
  compacts: false,
  init: true,
};

/** The set-ups that --setup names. `plain` has nothing between clients and nodes, for measurements. */
export const SETUPS = {
  production,
  plain: { ...production, nodes: 5, replicas: 3, tokens: false, balancer: false, init: false },
};

export function drawSetup(seed) {
  const random = new Random(seed ^ 0x5e7a9);
  const chance = (share) => random.next() < share;
  if (chance(PRODUCTION_SHARE)) return production;
  return {
    ...production,
    nodes: random.whole(3, 5),
    replicas: random.whole(2, 3),
    keys: chance(0.85),
    tokens: chance(0.7),
    balancer: chance(0.5),
    tls: chance(0.5),
    threads: random.pick([0, 1, 2, 4]),
    ackZones: random.pick([0, 0, 1, 2]),
    durability: random.pick(['sync', 'async']),
    compacts: chance(0.5),
    init: false,
  };
}

export const describeSetup = (setup) =>
  Object.entries(setup)
    .filter(([, value]) => value)
    .map(([name, value]) => (value === true ? name : `${name} ${value}`))
    .join(', ');

export const zoneOf = (id) => `zone${Number(id.slice('ws'.length)) % ZONES}`;

/**
 * The cluster file for the world's current members, keys and secrets. The node `anywhere` listens on all addresses, so that it can run on
 * another machine, with the folder `store`.
 */
export function clusterFile(
  { settings, members, lab, access, balancer },
  { anywhere, store = `${lab.folder}/{node}/store` } = {},
) {
  const lines = ['nodes:'];
  for (const { id, address, publicKeys } of members) {
    lines.push(`  - id: ${id}`);
    for (const [role, port] of Object.entries(PORTS)) {
      const listen = `${id === anywhere ? '0.0.0.0' : address}:${port}`;
      const advertise = role === 'client' && balancer ? balancer.http : `${address}:${port}`;
      lines.push(
        `    ${role}: ${listen === advertise || role === 'admin' ? listen : JSON.stringify({ listen, advertise })}`,
      );
    }
    if (settings.keys) lines.push(`    key: ${publicKeys.length === 1 ? publicKeys[0] : `[${publicKeys.join(', ')}]`}`);
    if (settings.ackZones) lines.push(`    zone: ${zoneOf(id)}`);
  }
  lines.push(settings.keys ? `key_file: "${lab.folder}/{node}.key"` : 'insecure: true');
  lines.push(settings.tokens ? `auth: {keys: [${access.issuers.map(({ yaml }) => yaml).join(', ')}]}` : 'auth: none');
  if (settings.tls) lines.push(`tls: ${JSON.stringify(access.tls)}`);
  if (balancer) lines.push(`trusted_proxies: [${lab.outside}]`);
  if (settings.ackZones)
    lines.push(`ack_zones: ${Math.min(settings.ackZones, new Set(members.map(({ id }) => zoneOf(id))).size)}`);
  lines.push(
    `replicas: ${settings.replicas}`,
    `ack: ${settings.ack}`,
    'storage:',
    `  path: "${store}"`,
    `  durability: ${settings.durability}`,
  );
  return `${lines.join('\n')}\n${endOfFile(settings)}`;
}

/** What follows `storage.path`, also in the file of `inkmesh init`. */
export function endOfFile({ hasDefaultMap, compacts, keep }) {
  const lines = [];
  // A small map grows in small steps, so that a full disk has an effect within seconds.
  if (!hasDefaultMap) lines.push('  map_size: 64MiB\n');
  if (compacts) lines.push('  compact_after_minutes: 0\n');
  if (keep) lines.push(`keep: ${JSON.stringify(keep)}\n`);
  return lines.join('');
}
