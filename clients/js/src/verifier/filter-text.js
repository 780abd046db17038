// The filters of an evidence file, in the words of its verdict. Without them, the answer to a narrow question would read like
// that to a wide one. docs/internals/verdict.md specifies the words, and the Java checker has the same.

import { base64, equal, hex } from "./bytes.js";
import { count, plural } from "./headline.js";
import { KEY_FILTERS } from "./question.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {{name: string, shown: string}} Filter
 */

/**
 * @typedef {object} FilterText
 * @property {boolean} namesKinds whether the question asks for some kinds of change
 * @property {string} emptyResult the result of a diff or a log without rows. Only a question without filters gets "no change"
 * @property {(rows: {kind: string}[]) => string} beforeCounts what precedes the counts of a diff. These are net effects, which
 *   need not be of the kinds that the question asks for
 * @property {string} inHeadline what the headline ends with; empty without filters
 * @property {string} inClaim what the claim Complete begins with, such as "only deletions: "; empty without filters
 */

/** Each kind of change as a noun. That of `changed` is not "change", which stands for all kinds. */
const NOUNS = new Map([
  ["added", "addition"],
  ["changed", "update"],
  ["deleted", "deletion"],
  ["expired", "expiry"],
  ["erased", "erasure"],
]);

const CHARACTERS_MAX = 100;

/** The maker of a file chooses its filters. They must not add a line or a check mark to the verdict. */
const UNUSUAL = /[^ -~\p{L}\p{M}\p{N}\p{Sc}]/gu;

/** @type {(character: string) => string} */
const codeOf = (character) => `<U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}>`;

/** @type {(text: string) => string} */
function quoted(text) {
  const shown = [...text].slice(0, CHARACTERS_MAX).join("");
  return `'${shown.replaceAll("'", "''").replace(UNUSUAL, codeOf)}'${shown === text ? "" : "…"}`;
}

/** @type {(key: Uint8Array) => string} */
function quotedKey(key) {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(key);
  return equal(new TextEncoder().encode(text), key) ? quoted(text) : `hex ${quoted(hex(key))}`;
}

/** @type {(part: Part) => Filter[]} */
function filtersOf({ question, key, oneKey }) {
  if (!question) {
    return key.length === 0 ? [] : [{ name: oneKey ? "key" : "prefix", shown: quotedKey(key) }];
  }
  return question.filters.map(([name, text]) => ({
    name,
    shown: KEY_FILTERS.includes(name) ? quotedKey(base64(text, name)) : quoted(text),
  }));
}

/** @type {(part: Part) => string[]} The nouns of the filter `kind`. Empty without that filter, or if it has an unknown kind. */
function nounsOf({ question }) {
  const names = new Set(question?.filters.find(([name]) => name === "kind")?.[1].split(","));
  const nouns = [...names].flatMap((name) => NOUNS.get(name) ?? []);
  return nouns.length === names.size ? nouns : [];
}

/** @type {(filters: Filter[]) => string} */
const filteredBy = (filters) => `filtered by ${filters.map(({ name, shown }) => `${name} ${shown}`).join(", ")}`;

/** @type {(part: Part) => FilterText} */
export function filterTextOf(part) {
  const [filters, kinds] = [filtersOf(part), nounsOf(part)];
  const namesKinds = kinds.length > 0;
  const others = filters.filter(({ name }) => !(namesKinds && name === "kind"));
  const limits = [namesKinds && `only ${kinds.map(plural).join(" and ")}`, others.length > 0 && filteredBy(others)];
  return {
    namesKinds,
    emptyResult: `no ${others.length > 0 ? "matching " : ""}${kinds.join(" or ") || "change"}`,
    beforeCounts: (rows) =>
      !namesKinds || rows.every(({ kind }) => kinds.includes(NOUNS.get(kind) ?? ""))
        ? ""
        : `${count(rows.length, "record")} with ${kinds.map(plural).join(" or ")}, net effect `,
    inHeadline: filters.length > 0 ? ` (${filteredBy(filters)})` : "",
    inClaim: filters.length > 0 ? `${limits.filter(Boolean).join(", ")}: ` : "",
  };
}
