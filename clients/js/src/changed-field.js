// The filter `changedField` of a verified diff. It decides as the server does.

import { parseJson, toText } from "./codec.js";
import { isObject, VALUE_BYTES_MAX } from "./differences.js";
import { PLAIN } from "./find/fields.js";

/** @typedef {{value: Uint8Array | null}} Entry */

const NAME = new RegExp(`${PLAIN}+|"(?:[^"]|"")*"(?!")|'(?:[^']|'')*'(?!')`, "gu");

export class ChangedField {
  #path;

  /** @param {string} field */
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
   * Whether a step has changed or removed the field. One that cannot be compared counts, so nothing is hidden.
   *
   * @param {Entry} old
   * @param {Entry} [next]
   */
  differs(old, next) {
    const before = this.#valuesIn(old);
    return before === undefined || before !== (next ? this.#valuesIn(next) : "[]");
  }

  /**
   * @param {Entry} entry
   * @returns {string | undefined} the list of the field's values as JSON; undefined if they are unknown
   */
  #valuesIn({ value }) {
    if (!value || value.length > VALUE_BYTES_MAX) {
      return undefined;
    }
    const first = String.fromCharCode(value.find((byte) => !" \t\r\n".includes(String.fromCharCode(byte))) ?? 0);
    if (first !== "{") {
      // An array, or a text behind a byte order mark, may have the field.
      return "[\xef".includes(first) ? undefined : "[]";
    }
    try {
      // A symbol keeps the digits of a number, and is no text.
      return sortedJson(valuesAt(parseJson(toText(value), Symbol), this.#path));
    } catch {
      return undefined;
    }
  }
}

/** @type {(value: unknown, path: string[]) => unknown[]} It enters the arrays on its way. */
const valuesAt = (value, path) => {
  if (path.length === 0) {
    return [value];
  }
  if (Array.isArray(value)) {
    return value.flatMap((item) => valuesAt(item, path));
  }
  return isObject(value) && Object.hasOwn(value, path[0]) ? valuesAt(Reflect.get(value, path[0]), path.slice(1)) : [];
};

/** @type {(value: unknown) => string} */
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
