// Strokes, letters and newcomers at a node under each flood of the tests, 30 s each.
// INKMESH_FLOOD_SECONDS sets another length, INKMESH_FLOODS=pings,churn chooses some kinds.
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { measureFloods } from './support/floods.mjs';

const cluster = await Cluster.start({ settings: { limits: { memory: '600MiB' } } });
try {
  await measureFloods(cluster);
} finally {
  await cluster.stop();
}
