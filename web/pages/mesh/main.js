import { NodeControls } from '../common/node_controls.js';
import { pageAddress, readAddress, stays } from '../common/address.js';
import { ignoreDoubleClicks } from '../common/double_clicks.js';
import { keepForOffline } from '../common/offline.js';
import { readToken } from '../common/token.js';
import { summarize } from './figures.js';
import { Happenings } from './happenings.js';
import { showDrawings, showHappenings, showNodes, showProblems, showRoute, showSummary } from './lists.js';
import { Picture } from './picture.js';
import { Watch } from './watch.js';

const EVERY_MS = 1_000;
const $ = (id) => document.getElementById(id);

/** The channel of the board that the page's address names. */
function namedChannel() {
  if (!new URLSearchParams(location.search).has('board')) return undefined;
  try {
    return readAddress(location.search).channel;
  } catch {
    return undefined; // the name is too long for a board
  }
}

const named = namedChannel();
const watch = new Watch(pageAddress().href, {
  token: readToken(location.hash),
  channel: named,
  stay: stays(location.search),
});
const picture = new Picture($('picture'));
const happenings = new Happenings();
let controls;
let controlsAddress;
let selected = named;
let figures;

function show() {
  $('cluster').hidden = !figures.nodes.length;
  showSummary(figures);
  if (!figures.nodes.length) return;
  const drawing = figures.drawings.find(({ channel }) => channel === selected);
  showDrawings(figures, drawing?.channel, (channel) => {
    selected = channel === selected ? undefined : channel;
    show();
  });
  showRoute(figures, drawing);
  showNodes(figures, controls, press);
  showProblems(figures);
  showHappenings(happenings);
  picture.show(figures, drawing);
  return drawing;
}

async function press(id, action) {
  $('failed').hidden = true;
  try {
    await controls.act(id, action);
  } catch (error) {
    $('failed').textContent = error.message;
    $('failed').hidden = false;
  }
  show();
}

/** Asks `inkmesh dev`, if it has started the nodes. */
async function updateControls() {
  controlsAddress = figures.devControls ?? controlsAddress; // also while no node runs
  try {
    if (controls) await controls.refresh();
    else if (controlsAddress) controls = await NodeControls.open(controlsAddress);
  } catch {
    controls = undefined; // it has ended, or does not serve pages at this address
  }
}

async function look() {
  await watch.poll();
  $('access').hidden = !watch.needsToken;
  $('refused').textContent = watch.needsToken && watch.token ? 'The nodes do not accept this token.' : '';
  if (watch.needsToken) {
    $('cluster').hidden = true; // its figures would be old ones
    $('load').textContent = '';
    $('health').textContent = 'A token is needed';
    return;
  }
  figures = summarize(watch.nodes.values());
  await updateControls();
  happenings.note(figures, Date.now());
  picture.send(show()?.flows ?? figures.flows);
}

/** Looks every second while somebody can see the page. */
async function run() {
  for (;;) {
    const began = performance.now();
    if (!document.hidden) await look();
    await new Promise((resolve) => setTimeout(resolve, Math.max(100, EVERY_MS - (performance.now() - began))));
  }
}

$('access').addEventListener('submit', (event) => {
  event.preventDefault();
  watch.token = $('token').value.trim();
});
$('whiteboard').href = `./${location.search}${location.hash}`;
$('boards').href = `boards${location.hash}`;
ignoreDoubleClicks();
void keepForOffline();
await watch.poll(); // learns the other nodes, which are asked from then on
run();
