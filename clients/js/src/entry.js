import { parseJson, toText } from "./codec.js";
import { equal } from "./verifier/bytes.js";

/**
 * @import { Fields } from "./codec.js"
 * @import { Proof } from "./types.js"
 */

/**
 * @typedef {Omit<Entry, "keyText" | "text" | "json">} Data
 * @typedef {Pick<Data, "table" | "key" | "value" | "deleted" | "sequence"> & Partial<Data>} Facts
 */

/** One revision of a key. Times are microseconds since the Unix epoch. */
export class Entry {
  /** @readonly @type {string} */
  table;
  /** @readonly @type {Uint8Array} */
  key;
  /** Null for a deletion, and if the value was erased or left out. @readonly @type {Uint8Array | null} */
  value;
  /** @readonly @type {boolean} */
  deleted;
  /** The entry's number in its ledger; -1 for a write of the open transaction. @readonly @type {number} */
  sequence;
  /** @readonly @type {number | undefined} */
  expiresAt;
  /**
   * A proved entry has the ledger, the block, the author and, from a receipt, the time. Others have what the server has sent.
   *
   * @readonly @type {string | undefined}
   */
  ledgerId;
  /** @readonly @type {number | undefined} */
  height;
  /** @readonly @type {number | undefined} */
  timestamp;
  /** `parseAuthor` finds the end user in it. @readonly @type {string | undefined} */
  author;
  /**
   * Of a verified entry: why it has a value or none. "erased" is proved by the ledger. "withheld" means that the server gives
   * neither the value nor such a proof.
   *
   * @readonly @type {"present" | "deleted" | "erased" | "withheld" | undefined}
   */
  state;
  /** Present exactly if the client has verified the entry. @readonly @type {Proof | undefined} */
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
   * The key as text. Throws if it is not UTF-8.
   *
   * @returns {string}
   */
  keyText() {
    return toText(this.key);
  }

  /**
   * The value as text. Throws if there is none, or if it is not UTF-8.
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
   * The value as JSON. Throws a `RangeError` if a number would lose digits.
   *
   * @template [T=unknown]
   * @param {(literal: string) => unknown} [number] converts the text of each number instead, such as `JsonNumber.of`, `String` or
   *   `(text) => new Decimal(text)`
   * @returns {T}
   */
  json(number) {
    return /** @type {T} */ (parseJson(this.text(), number));
  }
}

/**
 * Reads an entry of an answer. `known` has what the answer says elsewhere, or does not say.
 *
 * @param {Fields} fields
 * @param {Pick<Facts, "table"> & Partial<Facts>} known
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
 * Reads the answer to a get, which must be about the key that was asked for.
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
