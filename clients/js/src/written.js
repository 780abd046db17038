// Verifies that a batch or transaction is in the ledger exactly as the client sent it.

import { Fields, parseJson, toBytes, toText } from "./codec.js";
import { isMissingRoute, RefusedError, UnprovedError } from "./errors.js";
import { cosignedIfNeeded, proving, Unsigned } from "./ledger.js";
import { ProvedReads } from "./proved.js";
import { equal } from "./verifier/bytes.js";
import { parseGrowth } from "./verifier/checkpoint.js";
import { isPresent } from "./verifier/state.js";
import { checkWritten, parseWritten } from "./verifier/written.js";

/**
 * @import { Prover } from "./receipts.js"
 * @import { Trust } from "./trust.js"
 * @import { ProvedWrite } from "./types.js"
 * @import { Part, Sent, SentWrite } from "./verifier/written.js"
 * @typedef {{json: string, evidence: ReturnType<typeof parseWritten>}} Served the proof of a write, parsed but not yet
 *     checked
 */

const PATH = "ledger/written";
const ALL_SIGNATURES = 64;

/**
 * The server reports that a put changed nothing, but the table was never created, so no ledger entry proves that it is
 * write-once.
 */
export class UndeclaredTable extends UnprovedError {}

/**
 * Throws before a write if verifying it would certainly fail: the server is too old, or the client's keys belong to
 * another database.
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
 * Returns the query parameters that request a proof in a write's response, and a function that parses that proof. Older
 * servers ignore the parameters.
 *
 * @param {Prover} prover
 * @param {SentWrite} first the batch's first write, whose shard is the home of the batch
 */
export async function askForEvidence({ trust, signal }, { table, key }) {
  const home = await trust.holder(table, key, signal);
  return {
    query: {
      _signatures: Math.min(trust.signatures, ALL_SIGNATURES),
      _since: (await home.remembered())?.size,
      ...(await trust.trustedKeys(signal)),
    },
    /** @type {(answer: Fields) => Served | undefined} */
    read: (answer) => {
      if (!answer.all.written) {
        return undefined;
      }
      home.offer(answer.list("consistency").map((proof) => parseGrowth(JSON.stringify(proof.all))));
      return { json: JSON.stringify(answer.all), evidence: parseWritten(new Fields(answer.all.written).all) };
    },
  };
}

/**
 * Verifies an acknowledged batch or transaction. Returns each write's ledger, block and sequence, taken only from
 * proofs.
 *
 * @param {Prover} prover
 * @param {Sent} sent
 * @param {string} [ledger] the ledger that recorded the request, according to the server
 * @param {Served} [attached] the proof that came with the write's response; without it, the proof is fetched
 * @returns {Promise<{written: ProvedWrite[], transactionId?: string}>}
 */
export async function proveWritten(prover, sent, ledger, attached) {
  const { trust, signal } = prover;
  const [{ signers, threshold }] = await trust.ledgers(signal);
  const body = sent.isTransaction
    ? { tx_id: sent.id }
    : { request_id: sent.id, ledger, on_behalf_of: sent.onBehalfOf, reference: sent.reference };
  /** @param {Served} served */
  const accept = async ({ json, evidence }) => {
    await prover.checkSigned(evidence.parts, json);
    const checked = await proving(checkWritten(evidence, sent, signers, threshold), json);
    await prover.acceptParts(checked.parts, json);
    return checked;
  };
  /** @param {boolean} cosigned */
  const ask = async (cosigned) => {
    const served = await trust.http.send({ path: PATH, body, query: { cosigned }, signal }, (json) => {
      const { written } = Fields.ofSuccess(json).all;
      return written === null ? undefined : { json, evidence: parseWritten(new Fields(written).all) };
    });
    return served && accept(served);
  };
  const proved = !attached
    ? await cosignedIfNeeded(ask)
    : await accept(attached).catch((error) => {
        if (!(error instanceof Unsigned)) {
          throw error;
        }
        // The members that signed first are not enough of the trusted ones, so request all signatures from now on.
        trust.signatures = ALL_SIGNATURES;
        return ask(true);
      });
  if (proved && !proved.whole) {
    await proveStart(prover, sent, proved.parts[0]);
  }
  /** @type {ProvedWrite[]} */
  const written = [];
  for (const write of sent.writes) {
    const own = proved?.places.get(write);
    if (own || !write.optional) {
      const { header, blockHash, sequence } = own ?? (await proveExisting(prover, write));
      const place = { ledgerId: header.ledgerId, sequence, height: header.height, timestamp: header.timestamp };
      written.push({ table: write.table, key: write.key, deleted: !write.value, ...place, blockHash, existing: !own });
    } else {
      await proveAbsent(prover, write, proved?.parts ?? []);
    }
  }
  return { written, transactionId: proved?.transactionId };
}

/**
 * Handles a proof that does not rule out earlier entries of the same write. For a transaction, checks that with its
 * bundle. A batch has no bundle, so the verdict gets "other-writes".
 *
 * @param {Prover} prover
 * @param {Sent} sent
 * @param {Part} shown
 */
async function proveStart(prover, { id, isTransaction }, shown) {
  if (!isTransaction) {
    prover.verdict.unproved.add("other-writes");
    return;
  }
  const { json, parts } = await prover.bundle(id).catch((error) => {
    const problem = "the server does not show where the transaction begins: upgrade the server";
    throw error instanceof RefusedError ? new UnprovedError(problem, "", error) : error;
  });
  if (parts[0].first !== shown.first || parts[0].outcome.sequence !== shown.outcome.sequence) {
    throw new UnprovedError("the transaction has other writes than those that were sent", json);
  }
}

/**
 * Checks that a key is absent after a transaction that put and then deleted it, which leaves no entry if the key was
 * absent before. Only a state proof can show absence. Without one, the verdict gets "deletes".
 *
 * @param {Prover} prover
 * @param {SentWrite} write
 * @param {Part[]} parts
 */
async function proveAbsent({ trust, signal, verdict }, { table, key }, parts) {
  const { id } = await trust.holder(table, key, signal);
  const outcome = parts.find((part) => part.outcome.header.ledgerId === id)?.outcome;
  try {
    const newest = await new ProvedReads(trust).newestOf(key, { table, at: outcome?.header.height, signal });
    if (!newest || !isPresent(newest, outcome?.header.timestamp ?? Date.now() * 1000)) {
      return;
    }
    if (outcome && newest.sequence < outcome.sequence) {
      throw new UnprovedError(`a key of table ${table} still has its value, but a delete was sent`, newest.proof.state);
    }
  } catch (error) {
    if (!(error instanceof RefusedError)) {
      throw error;
    }
  }
  verdict.unproved.add("deletes");
}

/**
 * Verifies a put that added no entry because its write-once key already had that value, and returns the existing entry.
 * Both the value and the table's policy must be proved: in a versioned table, the equal value could be an old revision.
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
