// Presents the fields of JSON values as typed columns. The JavaScript client does the parsing.

import { nodesOf } from "./client/find/fields.js";
import { parseFieldTime } from "./client/find/times.js";
import { parseTimestamp } from "./client/find/timestamps.js";
import { textOrHex } from "./text.js";

/**
 * A leaf is one scalar or empty field of a JSON value, or a whole value that has no fields.
 * @typedef {object} Leaf
 * @property {string} field the field's name in a query condition, such as `lines.price`; empty for a value that has no
 *     fields
 * @property {string} place the name with array indexes, such as `lines[2].price`
 * @property {"text" | "number" | "boolean" | "empty" | "raw"} type
 * @property {string} text
 * @typedef {"text" | "number" | "date" | "boolean"} Kind the data type of a column
 * @typedef {{field: string, kind: Kind, conversion?: string}} Column `conversion` is the suffix that reads a column of
 *     dates if `:time` does not, such as `:epoch_ms`
 */

/**
 * Matches a string that is really a number, as CSV imports produce them. Digits with a leading zero are more likely a
 * code, and do not match.
 */
const AMOUNT = /^-?(0|[1-9]\d*)(\.\d+)?$/;

/**
 * Returns a field's name for display, without the quotes that query conditions need. The empty name gives "Value".
 * @param {string} field
 */
export const labelOf = (field) =>
  field === "" ? "Value" : field.replace(/"((?:[^"]|"")+)"/g, (_, name) => name.replaceAll('""', '"'));

/** @type {WeakMap<Uint8Array, Leaf[]>} */
const parsed = new WeakMap();

/**
 * Returns the leaf fields of a JSON value. A value that is not a JSON object or array, or that has a duplicate name,
 * gives a single leaf of type "raw".
 * @param {Uint8Array | null | undefined} value
 * @returns {Leaf[]}
 */
export function leavesOf(value) {
  if (!value) {
    return [];
  }
  let leaves = parsed.get(value);
  if (!leaves) {
    const nodes = nodesOf(value);
    leaves =
      nodes.length > 0 && new Set(nodes.map(({ place }) => place)).size === nodes.length
        ? nodes.flatMap(({ type, ...node }) => {
            const isValue = type === "text" || type === "number" || type === "boolean";
            return isValue || node.text !== ""
              ? { ...node, type: isValue ? type : /** @type {const} */ ("empty") }
              : [];
          })
        : [{ field: "", place: "", type: "raw", text: textOrHex(value) }];
    parsed.set(value, leaves);
  }
  return leaves;
}

/**
 * @param {Uint8Array | null | undefined} value
 * @param {string} field
 */
export const leavesIn = (value, field) => leavesOf(value).filter((leaf) => leaf.field === field);

/**
 * @param {Leaf} leaf
 * @returns {Kind}
 */
function kindOf({ type, text }) {
  if (type === "number" || (type === "text" && AMOUNT.test(text))) {
    return "number";
  }
  return type === "boolean" ? type : type === "text" && parseTimestamp(text) !== undefined ? "date" : "text";
}

/**
 * Returns a column for each field that occurs in the records, in order of first appearance. A column's kind is the most
 * common data type among its values.
 * @param {{value?: Uint8Array | null}[]} records
 * @returns {Column[]}
 */
export function columnsOf(records) {
  /** @type {Map<string, Map<Kind, number>>} */
  const found = new Map();
  /** The fields with a date that only `:timestamp` reads. The others keep `:time`, so that its indexes are used. */
  const extended = new Set();
  for (const leaf of records.flatMap(({ value }) => leavesOf(value))) {
    const kinds = found.get(leaf.field) ?? new Map([["text", 0]]);
    if (leaf.type !== "empty") {
      const kind = kindOf(leaf);
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
      if (kind === "date" && parseFieldTime(leaf.text) === undefined) {
        extended.add(leaf.field);
      }
    }
    found.set(leaf.field, kinds);
  }
  return [...found].map(([field, kinds]) => {
    const [[kind]] = [...kinds].sort((one, other) => other[1] - one[1]);
    return kind === "date" && extended.has(field) ? { field, kind, conversion: ":timestamp" } : { field, kind };
  });
}
