// The check of a run: when readiness lets Kubernetes stop a pod, the remaining ones can acknowledge strokes together.
import { eventually } from '../operator.mjs';

/**
 * Call before a pod starts. It cannot tell a peer whose new address it does not find from a dead one, so it only has to wait
 * for the others.
 */
export function noteReachablePods(world, pod) {
  const isFound = (other) => world.names.find(pod.id, world.nameOf(other)) === other.address;
  const reachable = world.hosts.filter((other) => other.phase === 'running' && other.listens && isFound(other));
  pod.reachable = new Set(reachable.map(({ child }) => child));
}

/**
 * Each two pods that stay ready must know each other's process. Unlike a peer's state, that does not change when a process
 * stalls. Returns whether that holds for all remaining pods, and they are enough for an acknowledgement.
 */
export async function checkRemainingPods(world, stopped) {
  const others = world.members.filter((pod) => pod !== stopped);
  const ready = others.filter((pod) => pod.isInService).map((pod) => ({ pod, child: pod.child }));
  const remains = ({ pod, child }) => pod.child === child && pod.phase === 'running';
  await Promise.all(
    ready.map((one) =>
      eventually(`${one.pod.id} gives its status`, async () => !remains(one) || (one.status = await one.pod.status())),
    ),
  );
  const remaining = ready.filter(remains);
  const knows = (one, other) => one.status.peers.some(({ epoch }) => epoch === other.status.epoch);
  const pairs = remaining.flatMap((one, i) => remaining.slice(0, i).map((other) => [one, other]));
  const apart = pairs.filter(([one, other]) => !knows(one, other) || !knows(other, one));
  for (const [one, other] of apart) {
    if (!one.pod.reachable.has(other.child) && !other.pod.reachable.has(one.child)) continue;
    world.checker.violation(
      `${stopped.id} is stopped while ${other.pod.id} and ${one.pod.id} are ready, but cannot acknowledge together`,
    );
  }
  const areLinked = apart.length === 0 && remaining.length === others.length && others.length >= world.settings.ack;
  world.journal.note('pod', { node: stopped.id, state: 'its turn', others_linked: areLinked });
  ++world.turns[areLinked ? 'linked' : 'apart'];
  return areLinked;
}

/** Call while the stopped pod's replacement is held back. */
export function checkAcknowledges(world) {
  const request = { method: 'POST', body: { client: 'pacing', op: world.checker.tick(), data: {} } };
  return eventually('the remaining pods acknowledge a stroke', async () => {
    if (world.stopping) return true;
    const pod = world.random.pick(world.members.filter(({ isInService }) => isInService));
    const { status, text } = await pod.call('/channels/pacing/strokes', request);
    if (status !== 200 && status !== 201) throw new Error(`${pod.id}: ${status} ${text}`);
    return true;
  }).catch((error) => world.checker.violation(error.message));
}
