// Clusters with `auth.sign_in`, invitations and links.
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, inkmesh } from './cluster.mjs';
import { PATIENCE_MS, run } from './process.mjs';
import { requireTokens } from './tokens.mjs';

/** The header with which a sign-on proxy proves itself. */
export const PROXY_PROOF = { 'x-inkmesh-proxy-secret': 'a7'.repeat(32) };

/** Puts that secret beside the keys in `folder`. */
export const writeProxySecret = (folder) => writeFile(path.join(folder, 'proxy.secret'), `${Object.values(PROXY_PROOF)}\n`, { mode: 0o600 });

/**
 * Starts nodes that sign people in. `cluster.issuer` signs other tokens, and `cluster.adminToken` has all rights.
 *
 * `userHeader`: also trust this header beside PROXY_PROOF. `anonymous`: as in cluster.yaml. `prepare` runs before the nodes start.
 */
export function startWithSignIn({ nodes = 1, userHeader, anonymous, prepare, ...options } = {}) {
  return Cluster.start({
    nodes,
    ...options,
    prepare: async (cluster) => {
      await requireTokens(cluster);
      cluster.settings.auth.sign_in = `{key: k1${userHeader ? `, user_header: ${userHeader}` : ''}}`;
      if (anonymous) cluster.settings.auth.anonymous = anonymous;
      if (userHeader) await writeProxySecret(cluster.folder);
      await prepare?.(cluster);
    },
  });
}

export const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));

/** The beginning of the names of a person's boards. */
export const prefixOf = (token) => Object.keys(claimsOf(token).rooms)[0].slice(0, -1);

/** Runs `inkmesh invite`. Returns {link, token, prefix}. */
export async function invite(cluster, name) {
  const { code, stdout, stderr } = await run(inkmesh, ['invite', name, '--yes', '--config', cluster.configFile]);
  if (code !== 0) throw new Error(stderr);
  const link = stdout.trim();
  const token = link.split('#sign-in=')[1];
  return { link, token, prefix: prefixOf(token) };
}

/** A POST with a JSON body. Returns {status, headers, ...the answer's fields}. */
export async function post(address, token, body, headers = {}) {
  const answer = await fetch(address, {
    method: 'POST',
    headers: { connection: 'close', ...(token && { authorization: `Bearer ${token}` }), ...headers },
    body: typeof body === 'string' ? body : JSON.stringify(body),
    signal: AbortSignal.timeout(PATIENCE_MS),
  });
  return { ...(await answer.json()), status: answer.status, headers: answer.headers };
}

/** The token of a link. `asked`: the body of POST /links. */
export async function makeLink(node, token, asked) {
  const answer = await post(`${node.http}/links`, token, asked);
  if (answer.status !== 201) throw new Error(`POST /links: ${answer.status} ${answer.message}`);
  return answer.token;
}

/** Runs `inkmesh revoke --user`, and returns what it has printed. */
export async function revokePerson(cluster, name, node = cluster.nodes[0]) {
  const result = await run(inkmesh, ['revoke', node.http, '--user', name, '--token', cluster.adminToken]);
  if (result.code !== 0) throw new Error(result.stderr);
  return result;
}
