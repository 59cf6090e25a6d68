// node pack.mjs NAME FOLDER                writes an npm package, such as inkmesh-client-2.0.0.tgz, into FOLDER and prints its path
// node pack.mjs prepare                    writes the files of inkmesh-client beside ../package.json, for `npm install` of the git address
// node pack.mjs release                    lets the version of ../package.json stand for the packages as they are
//
// The same sources always give the same bytes, in any folder and with any version of Node.
import { createHash } from 'node:crypto';
import { mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { gzipSync } from 'fflate'; // the output of Node's own zlib depends on the processor
import { Header } from 'tar';
import { smallScript } from './small_script.mjs';
import { socketioFiles } from './pack_socketio.mjs';

/** @type {typeof import('typescript')} `import` would first search its 9 MB for the names of exports. */
const ts = createRequire(import.meta.url)('typescript');

const web = path.dirname(fileURLToPath(import.meta.url));
const packages = path.join(web, 'packages');
/** The SHA-256 of each package as it was released, by its file name. */
const RELEASED = path.join(web, 'released_packages.json');
const COMMON_JS = '{ "type": "commonjs" }\n';

/** Both have the same: npm's own value, which every program that reads archives accepts. */
const CHANGED_AT = new Date('1985-10-26T08:15:00Z');

/** @typedef {Map<string, string | Uint8Array>} Files By their paths in a package. */

/** What applications import: `inkmesh-client`, `inkmesh-client/encrypted` and so on. */
const ENTRIES = {
  inkmesh: 'packages/client/inkmesh.js',
  encrypted: 'packages/encrypted/index.js',
  history: 'packages/history/index.js',
  react: 'packages/react/index.js',
  server: 'packages/server/index.js',
};

/** @type {Record<string, () => Promise<Files>>} The code and the types of each package. */
const PACKAGES = {
  async client() {
    const files = new Map([...types().client, ['cjs/package.json', COMMON_JS], ['inkmesh.min.js', await script()]]);
    for (const name of Object.keys(ENTRIES)) {
      for (const format of ['esm', 'cjs']) files.set(`${format}/${name}.js`, await bundle(name, format));
    }
    return files;
  },
  async excalidraw() {
    const folder = path.join(packages, 'excalidraw');
    const scripts = (await readdir(folder)).filter((name) => name.endsWith('.js'));
    const read = async (name) => {
      const source = await readFile(path.join(folder, name), 'utf8');
      return /** @type {[string, string]} */ ([name, source.replace("'../client/inkmesh.js'", "'inkmesh-client'")]);
    };
    return new Map([...(await Promise.all(scripts.map(read))), ...types().excalidraw]);
  },
  socketio: () => socketioFiles(ts),
};

/** The hooks import the main entry, because two copies of it could give two clients one name. @type {import('esbuild').Plugin} */
const MAIN_ENTRY = {
  name: 'main entry',
  setup: ({ onResolve }) => onResolve({ filter: /\/inkmesh\.js$/ }, () => ({ path: './inkmesh.js', external: true })),
};

/** An entry as one file. */
export async function bundle(entry, format) {
  const { outputFiles } = await build({
    entryPoints: [ENTRIES[entry]],
    absWorkingDir: web,
    bundle: true,
    format,
    external: entry === 'server' ? ['node:*'] : ['react'],
    plugins: entry === 'react' ? [MAIN_ENTRY] : [],
    target: 'es2022',
    charset: 'utf8',
    logLevel: 'warning',
    write: false,
  });
  return outputFiles[0].text;
}

/** The client library for a script tag. */
const script = () => smallScript(path.join(web, ENTRIES.inkmesh), 'inkmesh');

/** Members and exports with _ are for our own modules. TypeScript's `stripInternal` ignores JavaScript sources. */
const withoutInternals = (context) =>
  function visit(node) {
    const isInternal = (ts.isClassElement(node) || ts.isExportSpecifier(node)) && node.name?.text?.startsWith('_');
    return isInternal ? undefined : ts.visitEachChild(node, visit, context);
  };

let declarations;
/** TypeScript's declarations for each package, from the comments of the sources. */
function types() {
  if (declarations) return declarations;
  const entries = [...Object.values(ENTRIES), 'packages/excalidraw/index.js', 'packages/excalidraw/binding.js'];
  const program = ts.createProgram(
    entries.map((file) => path.join(web, file)),
    {
      allowJs: true,
      noCheck: true, // scripts/lint checks the types
      declaration: true,
      emitDeclarationOnly: true,
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.ESNext,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      lib: ['lib.es2022.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts'],
      newLine: ts.NewLineKind.LineFeed,
      skipLibCheck: true,
      types: [],
      rootDir: packages,
      outDir: packages,
      paths: { 'inkmesh-client': [path.join(web, ENTRIES.inkmesh)] },
    },
  );
  // They are the same for ES modules and CommonJS, because no entry has a default export.
  declarations = { client: new Map([['types/package.json', COMMON_JS]]), excalidraw: new Map() };
  const keep = (file, text) => {
    const name = path.relative(packages, file);
    if (name.startsWith('excalidraw/')) declarations.excalidraw.set(path.basename(name), text);
    else declarations.client.set(`types/${name}`, text);
  };
  const { diagnostics } = program.emit(undefined, keep, undefined, true, { afterDeclarations: [withoutInternals] });
  if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
  return declarations;
}

/** @param {Files} files */
function archive(files) {
  const blocks = [...files]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, content]) => {
      const bytes = Buffer.from(content);
      const header = Buffer.alloc(512);
      const attributes = { mode: 0o644, size: bytes.length, mtime: CHANGED_AT };
      new Header({ path: `package/${name}`, type: 'File', ...attributes }).encode(header);
      return [header, bytes, Buffer.alloc(-bytes.length & 511)];
    });
  return gzipSync(Buffer.concat([...blocks, Buffer.alloc(1024)]), { level: 9, mtime: 0 });
}

const readJson = async (file) => JSON.parse(await readFile(file, 'utf8'));

/** The package of the sources as they are, under the version of ../package.json. */
async function packPlain(name) {
  const { version } = await readJson(path.join(web, '../package.json'));
  const files = await PACKAGES[name]();
  for (const file of ['README.md', '../../../LICENSE']) {
    files.set(path.basename(file), await readFile(path.join(packages, name, file)));
  }
  const manifest = await readJson(path.join(packages, name, 'package.json'));
  const withVersion = (as) => {
    const { name: title, ...rest } = manifest;
    const peers = rest.peerDependencies && { ...rest.peerDependencies };
    if (peers?.['inkmesh-client']) peers['inkmesh-client'] = `^${version}-0`;
    const text = JSON.stringify({ name: title, version: as, ...rest, peerDependencies: peers }, undefined, 2);
    return archive(new Map(files).set('package.json', `${text}\n`));
  };
  const file = `inkmesh-${name}-${version}.tgz`;
  const bytes = withVersion(version);
  return { file, bytes, version, withVersion, hash: createHash('sha256').update(bytes).digest('hex') };
}

/**
 * Makes an npm package. A version stands for the same bytes for ever, so only what was released has the plain version. Other states of
 * the sources have versions such as `2.0.0-dev-5f3a9c1e`, with a hash of the content.
 *
 * @param {string} name `client`, `excalidraw` or `socketio`
 * @returns {Promise<{file: string, plain: string, bytes: Uint8Array}>} `plain`: the file's name once this version is released.
 */
export async function pack(name) {
  const { file, bytes, version, withVersion, hash } = await packPlain(name);
  if ((await readJson(RELEASED))[file] === hash) return { file, plain: file, bytes };
  const marked = `${version}-dev-${hash.slice(0, 8)}`;
  return { file: `inkmesh-${name}-${marked}.tgz`, plain: file, bytes: withVersion(marked) };
}

export const PACKAGE_NAMES = Object.keys(PACKAGES);

async function prepare() {
  for (const [name, text] of await PACKAGES.client()) {
    const file = path.join(web, '..', name);
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, text);
  }
}

async function release() {
  const packed = await Promise.all(PACKAGE_NAMES.map(packPlain));
  const hashes = Object.fromEntries(packed.map(({ file, hash }) => [file, hash]));
  await writeFile(RELEASED, `${JSON.stringify(hashes, undefined, 2)}\n`);
  console.log(Object.keys(hashes).join('\n'));
}

async function write(name, folder) {
  const { file, bytes } = await pack(name);
  await mkdir(folder, { recursive: true });
  await writeFile(path.join(folder, file), bytes);
  console.log(path.resolve(folder, file));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [task, folder] = process.argv.slice(2);
  if (task === 'prepare') await prepare();
  else if (task === 'release') await release();
  else if (PACKAGE_NAMES.includes(task) && folder) await write(task, folder);
  else {
    console.error(`usage: node pack.mjs ${PACKAGE_NAMES.join('|')} FOLDER, or: node pack.mjs prepare|release`);
    process.exit(2);
  }
}
