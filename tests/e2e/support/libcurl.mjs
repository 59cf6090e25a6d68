// For tests of the program as an HTTP client, where releases of libcurl differ.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { run } from './process.mjs';

const libraries = process.env.INKMESH_TEST_LIBCURL;
assert.ok(!libraries || existsSync(path.join(libraries, 'libcurl.so.4')), 'INKMESH_TEST_LIBCURL must name a folder with libcurl.so.4');

/** The environment in which a program loads the libcurl of INKMESH_TEST_LIBCURL, or else the system's. */
export const WITH_LIBCURL = libraries ? { LD_LIBRARY_PATH: libraries } : {};

/**
 * A root authority, an intermediate one, and a certificate for 127.0.0.1 with its chain.
 * @param {string} folder
 */
export async function makeChain(folder) {
  /** @param {string} name @param {string[]} options */
  const make = async (name, ...options) => {
    const { code, stderr } = await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
      '-days', '2', '-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.pem`, ...options], { cwd: folder });
    assert.equal(code, 0, stderr);
    return path.join(folder, `${name}.pem`);
  };
  const root = await make('root');
  const intermediate = await make('intermediate', '-CA', root, '-CAkey', 'root.key');
  const certificate = await make('leaf', '-CA', intermediate, '-CAkey', 'intermediate.key', '-addext', 'subjectAltName=IP:127.0.0.1');
  await appendFile(certificate, await readFile(intermediate));
  return { root, intermediate, certificate, key: path.join(folder, 'leaf.key') };
}
