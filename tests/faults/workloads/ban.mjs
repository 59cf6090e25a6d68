// A deletion or a revocation. It takes time to reach a node, so the rules about it use the order of events instead of a time limit.
export class Ban {
  /** The tick at which an audit had seen every node apply it. */
  everywhereAt = Infinity;
  /** process -> the tick of its first refusal */
  #refusals = new Map();

  constructor(checker, kind) {
    this.checker = checker;
    this.write = checker.newWrite(kind);
  }

  refusedBy(process) {
    if (!this.#refusals.has(process)) this.#refusals.set(process, this.checker.tick());
  }

  /** The process started on an empty disk after a loss of `ack` or more disks, and no audit has seen it get the ban back. */
  mayAwaitRestore(process, asked) {
    const wasAudited = process.startedAt < this.everywhereAt && this.everywhereAt < asked;
    return this.write.sentAt < process.lostAt && !wasAudited && !(this.#refusals.get(process) < asked);
  }

  /**
   * Why `process` had to refuse a request of the tick `asked`, or undefined. `hasCaughtUp`: its answer implies that it has caught up since its
   * start. `mayHaveForgotten`: its disk went back, and its answer does not imply that.
   */
  reasonToRefuse(process, asked, { hasCaughtUp, mayHaveForgotten }) {
    if (this.#refusals.get(process) < asked) return 'this process has refused it before';
    if (hasCaughtUp && this.checker.isDue(this.write, process.startedAt))
      return 'it was acknowledged before this process started';
    if (this.everywhereAt < Math.min(asked, this.checker.restoredTo) && !mayHaveForgotten)
      return 'all nodes have refused it before';
    return undefined;
  }
}
