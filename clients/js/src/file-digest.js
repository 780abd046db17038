// Makes files of any size tamper-evident by storing only their digests in the ledger.

import { parseJson, toText } from "./codec.js";
import { RefusedError } from "./errors.js";
import { checked } from "./options.js";

/**
 * @import { BlockDb } from "./client.js"
 * @import { Entry } from "./entry.js"
 * @import { AgedGetOptions, Bytes, Commit, PutOptions } from "./types.js"
 */

/**
 * A file's SHA-256 digest, size and name, which represent the file in the ledger. The file itself is stored elsewhere.
 * `digestOf` in `blockdb/node` computes a `FileDigest`.
 */
export class FileDigest {
  /**
   * @param {string} sha256 as 64 lowercase hex digits
   * @param {number} size in bytes
   * @param {string} name for display only; comparisons ignore it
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
   * Returns the JSON value that records the file, for use in any put, batch or transaction.
   *
   * @returns {string}
   */
  json() {
    return JSON.stringify({ sha256: this.sha256, size: this.size, name: this.name });
  }

  /**
   * Returns whether a value, such as that of a checked receipt, is a JSON object with this digest and size. Throws a
   * `TypeError` if the value is null or undefined.
   *
   * @param {Uint8Array | null | undefined} value
   * @returns {boolean}
   */
  matches(value) {
    if (!(value instanceof Uint8Array)) {
      throw new TypeError("expected the bytes of a value; a deleted, erased or withheld entry has none to compare");
    }
    try {
      // Parse numbers as symbols, which keep their digits and cannot be confused with strings.
      const { sha256, size } = /** @type {Record<string, unknown>} */ (parseJson(toText(value), Symbol));
      return sha256 === this.sha256 && typeof size === "symbol" && size.description === String(this.size);
    } catch {
      return false;
    }
  }

  /**
   * Writes the digest to the ledger. If a write-once key already records the same file, even under another name,
   * returns the original commit.
   *
   * @param {BlockDb} db
   * @param {PutOptions & {key?: Bytes}} [given] the default `key` is the SHA-256 digest in hex
   * @param {...never} surplus
   * @returns {Promise<Commit>}
   */
  async record(db, given = {}, ...surplus) {
    const { key = this.sha256, ...options } = checked("record", given, surplus);
    try {
      return await db.put(key, this.json(), options);
    } catch (error) {
      // If the key records the same file under another name, put the stored value again. That put returns the original
      // commit, and verifies it if the caller requested that.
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
   * Returns a key's entry if its value records this file, and otherwise undefined. The entry is read and verified with
   * `BlockDb.get`.
   *
   * @param {BlockDb} db
   * @param {AgedGetOptions & {key?: Bytes}} [given] the default `key` is the SHA-256 digest in hex
   * @returns {Promise<Entry | undefined>}
   */
  async check(db, given = {}) {
    const { key = this.sha256, ...options } = checked("check", given);
    const entry = await db.get(key, options);
    return entry && this.matches(entry.value) ? entry : undefined;
  }
}
