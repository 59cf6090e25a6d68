// The numbers beside the picture.
import { element, setText } from '../common/dom.js';
import { counted, listed, perSecond } from './format.js';
import { showList } from './show_list.js';

const $ = (id) => document.getElementById(id);

const STATES = {
  ready: 'ready',
  waits: 'accepts no clients',
  silent: 'does not answer',
  unseen: 'does not answer this page, but other nodes',
};
const ACTIONS = [
  ['stop', 'Stop', 'as an operator does: its clients are sent to other nodes'],
  ['kill', 'Kill', 'at once, like a power cut'],
  ['cut', 'Cut off', 'from the other nodes; its clients still reach it'],
  ['heal', 'Heal', 'end the separation from the other nodes'],
  ['start', 'Start', 'start the node again'],
];

/** @param {import('../common/node_controls.js').ControlledNode | undefined} controlled */
function possible(controlled, isAlone) {
  if (!controlled) return [];
  if (!controlled.running) return ['start'];
  const link = controlled.cut_off ? 'heal' : 'cut';
  return isAlone ? ['stop', 'kill'] : ['stop', 'kill', link];
}

/** @param {import('./figures.js').NodeFigures} node */
const answers = ({ state }) => state === 'ready' || state === 'waits';

function createNode(press) {
  return (node) =>
    element(
      'li',
      {},
      element('i', { className: 'lamp' }),
      element('span', {}, element('strong', {}, node.id), ' ', element('span', { className: 'state' })),
      element('span', { className: 'numbers' }),
      element(
        'span',
        { className: 'buttons' },
        ...ACTIONS.map(([action, label, meaning]) => {
          const button = element('button', { type: 'button', title: meaning, ariaLabel: `${label} ${node.id}` }, label);
          button.dataset.action = action;
          button.addEventListener('click', () => press(node.id, action));
          return button;
        }),
      ),
    );
}

/**
 * @param {import('./figures.js').Figures} figures
 * @param {import('../common/node_controls.js').NodeControls} [controls]
 * @param {(id: string, action: string) => void} press
 */
export function showNodes({ nodes }, controls, press) {
  $('controls-hint').hidden = !controls;
  showList(
    $('nodes'),
    nodes,
    ({ id }) => id,
    createNode(press),
    (row, node) => {
      const controlled = controls?.nodes.find(({ id }) => id === node.id);
      row.className = `${node.state}${controlled?.cut_off ? ' cut' : ''}`;
      const ended = controlled && !controlled.running && controlled.ended;
      setText(row.querySelector('.state'), ended || (controlled?.cut_off ? 'cut off' : STATES[node.state]));
      const numbers = [
        counted(node.connections, 'client'),
        `${perSecond(node.strokesPerS)} strokes/s`,
        `${node.storedStrokes.toLocaleString('en')} stored`,
      ];
      const lag = node.lag > 0 && `${node.lag.toLocaleString('en')} unconfirmed`;
      setText(row.querySelector('.numbers'), [...(answers(node) ? numbers : []), lag].filter(Boolean).join(' · '));
      const offered = possible(controlled, nodes.length === 1);
      for (const button of row.querySelectorAll('button')) button.hidden = !offered.includes(button.dataset.action);
    },
  );
}

/**
 * @param {import('./figures.js').Figures} figures
 * @param {string | undefined} selected A channel.
 * @param {(channel: string) => void} select
 */
export function showDrawings({ nodes, drawings, hasDrawings }, selected, select) {
  const hint = hasDrawings
    ? 'Choose one to see which nodes get its strokes. The others get nothing of it.'
    : 'Without tokens, everybody who knows the name of a drawing can change it. So the nodes tell only of one that you name.';
  const none = nodes.every(answers) ? 'Nobody has a drawing open.' : 'Not known for nodes that do not answer.';
  setText($('drawings-hint'), drawings.length || hasDrawings === false ? hint : none);
  $('find').hidden = hasDrawings !== false;
  const create = ({ channel }) => {
    const button = element('button', { type: 'button' }, element('strong'), element('span'));
    button.addEventListener('click', () => select(channel));
    return element('li', {}, button);
  };
  showList(
    $('drawings'),
    drawings,
    ({ channel }) => channel,
    create,
    (row, drawing) => {
      row.firstChild.setAttribute('aria-pressed', drawing.channel === selected);
      setText(row.querySelector('strong'), drawing.channel);
      const where = drawing.openAt.length ? `open at ${listed(drawing.openAt)}` : 'open nowhere';
      setText(row.querySelector('span'), `${perSecond(drawing.strokesPerS)} strokes/s · ${where}`);
    },
  );
}

/** Which strokes each node gets of a drawing, and why: lines of text, each with its class. */
export function routeOf({ nodes }, { openAt, homes, standins, late }) {
  const stores = [...homes, ...standins];
  const delayed = late.flatMap(({ to }) => to);
  const rest = nodes.map(({ id }) => id).filter((id) => !openAt.includes(id) && !delayed.includes(id));
  const lines = [
    ['open', openAt, 'people there have it open'],
    ['home', rest.filter((id) => stores.includes(id)), 'only to store it'],
    ...late.map(({ from, to }) => ['late', to, `strokes from ${listed(from)} come later`]),
    ['aside', rest.filter((id) => !stores.includes(id)), 'nothing'],
  ];
  return lines.filter(([, ids]) => ids.length).map(([kind, ids, text]) => [kind, `${listed(ids)}: ${text}`]);
}

export function showRoute(figures, drawing) {
  $('route').hidden = !drawing;
  if (!drawing) return;
  setText($('route-title'), `Where the strokes of ${drawing.channel} go`);
  showList(
    $('route-nodes'),
    routeOf(figures, drawing),
    ([, text]) => text,
    ([kind]) => element('li', { className: kind }),
    (row, [, text]) => setText(row, text),
  );
}

/** @param {import('./figures.js').Figures} figures */
export function showProblems({ problems }) {
  const list = problems.length ? problems : [{ text: 'None.', by: [] }];
  const create = ({ text }) => element('li', {}, `${text} `, element('span', { className: 'hint' }));
  showList(
    $('problems'),
    list,
    ({ text }) => text,
    create,
    (row, { by }) => setText(row.lastChild, by.length ? `Reported by ${listed(by)}.` : ''),
  );
}

/** @param {import('./happenings.js').Happenings} happenings */
export function showHappenings({ list }) {
  const create = ({ at, text, tone }) =>
    element('li', { className: tone }, element('time', {}, new Date(at).toLocaleTimeString()), ` ${text}`);
  const nothing = { at: 0, text: '' };
  showList(
    $('happenings'),
    list.length ? list : [nothing],
    ({ at, text }) => `${at} ${text}`,
    (one) => (one === nothing ? element('li', {}, 'Nothing happened.') : create(one)),
    () => {},
  );
}

/** @param {import('./figures.js').Figures} figures */
export function showSummary({ nodes }) {
  const answering = nodes.filter(answers);
  const clients = nodes.reduce((sum, { connections }) => sum + connections, 0);
  const strokes = nodes.reduce((sum, { strokesPerS }) => sum + strokesPerS, 0);
  const all = nodes.length > 0 && answering.length === nodes.length;
  const whole = nodes.length === 1 ? '1 node answers' : `All ${nodes.length} nodes answer`;
  const state = all ? whole : `${answering.length} of ${counted(nodes.length, 'node')} answer`;
  setText($('health'), nodes.length ? state : 'No node answers');
  $('health').className = all ? '' : 'bad';
  setText($('load'), answering.length ? `· ${counted(clients, 'client')} · ${perSecond(strokes)} strokes/s` : '');
}
