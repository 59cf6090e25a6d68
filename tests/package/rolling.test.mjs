// An upgrade of a whole cluster at once: the nodes of three servers restart one after the other, without a person. The servers
// are services of one machine.
import assert from 'node:assert/strict';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { after, before, it } from 'node:test';
import { withoutReleased } from '../compat/released.mjs';
import { until } from '../e2e/support/process.mjs';
import { Machine } from './machine.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const NODES = [1, 2, 3];
const TURN_S = 12;
const ALL_MS = 90_000;
/** Clients are another user than root, so that a firewall can tell them from the other servers. */
const AS_CLIENT = 'setpriv --reuid=65534 --clear-groups';

let machine;

const inside = (script) => machine.inside(script);
const pids = async () => (await inside('systemctl show -P MainPID inkmesh@ws1 inkmesh@ws2 inkmesh@ws3')).split(/\s+/);

/** Writes the cluster file and starts the nodes. `about(n)`: the keys of node n. `rest`: the other keys. */
async function run(about, rest) {
  const nodes = NODES.map((n) => `  - {id: ws${n}, gossip: 127.0.0.1:908${n}, mesh: 127.0.0.1:1008${n}, ${about(n)}}`);
  await inside(`cat >/etc/inkmesh/cluster.yaml <<'END'
nodes:
${nodes.join('\n')}
storage: {path: "/var/lib/inkmesh/{node}"}
${rest}
END
systemctl restart inkmesh@ws1 inkmesh@ws2 inkmesh@ws3`);
}

/** Watches which nodes are away. stop() gives the groups of nodes that were away together. */
function watch(scheme) {
  const watching = machine.start(`${AS_CLIENT} node watch.mjs ${NODES.map((n) => `${scheme}://127.0.0.1:808${n}`).join(' ')}`);
  return {
    stop: async () => [...new Set((await watching.stop()).split('\n'))].filter((group) => group !== '[]').sort(),
  };
}

async function ready(scheme) {
  await until('all nodes take clients', () => inside(NODES.map((n) => `${AS_CLIENT} curl -skf --max-time 1 ${scheme}://127.0.0.1:808${n}/readyz`).join('&&')));
}

before(async () => {
  machine = await Machine.boot();
  await machine.makePackages();
  await machine.sh(`cp ${here}/watch.mjs .`);
  await machine.install(withoutReleased ? 'new.deb' : 'released.deb');
  await inside(`mkdir /etc/systemd/system/inkmesh-restart@.service.d
    cat >/etc/systemd/system/inkmesh-restart@.service.d/turn.conf <<END
[Service]
ExecStart=
ExecStart=/usr/bin/inkmesh restart --turn ${TURN_S} %i
END`);
});
after(() => machine.stop());

it('nodes of the last release restart one after the other, apt does not wait for it, and people draw on', async () => {
  await run((n) => `client: 127.0.0.1:808${n}`, '');
  await ready('http');
  const old = await pids();
  const watching = watch('http');
  await inside('seq 1 100000 | sed "s/.*/{\\"n\\":&}/" >strokes');
  const drawing = machine.start('inkmesh draw http://127.0.0.1:8081 drawing_test strokes --rate 50 -q');
  await machine.install('new.deb', '--reinstall');
  assert.deepEqual(await pids(), old, 'apt does not wait for the restarts');
  await until('the state of the upgrade is shown', async () => /The next turn of ws[123] is at \d\d:/.test(await inside('systemctl status "inkmesh-restart@*"')));
  await until('all nodes run the new release', async () => (await pids()).every((pid, i) => pid !== old[i] && pid !== '0'), ALL_MS, 500);
  await ready('http');
  assert.ok(drawing.child.running, drawing.child.stderr);
  await drawing.stop();
  assert.deepEqual(await watching.stop(), ['[1]', '[2]', '[3]']);
});

it('the same with TLS, keys, tokens, one address for all nodes, and a firewall that lets only clients reach them', async () => {
  await inside(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=draw.example.org \
      -keyout /etc/inkmesh/tls.key -out /etc/inkmesh/tls.pem 2>&1
    openssl rand -hex 32 >/etc/inkmesh/token.secret
    for n in 1 2 3; do inkmesh keygen ws$n --folder /etc/inkmesh >key$n; done
    chmod 640 /etc/inkmesh/*.key /etc/inkmesh/token.secret
    nft 'table inet servers { chain output { type filter hook output priority 0; meta skuid 0 tcp dport { 8082, 8083 } reject; }; }'`);
  const keys = await Promise.all(NODES.map((n) => inside(`cat key${n}`)));
  await run((n) => `client: {listen: "0.0.0.0:808${n}", advertise: "https://draw.example.org"}, ${keys[n - 1]}`,
    `key_file: /etc/inkmesh/{node}.key
tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
auth: {keys: [{id: k1, algorithm: HS256, secret_file: /etc/inkmesh/token.secret}]}`);
  await ready('https');
  const old = await pids();
  const watching = watch('https');
  await machine.install('next.deb');
  await until('all nodes run the new release', async () => (await pids()).every((pid, i) => pid !== old[i] && pid !== '0'), ALL_MS, 500);
  await ready('https');
  assert.deepEqual(await watching.stop(), ['[1]', '[2]', '[3]']);
  assert.equal(await inside('journalctl -u "inkmesh@*" | grep "connection to the mesh address was refused" || true'), '');
});

it('if a node does not start after its upgrade, the others run on and say why', async () => {
  const old = await pids();
  await inside(`mkdir -p /run/systemd/system/inkmesh@ws2.service.d
    printf '[Service]\\nExecStartPre=/bin/false\\n' >/run/systemd/system/inkmesh@ws2.service.d/broken.conf
    systemctl daemon-reload; systemctl kill inkmesh@ws2`);
  await machine.install('next.deb', '--reinstall');
  const saysWhy = (n) => inside(`journalctl -u inkmesh-restart@ws${n} | grep "ws${n} is not restarted now: ws2 takes no clients"`);
  await until('both have had a turn', async () => (await saysWhy(1)) && (await saysWhy(3)), ALL_MS, 500);
  const now = await pids();
  assert.deepEqual([now[0], now[2]], [old[0], old[2]]);
  // The upgrade goes on when the node is repaired.
  await inside('rm -r /run/systemd/system/inkmesh@ws2.service.d; systemctl daemon-reload; systemctl restart inkmesh@ws2');
  await until('the others are restarted', async () => {
    const [first, , third] = await pids();
    return ![old[0], '0'].includes(first) && ![old[2], '0'].includes(third);
  }, ALL_MS, 500);
});
