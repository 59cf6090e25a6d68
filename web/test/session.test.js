import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { HOME, json, openPage, personalTokenOf, prefixOf, tokenWith } from './support/fake_page.mjs';

mock.method(console, 'warn', () => {});

const REVOKED = { code: 'unauthorized', message: 'the token was revoked' };

/** Ann's page. Her token is due for renewal. `changes` lists whom watchPerson() has reported. */
async function signedIn(options) {
  const page = openPage('boards?stay=1');
  const token = personalTokenOf('ann', options);
  page.store({ token, renewedAt: 0 });
  const session = await page.load('session.js');
  const changes = [];
  session.watchPerson(() => changes.push(session.currentPerson()?.id));
  return { page, token, changes, ...session };
}

test('only a personal token names a person', async () => {
  const { token, personIn, isOwn, ownerOf } = await signedIn();
  const prefix = prefixOf('ann');
  const list = `boards:${prefix.slice(0, -1)}`;
  assert.deepEqual(personIn(token), { id: 'ann', name: 'ann', prefix, list, via: 'invitation', token });
  const rooms = { [`${prefix}*`]: 'admin' };
  const others = [{ sub: 'ann', rooms }, { inkmesh_sign_in: 'proxy', rooms }, { sub: 'a', inkmesh_sign_in: 'toString', rooms }, 7]; // prettier-ignore
  for (const other of [undefined, '', 'a.b.c', ...others.map(tokenWith)]) assert.equal(personIn(other), undefined);
  assert.deepEqual([isOwn({ name: `${prefix}x` }), isOwn({ name: `${prefixOf('bob')}x` })], [true, false]);
  assert.deepEqual([ownerOf(`${prefix}x`), ownerOf('demo')], [prefix, undefined]);
});

test('an invitation counts once a node has accepted it', async () => {
  const page = openPage('boards?stay=1');
  const { acceptInvitation, currentPerson, signOut, isSignedOut, watchPerson } = await page.load('session.js');
  watchPerson(() => assert.fail('the page has asked for these changes'));
  for (const [answer, code] of [
    [json(401, REVOKED), 'unauthorized'],
    [new Response('<html>'), 'unavailable'],
  ]) {
    page.answer = () => answer;
    await assert.rejects(acceptInvitation(personalTokenOf('ann')), { code });
    assert.equal(currentPerson(), undefined);
  }
  const token = personalTokenOf('ann');
  page.answer = () => json(200, { token });
  assert.equal((await acceptInvitation(personalTokenOf('ann'))).token, token);
  page.store({ token }); // another tab has renewed it
  signOut();
  assert.deepEqual([currentPerson(), isSignedOut()], [undefined, true]);
  assert.ok(![...localStorage.values()].join().includes(token));
});

test('a token is renewed when that is due or a node has refused it, once for all callers', async () => {
  const { page, token, changes, personalToken } = await signedIn();
  page.answer = () => json(200, { token: personalTokenOf('ann') });
  const [first, second] = await Promise.all([personalToken(), personalToken()]);
  assert.notEqual(first, token);
  assert.deepEqual([second, await personalToken(), page.requests], [first, first, [`${HOME}sign-in/renew`]]);
  assert.notEqual(await personalToken(true), first);
  assert.deepEqual(changes, []);
});

test('only a refusal ends a sign-in', async () => {
  const html = (status) => new Response('<html>', { status });
  const redirect = { type: 'opaqueredirect', status: 0, json: () => Promise.reject(new Error('no body')) };
  const harmless = [() => Promise.reject(new TypeError('no network')), ...[200, 404, 409, 429, 503].map((status) => () => html(status))]; // prettier-ignore
  for (const [via, refusals] of [
    ['invitation', [() => json(401, REVOKED)]],
    ['proxy', [() => html(401), () => html(403), () => redirect]],
  ]) {
    for (const answer of [...harmless, ...refusals]) {
      const { page, token, changes, personalToken, isSignedOut } = await signedIn({ via });
      page.answer = answer;
      const expected = refusals.includes(answer) ? [undefined, [undefined]] : [token, []];
      assert.deepEqual([await personalToken(), changes], expected, `${via}: ${answer}`);
      assert.equal(isSignedOut(), false);
    }
  }
});

test('a renewal that hangs delays no valid token, and does not undo "Sign out" in another tab', async () => {
  const { page, token, changes, personalToken } = await signedIn();
  let answer;
  page.answer = () => new Promise((resolve) => (answer = resolve));
  assert.equal(await personalToken(), token);
  const late = personalToken(true);
  page.store({ isSignedOut: true });
  answer(json(200, { token: personalTokenOf('ann') }));
  assert.deepEqual([await late, changes], [undefined, [undefined]]);
});

test('a page learns that the proxy names another user', async () => {
  const { page, changes, personalToken } = await signedIn({ via: 'proxy', ttl: -1 });
  page.answer = () => json(200, { token: personalTokenOf('bob', { via: 'proxy' }) });
  await personalToken();
  assert.deepEqual([page.requests, changes], [[`${HOME}sign-in`], ['bob']]);
});

test('with a full storage, a renewal and "Sign out" hold for the page, until another tab changes the person', async () => {
  const { page, personalToken, signOut, currentPerson } = await signedIn();
  const token = personalTokenOf('ann');
  localStorage.isFull = true;
  page.answer = () => json(200, { token });
  assert.deepEqual([await personalToken(), await personalToken(), page.requests.length], [token, token, 1]);
  signOut();
  assert.equal(currentPerson(), undefined);
  page.store({ token: personalTokenOf('bob') });
  assert.equal(currentPerson().id, 'bob');
});

test('signing in leads back to the page, once, and never to another site', async () => {
  const { openSignIn, takeReturnAddress } = await openPage('encrypted?board=b#key=k').load('session.js');
  openSignIn();
  assert.equal(location.href, `${HOME}sign-in`);
  assert.deepEqual([takeReturnAddress(), takeReturnAddress()], [`${HOME}encrypted?board=b#key=k`, undefined]);
  sessionStorage.setItem('inkmesh.return', 'https://elsewhere.test/');
  assert.equal(takeReturnAddress(), undefined);
});

test('access is unknown if the question is refused', async () => {
  const { page, askAccess } = await signedIn();
  page.answer = () => json(404, { code: 'not_found' });
  assert.equal(await askAccess({ room: 'a b' }), undefined);
  assert.deepEqual(page.requests, [`${HOME}access?room=a+b`]);
});

test('a personal token leaves the address, wherever it stands, and signs nobody in', async () => {
  const token = personalTokenOf('ann');
  for (const [given, left] of [
    [`text#token=${token}`, 'text'],
    [`?board=b#key=k&token=${token}`, '?board=b#key=k'],
    [`pad?board=b&token=${token}#token=link&token=${token}`, 'pad?board=b#token=link'],
    [`#sign-in=${token}`, ''],
    [`text#sign-in%3D${token}`, 'text'],
    [`text?room=a#${token}`, 'text?room=a'],
    [`text#token=<${token}>`, 'text'],
  ]) {
    const { Credential } = await openPage(given).load('credential.js');
    assert.deepEqual([location.href, localStorage.size], [HOME + left, 0]);
    assert.equal(await new Credential('text', `${prefixOf('ann')}x`).personal(), token);
    assert.equal(await new Credential('text', 'other').personal(), undefined);
  }
});

test('the start page takes an invitation out of its address, and keeps the rest', async () => {
  const token = personalTokenOf('ann');
  for (const [given, left, invitation] of [
    [`boards?door=1&stay=1#token=${token}`, 'boards?stay=1', token],
    [`boards#sign-in%3D${token}`, 'boards', token],
    [`boards?sign-in=${token}#token=link`, 'boards#token=link', token],
    ['boards#sign-in=cut', 'boards', 'cut'],
    ['boards#token=link', 'boards#token=link', undefined],
  ]) {
    const { readArrival } = await openPage(given).load('../start/arrival.js');
    assert.deepEqual([readArrival().invitation, location.href], [invitation, HOME + left]);
  }
});

test("an editor uses her token only for her own drawings, and never the next person's", async () => {
  const page = openPage();
  const token = personalTokenOf('ann');
  page.store({ token, renewedAt: Date.now() });
  const { Credential } = await page.load('credential.js');
  const [own, other] = ['ann', 'bob'].map((sub) => new Credential('board', `${prefixOf(sub)}x`));
  assert.deepEqual([await own.token(), own.listed, other.token], [token, undefined, undefined]);
  page.store({ token: personalTokenOf('bob'), renewedAt: Date.now() });
  assert.equal(await own.token(), undefined);
});
