// The cluster of a run, by the rules of Kubernetes' controllers: the StatefulSet, its Services, evictions and Jobs.
import assert from 'node:assert/strict';
import path from 'node:path';
import { sleep } from '../../e2e/support/process.mjs';
import { Random } from '../random.mjs';
import { World } from '../world.mjs';
import { Containers } from './containers.mjs';
import { selects } from './manifests.mjs';
import { Names } from './names.mjs';
import { checkAcknowledges, checkRemainingPods, noteReachablePods } from './pacing.mjs';
import { Pod } from './pod.mjs';
import { Service } from './service.mjs';

/** The server on which Jobs run. */
export const JOBS = 'jobs';
const RECONCILE_MS = 100;
/** Pods get the addresses of this range in turn. */
const ADDRESSES = { first: 20, count: 200 };

export class StatefulSet extends World {
  /** How often readiness has let a pod stop, by the state of the others. */
  turns = { linked: 0, apart: 0 };
  #restarts = 0;
  #created = 0;
  /** Pod -> the address that its name should have. */
  #published = new Map();

  /** `lagOf(pod, server)`: after how many ms that server finds the pod's next address. */
  constructor({ ids, manifests, seed, lagOf, ...parts }) {
    super({ ...parts, ids: [] });
    Object.assign(this, { ids, manifests, lagOf, random: new Random(seed) });
    this.hosts = ids.map((id) => new Pod(this, id));
    this.names = new Names(this.lab, this.journal);
    this.containers = new Containers({ ...this, folderOfClaim: (claim) => this.#folderOfClaim(claim) });
  }

  get spec() {
    return this.manifests.statefulSet.spec;
  }
  get #wanted() {
    return this.hosts.slice(0, this.spec.replicas);
  }
  get #revision() {
    return JSON.stringify([this.spec.template, this.#restarts]);
  }
  #selecting(kind, selectorOf) {
    return this.manifests.all(kind).filter(({ spec }) => selects(selectorOf(spec), this.spec.template.metadata.labels));
  }
  #folderOfClaim(claim) {
    const pod = this.hosts.find(({ id }) => claim === `${this.spec.volumeClaimTemplates[0].metadata.name}-${id}`);
    if (pod) return pod.disk;
    return path.join(this.lab.places.get(JOBS).disk, this.manifests.get('PersistentVolumeClaim', claim).metadata.name);
  }

  /** Starts the name server and the Service for clients, whose address the cluster file needs. */
  async listen() {
    const services = this.#selecting('Service', ({ selector }) => selector);
    this.headless = services.find(({ metadata }) => metadata.name === this.spec.serviceName);
    assert.equal(this.headless.spec.clusterIP, 'None');
    const { metadata, spec } = services.find((service) => service !== this.headless);
    const endpoints = () => this.hosts.filter((pod) => this.#isEndpoint(pod, spec));
    this.balancer = new Service({ address: this.lab.outside, ports: spec.ports, endpoints, random: this.random });
    await Promise.all([this.names.listen(), this.balancer.listen()]);
    this.names.set(metadata.name, this.lab.outside);
    this.entries = [this.balancer];
    this.urls.push(this.balancer.ws);
  }

  startController() {
    this.supervising = (async () => {
      for (; !this.stopping; await sleep(RECONCILE_MS)) await this.#reconcile();
    })();
  }
  async stop() {
    this.stopping = true;
    await this.supervising;
    await super.stop();
    this.names.close();
  }

  // ---- names ------------------------------------------------------------------------------------------------------

  nameOf(pod) {
    return `${pod.id}.${this.spec.serviceName}`;
  }
  #isEndpoint(pod, { publishNotReadyAddresses }) {
    return publishNotReadyAddresses ? pod.phase !== 'absent' : pod.isInService;
  }
  #publishNames() {
    for (const pod of this.hosts) {
      const address = this.#isEndpoint(pod, this.headless.spec) ? pod.address : undefined;
      if (address === this.#published.get(pod)) continue;
      this.#published.set(pod, address);
      this.names.set(this.nameOf(pod), address, (server) => this.lagOf(pod.id, server));
    }
  }

  // ---- the StatefulSet's controller -------------------------------------------------------------------------------

  #isAvailable(pod) {
    return pod.isInService && Date.now() >= pod.readySinceMs + (this.spec.minReadySeconds ?? 0) * 1000;
  }

  async #reconcile() {
    const mayGoOn = await this.#createPods();
    this.#publishNames();
    if (!mayGoOn) return;
    for (const pod of this.hosts.slice(this.spec.replicas)) if (pod.phase === 'running') void this.delete(pod);
    // From the highest ordinal down. With Parallel, an unready pod with a lower ordinal does not hold up the update.
    const next = this.#wanted.findLast((pod) => pod.revision !== this.#revision || !this.#isAvailable(pod));
    if (next?.phase === 'running' && next.revision !== this.#revision) void this.#deleteInTurn(next);
  }

  /** Returns false if it waits for a pod. */
  async #createPods() {
    for (const pod of this.#wanted) {
      if (pod.phase === 'absent') await this.#create(pod);
      if (this.spec.podManagementPolicy !== 'Parallel' && !this.#isAvailable(pod)) return false;
    }
    return true;
  }

  async #create(pod) {
    const { template, volumeClaimTemplates } = this.spec;
    const claims = volumeClaimTemplates.map(({ metadata: { name } }) => ({
      name,
      persistentVolumeClaim: { claimName: `${name}-${pod.id}` },
    }));
    const address = `${this.lab.subnet}.${ADDRESSES.first + (this.#created++ % ADDRESSES.count)}`;
    noteReachablePods(this, pod);
    await pod.create({ ...template.spec, volumes: [...template.spec.volumes, ...claims] }, this.#revision, address);
    if (!this.members.includes(pod)) this.members.push(pod);
  }

  /** A deletion that readiness has allowed: by an update or an eviction. */
  async #deleteInTurn(pod) {
    pod.phase = 'terminating';
    const areLinked = await checkRemainingPods(this, pod);
    await this.delete(pod, { beforeReplacement: () => areLinked && checkAcknowledges(this) });
  }

  // ---- kubectl ----------------------------------------------------------------------------------------------------

  async delete(pod, { signal, beforeReplacement } = {}) {
    this.journal.note('pod', { node: pod.id, state: 'deleted', signal });
    if (!this.#wanted.includes(pod)) this.unlist([pod]);
    await pod.terminate(signal);
    await beforeReplacement?.();
    pod.phase = 'absent';
  }

  rolloutRestart() {
    ++this.#restarts;
  }
  /** kubectl rollout status */
  get isRolledOut() {
    const isCurrent = (pod) => pod.isInService && pod.revision === this.#revision;
    return this.hosts.every((pod, i) => (i < this.spec.replicas ? isCurrent(pod) : pod.phase === 'absent'));
  }

  /** Returns whether the disruption budgets have allowed it. */
  evict(pod) {
    const unavailable = this.#wanted.filter((other) => other === pod || !other.isInService).length;
    const budgets = this.#selecting('PodDisruptionBudget', ({ selector }) => selector.matchLabels);
    if (pod.phase !== 'running' || !budgets.every(({ spec }) => unavailable <= spec.maxUnavailable)) return false;
    void this.#deleteInTurn(pod);
    return true;
  }

  /** Runs the pod of a Job once. Returns its process when it has ended. */
  async runJob({ template }) {
    const launch = await this.containers.prepare(JOBS, JOBS, template.spec);
    const child = launch({ logFile: path.join(this.lab.folder, 'jobs.log') });
    await child.exited;
    return child;
  }
}
