/**
 * @param {Sealer} sealer
 * @param {Purpose} purpose
 * @param {string} json
 * @param {string[]} files
 * @returns {Promise<Sealed>}
 */
export function sealIndexed(sealer: Sealer, purpose: Purpose, json: string, files: string[]): Promise<Sealed>;
/**
 * @param {Sealer} sealer
 * @param {Purpose} purpose
 * @param {Sealed} data
 * @returns {Promise<string | undefined>} The JSON, or undefined if it cannot be read.
 */
export function openIndexed(sealer: Sealer, purpose: Purpose, { sealed, files }: Sealed): Promise<string | undefined>;
export type Purpose = import("./sealer.js").Purpose;
export type Sealed = import("./sealer.js").Sealed;
export type Sealer = import("./sealer.js").Sealer;
