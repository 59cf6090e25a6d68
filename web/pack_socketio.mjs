// The files of the npm package inkmesh-socketio, for pack.mjs. It has its own copy of the client library, so it is one package to install.
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const web = path.dirname(fileURLToPath(import.meta.url));
const folder = path.join(web, 'packages/socketio');
const COMMON_JS = '{ "type": "commonjs" }\n';
/** The modules whose types applications see. */
const PUBLIC = ['index.js', 'emitter.js'];

/**
 * @param {typeof import('typescript')} ts
 * @returns {Promise<Map<string, string>>} By their paths in the package.
 */
export async function socketioFiles(ts) {
  const files = new Map([
    ['cjs/package.json', COMMON_JS],
    ['types/package.json', COMMON_JS],
    ['example/chat.mjs', await readFile(path.join(folder, 'example/chat.mjs'), 'utf8')],
  ]);
  for (const format of /** @type {const} */ (['esm', 'cjs'])) {
    const { outputFiles } = await build({
      entryPoints: ['packages/socketio/index.js'],
      absWorkingDir: web,
      bundle: true,
      packages: 'external',
      platform: 'node',
      format,
      target: 'node18',
      charset: 'utf8',
      logLevel: 'warning',
      write: false,
    });
    files.set(`${format}/index.js`, outputFiles[0].text);
  }
  const program = ts.createProgram(
    PUBLIC.map((name) => path.join(folder, name)),
    {
      allowJs: true,
      noCheck: true, // scripts/lint checks the types
      declaration: true,
      emitDeclarationOnly: true,
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.ESNext,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      lib: ['lib.es2022.d.ts'],
      newLine: ts.NewLineKind.LineFeed,
      types: [],
    },
  );
  for (const name of PUBLIC) {
    const source = program.getSourceFile(path.join(folder, name));
    const { diagnostics } = program.emit(source, (file, text) => files.set(`types/${path.basename(file)}`, text));
    if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
  }
  return files;
}
