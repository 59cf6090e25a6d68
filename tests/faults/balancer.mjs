// The balancers with their files of deploy/, changed only as the manual says: the certificate, the list of nodes, and where TLS ends.
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { Child } from '../e2e/support/process.mjs';

/** HAProxy has port 443. */
const NGINX_PORT = 8443;

const shipped = (name) => readFile(path.join(projectRoot, 'deploy', name), 'utf8');

export class Haproxy {
  constructor({ lab, access, settings }) {
    Object.assign(this, { lab, access, settings });
    this.http = `https://${lab.outside}`;
    this.ws = `wss://${lab.outside}/ws`;
    this.logFile = path.join(lab.folder, 'haproxy.log');
  }

  /** Starts or restarts it with these nodes. */
  async serve(hosts) {
    const [pem, file] = ['haproxy.pem', 'haproxy.cfg'].map((name) => path.join(this.lab.folder, name));
    const { certificate, key } = this.access.tls;
    await writeFile(pem, [await readFile(certificate), await readFile(key)]);
    let text = (await shipped('haproxy.cfg'))
      .replace('/etc/haproxy/draw.example.org.pem', pem)
      .replace(
        /(^ +server .*\n)+/gm,
        hosts.map(({ id, address, port }) => `    server ${id} ${address}:${port}\n`).join(''),
      );
    if (this.settings.tls)
      text = text.replace(/^ +disabled\n/gm, '').replace(/^(frontend clients|backend nodes)\n/gm, '$&    disabled\n');
    await writeFile(file, text);
    await this.stop();
    // Without a limit of connections, HAProxy allocates memory for every descriptor that it may open.
    this.child = new Child('haproxy', ['-db', '-n', '400', '-f', file], { logFile: this.logFile });
  }

  async stop() {
    await this.child?.stop();
  }
}

/** Its file cannot pass TLS on to the nodes. */
export class Nginx {
  constructor({ lab, access }) {
    Object.assign(this, { lab, access });
    this.http = `https://${lab.outside}:${NGINX_PORT}`;
  }

  /** Starts or restarts it with these nodes. */
  async serve(hosts) {
    const { folder } = this.lab;
    const { certificate, key } = this.access.tls;
    const file = path.join(folder, 'nginx.conf');
    const servers = (_, options) => hosts.map(({ address, port }) => `        server ${address}:${port}${options}\n`).join('');
    const text = (await shipped('nginx.conf'))
      .replace('listen 80;', 'listen 8080;')
      .replace('listen 443 ', `listen ${NGINX_PORT} `)
      .replace('/etc/nginx/draw.example.org.pem', certificate)
      .replace('/etc/nginx/draw.example.org.key', key)
      .replace('/run/nginx.pid', `${folder}/nginx.pid`)
      .replaceAll('/var/log/nginx/', `${folder}/nginx-`)
      .replace(/(?:^ +server 127\.0\.0\.1:\d+(.*)\n)+/gm, servers);
    await writeFile(file, text);
    await this.stop();
    this.child = new Child('nginx', ['-c', file, '-g', 'daemon off;'], { logFile: path.join(folder, 'nginx.log') });
  }

  async stop() {
    await this.child?.stop();
  }
}
