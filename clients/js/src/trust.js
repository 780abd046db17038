import { absentIf, messageOf, UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { cosignedIfNeeded, proving, TrustedLedger } from "./ledger.js";
import { acceptReceipt, fetchReceipt } from "./receipts.js";
import { ledgerOf, parseSigners } from "./verifier/checkpoint.js";
import { LAYOUT_KEY, LAYOUT_TABLE, parseLayout, shardOf } from "./verifier/layout.js";
import { isKeyList, keysIn } from "./verifier/saved.js";

/**
 * @import { Http } from "./http.js"
 * @import { CheckpointStore, TrustOptions } from "./types.js"
 * @import { Key } from "./verifier/checkpoint.js"
 * @typedef {{ids: string[], signers: Key[][]}} GivenKeys the user's signers, and the ledgers of their keys
 */

/** More ids would make the request line too long for some proxies. The write then goes without them. */
const KEY_IDS_MAX = 400;

/**
 * The texts of each signer's keys.
 *
 * @param {string | readonly string[]} keys
 */
function signersOf(keys) {
  try {
    if (typeof keys === "string" || keys.some(isKeyList)) {
      return keysIn(typeof keys === "string" ? keys : keys.join("\n"));
    }
    return keys.map((signer) => keysIn(signer).flat());
  } catch (error) {
    throw new TypeError(`the option keys is wrong: ${messageOf(error)}`);
  }
}

/** @returns {CheckpointStore} */
function inMemory() {
  /** @type {Map<string, string>} */
  const notes = new Map();
  return {
    load: async (ledger) => notes.get(ledger),
    replace: async (ledger, expected, next) => notes.get(ledger) === expected && Boolean(notes.set(ledger, next)),
  };
}

/** What the client trusts: its keys, and the ledgers that the layout of the shards names. */
export class Trust {
  http;
  #keys;
  #threshold;
  #store;
  /** @type {Promise<GivenKeys> | undefined} */
  #given;
  /** @type {TrustedLedger[] | undefined} */
  #learned;
  /** @type {string[]} */
  #related = [];
  /** @type {Map<string, number>} For each ledger, the number of blocks after the client's newest write. */
  #written = new Map();

  /**
   * @param {Http} http
   * @param {TrustOptions} options
   */
  constructor(http, { keys = [], threshold = 1, checkpoints = inMemory() }) {
    this.http = http;
    this.#keys = signersOf(keys);
    this.#threshold = threshold;
    /** How many members shall sign the evidence in the answer to a write. */
    this.signatures = threshold;
    this.#store = checkpoints;
    if (this.#keys.length === 0) {
      throw new TypeError("the option keys is empty or missing: give it the text that blockdb-cli key prints");
    }
    if (!globalThis.crypto?.subtle) {
      throw new TypeError(
        "nothing can be verified here: browsers offer WebCrypto only to pages from HTTPS or localhost",
      );
    }
  }

  /**
   * The keys that the user has given, and their ledgers.
   *
   * @returns {Promise<GivenKeys>}
   */
  given() {
    this.#given ??= this.#parseKeys();
    return this.#given;
  }

  /** @returns {Promise<GivenKeys>} */
  async #parseKeys() {
    const signers = await parseSigners(this.#keys).catch((error) => {
      throw new TypeError(`the option keys is wrong: ${messageOf(error)}`);
    });
    const ids = [...new Set(signers.flat().map((key) => ledgerOf(key.name)))];
    const most = Math.min(
      ...ids.map((id) => signers.filter((keys) => keys.some((key) => ledgerOf(key.name) === id)).length),
    );
    if (!Number.isInteger(this.#threshold) || this.#threshold < 1 || this.#threshold > most) {
      throw new TypeError(`threshold must be from 1 to the number of signers, ${most}, but is ${this.#threshold}`);
    }
    return { ids, signers };
  }

  /**
   * Makes later reads of the present at least as new as a write.
   *
   * @param {{ledgerId: string, height: number}} place
   */
  wrote({ ledgerId, height }) {
    this.#written.set(ledgerId, Math.max(this.#written.get(ledgerId) ?? 0, height + 1));
  }

  /**
   * Fails if an answer without a proof comes from another database. This finds mistakes, not lies.
   *
   * @param {string | undefined} ledger
   * @param {AbortSignal} [signal]
   */
  async checkRelated(ledger, signal) {
    const { ids } = await this.given();
    if (ledger !== undefined && !ids.includes(ledger) && !this.#related.includes(ledger)) {
      this.#related = (await this.#layout(false, signal))?.ids ?? [];
      if (!this.#related.includes(ledger)) {
        throw new UnprovedError(`the server's ledger is ${ledger}, the keys are for ${ids}: it is another database`);
      }
    }
  }

  /**
   * The layout as the server shows it, not yet proved; undefined if it says that there are no shards.
   *
   * @param {boolean} cosigned
   * @param {AbortSignal} [signal]
   */
  async #layout(cosigned, signal) {
    const call = { ...keyRoute("receipt", LAYOUT_TABLE, LAYOUT_KEY, { cosigned }), signal };
    const served = await fetchReceipt(this.http, call).catch(absentIf("NotFound", "Forbidden"));
    const firstKeys = served ? await proving(parseLayout(served.receipt), served.text) : [];
    const ids = firstKeys.map((key) => ledgerOf(key.name));
    const given = (await this.given()).ids;
    if (served ? !given.every((id) => ids.includes(id)) : given.length > 1) {
      const found = served ? `the server's ledgers are ${ids}` : "the server has no shards";
      throw new UnprovedError(`${found}, the keys are for ${given}: it is another database`, served?.text);
    }
    return served && { served, firstKeys, ids };
  }

  /**
   * The ledgers in the order of the shards. The layout must be in the remembered history of shard 0. Otherwise new ledgers
   * could replace the other shards.
   *
   * @param {AbortSignal} [signal]
   * @returns {Promise<TrustedLedger[]>}
   */
  async ledgers(signal) {
    const given = await this.given();
    const memory = { store: this.#store, written: this.#written };
    const shared = { http: this.http, ...memory, signers: given.signers, threshold: this.#threshold };
    this.#learned ??= await cosignedIfNeeded(async (cosigned) => {
      const layout = await this.#layout(cosigned, signal);
      if (!layout) {
        return [new TrustedLedger(shared, given.ids[0], 0)];
      }
      await acceptReceipt(new TrustedLedger(shared, layout.ids[0], 0), layout.served, undefined, signal);
      // For a shard without a given key, its first key counts. One key cannot reach a higher threshold.
      // If a key list has ended a key, that first key may be retired too.
      const follows = this.#threshold === 1 && !given.signers.flat().some((key) => key.end);
      const more = layout.firstKeys.filter((key) => follows && !given.ids.includes(ledgerOf(key.name)));
      const signers = [...given.signers, ...more.map((key) => [key])];
      return layout.ids.map((id, shard) => new TrustedLedger({ ...shared, signers }, id, shard));
    });
    return this.#learned;
  }

  /**
   * The parameters with which the server refuses a write that these keys could not verify.
   *
   * @param {AbortSignal} [signal]
   */
  async trustedKeys(signal) {
    const [{ signers, threshold }] = await this.ledgers(signal);
    const ids = signers.flat().flatMap(({ id, end }) => (end ? [] : id));
    return ids.length > 0 && ids.length <= KEY_IDS_MAX ? { _keys: ids.join("."), _threshold: threshold } : {};
  }

  /**
   * The ledger with an id.
   *
   * @param {string} [id] default: that of shard 0
   * @param {AbortSignal} [signal]
   */
  async ledger(id, signal) {
    const ledgers = await this.ledgers(signal);
    const ledger = ledgers.find((one) => one.id === (id ?? one.id));
    if (!ledger) {
      throw new UnprovedError(`ledger ${id} is none of the database's, which are ${ledgers.map((one) => one.id)}`);
    }
    return ledger;
  }

  /**
   * The ledger that holds a key of a client's table.
   *
   * @param {string} table
   * @param {Uint8Array} key
   * @param {AbortSignal} [signal]
   */
  async holder(table, key, signal) {
    const ledgers = await this.ledgers(signal);
    return ledgers[await shardOf(table, key, ledgers.length)];
  }
}
