// Shapes with fields. The nodes merge and publish them.
import { checkId } from '../client/shapes.js';
import { jsonOf, refuseSurplus } from './arguments.js';
import { CallError, objectOf } from './nodes.js';

/** @template [T=any] The changes of one step, with the calls of an Editor. */
export class Step {
  /** @internal @type {string[]} As JSON, because the caller may change its objects. */
  _changes = [];

  /** @param {string} id @param {T} fields @param {...never} surplus */
  setShape(id, fields, ...surplus) {
    refuseSurplus('setShape()', surplus, 'an id and fields');
    this._changes.push(jsonOf({ method: 'PUT', id: checkId(id), fields }));
  }

  /** @param {string} id @param {{[name in keyof T]?: T[name] | undefined}} fields @param {...never} surplus */
  updateShape(id, fields, ...surplus) {
    refuseSurplus('updateShape()', surplus, 'an id and fields');
    const unset = Object.keys(fields).filter((name) => fields[name] === undefined);
    this._changes.push(jsonOf({ method: 'PATCH', id: checkId(id), fields, unset }));
  }

  /** @param {string} id @param {...never} surplus */
  deleteShape(id, ...surplus) {
    refuseSurplus('deleteShape()', surplus, 'an id');
    this._changes.push(jsonOf({ method: 'DELETE', id: checkId(id) }));
  }
}

/** As objectOf(), but a node of a release without shapes counts as failed. @param {import('./nodes.js').Answer} answer */
export function shapesOf(answer) {
  try {
    return objectOf(answer);
  } catch (error) {
    if (![404, 405].includes(error.status) || error.shape) throw error;
    throw new CallError('bad_answer', 'the node has no route for shapes: upgrade it', error.status);
  }
}

/** For a call that has no result if its shape is missing. @param {CallError} error @returns {undefined} */
export function ignoreMissing(error) {
  if (error.code !== 'not_found') throw error;
  return undefined;
}
