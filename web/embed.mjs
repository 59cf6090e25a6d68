// Writes the C++ source that puts the bundled files into the program.
import { createHash } from 'node:crypto';
import { mkdir, readFile, readdir, readlink, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { hasPolicy } from './policy.mjs';

/** The folder with each page as one file. Nodes return them for `/?whole=1`, see common/whole_page.js. */
export const WHOLE = 'whole';

const CONTENT_TYPES = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
  '.txt': 'text/plain; charset=utf-8',
  '.py': 'text/plain; charset=utf-8',
  '.tgz': 'application/gzip',
  '.bcmap': 'application/octet-stream',
  '.pfb': 'application/octet-stream',
  '.icc': 'application/vnd.iccprofile',
  '.wasm': 'application/wasm',
};
const COMPRESSED = new Set(['.woff2', '.tgz']);

/** The paths of all files below a folder, relative to it. @param {string} folder */
async function filesBelow(folder) {
  const entries = await readdir(folder, { withFileTypes: true, recursive: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(folder, path.join(entry.parentPath ?? entry.path, entry.name)));
}

/** The path of a request for a file: "/pad" for pad.html, "/" for index.html, "/pad?whole=1" for whole/pad.html. */
function requestPath(file) {
  const requested = `/${file}`.replace(/(index)?\.html$/, '');
  return requested.startsWith(`/${WHOLE}/`) ? `${requested.slice(WHOLE.length + 1)}?whole=1` : requested;
}

/**
 * Writes a C++ source in which the assembler includes the files of a folder. Symbolic links become redirects. It implements
 * embedded_files.h.
 *
 * @param {string} folder
 * @param {string} target The path of the source. The compressed files are written beside it.
 */
export async function embed(folder, target) {
  const packed = `${target}.gz`;
  await rm(packed, { recursive: true, force: true });
  await mkdir(packed, { recursive: true });
  const included = new Map(); // by their hash: /encrypted has the same page as /
  const rows = [];
  const files = (await filesBelow(folder)).sort((a, b) => (requestPath(a) < requestPath(b) ? -1 : 1));
  for (const [i, file] of files.entries()) {
    const type = path.extname(file);
    if (!CONTENT_TYPES[type]) throw new Error(`${file}: add its type to CONTENT_TYPES`);
    const bytes = await readFile(path.join(folder, file));
    if (type === '.html' && !hasPolicy(bytes.toString())) throw new Error(`${file}: add the policy of policy.mjs`);
    const isGzip = !COMPRESSED.has(type);
    const hash = createHash('sha256').update(bytes).digest('hex').slice(0, 16);
    if (!included.has(hash)) {
      const held = isGzip ? path.join(packed, `${i}.gz`) : path.join(folder, file);
      const content = isGzip ? gzipSync(bytes, { level: 9 }) : bytes;
      if (isGzip) await writeFile(held, content);
      included.set(hash, { name: `inkmesh_web_file${i}`, held, size: content.length });
    }
    const { name } = included.get(hash);
    rows.push(
      `      {"${requestPath(file)}", "${CONTENT_TYPES[type]}", bytes_of(${name}), ${isGzip ? bytes.length : 0}, "${hash}"},`,
    );
  }
  const links = (await readdir(folder, { withFileTypes: true })).filter((entry) => entry.isSymbolicLink());
  const redirects = await Promise.all(
    links.map(async ({ name }) => `      {"/${name}", "${await readlink(path.join(folder, name))}"},`),
  );
  const source = `// Written by web/embed.mjs.
#include "web/embedded_files.h"

#include <cstddef>

asm(R"(
  .section .rodata
${[...included.values()].map(({ name, held }) => `${name}: .incbin "${held}"`).join('\n')}
  .text
)");

extern "C" {
${[...included.values()].map(({ name, size }) => `extern const char ${name}[${size}];`).join('\n')}
}

namespace inkmesh::web {
namespace {

template <std::size_t Size>
std::string_view bytes_of(const char (&file)[Size]) {
  return {file, Size};
}

}  // namespace

const std::vector<File>& all_files() {
  static const std::vector<File> files{
${rows.join('\n')}
  };
  return files;
}

const std::vector<Redirect>& all_redirects() {
  static const std::vector<Redirect> redirects{
${redirects.sort().join('\n')}
  };
  return redirects;
}

}  // namespace inkmesh::web
`;
  await writeFile(`${target}.new`, source);
  await rename(`${target}.new`, target);
}
