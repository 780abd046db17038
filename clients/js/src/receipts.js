// Verifies single entries by their receipts (inclusion proofs), and transactions by their bundles.

import { Entry } from "./entry.js";
import { absentIf, UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { caughtUp, cosignedIfNeeded, proving } from "./ledger.js";
import { Verdict } from "./verdict.js";
import { checkBundle, parseBundle } from "./verifier/bundle.js";
import { equal } from "./verifier/bytes.js";
import { keyText, ledgerOf } from "./verifier/checkpoint.js";
import { checkParsed, parseReceipt } from "./verifier/receipt.js";
import { checkWitnesses } from "./verifier/witnesses.js";

/**
 * @import { Facts } from "./entry.js"
 * @import { Http } from "./http.js"
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Trust } from "./trust.js"
 * @import { Call, VerifiedOptions } from "./types.js"
 * @import { Part } from "./verifier/bundle.js"
 * @import { Checkpoint as Note } from "./verifier/checkpoint.js"
 * @import { Proved, Receipt } from "./verifier/receipt.js"
 * @import { Policy } from "./verifier/witnesses.js"
 */

/**
 * @typedef {{text: string, receipt: Receipt}} Served a receipt from the server, parsed but not yet checked
 * @typedef {{table: string, key: Uint8Array, sequence?: number, ledgerId?: string, witnesses?: Policy}} Wanted
 *     identifies an entry; without `sequence`, the key's latest one. `ledgerId` selects the shard of a system table
 */

/**
 * @param {Http} http
 * @param {Call} call
 * @returns {Promise<Served>}
 */
export function fetchReceipt(http, call) {
  return http.send(call, (text) => ({ text, receipt: parseReceipt(text) }));
}

/**
 * Checks a receipt, and advances the ledger's remembered checkpoint to the receipt's. Returns what the receipt proves.
 *
 * @param {TrustedLedger} ledger
 * @param {Served} served
 * @param {Note} [before] the checkpoint that was remembered when the request was sent
 * @param {AbortSignal} [signal]
 * @param {TrustedLedger["signers"]} [signers] by default, only current keys count
 */
export async function acceptReceipt(ledger, { receipt, text }, before, signal, signers = ledger.signers) {
  await ledger.checkSigned(receipt.checkpoint, text, signers);
  const proved = await proving(checkParsed(receipt, signers, ledger.threshold), text);
  await ledger.advance(receipt.checkpoint, before, signal);
  return { ...proved, text };
}

/** Fetches and checks the proofs for one client call, and fills in that call's `Verdict`. */
export class Prover {
  /**
   * The ledgers for which this call has checked a checkpoint.
   *
   * @type {Set<TrustedLedger>}
   */
  #checkedLedgers = new Set();

  /**
   * @param {Trust} trust
   * @param {VerifiedOptions} options
   */
  constructor(trust, { signal, verdict = new Verdict() }) {
    this.trust = trust;
    this.signal = signal;
    this.verdict = verdict;
  }

  /**
   * Records that this call has checked a checkpoint of the ledger, and adds the trusted keys that signed it to the
   * verdict. The caller must have checked the signatures.
   *
   * @param {TrustedLedger} ledger
   * @param {Note} checkpoint
   */
  note(ledger, { origin, signatures }) {
    this.#checkedLedgers.add(ledger);
    for (const key of ledger.signers.flat()) {
      if (key.name === origin && signatures.some(({ name, id }) => name === key.name && id === key.id)) {
        this.verdict.keys.add(keyText(key));
      }
    }
  }

  /**
   * Fetches and checks the latest checkpoint of each ledger that has supplied no proof in this call. Otherwise records
   * lost in a rollback of the server would simply appear absent.
   *
   * @param {TrustedLedger[]} ledgers
   */
  async checkSilent(ledgers) {
    const silent = ledgers.filter((ledger) => !this.#checkedLedgers.has(ledger));
    await Promise.all(silent.map(async (ledger) => this.note(ledger, await ledger.newest(this.signal))));
  }

  /**
   * Returns the ledger that holds an entry: the key's shard or, for a system table, the ledger `ledgerId`.
   *
   * @param {Wanted} wanted
   * @returns {Promise<TrustedLedger>}
   */
  ledgerOf({ table, key, ledgerId }) {
    return table.startsWith("_")
      ? this.trust.ledger(ledgerId, this.signal)
      : this.trust.holder(table, key, this.signal);
  }

  /**
   * Fetches and checks an entry's receipt, and returns what it proves. Returns undefined if the server reports no such
   * entry.
   *
   * @param {Wanted} wanted
   * @returns {Promise<(Proved & {text: string}) | undefined>}
   */
  async receipt(wanted) {
    const { table, key, sequence, witnesses } = wanted;
    const { signal } = this;
    const ledger = await this.ledgerOf(wanted);
    const query = { sequence, ledger: table.startsWith("_") ? ledger.parameter : undefined, witnessed: !!witnesses };
    /** @param {boolean} cosigned */
    const prove = async (cosigned) => {
      // Witnesses cosign only periodically, so accept a witnessed checkpoint that is older than the remembered one.
      const before = witnesses ? undefined : await ledger.floor(signal);
      const call = { ...keyRoute("receipt", table, key, { ...query, cosigned }), signal };
      const served = await fetchReceipt(this.trust.http, call).catch(absentIf("NotFound"));
      if (!served) {
        await this.checkSilent([ledger]);
        return undefined;
      }
      return this.accept(ledger, wanted, served, before);
    };
    return caughtUp([ledger], prove, signal);
  }

  /**
   * Checks that a receipt proves the wanted entry, and advances the remembered checkpoint. Returns what the receipt
   * proves.
   *
   * @param {TrustedLedger} ledger
   * @param {Wanted} wanted
   * @param {Served} served
   * @param {Note | undefined} before the oldest acceptable checkpoint, determined when the receipt was requested
   */
  async accept(ledger, { table, key, sequence, witnesses }, served, before) {
    const { signal } = this;
    const { receipt, text } = served;
    if (receipt.table !== table || !equal(receipt.key, key) || (sequence ?? receipt.sequence) !== receipt.sequence) {
      throw new UnprovedError("the receipt is for another entry than the one that was asked for", text);
    }
    if (witnesses) {
      await proving(checkWitnesses(receipt.checkpoint, witnesses), text);
    }
    const signers = witnesses ? ledger.signersOfThePast(signal) : undefined;
    const proved = await acceptReceipt(ledger, served, before, signal, signers);
    this.note(ledger, receipt.checkpoint);
    return proved;
  }

  /**
   * Fetches and checks an entry's receipt, and returns the verified entry. Returns undefined if the server reports no
   * such entry.
   *
   * @param {Wanted} wanted
   * @returns {Promise<Entry | undefined>}
   */
  async entry(wanted) {
    const proved = await this.receipt(wanted);
    return proved && this.complete(factsOf(proved));
  }

  /**
   * Builds an `Entry` from proved facts. If a put lacks its value, this looks for a receipt in `_erasures`, to
   * distinguish an erased value from a withheld one.
   *
   * @param {Facts & Required<Pick<Facts, "proof">> & {saltLength: number}} facts
   * @returns {Promise<Entry>}
   */
  async complete(facts) {
    if (facts.value || facts.deleted) {
      return new Entry({ ...facts, state: facts.deleted ? "deleted" : "present" });
    }
    const key = new Uint8Array(8);
    new DataView(key.buffer).setBigUint64(0, BigInt(facts.sequence));
    // Only a salted value can be erased. A 0.1.0 server shows erasures only to auditors, so tolerate "Forbidden".
    const erasure =
      facts.saltLength > 0
        ? await this.receipt({ table: "_erasures", key, ledgerId: facts.ledgerId }).catch(absentIf("Forbidden"))
        : undefined;
    if (!erasure || erasure.deleted) {
      this.verdict.unproved.add("withheld");
      return new Entry({ ...facts, state: "withheld" });
    }
    const record = new Entry({ ...factsOf(erasure), state: erasure.value ? "present" : "withheld" });
    return new Entry({ ...facts, state: "erased", proof: { ...facts.proof, erasure: record } });
  }

  /**
   * Verifies an entry that came without a proof, by fetching its receipt. The result is built from the receipt alone,
   * so it lacks the value if that has been erased since.
   *
   * @param {Entry} claimed
   * @returns {Promise<Entry>}
   */
  async confirm({ table, key, sequence, ledgerId, deleted, value }) {
    const proved = await this.entry({ table, key, sequence, ledgerId });
    if (proved?.deleted !== deleted || (value && proved.value && !equal(proved.value, value))) {
      throw new UnprovedError(
        `no receipt confirms what the server has sent as entry ${sequence}`,
        proved?.proof?.receipt,
      );
    }
    return proved;
  }

  /**
   * Fetches and checks a transaction's bundle. Returns the bundle's JSON, and its part for each ledger.
   *
   * @param {string} transaction the transaction's id
   */
  bundle(transaction) {
    const { trust, signal } = this;
    return cosignedIfNeeded(async (cosigned) => {
      const [{ signers, threshold }] = await trust.ledgers(signal);
      const call = { path: `tx/${encodeURIComponent(transaction)}/receipt`, query: { cosigned }, signal };
      const [json, parsed] = await trust.http.send(call, (text) => /** @type {const} */ ([text, parseBundle(text)]));
      await this.checkSigned(parsed, json);
      const parts = await proving(checkBundle(json, signers, threshold), json);
      if (!equal(parts[0].outcome.key, new TextEncoder().encode(transaction))) {
        throw new UnprovedError("the bundle is for another transaction than the one that was asked for", json);
      }
      await this.acceptParts(parts, json);
      return { json, parts };
    });
  }

  /**
   * Checks the signatures of the checkpoint in each part of a bundle.
   *
   * @param {{receipt: Receipt}[]} parts
   * @param {string} evidence the bundle's text, which is attached to errors
   */
  async checkSigned(parts, evidence) {
    for (const { checkpoint } of parts.map(({ receipt }) => receipt)) {
      await (await this.trust.ledger(ledgerOf(checkpoint.origin), this.signal)).checkSigned(checkpoint, evidence);
    }
  }

  /**
   * Checks that every key in a transaction's verified parts is in its correct shard, and advances the remembered
   * checkpoints.
   *
   * @param {Pick<Part, "outcome" | "entries">[]} parts
   * @param {string} evidence
   */
  async acceptParts(parts, evidence) {
    const { trust, signal } = this;
    for (const { outcome, entries } of parts) {
      const { ledgerId } = outcome.header;
      for (const { table, key } of entries) {
        if ((await this.ledgerOf({ table, key, ledgerId })).id !== ledgerId) {
          const problem = `a key of table ${table} is in ledger ${ledgerId}, and belongs to another shard`;
          throw new UnprovedError(problem, evidence);
        }
      }
    }
    for (const { outcome } of parts) {
      const ledger = await trust.ledger(outcome.header.ledgerId, signal);
      // A commit is final, so any checkpoint of the same history suffices, however old.
      await ledger.advance(outcome.checkpoint, undefined, signal);
      this.note(ledger, outcome.checkpoint);
    }
  }
}

/**
 * Converts what a receipt proves to the properties of an `Entry`.
 *
 * @param {Proved & {text: string}} proved
 */
export function factsOf({ table, key, value, deleted, sequence, author, expiresAt, saltLength, header, text, signed }) {
  const { ledgerId, height, timestamp } = header;
  return {
    ...{ table, key: key.slice(), value, deleted, author, expiresAt: expiresAt || undefined, saltLength },
    ...{ ledgerId, sequence, height, timestamp },
    proof: { receipt: text, signers: signed },
  };
}
