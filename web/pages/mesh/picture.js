// The picture of the mesh: nodes as circles, what they send each other as lines with moving dots.
import { Dots } from './dots.js';
import { strokesOf } from './figures.js';
import { counted, perSecond } from './format.js';
import { arrowhead, curve, placeNodes, pointAt } from './layout.js';
import { svg } from '../common/dom.js';

/** In a larger cluster the lines without traffic would hide those with some. */
const QUIET_LINKS_MAX = 10;
const LABELLED_MAX = 6;
const NAME_LENGTH_MAX = 8;
const SEEN_MIN = 0.05; // a second: less is shown as nothing
const DETAILED_MIN = 24; // a node with a smaller radius has no room for a second text

const path = ([a, b, c]) => `M${a.x} ${a.y}Q${b.x} ${b.y} ${c.x} ${c.y}`;

export class Picture {
  #picture;
  #links = svg('g', { class: 'links' });
  #flows = svg('g', { class: 'flows' });
  #rates = svg('g', { class: 'rates' });
  #nodes = svg('g', { class: 'nodes' });
  #dots;
  #shown;
  #places = new Map();
  #radius = 0;
  #size = '';

  /** @param {SVGSVGElement} picture */
  constructor(picture) {
    this.#picture = picture;
    const moving = svg('g');
    this.#dots = new Dots(moving);
    picture.append(this.#links, this.#flows, moving, this.#rates, this.#nodes);
    new ResizeObserver(() => this.#shown && this.#paint()).observe(picture);
  }

  /**
   * @param {import('./figures.js').Figures} figures
   * @param {import('./figures.js').DrawingFigures} [drawing] Shows what is sent of this drawing alone.
   */
  show(figures, drawing) {
    this.#shown = { figures, drawing };
    this.#paint();
  }

  /** Shows what the nodes have sent since their last answers. @param {import('./figures.js').Flow[]} flows */
  send(flows) {
    for (const { from, to, fresh } of flows) {
      const line = this.#line(from, to);
      if (line) this.#dots.send(line, fresh);
    }
  }

  #line(from, to) {
    const [a, b] = [this.#places.get(from), this.#places.get(to)];
    return a && b && curve(a, b, this.#radius);
  }

  #paint() {
    const { figures, drawing } = this.#shown;
    const { clientWidth: width, clientHeight: height } = this.#picture;
    const { nodes } = figures;
    const layout = placeNodes(nodes.length, width, height);
    const places = new Map(nodes.map((node, i) => [node.id, layout.places[i]]));
    this.#places = places;
    this.#radius = layout.radius;

    const size = `${width} ${height} ${nodes.length}`;
    if (size !== this.#size) this.#dots.clear();
    this.#size = size;
    this.#picture.setAttribute('viewBox', `0 0 ${width} ${height}`);
    this.#links.replaceChildren(
      ...figures.links
        .filter((link) => !link.isUp || nodes.length <= QUIET_LINKS_MAX)
        .map(({ between: [a, b], isUp }) => {
          const [from, to] = [places.get(a), places.get(b)];
          return svg('line', { class: isUp ? 'link' : 'link broken', x1: from.x, y1: from.y, x2: to.x, y2: to.y });
        }),
    );
    const flows = (drawing?.flows ?? figures.flows)
      .map((flow) => ({ ...flow, line: this.#line(flow.from, flow.to) }))
      .filter(({ perS, line }) => line && strokesOf(perS) + perS.signals > SEEN_MIN);
    this.#flows.replaceChildren(...flows.map(paintFlow));
    const labelled = flows.filter(({ perS }) => nodes.length <= LABELLED_MAX && strokesOf(perS) > SEEN_MIN);
    this.#rates.replaceChildren(...labelled.map(paintRate));
    this.#nodes.replaceChildren(
      ...nodes.map((node, i) =>
        paintNode(node, layout.places[i], layout, drawing, layout.places[i].y < height / 2 - 1),
      ),
    );
  }
}

/** The reason for most strokes. */
function mainReason(perS) {
  if (strokesOf(perS) <= SEEN_MIN) return 'signals';
  return ['interest', 'home', 'standin'].reduce((main, reason) => (perS[reason] > perS[main] ? reason : main));
}

function paintFlow({ from, to, perS, line }) {
  const strokes = strokesOf(perS);
  const width = 1.5 + Math.min(Math.log2(1 + strokes), 6);
  const text = `${from} sends ${to} ${perSecond(strokes)} strokes and ${perSecond(perS.signals)} signals a second`;
  const corners = arrowhead(line, 9 + 1.5 * width).map(({ x, y }) => `${x},${y}`);
  return svg(
    'g',
    { class: `flow ${mainReason(perS)}` },
    svg('title', {}, text),
    svg('path', { d: path(line), 'stroke-width': width }),
    svg('polygon', { points: corners.join(' ') }),
  );
}

function paintRate({ perS, line }) {
  return svg('text', { class: `rate ${mainReason(perS)}`, ...pointAt(line, 0.5) }, `${perSecond(strokesOf(perS))}/s`);
}

function paintNode(node, { x, y }, { radius, hasNames }, drawing, isUpper) {
  const is = (list) => Boolean(drawing?.[list].includes(node.id));
  const roles = [is('openAt') && 'open', is('homes') && 'home', is('standins') && 'stand-in'].filter(Boolean);
  const name = node.id.length > NAME_LENGTH_MAX ? `${node.id.slice(0, NAME_LENGTH_MAX - 1)}…` : node.id;
  const classes = ['node', node.state, is('openAt') && 'open', drawing && !roles.length && 'aside'];
  const isKept = is('homes') || is('standins');
  const ring = isKept ? [svg('circle', { class: is('homes') ? 'kept' : 'kept substitute', r: radius + 5 })] : [];
  const group = svg(
    'g',
    { class: classes.filter(Boolean).join(' '), transform: `translate(${x} ${y})` },
    svg('title', {}, `${node.id}: ${counted(node.connections, 'client')}`),
    ...ring,
    svg('circle', { class: 'body', r: radius }),
  );
  if (!hasNames) return group;
  const size = Math.min(16, (radius * 2.4) / Math.max(name.length, 3));
  group.append(svg('text', { class: 'name', 'font-size': size, dy: '0.35em' }, name));
  if (radius < DETAILED_MIN) return group;
  const detail = drawing && node.state !== 'silent' ? roles.join(' · ') || 'gets nothing' : detailOf(node);
  group.append(svg('text', { class: 'detail', y: isUpper ? -radius - 12 : radius + 21 }, detail));
  return group;
}

function detailOf(node) {
  if (node.state === 'silent') return 'does not answer';
  if (node.state === 'waits') return 'accepts no clients';
  if (node.state === 'unseen') return 'not seen from here';
  return counted(node.connections, 'client');
}
