// The folder is the whole installation: three servers with two nodes each, the operator's certificate, Prometheus and the nightly backup, on
// servers behind NAT with the package, systemd, sshd, sudo, HAProxy and restic. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Cloud, NAME, USER, publicAddress } from './cloud.mjs';

const [LAPTOP, BALANCER, A, B, C, D] = [1, 2, 7, 8, 9, 10];
const LOOK_EVERY_MS = 500;
const TOKEN = `$(inkmesh token --key ~${USER}/${NAME}/token.secret --user ann --channel '*=write')`;

let cloud;

const atLaptop = (script) => cloud.asUser(LAPTOP, script);
const edit = (script) => atLaptop(`sed -i '${script}' ${NAME}/cluster.yaml`);
const apply = () => atLaptop(`inkmesh apply ${NAME} --yes 2>&1`);
const putCertificate = async () => atLaptop(`echo '${await cloud.certificate()}' >${NAME}/${NAME}.pem`);
const workers = () => cloud.on(BALANCER, 'pgrep -u haproxy -x haproxy');
const balances = (names) => until(`HAProxy uses ${names}`, async () => await cloud.machines.get(BALANCER).balancedNodes() === names, undefined, LOOK_EVERY_MS);
const draw = (channel) => atLaptop(`curl -sSf --max-time 30 -H "Authorization: Bearer ${TOKEN}" https://${NAME}/channels/${channel}/strokes \\
  -d '{"client":"pen","op":1,"data":"in ${channel}"}'`);
/** Returns the result of the run. */
const backupEnds = (server) => until('the backup has ended', async () => {
  const [state, code, result] = await Promise.all(['ActiveState', 'ExecMainCode', 'Result'].map((name) => cloud.on(server, `systemctl show -P ${name} inkmesh-backup`)));
  return state !== 'activating' && code !== '0' && result;
}, undefined, LOOK_EVERY_MS);
const timerOf = (server) => cloud.on(server, 'systemctl is-enabled inkmesh-backup.timer || true');

before(async () => {
  cloud = await Cloud.boot([LAPTOP, BALANCER, A, B, C, D], BALANCER);
});
after(() => cloud?.stop());

it('two commands set up three servers with two nodes each, with a certificate, Prometheus and backups', async () => {
  await atLaptop(`inkmesh init ${NAME} ${[A, B, C].map(publicAddress).join(' ')} --balancer ${publicAddress(BALANCER)} --nodes-per-server 2
    echo RESTIC_REPOSITORY=sftp:${USER}@${publicAddress(LAPTOP)}:generations >${NAME}/backup.env`);
  await edit(`s/^# backup_node/backup_node/; s/^# prometheus.*/prometheus: [${publicAddress(LAPTOP)}]/`);
  await putCertificate();
  for (const server of [A, B, C]) await cloud.on(server, 'install -D -m 600 key ~/.ssh/id_ed25519');
  const unasked = await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME}`);
  assert.equal(unasked.code, 2, unasked.stderr);
  assert.match(unasked.stdout, /! open the admin ports.* to Prometheus at 198\.51\.100\.1/);

  assert.match(await apply(), /No problems\. 6 of 6/);
  assert.equal(await backupEnds(A), 'success');
  assert.equal(await cloud.on(B, 'ls /etc/inkmesh | xargs'), 'cluster.yaml firewall.nft token.secret ws3.key ws4.key');
  const share = Number(await cloud.on(B, 'awk \'/^MemTotal/ { print $2 * 256 }\' /proc/meminfo | xargs printf %.0f'));
  const { memory_limit_bytes: limit } = JSON.parse(await atLaptop(`curl -sf http://${publicAddress(B)}:11082/status`));
  assert.ok(Math.abs(limit / share - 1) < 0.001, `each node has a quarter of the memory: ${limit} of ${share}`);
});

it('a repeated command has nothing to do', async () => {
  const lines = (await apply()).match(/^198\.\S+ +[\w-]+: .*/gm) ?? [];
  assert.deepEqual(lines.filter((line) => !line.endsWith('nothing has changed')), []);
});

it('both nodes of a server may fail together', async () => {
  const channels = Array.from({ length: 12 }, (_, i) => `drawing_${i}`);
  for (const channel of channels) await draw(channel);
  await cloud.on(C, "systemctl kill -s STOP 'inkmesh@*'");
  await balances('ws1 ws2 ws3 ws4');
  for (const channel of channels) assert.match(await atLaptop(`inkmesh tail ${channel} --once`), new RegExp(`in ${channel}`));
  await draw('drawing_meanwhile');
  await cloud.on(C, "systemctl kill -s CONT 'inkmesh@*'");
  await cloud.on(A, 'inkmesh status --wait 120');
});

it('a server is added, a node removed, and the certificate renewed, without a reload of HAProxy', async () => {
  const first = await workers();
  await atLaptop(`inkmesh init ${NAME} ${publicAddress(D)}`);
  await putCertificate();
  assert.match(await apply(), /add the server ws8 at 198\.51\.100\.10:8082, without a reload[^]*No problems\. 8 of 8/);
  await balances('ws1 ws2 ws3 ws4 ws5 ws6 ws7 ws8');
  assert.equal(await atLaptop(`openssl s_client -connect ${NAME}:443 </dev/null 2>/dev/null | openssl x509 -noout -fingerprint`),
    await atLaptop(`openssl x509 -noout -fingerprint <${NAME}/${NAME}.pem`));

  await edit('/id: ws4/,+5d');
  assert.match(await apply(), /ws4 is retired[^]*No problems\. 7 of 7/);
  assert.equal(await cloud.on(B, 'ls /etc/inkmesh | xargs'), 'cluster.yaml firewall.nft token.secret ws3.key');
  await balances('ws1 ws2 ws3 ws5 ws6 ws7 ws8');
  assert.equal(await workers(), first);
  await cloud.on(BALANCER, 'systemctl restart haproxy');
  await balances('ws1 ws2 ws3 ws5 ws6 ws7 ws8');
});

it('the backup moves to another server, and continues its generations', async () => {
  await edit('s/^backup_node: ws1/backup_node: ws6/');
  assert.match(await apply(), /! stop the nightly backup/);
  assert.deepEqual([await timerOf(A), await timerOf(C)], ['disabled', 'enabled']);
  await cloud.on(A, 'test ! -e /etc/inkmesh/backup.env');
  assert.equal(await backupEnds(C), 'success');
  assert.match(await cloud.on(C, 'inkmesh export /var/backups/inkmesh/latest drawing_meanwhile'), /in drawing_meanwhile/);
});

it('all servers are lost, and the folder brings the drawings back', async () => {
  for (const server of [A, B, C, D]) {
    await cloud.on(server, "systemctl stop 'inkmesh@*' inkmesh-backup.timer; rm -rf /etc/inkmesh/* /var/lib/inkmesh/* /var/backups/inkmesh");
  }
  assert.match(await atLaptop('inkmesh backup --check-generation'), /checksums +all correct/);
  // The steps of docs/operating/restore.md#if-all-disks-were-lost.
  const { code, stdout, stderr } = await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME} --yes`);
  assert.ok(code === 0 || code === 4, stdout + stderr);
  assert.equal(await backupEnds(C), 'exit-code', 'the empty cluster does not become the newest generation');
  await cloud.on(C, `cd /var/backups/inkmesh; inkmesh restore latest
    mv latest latest.old; systemctl start inkmesh-backup`);
  assert.match(await atLaptop('inkmesh tail drawing_meanwhile --once'), /in drawing_meanwhile/);
});

it('Prometheus and the backup end with their settings', async () => {
  await edit('/^backup_node/d; /^prometheus/d');
  assert.match(await apply(), /close the admin ports to Prometheus[^]*No problems/);
  assert.equal(await timerOf(C), 'disabled');
  assert.doesNotMatch(await cloud.on(B, 'nft list table inet inkmesh'), /198\.51\.100\.1 /);
  assert.equal(JSON.parse(await cloud.on(B, 'curl -s http://127.0.0.1:11081/status')).backup.warn_after_s, 0);
});
