// Each job of `inkmesh apply`, on servers behind NAT with the package, systemd, sshd, sudo, HAProxy and restic. Somebody draws
// throughout. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Cloud, NAME, USER, publicAddress } from './cloud.mjs';

const [LAPTOP, BALANCER, A, B, C, D] = [1, 2, 7, 8, 9, 10];
const LOOK_EVERY_MS = 500;

let cloud;
let drawer;

const atLaptop = (script) => cloud.asUser(LAPTOP, script);
const apply = () => atLaptop(`inkmesh apply ${NAME} --yes 2>&1`);
const TOKEN = `$(inkmesh token --key ~${USER}/${NAME}/token.secret --user ann --channel drawing_a=write)`;

/** Waits until the status on a server has this exit code, and matches. */
function statusIs(server, code, pattern) {
  return until(`the status matches ${pattern}`, async () => {
    const answer = await cloud.machines.get(server).attempt('inkmesh status --check');
    assert.equal(answer.code, code, answer.stdout);
    assert.match(answer.stdout, pattern);
    return true;
  }, undefined, LOOK_EVERY_MS);
}

/** The files on a machine that have this text, wherever an installation writes. */
const copiesOf = (server, secret) => cloud.on(server, `grep -rlF -D skip '${secret}' /home/${USER} /run /var/tmp /var/log /var/lib/inkmesh /etc/inkmesh || true`);
const secretOfFolder = async () => (await atLaptop(`cat ${NAME}/token.secret`)).trim();

/** Each stroke that was acknowledged so far is there, once, and a later one is acknowledged. */
async function checkStrokes() {
  const acknowledged = async () => Number(await cloud.on(LAPTOP, 'wc -l <acknowledged'));
  const count = await acknowledged();
  await until('somebody still draws', async () => await acknowledged() > count, undefined, LOOK_EVERY_MS);
  const lines = await cloud.on(LAPTOP, `inkmesh tail https://${NAME} drawing_a --once --token "${TOKEN}"`);
  const stored = lines.split('\n').map((line) => JSON.parse(line).data).filter((number) => number <= count);
  assert.deepEqual(stored.sort((a, b) => a - b), Array.from({ length: count }, (_, i) => i + 1));
}

before(async () => {
  cloud = await Cloud.boot([LAPTOP, BALANCER, A, B, C, D], BALANCER);
  await cloud.certify(BALANCER);
});
after(async () => {
  await drawer?.stop();
  await cloud?.stop();
});

it('two commands set up three servers and a balancer, and leave the secret only where it is used', async () => {
  await atLaptop(`inkmesh init ${NAME} ${[A, B, C].map(publicAddress).join(' ')} --balancer ${publicAddress(BALANCER)}`);
  assert.match(await atLaptop(`inkmesh apply ${NAME}`), /No problems[^]*ws2 +198\.51\.100\.8:8081/);
  assert.equal(await copiesOf(B, await secretOfFolder()), '/etc/inkmesh/token.secret');

  await cloud.on(LAPTOP, `touch acknowledged; cat >draw <<'END'
    n=1
    while sleep 0.5; do
      curl -sf --max-time 5 -o /dev/null -H "Authorization: Bearer ${TOKEN}" https://${NAME}/channels/drawing_a/strokes \\
        -d "{\\"client\\":\\"pen\\",\\"op\\":$n,\\"data\\":$n}" && echo $n >>acknowledged && n=$((n + 1))
    done\nEND`);
  drawer = cloud.machines.get(LAPTOP).start('sh draw');
  await checkStrokes();
});

it('HAProxy has its own user and a jail, redirects http://, and is not reloaded without a reason', async () => {
  const worker = () => cloud.on(BALANCER, 'pid=$(pgrep -u haproxy -x haproxy); echo $pid $(readlink /proc/$pid/root)');
  const first = await worker();
  assert.match(first, /^\d+ .*\/var\/lib\/haproxy$/);
  assert.match(await cloud.on(LAPTOP, `curl -si 'http://${NAME}/boards?a=1'`), /308[^]*location: https:\/\/draw\.example\.org\/boards\?a=1/);
  assert.match(await apply(), /balancer: nothing has changed/);
  assert.equal(await worker(), first);
});

it('the status names each broken part', async () => {
  await cloud.certify(BALANCER, 2);
  await statusIs(A, 4, /^1 problem[^]*certificate of https:\/\/draw\.example\.org expires in 47 hours/);
  await cloud.certify(BALANCER, -1);
  await statusIs(A, 4, /^1 problem[^]*has expired/);
  await cloud.certify(BALANCER, 90, 'other.example.org');
  await statusIs(A, 4, /^1 problem[^]*certificate is not accepted/);
  await cloud.certify(BALANCER);
  await cloud.on(BALANCER, 'systemctl stop haproxy');
  await statusIs(A, 4, /^1 problem[^]*Connection refused[^]*systemctl status haproxy/);
  await cloud.on(BALANCER, 'systemctl start haproxy');

  await cloud.on(B, "nft 'add table inet mine; add chain inet mine in { type filter hook input priority 0; }; add rule inet mine in tcp dport 8081 reject'");
  await statusIs(A, 4, /^1 problem[^]*ws2 runs, but does not answer at its client address/);
  await cloud.on(B, `nft 'flush chain inet mine in; add rule inet mine in ip saddr ${publicAddress(C)} tcp dport { 9081, 10081 } drop'`);
  await statusIs(A, 4, /Connections to ws2 time out[^]*firewall/);
  await cloud.on(B, 'nft delete table inet mine; systemctl stop inkmesh@ws2');
  await statusIs(A, 4, /The machine of ws2 refuses connections/);
  assert.equal(await cloud.on(BALANCER, 'systemctl show -P NRestarts haproxy'), '0', 'without `option abortonclose`, a node that is back so soon crashes it');
});

it('a node never starts with open ports, even if an own rule of the firewall fails', async () => {
  const rules = await cloud.on(B, `echo 'iif vpn0 accept' >/etc/inkmesh/firewall-vpn.nft
    systemctl stop inkmesh-firewall; nft delete table inet inkmesh
    systemctl start inkmesh@ws2; nft list table inet inkmesh; rm /etc/inkmesh/firewall-vpn.nft`);
  assert.match(rules, /10081.* drop/);
  await cloud.on(C, 'nft flush ruleset');
  await until('the rules are back', () => cloud.on(C, 'nft list table inet inkmesh'));
  await statusIs(A, 0, /^No problems/);
});

it('a server is added, also if the command is killed at each of its steps', async () => {
  await atLaptop(`inkmesh init ${NAME} ${publicAddress(D)}`);
  for (const step of ['Installing ws2', 'Installing ws4', 'Installing the balancer']) {
    await atLaptop(`rm -f out; mkfifo out; inkmesh apply ${NAME} >out & grep -q '^${step}' <out; kill -KILL $!`);
  }
  assert.match(await apply(), /No problems\. 4 of 4/);
  await checkStrokes();
});

it('a setting that needs a restart, a new key and a new secret take one command each', async () => {
  const pids = () => Promise.all([A, B].map((server) => cloud.on(server, 'pgrep -x inkmesh -u inkmesh')));
  const first = await pids();
  await atLaptop(`echo '  map_size: 2GiB' >>${NAME}/cluster.yaml`);
  assert.match(await apply(), /Restarting ws1[^]*Restarting ws4[^]*No problems/);
  assert.ok((await pids()).every((pid, i) => pid !== first[i]));

  const leaked = await secretOfFolder();
  const key = await cloud.on(B, 'sed -n 2p /etc/inkmesh/ws2.key');
  await atLaptop(`cp ${NAME}/token.secret leaked; openssl rand -hex 32 >${NAME}/token.secret; inkmesh init ${NAME} --new-key ws2`);
  const unasked = await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME}`);
  assert.equal(unasked.code, 2);
  assert.match(unasked.stdout, /All tokens, invitations and links/);
  assert.match(await apply(), /No problems/);
  assert.deepEqual([await copiesOf(B, leaked), await copiesOf(B, key)], ['', '']);
  assert.equal(await atLaptop(`curl -s -o /dev/null -w '%{http_code}' https://${NAME}/channels/drawing_a/strokes \\
    -H "Authorization: Bearer $(inkmesh token --key leaked --channel '*=read')"`), '401');
  await checkStrokes();
});

it('a removal is cancelled by undoing the edit, and a path that would leave the stores behind is refused', async () => {
  await atLaptop(`cp ${NAME}/cluster.yaml good.yaml; sed -i '/id: ws2/,+5d' ${NAME}/cluster.yaml
    rm -f out; mkfifo out; inkmesh apply ${NAME} --yes >out & grep -q '^Waiting' <out; kill -KILL $!`);
  await until('ws2 has left', () => cloud.on(B, 'curl -s http://127.0.0.1:11081/status | grep \'"stage":"left"\''), undefined, LOOK_EVERY_MS);
  const moved = await cloud.attemptAsUser(LAPTOP, `sed 's|path: .*|&-new|' good.yaml >${NAME}/cluster.yaml; inkmesh apply ${NAME} --yes`);
  assert.match(moved.stderr, /would leave the store \/var\/lib\/inkmesh\/ws1 behind/);
  await atLaptop(`cp good.yaml ${NAME}/cluster.yaml`);
  assert.match(await apply(), /Restarting ws2[^]*No problems\. 4 of 4/);
});

it('a server is removed by deleting its entry, and keeps neither strokes nor secrets', async () => {
  await atLaptop(`sed -i '/id: ws2/,+5d' ${NAME}/cluster.yaml`);
  assert.match(await apply(), /ws2 is retired[^]*No problems\. 3 of 3/);
  assert.equal(await copiesOf(B, await secretOfFolder()), '');
  assert.equal(await cloud.on(B, "find /etc/inkmesh /var/lib/inkmesh -name '*.key' -o -name '*.mdb'"), '');
  assert.doesNotMatch(await cloud.on(A, 'nft list table inet inkmesh'), /198\.51\.100\.8\b/);
  await checkStrokes();
});

it('a running server is replaced by changing its address', async () => {
  await atLaptop(`sed -i 's/${publicAddress(C)}:/${publicAddress(B)}:/' ${NAME}/cluster.yaml`);
  assert.match(await apply(), /former store of ws3 is retired[^]*No problems[^]*ws3 +198\.51\.100\.8:8081/);
  await checkStrokes();
});

it('the first server is lost together with the folder', async () => {
  await cloud.destroy(A);
  await atLaptop(`mkdir -m 700 new; for file in cluster.yaml token.secret; do ssh ${publicAddress(D)} sudo cat /etc/inkmesh/$file >new/$file </dev/null; done
    scp ${publicAddress(BALANCER)}:/etc/haproxy/haproxy.cfg new
    sed -i 's/${publicAddress(A)}:/${publicAddress(C)}:/' new/cluster.yaml
    rm -r ${NAME}; mv new ${NAME}`);
  assert.match(await apply(), /No problems[^]*ws1 +198\.51\.100\.9:8081/);
  await checkStrokes();
});

it('all servers are lost, and the backup comes back with only its settings', async () => {
  const settings = `umask 077; echo 'export RESTIC_REPOSITORY=sftp:${USER}@${publicAddress(LAPTOP)}:generations
RESTIC_PASSWORD="kept elsewhere"' >/etc/inkmesh/backup.env; install -D -m 600 key ~/.ssh/id_ed25519`;
  await drawer.stop();
  drawer = undefined;
  await cloud.on(D, `${settings}; systemctl start inkmesh-backup`);
  await statusIs(B, 0, /The last complete backup began/);
  const count = await cloud.on(LAPTOP, 'wc -l <acknowledged');

  for (const server of [B, C, D]) await cloud.on(server, "systemctl stop 'inkmesh@*'; rm -rf /etc/inkmesh/* /var/lib/inkmesh/* /var/backups/inkmesh");
  assert.match(await apply(), /No problems/);
  await cloud.on(C, `${settings}; inkmesh backup --check-generation /var/tmp/newest; inkmesh restore /var/tmp/newest`);
  const lines = await cloud.on(LAPTOP, `inkmesh tail https://${NAME} drawing_a --once --token "${TOKEN}"`);
  assert.ok(lines.split('\n').length >= Number(count));
});
