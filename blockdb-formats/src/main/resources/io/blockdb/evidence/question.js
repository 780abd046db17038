// Describes an evidence file's query (its "question") in words.

import { base64 } from "blockdb/src/verifier/bytes.js";
import { KEY_FILTERS } from "blockdb/src/verifier/question.js";
import { html } from "lit-html";
import { keyOf, stored, timeOf } from "./values.js";

/**
 * @typedef {import("blockdb/verifier").Evidence} Evidence
 * @typedef {NonNullable<Evidence["question"]>} Question
 */

/**
 * The report's title word for each kind of query.
 *
 * @type {Record<string, string>}
 */
export const SUBJECTS = { diff: "Changes", log: "Activity", find: "Records" };

/** The display label of each query filter. An unlisted filter is shown under its parameter name. */
const FILTERS = new Map([
  ["author", "By"],
  ["changed_field", "Changed field"],
  ["from_key", "From the key"],
  ["key", "Key"],
  ["key_contains", "Key contains"],
  ["kind", "Kinds of change"],
  ["order", "Ordered by"],
  ["prefix", "Key begins with"],
  ["reference", "Reference"],
  ["since_expired", "With what has expired since"],
  ["to_key", "Before the key"],
  ["where", "Condition"],
]);

/**
 * Describes a bound of the query's period: block heights, or a time. The last microsecond of a day is shown as the end
 * of that day.
 *
 * @param {NonNullable<Question["to"]>} moment
 */
function momentInWords({ heights, time }) {
  if (heights) {
    return `block ${heights.join(".")}${time === undefined ? "" : `, with the expiries until ${timeOf(time)}`}`;
  }
  const text = timeOf(Number(time));
  return (Number(time) + 1) % 86_400e6 === 0 ? `the end of ${text.slice(0, 10)} UTC` : text;
}

/**
 * Returns the query's period and filters as pairs of label and content, for `factsOf`.
 *
 * @type {(evidence: Evidence, question: Question) => [string, unknown][]}
 */
export function questionInWords({ parts }, { kind, from, to, filters }) {
  const newest = parts.map(({ end }) => end - 1).join(".");
  const end = to ? momentInWords(to) : `block ${newest}, because the question names no end`;
  const names = new Map(parts.flatMap((part) => [...part.names]));
  /** @type {(filter: string[]) => [string, unknown]} */
  const inWords = ([name, text]) => {
    const shown = KEY_FILTERS.includes(name) ? keyOf(base64(text, name)) : stored(text || '""');
    const known = name === "author" && names.get(text);
    return [FILTERS.get(name) ?? name, known ? html`${stored(known)} <span class="aside">${shown}</span>` : shown];
  };
  const hidesExpired = kind === "find" && !!to && !filters.some(([name]) => name === "since_expired");
  return [
    ["After", kind !== "find" && (from ? momentInWords(from) : "the beginning of the ledger")],
    [kind === "find" ? "As they were at" : "Until", end],
    ["Left out", hidesExpired && "any records that have expired since then"],
    ["Filters", filters.length === 0 && "none"],
    ...filters.map(inWords),
  ];
}
