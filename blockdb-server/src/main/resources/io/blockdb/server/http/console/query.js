// Converts between the URL parameters of the Records page, the `Query` that they describe, and the client's search
// options.

import { quote } from "./client/index.js";

/**
 * @typedef {import("./fields.js").Kind} Kind
 * @typedef {"=" | "!=" | "<" | "<=" | ">" | ">=" | "contains" | "starts with" | "is empty" | "is not empty"} Sign
 * @typedef {{field: string, test: string, value: string}} Filter `test` is a name in TESTS. The field of a
 *     date test may have a conversion, such as `:timestamp`
 * @typedef {object} Query
 * @property {string} prefix
 * @property {string} text a string that at least one field must contain
 * @property {string} at a date in UTC, or a time; empty for the present
 * @property {Filter[]} filters
 * @property {string} sort the field to sort by, optionally with a conversion such as :number; empty to sort by key
 * @property {boolean} descending
 * @property {string} sum the field to sum; empty for none
 * @property {string} group the field to group by, optionally with :day, :month or :year; empty for none
 * @property {boolean} nocase whether text filters ignore case
 * @property {boolean} deleted whether deleted records are shown too
 * @property {string[]} columns the fields to show; empty for all
 */

/**
 * The comparisons that a filter can apply to a field, by their names in the URL.
 * @type {Map<string, {kind?: Kind, words: string, sign: Sign, input: string}>}
 */
export const TESTS = new Map([
  ["is", { kind: "text", words: "is", sign: "=", input: "text" }],
  ["not", { kind: "text", words: "is not", sign: "!=", input: "text" }],
  ["contains", { kind: "text", words: "contains", sign: "contains", input: "text" }],
  ["begins", { kind: "text", words: "begins with", sign: "starts with", input: "text" }],
  ["min", { kind: "number", words: "is at least", sign: ">=", input: "number" }],
  ["max", { kind: "number", words: "is at most", sign: "<=", input: "number" }],
  ["over", { kind: "number", words: "is more than", sign: ">", input: "number" }],
  ["under", { kind: "number", words: "is less than", sign: "<", input: "number" }],
  ["equals", { kind: "number", words: "equals", sign: "=", input: "number" }],
  ["differs", { kind: "number", words: "does not equal", sign: "!=", input: "number" }],
  ["month", { kind: "date", words: "is in the month", sign: "=", input: "month" }],
  ["day", { kind: "date", words: "is on the day", sign: "=", input: "date" }],
  ["from", { kind: "date", words: "is on or after", sign: ">=", input: "date" }],
  ["until", { kind: "date", words: "is on or before", sign: "<=", input: "date" }],
  ["flag", { kind: "boolean", words: "is", sign: "=", input: "boolean" }],
  ["empty", { words: "is empty", sign: "is empty", input: "none" }],
  ["filled", { words: "is not empty", sign: "is not empty", input: "none" }],
]);

/**
 * The pattern and description of valid filter values, by input type. A URL is untrusted, and its values are inserted
 * into a query condition, so they must be validated.
 * @type {Record<string, [RegExp, string]>}
 */
const FORMS = {
  number: [/^-?(\d{1,100}(\.\d{1,100})?|\.\d{1,100})$/, "a number such as 1200.50"],
  month: [/^\d{4}-(0[1-9]|1[0-2])$/, "a month such as 2026-03"],
  date: [/^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$/, "a date such as 2026-03-31"],
  boolean: [/^(true|false)$/, "true or false"],
};

const FIELD = /^(?:(?:[\p{L}\p{Nd}_$@/-]+|"(?:[^"]|"")*")(?:\.(?!$)|$))+$/u;

/** @type {Record<Kind, string>} */
const SUFFIXES = { text: "", number: ":number", date: ":time", boolean: "" };

/**
 * Returns a column's field name with the type suffix that queries need, such as `amount:number`.
 * @param {import("./fields.js").Column} column
 */
export const typed = ({ field, kind, conversion }) => field + (conversion ?? SUFFIXES[kind]);

/**
 * Splits a name such as `date:month` or `at:epoch_ms:day` into the field, the `conversion` of a `Column`, and the
 * remaining suffix, which is empty if there is none.
 * @param {string} name
 */
export function split(name) {
  const [, field, conversion, suffix = ""] =
    /^(.*?)(:timestamp|:epoch_[mun]?s)?(?::(number|nocase|time|day|month|year))?$/s.exec(name) ?? [];
  return { field, conversion, suffix };
}

/**
 * @param {URLSearchParams} params
 * @returns {Query}
 */
export function queryOf(params) {
  const one = (/** @type {string} */ name) => params.get(name) ?? "";
  const [tests, values] = [params.getAll("test"), params.getAll("value")];
  return {
    prefix: one("prefix"),
    text: one("text").trim(),
    at: one("at"),
    filters: params.getAll("field").map((field, i) => ({ field, test: tests[i] ?? "", value: values[i] ?? "" })),
    sort: one("sort"),
    descending: params.has("descending"),
    sum: one("sum"),
    group: one("group"),
    nocase: params.has("nocase"),
    deleted: params.has("deleted"),
    columns: params.getAll("column"),
  };
}

/**
 * @param {string} table
 * @param {Query} query
 */
export function paramsOf(table, { filters, columns, ...others }) {
  return new URLSearchParams([
    ...Object.entries({ table, ...others }).flatMap(([name, value]) =>
      value ? [[name, value === true ? "yes" : value]] : [],
    ),
    ...filters.flatMap(({ field, test, value }) => Object.entries({ field, test, value })),
    ...columns.map((field) => ["column", field]),
  ]);
}

/**
 * Converts a filter to a query condition, or throws if the filter is malformed. A date in a condition stands for the
 * whole day.
 * @param {Filter} filter
 * @param {boolean} [nocase]
 */
export function conditionOf({ field: written, test, value }, nocase) {
  const known = TESTS.get(test);
  const { field, conversion, suffix } = split(written);
  if (!known || !FIELD.test(field) || suffix || (conversion && known.kind !== "date")) {
    throw new Error("a filter in the URL is malformed: remove it");
  }
  const { kind, sign, input } = known;
  if (!kind) {
    return `${field} ${sign}`;
  }
  if (FORMS[input]?.[0].test(value) === false) {
    throw new Error(`a filter needs ${FORMS[input][1]}, but has “${value}”`);
  }
  const name = kind === "text" && nocase ? `${field}:nocase` : typed({ field, kind, conversion });
  if (input !== "month") {
    return `${name} ${sign} ${kind === "text" ? quote(value) : value}`;
  }
  const [year, month] = value.split("-").map(Number);
  // Compute the month's length in an equivalent year: the calendar repeats every 400 years, and Date maps years below
  // 100 to 1900 and later.
  const days = new Date(Date.UTC(2000 + (year % 400), month, 0)).getUTCDate();
  return `${name} >= ${value}-01 and ${name} <= ${value}-${days}`;
}

/**
 * Converts a query to the client's search options. Options that the query does not use are undefined.
 * @param {Query} query
 */
export function searchOf({ text, filters, sort, descending, group, sum, nocase }) {
  if ([split(sort).field, split(group).field, sum].some((field) => field !== "" && !FIELD.test(field))) {
    throw new Error("a field in the URL is malformed: choose it again");
  }
  const anywhere = text ? [`* contains ${quote(text)}`] : [];
  return {
    where: [...filters.map((filter) => conditionOf(filter, nocase)), ...anywhere].join(" and ") || undefined,
    order: sort ? sort + (descending ? ":desc" : "") : undefined,
    groupBy: group || undefined,
    sum: sum ? sum + ":number" : undefined,
  };
}
