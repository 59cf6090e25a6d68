// HAProxy with deploy/haproxy.cfg, changed only as the manual says: the certificate, the list of nodes, and where TLS ends.
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { Child } from '../e2e/support/process.mjs';

export class Balancer {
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
    let text = (await readFile(path.join(projectRoot, 'deploy/haproxy.cfg'), 'utf8'))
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
