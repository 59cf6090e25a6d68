// An argument is honoured, or refused before anything is sent. No message repeats a secret.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { inkmesh } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';

let folder, issuer, server, url, sign;
let connections = 0;

before(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-arguments-'));
  issuer = await Issuer.create(folder);
  sign = ['token', '--key', issuer.file, '--channel', 'a=read'];
  server = net.createServer((socket) => {
    ++connections;
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${server.address().port}`;
});

after(async () => {
  server?.close();
  await rm(folder, { recursive: true });
});

/** @param {RegExp} reason @param {string[]} words */
async function refuses(reason, ...words) {
  const { code, stdout, stderr } = await run(inkmesh, words);
  assert.deepEqual({ code, stdout, connections }, { code: 2, stdout: '', connections: 0 }, stderr);
  assert.match(stderr, reason);
}

it('a time in another unit or form is refused with the right one', async () => {
  for (const since of ['1798000000', '1798000000000', '1798000000000000000', '2026-12-30', '-1', '']) {
    await refuses(/--since: .*microseconds since 1970/, 'tail', url, 'drawing_a', '--since', since);
  }
  for (const wait of ['5m', '1.5', '2592001', '02592001']) await refuses(/seconds, from 0 to 2592000/, 'status', url, '--wait', wait);
  for (const ttl of ['3600', '500ms', '1M', '0s', '100001d']) await refuses(/from 1s to 100000d/, ...sign, '--ttl', ttl);
  for (const time of ['1798000000', '2026-12-30T10:00:00']) {
    await refuses(/--before: .*with its zone/, 'revoke', url, '--user', 'ann', '--before', time);
  }
});

it('a duration may have any unit up to its limit', async () => {
  for (const [ttl, seconds] of [['604800s', 604_800], ['525600m', 31_536_000], ['100000d', 8_640_000_000]]) {
    const { stdout } = await run(inkmesh, [...sign, '--ttl', ttl]);
    const { iat, exp } = JSON.parse(Buffer.from(stdout.split('.')[1], 'base64url').toString());
    assert.equal(exp - iat, seconds);
  }
});

it('an empty value does not turn a precaution or a filter off', async () => {
  for (const words of [
    ['delete', url, 'drawing_a', '--yes', '--export'],
    ['backup', '--check', folder, '--max-age'],
    ['list', url, '--connections', '--user'],
    ['list', url, '--connections', '--channel'],
    ['changes', url, '--cursor-file'],
  ]) await refuses(/the value is empty/, ...words, '');
});

it('inkmesh token makes no token that nodes refuse, and ignores no option', async () => {
  await refuses(/128 bytes/, ...sign, '--user', 'u'.repeat(129));
  await refuses(/8192 bytes/, ...sign, '--jti', 'j'.repeat(7000));
  await refuses(/a is there twice/, ...sign, 'a=write');
  await refuses(/excludes/, 'token', '--check', issuer.token({}), '--channel', 'a=write');
  assert.match((await run(inkmesh, [...sign, '--name', 'Ann'])).stderr, /only for a token with --user/);
});

it('a misplaced token, password or secret is not repeated', async () => {
  const token = issuer.token({});
  const signature = token.split('.')[2];
  for (const [secret, ...words] of [
    [signature, 'status', url, '--tokn', token],
    [signature, `--token=${token}`, 'status', url],
    [signature, 'tail', url, token],
    [signature, ...sign, '--ttl', token],
    ['sesame', 'status', url, url.replace('//', '//ann:sesame@')],
    [issuer.secret, 'token', '--key', issuer.secret, '--channel', 'a=read'],
  ]) {
    const { code, stderr } = await run(inkmesh, words);
    assert.notEqual(code, 0);
    assert.ok(!stderr.includes(secret), stderr);
  }
});
