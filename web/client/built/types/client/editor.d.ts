/**
 * @template [T=any]
 * @typedef {object} OwnStroke A stroke of this client.
 * @property {number} op
 * @property {T} data
 * @property {import('./number_ranges.js').Removes} [removes] What it replaces.
 * @property {{origin: string, seq: number}} [ack] Its number, if a node has acknowledged it.
 *
 */
/**
 * A change of the drawing. Undoing a step is a step, too.
 *
 * @typedef {object} Step
 * @property {{data?: unknown, shape?: string}[]} draw New strokes. With `shape`: versions of a shape that is or was there. In an undo, the
 *     first entry of a shape counts. Without `data`, the shape was not there before the step.
 * @property {(import('./drawing.js').Stroke | OwnStroke)[]} erase All versions of their shapes are erased.
 *
 * The part of a drawing that nodes have sent: all strokes up to `cursor`, as `Drawing.content` has them.
 *
 * @typedef {object} DrawingCopy
 * @property {Record<string, number>} cursor
 * @property {import('./drawing.js').Stroke[]} strokes
 */
/**
 * @template [T=any]
 * @typedef {object} EditorEvents
 * @property {[same: number]} changed
 * @property {[]} steps
 * @property {[strokes: import('./drawing.js').DrawnStroke<T>[]]} arrived
 * @property {[error: import('./errors.js').InkmeshError]} refused
 * @property {[]} deleted
 */
/**
 * @template [T=any] The type of the strokes' `data`.
 * @extends {Emitter<EditorEvents<T>>}
 *
 * One drawing, and this client's changes to it. Each change is visible here at once, also offline, and can be undone.
 * The client's other Editors of the channel show the change at once, too, but each undoes only its own.
 *
 * Events:
 *   - `changed`(same): `strokes` changed after the first `same` ones, or `waiting` did.
 *   - `steps`(): `canUndo` or `canRedo` may have changed.
 *   - `arrived`(strokes): strokes with data arrived.
 *   - `refused`(error): a node refused a change for ever. It is undone here.
 *   - `deleted`(): the channel was deleted for ever.
 */
export class Editor<T = any> extends Emitter<EditorEvents<T>> {
    /**
     * @param {import('./inkmesh_client.js').InkmeshClient} client Its `ready` must have resolved.
     * @param {string} channel
     * @param {object} [options]
     * @param {boolean} [options.presence] As for client.subscribe().
     * @param {(stroke: object) => void} [options.prepare] Called once for each new stroke with its `data`, before it is in the
     *     drawing. It may add properties.
     * @param {(stroke: object) => unknown} [options.restore] Returns the data with which an erased stroke is drawn again.
     * @param {DrawingCopy} [options.copy] The drawing as it was before. Only what is new is requested.
     */
    constructor(client: import("./inkmesh_client.js").InkmeshClient, channel: string, options?: {
        presence?: boolean;
        prepare?: (stroke: object) => void;
        restore?: (stroke: object) => unknown;
        copy?: DrawingCopy;
    });
    channel: string;
    client: import("./inkmesh_client.js").InkmeshClient;
    subscription: import("./subscription.js").Subscription;
    /** The strokes in painting order. Do not change the list. @returns {readonly import('./drawing.js').DrawnStroke<T>[]} */
    get strokes(): readonly import("./drawing.js").DrawnStroke<T>[];
    /** Strokes of this client that no node has sent back yet. Paint them on top. @returns {OwnStroke<T>[]} */
    get waiting(): OwnStroke<T>[];
    get canUndo(): boolean;
    get canRedo(): boolean;
    /**
     * Draws strokes. They are one step for undo().
     *
     * @param {...T} data Of each stroke, any JSON value.
     * @returns {number[]} Their ops.
     */
    draw(...data: T[]): number[];
    /**
     * Erases strokes of anybody, for everybody.
     *
     * @param {readonly (import('./drawing.js').Stroke | OwnStroke)[]} strokes Elements of `strokes` or `waiting`.
     * @param {object} [options]
     * @param {boolean} [options.sameStep] Undo this together with the last change, as for a movement of an eraser.
     */
    erase(strokes: readonly (import("./drawing.js").Stroke | OwnStroke)[], { sameStep }?: {
        sameStep?: boolean;
    }): void;
    /**
     * Replaces a stroke of anybody, for example when a shape is moved. If several people replace the same stroke, everybody sees the
     * last one of the new strokes.
     *
     * @param {import('./drawing.js').Stroke | OwnStroke} stroke An element of `strokes` or `waiting`.
     * @param {T} data
     * @param {object} [options]
     * @param {boolean} [options.sameStep] Undo this together with the last change, for example if several shapes are moved.
     * @returns {number} The op of the new stroke.
     */
    replace(stroke: import("./drawing.js").Stroke | OwnStroke, data: T, { sameStep }?: {
        sameStep?: boolean;
    }): number;
    /** Erases everything that has arrived. Strokes that others draw at this moment may stay. */
    clear(): void;
    /**
     * Undoes the last change of this client, except for what others have changed since. Erased strokes are published again, as strokes
     * of this client.
     *
     * @returns {boolean} False if there is nothing to undo.
     */
    undo(): boolean;
    /** Repeats the change that was undone last. @returns {boolean} False if there is none. */
    redo(): boolean;
    /**
     * Undo and redo do not bring back strokes with certain data any more.
     *
     * @param {(data: any) => boolean} isMeant
     */
    forget(isMeant: (data: any) => boolean): void;
    /** Stops following the drawing. The client stays connected, and still sends this Editor's changes. */
    close(): void;
    #private;
}
/**
 * A stroke of this client.
 */
export type OwnStroke<T = any> = {
    op: number;
    data: T;
    /**
     * What it replaces.
     */
    removes?: import("./number_ranges.js").Removes;
    /**
     * Its number, if a node has acknowledged it.
     */
    ack?: {
        origin: string;
        seq: number;
    };
};
/**
 * A change of the drawing. Undoing a step is a step, too.
 */
export type Step = {
    /**
     * New strokes. With `shape`: versions of a shape that is or was there. In an undo, the
     * first entry of a shape counts. Without `data`, the shape was not there before the step.
     */
    draw: {
        data?: unknown;
        shape?: string;
    }[];
    /**
     * All versions of their shapes are erased.
     *
     * The part of a drawing that nodes have sent: all strokes up to `cursor`, as `Drawing.content` has them.
     */
    erase: (import("./drawing.js").Stroke | OwnStroke)[];
};
/**
 * A change of the drawing. Undoing a step is a step, too.
 */
export type DrawingCopy = {
    cursor: Record<string, number>;
    strokes: import("./drawing.js").Stroke[];
};
export type EditorEvents<T = any> = {
    changed: [same: number];
    steps: [];
    arrived: [strokes: import("./drawing.js").DrawnStroke<T>[]];
    refused: [error: import("./errors.js").InkmeshError];
    deleted: [];
};
import { Emitter } from './emitter.js';
