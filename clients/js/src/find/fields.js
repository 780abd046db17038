// Takes JSON values apart into fields. Numbers keep all their digits, and a name that occurs twice gives two values.

import { toText } from "../codec.js";

/**
 * One value within a JSON value.
 *
 * @typedef {object} JsonNode
 * @property {string} field its name in a condition, such as `lines.price`; empty for the whole
 * @property {string} place the same with its places in arrays, such as `lines[2].price`
 * @property {"text" | "number" | "boolean" | "null" | "array" | "object"} type
 * @property {string} text as it is written, a text without its quotes. Empty for an array or an object that has content
 */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|true|false|null|\[\s*\]|\{\s*\}|[[\]{}]/g;

/** @type {Record<string, JsonNode["type"]>} by the first character */
const TYPES = { '"': "text", t: "boolean", f: "boolean", n: "null", "[": "array", "{": "object" };

// The server takes a value that exceeds one of these for no JSON.
const DEPTH_MAX = 1000;
const DIGITS_MAX = 1000;
const NAME_LENGTH_MAX = 50_000;

/** The characters of a name that needs no quotes. */
export const PLAIN = String.raw`[\p{L}\p{Nd}_$@/\-]`;
const PLAIN_NAME = new RegExp(`^${PLAIN}+$`, "u");

/**
 * A name as a condition writes it.
 *
 * @param {string} name
 */
export const writtenName = (name) => (PLAIN_NAME.test(name) ? name : `"${name.replaceAll('"', '""')}"`);

/**
 * Everything in a JSON object or array, in the order of its text. Other values have nothing.
 *
 * @param {Uint8Array} value
 * @returns {JsonNode[]}
 */
export function nodesOf(value) {
  let json;
  try {
    json = toText(value);
    JSON.parse(json); // TOKEN takes only valid JSON apart correctly.
  } catch {
    return [];
  }
  /** @type {JsonNode[]} */
  const nodes = [];
  /** @type {(JsonNode & {elements: number, name?: string})[]} */
  const open = [];
  for (const [token] of /^\s*[{[]/.test(json) ? json.matchAll(TOKEN) : []) {
    const parent = open.at(-1);
    if (token === "]" || token === "}") {
      open.pop();
      continue;
    }
    const type = TYPES[token[0]] ?? "number";
    const isContainer = type === "array" || type === "object";
    const text = type === "text" ? JSON.parse(token) : token.replace(/^[[{]$|\s/g, "");
    if (
      (isContainer && open.length === DEPTH_MAX) ||
      (type === "number" && token.replace(/\D/g, "").length > DIGITS_MAX)
    ) {
      return [];
    }
    if (parent?.type === "object" && parent.name === undefined) {
      if (text.length > NAME_LENGTH_MAX) {
        return [];
      }
      parent.name = writtenName(text);
      continue;
    }
    let { field = "", place = "" } = parent ?? {};
    if (parent?.type === "object") {
      [field, place] = [field, place].map((path) => (path && `${path}.`) + parent.name);
      parent.name = undefined;
    } else if (parent) {
      place += `[${++parent.elements}]`;
    }
    nodes.push({ field, place, type, text });
    if (isContainer && text === "") {
      open.push({ field, place, type, text, elements: 0 });
    }
  }
  return nodes;
}
