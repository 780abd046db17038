// Splits JSON values into fields. Numbers keep all their digits, and a duplicate field name yields two values.

import { toText } from "../codec.js";

/**
 * One node of a JSON value: a scalar, an array or an object.
 *
 * @typedef {object} JsonNode
 * @property {string} field the node's path as written in a condition, such as `lines.price`; empty for the root
 * @property {string} place the path with 1-based array indexes, such as `lines[2].price`
 * @property {"text" | "number" | "boolean" | "null" | "array" | "object"} type
 * @property {string} text the node's literal text, or the content of a string. Empty for a non-empty array or object
 */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|true|false|null|\[\s*\]|\{\s*\}|[[\]{}]/g;

/**
 * Maps a token's first character to its type. Any other token is a number.
 *
 * @type {Record<string, JsonNode["type"]>}
 */
const TYPES = { '"': "text", t: "boolean", f: "boolean", n: "null", "[": "array", "{": "object" };

// The server treats a value that exceeds one of the next three limits as not being JSON.
const DEPTH_MAX = 1000;
const DIGITS_MAX = 1000;
const NAME_LENGTH_MAX = 50_000;

/** The regular expression class of the characters that a field name may have without quotes. */
export const PLAIN = String.raw`[\p{L}\p{Nd}_$@/\-]`;
const PLAIN_NAME = new RegExp(`^${PLAIN}+$`, "u");

/**
 * Returns a field name in the syntax of a condition: in double quotes if it has special characters.
 *
 * @param {string} name
 */
export const writtenName = (name) => (PLAIN_NAME.test(name) ? name : `"${name.replaceAll('"', '""')}"`);

/**
 * Returns all nodes of a JSON object or array, in document order. Any other value has no nodes.
 *
 * @param {Uint8Array} value
 * @returns {JsonNode[]}
 */
export function nodesOf(value) {
  let json;
  try {
    json = toText(value);
    JSON.parse(json); // Validate first: TOKEN tokenises only valid JSON correctly.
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
