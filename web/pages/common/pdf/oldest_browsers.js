/** The oldest browsers that the legacy build of PDF.js supports. tests/lint/bundles.mjs checks its files against them. */
export const OLDEST_FOR_PDF = { chrome: '125', edge: '125', firefox: '128', safari: '18', ios_saf: '18' };

/** Tests for features of these versions, as common/start_notice.js does. The comments name those of Chrome, Firefox and Safari. */
export const canRunPdfjs = () =>
  CSS.supports('width', 'round(1px, 1px)') && // 125, 118, 15.4
  'registerProperty' in CSS && // 78, 128, 16.4
  CSS.supports('content-visibility', 'auto'); // 85, 125, 18
