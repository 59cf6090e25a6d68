// The manuals as `cmake --install` and the package install them.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { build } from './packages.mjs';

const CODE = /^ *```[^]*?^ *```|`[^`\n]*`/gm;
/** Links and images: in the text, as definitions, and in HTML. */
const LINK = /\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)|(?:src|href)="([^"]+)"/gm;

it('each relative link leads to an installed file', async (context) => {
  const root = await temporaryFolder();
  context.after(() => rm(root, { recursive: true }));
  const { code, stderr } = await run('cmake', ['--install', build, '--prefix', '/opt'], { env: { DESTDIR: root } });
  assert.equal(code, 0, stderr);

  const docs = path.join(root, 'opt/share/doc/inkmesh');
  const links = [];
  for (const page of await readdir(docs, { recursive: true })) {
    if (!/\.(md|gz)$/.test(page)) continue;
    const bytes = await readFile(path.join(docs, page));
    const text = (page.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString().replace(CODE, '');
    for (const [, ...forms] of text.matchAll(LINK)) {
      const [target] = forms.find(Boolean).split('#');
      if (target !== '' && !/^\w+:/.test(target)) links.push({ page, target });
    }
  }
  assert.ok(links.length > 100 && links.some(({ page }) => page === 'changelog.gz'), `${links.length} links`);
  assert.deepEqual(
    links.filter(({ page, target }) => !existsSync(path.resolve(docs, path.dirname(page), decodeURI(target)))),
    [],
  );
});
