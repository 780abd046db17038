// Determines which blocks and times are covered by the proofs in one shard's part of an evidence file.

/**
 * @typedef {object} Coverage
 * @property {"nothing" | "corrections" | "writes"} proves what the part proves to be complete: all writes, only writes
 *     to existing keys ("corrections"), or nothing
 * @property {number} end the exclusive end height of the proved blocks or, without a proof, of the period
 * @property {number} reach the time up to which the blocks before `end` are known to be the whole ledger, in
 *     microseconds since the Unix epoch; 0 if the part shows no time
 * @property {number} needed the height of the last block that the part's proofs depend on
 */

/**
 * Collects the blocks that were proved while checking one part of an evidence file, and computes the part's `Coverage`.
 */
export class KnownBlocks {
  /**
   * The proved block timestamps, by height.
   *
   * @type {Map<number, number>}
   */
  #times = new Map();
  #needed = 0;

  /**
   * Records a block's proved timestamp.
   *
   * @param {{height: number, timestamp: number}} header
   */
  dated({ height, timestamp }) {
    this.#times.set(height, timestamp);
  }

  /**
   * Records that the part's proofs depend on a block.
   *
   * @param {number} height
   */
  reliesOn(height) {
    this.#needed = Math.max(this.#needed, height);
  }

  /**
   * Returns the coverage of the blocks before `end`. Block timestamps never decrease, so if the time of block `end` is
   * known, the coverage reaches to just before that time.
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
