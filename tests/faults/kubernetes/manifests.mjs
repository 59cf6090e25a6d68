// The operator's copy of deploy/kubernetes, and the objects that it has applied.
import assert from 'node:assert/strict';
import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { inkmesh, projectRoot } from '../../e2e/support/cluster.mjs';
import { run } from '../../e2e/support/process.mjs';
import { YAML } from '../../e2e/support/yaml.mjs';

/** Kubernetes reads YAML 1.1, in which 0440 is octal. */
function objectsOf(text) {
  return YAML.parseAllDocuments(text, { version: '1.1' }).map((document) => {
    assert.deepEqual(document.errors, []);
    return document.toJS();
  });
}

export const selects = (selector, labels = {}) =>
  Object.entries(selector).every(([name, value]) => labels[name] === value);

export class Manifests {
  /** `kind/name` -> the object. */
  #applied = new Map();

  static async copyTo(parent) {
    const folder = path.join(parent, 'kubernetes');
    const isShipped = (file) => path.basename(file) !== 'keys';
    await cp(path.join(projectRoot, 'deploy/kubernetes'), folder, { recursive: true, filter: isShipped });
    await mkdir(path.join(folder, 'bin'));
    await symlink(inkmesh, path.join(folder, 'bin/inkmesh'));
    return Object.assign(new Manifests(), { folder });
  }

  read(file) {
    return readFile(path.join(this.folder, file), 'utf8');
  }
  async edit(file, pattern, replacement) {
    const text = await this.read(file);
    assert.match(text, pattern);
    await writeFile(path.join(this.folder, file), text.replace(pattern, replacement));
  }

  /** kubectl apply. Returns the objects. */
  apply(text) {
    const objects = objectsOf(text);
    for (const object of objects) this.#applied.set(`${object.kind}/${object.metadata.name}`, object);
    return objects;
  }
  async applyFile(file) {
    return this.apply(await this.read(file));
  }
  runConfigure() {
    return run('sh', ['configure'], { cwd: this.folder, env: { PATH: `${this.folder}/bin:${process.env.PATH}` } });
  }
  /** sh configure | kubectl apply -f - */
  async configure() {
    const { code, stdout, stderr } = await this.runConfigure();
    assert.equal(code, 0, stderr);
    this.apply(stdout);
  }

  get(kind, name) {
    return this.#applied.get(`${kind}/${name}`) ?? assert.fail(`there is no ${kind} ${name}`);
  }
  all(kind) {
    return [...this.#applied.values()].filter((object) => object.kind === kind);
  }
  get statefulSet() {
    return this.all('StatefulSet')[0];
  }
  get clusterFile() {
    return YAML.parse(this.all('ConfigMap')[0].data['cluster.yaml']);
  }
}
