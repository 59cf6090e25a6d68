/** Parts of the warnings after which PDF.js leaves something out of a page. The build fails if its worker lacks one of them. */
export const LOSSES = [
  'Unable to decode image',
  'Image exceeded maximum',
  'ignoring the rest of the image',
  'Invalid stream: ',
  '" is not supported.', // a filter
  'ignoring sub-stream',
  'getOperatorList - ignoring errors during',
  'getOperatorList - ignoring XObject',
  'getOperatorList - ignoring Shading',
  'getOperatorList - ignoring annotation data',
  'ignoring pattern',
  'ignoring shading',
  '_parsedAnnotations',
  'loadFont - ',
  'buildFontPaths - ignoring',
  'Failed to fetch file',
  '" is not available.', // a font
];
