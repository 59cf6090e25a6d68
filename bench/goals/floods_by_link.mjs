// The same floods from the holder of an edit link, with the size limits of `inkmesh init`.
// It reads the same variables as floods.mjs.
import { makeLink, startWithSignIn } from '../../tests/e2e/support/sign_in.mjs';
import { measureFloods } from './support/floods.mjs';

const settings = { limits: { memory: '600MiB' }, size_limits: '[{channels: "*", size: 256MiB}]' };
// The normal clients are anonymous.
const options = { nodes: 3, anonymous: '{"*": write}', settings };
const cluster = await startWithSignIn(options);
try {
  /** @param {{channel: string} | {room: string}} target */
  const link = (target) => makeLink(cluster.nodes[0], cluster.adminToken, { ...target, right: 'write' });
  process.env.INKMESH_FLOOD_LINKS = JSON.stringify({ drawing: await link({ channel: 'heavy' }), room: await link({ room: 'heavy' }) });
  await measureFloods(cluster);
} finally {
  await cluster.stop();
}
