// A recursive-descent parser for the conditions, sort orders and field lists of docs/data/find.md. A syntax error
// throws a TypeError.

import { PLAIN, writtenName } from "./fields.js";
import { MICROS_OF_DAY, parseFieldTime } from "./times.js";
import { isTimestampDate, parseTimestamp } from "./timestamps.js";
import {
  BEHIND,
  CONVERSIONS,
  compared,
  encodeBoolean,
  encodeNumber,
  encodePrefix,
  encodeText,
  encodeTime,
  isTime,
  parseDecimal,
  SPACE,
} from "./values.js";

/**
 * @typedef {{path: string, as: import("./values.js").Conversion, name: string}} Field `name` is the path followed by
 *     the conversion, such as `total:number`
 * @typedef {{kind: "range", field: Field, from: string, to: string}} Range the encoded values from `from` (inclusive)
 *     to `to` (exclusive)
 * @typedef {{kind: "contains", field: Field, part: string}} Contains
 * @typedef {Range | Contains | {kind: "empty", field: Field} | {kind: "not" | "and" | "or", tests: Test[]}} Test
 * @typedef {"group" | "sum" | "min" | "max"} Role
 * @typedef {{role: Role, field: Field, period?: string, name: string}} Column
 */

const DEPTH_MAX = 50;
const NUMBER_LENGTH_MAX = 10_000;

/** @type {(path: string, as: Field["as"]) => Field} */
const fieldOf = (path, as) => ({ path, as, name: path + as });

/** The wildcard field `*`, which stands for every string, number and boolean in a value. */
export const ANY_FIELD = { ...fieldOf("*", ":nocase"), name: "*" };

class Tokenizer {
  #text;
  at = 0;

  /** @param {string} text */
  constructor(text) {
    this.#text = text;
    this.skipSpace();
  }

  /**
   * Consumes and returns what a regular expression matches at the current position, ignoring case. Returns undefined if
   * there is no match.
   *
   * @param {string} pattern
   */
  match(pattern) {
    const expression = new RegExp(pattern, "iuy");
    expression.lastIndex = this.at;
    const found = expression.exec(this.#text)?.[0];
    this.at += found?.length ?? 0;
    return found;
  }

  skipSpace() {
    this.match(`[${SPACE}]*`);
  }

  /**
   * Consumes an operator or a whole keyword, and the white space after it. Returns whether the token was next.
   *
   * @param {string} word
   */
  take(word) {
    const pattern = /^[a-z]/.test(word) ? `${word}(?!${PLAIN})` : word.replace(/[()*]/, "\\$&");
    return this.match(`${pattern}[${SPACE}]*`) !== undefined;
  }

  /**
   * Creates the syntax error for the current position.
   *
   * @param {string} what
   */
  expected(what) {
    const rest = this.#text.slice(this.at);
    const found = rest === "" ? "the end" : `'${rest.length > 20 ? `${rest.slice(0, 20)}…` : rest}'`;
    return new TypeError(`'${this.#text}': expected ${what} at character ${this.at + 1}, found ${found}`);
  }

  /**
   * @param {string} sign
   * @param {string} what
   */
  expect(sign, what) {
    if (!this.take(sign)) {
      throw this.expected(what);
    }
  }

  atEnd() {
    return this.at === this.#text.length;
  }

  /**
   * Consumes a quoted string and returns its content, or undefined if no quote is next. A doubled quote is an escaped
   * quote.
   */
  quoted() {
    const quote = this.#text[this.at];
    if (quote !== "'" && quote !== '"') {
      return undefined;
    }
    const text = this.match(`${quote}(?:[^${quote}]|${quote}${quote})*${quote}(?!${quote})`);
    if (text === undefined) {
      throw this.expected(`a closing ${quote} for the text`);
    }
    return text.slice(1, -1).replaceAll(quote + quote, quote);
  }

  field() {
    const names = [];
    do {
      const name = this.quoted() ?? this.match(`${PLAIN}+`);
      if (name === undefined) {
        throw this.expected("the name of a field (in quotes if it has special characters)");
      }
      names.push(writtenName(name));
    } while (this.match("\\."));
    const as = CONVERSIONS.find((suffix) => this.take(suffix)) ?? "";
    this.skipSpace();
    return fieldOf(names.join("."), as);
  }

  /**
   * Parses one or more items that are separated by an operator or keyword.
   *
   * @template T
   * @param {string} separator
   * @param {() => T} item
   */
  list(separator, item) {
    const items = [item()];
    while (this.take(separator)) {
      items.push(item());
    }
    return items;
  }
}

/**
 * Parses a whole string with `read`, and rejects trailing input. A blank string gives no items.
 *
 * @template T
 * @param {string} text
 * @param {(input: Tokenizer) => T[]} read
 * @param {string} otherwise for the error message: the tokens that could have continued the input
 */
function whole(text, read, otherwise) {
  const input = new Tokenizer(text);
  const items = input.atEnd() ? [] : read(input);
  if (!input.atEnd()) {
    throw input.expected(`${otherwise} or the end`);
  }
  return items;
}

/** @type {(kind: "and" | "or", tests: Test[]) => Test} */
const joined = (kind, tests) => (tests.length === 1 ? tests[0] : { kind, tests });

/** @type {(test: Test) => Test[]} */
const conjuncts = (test) => (test.kind === "and" ? test.tests : [test]);

/** @type {(test: Test) => Test} */
const not = (test) => ({ kind: "not", tests: [test] });

/** @type {(input: Tokenizer, depth: number) => Test} */
function disjunction(input, depth) {
  return joined(
    "or",
    input.list("or", () => conjunction(input, depth)),
  );
}

/**
 * Parses tests joined by `and`. Ranges on the same field are intersected, so that a single element of an array must
 * meet all of them.
 *
 * @type {(input: Tokenizer, depth: number) => Test}
 */
function conjunction(input, depth) {
  /** @type {Map<string, Range>} */
  const ranges = new Map();
  const others = [];
  for (const test of input.list("and", () => single(input, depth)).flatMap(conjuncts)) {
    if (test.kind === "range") {
      const { from, to } = ranges.get(test.field.name) ?? test;
      ranges.set(test.field.name, { ...test, from: [from, test.from].sort()[1], to: [to, test.to].sort()[0] });
    } else {
      others.push(test);
    }
  }
  return joined("and", [...others, ...ranges.values()]);
}

/**
 * Parses one operand of `and`: a parenthesised condition, a negation, or a test of one field.
 *
 * @type {(input: Tokenizer, depth: number) => Test}
 */
function single(input, depth) {
  if (depth > DEPTH_MAX) {
    throw input.expected(`at most ${DEPTH_MAX} levels of parentheses and 'not'`);
  }
  if (input.take("(")) {
    const inside = disjunction(input, depth + 1);
    input.expect(")", "'and', 'or' or )");
    return inside;
  }
  // "not" is a field name, not a negation, if an operator follows it.
  const begin = input.at;
  if (input.take("not") && !input.match("[=<>!.:]") && !input.take("starts with")) {
    return not(single(input, depth + 1));
  }
  input.at = begin;
  if (input.take("*")) {
    const negated = input.take("not");
    input.expect("contains", "'contains' or 'not contains' after *");
    /** @type {Test} */
    const test = { kind: "contains", field: ANY_FIELD, part: textFor(ANY_FIELD, input) };
    return negated ? not(test) : test;
  }
  const named = input.field();
  const field = named.as === "" && input.take(":nocase") ? fieldOf(named.path, ":nocase") : named;
  if (input.take("is")) {
    const negated = input.take("not");
    input.expect("empty", "'empty' or 'not empty'");
    return negated ? not({ kind: "empty", field }) : { kind: "empty", field };
  }
  if (input.take("!=") || input.take("<>")) {
    return not(equalTo(field, input));
  }
  return input.take("not") ? not(comparison(field, input)) : comparison(field, input);
}

/**
 * Parses the operator and operand that follow a field name.
 *
 * @type {(field: Field, input: Tokenizer) => Test}
 */
function comparison(field, input) {
  if (input.take("contains")) {
    return { kind: "contains", field, part: textFor(field, input) };
  }
  if (input.take("starts with")) {
    const from = encodePrefix(textFor(field, input));
    return { kind: "range", field, from, to: from + BEHIND };
  }
  if (input.take("in")) {
    input.expect("(", "a list of values in parentheses");
    const values = input.list(",", () => equalTo(field, input));
    input.expect(")", "a comma or )");
    return joined("or", values);
  }
  const below = input.take("<");
  const above = !below && input.take(">");
  const equal = input.take("=");
  if (!below && !above && !equal) {
    throw input.expected("=, !=, <, <=, >, >=, 'in', 'contains', 'starts with' or 'is empty'");
  }
  const value = equalTo(field, input);
  const [type] = value.from;
  return above
    ? { ...value, from: equal ? value.from : value.to, to: type + BEHIND }
    : { ...value, from: below ? type : value.from, to: equal ? value.to : value.from };
}

/**
 * Parses the quoted string after `contains` or `starts with`, and folds its case if the field has `:nocase`.
 *
 * @type {(field: Field, input: Tokenizer) => string}
 */
function textFor(field, input) {
  const text = field.as === "" || field.as === ":nocase" ? input.quoted() : undefined;
  if (text === undefined) {
    throw input.expected("a text in quotes, and a field without a type,");
  }
  input.skipSpace();
  return compared(text, field.as);
}

/**
 * Parses a literal, and returns the range of encoded values that equal it. A date equals every time on that day.
 *
 * @type {(field: Field, input: Tokenizer) => Range}
 */
function equalTo(field, input) {
  const begin = input.at;
  const text = input.quoted();
  if (text === undefined && field.as === ":nocase") {
    throw input.expected("a text in quotes");
  }
  const word = text ?? input.match(`[^${SPACE},)]*`) ?? "";
  input.skipSpace();
  /** @type {(from: string, to?: string) => Range} */
  const range = (from, to = from + BEHIND) => ({ kind: "range", field, from, to });
  if (isTime(field.as)) {
    const micros = field.as === ":time" ? parseFieldTime(word) : parseTimestamp(word);
    if (micros === undefined) {
      throw new TypeError(`'${word}' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59+02:00`);
    }
    return range(encodeTime(micros), isTimestampDate(word) ? encodeTime(micros + MICROS_OF_DAY) : undefined);
  }
  if (field.as !== ":number" && (text !== undefined || word === "true" || word === "false")) {
    return range(text === undefined ? encodeBoolean(word === "true") : encodeText(compared(text, field.as)));
  }
  const decimal = word.length <= NUMBER_LENGTH_MAX ? parseDecimal(word) : undefined;
  if (!decimal) {
    input.at = begin;
    throw input.expected(field.as === "" ? "a number, true, false or a text in quotes" : "a number");
  }
  return range(encodeNumber(decimal));
}

/**
 * Parses a `where` condition into per-field `ranges` and the remaining tests (`rest`). An entry matches if it has a
 * value in each range and passes the remaining tests. If a sort field has a range, only its values in that range
 * determine the order.
 *
 * @param {string} text
 */
export function parseWhere(text) {
  const tests = whole(text, (input) => conjuncts(disjunction(input, 0)), "'and', 'or'");
  const ranges = new Map(tests.flatMap((test) => (test.kind === "range" ? [[test.field.name, test]] : [])));
  const rest = tests.filter((test) => test.kind !== "range");
  // An `or` of ranges on one field and type also implies a range: from its lowest bound to its highest.
  for (const choices of rest.flatMap((test) => (test.kind === "or" ? [test.tests] : []))) {
    const all = choices.flatMap((test) => (test.kind === "range" ? test : []));
    const kinds = new Set(all.map(({ field, from }) => from[0] + field.name));
    if (all.length === choices.length && kinds.size === 1 && !ranges.has(all[0].field.name)) {
      const [from, to] = [all.map((one) => one.from).sort()[0], all.map((one) => one.to).sort()[all.length - 1]];
      ranges.set(all[0].field.name, { ...all[0], from, to });
    }
  }
  return { ranges, rest };
}

/**
 * Parses a sort order. Repetitions of a field are dropped, because they cannot affect the order.
 *
 * @param {string} text
 */
export function parseOrder(text) {
  /** @param {Tokenizer} input */
  const item = (input) => ({
    field: input.field(),
    descending: [":desc", ":asc"].find((one) => input.take(one)) === ":desc",
  });
  return whole(text, (input) => input.list(",", () => item(input)), "a comma").filter(
    ({ field }, i, all) => all.findIndex((other) => other.field.name === field.name) === i,
  );
}

/**
 * Parses the field list of `groupBy`, `sum`, `min` or `max` into result columns, without duplicates.
 *
 * @param {Role} role
 * @param {string} text
 * @returns {Column[]}
 */
export function parseColumns(role, text) {
  /** @type {(input: Tokenizer) => Column} */
  const item = (input) => {
    const field = input.field();
    if (role === "sum" && isTime(field.as)) {
      throw new TypeError(`'${field.name}': times have no sum`);
    }
    if (role !== "group") {
      return { role, field, name: `${role}(${field.name})` };
    }
    const period = field.as === ":number" ? undefined : [":day", ":month", ":year"].find((one) => input.take(one));
    // A period implies :time, and follows any other conversion.
    return period && (field.as === "" || field.as === ":time")
      ? { role, field: fieldOf(field.path, ":time"), period, name: field.path + period }
      : { role, field, period, name: field.name + (period ?? "") };
  };
  const columns = whole(text, (input) => input.list(",", () => item(input)), "a comma");
  return [...new Map(columns.map((column) => [column.name, column])).values()];
}
