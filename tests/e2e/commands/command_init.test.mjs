// inkmesh init: what it writes and refuses. operations/production.test.mjs installs its folders.
import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { inkmesh, projectRoot, temporaryFolder } from '../support/cluster.mjs';
import { Child, freePort, run } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const NAME = 'board.example.org';
const haproxy = process.env.HAPROXY_BIN ?? '/usr/sbin/haproxy';

async function workplace(test) {
  const cwd = await temporaryFolder();
  test.after(() => rm(cwd, { recursive: true }));
  const file = (name) => path.join(cwd, NAME, name);
  const attempt = (...words) => run(inkmesh, words, { cwd });
  const read = (name) => readFile(file(name), 'utf8');
  return {
    cwd, file, attempt, read,
    edit: async (name, change) => writeFile(file(name), change(await read(name))),
    async init(...words) {
      const { code, stdout, stderr } = await attempt('init', NAME, ...words);
      assert.equal(code, 0, stderr);
      return stdout + stderr;
    },
    async refused(words, message, expectedCode = 2) {
      const { code, stderr } = await attempt(...words);
      assert.equal(code, expectedCode, `${words}: ${stderr}`);
      assert.match(stderr, message);
    },
    /** The text of each file. */
    async files() {
      const texts = {};
      for (const name of await readdir(file(''), { recursive: true })) {
        const about = await stat(file(name));
        assert.equal(about.mode & 0o77, 0, `${name} is private`);
        if (about.isFile()) texts[name] = await read(name);
      }
      return texts;
    },
  };
}

const secretsOf = (files) => Object.entries(files).filter(([name]) => /\.(key|secret)$/.test(name));

it('a repeated command changes nothing, and a server has only its own key', async (test) => {
  const { init, files, file } = await workplace(test);
  await init('10.0.0.7', '10.0.0.8', '10.0.0.9');
  const first = await files();
  assert.deepEqual(Object.keys(first).filter((name) => name.endsWith('.key')).sort(), ['ws1/ws1.key', 'ws2/ws2.key', 'ws3/ws3.key']);
  assert.match(first['cluster.yaml'], /^trusted_proxies: \["10.0.0.7"\]/m);
  await init('10.0.0.9', '10.0.0.8', '10.0.0.7');
  assert.equal((await run(inkmesh, ['init', `${NAME}/`, '10.0.0.7'], { cwd: file('') })).code, 0);
  assert.deepEqual(await files(), first);
});

it('after a failure at any file, the command continues with the keys that it has made', async (test) => {
  const { init, files, file, read, refused } = await workplace(test);
  const servers = ['10.0.0.7', '10.0.0.8'];
  assert.match(await init(...servers), /with two servers, no stroke is acknowledged while either is down/);
  const names = Object.keys(await files()).sort();
  for (const name of names) {
    await rm(file(''), { recursive: true });
    await mkdir(file(`${name}.new/in_the_way`), { recursive: true, mode: 0o700 });
    await refused(['init', NAME, ...servers], /\.new/, 1);
    await rm(file(`${name}.new`), { recursive: true });
    const made = secretsOf(await files());
    await init(...servers);
    assert.deepEqual(Object.keys(await files()).sort(), names, name);
    for (const [secret, text] of made) assert.equal(await read(secret), text, `${secret} after a failure at ${name}`);
  }
});

it('adding a server keeps keys, edits and comments', async (test) => {
  const styles = {
    'as written': (text) => text,
    'comments': (text) => text.replace('nodes:\n', 'nodes:  # ours\n# first\n\n').replace('key_file', '    # rack 4\n\n# Keys\nkey_file'),
    'items at the margin': (text) => text.replace(/^nodes:\n(?: .*\n)+/m, (list) => list.replace(/^ {2}/gm, '')),
    'the list at the end': (text) => text.replace(/^(nodes:\n(?: .*\n)+)([^]*)/m, '$2$1').trimEnd(),
    'indented': (text) => text.replace(/^(?=.)/gm, '  '),
    'CR LF': (text) => text.replaceAll('\n', '\r\n'),
  };
  for (const [style, change] of Object.entries(styles)) {
    const { init, files, edit, read } = await workplace(test);
    await init('10.0.0.7');
    await edit('cluster.yaml', (text) => change(`${text}replicas: 3  # important\n`));
    await edit('haproxy.cfg', (text) => text.replace('10.0.0.7:8081', '10.0.0.7:8081 weight 5').replace('retries 3', 'retries 4'));
    const before = await files();
    assert.match(await init('10.0.0.8', '10.0.0.9'), /added ws2, ws3/, style);
    const after = await files();
    const added = /^ *- id: ws2\r?\n(.*\r?\n){11}/m;
    assert.equal(after['cluster.yaml'].replace(added, '').trimEnd(), before['cluster.yaml'].trimEnd(), style);
    assert.equal(after['ws1/cluster.yaml'], after['cluster.yaml']);
    assert.equal(after['balancer/haproxy.cfg'].replaceAll('    server ws2 10.0.0.8:8081\n    server ws3 10.0.0.9:8081\n', ''), before['haproxy.cfg']);
    assert.match(after['balancer/haproxy.cfg'], /weight 5\n +server ws2/);
    assert.match(after['ws1/firewall.nft'], /saddr 10.0.0.9 accept/);
    for (const [name, text] of secretsOf(before)) assert.equal(await read(name), text, name);
  }
});

it('single sign-on brings the secret of its proxy to the servers and the balancer', async (test) => {
  const { init, files, edit, file, refused } = await workplace(test);
  const holders = async () => {
    const all = await files();
    return Object.keys(all).filter((name) => all[name].includes(all['proxy.secret'].trim())).sort();
  };
  await init('10.0.0.7');
  assert.deepEqual(await holders(), ['proxy.secret']);

  // A folder of 1.0.0 with that manual's login.
  await rm(file('proxy.secret'));
  await edit('cluster.yaml', (text) => text.replace('{key: k1}', '{key: k1, user_header: X-Forwarded-Email}'));
  await edit('haproxy.cfg', (text) =>
    `${text.replace(/.*\{ path \/sign-in \}/, '    use_backend login if { path /sign-in }')}\nbackend login\n    server oauth2-proxy 127.0.0.1:4180\n`);
  assert.match(await init(), /X-Inkmesh-Proxy-Secret/);
  assert.deepEqual(await holders(), ['balancer/proxy.secret', 'proxy.secret', 'ws1/proxy.secret']);
  const first = await files();
  assert.match(first['balancer/haproxy.cfg'], /^backend login\n +http-request set-header X-Inkmesh-Proxy-Secret /m);
  for (const list of ['ws1/secrets', 'balancer/secrets']) assert.match(first[list], /^proxy\.secret$/m);
  await init();
  assert.deepEqual(await files(), first);

  await writeFile(file('proxy.secret'), `\uFEFF${first['proxy.secret'].trim()}\r\n`, 'utf16le');
  await init();
  assert.equal((await files())['balancer/proxy.secret'], first['balancer/proxy.secret']);

  await writeFile(file('proxy.secret'), 'short\n');
  await refused(['init', NAME], /proxy\.secret: expected one word of at least 32/);
});

it('a file in UTF-16 takes another server, and an empty secret is refused', async (test) => {
  const { init, read, file, refused } = await workplace(test);
  await init('10.0.0.7');
  await writeFile(file('cluster.yaml'), `\uFEFF${await read('cluster.yaml')}`, 'utf16le');
  assert.match(await init('10.0.0.8'), /added ws2/);
  await writeFile(file('token.secret'), '');
  await refused(['init', NAME], /token\.secret: a secret needs at least 32 bytes/);
});

it('a key is replaced only on request', async (test) => {
  const { init, read, file, refused, attempt } = await workplace(test);
  await init('10.0.0.7', '10.0.0.8');
  const [first, second] = (await read('cluster.yaml')).match(/ed25519:[^"]+/g);
  await rm(file('ws2/ws2.key'));
  await attempt('keygen', 'ws2', '--folder', file('ws2'));
  await refused(['init', NAME], /is not the key that the cluster file lists.*--new-key ws2/);
  await refused(['init', NAME, '--new-key', 'ws3'], /has no node ws3/);
  await init('--new-key', 'ws2');
  const text = await read('ws1/cluster.yaml');
  assert.deepEqual([text.includes(first), text.includes(second)], [true, false]);
});

it('an entry that needs a zone is left to the operator, with its key', async (test) => {
  const { init, edit, read, attempt } = await workplace(test);
  await init('10.0.0.7');
  await edit('cluster.yaml', (text) => text.replace('    admin', '    zone: a\n    admin'));
  const before = await read('cluster.yaml');
  const { code, stderr } = await attempt('init', NAME, '10.0.0.8');
  assert.equal(code, 2);
  assert.equal(await read('cluster.yaml'), before);
  const key = await read('ws2/ws2.key');
  await edit('cluster.yaml', (text) => text.replace('key_file', `${/^- id[^]*/m.exec(stderr)[0].trim()}\n  zone: b`.replace(/^/gm, '  ') + '\nkey_file'));
  await init('10.0.0.8');
  assert.equal(await read('ws2/ws2.key'), key);
  assert.match(await read('ws2/cluster.yaml'), /zone: b/);
});

it('the firewalls stay open to a removed server until its folder is deleted', async (test) => {
  const { init, edit, read, file } = await workplace(test);
  await init('10.0.0.7', '10.0.0.8');
  await edit('cluster.yaml', (text) => text.replace(/ {2}- id: ws2\n(.*\n){5}/, ''));
  assert.match(await init(), /ws2 is not in the cluster file/);
  assert.doesNotMatch(await read('ws2/cluster.yaml') + await read('haproxy.cfg'), /ws2/);
  assert.match(await read('ws1/firewall.nft'), /10.0.0.8/);
  await rm(file('ws2'), { recursive: true });
  await init();
  assert.doesNotMatch(await read('ws1/firewall.nft'), /10.0.0.8/);
});

it('the nodes of a server get their own ports and count as one machine, also while one of them leaves', async (test) => {
  const { init, edit, read, file, files, attempt, refused } = await workplace(test);
  assert.match(await init('10.0.0.7', '10.0.0.8', '--nodes-per-server', '2'), /4 nodes on 2 servers[^]*with two servers/);
  const first = await files();
  await init('10.0.0.8');
  assert.deepEqual(await files(), first);
  await refused(['init', NAME, '--nodes-per-server', '1'], /10\.0\.0\.7 has 2 nodes\. To remove a node/);
  assert.match(await init('10.0.0.9'), /added ws5, ws6/);
  assert.match(await read('haproxy.cfg'), /server ws6 10\.0\.0\.9:8082/);

  await edit('cluster.yaml', (text) => `${text.replace(/- id: ws[12]\n/g, '$&    machine: rack1\n')}prometheus: [10.0.0.3]\n`);
  await init('10.0.0.7', '--nodes-per-server', '3');
  assert.match((await attempt('check', file('cluster.yaml'))).stdout, /ws7 [^]*run on 3 machines/);
  assert.match(await read('ws1/firewall.nft'), /{ 11081, 11082, 11083 } ip saddr 10\.0\.0\.3 accept/);

  await edit('cluster.yaml', (text) => text.replace(/ {2}- id: ws4\n(.*\n){5}/, ''));
  await init();
  assert.match(await read('ws3/firewall.nft'), /11081, 11082 } drop/);
  assert.equal(await read('ws4/firewall.nft'), await read('ws3/firewall.nft'));
});

it("only the backup's server gets its secrets, and only the balancer a certificate that browsers accept", async (test) => {
  const { init, edit, files, file, cwd, refused } = await workplace(test);
  const holders = async (name) => Object.keys(await files()).filter((each) => each.endsWith(name)).sort();
  await init('10.0.0.7');
  await edit('cluster.yaml', (text) => text.replace('# backup_node', 'backup_node'));
  await writeFile(file('backup.env'), 'KEEP_DAYS=4w\n', { mode: 0o600 });
  await refused(['init', NAME], /backup\.env: KEEP_DAYS/);
  await edit('backup.env', () => 'KEEP_DAYS=7\n');
  assert.match(await init(), /sh nightly-backup\/install/);
  assert.deepEqual(await holders('restic.password'), ['nightly-backup/restic.password', 'restic.password']);
  await edit('cluster.yaml', (text) => text.replace('backup_node', '# backup_node'));
  await init();
  assert.deepEqual(await holders('backup.env'), ['backup.env']);

  const pemFor = async (name) => (await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=a',
    '-addext', `subjectAltName=DNS:${name}`, '-keyout', '-'], { cwd })).stdout.split(/(?=-----BEGIN CERT)/);
  const [[key, certificate], other] = await Promise.all([pemFor('*.example.org'), pemFor('example.org')]);
  const put = (text) => writeFile(file(`${NAME}.pem`), text, { mode: 0o600 });
  for (const [text, message] of [[certificate, /expected the private key/], [certificate + other[0], /is not the private key/],
    [other.join(''), /is not a certificate for board\.example\.org/], ['', /expected a certificate/]]) {
    await put(text);
    await refused(['init', NAME], message);
  }
  await put((certificate + key).replaceAll('\n', '\r\n'));
  await init();
  assert.deepEqual(await holders('.pem'), [`balancer/${NAME}.pem`, `${NAME}.pem`]);
  await rm(file(`${NAME}.pem`));
  await init();
  assert.deepEqual(await holders('.pem'), []);
});

it('a lost folder is made again from the files of a server, without new keys', async (test) => {
  const { init, files, file, refused } = await workplace(test);
  await init('10.0.0.7');
  const before = await files();
  await rm(file(''), { recursive: true });
  await mkdir(file(''));
  await writeFile(file('cluster.yaml'), before['cluster.yaml'], { mode: 0o600 });
  await refused(['init', NAME], /token.secret is missing. Copy/);
  for (const name of ['token.secret', 'proxy.secret']) await writeFile(file(name), before[name], { mode: 0o600 });
  await init();
  assert.deepEqual(secretsOf(await files()).sort(), secretsOf(before).filter(([name]) => !name.endsWith('.key')).sort());
});

it('HAProxy and nftables accept the files for IPv6, and the balancer has the shipped settings', async (test) => {
  const { init, read, edit, file, cwd } = await workplace(test);
  assert.match(await init('--balancer', 'fd00::2', '--balancer', 'fd00::3', 'FD00:0::7', '[fd00::8]'), /root@'\[fd00::7\]': && ssh -t root@fd00::7 /);
  const settings = (text) => text.replace(/^ *(server|bind) .*\n/gm, '');
  assert.equal(settings(await read('haproxy.cfg')), settings(await readFile(path.join(projectRoot, 'deploy/haproxy.cfg'), 'utf8')));

  const { certificate, key } = await makeCertificate(cwd);
  await writeFile(file('both.pem'), await readFile(certificate, 'utf8') + await readFile(key, 'utf8'));
  await edit('balancer/haproxy.cfg', (text) => text.replace(`/etc/haproxy/${NAME}.pem`, file('both.pem')));
  const balancer = await run(haproxy, ['-c', '-f', file('balancer/haproxy.cfg')]);
  assert.equal(balancer.code, 0, balancer.stderr);

  await edit('cluster.yaml', (text) => text.replace('trusted_proxies: [', 'trusted_proxies: [172.16.0.0/12, "fd00::/8", '));
  await init();
  assert.match(await read('ws1/firewall.nft'), /{ 8081 } ip6 saddr fd00::3 accept/);
  // Even a check needs the rights of a network's owner.
  const isolated = ['--map-root-user', '--net'];
  await test.test('nft', { skip: (await run('unshare', [...isolated, 'true'])).code !== 0 }, async () => {
    const firewall = await run('unshare', [...isolated, '/usr/sbin/nft', '-c', '-f', file('ws1/firewall.nft')]);
    assert.equal(firewall.code, 0, firewall.stderr);
  });
});

it('bad input is explained, and writes nothing', async (test) => {
  const { init, refused, cwd, files, edit } = await workplace(test);
  for (const [words, message] of [
    [['10.0.0.7', '10.0.0.8'], /expected the cluster's public DNS name first/],
    [['server1', 'server2'], /public DNS name/],
    [[`https://${NAME}`, '10.0.0.7'], /public DNS name/],
    [['../a.org', '10.0.0.7'], /public DNS name/],
    [[NAME], /give the addresses of its servers/],
    [[NAME, ''], /expected an IP address or a host name/],
    [[NAME, '10.0.0.7:8081'], /without a port/],
    [[NAME, '10.0.0.300'], /expected an IP address/],
    [[NAME, '10.0.0.0/24'], /expected an IP address/],
    [[NAME, '10.0.0.7,10.0.0.8'], /expected an IP address/],
    [[NAME, '10.0.0.7', '::ffff:10.0.0.7'], /10.0.0.7 is given twice/],
    [[NAME, '0.0.0.0'], /wildcard/],
    [[NAME, 'fe80::1'], /link-local/],
    [[NAME, 'localhost'], /resolves to a loopback address/],
    [[NAME, '10.0.0.7', 'fd00::8'], /addresses of one kind/],
    [[NAME, '10.0.0.7', '--balancer', '127.0.0.1'], /addresses of one kind/],
  ]) await refused(['init', ...words], message);
  assert.deepEqual(await readdir(cwd), []);

  await init('10.0.0.7');
  const before = await files();
  await refused(['init', NAME, 'fd00::8'], /addresses of one kind/);
  await refused(['init', NAME, '--balancer', '10.0.0.2'], /Add it to trusted_proxies/);
  assert.deepEqual(await files(), before);
  await edit('haproxy.cfg', (text) => text.replace(/^ +server .*\n/gm, ''));
  const edited = await files();
  await refused(['init', NAME, '10.0.0.8'], /has no server line/);
  assert.deepEqual(await files(), edited);
  await edit('cluster.yaml', (text) => `${text}replicsa: 2\n`);
  await refused(['init', NAME, '10.0.0.8'], /cluster.yaml:\d+: replicsa: unknown key/);
});

it('a node starts from its folder without --node, unless the address does not decide', async (test) => {
  const { init, edit, file, refused, attempt } = await workplace(test);
  await init('::1');
  const port = await freePort([0, 1, 2, 3]);
  await edit('ws1/cluster.yaml', (text) => text.replace(/\/etc\/inkmesh|\/var\/lib\/inkmesh/g, file('ws1'))
    .replace(/:(8081|9081|10081|11081)"/g, (_, old) => `:${port + ['8081', '9081', '10081', '11081'].indexOf(old)}"`));
  const node = new Child(inkmesh, ['node', '--config', file('ws1/cluster.yaml')]);
  const status = await attempt('status', `http://[::1]:${port + 3}`, '--wait', '50');
  await node.stop();
  assert.match(status.stdout, /^No problems[^]*ws1/, status.stderr + node.stderr);

  await refused(['node', '--config', path.join(projectRoot, 'cluster.yaml')], /has the addresses of ws1, ws2, ws3: choose one with --node/);
  await refused(['node', '--config', file('ws1/cluster.yaml'), '--node', ''], /the value is empty/);
  await edit('cluster.yaml', (text) => text.replaceAll('[::1]', '[2001:db8::7]'));
  await refused(['node', '--config', file('cluster.yaml')], /no node of .* has its mesh address on this machine/);
});
