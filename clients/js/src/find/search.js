// Filters, sorts and aggregates entries in the client, with the same results as the server's `find`.

import { compare } from "../codec.js";
import { missingValue } from "../errors.js";
import { checked } from "../options.js";
import { Currencies } from "./currencies.js";
import { Matcher, Row } from "./matcher.js";
import { parseColumns } from "./parser.js";
import { formatTime } from "./times.js";
import {
  BEHIND,
  BOOLEAN,
  bounded,
  decimalIn,
  decodeTime,
  encodeText,
  formatDecimal,
  NUMBER,
  plus,
  TIME,
} from "./values.js";

/**
 * @import { Entry } from "../entry.js"
 * @import { Gap, Group, SearchOptions, SearchResult } from "../types.js"
 * @import { Column, Field } from "./parser.js"
 * @import { Decimal } from "./values.js"
 * @typedef {{encoded: string, shown: string | boolean, number?: Decimal}} Cell one value of a group or aggregate column
 */

/** The maximum encoded length of a non-numeric value that is used as a group key, minimum or maximum. */
const ENCODED_LENGTH_MAX = 1000;

/**
 * For each grouping period, matches the suffix to remove from an ISO 8601 time.
 *
 * @type {Record<string, RegExp>}
 */
const WITHIN_PERIOD = { ":day": /T.*/, ":month": /-\d\dT.*/, ":year": /-\d\d-\d\dT.*/ };

/** @type {(one: string, other: string) => number} */
const byText = (one, other) => Number(one > other) - Number(one < other);

/**
 * Converts a field's value to a cell of a group or aggregate column.
 *
 * @param {Column} column
 * @param {import("./matcher.js").Value} value
 * @returns {Cell | undefined} undefined if the column cannot use the value
 */
function cellOf({ role, field, period }, { encoded, text }) {
  if (encoded[0] === NUMBER) {
    const number = bounded(/** @type {Decimal} */ (decimalIn(text)));
    const shown = number ? formatDecimal(number) : "";
    return (
      number && { encoded, number, shown: role === "group" ? shown.replace(/\.0+$|(\.\d*[1-9])0+$/, "$1") : shown }
    );
  }
  if (role === "sum" || encoded.length > ENCODED_LENGTH_MAX) {
    return undefined;
  }
  // Only :time shows a minimum or maximum as it is stored. The other conversions show it in ISO 8601.
  if (encoded[0] === TIME && (role === "group" || field.as !== ":time")) {
    const time = formatTime(decodeTime(encoded));
    const shown = period ? time.replace(WITHIN_PERIOD[period], "") : time;
    return { encoded: period ? encodeText(shown) : encoded, shown };
  }
  return { encoded, shown: encoded[0] === BOOLEAN ? text === "true" : text };
}

/**
 * Folds a cell into a column's running sum, minimum or maximum. A group column keeps its first cell.
 *
 * @type {(column: Column, before: Cell | undefined, cell: Cell | undefined) => Cell | undefined}
 */
function combined({ role }, before, cell) {
  if (!before || !cell || role === "group") {
    return before ?? cell;
  }
  if (role === "sum" && before.number && cell.number) {
    const number = plus(before.number, cell.number);
    return { encoded: NUMBER, number, shown: formatDecimal(number) };
  }
  return (role === "min" ? cell.encoded < before.encoded : cell.encoded > before.encoded) ? cell : before;
}

/**
 * Counts the entries in which a field is missing, or has a value that a condition, sort order or aggregate cannot use.
 * Results call these counts a gap.
 */
class GapCounter {
  /**
   * @param {Field} field
   * @param {string} types a character for each type that a condition compares the field with; empty to accept any type
   */
  constructor(field, types = "") {
    this.types = types;
    /** @type {Gap} */
    this.gap = { field: field.name, missing: 0, unreadable: 0 };
    this.field = field;
  }

  /**
   * Returns whether the field has at least one value in a row, and all its values have a comparable type.
   *
   * @param {Row} row
   */
  #isComparable(row) {
    const { length } = row.valuesIn(this.field).filter(({ encoded }) => !this.types || this.types.includes(encoded[0]));
    return length > 0 && length === row.nodesIn(this.field).length;
  }

  /**
   * @param {Row} row
   * @param {boolean} usable
   */
  count(row, usable = this.#isComparable(row)) {
    if (!usable) {
      this.gap[row.nodesIn(this.field).length === 0 ? "missing" : "unreadable"]++;
    }
  }
}

/**
 * Creates a `GapCounter` for each field that a query compares or sorts by.
 *
 * @param {Matcher} matcher
 */
export const countersOf = ({ uses }) => [...uses.values()].map(({ field, types }) => new GapCounter(field, types));

/**
 * Returns the non-zero counts of missing and unreadable values. If several counters have counts for one field, the
 * first is used.
 *
 * @param {GapCounter[]} counters
 */
export function gapsOf(counters) {
  const gaps = counters.map(({ gap }) => gap).filter(({ missing, unreadable }) => missing + unreadable > 0);
  return gaps.filter(({ field }, i) => gaps.findIndex((gap) => gap.field === field) === i);
}

/** Groups rows and computes their aggregates, like SQL's GROUP BY. */
class Groups {
  /**
   * The groups, by their concatenated encoded group values, which also give the sort order.
   *
   * @type {Map<string, {count: number, cells: (Cell | undefined)[], currencies?: Currencies}>}
   */
  #groups = new Map();
  #columns;

  /** @param {SearchOptions} options */
  constructor({ groupBy = "", sum = "", min = "", max = "" }) {
    this.#columns = [
      ...parseColumns("group", groupBy),
      ...parseColumns("sum", sum),
      ...parseColumns("min", min),
      ...parseColumns("max", max),
    ];
    this.counters = this.#columns.map(({ field }) => new GapCounter(field));
    if (this.#columns.length > 0 && this.#columns[0].role !== "group") {
      this.#groups.set("", { count: 0, cells: [] }); // As in SQL, aggregating no rows still gives one group.
    }
  }

  /**
   * Returns a row's contribution to each column, and counts the row's missing and unreadable fields.
   *
   * @param {Row} row
   */
  cellsOf(row) {
    return this.#columns.map((column, i) => {
      const all = row.valuesIn(column.field).map((value) => cellOf(column, value));
      // A row must fall into only one group, or it would be summed twice. So a group field with several distinct values
      // is unusable.
      const unique = column.role !== "group" || all.every((cell) => cell?.encoded === all[0]?.encoded);
      const used = unique ? all.filter(Boolean) : [];
      this.counters[i].count(row, used.length > 0 && used.length === row.nodesIn(column.field).length);
      return used.reduce((before, cell) => combined(column, before, cell), undefined);
    });
  }

  /** @param {Row} row */
  add(row) {
    const cells = this.cellsOf(row);
    const place = this.#columns.map(({ role }, i) => (role === "group" ? (cells[i]?.encoded ?? BEHIND) : "")).join("");
    const before = this.#groups.get(place);
    const currencies = before?.currencies ?? new Currencies();
    if (this.#columns.some(({ role }, i) => role === "sum" && cells[i])) {
      const amounts = this.#columns.filter(({ role }) => role === "sum").map(({ field }) => field.path);
      currencies.add(row.nodes, amounts);
    }
    this.#groups.set(place, {
      currencies,
      count: (before?.count ?? 0) + 1,
      cells: this.#columns.map((column, i) => combined(column, before?.cells[i], cells[i])),
    });
  }

  /** @returns {Group[]} */
  all() {
    return [...(this.#columns.length > 0 ? this.#groups : [])]
      .sort(([one], [other]) => byText(one, other))
      .map(([, { count, cells, currencies }]) => ({
        count,
        values: Object.fromEntries(this.#columns.map(({ name }, i) => [name, cells[i]?.shown ?? null])),
        ...currencies?.warning(),
      }));
  }
}

/**
 * Filters, sorts and aggregates entries in the client, by the rules of `find`. The result is as trustworthy as the
 * input: for a proved scan, the result is proved too. Unlike `find`, this function sorts entries that lack a sort field
 * last instead of dropping them.
 *
 * Throws a `TypeError` if the options are invalid, and an `UnprovedError` if a value that the search needs is withheld.
 *
 * @template {Pick<Entry, "key" | "value"> & Partial<Pick<Entry, "state" | "sequence">>} E
 * @param {Iterable<E> | AsyncIterable<E>} entries
 * @param {SearchOptions} [options]
 * @returns {Promise<SearchResult<E>>}
 */
export async function search(entries, options = {}) {
  const matcher = new Matcher(checked("search", options));
  const groups = new Groups(options);
  const uses = countersOf(matcher);
  const counters = [...uses, ...groups.counters];
  const found = [];
  for await (const entry of entries) {
    if (entry.state === "withheld" && (counters.length > 0 || options.where?.trim())) {
      throw missingValue(entry);
    }
    const row = new Row(entry.value);
    for (const counter of uses) {
      counter.count(row);
    }
    if (!matcher.matches(row)) {
      continue;
    }
    found.push({ entry, place: matcher.placeOf(row) });
    if (entry.value) {
      groups.add(row);
    } else if (uses.length === 0) {
      // An erased value belongs to no group. Only count its fields as missing from the aggregates.
      groups.cellsOf(row);
    }
  }
  found.sort((one, other) => byText(one.place, other.place) || compare(one.entry.key, other.entry.key));
  return { entries: found.map(({ entry }) => entry), groups: groups.all(), gaps: gapsOf(counters) };
}
