// The types of inkmesh-client, as nodes serve the package.
import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { builtFolder } from '../../web/test/support/built_files.mjs';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { fromWeb, here } from './stage.mjs';

const ts = fromWeb('typescript');
let folder;
let installed;
let entries;
let program;
before(async () => {
  folder = await temporaryFolder();
  installed = path.join(folder, 'node_modules/inkmesh-client');
  await mkdir(installed, { recursive: true });
  await fromWeb('tar').extract({ file: path.join(builtFolder(), 'inkmesh-client.tgz'), cwd: installed, strip: 1 });
  for (const name of ['@types', 'react']) await symlink(path.join(here, 'node_modules', name), path.join(folder, 'node_modules', name));
  await copyFile(path.join(here, 'typed_app.tsx'), path.join(folder, 'app.tsx'));
  const { exports } = JSON.parse(await readFile(path.join(installed, 'package.json'), 'utf8'));
  entries = Object.values(exports).flatMap(({ types }) => (types ? path.join(installed, types) : []));
  const flags = '--noEmit --strict --module node16 --target es2022 --lib es2022,dom --jsx react-jsx';
  program = ts.createProgram([path.join(folder, 'app.tsx'), ...entries], { ...ts.parseCommandLine(flags.split(' ')).options, types: [] });
});
after(() => rm(folder, { recursive: true, force: true }));

it('a strict application compiles, except for its mistakes', () => {
  const files = program.getSourceFiles().filter(({ fileName }) => fileName.startsWith(folder));
  const found = files.flatMap((file) => [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]);
  assert.equal(ts.formatDiagnostics(found, ts.createCompilerHost({})), '');
});

it('every type that a public declaration names can be imported', () => {
  const checker = program.getTypeChecker();
  /** An entry exports the type of another file as `type Stroke<T> = import('./drawing.js').Stroke<T>`. */
  const meaningOf = (symbol) => {
    const meant = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    const [declaration] = meant.declarations ?? [];
    const other = declaration && ts.isTypeAliasDeclaration(declaration) && declaration.type.qualifier;
    return other ? meaningOf(checker.getSymbolAtLocation(other)) : meant;
  };
  const exported = new Set(entries.flatMap((file) => checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file))).map(meaningOf)));
  const missing = new Set();
  const visit = (node) => {
    if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return;
    const name = node.typeName ?? node.qualifier;
    const symbol = name && meaningOf(checker.getSymbolAtLocation(name));
    const file = symbol?.declarations?.[0].getSourceFile().fileName;
    if (file?.startsWith(installed) && !(symbol.flags & ts.SymbolFlags.TypeParameter) && !exported.has(symbol))
      missing.add(`${symbol.name} in ${path.relative(installed, file)}`);
    ts.forEachChild(node, visit);
  };
  for (const { declarations } of exported) declarations.forEach(visit);
  assert.deepEqual([...missing], []);
});

for (const [format, importsMain] of [['esm', /from "\.\/inkmesh\.js"/], ['cjs', /require\("\.\/inkmesh\.js"\)/]]) {
  it(`the hooks in ${format} are for clients, and have no library or React of their own`, async () => {
    const text = await readFile(path.join(installed, format, 'react.js'), 'utf8');
    assert.match(text, /^("use strict";\n)?"use client";/);
    assert.match(text, importsMain);
    assert.doesNotMatch(text, /class |node_modules/);
  });
}
