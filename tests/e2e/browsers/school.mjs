// What the story and the lesson share: three nodes with sign-in behind the shipped nginx.conf, and numbered screenshots.
import path from 'node:path';
import { startNginx } from '../support/balancer.mjs';
import { freePort, sleep } from '../support/process.mjs';
import { startWithSignIn } from '../support/sign_in.mjs';
import { makeCertificate } from '../support/tokens.mjs';
import { screenshotFolder } from './steps.mjs';

const TRANSITION_MS = 200;

let pictures = 0;

/** Returns {address, cluster, nginx}. */
export async function startSchool() {
  const port = await freePort();
  const address = `http://127.0.0.1:${port}`;
  const cluster = await startWithSignIn({
    nodes: 3,
    settings: { trusted_proxies: '[127.0.0.1]' },
    prepare: async (created) => {
      const yaml = created.yaml.bind(created);
      created.yaml = (...values) => yaml(...values).replace(/client: (\S+)/g, `client: {listen: "$1", advertise: "${address}"}`);
      created.certificate = await makeCertificate(created.folder);
    },
  });
  try {
    // Browsers would refuse the certificate. They trust 127.0.0.1 as they trust HTTPS.
    const nginx = await startNginx(cluster, 'nginx.conf', (text) => text.replace('ssl_protocols', `listen 127.0.0.1:${port}; $&`));
    return { address, cluster, nginx };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

export async function picture(name, person) {
  await sleep(TRANSITION_MS);
  await person.screenshot(path.join(await screenshotFolder(), `${String(++pictures).padStart(2, '0')}-${name}.png`));
}

export const addressOf = (person) => person.run(() => location.href);
