import { type Fields, parseJson, toText } from "./codec.js";
import { equal } from "./verifier/bytes.js";

/** What the client has checked to prove an entry. */
export interface Proof {
  /** The receipt as JSON. Anybody can check it with the public key. */
  receipt?: string;
  /** In the mode `proved`, instead of a receipt: the page of the proof of state that has the entry, as JSON. */
  state?: string;
  /** How many of your signers have signed it. */
  signers: number;
}

type Facts = Omit<Entry, "keyText" | "text" | "json">;

/** One revision of a key. Times are microseconds since the Unix epoch. */
export class Entry {
  declare readonly table: string;
  declare readonly key: Uint8Array;
  /** Null for a deletion, and if the value was erased or left out. */
  declare readonly value: Uint8Array | null;
  declare readonly deleted: boolean;
  /** The entry's number in its ledger; -1 for a write of the open transaction. */
  declare readonly sequence: number;
  declare readonly expiresAt?: number;
  /** A proved entry has the ledger, the block, the author and, from a receipt, the time. Others have what the server has sent. */
  declare readonly ledgerId?: string;
  declare readonly height?: number;
  declare readonly timestamp?: number;
  declare readonly author?: string;
  /** Present exactly if the client has verified the entry. */
  declare readonly proof?: Proof;

  constructor(facts: Facts) {
    Object.assign(this, facts);
  }

  /** The key as text. Throws if it is not UTF-8. */
  keyText(): string {
    return toText(this.key);
  }

  /** The value as text. Throws if there is none, or if it is not UTF-8. */
  text(): string {
    if (this.value === null) {
      throw new TypeError(`entry ${this.sequence} has no value: it is a deletion, or the value was erased or left out`);
    }
    return toText(this.value);
  }

  /**
   * The value as JSON. Throws a `RangeError` if a number would lose digits.
   *
   * @param number converts the text of each number instead, such as `String` or `(text) => new Decimal(text)`
   */
  json<T = unknown>(number?: (literal: string) => unknown): T {
    return parseJson(this.text(), number) as T;
  }
}

/** An entry that a watch delivers. */
export interface Change extends Entry {
  /** Give it to `watch` as `after` to continue behind this entry, also in another process. */
  readonly eventId: string;
}

/** Reads an entry of an answer. `known` has what the answer says elsewhere, or does not say. */
export function readEntry(fields: Fields, known: Pick<Facts, "table"> & Partial<Facts>): Entry {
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

/** Reads the answer to a get, which must be about the key that was asked for. */
export function readFound(fields: Fields, asked: Pick<Facts, "table" | "key"> & Partial<Facts>): Entry {
  if (fields.text("table") !== asked.table || !equal(fields.bytes("key"), asked.key)) {
    throw new TypeError("it is about another key than the one that was asked for");
  }
  fields.text("value");
  return readEntry(fields, asked);
}
