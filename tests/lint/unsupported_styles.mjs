// What a style sheet uses and a supported browser lacks, as stylelint finds it.
import stylelint from 'stylelint';
import features from 'stylelint-no-unsupported-browser-features';
import { QUERIES } from '../../web/browsers.mjs';

/** Features that a browser has no use for, such as cursors on iOS, or that only add polish or speed. */
const HARMLESS = [
  'css3-cursors',
  'css3-cursors-grab',
  'css3-cursors-newer',
  'css-resize',
  'css-touch-action',
  'css-scrollbar',
  'css-selection',
  'css-content-visibility',
];

/**
 * @param {string} code
 * @param {{isBuilt?: boolean}} [options] Sources may use what the build rewrites.
 */
export async function unsupportedStyles(code, { isBuilt = false } = {}) {
  const ignore = [...HARMLESS, ...(isBuilt ? [] : ['css-nesting', 'css-media-range-syntax'])];
  const rules = {
    'plugin/no-unsupported-browser-features': [true, { browsers: QUERIES, ignore, ignorePartialSupport: true }],
    // The plugin has no data on these.
    'function-disallowed-list': ['color-mix', ...(isBuilt ? ['light-dark'] : [])],
    'selector-pseudo-class-disallowed-list': ['popover-open'],
  };
  const { results } = await stylelint.lint({ code, config: { plugins: [features], rules } });
  return results[0].warnings.map((found) => ({ ...found, text: found.text.replace(` (${found.rule})`, '') }));
}
