// Files of any size: the ledger keeps their digests.

import { parseJson, toText } from "./codec.js";
import { RefusedError } from "./errors.js";
import { checked } from "./options.js";

/**
 * @import { BlockDb } from "./client.js"
 * @import { Entry } from "./entry.js"
 * @import { AgedGetOptions, Bytes, Commit, PutOptions } from "./types.js"
 */

/** Stands for a file in the ledger. The file itself stays elsewhere. `digestOf` of `blockdb/node` reads one. */
export class FileDigest {
  /**
   * @param {string} sha256 as 64 lowercase hex digits
   * @param {number} size
   * @param {string} name for people; no comparison uses it
   */
  constructor(sha256, size, name) {
    if (!/^[0-9a-f]{64}$/.test(sha256) || !Number.isSafeInteger(size) || size < 0 || typeof name !== "string") {
      throw new TypeError(`expected 64 lowercase hex digits, a size and a name, found ${sha256}, ${size} and ${name}`);
    }
    /** @readonly */
    this.sha256 = sha256;
    /** @readonly */
    this.size = size;
    /** @readonly */
    this.name = name;
  }

  /**
   * The value that records the file, for any put, batch or transaction.
   *
   * @returns {string}
   */
  json() {
    return JSON.stringify({ sha256: this.sha256, size: this.size, name: this.name });
  }

  /**
   * Whether a value, such as that of a checked receipt, is a JSON object with this digest and size.
   *
   * @param {Uint8Array | null | undefined} value
   * @returns {boolean}
   */
  matches(value) {
    if (!(value instanceof Uint8Array)) {
      throw new TypeError("expected the bytes of a value; a deleted, erased or withheld entry has none to compare");
    }
    try {
      // A symbol keeps the digits of a number, and is no text.
      const { sha256, size } = /** @type {Record<string, unknown>} */ (parseJson(toText(value), Symbol));
      return sha256 === this.sha256 && typeof size === "symbol" && size.description === String(this.size);
    } catch {
      return false;
    }
  }

  /**
   * Records the file. If a write-once key has it under any name, it returns the first commit.
   *
   * @param {BlockDb} db
   * @param {PutOptions & {key?: Bytes}} [given] the default key is the digest
   * @param {...never} surplus
   * @returns {Promise<Commit>}
   */
  async record(db, given = {}, ...surplus) {
    const { key = this.sha256, ...options } = checked("record", given, surplus);
    try {
      return await db.put(key, this.json(), options);
    } catch (error) {
      // The second put proves what it is asked to prove.
      const isTaken = error instanceof RefusedError && error.code === "DuplicateKey";
      const { table, signal } = options;
      const first = isTaken ? await this.check(db, { key, table, signal, verify: false }) : undefined;
      if (!first?.value) {
        throw error;
      }
      return db.put(key, first.value, options);
    }
  }

  /**
   * The entry of a key if it records this file, and else undefined. It reads and verifies as `get` does.
   *
   * @param {BlockDb} db
   * @param {AgedGetOptions & {key?: Bytes}} [given] the default key is the digest
   * @returns {Promise<Entry | undefined>}
   */
  async check(db, given = {}) {
    const { key = this.sha256, ...options } = checked("check", given);
    const entry = await db.get(key, options);
    return entry && this.matches(entry.value) ? entry : undefined;
  }
}
