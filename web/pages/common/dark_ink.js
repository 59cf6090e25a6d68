// Ink on dark paper. This is `oklch(from COLOR max(l, 1.15 - l) c h)`, which the oldest supported browsers cannot compute.

/** The matrices of the Oklab colour space. */
const RGB_TO_CONES = [
  [0.4122214708, 0.5363325363, 0.0514459929],
  [0.2119034982, 0.6806995451, 0.1073969566],
  [0.0883024619, 0.2817188376, 0.6299787005],
];
const CONES_TO_RGB = [
  [4.0767416621, -3.3077115913, 0.2309699292],
  [-1.2684380046, 2.6097574011, -0.3413193965],
  [-0.0041960863, -0.7034186147, 1.707614701],
];
const LIGHTNESS = [0.2104542553, 0.793617785, -0.0040720468];

/** @param {number[]} a @param {number[]} b */
const dot = (a, b) => a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
/** @param {number} value */
const toLinear = (value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
/** @param {number} value */
const fromLinear = (value) => (value <= 0.0031308 ? value * 12.92 : 1.055 * value ** (1 / 2.4) - 0.055);

/**
 * @param {string} color `#rrggbb`
 * @returns {string} A CSS colour of the same hue that is light enough.
 */
export function onDarkPaper(color) {
  const rgb = [1, 3, 5].map((at) => toLinear(parseInt(color.slice(at, at + 2), 16) / 255));
  const roots = RGB_TO_CONES.map((row) => Math.cbrt(dot(row, rgb)));
  const lift = 1.15 - 2 * dot(LIGHTNESS, roots);
  if (lift <= 0) return color;
  const cones = roots.map((root) => (root + lift) ** 3);
  return `rgb(${CONES_TO_RGB.map((row) => Math.round(255 * fromLinear(dot(row, cones))))})`;
}
