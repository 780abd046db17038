import { toBytes, toKey } from "./codec.js";
import { UnprovedError } from "./errors.js";
import { proving } from "./ledger.js";
import { equal } from "./verifier/bytes.js";
import { ledgerOf } from "./verifier/checkpoint.js";
import { checkEvidence } from "./verifier/evidence.js";

/**
 * @import { Trust } from "./trust.js"
 * @import { EvidenceFile, EvidenceOptions } from "./types.js"
 */

/** In milliseconds. The server makes thousands of receipts before it answers. */
const EVIDENCE_TIMEOUT = 120_000;

/**
 * Fetches and checks an evidence file. It must have all remembered blocks.
 *
 * @param {Trust} trust
 * @param {EvidenceOptions} options
 * @returns {Promise<EvidenceFile>}
 */
export async function fetchEvidence(trust, { table = "default", key: one, prefix, withoutCompleteness, signal }) {
  const oneKey = one !== undefined;
  if (oneKey && prefix !== undefined) {
    throw new TypeError("key cannot be combined with prefix");
  }
  const key = oneKey ? toKey(one) : toBytes(prefix ?? "", "prefix").slice();
  const ledgers = await trust.ledgers(signal);
  const [{ signers, threshold }] = ledgers;
  const before = await Promise.all(ledgers.map((ledger) => ledger.floor(signal)));
  const query = {
    table,
    encoding: "base64",
    [oneKey ? "key" : "prefix"]: key,
    without_completeness: withoutCompleteness,
  };
  const headers = { Accept: "text/html, application/problem+json" };
  const timeout = Math.max(trust.http.timeout, EVIDENCE_TIMEOUT);
  const file = await trust.http.send({ path: "evidence", query, headers, timeout, signal }, String);
  const proved = await proving(checkEvidence(file, signers, threshold), file);
  if (
    proved.table !== table ||
    proved.oneKey !== oneKey ||
    !equal(proved.key, key) ||
    (withoutCompleteness && proved.parts.some((part) => part.complete)) ||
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
  return { html: file, complete: proved.complete, revealedKeys: proved.revealedKeys };
}
