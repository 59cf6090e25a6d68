// The tokens and the certificate of a run, and HTTP calls with them.
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { Issuer } from '../e2e/support/tokens.mjs';
import { sh } from './lab.mjs';

export const TOKEN_TTL_S = 7_200;
const TOKEN_AGE_S = 600; // more than the fault `clock` sets a clock back
const ANSWER_MS = 15_000;
// Handshakes would take most of a run's CPU time. An idle connection closes soon, because a fault may have broken it.
const [HTTP, HTTPS] = [http, https].map(({ Agent }) => new Agent({ keepAlive: true, timeout: 2_000 }));

export class Access {
  /** The keys in the cluster file. Empty in a run without tokens. */
  issuers = [];
  /** The key that signs new tokens. */
  signer;

  static async create(lab, { tokens }) {
    const access = new Access();
    if (tokens) access.issuers.push(await Issuer.create(lab.folder));
    [access.signer] = access.issuers;
    access.tls = { certificate: path.join(lab.folder, 'tls.pem'), key: path.join(lab.folder, 'tls.key') };
    const names = [lab.outside, ...[...lab.places.values()].flatMap(({ addresses }) => addresses)].map(
      (address) => `IP:${address}`,
    );
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=faults'.split(' ');
    await sh('openssl', [
      ...request,
      '-addext',
      `subjectAltName=${names}`,
      '-keyout',
      access.tls.key,
      '-out',
      access.tls.certificate,
    ]);
    return access;
  }

  /** A token with this right on all drawings and documents. Undefined in a run without tokens. */
  token(right = 'admin', claims = {}) {
    const iat = Math.floor(Date.now() / 1000) - TOKEN_AGE_S;
    return this.signer?.token({ '*': right }, { rooms: { '*': right }, ttl: TOKEN_TTL_S, iat, ...claims });
  }

  /** For an administrator's commands. */
  environment() {
    return { INKMESH_TOKEN: this.token(), SSL_CERT_FILE: this.tls.certificate, no_proxy: '*' };
  }

  /** One request. `body`: bytes, or a value to send as JSON. Without an answer, `status` is 0 and `text` says why. */
  async call(url, { method = 'GET', body, token = this.token(), timeoutMs = ANSWER_MS } = {}) {
    const headers = token ? { authorization: `Bearer ${token}` } : {};
    const options = { method, headers, signal: AbortSignal.timeout(timeoutMs) };
    const isSecure = url.startsWith('https');
    try {
      const response = await new Promise((resolve, reject) => {
        const request = (isSecure ? https : http).request(url, { ...options, agent: isSecure ? HTTPS : HTTP }, resolve);
        request.on('error', reject).end(body instanceof Uint8Array ? body : JSON.stringify(body));
      });
      const bytes = await buffer(response);
      return { status: response.statusCode, headers: response.headers, bytes, text: bytes.toString() };
    } catch (error) {
      return { status: 0, text: error.message };
    }
  }
}
