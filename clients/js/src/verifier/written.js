// Checks the server's proof of a batch or transaction against the writes that the client sent, as
// docs/internals/LEDGER.md specifies under "Evidence of a write". The entry point is checkWritten.

import { parseAuthor } from "./author.js";
import { checkAdjacent, checkBundle, PLAIN_COMMIT, parseBundle } from "./bundle.js";
import { base64, equal, hex, utf8 } from "./bytes.js";
import { checkParsed, mustBeValueOf, parseEntry, parseReceipt } from "./receipt.js";
import { must } from "./refused.js";

/**
 * One put or delete that the client sent. `value` is null for a delete. `optional` marks a delete of a key whose first
 * write in the same transaction was a put; such a delete may leave no entry.
 *
 * @typedef {{table: string, key: Uint8Array, value: Uint8Array | null, ttlSeconds?: number, optional?: boolean}}
 *     SentWrite
 */

/**
 * A batch or transaction as the client sent it.
 *
 * @typedef {object} Sent
 * @property {SentWrite[]} writes for a transaction, only the last write to each key
 * @property {string} id the random request id or transaction id
 * @property {boolean} isTransaction
 * @property {string} [onBehalfOf]
 * @property {string} [reference]
 * @property {number} began when the call began, in milliseconds of `performance.now`
 */

/**
 * @typedef {import("./receipt.js").Key} Key
 * @typedef {Pick<import("./bundle.js").Part, "outcome" | "entries" | "first">} Part
 * @typedef {ReturnType<typeof parseWritten>} Written
 */

/**
 * The allowed deviation of an entry's expiry, in microseconds. A TTL starts by the clock of the member that receives
 * the write, whereas the block's timestamp comes from the leader's clock.
 */
const LIFETIME_TOLERANCE = 60_000_000;

/**
 * Parses the proof of a write, without verifying it.
 *
 * @param {Record<string, unknown>} fields the object `written` in the server's response
 */
export function parseWritten({ parts, request, salts, start }) {
  must(Array.isArray(salts) && Array.isArray(parts), "salts or parts is not a list");
  const { previous, path } = Object(start ?? parts[0]);
  const bundle = JSON.stringify({ bundle: 1, parts: [{ ...parts[0], previous, path }, ...parts.slice(1)] });
  return {
    bundle,
    parts: parseBundle(bundle),
    request: request === null ? null : parseReceipt(String(JSON.stringify(request))),
    salts: salts.map((salt) => (salt === null ? null : base64(salt, "a salt"))),
  };
}

/**
 * Checks the parts of a write's proof, one for each ledger. `closing` is the entry that ends the write, and the only
 * one with the client's random id. `whole` says whether the proof shows that the write has no earlier entries.
 *
 * @param {Written} written
 * @param {Key[][]} signers
 * @param {number} threshold
 * @returns {Promise<{parts: Part[], closing: Part["outcome"], whole: boolean, transactionId?: string}>}
 */
async function checkParts({ bundle, parts: [home, ...others], request }, signers, threshold) {
  const outcome = await checkParsed(home.receipt, signers, threshold);
  if (outcome.table !== "_tx" || (outcome.value && utf8(outcome.value, "the outcome") === PLAIN_COMMIT)) {
    must(others.length === 0 && !request && !outcome.joined, "something follows the end of the batch");
    const { entries } = await checkAdjacent(home, outcome);
    must(!home.previous || !parseEntry(home.previous).joined, "the write has an earlier entry that was not sent");
    const whole = home.previous !== null || home.receipt.index === entries.length;
    return { parts: [{ outcome, entries, first: outcome.sequence - entries.length }], closing: outcome, whole };
  }
  const parts = await checkBundle(bundle, signers, threshold);
  const closing = request ? await checkParsed(request, signers, threshold) : outcome;
  // Equal block hashes prove that the request's entry is in the history of the outcome's checkpoint.
  must(
    !request ||
      (outcome.joined && closing.blockHash === outcome.blockHash && closing.sequence === outcome.sequence + 1),
    "the request does not follow the commit",
  );
  return { parts, closing, whole: true, transactionId: utf8(outcome.key, "the id of the transaction") };
}

/** @param {{table: string, key: Uint8Array}} write */
const nameOf = ({ table, key }) => `${hex(key)} ${table}`;

/**
 * Checks that a proof belongs to this request, and that each of its entries matches a sent write. The result's `places`
 * has the block and sequence of each write that has an entry. The caller must account for the writes without one.
 *
 * @param {Written} written
 * @param {Sent} sent
 * @param {Key[][]} signers
 * @param {number} threshold
 */
export async function checkWritten(written, sent, signers, threshold) {
  const { parts, closing, whole, transactionId } = await checkParts(written, signers, threshold);
  const [table, key] = sent.isTransaction ? ["_tx", sent.id] : ["_requests", `${closing.author}\0${sent.id}`];
  must(
    closing.table === table && equal(closing.key, new TextEncoder().encode(key)),
    "it is about another request than this one",
  );
  const entries = parts.flatMap(({ outcome, entries, first }) =>
    entries.map((entry, i) => ({ entry, place: { ...outcome, sequence: first + i } })),
  );
  must(written.salts.length === entries.length, `it has ${written.salts.length} salts for ${entries.length} entries`);
  const waiting = new Map(sent.writes.map((write) => [nameOf(write), write]));
  const tolerance = LIFETIME_TOLERANCE + (performance.now() - sent.began) * 1000;
  /** @type {Map<SentWrite, Pick<Part["outcome"], "header" | "blockHash" | "sequence">>} */
  const places = new Map();
  for (const [i, { entry, place }] of entries.entries()) {
    const write = waiting.get(nameOf(entry));
    const which = `entry ${place.sequence}`;
    must(write && entry.deleted === (write.value === null), `${which} is none of the writes that were sent`);
    waiting.delete(nameOf(entry));
    const { onBehalfOf, reference } = parseAuthor(entry.author);
    must(
      onBehalfOf === sent.onBehalfOf && reference === sent.reference,
      `${which} has another end user or reference than was sent`,
    );
    if (write.value) {
      must(written.salts[i], `the value of ${which} is erased by now, so it cannot be compared`);
      await mustBeValueOf(entry, write.value, written.salts[i]);
    }
    const expected = parts[0].outcome.header.timestamp + (write.ttlSeconds ?? 0) * 1e6;
    must(
      write.ttlSeconds
        ? entry.expiresAt > 0 && Math.abs(entry.expiresAt - expected) <= tolerance
        : entry.expiresAt === 0,
      `${which} has another expiry than was sent`,
    );
    places.set(write, place);
  }
  return { parts, places, whole, transactionId };
}
