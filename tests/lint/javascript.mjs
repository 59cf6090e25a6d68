// node tests/lint/javascript.mjs FILE...: prints the faults that TypeScript and ESLint find in the files, one a line. The types
// come from JSDoc comments, and tests need none. Exits with 1 after a finding.
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { ESLint } from 'eslint';
import compat from 'eslint-plugin-compat';
import reactHooks from 'eslint-plugin-react-hooks';
import ts from 'typescript';
import { parser, plugin } from 'typescript-eslint';
import { QUERIES } from '../../web/browsers.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const root = path.resolve(here, '../..');
const GLOBALS = path.join(here, 'globals.d.ts');
const files = process.argv.slice(2).map((file) => path.resolve(file));
const sources = files.filter((file) => !/^(tests|web\/test)\//.test(path.relative(root, file)));
const exempt = new Set(
  readFileSync(path.join(here, 'exempt_files.txt'), 'utf8')
    .split('\n')
    .map((file) => path.join(root, file)),
);

/** @type {ts.CompilerOptions} */
const OPTIONS = {
  allowJs: true,
  checkJs: true,
  noUnusedLocals: true,
  noFallthroughCasesInSwitch: true,
  strictBindCallApply: true,
  noEmit: true,
  skipLibCheck: true,
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es2023.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts'],
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  jsx: ts.JsxEmit.ReactJSX,
  typeRoots: [path.join(here, 'node_modules/@types')],
  types: ['node'],
  // Some packages have their types in another one.
  paths: { '*': [path.join(here, 'node_modules/@types/*'), path.join(root, 'web/node_modules/*')] },
};

/** Debian 12 has Node.js 18, but the tests may run on a later one, which has these too. */
const AFTER_NODE_18 = 'fromAsync groupBy isWellFormed toReversed toSorted toSpliced toWellFormed withResolvers'.split(' ');

/** Faults that TypeScript does not report. @type {import('eslint').Linter.RulesRecord} */
const RULES = {
  '@typescript-eslint/no-floating-promises': [
    'error',
    {
      allowForKnownSafeCalls: [
        {
          from: 'package',
          package: 'node:test',
          name: ['after', 'afterEach', 'before', 'beforeEach', 'describe', 'it', 'test'],
        },
      ],
    },
  ],
  '@typescript-eslint/no-misused-promises': ['error', { checksVoidReturn: false }],
  'array-callback-return': 'error',
  'for-direction': 'error',
  'no-async-promise-executor': 'error',
  'no-cond-assign': 'error',
  'no-constant-binary-expression': 'error',
  'no-dupe-else-if': 'error',
  'no-empty': 'error',
  'no-restricted-properties': ['error', ...AFTER_NODE_18.map((property) => ({ property, message: 'Node.js 18 lacks it.' }))],
  'no-self-assign': 'error',
  'no-self-compare': 'error',
  'no-template-curly-in-string': 'error',
  'no-unreachable-loop': 'error',
  'no-unsafe-finally': 'error',
  'no-unsafe-optional-chaining': 'error',
  'use-isnan': 'error',
};
/** @type {import('eslint').Linter.RulesRecord} */
const REACT_RULES = { 'react-hooks/exhaustive-deps': 'error', 'react-hooks/rules-of-hooks': 'error' };

/**
 * Exempt files have few types, and TypeScript's guesses would be faults in the files that import them. So all that an exempt
 * file exports is `any`.
 */
function programWithoutGuesses() {
  const host = ts.createCompilerHost(OPTIONS);
  host.resolveModuleNameLiterals = (names, file) =>
    names.map(({ text }) => {
      const found = ts.resolveModuleName(text, file, OPTIONS, host);
      return exempt.has(found.resolvedModule?.resolvedFileName ?? '') ? { resolvedModule: undefined } : found;
    });
  return ts.createProgram([GLOBALS, ...sources], OPTIONS, host);
}

/** False for an import that is there, but has no types. @param {string} file @param {ts.Diagnostic} found */
function isFault(file, { messageText }) {
  const name = /^Cannot find module '(.+?)'/.exec(String(messageText))?.[1];
  return name === undefined || (name.startsWith('.') && !existsSync(path.resolve(path.dirname(file), name)));
}

/** The first and the most precise sentence. @param {string | ts.DiagnosticMessageChain} message */
function textOf(message) {
  if (typeof message === 'string') return message;
  let last = message;
  while (last.next?.length) last = last.next[last.next.length - 1];
  return last === message ? message.messageText : `${message.messageText} ${last.messageText}`;
}

function* typeFaults() {
  if (sources.length === 0) return;
  const program = programWithoutGuesses();
  for (const file of sources) {
    const source = program.getSourceFile(file);
    if (!source) throw new Error(`TypeScript does not read ${file}`);
    for (const found of [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)]) {
      if (!isFault(file, found)) continue;
      const { line } = source.getLineAndCharacterOfPosition(found.start ?? 0);
      yield { file, line: line + 1, text: textOf(found.messageText), rule: `TS${found.code}` };
    }
  }
}

async function* ruleFaults() {
  const eslint = new ESLint({
    cwd: root,
    overrideConfigFile: true,
    overrideConfig: [
      {
        files: ['**/*.{js,mjs,cjs,jsx,ts,tsx}'],
        languageOptions: { parser, parserOptions: { programs: [ts.createProgram([GLOBALS, ...files], OPTIONS)] } },
        plugins: { '@typescript-eslint': plugin },
        rules: RULES,
      },
      {
        files: ['**/web/*/**/*.{js,jsx}'],
        ignores: ['web/packages/{server,socketio}/**', 'web/test/**'], // these run in Node.js
        plugins: { compat },
        settings: { browsers: QUERIES, lintAllEsApis: true },
        rules: { 'compat/compat': 'error' },
      },
      {
        files: ['**/*.{jsx,tsx}'],
        plugins: { 'react-hooks': /** @type {import('eslint').ESLint.Plugin} */ (/** @type {unknown} */ (reactHooks)) },
        rules: REACT_RULES,
      },
    ],
  });
  for (const { filePath: file, messages } of await eslint.lintFiles(files)) {
    for (const { line, message, ruleId } of messages) yield { file, line, text: message, rule: ruleId };
  }
}

for (const faults of [typeFaults(), ruleFaults()]) {
  for await (const { file, line, text, rule } of faults) {
    console.log(`${path.relative('', file)}:${line}: ${text} [${rule}]`);
    process.exitCode = 1;
  }
}
