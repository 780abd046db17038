// Parses conditions, orders and lists of fields, as docs/data/find.md describes them. Text that it cannot read is a TypeError.

import { PLAIN, writtenName } from "./fields.js";
import { isDate, MICROS_OF_DAY, parseFieldTime } from "./times.js";
import {
  BEHIND,
  compared,
  encodeBoolean,
  encodeNumber,
  encodePrefix,
  encodeText,
  encodeTime,
  parseDecimal,
  SPACE,
} from "./values.js";

/**
 * @typedef {{path: string, as: import("./values.js").Conversion, name: string}} Field `name` has both
 * @typedef {{kind: "range", field: Field, from: string, to: string}} Range encoded values, without `to` itself
 * @typedef {{kind: "contains", field: Field, part: string}} Contains
 * @typedef {Range | Contains | {kind: "empty", field: Field} | {kind: "not" | "and" | "or", tests: Test[]}} Test
 * @typedef {"group" | "sum" | "min" | "max"} Role
 * @typedef {{role: Role, field: Field, period?: string, name: string}} Column
 */

const DEPTH_MAX = 50;
const NUMBER_LENGTH_MAX = 10_000;

/** @type {(path: string, as: Field["as"]) => Field} */
const fieldOf = (path, as) => ({ path, as, name: path + as });

/** Stands for every text, number, true and false of a value. */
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
   * Passes what a regular expression matches here, and returns it. Upper and lower case are alike.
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
   * Passes a sign or a whole word, if it is next.
   *
   * @param {string} word
   */
  take(word) {
    const pattern = /^[a-z]/.test(word) ? `${word}(?!${PLAIN})` : word.replace(/[()*]/, "\\$&");
    return this.match(`${pattern}[${SPACE}]*`) !== undefined;
  }

  /** @param {string} what */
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

  /** The text in quotes that is next, if there is one. A doubled quote stands for one. */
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
    const as = this.take(":number") ? ":number" : this.take(":time") ? ":time" : "";
    this.skipSpace();
    return fieldOf(names.join("."), as);
  }

  /**
   * Reads items for as long as a sign or a word separates them.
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
 * @template T
 * @param {string} text
 * @param {(input: Tokenizer) => T[]} read
 * @param {string} otherwise what else than the end could follow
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
 * The ranges of one field become one range, so that one element of an array must meet all of them.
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

/** @type {(input: Tokenizer, depth: number) => Test} */
function single(input, depth) {
  if (depth > DEPTH_MAX) {
    throw input.expected(`at most ${DEPTH_MAX} levels of parentheses and 'not'`);
  }
  if (input.take("(")) {
    const inside = disjunction(input, depth + 1);
    input.expect(")", "'and', 'or' or )");
    return inside;
  }
  // "not" may also be the name of a field.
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

/** @type {(field: Field, input: Tokenizer) => Test} */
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

/** @type {(field: Field, input: Tokenizer) => string} */
function textFor(field, input) {
  const text = field.as === "" || field.as === ":nocase" ? input.quoted() : undefined;
  if (text === undefined) {
    throw input.expected("a text in quotes, and a field without a type,");
  }
  input.skipSpace();
  return compared(text, field.as);
}

/**
 * Reads a value. A date is equal to every time of its day.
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
  if (field.as === ":time") {
    const micros = parseFieldTime(word);
    if (micros === undefined) {
      throw new TypeError(`'${word}' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59+02:00`);
    }
    return range(encodeTime(micros), isDate(word) ? encodeTime(micros + MICROS_OF_DAY) : undefined);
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
 * Parses conditions. An entry is found if it has a value in each of the ranges, and passes the rest. A field of the order
 * counts only with values in its range.
 *
 * @param {string} text
 */
export function parseWhere(text) {
  const tests = whole(text, (input) => conjuncts(disjunction(input, 0)), "'and', 'or'");
  const ranges = new Map(tests.flatMap((test) => (test.kind === "range" ? [[test.field.name, test]] : [])));
  const rest = tests.filter((test) => test.kind !== "range");
  // A choice of values of one field and type lies between the first and the last of them.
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
 * Parses an order. A field that it names again cannot change it.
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
 * @param {Role} role
 * @param {string} text
 * @returns {Column[]}
 */
export function parseColumns(role, text) {
  /** @type {(input: Tokenizer) => Column} */
  const item = (input) => {
    const field = input.field();
    if (role === "sum" && field.as === ":time") {
      throw new TypeError(`'${field.name}': times have no sum`);
    }
    if (role !== "group") {
      return { role, field, name: `${role}(${field.name})` };
    }
    const period = field.as === ":number" ? undefined : [":day", ":month", ":year"].find((one) => input.take(one));
    return period
      ? { role, field: fieldOf(field.path, ":time"), period, name: field.path + period }
      : { role, field, name: field.name };
  };
  const columns = whole(text, (input) => input.list(",", () => item(input)), "a comma");
  return [...new Map(columns.map((column) => [column.name, column])).values()];
}
