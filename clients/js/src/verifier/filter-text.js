// Describes an evidence file's filters for its verdict. Otherwise the result of a narrow query would read like that of
// a broad one. docs/internals/verdict.md specifies the wording, which the Java checker shares.

import { base64, equal, hex } from "./bytes.js";
import { plural } from "./nouns.js";
import { KEY_FILTERS } from "./question.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {{name: string, shown: string}} Filter
 */

/**
 * @typedef {object} FilterText
 * @property {boolean} namesKinds whether the query filters by kind of change
 * @property {string[]} kindsInPlural the nouns for those kinds, such as "deletions"
 * @property {(change: {kind: string}) => boolean} allows returns whether an event or row passes the filter `kind`
 * @property {boolean} selectsEventsBeyondKind whether a filter other than known kinds selects single events, as
 *     `author` does. In a diff, only the filters on keys and `where` are known to select whole records
 * @property {(anyKind: string) => string} emptyResult returns the text for a diff or log without rows, given the noun
 *     for what the query lists if it names no kinds
 * @property {string} inHeadline the suffix of the headline; empty without filters
 * @property {string} inClaim the prefix of the claim Complete, such as "only deletions: "; empty without filters
 */

/** The noun for each kind of change. The noun for `changed` is "update", because "change" covers all kinds. */
const NOUNS = new Map([
  ["added", "addition"],
  ["changed", "update"],
  ["deleted", "deletion"],
  ["expired", "expiry"],
  ["erased", "erasure"],
]);

const CHARACTERS_MAX = 100;

/**
 * Matches the characters to escape in a filter's value. The file's creator chooses the filters, and must not be able to
 * inject a line break or a check mark into the verdict.
 */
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

/**
 * Returns the nouns for the kinds in the query's `kind` filter. Returns none if there is no such filter, or it names an
 * unknown kind.
 *
 * @type {(part: Part) => string[]}
 */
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
    kindsInPlural: kinds.map(plural),
    allows: ({ kind }) => !namesKinds || kinds.includes(NOUNS.get(kind) ?? ""),
    selectsEventsBeyondKind: others.some(({ name }) => !KEY_FILTERS.includes(name) && name !== "where"),
    emptyResult: (anyKind) => `no ${others.length > 0 ? "matching " : ""}${kinds.join(" or ") || anyKind}`,
    inHeadline: filters.length > 0 ? ` (${filteredBy(filters)})` : "",
    inClaim: filters.length > 0 ? `${limits.filter(Boolean).join(", ")}: ` : "",
  };
}
