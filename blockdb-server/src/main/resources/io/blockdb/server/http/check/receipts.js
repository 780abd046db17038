// Shows what a receipt or a bundle proves.

import { authorInWords, contents, factsOf, keyOf, stored } from "blockdb/report";
import { html, nothing } from "lit-html";

/**
 * @typedef {Awaited<ReturnType<typeof import("blockdb/verifier").checkReceipt>>} Proved
 * @typedef {Awaited<ReturnType<typeof import("blockdb/verifier").checkBundle>>} Parts
 */

/** Of a larger transaction, only the first entries in each ledger are listed. */
const SHOWN_ENTRIES_MAX = 1000;

/** @param {number} micros since the Unix epoch */
function moment(micros) {
  const fraction = String(micros % 1_000_000).padStart(6, "0");
  return new Date(Math.floor(micros / 1000)).toISOString().replace("T", " ").slice(0, 20) + fraction + " UTC";
}

const signedBy = (/** @type {number} */ count) => `by ${count} ${count === 1 ? "signer" : "signers"}`;
const authorOf = (/** @type {Proved} */ { author }) => (author ? authorInWords(author) : "not recorded");

/**
 * @param {string} proved
 * @param {string} limits
 * @param {[string, unknown][]} facts
 * @param {unknown} doubt replaces the verdict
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
 * @param {Proved} proved
 * @param {unknown} doubt replaces the verdict
 * @param {unknown} agreement with the reader's checkpoint, if there is one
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

/** @param {Parts[number]} part */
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
 * @param {Parts} parts
 * @param {unknown} doubt replaces the verdict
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
