// The next morning, the operator follows the manual: the same file everywhere, then `retire` or `restore` for each folder that is left.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { PATIENCE_MS, until, within } from '../../support/process.mjs';
import { hasStore, readDrawing } from './folders.mjs';

const command = (site, ...args) => within(2 * PATIENCE_MS, site.launch(args).result, `inkmesh ${args.join(' ')} does not end`);

async function succeed(site, ...args) {
  const { code, output } = await command(site, ...args);
  assert.equal(code, 0, `inkmesh ${args.join(' ')}: ${output}`);
}

/** The store belongs to another cluster than those of the other members, because it was founded after a loss of disks, or before. */
async function setAside(site, node) {
  site.note(`move the store of ${node.id} aside`);
  await node.stop();
  const store = { folder: site.newFolder(`${node.id}_aside`), owner: node.id };
  await rename(node.dataFolder, store.folder);
  site.setAside.push(store);
}

/** Applies one remedy that the manual or the status names, and returns whether no member has a problem. */
async function mend(site, list) {
  await Promise.all(list.map((node) => site.start(node)));
  const statuses = await Promise.all(list.map((node) => node.status()));
  const problems = statuses.flatMap((status, i) => status.problems.map((text) => `${list[i].id}: ${text}`));
  const isSettled = ({ list_change: { stage }, peers }) => stage === 'none' && peers.length === list.length - 1;
  if (problems.length === 0 && statuses.every(isSettled)) return true;
  const [clusterId] = statuses.map((status) => status.cluster_id).filter(Boolean);
  for (const [i, { cluster_id: id, list_change: change, removed_by: removedBy }] of statuses.entries()) {
    const node = list[i];
    if (id && id !== clusterId) {
      await setAside(site, node);
    } else if (['left', 'dropped'].includes(change.stage) || list.some((member) => removedBy.includes(member.id))) {
      site.note(`restart ${node.id}, which has left`);
      await node.stop();
    } else if (change.missing.length > 0) {
      await command(site, 'give-up', node.http, ...change.missing, '--yes');
    }
  }
  throw new Error(problems.join('\n'));
}

async function changeTo(site, list) {
  site.note(`the file with ${list.map(({ id }) => id).join(' ')} goes everywhere`);
  for (const node of site.servers.filter((other) => list.includes(other) || existsSync(other.configFile))) await site.putFile(node, list);
  for (const node of site.running) site.reload(node);
  await until('the members have no problem', () => mend(site, list), undefined, 200);
  await succeed(site, 'status', list[0].http, '--wait', '55');
}

/** A store of an earlier cluster is kept, and the message names the restore. */
async function retire(site, node, url) {
  const { code, output } = await command(site, 'retire', '--config', node.configFile, '--node', node.id);
  if (code === 0) return;
  assert.match(output, /not from the cluster at .* run `inkmesh restore /);
  await succeed(site, 'restore', node.dataFolder, url, '--yes');
  await node.removeData();
}

async function requireAll(site, list, ...keepers) {
  const { ledger } = site;
  const errorsAt = async (node, channel) => {
    const drawing = await until(`${channel} is complete at ${node.id}`, () => readDrawing(node, channel, { complete: true }));
    return ledger.errorsOf(channel, drawing, ...keepers).map((text) => `${node.id}: ${text}`);
  };
  // A deletion takes time to reach all nodes.
  for (const { channel } of ledger.due(...keepers).filter(({ kind }) => kind === 'deletion')) {
    for (const node of list) await until(`${channel} is deleted at ${node.id}`, async () => (await readDrawing(node, channel)) === 'deleted');
  }
  const errors = await Promise.all(ledger.channels.map((channel, i) => errorsAt(list[i % list.length], channel)));
  assert.deepEqual(errors.flat(), []);
}

/**
 * `cancels`: all servers with a store first become members again. Otherwise the removed nodes are stopped, and given up if the change waits
 * for them.
 */
export async function takeWayOut(site, list, { cancels }) {
  const leftovers = () => site.servers.filter((node) => !list.includes(node) && hasStore(node.dataFolder));
  if (cancels) await changeTo(site, [...list, ...leftovers()]);
  else await Promise.all(leftovers().map((node) => node.child?.stop()));
  await changeTo(site, list);
  await site.ledger.stop();
  const [{ http: url }] = list;
  for (const node of leftovers()) await retire(site, node, url);
  for (const { folder } of site.setAside) await succeed(site, 'restore', folder, url, '--yes');
  await requireAll(site, list, 'stores');

  for (const archive of site.archives) {
    const { code, output } = await command(site, 'restore', archive.folder, url, '--yes');
    assert.ok(code === 0 || !archive.wasComplete || /has no drawings|complete before the disks were lost/.test(output), output);
  }
  await requireAll(site, list, 'stores', 'archives');
  site.requireNoCrash();
}
