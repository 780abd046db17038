// The fields of JSON values, as columns. The client takes the values apart.

import { nodesOf } from "./client/find/fields.js";
import { parseFieldTime } from "./client/find/times.js";
import { textOrHex } from "./text.js";

/**
 * @typedef {object} Leaf
 * @property {string} field its name in a condition, such as `lines.price`; empty for a value that has no fields
 * @property {string} place the same with its places in arrays, such as `lines[2].price`
 * @property {"text" | "number" | "boolean" | "empty" | "raw"} type
 * @property {string} text
 * @typedef {"text" | "number" | "date" | "boolean"} Kind what a column has
 * @typedef {{field: string, kind: Kind}} Column
 */

/** A text that a CSV import has made of an amount. With a leading zero it is rather a code. */
const AMOUNT = /^-?(0|[1-9]\d*)(\.\d+)?$/;

/**
 * The name of a field without the quotes that conditions need.
 *
 * @param {string} field
 */
export const labelOf = (field) =>
  field === "" ? "Value" : field.replace(/"((?:[^"]|"")+)"/g, (_, name) => name.replaceAll('""', '"'));

/** @type {WeakMap<Uint8Array, Leaf[]>} */
const parsed = new WeakMap();

/**
 * The fields of a value. One that is no JSON object or array, or that has a name twice, is a single raw leaf.
 *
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
  return type === "boolean" ? type : type === "text" && parseFieldTime(text) !== undefined ? "date" : "text";
}

/**
 * The fields that some records have, in the order in which they appear. Each has the kind of most of its values.
 *
 * @param {{value?: Uint8Array | null}[]} records
 * @returns {Column[]}
 */
export function columnsOf(records) {
  /** @type {Map<string, Map<Kind, number>>} */
  const found = new Map();
  for (const leaf of records.flatMap(({ value }) => leavesOf(value))) {
    const kinds = found.get(leaf.field) ?? new Map([["text", 0]]);
    if (leaf.type !== "empty") {
      kinds.set(kindOf(leaf), (kinds.get(kindOf(leaf)) ?? 0) + 1);
    }
    found.set(leaf.field, kinds);
  }
  return [...found].map(([field, kinds]) => ({
    field,
    kind: [...kinds].sort((one, other) => other[1] - one[1])[0][0],
  }));
}
