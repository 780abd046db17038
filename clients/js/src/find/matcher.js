// Evaluates a `find` condition on a value, and computes the value's sort key.

import { nodesOf } from "./fields.js";
import { ANY_FIELD, parseOrder, parseWhere } from "./parser.js";
import { BEHIND, compared, encodeNode, inverted, TEXT } from "./values.js";

/**
 * @import { Contains, Field, Range, Test } from "./parser.js"
 * @typedef {{encoded: string, text: string}} Value
 */

// SQL's three-valued logic: a comparison with a missing value is UNKNOWN. AND is the minimum, and OR the maximum.
const [FALSE, UNKNOWN, TRUE] = [0, 1, 2];

/** The parsed JSON value of one entry. An erased value has no fields. */
export class Row {
  nodes;

  /** @param {Uint8Array | null} value */
  constructor(value) {
    this.nodes = value ? nodesOf(value) : [];
    this.erased = !value;
  }

  /**
   * Returns the non-null nodes of a field. An array is replaced by its elements.
   *
   * @param {Field} field
   * @returns {import("./fields.js").JsonNode[]}
   */
  nodesIn({ path }) {
    if (path === ANY_FIELD.path) {
      const scalars = this.nodes.filter(({ type }) => type === "text" || type === "number" || type === "boolean");
      return scalars.map((node) => ({ ...node, type: "text" }));
    }
    return this.nodes.filter(({ field, type }) => field === path && type !== "null" && type !== "array");
  }

  /**
   * Returns a field's values in their order-preserving encoding. Nodes that cannot be converted to the field's type are
   * skipped.
   *
   * @param {Field} field
   * @returns {Value[]}
   */
  valuesIn(field) {
    return this.nodesIn(field).flatMap((node) => {
      const encoded = encodeNode(node, field.as);
      return encoded === undefined ? [] : { encoded, text: node.text };
    });
  }
}

/**
 * Returns the type of the values that a test compares, as the first character of their encoding.
 *
 * @type {(test: Range | Contains) => string}
 */
const typeOf = (test) => (test.kind === "range" ? test.from[0] : TEXT);

/** @type {(test: Range | Contains, value: Value) => boolean} */
const holds = (test, { encoded, text }) =>
  test.kind === "range" ? test.from <= encoded && encoded < test.to : compared(text, test.field.as).includes(test.part);

/**
 * Returns all range and substring tests in a condition tree.
 *
 * @type {(test: Test) => (Range | Contains)[]}
 */
const comparisonsIn = (test) =>
  "tests" in test ? test.tests.flatMap(comparisonsIn) : test.kind === "empty" ? [] : [test];

/**
 * Evaluates a condition on a row, and returns FALSE, UNKNOWN or TRUE.
 *
 * @type {(test: Test, row: Row) => number}
 */
function truthOf(test, row) {
  if ("tests" in test) {
    const parts = test.tests.map((part) => truthOf(part, row));
    return test.kind === "not" ? TRUE - parts[0] : test.kind === "and" ? Math.min(...parts) : Math.max(...parts);
  }
  if (test.kind === "empty") {
    const empty = row.nodesIn(test.field).every(({ type, text }) => type === "text" && text === "");
    return row.erased ? UNKNOWN : empty ? TRUE : FALSE;
  }
  const values = row.valuesIn(test.field).filter(({ encoded }) => encoded[0] === typeOf(test));
  return values.length === 0 ? UNKNOWN : values.some((value) => holds(test, value)) ? TRUE : FALSE;
}

/** The parsed condition and sort order of a `find` query. */
export class Matcher {
  #ranges;
  #tests;
  #order;
  /**
   * The fields that the query compares or sorts by. `types` has a character for each type that the field is compared
   * with, and is empty if the field is only used for sorting.
   *
   * @type {Map<string, {field: Field, types: string}>}
   */
  uses = new Map();

  /** @param {{where?: string, order?: string}} query */
  constructor({ where = "", order = "" }) {
    const { ranges, rest } = parseWhere(where);
    this.#ranges = ranges;
    this.#tests = [...ranges.values(), ...rest];
    this.#order = parseOrder(order);
    for (const use of [...this.#tests.flatMap(comparisonsIn), ...this.#order]) {
      const { field } = use;
      const types = (this.uses.get(field.name)?.types ?? "") + ("kind" in use ? typeOf(use) : "");
      this.uses.set(field.name, { field, types });
    }
  }

  /** @param {Row} row */
  matches(row) {
    return this.#tests.every((test) => truthOf(test, row) === TRUE);
  }

  /**
   * Returns a row's sort key: a string whose order is the query's order. Returns `BEHIND`, which sorts last, if the row
   * lacks a sort field.
   *
   * @param {Row} row
   */
  placeOf(row) {
    const places = this.#order.map(({ field, descending }) => {
      const range = this.#ranges.get(field.name);
      const values = row.valuesIn(field).filter((value) => !range || holds(range, value));
      return values.map(({ encoded }) => (descending ? inverted(encoded) : encoded)).sort()[0];
    });
    return places.every(Boolean) ? places.join("") : BEHIND;
  }
}
