import { randomClient } from '../../packages/client/identity.js';
import { goneIn, onlyListed } from '../removal/gone.js';
import { placeOf } from '../common/ink.js';

/** @type {(place: {origin?: string, seq?: number}) => string} */
const nameOf = ({ origin, seq }) => `${origin} ${seq}`;

/** The lines that somebody has removed for good. They have the names of their places in the painting order. */
export class Gone {
  /** By name: when the removal was announced. @type {Map<string, number>} */
  #since = new Map();

  /**
   * Whether a stroke is one of them, which a page has drawn again that did not know it. Earlier strokes do not count: any writer can
   * announce a removal, also one who may not remove anything permanently.
   *
   * @param {{data: any, ts?: number}} stroke
   */
  has({ data, ts = Infinity }) {
    const place = placeOf(data);
    return place !== undefined && ts > this.#since.get(nameOf(place));
  }

  /**
   * The data with which a line that the history still has is drawn again. In a place that was announced as gone, nobody would see it. So it
   * gets a place of the same time under another name, which keeps it below the lines that covered it.
   *
   * @param {any} data With the old place.
   */
  visible(data) {
    if (!this.has({ data })) return data;
    const { ts, origin, seq } = placeOf(data);
    return { ...data, at: [ts, `${origin}-${randomClient()}`, seq] };
  }

  /**
   * Undo does not bring them back, and what other pages bring back is deleted again.
   *
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing
   * @param {() => Promise<boolean>} mayRemove Whether the connection may remove strokes permanently.
   */
  watch(drawing, mayRemove) {
    const look = (strokes) => {
      const names = strokes.flatMap(({ data, ts }) => goneIn(data).map((name) => ({ name, ts })));
      for (const { name, ts } of names) if (!this.#since.has(name)) this.#since.set(name, ts);
      if (names.length > 0) drawing.forget((data) => this.has({ data }));
      const returned = (names.length > 0 ? drawing.strokes : strokes).filter((stroke) => this.has(stroke));
      for (const stroke of returned) stroke.ink = undefined; // it may have arrived with the announcement
      if (returned.length > 0) void mayRemove().then((may) => may && this.#remove(drawing, returned));
    };
    look(drawing.strokes);
    drawing.on('arrived', look);
  }

  async #remove({ client, channel }, strokes) {
    const [{ Timeline }, { splitRemoves }] = await Promise.all([
      import('../../packages/history/timeline.js'),
      import('../../packages/client/number_ranges.js'),
    ]);
    const timeline = new Timeline();
    timeline.add(strokes);
    for (const removes of splitRemoves(timeline.removesForGood(() => true))) {
      client.publish(channel, undefined, { removes: onlyListed(removes) });
    }
  }
}
