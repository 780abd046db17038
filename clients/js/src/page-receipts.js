// Verifies the entries of a scan by the receipts embedded in its pages, which saves a request for each entry.

import { Fields } from "./codec.js";
import { StaleCheckpointError } from "./errors.js";
import { Unsigned } from "./ledger.js";
import { factsOf } from "./receipts.js";
import { parseReceipt } from "./verifier/receipt.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Prover, Served } from "./receipts.js"
 * @import { Call, Page } from "./types.js"
 * @import { Checkpoint as Note } from "./verifier/checkpoint.js"
 */

/**
 * Matches a `receipt` field in a page's JSON. A receipt has no nested objects, so the first closing brace outside a
 * string ends it.
 */
const RECEIPT = /"receipt"\s*:\s*(\{[^"{}\\]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"{}\\]*)*\})/g;

/**
 * Verifies the entries of one scan by the receipts embedded in its pages. If an entry's embedded receipt is missing,
 * stale or lacks signatures, the receipt is fetched separately. So is the receipt of an erasable value, which may be
 * erased before the iterator reaches it.
 */
export class PageReceipts {
  #prover;
  /**
   * For each ledger, the oldest checkpoint that a receipt of the current page may have.
   *
   * @type {Map<TrustedLedger, Note | undefined>}
   */
  #before = new Map();
  /**
   * The embedded receipt of each listed entry, not yet checked.
   *
   * @type {WeakMap<Entry, Served>}
   */
  #served = new WeakMap();
  #cosigned = false;
  #erasable = false;

  /** @param {Prover} prover */
  constructor(prover) {
    this.#prover = prover;
  }

  /**
   * Fetches a page with embedded receipts in place of values and authors. Once the table is known to be erasable, it
   * fetches only the keys.
   *
   * @param {Call} call
   * @param {(page: Fields) => Page<Entry>} read
   * @returns {Promise<Page<Entry>>}
   */
  async fetchPage(call, read) {
    const { trust, signal } = this.#prover;
    const ledgers = await trust.ledgers(signal);
    await Promise.all(ledgers.map(async (ledger) => this.#before.set(ledger, await ledger.floor(signal))));
    const kind = this.#cosigned || ledgers[0].threshold > 1 ? "cosigned" : "true";
    const query = { ...call.query, authors: undefined, keys_only: true, _receipts: this.#erasable ? undefined : kind };
    return trust.http.send({ ...call, query }, (body) => {
      // Wrap each receipt in a JSON string, so that the strict parser and the caller get its original text.
      const fields = Fields.ofSuccess(body.replace(RECEIPT, (_field, text) => `"receipt":${JSON.stringify(text)}`));
      const page = read(fields);
      for (const [i, listed] of fields.list("entries").entries()) {
        const text = listed.textIfAny("receipt");
        if (text !== undefined) {
          this.#served.set(page.items[i], { text, receipt: parseReceipt(text) });
        }
      }
      return page;
    });
  }

  /**
   * Verifies a listed entry, and returns the entry that its receipt proves.
   *
   * @param {Entry} claimed an unverified entry of the current page
   * @returns {Promise<Entry>}
   */
  async confirm(claimed) {
    const [prover, served] = [this.#prover, this.#served.get(claimed)];
    if (served?.receipt.salt?.length) {
      this.#erasable = true;
    } else if (served) {
      const ledger = await prover.ledgerOf(claimed);
      try {
        return prover.complete(factsOf(await prover.accept(ledger, claimed, served, this.#before.get(ledger))));
      } catch (error) {
        if (error instanceof Unsigned) {
          this.#cosigned = true;
        } else if (!(error instanceof StaleCheckpointError)) {
          throw error;
        }
      }
    }
    return prover.confirm(claimed);
  }
}
