// What inkmesh-backup.service runs, with real restic, and what `inkmesh status` and `inkmesh backup --check` say about backups.
// The tests of the script build on each other.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, chown, copyFile, mkdir, readFile, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SHORT_RETRIES, destroyDisks, exits, startAll } from '../support/backups.mjs';
import { Cluster, inkmesh, projectRoot, temporaryFolder } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { filesWith } from '../support/store_files.mjs';
import { requireTokens } from '../support/tokens.mjs';

const SECRET = 'secret-3b9d';

async function startCluster(options) {
  const cluster = await Cluster.create({ timerScale: 10, prepare: requireTokens, ...options });
  await startAll(cluster);
  return cluster;
}

const asAdmin = (cluster, code, ...args) => exits(code, args, { INKMESH_TOKEN: cluster.adminToken });

/** The report of `inkmesh status`, once it has this verdict. */
function statusOf(cluster, verdict, ...options) {
  return until(`the verdict is ${verdict}`, async () => {
    const args = ['status', cluster.nodes[0].http, '--check', '--json', ...options];
    const report = JSON.parse((await run(inkmesh, args, { env: { INKMESH_TOKEN: cluster.adminToken } })).stdout);
    return report.verdict === verdict && report;
  }, undefined, 200);
}

async function call(cluster, method, target, body) {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' };
  const answer = await fetch(cluster.nodes[0].http + target, { method, headers, body });
  assert.ok(answer.ok, await answer.text());
}
const draw = (cluster, channel, data) =>
  call(cluster, 'POST', `/channels/${channel}/strokes`, JSON.stringify({ client: 'test', op: 1, data }));

describe('the nightly script', () => {
  let cluster;
  let folder;
  let latest;
  let env;

  async function succeeds(program, ...args) {
    const { code, stdout, stderr } = await run(program, args, { env });
    assert.equal(code, 0, stderr);
    return stdout;
  }
  const generations = async (tag = 'inkmesh') =>
    JSON.parse(await succeeds('restic', 'snapshots', '--no-lock', '--json', '--tag', tag)).map(({ id }) => id);

  /** `bin`: a folder with programs that replace the real ones. */
  async function nightly(expected, { bin, ...settings } = {}) {
    const PATH = [bin, path.dirname(inkmesh), process.env.PATH].filter(Boolean).join(':');
    const script = path.join(projectRoot, 'deploy/nightly-backup');
    const { code, stderr } = await run(script, [], { env: { ...env, ...settings, PATH }, timeoutMs: 180_000 });
    assert.equal(code, expected, stderr);
    return stderr;
  }

  async function replacing(program, script) {
    const bin = path.join(cluster.folder, `bin-${randomBytes(4).toString('hex')}`);
    await mkdir(bin);
    await writeFile(path.join(bin, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return bin;
  }
  /** A restic that dates its generations back. */
  const daysAgo = (days) => replacing('restic', `[ "$1" != backup ] || set -- "$@" --time "$(date -d '${days} days ago' '+%F %T')"
    exec /usr/bin/restic "$@"`);
  const failsWith = async (cause) => assert.match((await statusOf(cluster, 'problems')).problems.join(), cause);

  /** Reads every blob of the repository, whether or not a generation uses it. */
  async function repositoryHas(text) {
    for (const [, id] of (await succeeds('restic', 'list', '--no-lock', 'blobs')).matchAll(/^data (\w+)$/gm))
      if ((await succeeds('restic', 'cat', '--no-lock', 'blob', id)).includes(text)) return true;
    return false;
  }

  before(async () => {
    cluster = await startCluster({ nodes: 1 });
    folder = path.join(cluster.folder, 'backups');
    latest = path.join(folder, 'latest');
    env = {
      FOLDER: folder,
      CONFIG: cluster.configFile,
      RESTIC_REPOSITORY: path.join(folder, 'generations'),
      RESTIC_PASSWORD_FILE: path.join(folder, 'restic.password'),
      RESTIC_CACHE_DIR: path.join(folder, 'cache'),
      ...SHORT_RETRIES,
    };
    await draw(cluster, 'plan', SECRET);
    await draw(cluster, 'kept', 'text of kept');
  });
  after(() => cluster?.stop());

  it('needs only the cluster file, and can undo a delete 27 days later', async () => {
    await nightly(0, { bin: await daysAgo(29) });
    assert.equal((await cluster.nodes[0].status()).backup.warn_after_s, 36 * 3_600);
    assert.match((await statusOf(cluster, 'ok')).notes.join(), /stays on the disk of its own machine/);
    await call(cluster, 'DELETE', '/channels/plan');
    await nightly(0, { bin: await daysAgo(27) });
    assert.deepEqual(await filesWith(latest, [SECRET]), []);
    const old = path.join(cluster.folder, 'old');
    await succeeds('restic', 'restore', (await generations())[0], '--target', old);
    assert.ok((await exits(0, ['export', path.join(old, latest), 'plan'])).stdout.includes(SECRET));
  });

  it('removes deleted bytes after KEEP_DAYS even while backups fail, but keeps the newest generation and foreign snapshots', async () => {
    // restic would leave unused data that is less than 5 % of the repository, if it shares a large pack with data in use.
    const foreign = path.join(cluster.folder, 'foreign');
    await mkdir(foreign);
    await writeFile(path.join(foreign, 'large'), randomBytes(1_000_000));
    await writeFile(path.join(foreign, 'small'), SECRET);
    await succeeds('restic', 'backup', '--tag', 'inkmesh', '--host', 'former', '--time', '2020-01-01 03:00:00', foreign);
    await rm(path.join(foreign, 'small'));
    await succeeds('restic', 'backup', '--tag', 'other', '--time', '2020-01-01 03:00:00', foreign);
    const newest = (await generations()).at(-1);
    assert.ok(await repositoryHas(SECRET));

    await cluster.nodes[0].stop();
    assert.match(await nightly(1, { KEEP_DAYS: '26' }), /no generation is saved/);
    await startAll(cluster);
    assert.deepEqual(await generations(), [newest]);
    assert.equal((await generations('other')).length, 1);
    assert.equal(await repositoryHas(SECRET), false);
  });

  it('keeps the last generation from before a long pause', async () => {
    await succeeds('restic', 'backup', '--tag', 'inkmesh', '--time', '2020-01-01 03:00:00', latest);
    const [beforePause] = await generations();
    await nightly(0);
    assert.equal((await generations())[0], beforePause);
  });

  it('ends a step that hangs', async () => {
    const holder = new Child('flock', ['--no-fork', latest, 'sh', '-c', 'echo locked; exec sleep infinity']);
    await until('the folder is locked', () => holder.stdout.includes('locked'));
    const log = await nightly(1, { bin: await replacing('restic', 'exec sleep infinity'), TIME_LIMIT: '1s' }).finally(() => holder.stop());
    assert.match(log, /inkmesh backup has not ended within[^]*restic .* has not ended within/);
  });

  it('refuses wrong settings before it changes anything', async () => {
    for (const KEEP_DAYS of ['0', '4w', '-1']) assert.match(await nightly(2, { KEEP_DAYS }), /KEEP_DAYS/);
    await nightly(2, { FOLDER: path.join(cluster.folder, 'not_mounted/backups') });
  });

  it('asks for the old password on a new server', async () => {
    assert.match(await nightly(1, { RESTIC_PASSWORD_FILE: path.join(cluster.folder, 'new.password') }), /copy the password .* to .*new\.password/);
  });

  it('counts a backup only once it is saved, and the status has the cause of a failure', async () => {
    const age = async () => (await cluster.nodes[0].get('/metrics')).text.match(/^inkmesh_backup_time_seconds .*/m)[0];
    const saved = await age();
    await nightly(1, { bin: await replacing('restic', '[ "$1" != backup ] && exec /usr/bin/restic "$@"') });
    assert.equal(await age(), saved);
    await failsWith(/restic could not save/);
    assert.match((await cluster.nodes[0].get('/metrics')).text, /^inkmesh_backup_nightly_time_seconds \d{10}$[^]*^inkmesh_backup_nightly_failed 1$/m);
  });

  it('creates no second repository while the share is not mounted', async () => {
    const [share, away] = ['share', 'away'].map((name) => path.join(cluster.folder, name));
    const RESTIC_REPOSITORY_FILE = path.join(cluster.folder, 'repository.txt');
    await writeFile(RESTIC_REPOSITORY_FILE, `${share}/inkmesh\n`);
    const onShare = { RESTIC_REPOSITORY: '', RESTIC_REPOSITORY_FILE };
    await nightly(0, onShare);
    await rename(share, away);
    await mkdir(share);
    await nightly(1, onShare);
    assert.deepEqual(await readdir(share), []);
    await failsWith(/repository is missing/);

    // Somebody has created a repository below the mount point.
    await succeeds('restic', 'init', '--repo', `${share}/inkmesh`);
    assert.match(await nightly(1, onShare), /not the repository that has the earlier generations/);
    await failsWith(/another repository/);
    await rm(share, { recursive: true });
    await rename(away, share);
  });

  it("takes the operator's password once it is a key of the repository, and any machine can then check it", async () => {
    const elsewhere = { ...env, FOLDER: path.join(cluster.folder, 'elsewhere'), RESTIC_PASSWORD_FILE: '', RESTIC_PASSWORD: 'kept elsewhere' };
    assert.match((await exits(4, ['backup', '--check-generation'], elsewhere)).stderr, /CANNOT BE READ.*password/);
    const kept = (await generations()).length;
    // The operator has moved the folder to a larger disk.
    await rename(latest, `${latest}.moved`);
    await symlink(`${latest}.moved`, latest);
    const passwordFile = path.join(cluster.folder, 'own.password');
    await writeFile(passwordFile, 'kept elsewhere');
    await succeeds('restic', 'key', 'add', '--new-password-file', passwordFile);
    await nightly(0, { RESTIC_PASSWORD_FILE: '', RESTIC_PASSWORD: 'kept elsewhere' });
    assert.equal((await generations()).length, kept + 1);
    assert.match(await nightly(1, { RESTIC_PASSWORD_FILE: '', RESTIC_PASSWORD: 'mistyped' }), /does not open the repository/);
    await rm(latest);
    await rename(`${latest}.moved`, latest);
    const byCommand = { ...elsewhere, RESTIC_PASSWORD: '', RESTIC_PASSWORD_COMMAND: 'echo kept elsewhere' };
    assert.match((await exits(0, ['backup', '--check-generation', '--max-age', '1h'], byCommand)).stdout, /checksums +all correct/);
  });

  it('names the backup if a command is given a folder beside or above it', async () => {
    const restore = async (folder) => (await exits(2, ['restore', folder, cluster.nodes[0].http, '--config', cluster.configFile])).stderr;
    assert.ok((await restore(path.dirname(latest))).includes(`Did you mean ${latest}?`));
    assert.ok((await restore(path.join(cluster.folder, 'old'))).includes(`Did you mean ${path.join(cluster.folder, 'old', latest)}?`));
    assert.match(await restore(path.join(path.dirname(latest), 'generations')), /repository of restic/);
  });

  it('after the loss of all disks keeps the backup, makes the status fail, and continues as the manual says', async () => {
    const bytes = await readFile(path.join(latest, 'data.mdb'));
    await destroyDisks(cluster.nodes);
    await startAll(cluster);
    assert.match(await nightly(2), /inkmesh restore[^]*move this one aside/);
    assert.ok(bytes.equals(await readFile(path.join(latest, 'data.mdb'))));
    await failsWith(/Backups have stopped. No backup of this cluster/);

    // A new machine takes the newest generation, and does not put the empty cluster in its place.
    const saved = await generations();
    const FOLDER = path.join(cluster.folder, 'new_machine');
    assert.match(await nightly(2, { FOLDER }), /inkmesh restore/);
    assert.deepEqual(await generations(), saved);
    assert.match((await exits(0, ['export', path.join(FOLDER, 'latest'), 'kept'])).stdout, /text of kept/);

    await exits(0, ['restore', latest, cluster.nodes[0].http, '--config', cluster.configFile]);
    await rename(latest, `${latest}.old`);
    await nightly(0);
    await statusOf(cluster, 'ok');
    assert.match((await exits(0, ['export', latest, 'kept'])).stdout, /text of kept/);
  });
});

describe('the command', () => {
  let cluster;
  let folder;
  const backUp = (...options) => exits(0, ['backup', '--config', cluster.configFile, folder, ...options]);
  const ofBackups = (texts) => texts.filter((text) => /backup/i.test(text));

  before(async () => {
    cluster = await startCluster();
    folder = path.join(cluster.folder, 'backup');
  });
  after(() => cluster?.stop());

  it('refuses a URL without a folder, and a wrong age', async () => {
    await exits(2, ['backup', '--config', cluster.configFile, cluster.nodes[0].http]);
    await exits(2, ['backup', folder]);
    await exits(2, ['backup', '--config', cluster.configFile, folder, '--warn-after', 'soon']);
    assert.ok(!existsSync(folder));
  });

  it('uses the next node of the file, and a single backup is only a note, also for a node that has missed it', async () => {
    assert.deepEqual(ofBackups((await statusOf(cluster, 'ok')).notes), []);
    await cluster.nodes[0].stop();
    await backUp();
    await startAll(cluster);
    assert.deepEqual((await cluster.nodes[0].status()).backup, { warn_after_s: 0 });
    assert.match(ofBackups((await statusOf(cluster, 'ok')).notes).join(), /^The last complete backup began \d+ minutes? ago\.$/);
  });

  it('tells every node, which remembers after a restart that backups have stopped', async () => {
    await backUp('--warn-after', '1s');
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    for (const node of cluster.nodes) {
      const metrics = (await node.get('/metrics')).text;
      assert.match(metrics, /^inkmesh_backup_warn_after_seconds 1$/m);
      assert.match(metrics, /^inkmesh_backup_time_seconds \d{10}$/m);
    }
    await until('the status warns', async () => /^Backups have stopped/.test((await statusOf(cluster, 'problems')).problems[0]));
    await statusOf(cluster, 'ok', '--one');
    const emptied = cluster.nodes[0];
    await emptied.stop();
    await emptied.removeData();
    emptied.start();
    await cluster.ready();
    await until('a node with a new disk learns it from a peer', async () => (await emptied.status()).backup.warn_after_s === 1);
    await backUp();
    assert.equal((await cluster.nodes[1].status()).backup.warn_after_s, 1, 'a run by hand does not end the warnings');
    await exits(2, ['backup', '--config', cluster.configFile, path.join(folder, 'mis', 'typed'), '--warn-after', 'never']);
    assert.equal((await cluster.nodes[1].status()).backup.warn_after_s, 1, 'nor does a refused one');
    await backUp('--warn-after', 'never');
    await statusOf(cluster, 'ok');
  });

  it('with --check --max-age, reports a run that hangs, and one that never ends', async (test) => {
    const holder = new Child('flock', ['--no-fork', folder, 'sh', '-c', 'echo locked; exec sleep infinity']);
    test.after(() => holder.stop());
    await until('the folder is locked', () => holder.stdout.includes('locked'));
    assert.match((await exits(4, ['backup', '--check', folder, '--max-age', '26h'], SHORT_RETRIES)).stderr, /hangs/);
    assert.match((await exits(4, ['backup', '--check', folder, '--max-age', '1s'])).stderr, /longer than --max-age/);
    const check = new Child(inkmesh, ['backup', '--check', folder, '--max-age', '26h']);
    await until('the check waits', () => check.stderr.includes('waiting'));
    await holder.stop();
    assert.equal((await check.exited).code, 0, check.stderr);
  });

  it("names the remedy for a volume's mount point that belongs to root", { skip: process.getuid() !== 0 }, async (test) => {
    const root = await temporaryFolder();
    test.after(() => rm(root, { recursive: true }));
    const [program, volume] = ['inkmesh', 'volume'].map((name) => path.join(root, name));
    await copyFile(inkmesh, program);
    await mkdir(volume);
    await Promise.all([root, volume].map((open) => chmod(open, 0o755)));
    const asUser = async (expected, target) => {
      const args = ['--reuid=10001', '--regid=10001', '--clear-groups', program, 'backup', cluster.nodes[0].http, target];
      const { code, stderr } = await run('setpriv', args, { env: { INKMESH_TOKEN: cluster.adminToken } });
      assert.equal(code, expected, stderr);
      return stderr;
    };
    assert.match(await asUser(2, volume), /chown 10001 /);
    assert.match(await asUser(2, `${volume}/inkmesh`), /install -d -o 10001 /);
    await chmod(volume, 0o777);
    assert.match(await asUser(2, volume), /Name a folder inside it/);
    await asUser(0, `${volume}/inkmesh`);
    await rm(`${volume}/inkmesh`, { recursive: true });
    await chown(volume, 10_001, 10_001);
    await asUser(0, volume);
  });

  it('reaches the other nodes through the node that it calls', async () => {
    const [called, other] = cluster.nodes;
    await called.stop();
    await startAll(cluster);
    const { stderr } = await asAdmin(cluster, 0, 'backup', called.http, folder, '--warn-after', '2h');
    assert.doesNotMatch(stderr, /may not know/);
    for (const node of [called, other]) assert.equal((await node.status()).backup.warn_after_s, 7_200, node.id);
    assert.equal(ofBackups((await statusOf(cluster, 'ok')).notes).length, 1);
  });
});
