const SENTENCES = {
  newest: "That an entry is the newest one is the server's word.",
  absent: "That the key is absent is the server's word.",
  complete: "That no row is missing is the server's word.",
  gaps: "The condition could not compare some values, so records may be missing.",
  author: "That no principal has this name is the server's word. Give an id, or /NAME for an end user.",
  erasures: "That no further value was erased is the server's word.",
  expiry: "The time of the block, which decides what had expired, is the server's word.",
  withheld: "The server withholds a value, and proves no erasure.",
  time: "The time is unproved: that these blocks end at it is the server's word.",
  "later-block": "No later block was shown, so the answer is as new as the newest checkpoint that the client knows.",
  "last-seconds": "With shards, the answer may lack blocks of the last two seconds before its time.",
  transactions: "Each shard answers after its own block. That every transaction is whole is the server's word.",
  conditions: "That the reads and conditions of the write have held is the server's word.",
  deletes: "A delete has no entry. That its key was absent is the server's word.",
  "other-writes": "That the batch has no other writes is the server's word.",
};

/** @typedef {keyof typeof SENTENCES} Unproved names an aspect of a result that the call could not prove */

/**
 * Reports what one verified call has proved, and what rests on the server's assertion alone. Pass a new instance as the
 * option `verdict`, and the call fills it in. For a list, the verdict covers the rows yielded so far. If the call
 * throws, the verdict is meaningless.
 */
export class Verdict {
  /**
   * The client's public keys that signed the call's proofs.
   *
   * @readonly
   * @type {Set<string>}
   */
  keys = new Set();
  /**
   * For each ledger id, the height of the last block in the state that was read. A read of the current state that is
   * verified only by receipts adds none.
   *
   * @readonly
   * @type {Map<string, number>}
   */
  heights = new Map();
  /**
   * The aspects of the result that are not proved.
   *
   * @readonly
   * @type {Set<Unproved>}
   */
  unproved = new Set();

  /**
   * Returns an explanatory sentence for each item of `unproved`.
   *
   * @returns {string[]}
   */
  sentences() {
    return [...this.unproved].map((word) => SENTENCES[word]);
  }
}

/**
 * Returns whether a call's options request verification, or undefined if they do not specify it. A `verdict` implies
 * verification, so combining it with `verify: false` throws a `TypeError`.
 *
 * @param {{verify?: boolean, verdict?: Verdict}} options
 * @returns {boolean | undefined}
 */
export function asksToVerify({ verify, verdict }) {
  if (verdict && verify === false) {
    throw new TypeError("a call with verify: false has no verdict");
  }
  return verdict ? true : verify;
}
