// How a workload in this folder reports what it has measured. scripts/bench reads these lines.

/**
 * Prints one figure. A missed goal is reported by scripts/bench, and is no error of the workload.
 * @param {string} name what was measured, in a few words
 * @param {number} value
 * @param {string} unit such as "ms", "s" or "MiB"
 * @param {{atMost: number} | {atLeast: number}} goal in the same unit
 */
export function figure(name, value, unit, goal) {
  console.log(`FIGURE ${JSON.stringify({ name, value, unit, ...goal })}`);
}
