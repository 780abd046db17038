import { UnprovedError } from "./errors.js";
import { proving } from "./ledger.js";
import { equal } from "./verifier/bytes.js";
import { ledgerOf } from "./verifier/checkpoint.js";
import { checkEvidence } from "./verifier/evidence.js";

/** @import { Trust } from "./trust.js" */

/** In milliseconds. The server makes thousands of receipts before it answers. */
const EVIDENCE_TIMEOUT = 120_000;

/**
 * Fetches and checks an evidence file. It must have all remembered blocks.
 *
 * @param {Trust} trust
 * @param {string} table
 * @param {boolean} oneKey
 * @param {Uint8Array} key the key or the prefix
 * @param {AbortSignal} [signal]
 */
export async function fetchEvidence(trust, table, oneKey, key, signal) {
  const ledgers = await trust.ledgers(signal);
  const [{ signers, threshold }] = ledgers;
  const before = await Promise.all(ledgers.map((ledger) => ledger.remembered()));
  const query = { table, encoding: "base64", [oneKey ? "key" : "prefix"]: key };
  const headers = { Accept: "text/html, application/problem+json" };
  const timeout = Math.max(trust.http.timeout, EVIDENCE_TIMEOUT);
  const file = await trust.http.send({ path: "evidence", query, headers, timeout, signal }, String);
  const proved = await proving(checkEvidence(file, signers, threshold), file);
  if (
    proved.table !== table ||
    proved.oneKey !== oneKey ||
    !equal(proved.key, key) ||
    proved.foundPage !== proved.page ||
    proved.parts.some(
      ({ head, shard, shards }) => shards !== ledgers.length || ledgerOf(head.origin) !== ledgers[shard].id,
    )
  ) {
    throw new UnprovedError("the answer is not the evidence file that was asked for", file);
  }
  for (const { head, shard } of proved.parts) {
    await ledgers[shard].advance(head, before[shard], signal);
  }
  return file;
}
