/** @type {Rules} */
export const CLIENT: Rules;
/** @type {Rules} For an argument after the claims. */
export const TOKEN: Rules;
/** @type {Rules} */
export const PUBLISH: Rules;
/** @type {Rules} */
export const HISTORY: Rules;
/** @type {Rules} */
export const DOCUMENT: Rules;
/** @type {Rules} For an argument after the prefix. */
export const LIST: Rules;
/** @type {Rules} */
export const CONNECTIONS: Rules;
/** @type {Rules} */
export const REVOKE: Rules;
/** @type {Rules} For an argument after the tokens. */
export const AFTER_REVOKE: Rules;
/** @type {Rules} */
export const DELETE: Rules;
/** @type {Rules} For an argument after the name that does not contain the name, and so is not the record of what is deleted. */
export const DELETE_OPTIONS: Rules;
export function hasOrigins(value: unknown): boolean;
export function namesStrokes(value: any): boolean;
/** @type {Rules} */
export const FOLLOW: Rules;
/** @type {Rules} */
export const ADD_CHANGES: Rules;
export type Kind = import("./arguments.js").Kind;
export type Rules = import("./arguments.js").Rules;
