// Secrets, tokens and certificates for tests.
import { createHmac, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster } from './cluster.mjs';
import { run } from './process.mjs';

const base64url = (value) => Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64url');

/** Signs tokens as a back end does, without any code of inkmesh. */
export class Issuer {
  static async create(folder, id = 'k1') {
    const issuer = new Issuer();
    issuer.id = id;
    issuer.file = path.join(folder, `${id}.secret`);
    issuer.secret = randomBytes(32).toString('hex');
    await writeFile(issuer.file, `${issuer.secret}\n`, { mode: 0o600 });
    return issuer;
  }

  /** The key as a line of auth.keys. */
  get yaml() {
    return `{id: ${this.id}, algorithm: HS256, secret_file: "${this.file}"}`;
  }

  /** `channels`: rights by channel; `ttl` in seconds, also negative. */
  token(channels, { sub = 'ann', ttl = 3600, ...claims } = {}) {
    const head = base64url({ alg: 'HS256', typ: 'JWT', kid: this.id });
    const now = Math.floor(Date.now() / 1000);
    const body = base64url({ aud: 'inkmesh', iat: now, exp: now + ttl, sub, channels, ...claims });
    const signature = createHmac('sha256', this.secret).update(`${head}.${body}`).digest('base64url');
    return `${head}.${body}.${signature}`;
  }
}

/** For `Cluster.start({ prepare })`: clients need a token, and `cluster.adminToken` has all rights. */
export async function requireTokens(cluster) {
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  cluster.issuer = issuer;
  cluster.adminToken = issuer.token({ '*': 'admin' });
}

/**
 * Starts two nodes that want tokens.
 *
 * @param {string} anonymous The rights of clients without one, as in cluster.yaml.
 * @returns {Promise<{cluster: Cluster, issuer: Issuer}>}
 */
export async function startWithTokens(anonymous, nodes = 2) {
  const cluster = await Cluster.create({ nodes });
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous };
  await cluster.writeConfig();
  try {
    for (const node of cluster.nodes) node.start();
    await Promise.all(cluster.nodes.map((node) => node.ready()));
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return { cluster, issuer };
}

/** A certificate for 127.0.0.1 and localhost, which signs itself. */
export async function makeCertificate(folder, name = 'tls') {
  const files = { certificate: path.join(folder, `${name}.pem`), key: path.join(folder, `${name}.key`) };
  const made = await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
    '-days', '2', '-subj', `/CN=${name}`, '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1',
    '-keyout', files.key, '-out', files.certificate]);
  if (made.code !== 0) throw new Error(made.stderr);
  return files;
}
