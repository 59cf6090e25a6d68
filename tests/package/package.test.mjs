// The Debian package, from its installation to its removal, on a copy of this machine with systemd.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Machine } from './machine.mjs';
import { build } from './packages.mjs';

/** Each look starts several processes. */
const LOOK_EVERY_MS = 300;

let machine;
let tracesBefore;

const inside = (script) => machine.inside(script);
const pidOf = (node) => inside(`systemctl show -P MainPID inkmesh@${node}`);
const ready = (url) => until(`${url} is ready`, () => inside(`curl -skf --max-time 10 ${url}/readyz`), undefined, LOOK_EVERY_MS);
const strokes = async (url, channel = 'drawing_test') => JSON.parse(await inside(`curl -skf ${url}/channels/${channel}/strokes`)).strokes.length;
/** What a part of the folder would do, after these edits. */
const planned = (part, edits = '') => inside(`${edits}\ninkmesh init draw.example.org >/dev/null 2>&1; sh draw.example.org/${part}/install --check`);
const installPart = async (part) => {
  await inside(`sh draw.example.org/${part}/install`);
  assert.equal(await planned(part), '');
};
const dpkg = (what) => machine.dpkg(what);
/** The files and users that belong to inkmesh. The images and volumes of containers are other systems, with users of their own. */
const traces = () => inside(`find /etc /var /var/tmp /run -xdev -regex "/var/lib/\\(containers\\|containerd\\|docker\\)" -prune \\
    -o \\( -name "*inkmesh*" -o -nouser -o -nogroup \\) -print
  find /usr -maxdepth 4 -name "*inkmesh*"
  grep -h inkmesh /etc/passwd /etc/group /etc/shadow /etc/gshadow || true`);
/** The upgrade has restarted the node in the background. */
const restarted = (node, pid) => until(`${node} was restarted`, async () => !['0', pid].includes(await pidOf(node)), undefined, LOOK_EVERY_MS);

before(async () => {
  machine = await Machine.boot();
  // A minimal Debian has no /bin/kill.
  await inside('mv /bin/kill procps-kill');
});
after(() => machine?.stop());

it('a new installation starts nothing, and its example works at once', async () => {
  tracesBefore = await traces();
  await dpkg('-i new.deb');
  assert.match(await inside('dpkg-deb --field new.deb Depends'), /libzstd1/);
  assert.equal(await inside('systemctl list-units --all --no-legend "inkmesh*"'), '');
  await inside('inkmesh check /etc/inkmesh/cluster.yaml && systemd-analyze verify --man=no inkmesh@ws1.service inkmesh-restart@ws1.service');
  await inside('systemctl enable --now inkmesh@ws1 && curl -sf http://127.0.0.1:8081/healthz');
  await ready('http://127.0.0.1:8081');
  await inside(`echo '{"t":"pen"}' | inkmesh draw http://127.0.0.1:8081 drawing_test - -q; inkmesh verify http://127.0.0.1:8081`);
  assert.equal(await inside('ps -o user= -p $(systemctl show -P MainPID inkmesh@ws1)'), 'inkmesh');
});

it('the watchdog restarts a frozen node', async () => {
  const timeout = (time) => until(`the watchdog has ${time}`, async () => await inside('systemctl show -P WatchdogUSec inkmesh@ws1') === time);
  await timeout('30s');
  await inside(`mkdir /run/systemd/system/inkmesh@.service.d
    printf '[Service]\\nWatchdogSec=4\\n' >/run/systemd/system/inkmesh@.service.d/short.conf
    systemctl daemon-reload && systemctl restart inkmesh@ws1`);
  await timeout('4s');
  const pid = await pidOf('ws1');
  await inside(`rm -r /run/systemd/system/inkmesh@.service.d && systemctl daemon-reload && kill -STOP ${pid}`);
  await restarted('ws1', pid);
  await ready('http://127.0.0.1:8081');
  await timeout('30s');
  assert.equal(await strokes('http://127.0.0.1:8081'), 1);
});

it('one command enables the nightly backup, whose first run starts at once', async () => {
  await inside('systemd-analyze verify --man=no inkmesh-backup.timer; systemctl enable --now inkmesh-backup.timer');
  await until('the first run has ended', async () => await inside('systemctl show -P ExecMainCode inkmesh-backup') !== '0', undefined, LOOK_EVERY_MS);
  assert.equal(await inside('systemctl show -P Result inkmesh-backup'), 'success', await inside('systemctl status inkmesh-backup || true'));
  assert.match(await inside('inkmesh status http://127.0.0.1:8081 --check'), /The last complete backup began/);
  // The steps of docs/operating/backups.md#restore-one-drawing-or-document.
  assert.match(await inside(`cd /var/backups/inkmesh
    restic -r generations -p restic.password --no-cache restore latest --target /srv/old
    inkmesh export /srv/old/var/backups/inkmesh/latest drawing_test`), /"pen"/);
  assert.equal(await inside('stat -c %a /var/backups/inkmesh'), '700');
  // apt reloads systemd at any time of day.
  const timer = 'systemctl show -p LastTriggerUSecMonotonic -p NextElapseUSecMonotonic inkmesh-backup.timer';
  const before = await inside(timer);
  assert.equal(await inside(`systemctl daemon-reload; ${timer}`), before);
});

it('the manual page has every command', async () => {
  const help = await inside('inkmesh --help');
  const manual = await inside('zcat -f /usr/share/man/man1/inkmesh.1*');
  const commands = [.../\nCommands:\n((?: .*\n)+)/.exec(help)[1].matchAll(/^ {2}(\w+) +(.*)$/gm)];
  assert.deepEqual([...manual.matchAll(/^\.B ([a-z]+)\n([A-Z].*)$/gm)].map(([, ...command]) => command),
    commands.map(([, ...command]) => command));
});

it('a node with a key, a certificate and port 443 reads them again on reload', async () => {
  const certificate = (name) => `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} \
    -keyout /etc/inkmesh/tls.key -out /etc/inkmesh/tls.pem 2>&1; chmod 640 /etc/inkmesh/tls.key`;
  const shown = () => inside('openssl s_client -connect 127.0.0.1:443 </dev/null 2>/dev/null | openssl x509 -noout -subject');
  await inside(`inkmesh keygen ws1 --folder /etc/inkmesh >key; chmod 640 /etc/inkmesh/ws1.key; ${certificate('first')}`);
  await inside(`cat >/etc/inkmesh/cluster.yaml <<END
nodes:
  - id: ws1
    client: {listen: "0.0.0.0:443", advertise: "127.0.0.1:443"}
    gossip: 127.0.0.1:9081
    mesh: 127.0.0.1:10081
    admin: 127.0.0.1:9090
    $(cat key)
key_file: /etc/inkmesh/{node}.key
tls: {certificate: /etc/inkmesh/tls.pem, key: /etc/inkmesh/tls.key}
auth: none
storage: {path: "/var/lib/inkmesh/{node}"}
END
systemctl restart inkmesh@ws1`);
  await ready('https://127.0.0.1');
  const pid = await pidOf('ws1');
  assert.match(await shown(), /first/);
  await inside(`${certificate('second')}; systemctl reload inkmesh@ws1`);
  await until('the node shows the new certificate', async () => /second/.test(await shown()));
  assert.equal(await pidOf('ws1'), pid);
});

it('with a mistake in the cluster file, a reload and `inkmesh restart` fail and the node runs on', async () => {
  const pid = await pidOf('ws1');
  await inside('cp -a /etc/inkmesh/cluster.yaml good; echo "replicsa: 2" >>/etc/inkmesh/cluster.yaml');
  assert.notEqual((await machine.attempt('systemctl reload inkmesh@ws1')).code, 0);
  assert.match(await inside('systemctl status inkmesh@ws1'), /unknown key; did you mean "replicas"\?/);
  await until('the node reports the failed reload', async () =>
    /^inkmesh_reload_failed 1$/m.test(await inside('curl -sk https://127.0.0.1/metrics')));
  const restart = await machine.attempt('inkmesh restart ws1');
  assert.equal(restart.code, 2, restart.stderr);
  assert.match(restart.stderr, /unknown key/);
  await ready('https://127.0.0.1');
  assert.equal(await pidOf('ws1'), pid);
});

it('with a mistake in the cluster file, a start fails once and says why', async () => {
  assert.notEqual((await machine.attempt('systemctl restart inkmesh@ws1')).code, 0);
  const { code, stdout } = await machine.attempt('systemctl status inkmesh@ws1');
  assert.equal(code, 3, 'the unit does not run');
  assert.match(stdout, /unknown key; did you mean "replicas"\?/);
  assert.match(stdout, /status=2/);
  assert.equal(await inside('systemctl show -p ActiveState -p NRestarts inkmesh@ws1 | sort'), 'ActiveState=failed\nNRestarts=0');
  await inside('cp -a good /etc/inkmesh/cluster.yaml; systemctl start inkmesh@ws1');
  await ready('https://127.0.0.1');
});

it('a copy that root has put in place of the drawings works', async () => {
  // The steps of docs/operating/copies.md#copy-one-nodes-store.
  await inside(`systemctl stop inkmesh@ws1
    mkdir -p /backup && cp -rL /var/lib/inkmesh/ws1 /backup/
    mv /var/lib/inkmesh/ws1 /var/lib/inkmesh/ws1.before
    cp -r /backup/ws1 /var/lib/inkmesh/ws1
    ln -s /etc/shadow /var/lib/inkmesh/ws1.before/link
    echo OPTIONS=--restored >/run/inkmesh-ws1.env
    systemctl start inkmesh@ws1
    rm /run/inkmesh-ws1.env`);
  await ready('https://127.0.0.1');
  assert.equal(await strokes('https://127.0.0.1'), 1);
  assert.match(await inside('tr "\\0" " " </proc/$(systemctl show -P MainPID inkmesh@ws1)/cmdline'), /--restored/);
  assert.equal(await inside('stat -c %U /etc/shadow'), 'root', 'links are not followed');
});

it('an upgrade asks nothing, restarts the node, and keeps the drawings and the cluster file', async () => {
  const pid = await pidOf('ws1');
  const file = await inside('cat /etc/inkmesh/cluster.yaml');
  await inside('systemctl enable inkmesh@ws2');
  await machine.install('next.deb');
  await restarted('ws1', pid);
  await ready('https://127.0.0.1');
  assert.equal(await strokes('https://127.0.0.1'), 1);
  assert.equal(await inside('cat /etc/inkmesh/cluster.yaml'), file);
  assert.equal(await inside('systemctl is-active inkmesh@ws2 || true'), 'inactive', 'a stopped node stays stopped');
  await until('the restart has ended', async () => await inside('systemctl is-active inkmesh-restart@ws1 || true') === 'inactive');
});

it('after removal and installation the node has its drawings', async () => {
  await dpkg('-r inkmesh');
  assert.equal(await inside('pgrep -x inkmesh || true'), '');
  await dpkg('-i next.deb');
  await inside('systemctl start inkmesh@ws1');
  await ready('https://127.0.0.1');
  assert.equal(await strokes('https://127.0.0.1'), 1);
});

it('the folder of `inkmesh init` installs a node behind HAProxy, and its firewall survives nftables.service', async () => {
  const tables = () => inside('nft list tables | sort');
  await inside(`systemctl disable --now inkmesh@ws1 inkmesh@ws2; rm -r /etc/inkmesh/* /var/lib/inkmesh/*
    { echo '# Of another release.'; cat /usr/share/inkmesh/cluster.yaml; } >/etc/inkmesh/cluster.yaml; nft add table inet mine
    ip link add name lan type bridge; ip address add 10.0.0.7/24 dev lan; ip link set lan up
    inkmesh init draw.example.org 10.0.0.7
    ln -s /usr/bin linked; PATH=/srv/linked:$PATH sh draw.example.org/ws1/install; echo 10.0.0.7 draw.example.org >>/etc/hosts
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=draw.example.org -keyout own.key -out own.pem \
      -addext subjectAltName=DNS:draw.example.org 2>&1
    cat own.pem own.key >/etc/haproxy/draw.example.org.pem; echo '# dpkg does not know this' >>/etc/haproxy/haproxy.cfg; systemctl start haproxy
    mv procps-kill /bin/kill; sh draw.example.org/balancer/install; sh draw.example.org/balancer/install
    grep -q 'dpkg does not know' /etc/haproxy/haproxy.cfg.original
    SSL_CERT_FILE=own.pem no_proxy='*' inkmesh status https://draw.example.org --wait 55`);
  assert.deepEqual([await planned('ws1'), await planned('balancer')], ['', '']);
  const pid = await pidOf('ws1');
  await inside('sh draw.example.org/ws1/install; systemctl enable --now inkmesh@$(inkmesh check /etc/inkmesh/cluster.yaml --print-id)');
  assert.equal(await pidOf('ws1'), pid);
  assert.equal(await inside('systemctl is-enabled inkmesh@ws1 inkmesh-firewall'), 'enabled\nenabled');
  assert.equal(await tables(), 'table inet inkmesh\ntable inet mine');
  for (const verb of ['start', 'reload', 'restart', 'stop']) {
    await inside(`systemctl ${verb} nftables`);
    assert.match(await tables(), /^(table inet filter\n)?table inet inkmesh$/, verb);
  }
});

it('the folder adopts a backup that was set up by hand, and what a setting has installed goes with it', async () => {
  const timer = () => inside('systemctl is-enabled inkmesh-backup.timer || true');
  const cluster = 'draw.example.org/cluster.yaml';
  assert.equal(await timer(), 'enabled', 'a folder without backup_node leaves it alone');
  // That backup is of the earlier tests' cluster, and the package's removal has stopped the timer.
  await inside('rm -r /var/backups/inkmesh/latest; systemctl start inkmesh-backup.timer');
  assert.match(await planned('ws1', `printf 'backup_node: ws1\\nprometheus: [10.0.0.3]\\n' >>${cluster}`), /^! open the admin ports.* 10\.0\.0\.3$/m);
  await installPart('ws1');
  assert.match(await inside('nft list table inet inkmesh'), /dport 11081 ip saddr 10\.0\.0\.3 accept/);
  assert.match((await machine.attempt('sh draw.example.org/nightly-backup/install')).stderr, /restic\.password is a file that this folder has never had/);
  assert.match(await planned('nightly-backup', 'cp /var/backups/inkmesh/restic.password draw.example.org'), /^take over/);
  await installPart('nightly-backup');

  assert.match(await planned('ws1', `sed -i '/^backup_node/d; /^prometheus/d' ${cluster}`),
    /^close the admin ports[^]*^! stop the nightly backup/m);
  await installPart('ws1');
  assert.equal(await timer(), 'disabled');
  assert.doesNotMatch(await inside('nft list table inet inkmesh'), /10\.0\.0\.3/);
});

it("HAProxy's nodes and certificate change while a client stays connected", async () => {
  const url = 'https://draw.example.org';
  const token = await inside("inkmesh token --key /etc/inkmesh/token.secret --channel '*=read'");
  const client = machine.start(`curl -skN --noproxy '*' -H 'Authorization: Bearer ${token}' ${url}/channels/a/events`);
  await until('the client is connected', () => client.child.stdout !== '');
  const workers = () => inside('pgrep -u haproxy -x haproxy');
  const first = await workers();

  assert.match(await planned('balancer', `cp -a draw.example.org/cluster.yaml one.yaml; inkmesh init draw.example.org --nodes-per-server 2 >/dev/null
    openssl req -x509 -key own.key -days 2 -subj /CN=renewed -addext subjectAltName=DNS:draw.example.org | cat - own.key >draw.example.org/draw.example.org.pem`),
  /^replace the certificate$[^]*^add the server ws2 at 10\.0\.0\.7:8082, without a reload$/m);
  await installPart('balancer');
  assert.match(await inside('openssl s_client -connect 10.0.0.7:443 </dev/null 2>/dev/null | openssl x509 -noout -subject'), /renewed/);
  await until('a health check has found that ws2 does not run', async () => await machine.balancedNodes() === 'ws1', undefined, LOOK_EVERY_MS);
  assert.match(await planned('balancer', 'cp one.yaml draw.example.org/cluster.yaml'), /^remove the server ws2/m);
  await installPart('balancer');
  assert.equal(await workers(), first);
  assert.ok(client.child.running);
  await client.stop();

  const edited = await planned('balancer', "sed -i 's/retries 3/retries 4\\n    stats auth ann:hunter2/' draw.example.org/haproxy.cfg");
  assert.match(edited, /^ {2}remove: retries 3\n {2}add: retries 4\n {2}add: stats auth …\n! change the balancer's settings.*\nreload HAProxy, so all clients reconnect/m);
  await inside('rm /bin/kill; systemctl stop haproxy');
});

it('a purge leaves nothing but the backups', async () => {
  await dpkg('--purge inkmesh');
  await inside('kept=/var/backups/inkmesh; test -s $kept/restic.password; rm -r $kept');
  assert.equal(await inside('pgrep -x inkmesh || true'), '');
  assert.equal(await traces(), tracesBefore);
});

it('an upgrade from the last release, and the return to it, keep the drawings and the cluster file', async () => {
  const draw = async () => {
    await ready('http://127.0.0.1:8081');
    await inside(`echo '{"t":"pen"}' | inkmesh draw http://127.0.0.1:8081 drawing_test - -q`);
  };
  await dpkg('-i released.deb');
  await inside('echo "# mine" >>/etc/inkmesh/cluster.yaml; cp /etc/inkmesh/cluster.yaml before.yaml; systemctl start inkmesh@ws1');
  await draw();
  const pid = await pidOf('ws1');
  await dpkg('-i new.deb');
  await restarted('ws1', pid);
  await draw();
  assert.equal(await strokes('http://127.0.0.1:8081'), 2);

  // The steps of docs/operating/upgrades.md.
  const newer = await pidOf('ws1');
  await dpkg('-i released.deb');
  await restarted('ws1', newer);
  await inside('inkmesh status http://127.0.0.1:8081 --wait 55');
  assert.equal(await strokes('http://127.0.0.1:8081'), 2);
  assert.equal(await inside('systemctl show -P WatchdogUSec inkmesh@ws1'), '0', 'that release feeds no watchdog');
  assert.equal(await inside('cmp /etc/inkmesh/cluster.yaml before.yaml; ls /etc/inkmesh'), 'cluster.yaml');
  await dpkg('--purge inkmesh');
});

it('cmake --install makes the same service from /usr/local, and keeps the cluster file', async () => {
  const install = `DESTDIR=$PWD/installed cmake --install ${build} --prefix /usr/local >log`;
  await machine.sh(`${install}; echo "# mine" >>installed/etc/inkmesh/cluster.yaml; ${install}; grep -q mine installed/etc/inkmesh/cluster.yaml`);
  await inside(`cp -r installed/. /; systemd-sysusers; systemd-tmpfiles --create inkmesh.conf; systemctl daemon-reload
    systemctl start inkmesh@ws1; systemctl reload inkmesh@ws1`);
  await ready('http://127.0.0.1:8081');
  assert.match(await inside('ps -o user=,args= -p $(systemctl show -P MainPID inkmesh@ws1)'), /^inkmesh +\/usr\/local\/bin\/inkmesh /);
});
