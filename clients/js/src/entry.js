import { parseJson, toText } from "./codec.js";
import { equal } from "./verifier/bytes.js";

/**
 * @import { Fields } from "./codec.js"
 * @import { Proof } from "./types.js"
 */

/**
 * @typedef {Omit<Entry, "keyText" | "text" | "json">} Data the properties of an entry
 * @typedef {Pick<Data, "table" | "key" | "value" | "deleted" | "sequence"> & Partial<Data>} Facts the properties from
 *     which an entry is constructed
 */

/** One revision of a key. Times are microseconds since the Unix epoch. */
export class Entry {
  /** @readonly @type {string} */
  table;
  /** @readonly @type {Uint8Array} */
  key;
  /**
   * The value; null for a delete, and if the value was erased or the server omitted it.
   *
   * @readonly
   * @type {Uint8Array | null}
   */
  value;
  /** @readonly @type {boolean} */
  deleted;
  /**
   * The entry's sequence number in its ledger; -1 for an uncommitted write of the current transaction.
   *
   * @readonly
   * @type {number}
   */
  sequence;
  /**
   * The expiry time in microseconds since the Unix epoch; undefined if the value never expires.
   *
   * @readonly
   * @type {number | undefined}
   */
  expiresAt;
  /**
   * The id of the entry's ledger. A verified entry always has `ledgerId`, `height` and `author`, and also `timestamp`
   * if its proof is a receipt. An unverified entry has only those that the server sent.
   *
   * @readonly
   * @type {string | undefined}
   */
  ledgerId;
  /**
   * The height of the entry's block.
   *
   * @readonly
   * @type {number | undefined}
   */
  height;
  /**
   * The time of the entry's block, in microseconds since the Unix epoch.
   *
   * @readonly
   * @type {number | undefined}
   */
  timestamp;
  /**
   * The author as recorded in the ledger. `parseAuthor` splits it into principal, end user and reference.
   *
   * @readonly
   * @type {string | undefined}
   */
  author;
  /**
   * Says why a verified entry has or lacks a value; undefined for an unverified entry. "erased" means that the ledger
   * proves an erasure. "withheld" means that the server sent neither the value nor such a proof.
   *
   * @readonly
   * @type {"present" | "deleted" | "erased" | "withheld" | undefined}
   */
  state;
  /**
   * The proof with which the client verified the entry; undefined if the entry is unverified.
   *
   * @readonly
   * @type {Proof | undefined}
   */
  proof;

  /** @param {Facts} facts */
  constructor(facts) {
    this.table = facts.table;
    this.key = facts.key;
    this.value = facts.value;
    this.deleted = facts.deleted;
    this.sequence = facts.sequence;
    this.expiresAt = facts.expiresAt;
    this.ledgerId = facts.ledgerId;
    this.height = facts.height;
    this.timestamp = facts.timestamp;
    this.author = facts.author;
    this.state = facts.state;
    this.proof = facts.proof;
  }

  /**
   * Returns the key as a string. Throws a `TypeError` if the key is not UTF-8.
   *
   * @returns {string}
   */
  keyText() {
    return toText(this.key);
  }

  /**
   * Returns the value as a string. Throws a `TypeError` if the entry has no value, or if the value is not UTF-8.
   *
   * @returns {string}
   */
  text() {
    if (this.value === null) {
      throw new TypeError(`entry ${this.sequence} has no value: it is a deletion, or the value was erased or left out`);
    }
    return toText(this.value);
  }

  /**
   * Parses the value as JSON. By default, throws a `RangeError` if a number would lose digits.
   *
   * @template [T=unknown]
   * @param {(literal: string) => unknown} [number] a custom converter for the text of each number, such as
   *     `JsonNumber.of`, `String` or `(text) => new Decimal(text)`
   * @returns {T}
   */
  json(number) {
    return /** @type {T} */ (parseJson(this.text(), number));
  }
}

/**
 * Parses an entry in a server response.
 *
 * @param {Fields} fields
 * @param {Pick<Facts, "table"> & Partial<Facts>} known the properties that come from the request or from elsewhere in
 *     the response
 * @returns {Entry}
 */
export function readEntry(fields, known) {
  return new Entry({
    table: known.table,
    key: known.key ?? fields.bytes("key"),
    value: fields.has("value") ? fields.bytes("value") : null,
    deleted: fields.has("kind") && fields.text("kind", /^(put|delete)$/) === "delete",
    sequence: fields.countIfAny("sequence_number") ?? known.sequence ?? fields.count("sequence_number"),
    expiresAt: fields.countIfAny("expires_at") || undefined,
    ledgerId: fields.textIfAny("ledger_id") ?? known.ledgerId,
    height: fields.countIfAny("height"),
    timestamp: fields.countIfAny("timestamp"),
    author: fields.textIfAny("author"),
  });
}

/**
 * Parses the response to a get. Throws if the response is for another table or key than the requested one, or has no
 * value.
 *
 * @param {Fields} fields
 * @param {Pick<Facts, "table" | "key"> & Partial<Facts>} asked
 * @returns {Entry}
 */
export function readFound(fields, asked) {
  if (fields.text("table") !== asked.table || !equal(fields.bytes("key"), asked.key)) {
    throw new TypeError("it is about another key than the one that was asked for");
  }
  fields.text("value");
  return readEntry(fields, asked);
}
