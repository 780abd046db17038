// Evaluates the `changedField` filter of a verified diff in the client, by the same rules as the server.

import { parseJson, toText } from "./codec.js";
import { isObject, VALUE_BYTES_MAX } from "./differences.js";
import { PLAIN } from "./find/fields.js";

/** @typedef {{value: Uint8Array | null}} Entry */

const NAME = new RegExp(`${PLAIN}+|"(?:[^"]|"")*"(?!")|'(?:[^']|'')*'(?!')`, "gu");

export class ChangedField {
  #path;

  /** @param {string} field a field path, such as `customer.name` */
  constructor(field) {
    const names = field.match(NAME);
    if (names?.join(".") !== field.trim()) {
      throw new TypeError(`changedField must be one field, such as customer.name, but is ${field}`);
    }
    this.#path = names.map((name) =>
      /^["']/.test(name) ? name.slice(1, -1).replaceAll(name[0] + name[0], name[0]) : name,
    );
  }

  /**
   * Returns whether the field differs between two revisions of a record. Values that cannot be compared count as
   * different, so that the filter hides no change.
   *
   * @param {Entry} old
   * @param {Entry} [next] undefined if the record was deleted or has expired
   */
  differs(old, next) {
    const before = this.#valuesIn(old);
    return before === undefined || before !== (next ? this.#valuesIn(next) : "[]");
  }

  /**
   * @param {Entry} entry
   * @returns {string | undefined} the field's values in the entry, as a canonical JSON array; undefined if they cannot
   *     be determined
   */
  #valuesIn(entry) {
    const tree = treeOf(entry);
    try {
      return tree === undefined ? undefined : sortedJson(valuesAt(tree, this.#path));
    } catch {
      return undefined; // The value is nested too deeply for the stack.
    }
  }
}

/**
 * Parses an entry's value. Returns undefined if it is missing, too long or malformed. Plain text has no fields.
 *
 * @type {(entry: Entry) => unknown}
 */
function treeOf({ value }) {
  if (!value || value.length > VALUE_BYTES_MAX) {
    return undefined;
  }
  const first = String.fromCharCode(value.find((byte) => !" \t\r\n".includes(String.fromCharCode(byte))) ?? 0);
  if (first !== "{") {
    // A JSON array, or text after a byte order mark (0xEF), may contain the field, so its values are unknown.
    return "[\xef".includes(first) ? undefined : {};
  }
  try {
    // Parse numbers as symbols, which keep their digits and cannot be confused with strings.
    return parseJson(toText(value), Symbol);
  } catch {
    return undefined;
  }
}

/**
 * Returns whether the fields of an entry's value can be compared.
 *
 * @param {Entry} entry
 */
export const isComparable = (entry) => treeOf(entry) !== undefined;

/**
 * Returns the values at a field path. An array on the path is searched element by element.
 *
 * @type {(value: unknown, path: string[]) => unknown[]}
 */
const valuesAt = (value, path) => {
  if (path.length === 0) {
    return [value];
  }
  if (Array.isArray(value)) {
    return value.flatMap((item) => valuesAt(item, path));
  }
  return isObject(value) && Object.hasOwn(value, path[0]) ? valuesAt(Reflect.get(value, path[0]), path.slice(1)) : [];
};

/**
 * Serialises a value with sorted fields, so that field order does not affect a comparison.
 *
 * @type {(value: unknown) => string}
 */
const sortedJson = (value) => {
  if (isObject(value)) {
    const fields = Object.entries(value).map((field) => field.map(sortedJson).join(":"));
    return `{${fields.sort()}}`;
  }
  if (Array.isArray(value)) {
    return `[${value.map(sortedJson)}]`;
  }
  return typeof value === "symbol" ? String(value.description) : JSON.stringify(value);
};
