import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { json, openPage, personalTokenOf, prefixOf, tokenWith } from './support/fake_page.mjs';

mock.method(console, 'warn', () => {});

const BOARD = `${prefixOf('ann')}b`;
const CHANNEL = `drawing_${BOARD}`;
const linkWith = (right, more) => tokenWith({ jti: 'j', channels: { [CHANNEL]: right }, ...more });
const LINK = linkWith('write');
const namedToken = (ttl = 3_600) => linkWith('write', { sub: 'bob', exp: Date.now() / 1_000 + ttl });

/** Bob's page of Ann's board. */
async function open({ link = LINK, answer, session = { token: personalTokenOf('bob'), renewedAt: Date.now() } } = {}) {
  const page = openPage(`?board=${BOARD}&stay=1#token=${link}`);
  page.store(session);
  if (answer) page.answer = answer;
  const { Credential } = await page.load('credential.js');
  return { page, credential: new Credential('board', BOARD) };
}

test('a colleague connects with his name, and keeps only the link', async () => {
  const token = namedToken();
  const bodies = [];
  const answer = (_, { body }) => bodies.push(JSON.parse(body)) && json(201, { token });
  const { page, credential } = await open({ answer });
  assert.deepEqual([await credential.token(), credential.named.isNamed, bodies], [token, true, [{ link: LINK }]]);
  assert.deepEqual([credential.listed, await credential.strongest(), credential.claims.sub], [LINK, LINK, undefined]);
  assert.deepEqual([credential.storageUser, credential.guestStorageUser], [`${CHANNEL} bob`, `${CHANNEL} `]);

  const next = namedToken(7_200);
  page.answer = () => json(201, { token: next });
  assert.equal(await credential.token(), next);
  page.answer = () => Promise.reject(new TypeError('no network'));
  assert.equal(await credential.token(), next);
  page.store({ isSignedOut: true });
  assert.deepEqual([await credential.token(), credential.named.isNamed], [LINK, false]);
});

test('the link itself is used if there is no token with his name', async () => {
  const answers = {
    offline: undefined,
    refused: () => json(400, { code: 'bad_request' }),
    "a proxy's page": () => new Response('<html>'),
    'another user': () => json(201, { token: linkWith('write', { sub: 'eve' }) }),
    expired: () => json(201, { token: namedToken(-1) }),
  };
  for (const [what, answer] of Object.entries(answers)) {
    const { credential } = await open({ answer });
    assert.deepEqual([await credential.token(), credential.storageUser], [LINK, `${CHANNEL} bob`], what);
  }
});

test('after a reset, the last token is not offered again', async () => {
  const { page, credential } = await open({ answer: () => json(201, { token: namedToken() }) });
  assert.notEqual(await credential.token(), LINK);
  page.answer = () => json(403, { code: 'forbidden' });
  assert.equal(await credential.token(), LINK);
});

test('nothing is exchanged for a guest, or for a token that has a user', async () => {
  for (const options of [{ session: {} }, { link: linkWith('write', { sub: 'pupil' }) }]) {
    const { page, credential } = await open(options);
    assert.deepEqual([credential.token, page.requests], [options.link ?? LINK, []]);
  }
});
