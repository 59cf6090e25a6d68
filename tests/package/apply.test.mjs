// Each job of `inkmesh apply`, on servers behind NAT with the package, systemd, sshd, sudo, HAProxy and restic. Somebody draws
// throughout. The tests build on each other.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Cloud, NAME, USER, publicAddress } from './cloud.mjs';
import { Drawer } from './drawer.mjs';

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

  drawer = await Drawer.start(cloud, LAPTOP, TOKEN);
  await drawer.check();
});

it('HAProxy has its own user and a jail, redirects http://, and is not reloaded without a reason', async () => {
  const worker = () => cloud.on(BALANCER, 'pid=$(pgrep -u haproxy -x haproxy); echo $pid $(readlink /proc/$pid/root)');
  const first = await worker();
  assert.match(first, /^\d+ .*\/var\/lib\/haproxy$/);
  assert.match(await cloud.on(LAPTOP, `curl -si 'http://${NAME}/boards?a=1'`), /308[^]*location: https:\/\/draw\.example\.org\/boards\?a=1/);
  assert.match(await apply(), /Nothing to do/);
  assert.equal(await worker(), first);
});

it('a plan that is only shown, or not agreed to, changes nothing', async () => {
  await atLaptop(`cp ${NAME}/cluster.yaml good.yaml; echo 'keep: [{channels: "drawing_*", strokes: 100}]' >>${NAME}/cluster.yaml`);
  const first = await cloud.fingerprint(LAPTOP);
  assert.match(await atLaptop(`inkmesh apply ${NAME} --dry-run`),
    /keep: \(not set\) -> .*strokes: 100[^]*ws3: restart it in its turn, for keep[^]*1 of 3 machines may be down[^]*only their newest 100 strokes/);
  assert.equal((await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME}`)).code, 2);
  assert.deepEqual(await cloud.fingerprint(LAPTOP), first);
  await atLaptop(`cp good.yaml ${NAME}/cluster.yaml`);
});

it('the command logs in as ssh would, and the password for sudo is never code or output', async () => {
  const password = 'touch /run/password-was-run';
  const setSudo = (server, lines) => cloud.on(server, `echo '${lines}' >/etc/sudoers.d/${USER}`);
  await cloud.on(A, `echo '${USER}:${password}' | chpasswd`);
  await setSudo(A, `Defaults lecture=always\n${USER} ALL=(ALL) ALL, NOPASSWD: /usr/bin/true`);
  // As with pam_ssh_agent_auth, sudo then succeeds without reading a password.
  await cloud.on(B, "sed -i '1a auth sufficient pam_permit.so' /etc/pam.d/sudo");
  await setSudo(B, `${USER} ALL=(ALL) ALL`);
  await cloud.on(C, `chsh -s /bin/bash ${USER}; echo 'echo "! Welcome"; echo "No mail" >&2' >~${USER}/.bashrc`);
  await atLaptop(`printf 'Host second\\n HostName ${publicAddress(B)}\\n ProxyJump ${publicAddress(D)}\\n RemoteCommand tmux\\n' >.ssh/config
    printf 'Host ${publicAddress(B)}\\n ProxyCommand false\\n' >>.ssh/config; inkmesh init ${NAME} second`);
  const shown = await atLaptop(`: >typescript; { until grep -q 'Password for sudo' typescript; do sleep 0.1; done; echo '${password}'
      until grep -q '^Script done' typescript; do sleep 0.1; done; } | script -qfec 'inkmesh apply ${NAME} --dry-run' typescript`);
  assert.match(shown, /Password for sudo at 198\.51\.100\.7[^]*Nothing to do/);
  assert.doesNotMatch(shown, /password-was-run|Welcome|No mail|trust you/);
  for (const server of [A, B, C]) await cloud.on(server, '[ ! -e /run/password-was-run ]');

  await setSudo(A, `Defaults requiretty\n${USER} ALL=(ALL) NOPASSWD: ALL`);
  assert.match((await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME}`)).stderr, /must have a tty[^]*must not have requiretty/);
  await setSudo(A, `${USER} ALL=(ALL) NOPASSWD: ALL`);
  await atLaptop(`rm .ssh/config ${NAME}/logins`);
});

it('a port changes on one server at a time', async () => {
  await atLaptop(`sed 's/:10081"/:10581"/g' good.yaml >${NAME}/cluster.yaml`);
  assert.match((await cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME} --yes`)).stderr, /nothing was changed[^]*one server's entries/);
  await atLaptop(`sed '/id: ws1/,+5s/081"/581"/g' good.yaml >${NAME}/cluster.yaml`);
  assert.match(await atLaptop(`inkmesh apply ${NAME}`), /Stopping ws1[^]*Installing ws3[^]*Installing ws1[^]*No problems/);
  await drawer.check();
  await atLaptop(`cp good.yaml ${NAME}/cluster.yaml`);
  await apply();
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
  await drawer.check();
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
  await drawer.check();
});

it('a newer program is a pending restart, and apply restarts only its node', async () => {
  await cloud.on(B, 'cp /usr/bin/inkmesh /usr/bin/inkmesh.new; mv /usr/bin/inkmesh.new /usr/bin/inkmesh');
  assert.match(await atLaptop('inkmesh status'), /\n2 of 4 machines may be down[^]*restart is pending at ws2,[^]*ws2 .*ready, restart pending/);
  assert.match(await apply(), /ws2: restart it in its turn, for the program[^]*Restarting ws2 \(1 of 1\), for the program\.\nws2 is back after[^]*No problems/);
  assert.doesNotMatch(await atLaptop('inkmesh status'), /restart/);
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

it('a server whose store is not where it should be keeps its key, and does not count as retired', async () => {
  const script = await readFile(new URL('../../deploy/init/retire', import.meta.url), 'utf8');
  const { code, stderr } = await cloud.machines.get(B).attempt(`set -- ws2 /mnt/unmounted/ws2\n${script}`);
  assert.equal(code, 1);
  assert.match(stderr, /ws2 is not retired, because \/mnt\/unmounted\/ws2 has no store/);
  await cloud.on(B, 'test -e /etc/inkmesh/ws2.key && systemctl is-enabled inkmesh@ws2');
});

it('a server is removed by deleting its entry, and keeps neither strokes nor secrets', async () => {
  await atLaptop(`sed -i '/id: ws2/,+5d' ${NAME}/cluster.yaml`);
  assert.match(await apply(), /ws2 is retired[^]*No problems\. 3 of 3/);
  assert.equal(await copiesOf(B, await secretOfFolder()), '');
  assert.equal(await cloud.on(B, "find /etc/inkmesh /var/lib/inkmesh -name '*.key' -o -name '*.mdb'"), '');
  assert.doesNotMatch(await cloud.on(A, 'nft list table inet inkmesh'), /198\.51\.100\.8\b/);
  await drawer.check();
});

it('a running server is replaced by changing its address', async () => {
  await atLaptop(`sed -i 's/${publicAddress(C)}:/${publicAddress(B)}:/' ${NAME}/cluster.yaml`);
  assert.match(await apply(), /former store of ws3 is retired[^]*No problems[^]*ws3 +198\.51\.100\.8:8081/);
  await drawer.check();
});

it('the first server is lost together with the folder', async () => {
  await cloud.destroy(A);
  await atLaptop(`mkdir -m 700 new; for file in cluster.yaml token.secret; do ssh ${publicAddress(D)} sudo cat /etc/inkmesh/$file >new/$file </dev/null; done
    scp ${publicAddress(BALANCER)}:/etc/haproxy/haproxy.cfg new
    sed -i 's/${publicAddress(A)}:/${publicAddress(C)}:/' new/cluster.yaml
    rm -r ${NAME}; mv new ${NAME}`);
  assert.match(await apply(), /No problems[^]*ws1 +198\.51\.100\.9:8081/);
  await drawer.check();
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
