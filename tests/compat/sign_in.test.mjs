// The tokens, links and lists that people have from each release with sign-in keep working. The node's clock is set to ten minutes after they
// were made, because they expire.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readList } from '../../web/pages/start/list_file.js';
import { inkmesh, projectRoot } from '../e2e/support/cluster.mjs';
import { ask, refuses, takes } from '../e2e/support/revocations.mjs';
import { PROXY_PROOF, makeLink, post, prefixOf } from '../e2e/support/sign_in.mjs';
import { releasesWith, unpack } from './released.mjs';
import { createSignInCluster, syncDevice, turnBackClock } from './sign_in_scene.mjs';

const asJson = (value) => JSON.parse(JSON.stringify(value));

for (const release of releasesWith('sign_in.json')) {
  const seen = await release.json('sign_in.json');
  const { admin, channel, room, signedIn, links, ended } = seen;

  describe(`what people have from ${release.name}`, () => {
    let cluster;
    let node;
    let command;
    let invite;
    before(async () => {
      ({ cluster, command, invite } = await createSignInCluster());
      [node] = cluster.nodes;
      await unpack(path.join(release.folder, 'sign_in.tar.xz'), path.join(cluster.folder, 'data'));
      await turnBackClock(cluster, seen.at);
      node.start();
      await node.ready();
    });
    after(() => cluster?.stop());

    let ops = 0;
    /** The statuses of reading and drawing on her board, reading her text, and reading another board. */
    const statusesOf = async (token) =>
      [
        await ask(node, `/channels/${channel}/strokes`, token),
        await ask(node, `/channels/${channel}/strokes`, token, { client: 'page', op: ++ops, data: 1 }),
        await ask(node, `/documents/${room}`, token),
        await ask(node, '/channels/drawing_other/strokes', token),
      ].map(({ status }) => status);

    it('each token and link allows what it did, and no more', async () => {
      for (const [name, token] of Object.entries(signedIn)) assert.deepEqual(await statusesOf(token), [200, 201, 200, 403], name);
      assert.deepEqual(await statusesOf(links.edit), [200, 201, 403, 403]);
      assert.deepEqual(await statusesOf(links.view), [200, 403, 403, 403]);
      assert.deepEqual(await statusesOf(links.text), [403, 403, 200, 403]);
      assert.deepEqual(await statusesOf(admin), [200, 201, 200, 200]);
    });

    it('a link that was reset and a person who was revoked stay refused', async () => {
      for (const [name, token] of Object.entries(ended)) assert.equal(await takes(node, token), false, name);
    });

    it('her name leads to the same boards, by a renewal, a new invitation and the proxy', async () => {
      const tokens = [
        (await post(`${node.http}/sign-in/renew`, signedIn.invitation)).token,
        (await post(`${node.http}/sign-in/renew`, signedIn.device)).token,
        await invite(inkmesh, 'Ms Lee', '--yes'),
        (await post(`${node.http}/sign-in`, undefined, '', { ...PROXY_PROOF, 'x-user': 'Ms Lee' })).token,
      ];
      for (const token of tokens) assert.deepEqual([prefixOf(token), await takes(node, token)], [seen.prefix, true]);
    });

    it("today's page finds her list on the node, and loads her saved list", async () => {
      const token = await invite(inkmesh, 'Ms Lee', '--yes');
      assert.deepEqual(await syncDevice(path.join(projectRoot, 'web'), node, token, []), seen.list);
      assert.deepEqual(asJson(await readList(new Blob([seen.listFile.text]))), seen.listFile.entries);
    });

    it('a reset ends one of her old links, and revoking her ends all that she had', async () => {
      await makeLink(node, signedIn.device, { channel, right: 'write', reset: true });
      await refuses(node, links.edit);
      assert.deepEqual([await takes(node, links.view), await takes(node, links.text)], [true, true]);
      await command(inkmesh, 'revoke', node.http, '--user', 'Ms Lee', '--token', admin);
      for (const token of [...Object.values(signedIn), ...Object.values(links)]) await refuses(node, token);
    });
  });
}
