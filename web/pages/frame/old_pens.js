// "Pens down" as old drawings and texts have stored it in themselves. Nodes do not obey it, so the owner is told once that it has ended.
import { DrawingSetting } from '../common/drawing_setting.js';

/**
 * @typedef {object} OldPens
 * @property {() => boolean} areDown
 * @property {() => void} end
 * @property {(listener: () => void) => void} watch
 */

/** @param {import('../../packages/client/editor.js').Editor} drawing @returns {OldPens} */
export function oldPensOfDrawing(drawing) {
  const setting = new DrawingSetting(
    drawing,
    'pens',
    ({ data }) => typeof data?.pens === 'string' && Array.isArray(data.gone),
  );
  return {
    areDown() {
      const { versions } = setting;
      return (versions.findLast(({ user, origin }) => user || !origin) ?? versions.at(-1))?.data.pens === 'down';
    },
    end: () => setting.publish({ pens: 'up', gone: [] }),
    watch: (listener) => setting.watch(listener),
  };
}

/** @param {import('yjs').Map<unknown>} facts @returns {OldPens} */
export const oldPensOfText = (facts) => ({
  areDown: () => facts.get('pens') === 'down',
  end: () => facts.delete('pens'),
  watch: (listener) => facts.observe(listener),
});
