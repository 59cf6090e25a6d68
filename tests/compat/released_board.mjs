// A page as an application has it that was built with the released npm packages: Excalidraw in React. It has the same interface for
// tests as the board of a node.
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import { projectRoot } from '../e2e/support/cluster.mjs';

const web = path.join(projectRoot, 'web');
const { build } = createRequire(path.join(web, 'package.json'))('esbuild');

const PAGE = `<!doctype html><link rel="stylesheet" href="main.css"><div id="root" style="height: 100vh"></div><script type="module" src="main.js"></script>`;
const main = (home) => `import { createRoot } from 'react-dom/client';
import { Excalidraw } from '@excalidraw/excalidraw';
import '@excalidraw/excalidraw/index.css';
import { useInkmesh } from ${JSON.stringify(path.join(home, 'index.js'))};

const query = new URLSearchParams(location.search);
globalThis.inkmesh = {};
let attach;
const excalidrawAPI = (api) => {
  globalThis.inkmesh.excalidraw = api;
  attach(api);
};
function Board() {
  const { props, state, client } = useInkmesh('drawing_' + query.get('board'), { discover: query.get('node'), name: 'Ann' });
  attach = props.excalidrawAPI;
  Object.assign(globalThis.inkmesh, { state, client });
  return <Excalidraw {...props} excalidrawAPI={excalidrawAPI} />;
}
createRoot(document.getElementById('root')).render(<Board />);
`;
const TYPES = { '.js': 'text/javascript', '.css': 'text/css', '.woff2': 'font/woff2' };

/** Builds one page with inkmesh-excalidraw in `home`, and serves it. Returns its address and close(). */
export async function serveReleasedBoard(folder, home) {
  const entry = path.join(folder, 'main.jsx');
  await writeFile(entry, main(home));
  const { outputFiles } = await build({
    entryPoints: [entry], bundle: true, write: false, outdir: folder, format: 'esm', target: 'es2022', jsx: 'automatic',
    conditions: ['production'], define: { 'process.env.NODE_ENV': '"production"' }, loader: { '.woff2': 'file' }, logLevel: 'warning',
    // Parts that Excalidraw loads on demand, and that are most of its code.
    external: ['@excalidraw/mermaid-to-excalidraw', './locales/*', './subset-*', 'pica', 'image-blob-reduce'],
    nodePaths: [path.join(web, 'node_modules')],
  });
  const files = new Map(outputFiles.map((file) => [`/${path.relative(folder, file.path)}`, file.contents]));
  const server = createServer(({ url }, response) => {
    const { pathname } = new URL(url, 'http://localhost');
    const body = pathname === '/' ? PAGE : files.get(pathname);
    response.writeHead(body ? 200 : 404, { 'content-type': TYPES[path.extname(pathname)] ?? 'text/html' }).end(body);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { http: `http://127.0.0.1:${server.address().port}`, close: () => server.close() };
}
