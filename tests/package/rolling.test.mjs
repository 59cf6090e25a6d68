// An upgrade of a whole cluster at once: the nodes of three servers restart one after the other, without a person. The servers
// are services of one machine. Each test has a machine of its own, because they mostly wait for the turns of nodes.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Machine } from './machine.mjs';

const NODES = [1, 2, 3];
const TURN_S = 6;
/** A node that is slow to answer makes another one miss its turn. */
const TURNS_MS = 10 * NODES.length * TURN_S * 1_000;
const LOOK_EVERY_MS = 1_000;
/** Clients are another user than root, so that a firewall can tell them from the other servers. */
const AS_CLIENT = 'setpriv --reuid=65534 --clear-groups';

/** The three services on a machine. */
class Servers {
  constructor(machine) {
    this.inside = (script) => machine.inside(script);
  }

  /** Writes the cluster file and starts the nodes. `about(n)`: the keys of node n. `rest`: the other keys. */
  async start(scheme, about, rest = '') {
    this.scheme = scheme;
    const keys = await Promise.all(NODES.map((n) => this.inside(`inkmesh keygen ws${n} --folder /etc/inkmesh >key${n} && cat key${n}`)));
    const nodes = NODES.map((n) => `  - {id: ws${n}, gossip: 127.0.0.1:908${n}, mesh: 127.0.0.1:1008${n}, ${keys[n - 1]}, ${about(n)}}`);
    await this.inside(`cat >/etc/inkmesh/cluster.yaml <<'END'
nodes:
${nodes.join('\n')}
key_file: /etc/inkmesh/{node}.key
storage: {path: "/var/lib/inkmesh/{node}"}
${rest}
END
systemctl start inkmesh@ws1 inkmesh@ws2 inkmesh@ws3`);
    await this.ready();
  }

  ready() {
    const asks = NODES.map((n) => `${AS_CLIENT} curl -skf --max-time 10 ${this.scheme}://127.0.0.1:808${n}/readyz`);
    return until('all nodes accept clients', () => this.inside(asks.join('&&')), undefined, LOOK_EVERY_MS);
  }

  /** A property of the service of each node. */
  async show(property) {
    return (await this.inside(`systemctl show -P ${property} inkmesh@ws1 inkmesh@ws2 inkmesh@ws3`)).split(/\s+/).map(Number);
  }

  /** Waits until these nodes have other processes than `pids`, and checks that each has stopped after the one before was back. */
  async restartedInTurn(nodes, pids) {
    await until('the nodes run the new release', async () => {
      const now = await this.show('MainPID');
      return nodes.every((n) => ![0, pids[n - 1]].includes(now[n - 1]));
    }, TURNS_MS, LOOK_EVERY_MS);
    await this.ready();
    await until('the restarts have ended', async () =>
      await this.inside('systemctl list-units --no-legend "inkmesh-restart@*"') === '', undefined, LOOK_EVERY_MS);
    const [left, back] = [await this.show('ActiveExitTimestampMonotonic'), await this.show('ActiveEnterTimestampMonotonic')];
    const times = nodes.map((n) => [left[n - 1], back[n - 1]]).sort(([a], [b]) => a - b).flat();
    assert.deepEqual(times, [...times].sort((a, b) => a - b), 'no two nodes were away at the same time');
  }
}

const machines = [];
before(async () => {
  for (let i = 0; i < 2; ++i) machines.push(await Machine.boot());
});
after(() => Promise.all(machines.map((machine) => machine.stop())));

describe('an upgrade of all servers at once', { concurrency: true }, () => {
  it('nodes of the last release restart one after the other, and people draw on', async () => {
    const [machine] = machines;
    const servers = new Servers(machine);
    await machine.dpkg('-i released.deb');
    await servers.start('http', (n) => `client: 127.0.0.1:808${n}`);
    const old = await servers.show('MainPID');
    await machine.inside('seq 1 10000 | sed "s/.*/{\\"n\\":&}/" >strokes');
    const drawing = machine.start('inkmesh draw http://127.0.0.1:8081 drawing_test strokes --rate 5 -q');
    await machine.dpkg('-i next.deb');
    await servers.restartedInTurn(NODES, old);
    assert.ok(drawing.child.running, drawing.child.stderr);
    await drawing.stop();
  });

  // With TLS, keys, tokens, one address for all nodes, and a firewall that lets only clients reach two of them.
  it('while a node does not start, apt ends, and the others run on and say why. Afterwards they restart', async () => {
    const [, machine] = machines;
    const servers = new Servers(machine);
    const { inside } = servers;
    await machine.dpkg('-i new.deb');
    // The firewall also hides two nodes from their own commands, which would then take long turns.
    await inside(`mkdir /etc/systemd/system/inkmesh-restart@.service.d
      printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/inkmesh restart --turn ${TURN_S} %%i\\n' >/etc/systemd/system/inkmesh-restart@.service.d/turn.conf`);
    await inside(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=draw.example.org \
        -keyout /etc/inkmesh/tls.key -out /etc/inkmesh/tls.pem 2>&1
      openssl rand -hex 32 >/etc/inkmesh/token.secret
      chmod 640 /etc/inkmesh/*.key /etc/inkmesh/token.secret
      nft 'table inet servers { chain output { type filter hook output priority 0; meta skuid 0 tcp dport { 8082, 8083 } reject; }; }'`);
    await servers.start('https', (n) => `client: {listen: "0.0.0.0:808${n}", advertise: "https://draw.example.org"}`,
      `tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
auth: {keys: [{id: k1, algorithm: HS256, secret_file: /etc/inkmesh/token.secret}]}`);
    const old = await servers.show('MainPID');

    await inside(`mkdir -p /run/systemd/system/inkmesh@ws2.service.d
      printf '[Service]\\nExecStartPre=/bin/false\\nRestartSec=10\\n' >/run/systemd/system/inkmesh@ws2.service.d/broken.conf
      systemctl daemon-reload; systemctl kill inkmesh@ws2`);
    await machine.install('next.deb');
    await until('both have had a turn', async () => {
      const status = await inside('systemctl status --full "inkmesh-restart@*"');
      return [1, 3].every((n) => new RegExp(`ws${n} is not restarted now: ws2 accepts no clients.*The next turn of ws${n} is at \\d\\d:`).test(status));
    }, TURNS_MS, LOOK_EVERY_MS);
    const now = await servers.show('MainPID');
    assert.deepEqual([now[0], now[2]], [old[0], old[2]]);
    assert.match(await inside(`curl -sk https://127.0.0.1:8081/status \
      -H "Authorization: Bearer $(inkmesh token --key /etc/inkmesh/token.secret --channel '*=admin')"`), /"program_replaced":true/);

    await inside('rm -r /run/systemd/system/inkmesh@ws2.service.d; systemctl daemon-reload; systemctl restart inkmesh@ws2');
    await servers.restartedInTurn([1, 3], old);
    assert.equal(await inside('journalctl -u "inkmesh@*" | grep "connection to the mesh address was refused" || true'), '');
  });
});
