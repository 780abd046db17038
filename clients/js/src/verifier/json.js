// A strict parser and typed field accessors for the JSON of proofs.

import { base64 } from "./bytes.js";
import { must } from "./refused.js";

/**
 * The maximum nesting depth. The deepest lists in any proof are the Merkle paths of a receipt inside a bundle's part.
 */
const DEPTH_MAX = 5;

const WHITE_SPACE = new Set(" \t\r\n");

/**
 * A strict parser for the JSON objects of proofs. Unlike `JSON.parse`, it rejects duplicate fields, lone surrogates,
 * and numbers other than plain non-negative integers.
 */
export class StrictJson {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
    this.at = 0;
  }

  /**
   * Skips white space, then consumes and returns the match of a sticky regular expression. Returns null if there is no
   * match.
   *
   * @param {RegExp} expression
   */
  take(expression) {
    while (WHITE_SPACE.has(this.text[this.at])) {
      this.at++;
    }
    const from = this.at;
    expression.lastIndex = from;
    if (!expression.test(this.text)) {
      return null;
    }
    this.at = expression.lastIndex;
    return this.text.slice(from, this.at);
  }

  /**
   * Consumes and returns a required match, or throws `Refused`.
   *
   * @param {RegExp} expression
   * @param {string} what describes the expected token in the error message
   */
  need(expression, what) {
    const taken = this.take(expression);
    must(taken !== null, `it is not the JSON of a receipt: expected ${what} at character ${this.at + 1}`);
    return taken;
  }

  /** @returns {string} */
  string() {
    const plain = this.take(/"[\w+/=]*"/y); // Fast path: most strings are field names or base64.
    if (plain !== null) {
      return plain.slice(1, -1);
    }
    this.need(/"/y, "a string");
    const from = this.at - 1;
    for (;;) {
      for (const part of [/[^"\\\u0000-\u001f]*/y, /["\\]/y]) {
        part.lastIndex = this.at;
        must(part.test(this.text), `a string breaks off, or has a control character, at character ${this.at + 1}`);
        this.at = part.lastIndex;
      }
      if (this.text[this.at - 1] === '"') {
        break;
      }
      const escaped = /["\\/bfnrt]|u[0-9a-fA-F]{4}/y;
      escaped.lastIndex = this.at;
      must(escaped.test(this.text), `a string has an unknown escape at character ${this.at}`);
      this.at = escaped.lastIndex;
    }
    const string = JSON.parse(this.text.slice(from, this.at));
    must(!/\p{Surrogate}/u.test(string), "a string has a lone surrogate");
    return string;
  }

  /**
   * @param {number} depth
   * @returns {unknown[]}
   */
  list(depth) {
    this.need(/\[/y, "a list");
    const items = [];
    if (this.take(/\]/y) === null) {
      do {
        items.push(this.value(depth));
      } while (this.need(/[,\]]/y, "a comma or ]") === ",");
    }
    return items;
  }

  /**
   * @param {number} depth
   * @returns {unknown}
   */
  value(depth) {
    must(depth <= DEPTH_MAX, "it is not the JSON of a receipt: it is nested too deeply");
    if (this.take(/null(?![a-z])/y) !== null) {
      return null;
    }
    const number = this.take(/(?:0|[1-9][0-9]{0,15})(?![0-9.eE])/y);
    if (number !== null) {
      return Number(number);
    }
    if (this.take(/(?=\{)/y) !== null) {
      return this.object(depth + 1);
    }
    return this.take(/(?=\[)/y) === null ? this.string() : this.list(depth + 1);
  }

  /**
   * @param {number} depth
   * @returns {Map<string, unknown>}
   */
  object(depth) {
    const fields = new Map();
    this.need(/\{/y, "{");
    do {
      const name = this.string();
      must(!fields.has(name), `the field ${name} occurs twice`);
      this.need(/:/y, "a colon");
      fields.set(name, this.value(depth));
    } while (this.need(/[,}]/y, "a comma or }") === ",");
    return fields;
  }

  /**
   * Parses the whole text as one object.
   *
   * @returns {Map<string, unknown>}
   */
  whole() {
    const fields = this.object(1);
    this.need(/$/y, "the end");
    return fields;
  }
}

/**
 * Decodes a field that must be a list of 32-byte hashes in base64.
 *
 * @param {Map<string, unknown>} fields
 * @param {string} name
 * @returns {Uint8Array[]}
 */
export function hashesOf(fields, name) {
  const list = fields.get(name);
  must(Array.isArray(list), `${name} is not a list`);
  const hashes = list.map((hash) => base64(hash, name));
  must(
    hashes.every((hash) => hash.length === 32),
    `${name} has a hash that does not have 32 bytes`,
  );
  return hashes;
}

/**
 * Returns a field that must be a safe integer.
 *
 * @param {Map<string, unknown>} fields
 * @param {string} name
 */
export function numberOf(fields, name) {
  const number = fields.get(name);
  must(typeof number === "number" && number <= Number.MAX_SAFE_INTEGER, `${name} is not a number`);
  return number;
}

/**
 * @param {Map<string, unknown>} fields
 * @param {string} name
 */
export function stringOf(fields, name) {
  const value = fields.get(name);
  must(typeof value === "string", `${name} is not a string`);
  return value;
}

/**
 * Throws `Refused` unless `fields` is an object with exactly the given field names, in that order.
 *
 * @param {unknown} fields
 * @param {string[]} names
 * @returns {asserts fields is Map<string, unknown>}
 */
export function mustHave(fields, names) {
  must(
    fields instanceof Map && fields.size === names.length && [...fields.keys()].every((name, i) => name === names[i]),
    `expected the fields ${names.join(", ")} in this order`,
  );
}

/**
 * Parses a JSON object that must have exactly the given fields, in that order.
 *
 * @type {(line: string, ...names: string[]) => Map<string, unknown>}
 */
export function lineWith(line, ...names) {
  const fields = new StrictJson(line).whole();
  mustHave(fields, names);
  return fields;
}
