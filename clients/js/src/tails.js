// A tail is the entries written to a proved table since its last root. The client caches each table's latest checked
// tail, so that the server needs to send only newer entries.

import { proving } from "./ledger.js";
import { checkTailed } from "./verifier/tail.js";

/**
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Page, Question } from "./verifier/state.js"
 * @import { ProvedTail, Tail } from "./verifier/tail.js"
 */

const TAILS_MAX = 64;

/** One proved get of a key's current value, which accepts a tail instead of waiting for the table's next root. */
export class TailedGet {
  #tails;
  #ledger;
  #name;
  #known;
  /**
   * The tail that `check` has verified, for `remember` to cache.
   *
   * @type {ProvedTail | undefined}
   */
  #checked;

  /**
   * @param {Map<string, ProvedTail>} tails the client's cache, by ledger id and table
   * @param {TrustedLedger} ledger
   * @param {string} table
   */
  constructor(tails, ledger, table) {
    this.#tails = tails;
    this.#ledger = ledger;
    this.#name = ledger.id + table;
    this.#known = tails.get(this.#name);
    /** The value of the query parameter `_tail`: the block range of the cached tail, or "0.0" if there is none. */
    this.parameter = `${this.#known?.start ?? 0}.${this.#known?.count.size ?? 0}`;
  }

  /**
   * Checks a response that has a tail. The result's proof is in a format that every verifier reads: the receipt of the
   * key's entry if that is in the tail, and otherwise the page without the tail.
   *
   * @param {{page: Page, tail: Tail, json: string}} answer
   * @param {Question} question
   * @param {AbortSignal} [signal]
   */
  async check({ page, tail, json }, question, signal) {
    const [ledger, known, to] = [this.#ledger, this.#known, tail.count.size];
    const checking = checkTailed(page, tail, question, known, ledger.signers, ledger.threshold);
    const { proved, index, checked } = await proving(checking, json).catch(async (error) => {
      if (this.#tails.delete(this.#name)) {
        await ledger.newest(signal); // Throws the more precise LedgerConflictError if the history was forked.
      }
      throw error;
    });
    this.#checked = checked;
    if (known?.count.size !== to) {
      // Cache these consistency proofs. One of them usually starts at the remembered checkpoint, which saves a request.
      ledger.offer([
        { from: page.receipt.checkpoint.size, to, path: tail.rootPath },
        ...(known && tail.knownPath ? [{ from: known.count.size, to, path: tail.knownPath }] : []),
      ]);
    }
    const { tail: shown, ...alone } = JSON.parse(json);
    const receipt = index < 0 ? undefined : JSON.stringify(shown.receipts[index]);
    return { ...proved, json: JSON.stringify(alone), receipt };
  }

  /**
   * Caches the checked tail, unless a newer one is cached. Call this only after the tail's checkpoint has been found
   * consistent with the remembered one.
   */
  remember() {
    if (this.#checked && this.#checked.count.size >= (this.#tails.get(this.#name)?.count.size ?? 0)) {
      if (this.#tails.size > TAILS_MAX) {
        this.#tails.clear();
      }
      this.#tails.set(this.#name, this.#checked);
    }
  }
}
