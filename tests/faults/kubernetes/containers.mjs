// Runs the container of a pod's spec: in the files of the image, with its volumes, user, environment and arguments.
import assert from 'node:assert/strict';
import { chmod, chown, mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { latest } from '../../compat/released.mjs';
import { inkmesh, projectRoot } from '../../e2e/support/cluster.mjs';
import { Child, run } from '../../e2e/support/process.mjs';

const ENTRYPOINT = '/usr/bin/inkmesh';
/** The tag that stands for the last release. Any other one is the program under test. */
export const RELEASED_TAG = 'released';

/** Builds the files of deploy/Containerfile. Returns their root. */
async function buildImage(folder, tag) {
  const program = tag === RELEASED_TAG ? latest.program : inkmesh;
  const { code, stderr } = await run(path.join(projectRoot, 'deploy/container-files'), [program, folder]);
  assert.equal(code, 0, stderr);
  const root = path.join(folder, 'root');
  await writeFile(path.join(root, 'etc/resolv.conf'), '');
  return root;
}

export class Containers {
  #images = new Map();

  /** `folderOfClaim(name)`: where a persistent volume is. */
  constructor({ lab, manifests, names, folderOfClaim }) {
    Object.assign(this, { lab, manifests, names, folderOfClaim });
  }

  #image(name) {
    const tag = name.endsWith(`:${RELEASED_TAG}`) ? RELEASED_TAG : undefined;
    const folder = path.join(this.lab.folder, tag ? `${tag}-image` : 'image');
    if (!this.#images.has(folder)) this.#images.set(folder, buildImage(folder, tag));
    return this.#images.get(folder);
  }

  /** [path, bytes] for each file that a source of a projected volume gives. */
  #filesOf({ configMap, secret }) {
    const { name, items } = configMap ?? secret;
    const { data } = this.manifests.get(configMap ? 'ConfigMap' : 'Secret', name);
    const wanted = items ?? Object.keys(data).map((key) => ({ key, path: key }));
    return wanted.map((item) => [item.path, Buffer.from(data[item.key], configMap ? 'utf8' : 'base64')]);
  }

  /** Returns the volume's folder. It belongs to root, and only `fsGroup` gives it to another group. */
  async #prepareVolume({ name, projected, persistentVolumeClaim, emptyDir }, fsGroup, podFolder) {
    assert.ok(projected ?? persistentVolumeClaim ?? emptyDir, `the kind of the volume ${name} is not imitated`);
    const folder = persistentVolumeClaim
      ? this.folderOfClaim(persistentVolumeClaim.claimName)
      : path.join(podFolder, name);
    await mkdir(folder, { recursive: true });
    await chown(folder, 0, fsGroup ?? 0);
    await chmod(folder, emptyDir ? 0o777 : fsGroup ? 0o2775 : 0o755);
    for (const [file, bytes] of projected?.sources.flatMap((source) => this.#filesOf(source)) ?? []) {
      await writeFile(path.join(folder, file), bytes);
      await chown(path.join(folder, file), 0, fsGroup ?? 0);
      await chmod(path.join(folder, file), (projected.defaultMode ?? 0o644) | (fsGroup ? 0o440 : 0));
    }
    return folder;
  }

  /** The shell's lines that mount the container's files below `root`. */
  async #mounts(spec, root) {
    const [container] = spec.containers;
    const podFolder = await mkdtemp(path.join(this.lab.folder, 'pod-'));
    await writeFile(`${podFolder}/resolv.conf`, this.names.resolvConf);
    const bind = (from, to, isReadOnly) => `mount --bind -o ${isReadOnly ? 'ro' : 'rw'} '${from}' '${root}${to}'`;
    const lines = [bind(root, '', container.securityContext?.readOnlyRootFilesystem)];
    lines.push(bind(`${podFolder}/resolv.conf`, '/etc/resolv.conf', true));
    for (const { name, mountPath, readOnly } of container.volumeMounts) {
      const volume = spec.volumes.find((one) => one.name === name);
      await mkdir(root + mountPath, { recursive: true });
      lines.push(bind(await this.#prepareVolume(volume, spec.securityContext.fsGroup, podFolder), mountPath, readOnly));
    }
    for (const system of ['/proc', '/dev']) {
      await mkdir(root + system, { recursive: true });
      lines.push(`mount --rbind ${system} '${root}${system}'`);
    }
    return lines;
  }

  /** Prepares a pod on a server. Returns a function that starts its container, or with arguments does `kubectl exec`. */
  async prepare(server, podName, spec) {
    const [container] = spec.containers;
    const root = await this.#image(container.image);
    const env = {};
    for (const { name, value, valueFrom } of container.env ?? []) {
      if (valueFrom) assert.equal(valueFrom.fieldRef.fieldPath, 'metadata.name');
      env[name] = value ?? podName;
    }
    const own = container.args.map((word) => word.replace(/\$\((\w+)\)/g, (all, name) => env[name] ?? all));
    const { runAsUser, runAsGroup, fsGroup = runAsGroup } = spec.securityContext;
    // A change of the user clears the signal at the parent's death, so setpriv comes before chroot.
    const script = [
      ...(await this.#mounts(spec, root)),
      `cd '${root}'`,
      `exec setpriv --reuid ${runAsUser} --regid ${runAsGroup} --groups ${fsGroup} --pdeathsig KILL ` +
        `--inh-caps +sys_chroot --ambient-caps +sys_chroot chroot . ${ENTRYPOINT} "$@"`,
    ].join('\n');
    const enter = [`--net=/run/netns/${this.lab.places.get(server).netns}`, 'unshare', '--mount', 'sh', '-ec', script];
    return ({ args = own, logFile }) =>
      new Child('nsenter', [...enter, 'sh', ...args], { logFile, env: { ...env, no_proxy: '*' } });
  }
}
