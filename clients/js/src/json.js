// Serialises values as JSON without data loss. `JSON.stringify` cannot write numbers with many digits, and turns NaN
// into null.

import { exactNumber, toBytes } from "./codec.js";

/** @import { Value } from "./types.js" */

/**
 * A JSON number that keeps its exact text. `entry.json(JsonNumber.of)` parses numbers into this class, and `put` writes
 * them back unchanged.
 */
export class JsonNumber {
  /** @readonly @type {string} */
  text;

  /** @param {string} text such as "19.90" */
  constructor(text) {
    if (typeof text !== "string" || !/^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(text)) {
      throw new TypeError(`a JsonNumber needs a string such as "19.90", but got the ${typeof text} ${text}`);
    }
    this.text = text;
    Object.freeze(this);
  }

  /** @param {string} text */
  static of(text) {
    return new JsonNumber(text);
  }

  toString() {
    return this.text;
  }

  /** Converts the number for arithmetic. Throws a `RangeError` if a JavaScript number would lose digits. */
  valueOf() {
    return exactNumber(this.text);
  }

  toJSON() {
    return this.valueOf();
  }
}

/**
 * Returns the bytes to store for a value: a string as UTF-8, a plain object as JSON, and bytes unchanged.
 *
 * @param {Value} value
 * @returns {Uint8Array}
 */
export function valueBytes(value) {
  if (typeof value === "string" || ArrayBuffer.isView(value)) {
    return toBytes(/** @type {string | Uint8Array} */ (value), "a value");
  }
  if (!isPlainObject(value)) {
    throw new TypeError(`a value must be a string, a Uint8Array or a plain object, but is ${described(value)}`);
  }
  return toBytes(toJson(value, "value"), "a value");
}

/**
 * Returns whether a value is a plain object. Class instances do not qualify, because they may keep their content where
 * `Object.entries` cannot see it, as a `Map` or `Promise` does.
 *
 * @param {unknown} value
 * @returns {value is object}
 */
function isPlainObject(value) {
  // Test the depth of the prototype chain, because each realm (frame or sandbox) has its own Object.prototype.
  return typeof value === "object" && value !== null && !Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value);
}

/** @param {unknown} value */
const described = (value) => (value instanceof Object ? `of the type ${value.constructor.name}` : String(value));

/**
 * Serialises a value as JSON. Throws a `TypeError` for anything that JSON cannot represent, but omits undefined fields.
 *
 * @param {unknown} value
 * @param {string} place the value's path, for error messages
 * @returns {string}
 */
function toJson(value, place) {
  if (value instanceof JsonNumber || typeof value === "bigint") {
    return String(value);
  }
  if (value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) {
    return JSON.stringify(value);
  }
  if (Array.isArray(value)) {
    return `[${Array.from(value, (item, i) => toJson(item, `${place}[${i}]`))}]`;
  }
  if (isPlainObject(value)) {
    const fields = Object.entries(value).filter(([, inner]) => inner !== undefined);
    return `{${fields.map(([name, inner]) => `${JSON.stringify(name)}:${toJson(inner, `${place}.${name}`)}`)}}`;
  }
  throw new TypeError(
    `${place} is ${described(value)}, which JSON cannot hold: convert it to a string or a JsonNumber`,
  );
}
