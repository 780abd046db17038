// Templates that show the facts proved by a verified receipt or bundle.

import { authorInWords, contents, factsOf, keyOf, stored } from "blockdb/report";
import { html, nothing } from "lit-html";

/**
 * @typedef {Awaited<ReturnType<typeof import("blockdb/verifier").checkReceipt>>} Proved
 * @typedef {Awaited<ReturnType<typeof import("blockdb/verifier").checkBundle>>} Parts
 */

/** The maximum number of a transaction's entries that are listed for each ledger. */
const SHOWN_ENTRIES_MAX = 1000;

/**
 * Formats a timestamp in UTC, with microsecond precision.
 * @param {number} micros microseconds since the Unix epoch
 */
function moment(micros) {
  const fraction = String(micros % 1_000_000).padStart(6, "0");
  return new Date(Math.floor(micros / 1000)).toISOString().replace("T", " ").slice(0, 20) + fraction + " UTC";
}

const signedBy = (/** @type {number} */ count) => `by ${count} ${count === 1 ? "signer" : "signers"}`;
const authorOf = (/** @type {Proved} */ { author }) => (author ? authorInWords(author) : "not recorded");

/**
 * Renders a verdict, followed by a list of facts.
 * @param {string} proved a sentence that says what is proved
 * @param {string} limits a sentence that says what is not proved
 * @param {[string, unknown][]} facts
 * @param {unknown} doubt a warning to show instead of the verdict, or undefined
 */
function shown(proved, limits, facts, doubt) {
  return html`<article class="report">
    ${
      doubt ??
      html`<section class="outcome valid" role="status">
        <h2>Verified: ${proved}</h2>
        <p>${limits}</p>
      </section>`
    }
    <div class="ledger">${factsOf(facts)}</div>
  </article>`;
}

/**
 * Renders the result of checking a receipt.
 * @param {Proved} proved
 * @param {unknown} doubt a warning to show instead of the verdict, or undefined
 * @param {unknown} agreement the sentences that compare the receipt with the user's checkpoints; false if the user gave
 *     none
 */
export function receiptOf(proved, doubt, agreement) {
  const { header, checkpoint, value } = proved;
  const put =
    value === null
      ? "This entry is in the ledger. The receipt does not include its value."
      : "This value is in the ledger, unchanged.";
  return shown(
    proved.deleted ? "The deletion of this key is in the ledger." : put,
    "Not proved: that there is no newer value of this key, and that the value has not been erased or has not expired since.",
    [
      ["Table", stored(proved.table)],
      ["Key", keyOf(proved.key)],
      ["Value", value && contents(value, true)],
      ["Written", moment(header.timestamp) + ", by the writer’s clock"],
      ["Expires", proved.expiresAt !== 0 && moment(proved.expiresAt)],
      ["Author", authorOf(proved)],
      ["Place", `entry ${proved.sequence}, in block ${header.height} of ${checkpoint.size}`],
      ["Batch", proved.joined && "the next entry of the block was written together with this one"],
      ["Ledger", checkpoint.origin],
      ["Signed", signedBy(proved.signed)],
      ["History", agreement],
    ],
    doubt,
  );
}

/**
 * Renders a transaction's writes in one ledger.
 * @param {Parts[number]} part
 */
function writesOf({ outcome, entries, first }) {
  const listed = entries
    .slice(0, SHOWN_ENTRIES_MAX)
    .map(
      ({ deleted, table, key }, i) =>
        html`<li>entry ${first + i}, ${deleted ? "delete" : "put"} in table ‘${stored(table)}’: ${keyOf(key)}</li>`,
    );
  const more = entries.length - listed.length;
  return html`${outcome.checkpoint.origin}, block ${outcome.header.height}, signed ${signedBy(outcome.signed)}
    ${entries.length === 0 ? html`<p>It has only read here.</p>` : html`<ul class="writes">${listed}</ul>`}
    ${more === 0 ? nothing : `and ${more.toLocaleString("en")} more, which blockdb-cli check lists`}`;
}

/**
 * Renders the result of checking a transaction's bundle.
 * @param {Parts} parts
 * @param {unknown} doubt a warning to show instead of the verdict, or undefined
 */
export function transactionOf(parts, doubt) {
  const commit = parts[0].outcome;
  return shown(
    "All of this transaction has happened.",
    "Of the values, only the digests are verified. The receipt of an entry proves its value.",
    [
      ["Transaction", keyOf(commit.key)],
      ["Written", moment(commit.header.timestamp) + ", by the writer’s clock"],
      ["Author", authorOf(commit)],
      ...parts.map((part) => /** @type {[string, unknown]} */ (["Ledger", writesOf(part)])),
    ],
    doubt,
  );
}
