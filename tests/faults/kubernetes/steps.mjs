// What happens to the StatefulSet: the procedures of docs/operating/kubernetes.md, and pods that die. Each gets the KubernetesRun.
import { sleep } from '../../e2e/support/process.mjs';

async function restart(run) {
  run.world.rolloutRestart();
  await run.rolledOut();
}

/** Kills a random pod that runs. `beforeReplacement(pod)` follows its end. */
async function kill(run, beforeReplacement) {
  const running = () => run.world.members.filter(({ phase }) => phase === 'running');
  await run.until('a pod runs', () => running().length > 0);
  const pod = run.random.pick(running());
  await run.world.delete(pod, { signal: 'SIGKILL', beforeReplacement: () => beforeReplacement?.(pod) });
}

const setReplicas = ({ manifests, world }, change) =>
  manifests.edit('inkmesh.yaml', /^ {2}replicas: \d+/m, `  replicas: ${world.spec.replicas + change}`);

async function removeLast(run) {
  const { manifests, world } = run;
  const { id } = world.hosts[world.spec.replicas - 1];
  await setReplicas(run, -1);
  await manifests.applyFile('inkmesh.yaml');
  await manifests.configure();
  await restart(run);
  await run.status();
  const [job] = manifests.apply((await manifests.read('retire.yaml')).replaceAll('POD', id));
  await run.job(job.spec, /is retired/);
}

export const STEPS = {
  restart,

  /** The run has started with the last release. */
  async upgrade(run) {
    await run.setImageTag('current');
    await run.manifests.applyFile('inkmesh.yaml');
    await run.rolledOut();
  },

  /** Each server in turn, as in an upgrade of Kubernetes. */
  async drain(run) {
    for (const pod of run.random.shuffled(run.world.members))
      await run.until(`the budget allows the eviction of ${pod.id}`, () => run.world.evict(pod));
    await run.rolledOut();
  },

  async kill(run) {
    await kill(run);
    await run.rolledOut();
  },

  async kill_in_restart(run) {
    run.world.rolloutRestart();
    await sleep(run.random.between(0, 2 * run.lagMs));
    await kill(run);
    await run.rolledOut();
  },

  async kill_all(run) {
    await Promise.all(run.world.members.map((pod) => run.world.delete(pod, { signal: 'SIGKILL' })));
    await run.rolledOut();
  },

  async lose_volume(run) {
    await run.status();
    await kill(run, (pod) => {
      run.checker.mayLoseUnacknowledged(pod.id);
      return pod.removeData();
    });
    await run.rolledOut();
    await run.status();
  },

  async add(run) {
    await setReplicas(run, +1);
    await run.manifests.configure();
    await restart(run);
    await run.manifests.applyFile('inkmesh.yaml');
    await run.rolledOut();
    await run.status();
  },

  async remove(run) {
    await run.status();
    await removeLast(run);
  },

  /** The new pod starts before the others know it, so the rollout waits for it. The manual's way out follows. */
  async add_too_early(run) {
    const { manifests, world } = run;
    const pod = world.hosts[world.spec.replicas];
    await setReplicas(run, +1);
    await manifests.configure();
    await manifests.applyFile('inkmesh.yaml');
    world.rolloutRestart();
    await run.until(`${pod.id} is refused`, async () => /keys: /.test((await pod.status()).reasons));
    await removeLast(run);
  },

  async backup(run) {
    await run.status();
    await run.manifests.applyFile('backup.yaml');
    await run.job(run.manifests.all('CronJob')[0].spec.jobTemplate.spec);
    const [job] = await run.manifests.applyFile('restore.yaml');
    await run.job(job.spec);
  },
};

/** All steps but the upgrade, in a random order. */
export function drawSteps(random) {
  const steps = random.shuffled(Object.keys(STEPS).filter((name) => name !== 'upgrade'));
  const [first, second] = ['add', 'remove'].map((name) => steps.indexOf(name)).sort((a, b) => a - b);
  return Object.assign(steps, { [first]: 'add', [second]: 'remove' });
}

/** What a run must notice. `without`: a line to delete from inkmesh.yaml. `finds`: the first broken promise. */
export const MISTAKES = {
  ordered: { without: /^ *podManagementPolicy: .*\n/m, finds: /the rollout ends.*inkmesh-1 is absent/ },
  ready_names: { without: /^ *publishNotReadyAddresses: .*\n/m, finds: /the rollout ends.*not reached yet/ },
  file_mode: { without: /^ *defaultMode: .*\n/m, finds: /can read this secret/ },
  no_group: { without: /^ *fsGroup: .*\n/m, finds: /may not read it|Permission denied/ },
};
