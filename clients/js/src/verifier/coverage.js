// How far the evidence of one part goes.

/**
 * @typedef {object} Coverage
 * @property {"nothing" | "corrections" | "writes"} proves what its hashes show to be complete
 * @property {number} end the block after the last proved one; without a proof, after the period
 * @property {number} reach the time up to which the ledger has no block from `end` on; 0 if the part shows no time
 * @property {number} needed the last block on which the part relies
 */

/** The blocks that the checker has found in the checkpoint. */
export class KnownBlocks {
  /** @type {Map<number, number>} */
  #times = new Map();
  #needed = 0;

  /** @param {{height: number, timestamp: number}} header */
  dated({ height, timestamp }) {
    this.#times.set(height, timestamp);
  }

  /** @param {number} height */
  reliesOn(height) {
    this.#needed = Math.max(this.#needed, height);
  }

  /**
   * Block times never go back, so the block at the end shows that nothing else was written before its time.
   *
   * @param {Coverage["proves"]} proves
   * @param {number} end
   * @returns {Coverage}
   */
  coverage(proves, end) {
    const last = Math.max(...[...this.#times.keys()].filter((height) => height < end));
    const reach = Math.max(this.#times.get(last) ?? 0, (this.#times.get(end) ?? 0) - 1);
    return { proves, end, reach, needed: Math.max(this.#needed, this.#times.has(end) ? end : end - 1) };
  }
}
