// Proves single entries by their receipts, and transactions by their bundles.

import { Entry } from "./entry.js";
import { absentIf, UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { cosignedIfNeeded, proving } from "./ledger.js";
import { checkBundle, parseBundle } from "./verifier/bundle.js";
import { equal } from "./verifier/bytes.js";
import { ledgerOf } from "./verifier/checkpoint.js";
import { checkParsed, parseReceipt } from "./verifier/receipt.js";
import { checkWitnesses } from "./verifier/witnesses.js";

/**
 * @import { Http } from "./http.js"
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Trust } from "./trust.js"
 * @import { Bundle, Call } from "./types.js"
 * @import { Checkpoint as Note } from "./verifier/checkpoint.js"
 * @import { Receipt } from "./verifier/receipt.js"
 * @import { Policy } from "./verifier/witnesses.js"
 */

/** @typedef {{text: string, receipt: Receipt}} Served */

/**
 * @param {Http} http
 * @param {Call} call
 * @returns {Promise<Served>}
 */
export function fetchReceipt(http, call) {
  return http.send(call, (text) => ({ text, receipt: parseReceipt(text) }));
}

/**
 * Checks a receipt, and remembers its checkpoint.
 *
 * @param {TrustedLedger} ledger
 * @param {Served} served
 * @param {Note} [before] the checkpoint that was remembered when the call asked
 * @param {AbortSignal} [signal]
 */
export async function acceptReceipt(ledger, { receipt, text }, before, signal) {
  await ledger.checkSigned(receipt.checkpoint, text);
  const proved = await proving(checkParsed(receipt, ledger.signers, ledger.threshold), text);
  await ledger.advance(receipt.checkpoint, before, signal);
  const { table, key, value, deleted, sequence, author, header } = proved;
  const place = { ledgerId: ledger.id, sequence, height: header.height, timestamp: header.timestamp };
  const proof = { receipt: text, signers: proved.signed };
  return new Entry({
    table,
    key: key.slice(),
    value,
    deleted,
    author,
    expiresAt: proved.expiresAt || undefined,
    ...place,
    proof,
  });
}

/**
 * Proves the entry of a key with this sequence, or its newest one. Undefined if the server says that there is none.
 *
 * @param {Trust} trust
 * @param {string} table
 * @param {Uint8Array} key
 * @param {number} [sequence]
 * @param {AbortSignal} [signal]
 * @param {{ witnesses?: Policy, ledgerId?: string }} [options] `ledgerId` says whose system table is meant
 * @returns {Promise<Entry | undefined>}
 */
export async function proveEntry(trust, table, key, sequence, signal, { witnesses, ledgerId } = {}) {
  const system = table.startsWith("_");
  const ledger = await (system ? trust.ledger(ledgerId, signal) : trust.holder(table, key, signal));
  const named = system ? ledger.parameter : undefined;
  /** @param {boolean} cosigned */
  const prove = async (cosigned) => {
    // Witnesses cosign only from time to time, so their checkpoint may be older than the remembered one.
    const before = witnesses ? undefined : await ledger.remembered();
    const call = {
      ...keyRoute("receipt", table, key, { sequence, ledger: named, cosigned, witnessed: Boolean(witnesses) }),
      signal,
    };
    const served = await fetchReceipt(trust.http, call).catch(absentIf("NotFound"));
    if (!served) {
      // A server that was rewound has lost keys. That does not pass for absence, unless it also lies about its checkpoint.
      await ledger.newest(signal);
      return undefined;
    }
    const { receipt, text } = served;
    if (receipt.table !== table || !equal(receipt.key, key) || (sequence ?? receipt.sequence) !== receipt.sequence) {
      throw new UnprovedError("the receipt is for another entry than the one that was asked for", text);
    }
    if (witnesses) {
      await proving(checkWitnesses(receipt.checkpoint, witnesses), text);
    }
    return acceptReceipt(ledger, served, before, signal);
  };
  return ledger.caughtUp(prove, signal);
}

/**
 * Proves an entry that came without a proof. All of the result is from the receipt.
 *
 * @param {Trust} trust
 * @param {Entry} claimed
 * @param {AbortSignal} [signal]
 * @returns {Promise<Entry>}
 */
export async function confirm(trust, claimed, signal) {
  const proved = await proveEntry(trust, claimed.table, claimed.key, claimed.sequence, signal);
  if (proved?.deleted !== claimed.deleted || (claimed.value && !(proved.value && equal(proved.value, claimed.value)))) {
    throw new UnprovedError(
      `no receipt confirms what the server has sent as entry ${claimed.sequence}`,
      proved?.proof?.receipt,
    );
  }
  return proved;
}

/**
 * @param {Trust} trust
 * @param {string} transaction
 * @param {AbortSignal} [signal]
 * @returns {Promise<Bundle>}
 */
export async function proveBundle(trust, transaction, signal) {
  const [{ signers, threshold }] = await trust.ledgers(signal);
  return cosignedIfNeeded(async (cosigned) => {
    const call = { path: `tx/${encodeURIComponent(transaction)}/receipt`, query: { cosigned }, signal };
    const [json, parsed] = await trust.http.send(call, (text) => /** @type {const} */ ([text, parseBundle(text)]));
    for (const { receipt } of parsed) {
      await (await trust.ledger(ledgerOf(receipt.checkpoint.origin), signal)).checkSigned(receipt.checkpoint, json);
    }
    const parts = await proving(checkBundle(json, signers, threshold), json);
    if (!equal(parts[0].outcome.key, new TextEncoder().encode(transaction))) {
      throw new UnprovedError("the bundle is for another transaction than the one that was asked for", json);
    }
    /** @type {Bundle["writes"]} */
    const writes = [];
    for (const { outcome, entries, first } of parts) {
      const { ledgerId, height } = outcome.header;
      for (const [i, { table, key, deleted }] of entries.entries()) {
        if (!table.startsWith("_") && (await trust.holder(table, key, signal)).id !== ledgerId) {
          throw new UnprovedError(
            `a key of table ${table} is in ledger ${ledgerId}, and belongs to another shard`,
            json,
          );
        }
        writes.push({ table, key, deleted, ledgerId, sequence: first + i, height });
      }
      // A commit is final, so an older checkpoint of the same history will do.
      await (await trust.ledger(ledgerId, signal)).advance(outcome.checkpoint, undefined, signal);
    }
    return { json, writes };
  });
}
