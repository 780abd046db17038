import { base64 } from "./verifier/bytes.js";

/** @import { Bytes } from "./types.js" */

const STRING_OR_NUMBER_OR_COLON = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|:/g;

/**
 * Encodes a string as UTF-8. Bytes are returned as a view, without copying.
 *
 * @param {Bytes} given
 * @param {string} what names the argument in error messages
 * @returns {Uint8Array}
 */
export function toBytes(given, what) {
  if (ArrayBuffer.isView(given)) {
    return new Uint8Array(given.buffer, given.byteOffset, given.byteLength);
  }
  if (typeof given !== "string") {
    throw new TypeError(`${what} must be a string or a Uint8Array, but its type is ${typeof given}`);
  }
  if (/\p{Surrogate}/u.test(given)) {
    throw new TypeError(`${what} has a lone surrogate, which UTF-8 cannot encode: give it as a Uint8Array`);
  }
  return new TextEncoder().encode(given);
}

/**
 * Returns a key as a new byte array. Throws a `TypeError` if the key is empty.
 *
 * @param {Bytes} given
 * @returns {Uint8Array}
 */
export function toKey(given) {
  const key = toBytes(given, "a key");
  if (key.length === 0) {
    throw new TypeError("a key must not be empty");
  }
  return key.slice();
}

/**
 * @param {Uint8Array} bytes
 * @returns {string}
 */
export function toBase64(bytes) {
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192) {
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8192));
  }
  return btoa(binary);
}

/**
 * Decodes UTF-8, and keeps a byte order mark. Throws a `TypeError` if the bytes are not valid UTF-8.
 *
 * @param {Uint8Array} bytes
 * @returns {string}
 */
export function toText(bytes) {
  return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
}

/**
 * Compares two keys in the server's order: lexicographically, as unsigned bytes.
 *
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 * @returns {number}
 */
export function compare(one, other) {
  const at = one.findIndex((byte, i) => byte !== other[i]);
  return at < 0 || at >= other.length ? one.length - other.length : one[at] - other[at];
}

/**
 * Converts the text of a JSON number to a JavaScript number. Throws a `RangeError` if significant digits would be lost.
 *
 * @param {string} literal
 * @returns {number}
 */
export function exactNumber(literal) {
  /**
   * Returns the significant digits of a number's text.
   *
   * @param {string} text
   */
  const digits = (text) => /[1-9](?:\d*[1-9])?/.exec(text.split(/e/i)[0].replace(".", ""))?.[0];
  const number = Number(literal);
  if (digits(String(number)) !== digits(literal)) {
    throw new RangeError(
      `a JavaScript number cannot hold ${literal}: use json(JsonNumber.of), or give json a decimal type`,
    );
  }
  return number;
}

/**
 * Parses JSON without silent data loss. Unlike `JSON.parse`, it passes the text of each number to `number` for
 * conversion, and rejects duplicate field names.
 *
 * @param {string} text
 * @param {(literal: string) => unknown} [number]
 * @returns {unknown}
 */
export function parseJson(text, number = exactNumber) {
  JSON.parse(text); // Validate first: the regular expression below tokenises only valid JSON correctly.
  /** @type {string[]} */
  const literals = [];
  let names = 1; // Start at 1, because the reviver is also called for the root value.
  const indexed = text.replace(STRING_OR_NUMBER_OR_COLON, (token) => {
    names += token === ":" ? 1 : 0;
    return /^[":]/.test(token) ? token : String(literals.push(token) - 1);
  });
  const parsed = JSON.parse(indexed, function (_name, value) {
    names -= Array.isArray(this) ? 0 : 1;
    return typeof value === "number" ? number(literals[value]) : value;
  });
  if (names !== 0) {
    throw new SyntaxError("an object in the JSON has a name twice");
  }
  return parsed;
}

/**
 * Typed access to the fields of a JSON object in a server response. The accessors throw a `TypeError` if a required
 * field is missing or has the wrong type.
 */
export class Fields {
  all;

  /** @param {unknown} json */
  constructor(json) {
    if (typeof json !== "object" || json === null || Array.isArray(json)) {
      throw new TypeError("expected a JSON object");
    }
    this.all = /** @type {Record<string, unknown>} */ (json);
  }

  /**
   * Parses a response body, and checks that its field `success` is true.
   *
   * @param {string} text
   * @param {(literal: string) => unknown} [number]
   * @returns {Fields}
   */
  static ofSuccess(text, number) {
    const fields = new Fields(parseJson(text, number));
    fields.#take("success", fields.all.success === true);
    return fields;
  }

  /**
   * Returns the field `name`, or throws if the caller's type check `fits` has failed.
   *
   * @template T
   * @param {string} name
   * @param {boolean} fits
   * @returns {T}
   */
  #take(name, fits) {
    if (!fits) {
      throw new TypeError(`the field ${name} is missing or wrong; the server may have another version`);
    }
    return /** @type {T} */ (this.all[name]);
  }

  /**
   * @param {string} name
   * @returns {boolean}
   */
  has(name) {
    return this.all[name] !== undefined && this.all[name] !== null;
  }

  /**
   * Returns a string field, which must match `form`.
   *
   * @param {string} name
   * @param {RegExp} [form]
   * @returns {string}
   */
  text(name, form = /^/) {
    const text = this.all[name];
    return this.#take(name, typeof text === "string" && form.test(text));
  }

  /**
   * Returns a field that must be a non-negative safe integer.
   *
   * @param {string} name
   * @returns {number}
   */
  count(name) {
    return this.#take(name, Number.isSafeInteger(this.all[name]) && Number(this.all[name]) >= 0);
  }

  /**
   * @param {string} name
   * @returns {string | undefined}
   */
  textIfAny(name) {
    return this.has(name) ? this.text(name) : undefined;
  }

  /**
   * @param {string} name
   * @returns {number | undefined}
   */
  countIfAny(name) {
    return this.has(name) ? this.count(name) : undefined;
  }

  /**
   * Returns a key or value field as bytes, decoded as the object's field `encoding` specifies.
   *
   * @param {string} name
   * @returns {Uint8Array}
   */
  bytes(name) {
    const encoding = this.text("encoding", /^(base64|text)$/);
    return encoding === "base64" ? base64(this.all[name], name) : toBytes(this.text(name), name);
  }

  /**
   * @param {string} name
   * @returns {string[]}
   */
  texts(name) {
    const items = this.all[name];
    return this.#take(name, Array.isArray(items) && items.every((item) => typeof item === "string"));
  }

  /**
   * @param {string} name
   * @returns {Fields}
   */
  object(name) {
    return new Fields(this.all[name]);
  }

  /**
   * @param {string} name
   * @returns {Fields[]}
   */
  list(name) {
    /** @type {unknown[]} */
    const items = this.#take(name, Array.isArray(this.all[name]));
    return items.map((item) => new Fields(item));
  }
}
