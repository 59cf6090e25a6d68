// node build.mjs FOLDER [EMBEDDED.cpp]
//
// Bundles the pages, the client library and the npm packages into FOLDER, as nodes serve them. With EMBEDDED.cpp, it also writes a
// C++ source that contains these files and implements embedded_files.h.
import { cp, mkdir, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ESBUILD_TARGETS, OLDEST, lowerStyles } from './browsers.mjs';
import { embed, WHOLE } from './embed.mjs';
import { licensesOf, subsettingLicenses } from './licenses.mjs';
import { PACKAGE_NAMES, pack } from './pack.mjs';
import { bundlePdfjs, pdfjsLicenses } from './pdfjs.mjs';
import { withPolicy } from './policy.mjs';
import { withoutEval } from './without_eval.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));

/** Each page is a folder of pages/ with an index.html, which refers to the page's other files by their names in that folder. */
const PAGES = { board: 'index.html', start: 'boards.html', mesh: 'mesh.html', pad: 'pad.html', text: 'text.html' };
/** The page of encrypted boards is the same as that of others. */
const ENCRYPTED = 'encrypted.html';

const FONTS = path.join(here, 'node_modules/@excalidraw/excalidraw/dist/prod/fonts');
/** Fonts for Chinese, Japanese and Korean have 13 MB, and browsers have such fonts. Assistant is in the style sheet. */
const LEFT_OUT = /Xiaolai|Liberation|Assistant/;

/**
 * Excalidraw asks another host for fonts that the page does not have. Here it asks only this node, for those that it has, and up to
 * three times: behind a load balancer, another node may answer.
 */
const ownFonts = {
  name: 'own-fonts',
  setup({ onLoad }) {
    onLoad({ filter: /@excalidraw\/excalidraw\/dist\/prod\/chunk-.*\.js$/ }, async ({ path: file }) => {
      const text = await readFile(file, 'utf8');
      const missing = new Set(
        [...text.matchAll(/([\w$]+)="\.\/fonts\/(?:Xiaolai|Liberation)\//g)].map(([, name]) => name),
      );
      const contents = text
        .replace(/\{uri:([\w$]+)(?:,descriptors:\{unicodeRange:"[^"]*"\})?\},?/g, (all, name) =>
          missing.has(name) ? '' : all,
        )
        .replace(
          /new URL\(([\w$]+),([\w$]+\.ASSETS_FALLBACK_URL)\)/,
          '...["","?2","?3"].map((again)=>new URL($1+again,$2))',
        )
        .replace(/https:\/\/esm\.sh\/.*?\/dist\/prod\//, '${new URL("assets/",location.origin+location.pathname)}');
      return { contents: withLaterParts(withoutEval(withDarkPages(contents))), loader: 'js' };
    });
  },
};

/**
 * In the dark theme, Excalidraw inverts everything but photos, so black ink would be white on the white page of a PDF. Here it also inverts
 * these pages. See isPage() of board/pdf/pages.js.
 */
function withDarkPages(chunk) {
  if (!chunk.includes('.imageCache.get(')) return chunk;
  const isPhoto = /\.imageCache\.get\(([\w$]+)\.fileId\)\?\.mimeType!==[\w$]+\.svg/;
  if (!isPhoto.test(chunk)) throw new Error(`Excalidraw has changed: adapt ${isPhoto}`);
  return chunk.replace(isPhoto, '$&&&!$1.customData?.pdfPage');
}

/** Excalidraw writes an SVG file as HTML, which is no valid XML once a text has a no-break space or a control character. */
const AS_XML = String.raw`new XMLSerializer().serializeToString($1).replace(/[\0-\x08\v\f\x0e-\x1f\ufffe\uffff]/g,"")`;

/** Excalidraw makes up the colours of pointers and selections. Here they are the colours that people have on all pages. */
const ownColors = {
  name: 'own-colors',
  setup({ onLoad }) {
    onLoad({ filter: /@excalidraw\/excalidraw\/dist\/prod\/index\.js$/ }, async ({ path: file }) => {
      let text = await readFile(file, 'utf8');
      for (const [pattern, replacement] of [
        [/=\(([\w$]+),([\w$]+)\)=>(?=`hsl\(\$\{Math\.abs\()/, '=($1,$2)=>$2?.color?.background??'],
        [/fillStyle=[\w$]+(?=,[\w$]+\.fillText\([^()]*actualBoundingBoxAscent)/, 'fillStyle="#fff"'], // the name at a pointer
        [/(?<=new Blob\(\[)([\w$]+)\.outerHTML/, AS_XML],
        [/(?<=\.then\([\w$]+=>)([\w$]+)\.outerHTML/, AS_XML], // for the clipboard
        [/import\("canvas-roundrect-polyfill"\)/, 'void 0'], // no supported browser needs it
      ]) {
        if (!pattern.test(text)) throw new Error(`${file} has changed: adapt ${pattern}`);
        text = text.replace(pattern, replacement);
      }
      return { contents: withLaterParts(text), loader: 'js' };
    });
  },
};

const LATER_BYTES_MAX = 100_000;
const LATER_PART = path.join(here, 'pages/common/later_part.js');

/** Each `import()` of the page goes through common/later_part.js, and the page's script ends with an event for common/start_notice.js. */
const laterParts = {
  name: 'later-parts',
  setup({ onLoad }) {
    onLoad({ filter: /\.m?jsx?$/ }, async ({ path: file }) => {
      const end = /^pages\/\w+\/main\.jsx?$/.test(path.relative(here, file))
        ? `\n;dispatchEvent(new Event('page_started'));`
        : '';
      const loader = file.endsWith('.jsx') ? 'jsx' : 'js';
      return { contents: withLaterParts(await readFile(file, 'utf8')) + end, loader };
    });
  },
};

function withLaterParts(text) {
  const changed = text.replace(/\bimport\((["'`][^"'`]+["'`])\)/g, 'laterPart(()=>import($1))');
  return changed === text ? text : `import { laterPart } from ${JSON.stringify(LATER_PART)};${changed}`;
}

const common = {
  bundle: true,
  format: 'esm',
  target: ['es2022', ...ESBUILD_TARGETS],
  charset: 'utf8',
  legalComments: 'inline',
  logLevel: 'warning',
  absWorkingDir: here,
};

const pdfjs = await bundlePdfjs(common);

const ofPages = {
  ...common,
  minify: true,
  conditions: ['production'],
  jsx: 'automatic',
  define: { 'process.env.NODE_ENV': '"production"', 'globalThis.PDFJS_FOLDER': JSON.stringify(pdfjs.folder) },
  alias: { 'inkmesh-client': './packages/client/inkmesh.js' },
  plugins: [ownFonts, ownColors, laterParts, lowerStyles],
};

/**
 * Bundles the files that a page refers to. Their new names contain a hash, so browsers may keep them for ever. Returns the paths of
 * the bundled files.
 */
async function bundlePage(name, target, folder) {
  const html = await readFile(path.join(here, 'pages', name, 'index.html'), 'utf8');
  const references = [...html.matchAll(/(?:href|src)="([\w.-]+\.\w+)"/g)].map(([, file]) => file);
  const { metafile } = await build({
    ...ofPages,
    splitting: true,
    metafile: true,
    entryPoints: [...new Set(references)].map((file) => path.join('pages', name, file)),
    outdir: folder,
    outbase: `pages/${name}`,
    entryNames: 'assets/[name]-[hash]',
    chunkNames: 'assets/[name]-[hash]',
    assetNames: 'assets/[name]-[hash]',
    loader: { '.svg': 'copy', '.woff2': 'file' },
  });
  const bundled = new Map();
  for (const [output, { entryPoint, inputs }] of Object.entries(metafile.outputs)) {
    const source = entryPoint ?? Object.keys(inputs)[0];
    if (source) bundled.set(path.relative(`pages/${name}`, source), path.relative(folder, path.resolve(here, output)));
  }
  const named = html
    .replace(/(href|src)="([\w.-]+\.\w+)"/g, (_, kind, file) => `${kind}="${bundled.get(file)}"`)
    .replace('  </head>', `${linksToScripts(metafile.outputs, folder)}  </head>`);
  await writeFile(path.join(folder, target), await finished(name, named));
  await mkdir(path.join(folder, WHOLE), { recursive: true });
  await writeFile(path.join(folder, WHOLE, target), await finished(name, await wholePage(name, html)));
  return Object.keys(metafile.inputs);
}

/** Scripts and what they import. `isWanted`: whether to follow an import, by its kind and the source of the imported file. */
function withImports(outputs, scripts, isWanted = (kind) => kind === 'import-statement') {
  const found = new Set(scripts);
  for (const script of found) {
    for (const { path: file, kind } of outputs[script].imports) {
      if (outputs[file] && isWanted(kind, outputs[file].entryPoint ?? '')) found.add(file);
    }
  }
  return [...found];
}

/**
 * Links to the scripts that the page's script imports, because browsers load all at the same time, and to those that the page may need later,
 * for common/later_part.js. Languages are not among these: the page loads the person's own at once. Neither are large ones, which only make
 * pictures with fonts smaller, or the QR code, without which Share still shows the link, or those that add a PDF or make a duplicate, which
 * need a node anyway.
 * Of browser-fs-access, the page loads at once what this browser needs.
 */
function linksToScripts(outputs, folder) {
  const own = Object.keys(outputs).filter((output) => outputs[output].entryPoint?.match(/main\.jsx?$/));
  const needed = withImports(outputs, own);
  const bytesOf = (script) =>
    withImports(outputs, [script]).reduce((sum, file) => sum + (needed.includes(file) ? 0 : outputs[file].bytes), 0);
  const later = withImports(
    outputs,
    own,
    (_, source) =>
      !/\/(locales|languages)\/|qr_code|\/pdf\/(add_pdf|convert)|list\/duplicate|browser-fs-access/.test(source),
  ).filter((file) => outputs[file].entryPoint && !needed.includes(file) && bytesOf(file) <= LATER_BYTES_MAX);
  const link = (rel) => (file) =>
    `    <link rel="${rel}" href="${path.relative(folder, path.resolve(here, file))}" />\n`;
  // Also what later parts share: a retry changes only the address of the part itself.
  const shared = withImports(outputs, [...own, ...later]).filter((file) => !outputs[file].entryPoint);
  return [...shared.map(link('modulepreload')), ...later.map(link('later'))].join('');
}

/** The page as one file, also with what it would load later. */
async function wholePage(name, html) {
  const contentOf = async (file) => {
    const { outputFiles } = await build({
      ...ofPages,
      entryPoints: [path.join('pages', name, file)],
      outdir: here,
      write: false,
      loader: { '.woff2': 'dataurl' },
    });
    return outputFiles[0].text.replaceAll('<!--', '<\\!--'); // it would change the meaning of the next end tag
  };
  const icon = (await readFile(path.join(here, 'pages', name, 'icon.svg'))).toString('base64');
  const [, style] = html.match(/<link rel="stylesheet" href="([^"]+)" \/>/);
  const [, script] = html.match(/<script type="module" src="([^"]+)"><\/script>/);
  const [css, js] = [await contentOf(style), await contentOf(script)];
  return html
    .replace(/<link rel="stylesheet"[^>]*>/, () => `<style>${css}</style>`)
    .replace(/<script type="module"[^>]*>/, () => `<script type="module">${js}`)
    .replaceAll('"icon.svg"', `"data:image/svg+xml;base64,${icon}"`);
}

/** Adds the policy, and the scripts that watch the page's start and end. They come before everything that may be missing. */
async function finished(name, html) {
  const oldest = Object.fromEntries(Object.entries(OLDEST).map(([browser, version]) => [browser, Number(version)]));
  const scriptOf = async (file, target) => {
    const { outputFiles } = await build({
      ...ofPages,
      target,
      define: { 'globalThis.OLDEST_BROWSERS': JSON.stringify(oldest) },
      format: 'iife',
      write: false,
      entryPoints: [file],
    });
    return `<script>${outputFiles[0].text.trim()}</script>\n    `;
  };
  const notice = await scriptOf('pages/common/start_notice.js', 'es5');
  const repair = await scriptOf('pages/common/address_repair.js', common.target);
  const reload = await scriptOf('pages/common/whole_page.js', common.target);
  const unlock = await scriptOf('pages/common/frozen_page.js', common.target);
  const title = html.indexOf('<title>');
  // The notice precedes the policy, because browsers that know no hashes, such as Safari 9, would block it.
  return html.slice(0, title) + notice + withPolicy(name, repair + reload + unlock + html.slice(title));
}

async function bundle(folder) {
  await rm(path.join(folder, 'assets'), { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  for (const file of await readdir(folder)) if (file.endsWith('.tgz')) await rm(path.join(folder, file));
  const bundled = [...pdfjs.inputs];
  for (const [name, target] of Object.entries(PAGES)) bundled.push(...(await bundlePage(name, target, folder)));
  for (const part of ['', WHOLE]) await cp(path.join(folder, part, PAGES.board), path.join(folder, part, ENCRYPTED));
  const fonts = await readFile(path.join(here, 'pages/board/fonts_license.txt'), 'utf8');
  const licenses = await licensesOf(bundled, here, [...(await pdfjsLicenses()), ...(await subsettingLicenses(here))]);
  await writeFile(path.join(folder, 'licenses.txt'), `${licenses}\n\n${fonts}`);
  await mkdir(path.join(folder, pdfjs.folder));
  for (const [name, bytes] of pdfjs.files) await writeFile(path.join(folder, pdfjs.folder, name), bytes);
  await cp(FONTS, path.join(folder, 'assets/fonts'), { recursive: true, filter: (file) => !LEFT_OUT.test(file) });
  await build({ ...common, entryPoints: { inkmesh: 'packages/client/inkmesh.js' }, outdir: folder });
  const worker = { entryPoints: { offline: 'pages/common/offline_worker.js' }, format: 'iife', minify: true };
  await build({ ...common, ...worker, outdir: folder });
  await cp(path.join(here, 'packages/python/inkmesh.py'), path.join(folder, 'inkmesh.py'));
}

/** Writes the npm packages, and links to them: under their names without a version, and under that of the next release. */
async function addPackages(folder) {
  for (const name of PACKAGE_NAMES) {
    const { file, plain, bytes } = await pack(name);
    await writeFile(path.join(folder, file), bytes);
    await symlink(file, path.join(folder, `inkmesh-${name}.tgz`));
    if (plain !== file) await symlink(file, path.join(folder, plain));
  }
}

const [folder, target] = process.argv.slice(2);
if (!folder) {
  console.error('usage: node build.mjs FOLDER [EMBEDDED.cpp]');
  process.exit(2);
}
await bundle(path.resolve(folder));
await addPackages(path.resolve(folder));
if (target) await embed(path.resolve(folder), path.resolve(target));
