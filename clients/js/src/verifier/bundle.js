// Checks a transaction's bundle using only public keys, as docs/internals/LEDGER.md specifies. The entry point is
// checkBundle.

import { base64, equal, hex } from "./bytes.js";
import { hashesOf, mustHave, StrictJson } from "./json.js";
import { checkParsed, parseEntry, receiptOf } from "./receipt.js";
import { must, reading } from "./refused.js";
import { leafHash, rangeRoot } from "./tree.js";

const PARTS_MAX = 64;
export const PLAIN_COMMIT = '{"outcome":"committed"}';

/**
 * The verified writes of a transaction in one ledger.
 *
 * @typedef {object} Part
 * @property {import("./receipt.js").Proved} outcome the transaction's entry in `_tx`
 * @property {string} value the value of `outcome`
 * @property {import("./receipt.js").Entry[]} entries the writes, which directly precede `outcome`
 * @property {number} first the sequence of the first write
 * @property {string} written the count and digest of the writes, as the JSON fields that the commit record has for them
 */

/**
 * A late write: its transaction committed within a cross-shard snapshot, but its shard applied it only after that
 * snapshot. It still belongs to the snapshot. `bundle` is the JSON that proves the write.
 *
 * @typedef {{table: string, key: Uint8Array, ledgerId: string, sequence: number, bundle: string}} LateEntry
 */

/**
 * Returns whether JSON text begins like a bundle, which distinguishes it from a receipt.
 *
 * @param {string} text
 * @returns {boolean}
 */
export function isBundle(text) {
  return /^\s*\{\s*"bundle"/.test(text);
}

/**
 * Parses a bundle into its parts, without verifying them.
 *
 * @param {string} text
 */
export function parseBundle(text) {
  const fields = new StrictJson(text).whole();
  must(fields.get("bundle") === 1, "the bundle has a version that this verifier does not know");
  mustHave(fields, ["bundle", "parts"]);
  const parts = fields.get("parts");
  must(Array.isArray(parts) && parts.length >= 1 && parts.length <= PARTS_MAX, `a bundle has 1 to ${PARTS_MAX} parts`);
  return parts.map((part) => {
    mustHave(part, ["outcome", "previous", "entries", "path"]);
    const [outcome, entries] = [part.get("outcome"), part.get("entries")];
    must(outcome instanceof Map && Array.isArray(entries), "a part lacks its outcome or its entries");
    return {
      receipt: receiptOf(outcome),
      previous: part.get("previous") === null ? null : base64(part.get("previous"), "previous"),
      entries: entries.map((entry) => base64(entry, "an entry")),
      path: hashesOf(part, "path"),
    };
  });
}

/**
 * Checks that the entries of a bundle's part directly precede the part's outcome in the same batch, by a Merkle range
 * proof. Returns the parsed entries and their leaf hashes.
 *
 * @param {ReturnType<typeof parseBundle>[number]} part
 * @param {import("./receipt.js").Proved} outcome
 */
export async function checkAdjacent({ receipt, previous, entries: data, path }, outcome) {
  const entries = data.map(parseEntry);
  must(
    entries.every((entry) => entry.joined),
    "an entry belongs to another batch than the outcome",
  );
  const leaves = await Promise.all(data.map(leafHash));
  const range = [...(previous === null ? [] : [await leafHash(previous)]), ...leaves, await leafHash(receipt.entry)];
  const root = await rangeRoot(range, receipt.index + 1 - range.length, outcome.header.entries, path);
  must(equal(root, outcome.header.entriesRoot), "the entries are not in the block");
  return { entries, leaves };
}

/**
 * Checks one part of a bundle: its outcome's receipt, and that its entries precede the outcome. These are steps 1 to 3
 * of "Bundle" in docs/internals/LEDGER.md.
 *
 * @param {ReturnType<typeof parseBundle>[number]} part
 * @param {import("./receipt.js").Key[][]} signers
 * @param {number} threshold
 * @returns {Promise<Part>}
 */
async function checkPart(part, signers, threshold) {
  const { receipt, previous } = part;
  const outcome = await checkParsed(receipt, signers, threshold);
  must(outcome.table === "_tx" && outcome.value !== null, "an outcome is not an entry of _tx with its value");
  const value = new TextDecoder("utf-8", { ignoreBOM: true }).decode(outcome.value);
  if (value === PLAIN_COMMIT && receipt.index > part.entries.length) {
    must(
      previous !== null && !parseEntry(previous).joined,
      "previous is not the end of another batch, so entries may be missing",
    );
  } else {
    must(previous === null, "previous must be null");
  }
  const { entries, leaves } = await checkAdjacent(part, outcome);
  const digest = hex(await rangeRoot(leaves, 0, leaves.length, []));
  return {
    outcome,
    value,
    entries,
    first: outcome.sequence - entries.length,
    written: `"entries":${entries.length},"digest":"${digest}"`,
  };
}

/**
 * Checks a bundle, or throws `Refused`. Returns one part for each ledger. The first is that of the home shard, which
 * has the commit record.
 *
 * @param {string} text the bundle's JSON
 * @param {import("./receipt.js").Key[][]} signers the result of `parseSigners`
 * @param {number} threshold how many of the signers must have signed, in each ledger
 * @returns {Promise<Part[]>}
 */
export async function checkBundle(text, signers, threshold) {
  const parts = [];
  for (const part of reading(() => parseBundle(text))) {
    parts.push(await checkPart(part, signers, threshold));
  }
  const [home, ...others] = parts;
  const ledger = (/** @type {Part} */ part) => part.outcome.header.ledgerId;
  must(
    others.every((part) => equal(part.outcome.key, home.outcome.key)),
    "a part belongs to another transaction",
  );
  must(new Set(parts.map(ledger)).size === parts.length, "two parts belong to the same ledger");
  if (home.value === PLAIN_COMMIT) {
    must(others.length === 0 && !home.outcome.joined, "something follows the commit of a ledger without shards");
    return parts;
  }
  // Rebuild the outcome records that these parts imply, and compare them with the proved ones as strings.
  const named = others.map((part) => {
    const prepared = Number(/"prepared":([0-9]{1,16}),/.exec(part.value)?.[1]);
    const done =
      `{"outcome":"done","home":"${ledger(home)}","decision":${home.outcome.sequence},` +
      `"prepared":${prepared},"entries":${part.entries.length}}`;
    must(part.value === done && prepared < part.first, `ledger ${ledger(part)} has not finished this decision`);
    return `{"ledger":"${ledger(part)}","prepared":${prepared},${part.written}}`;
  });
  must(
    home.value === `{"outcome":"committed",${home.written},"parts":[${named.join(",")}]}`,
    "the first outcome is not the commit of exactly these parts and entries",
  );
  return parts;
}

/**
 * Returns the writes of a transaction that its shards applied after a cross-shard snapshot. Throws `Refused` unless the
 * snapshot contains the transaction's commit.
 *
 * @param {Part[]} parts
 * @param {(ledgerId: string) => number | undefined} heightOf returns the snapshot's height in a ledger; undefined to
 *     ignore that ledger
 * @param {string} bundle the bundle's JSON, which is attached to each result
 * @returns {LateEntry[]}
 */
export function lateEntries(parts, heightOf, bundle) {
  const home = parts[0].outcome.header;
  must(home.height <= (heightOf(home.ledgerId) ?? -1), "a transaction is not committed within the cut");
  return parts.flatMap(({ outcome: { header }, entries, first }) =>
    header.height > (heightOf(header.ledgerId) ?? header.height)
      ? entries.map(({ table, key }, i) => ({ table, key, ledgerId: header.ledgerId, sequence: first + i, bundle }))
      : [],
  );
}
