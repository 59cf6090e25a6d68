// The production set-up has the cluster file, the node keys and the token secret that `inkmesh init` writes. tests/package runs its installers.
import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { run } from '../e2e/support/process.mjs';
import { PORTS, SETUPS, endOfFile } from './setup.mjs';

const NAME = 'draw.example.org';
const ENTRY = /^ {2}- id: (\w+)\n(?: {4}.*\n)+/gm;
const ADMIN_PORT = /(?<=admin: .*:)\d+/;
const KEY = /(?<=key: )".*"/;

/**
 * Installs the keys of all machines, also of those that join later. Returns the text of the cluster file. The release that the nodes
 * start with writes it, because an older node refuses the keys that a newer `init` adds.
 */
export async function runInit({ lab, hosts, access }) {
  const args = ['init', NAME, ...hosts.map(({ address }) => address), '--balancer', lab.outside];
  const { code, stderr } = await run(hosts[0].program, args, { cwd: lab.folder });
  if (code !== 0) throw new Error(`inkmesh ${args.join(' ')}: ${stderr}`);
  const folder = path.join(lab.folder, NAME);
  const text = await readFile(path.join(folder, 'cluster.yaml'), 'utf8');
  for (const [entry, id] of text.matchAll(ENTRY)) {
    await copyFile(path.join(folder, id, `${id}.key`), path.join(lab.folder, `${id}.key`));
    hosts.find((host) => host.id === id).publicKeys = [KEY.exec(entry)[0]];
  }
  await copyFile(path.join(folder, 'token.secret'), access.signer.file);
  access.signer.secret = (await readFile(access.signer.file, 'utf8')).trim();
  return text;
}

/** That file with the lab's folders and URL, and with the operator's changes of members, addresses and keys. */
export function editedInitFile({ initFile, members, lab, access, balancer, settings }) {
  const editEntry = (entry, id) => {
    const host = members.find((member) => member.id === id);
    return host ? entry.replace(/"[\d.]+:/g, `"${host.address}:`).replace(ADMIN_PORT, PORTS.admin).replace(KEY, `[${host.publicKeys.join(', ')}]`) : '';
  };
  const edited = initFile
    .replace(ENTRY, editEntry)
    .replace(/^ {4}- .*token\.secret.*\n/m, access.issuers.map(({ yaml }) => `    - ${yaml}\n`).join(''))
    .replace(/^ {2}sign_in:.*\n/m, '') // a back end signs all tokens here
    .replaceAll(`https://${NAME}`, balancer.http)
    .replace('/etc/inkmesh', lab.folder)
    .replace('/var/lib/inkmesh/{node}', `${lab.folder}/{node}/store`);
  if (/ \/(etc|var\/lib)\/inkmesh/.test(edited)) throw new Error(`the cluster file names a folder outside the lab:\n${edited}`);
  const replicas = settings.replicas === SETUPS.production.replicas ? '' : `replicas: ${settings.replicas}\n`;
  return `${edited}${endOfFile(settings)}${replicas}`;
}
