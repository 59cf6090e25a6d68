// Edits any key of the cluster file while somebody draws. Each edit of tests/cli/apply/setting_edits.json, and its undoing, either works
// without the loss of a stroke, or is refused before anything is touched.
//
// INKMESH_SEED chooses the edits, and INKMESH_EDITS says how many. INKMESH_KEYS is a pattern for their keys.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import { until } from '../e2e/support/process.mjs';
import { Cloud, NAME, publicAddress } from './cloud.mjs';
import { Drawer } from './drawer.mjs';

const [LAPTOP, BALANCER, ...SERVERS] = [1, 2, 7, 8, 9];
const { INKMESH_SEED: seed = '1', INKMESH_EDITS: count = '20', INKMESH_KEYS: keys = '' } = process.env;
const { settings, edits } = JSON.parse(await readFile(new URL('../cli/apply/setting_edits.json', import.meta.url), 'utf8'));
const rank = (edit) => createHash('sha256').update(seed + JSON.stringify(edit)).digest('hex');
const chosen = edits.filter((edit) => new RegExp(keys).test(edit.keys.join(' ')))
  .sort((a, b) => rank(a).localeCompare(rank(b))).slice(0, Number(count));

let cloud;
let drawer;
let original;

const save = (file) => cloud.asUser(LAPTOP, `echo ${Buffer.from(file).toString('base64')} | base64 -d >${NAME}/cluster.yaml`);
const apply = (options = '') => cloud.attemptAsUser(LAPTOP, `inkmesh apply ${NAME} ${options} 2>&1`);

function edited(file, pairs = [], node = undefined) {
  const replaced = (text) => pairs.reduce((result, [from, to]) => result.replaceAll(from, to), text);
  return file.replace(node ? new RegExp(`id: ${node}[^]*?- id:`) : /[^]+/, replaced);
}

/** `verdict`: works or asks; undefined if that does not matter. */
async function install(file, verdict = undefined) {
  await save(file);
  const first = await cloud.fingerprint(LAPTOP);
  if (verdict === 'asks') {
    assert.match((await apply()).stdout, /This needs your consent[^]*--yes answers/);
    assert.deepEqual(await cloud.fingerprint(LAPTOP), first);
  }
  const { code, stdout } = await apply(verdict === 'works' ? '' : '--yes');
  // The balancer, which stands in for a webhook's receiver, does not accept its calls.
  assert.ok(code === 0 || (code === 4 && file.includes('webhooks')), stdout);
  assert.doesNotMatch(stdout, /s3cr3t/);
  for (const [, node] of stdout.matchAll(/^Restarting (\w+)/gm)) assert.match(stdout, new RegExp(`${node}: restart`), 'the plan has each restart');
  await drawer.check();
}

before(async () => {
  cloud = await Cloud.boot([LAPTOP, BALANCER, ...SERVERS], BALANCER);
  await cloud.certify(BALANCER);
  const written = await cloud.asUser(LAPTOP, `inkmesh init ${NAME} ${SERVERS.map(publicAddress).join(' ')} --balancer ${publicAddress(BALANCER)} >/dev/null
    cd ${NAME}; umask 077
    openssl rand -hex 32 >k2.secret
    echo "whsec_$(openssl rand -base64 32)" >h1.secret
    openssl ecparam -genkey -name prime256v1 | openssl pkey -pubout >k3.pem
    cp /srv/ca.crt ca.pem || tail -n 11 /etc/ssl/certs/ca-certificates.crt >ca.pem
    cat cluster.yaml`);
  original = `${written.slice(written.indexOf('nodes:\n'), written.indexOf('key_file:'))}${settings.join('\n')}\n`;
  await save(original);
  await cloud.asUser(LAPTOP, `inkmesh apply ${NAME} --yes`);
  drawer = await Drawer.start(cloud, LAPTOP);
});
after(async () => {
  await drawer?.stop();
  await cloud?.stop();
});

it('keys are turned off and on, and all ports change, while the nodes are stopped', async () => {
  const { edit } = edits.find(({ keys: [key] }) => key === 'nodes[].key');
  for (const file of [edited(original, [...edit, [':10081"', ':10581"']]), original]) {
    for (const server of SERVERS) await cloud.on(server, "systemctl stop 'inkmesh@*'");
    await install(file);
  }
});

for (const edit of chosen) {
  it(`${edit.keys.join(', ')}: ${JSON.stringify(edit.edit.at(-1))} ${edit.node ?? ''}`, async () => {
    const given = edited(original, edit.given);
    if (edit.given) await install(given);
    const file = edited(given, edit.edit, edit.node);
    if (edit.undo) {
      await install(file, edit.machines_ask ? undefined : edit.plan);
      await install(given, edit.machines_ask ? undefined : edit.undo);
    } else {
      await save(file);
      const first = await cloud.fingerprint(LAPTOP);
      // The drawer keeps no connection, which a limit could cut off.
      const reader = cloud.machines.get(LAPTOP).start(`inkmesh tail https://${NAME} drawing_a`);
      await until('somebody reads', () => reader.child.stdout.includes('\n'));
      const { code, stdout } = await apply('--yes');
      await reader.stop();
      assert.ok([1, 2].includes(code) && stdout.includes(edit.machines_say ?? edit.says), stdout);
      assert.deepEqual(await cloud.fingerprint(LAPTOP), first);
    }
    if (edit.given) await install(original);
  });
}
