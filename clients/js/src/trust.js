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
 * @typedef {{ids: string[], signers: Key[][]}} GivenKeys the signers from the option `keys`, and the ids of the ledgers
 *     that those keys belong to
 */

/**
 * The maximum number of key ids in a write request. More would make the request line too long for some proxies, so none
 * are sent in that case.
 */
const KEY_IDS_MAX = 400;

/**
 * Splits the option `keys` into a list of public key strings for each signer.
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

/**
 * Creates the default checkpoint store, which is not persistent.
 *
 * @returns {CheckpointStore}
 */
function inMemory() {
  /** @type {Map<string, string>} */
  const notes = new Map();
  return {
    load: async (ledger) => notes.get(ledger),
    replace: async (ledger, expected, next) => notes.get(ledger) === expected && Boolean(notes.set(ledger, next)),
  };
}

/** The client's trust state: its public keys, and a `TrustedLedger` for each shard in the database's proved layout. */
export class Trust {
  http;
  #keys;
  #threshold;
  #store;
  /** @type {Promise<GivenKeys> | undefined} */
  #given;
  /**
   * The ledgers in shard order; undefined until the layout has been fetched.
   *
   * @type {TrustedLedger[] | undefined}
   */
  #learned;
  /**
   * The ledger ids in the server's unverified shard layout, cached for `checkRelated`.
   *
   * @type {string[]}
   */
  #related = [];
  /**
   * For each ledger id, the block count after this client's latest write.
   *
   * @type {Map<string, number>}
   */
  #written = new Map();

  /**
   * @param {Http} http
   * @param {TrustOptions} options
   */
  constructor(http, { keys = [], threshold = 1, checkpoints = inMemory() }) {
    this.http = http;
    this.#keys = signersOf(keys);
    this.#threshold = threshold;
    /** The number of member signatures to request for the proof in a write response. */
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
   * Returns the parsed public keys from the option `keys`, and the ids of their ledgers.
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
   * Records a write's block, so that later verified reads of the current state must include it (read-your-writes).
   *
   * @param {{ledgerId: string, height: number}} place
   */
  wrote({ ledgerId, height }) {
    this.#written.set(ledgerId, Math.max(this.#written.get(ledgerId) ?? 0, height + 1));
  }

  /**
   * Throws an `UnprovedError` if an unverified response names a ledger of another database than the client's keys. This
   * catches misconfiguration, not a dishonest server.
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
   * Fetches the shard layout with its receipt, which is not checked here. Returns undefined if the server reports no
   * shards.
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
   * Returns the database's ledgers in shard order. The first call fetches the shard layout, and checks that it is in
   * the remembered history of shard 0. Without that check, a server could substitute new ledgers for the other shards.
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
      // For a shard without a configured key, trust the shard's first key from the layout. There are two exceptions:
      // one key cannot reach a threshold above 1, and if the key list has retired keys, the first key may be retired
      // too.
      const follows = this.#threshold === 1 && !given.signers.flat().some((key) => key.end);
      const more = layout.firstKeys.filter((key) => follows && !given.ids.includes(ledgerOf(key.name)));
      const signers = [...given.signers, ...more.map((key) => [key])];
      return layout.ids.map((id, shard) => new TrustedLedger({ ...shared, signers }, id, shard));
    });
    return this.#learned;
  }

  /**
   * Returns query parameters with the ids of the client's current keys and its threshold. The server uses them to
   * reject a write in advance if the client could not verify its proof.
   *
   * @param {AbortSignal} [signal]
   */
  async trustedKeys(signal) {
    const [{ signers, threshold }] = await this.ledgers(signal);
    const ids = signers.flat().flatMap(({ id, end }) => (end ? [] : id));
    return ids.length > 0 && ids.length <= KEY_IDS_MAX ? { _keys: ids.join("."), _threshold: threshold } : {};
  }

  /**
   * Returns the ledger with the given id. Throws an `UnprovedError` if the database has no such ledger.
   *
   * @param {string} [id] defaults to the ledger of shard 0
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
   * Returns the ledger of the shard that holds a key. The table must not be a system table.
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
