// Proves that a batch or a transaction is in the ledger as it was sent.

import { Fields, parseJson, toBytes, toText } from "./codec.js";
import { isMissingRoute, RefusedError, UnprovedError } from "./errors.js";
import { cosignedIfNeeded, proving } from "./ledger.js";
import { equal } from "./verifier/bytes.js";
import { checkWritten, parseWritten } from "./verifier/written.js";

/**
 * @import { Prover } from "./receipts.js"
 * @import { Trust } from "./trust.js"
 * @import { ProvedWrite } from "./types.js"
 * @import { Sent, SentWrite } from "./verifier/written.js"
 */

const PATH = "ledger/written";

/** The server says that a put has changed nothing, and its table has no rules in the ledger that could prove that. */
export class UndeclaredTable extends UnprovedError {}

/**
 * Finds out before a write what would stop its proof in any case: an old server, or the keys of another database.
 *
 * @param {Trust} trust
 * @param {AbortSignal} [signal]
 */
export async function checkCanProve(trust, signal) {
  await trust.http.json({ path: PATH, body: {}, signal }, String).catch((error) => {
    const message = "this server is too old for verified writes; nothing was written";
    throw isMissingRoute(error)
      ? new RefusedError({ status: error.status, code: error.code, reason: error.reason, message })
      : error;
  });
  await trust.ledgers(signal);
}

/**
 * The place of each write, from the evidence alone.
 *
 * @param {Prover} prover
 * @param {Sent} sent
 * @param {string} [ledger] where the server says that the request is
 * @returns {Promise<{written: ProvedWrite[], transactionId?: string}>}
 */
export async function proveWritten(prover, sent, ledger) {
  const { trust, signal } = prover;
  const [{ signers, threshold }] = await trust.ledgers(signal);
  const body = sent.isTransaction ? { tx_id: sent.id } : { request_id: sent.id, ledger };
  const proved = await cosignedIfNeeded(async (cosigned) => {
    const { json, evidence } = await trust.http.send({ path: PATH, body, query: { cosigned }, signal }, (json) => {
      const { written } = Fields.ofSuccess(json).all;
      return { json, evidence: written === null ? undefined : parseWritten(new Fields(written).all) };
    });
    if (!evidence) {
      return undefined;
    }
    await prover.checkSigned(evidence.parts, json);
    const checked = await proving(checkWritten(evidence, sent, signers, threshold), json);
    await prover.acceptParts(checked.parts, json);
    return checked;
  });
  /** @type {ProvedWrite[]} */
  const written = [];
  for (const write of sent.writes) {
    const own = proved?.places.get(write);
    if (own || !write.optional) {
      const { header, blockHash, sequence } = own ?? (await proveExisting(prover, write));
      const place = { ledgerId: header.ledgerId, sequence, height: header.height, timestamp: header.timestamp };
      written.push({ table: write.table, key: write.key, deleted: !write.value, ...place, blockHash, existing: !own });
    }
  }
  return { written, transactionId: proved?.transactionId };
}

/**
 * A put adds no entry if its write-once key already has the value. Both must be proved: in a versioned table the equal value
 * could be an old one.
 *
 * @param {Prover} prover
 * @param {SentWrite} write
 */
async function proveExisting(prover, { table, key, value, ttlSeconds }) {
  const entry = value && !ttlSeconds ? await prover.receipt({ table, key }) : undefined;
  if (!value || !entry?.value || !equal(entry.value, value) || entry.expiresAt !== 0) {
    throw new UnprovedError(`the server proves no entry for a write to table ${table}`, entry?.text);
  }
  if (table !== "default") {
    const { ledgerId } = entry.header;
    const rules = await prover.receipt({ table: "_tables", key: toBytes(table, "a table"), ledgerId });
    if (!rules) {
      throw new UndeclaredTable(`nobody has created table ${table}, so nothing proves that it is write-once`);
    }
    if (!rules.value || new Fields(parseJson(toText(rules.value))).all.policy !== "write-once") {
      throw new UnprovedError(`the server proves only an older entry for a write to table ${table}`, entry.text);
    }
  }
  return entry;
}
