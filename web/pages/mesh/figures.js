// The figures of the page, computed from the answers of all nodes. No part of it depends on the browser.
import { listed } from './format.js';

/** Why something is sent from one node to another. */
export const REASONS = ['interest', 'home', 'standin', 'signals'];

/**
 * Numbers for each of REASONS: strokes for the first three, signals for the last.
 *
 * @typedef {Record<'interest' | 'home' | 'standin' | 'signals', number>} Amounts
 */

/**
 * The strokes and signals that go from one node to another.
 *
 * @typedef {object} Flow
 * @property {string} from
 * @property {string} to
 * @property {Amounts} perS A mean of the last seconds.
 * @property {Amounts} fresh Since the last answer.
 */

/**
 * @typedef {object} NodeFigures
 * @property {string} id
 * @property {string} client Its address for clients.
 * @property {'ready' | 'waits' | 'silent' | 'unseen'} state `waits`: it answers, and takes no clients. `unseen`: it does not
 *     answer this page, but another node reaches it.
 * @property {number} connections
 * @property {number} strokesPerS From its clients.
 * @property {number} lag Strokes that it has to store and has not confirmed, if they are more than one second's.
 * @property {number} storedStrokes
 * @property {string} [epoch]
 */

/**
 * @typedef {object} DrawingFigures
 * @property {string} channel
 * @property {number} strokesPerS
 * @property {number} signalsPerS
 * @property {number} subscribers
 * @property {string[]} openAt Nodes whose clients have it open.
 * @property {string[]} homes
 * @property {string[]} standins
 * @property {{from: string[], to: string[]}[]} late Strokes from the clients of some nodes come to others later, because no
 *     connection works now.
 * @property {Flow[]} flows
 */

/**
 * @typedef {object} Figures
 * @property {NodeFigures[]} nodes
 * @property {Flow[]} flows Of all drawings.
 * @property {{between: [string, string], isUp: boolean}[]} links Between nodes that run.
 * @property {DrawingFigures[]} drawings The busiest ones first.
 * @property {boolean} [hasDrawings] False where the nodes do not tell the names of drawings. Undefined while none answers.
 * @property {{text: string, by: string[]}[]} problems With the nodes that report them. Empty only if all nodes answer.
 * @property {string} [devControls] See common/node_controls.js.
 */

const RATE_S_MIN = 0.5; // one stroke between two answers that come together is no high rate

const none = () => ({ interest: 0, home: 0, standin: 0, signals: 0 });
const isUp = (peer) => peer.state === 'up' || peer.state === 'suspect';
const byId = (list, id, name = 'id') => list?.find((each) => each[name] === id);

/** Without tokens, nodes tell only of the channel that the page has named. */
const channelsOf = (status) => status.busy_channels ?? (status.channel ? [status.channel] : []);

/** @param {import('./watch.js').WatchedNode} node */
function span({ answers, isNew }) {
  const now = answers.at(-1);
  return {
    now: now.status,
    last: isNew ? answers.at(-2)?.status : now.status,
    first: answers[0].status,
    s: (now.at - answers[0].at) / 1_000,
  };
}

/** By how much a counter has grown between two answers; 0 if one of them lacks it. `read` takes it from a status. */
function countBetween(before, now, read) {
  const [from, to] = [before && read(before), read(now)];
  if (from === undefined || to === undefined) return 0;
  return from > to ? to : to - from; // the signals of a channel that is back in the list of busy ones count from 0
}

function rate({ now, first, s }, read) {
  return s >= RATE_S_MIN ? countBetween(first, now, read) / s : 0;
}

const READ_FORWARDED = {
  interest: (peer) => peer.forwarded.interest.strokes,
  home: (peer) => peer.forwarded.home.strokes,
  standin: (peer) => peer.forwarded.standin.strokes,
  signals: (peer) => peer.forwarded.signals,
};

const readAccepted = (status) => status.strokes.accepted;

function flowsOf(node) {
  const time = span(node);
  return time.now.peers.map((peer) => {
    const flow = { from: node.id, to: peer.id, perS: none(), fresh: none() };
    for (const reason of REASONS) {
      const read = (status) => {
        const then = byId(status.peers, peer.id);
        return then && READ_FORWARDED[reason](then);
      };
      flow.perS[reason] = rate(time, read);
      flow.fresh[reason] = countBetween(time.last, time.now, read);
    }
    return flow;
  });
}

/**
 * The strokes of a drawing that a node sends. Nodes send the strokes of their clients to the nodes that have the drawing open, and to its
 * homes and stand-ins. Signals go only to the first.
 *
 * @param {import('./watch.js').WatchedNode} node
 * @param {object} channel The node's status of the drawing.
 */
function partOf(node, channel) {
  const time = span(node);
  const counts = (count) => {
    const of = (name) => count((status) => byId(channelsOf(status), channel.channel, 'channel')?.[name]);
    return { strokes: of('strokes'), signals: of('signals') };
  };
  const perS = counts((read) => rate(time, read));
  const fresh = counts((read) => countBetween(time.last, time.now, read));
  const others = [...new Set([...channel.interested, ...channel.homes, ...channel.standins])].filter(
    (to) => to !== node.id,
  );
  const reaches = (to) => to === node.id || isUp(byId(time.now.peers, to) ?? {});
  const flows = others.filter(reaches).map((to) => {
    const isOpen = channel.interested.includes(to);
    const reason = isOpen ? 'interest' : channel.homes.includes(to) ? 'home' : 'standin';
    const amounts = ({ strokes, signals }) => ({ ...none(), [reason]: strokes, signals: isOpen ? signals : 0 });
    return { from: node.id, to, perS: amounts(perS), fresh: amounts(fresh) };
  });
  return { node: node.id, channel, perS, flows, reaches };
}

/** The nodes that get strokes later. Those that wait for the same senders are together. */
function lateOf(parts) {
  const isOpen = ({ channel }) => channel.subscribers > 0;
  const senders = parts.filter((part) => isOpen(part) || part.perS.strokes > 0);
  const receivers = new Set([...parts.filter(isOpen).map(({ node }) => node), ...parts[0].channel.homes]);
  const groups = new Map();
  for (const to of receivers) {
    const from = senders.filter(({ reaches }) => !reaches(to)).map(({ node }) => node);
    if (from.length) groups.set(`${from}`, { from, to: [...(groups.get(`${from}`)?.to ?? []), to] });
  }
  return [...groups.values()];
}

/** @returns {DrawingFigures[]} */
function drawingsOf(answering) {
  const parts = new Map();
  for (const node of answering) {
    for (const channel of channelsOf(node.answers.at(-1).status)) {
      parts.set(channel.channel, [...(parts.get(channel.channel) ?? []), partOf(node, channel)]);
    }
  }
  const sum = (list, read) => list.reduce((total, part) => total + read(part), 0);
  const all = (list, read) => [...new Set(list.flatMap(read))];
  return [...parts]
    .map(([channel, list]) => ({
      channel,
      strokesPerS: sum(list, ({ perS }) => perS.strokes),
      signalsPerS: sum(list, ({ perS }) => perS.signals),
      subscribers: sum(list, (part) => part.channel.subscribers),
      openAt: list.filter((part) => part.channel.subscribers > 0).map(({ node }) => node),
      homes: list[0].channel.homes,
      standins: all(list, (part) => part.channel.standins),
      late: lateOf(list),
      flows: list.flatMap(({ flows }) => flows),
    }))
    .filter((drawing) => drawing.subscribers > 0 || drawing.strokesPerS > 0)
    .sort((a, b) => b.strokesPerS - a.strokesPerS || b.subscribers - a.subscribers || (a.channel < b.channel ? -1 : 1));
}

function figuresOf(node, answering, strokesPerS) {
  const others = answering.map((other) => byId(span(other).now.peers, node.id)).filter(Boolean);
  const lag = Math.max(0, ...others.map((peer) => peer.lag_strokes));
  // Some strokes are always on their way.
  const common = { id: node.id, client: node.client, lag: lag > strokesPerS ? lag : 0 };
  if (!node.answers.length) {
    const state = others.some(isUp) ? 'unseen' : 'silent';
    return { ...common, state, connections: 0, strokesPerS: 0, storedStrokes: 0 };
  }
  const time = span(node);
  return {
    ...common,
    state: time.now.ready ? 'ready' : 'waits',
    epoch: time.now.epoch,
    connections: time.now.connections,
    strokesPerS: rate(time, readAccepted),
    storedStrokes: time.now.store.strokes,
  };
}

function linksOf(nodes, states) {
  const links = [];
  const reaches = (from, to) => {
    const peer = from.answers.length ? byId(from.answers.at(-1).status.peers, to.id) : undefined;
    return peer && isUp(peer);
  };
  const running = nodes.filter(({ id }) => states.get(id) !== 'silent');
  running.forEach((a, i) => {
    for (const b of running.slice(i + 1)) {
      const views = [reaches(a, b), reaches(b, a)].filter((view) => view !== undefined);
      if (views.length) links.push({ between: [a.id, b.id], isUp: views.every(Boolean) });
    }
  });
  return links;
}

function problemsOf(statuses) {
  const reporters = new Map();
  for (const { node, problems, notes = [] } of statuses) {
    const texts = [...problems, ...notes.map((note) => `Note: ${note}`)];
    for (const text of texts) reporters.set(text, [...(reporters.get(text) ?? []), node]);
  }
  return [...reporters].map(([text, by]) => ({ text, by }));
}

/**
 * @param {Iterable<import('./watch.js').WatchedNode>} watched
 * @returns {Figures}
 */
export function summarize(watched) {
  const nodes = [...watched].sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
  const answering = nodes.filter((node) => node.answers.length);
  const latest = answering.map((node) => node.answers.at(-1).status);
  const strokesPerS = answering.reduce((sum, node) => sum + rate(span(node), readAccepted), 0);
  const figures = nodes.map((node) => figuresOf(node, answering, strokesPerS));
  const silent = nodes.filter((node) => !node.answers.length).map(({ id }) => id);
  const unknown = { text: `This page gets no answer from ${listed(silent)}, so it cannot show all problems.`, by: [] };
  return {
    nodes: figures,
    flows: answering.flatMap(flowsOf),
    links: linksOf(nodes, new Map(figures.map(({ id, state }) => [id, state]))),
    drawings: drawingsOf(answering),
    hasDrawings: latest.length ? latest.some((status) => status.busy_channels) : undefined,
    problems: [...problemsOf(latest), ...(silent.length ? [unknown] : [])],
    devControls: latest.find((status) => status.dev_controls)?.dev_controls,
  };
}

/** The sum of the strokes that a flow has, for whatever reason. */
export function strokesOf({ interest, home, standin }) {
  return interest + home + standin;
}
