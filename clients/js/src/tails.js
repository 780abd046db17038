// Remembers the newest checked tail of each proved table, so that the server sends only the later entries.

import { proving } from "./ledger.js";
import { checkTailed } from "./verifier/tail.js";

/**
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Page, Question } from "./verifier/state.js"
 * @import { ProvedTail, Tail } from "./verifier/tail.js"
 */

const TAILS_MAX = 64;

/** One get of the present, which takes a tail instead of waiting for a root. */
export class TailedGet {
  #tails;
  #ledger;
  #name;
  #known;
  /** @type {ProvedTail | undefined} */
  #checked;

  /**
   * @param {Map<string, ProvedTail>} tails those of the client
   * @param {TrustedLedger} ledger
   * @param {string} table
   */
  constructor(tails, ledger, table) {
    this.#tails = tails;
    this.#ledger = ledger;
    this.#name = ledger.id + table;
    this.#known = tails.get(this.#name);
    /** The value of the parameter `_tail`. */
    this.parameter = `${this.#known?.start ?? 0}.${this.#known?.count.size ?? 0}`;
  }

  /**
   * Checks an answer with a tail. Its evidence is in a form that every checker reads: the receipt of the key's entry if the
   * tail has one, and otherwise the page.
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
        await ledger.newest(signal); // If the history was changed, that is the better message.
      }
      throw error;
    });
    this.#checked = checked;
    if (known?.count.size !== to) {
      // One of these trees is mostly the remembered one, which saves a request.
      ledger.offer([
        { from: page.receipt.checkpoint.size, to, path: tail.rootPath },
        ...(known && tail.knownPath ? [{ from: known.count.size, to, path: tail.knownPath }] : []),
      ]);
    }
    const { tail: shown, ...alone } = JSON.parse(json);
    const receipt = index < 0 ? undefined : JSON.stringify(shown.receipts[index]);
    return { ...proved, json: JSON.stringify(alone), receipt };
  }

  /** Call it once the count continues the remembered checkpoint. */
  remember() {
    if (this.#checked && this.#checked.count.size >= (this.#tails.get(this.#name)?.count.size ?? 0)) {
      if (this.#tails.size > TAILS_MAX) {
        this.#tails.clear();
      }
      this.#tails.set(this.#name, this.#checked);
    }
  }
}
