// Renders the summary of an evidence file with whole histories: record counts, totals, changes and authors.

import { isWithheld } from "blockdb/src/verifier/rows.js";
import { html, nothing } from "lit-html";
import { difference, effectOf, isUnchanged, nameOf, stateOf, tableOf, validUntil } from "./records.js";
import { counted, fieldsOf, keyOf, stored, timeOf } from "./values.js";

/**
 * @typedef {import("./records.js").Story} Story
 * @typedef {ReturnType<typeof eventsOf>} Events
 */

const CHANGES_SHOWN = 10;
const TOTALS_SHOWN = 12;
const VERBS = ["Created", "Changed", "Deleted", "Erased"];

/**
 * Matches a JSON number, also in quotes, as a CSV import writes it. Digits with a leading zero do not match, because
 * they are more likely a code than an amount.
 */
const AMOUNT = /^"?(-?(?:0|[1-9]\d{0,99}))(?:\.(\d{1,100}))?(?:e([+-]?\d\d?))?"?$/i;

/**
 * Collects the amounts in the top-level fields of JSON values, by field name. Each amount is the exact decimal `units`
 * / 10^`scale`.
 *
 * @param {(Uint8Array | null)[]} values
 */
function amountsIn(values) {
  /** @type {Map<string, {units: bigint, scale: number}[]>} */
  const found = new Map();
  for (const [name, json] of values.flatMap((value) => [...(fieldsOf(value) ?? [])])) {
    const [, whole, fraction = "", exponent = "0"] = AMOUNT.exec(json) ?? [];
    if (whole) {
      const amounts = found.get(name) ?? [];
      amounts.push({ units: BigInt(whole + fraction), scale: fraction.length - Number(exponent) });
      found.set(name, amounts);
    }
  }
  return found;
}

/**
 * Renders the exact sum of a field's amounts, with a note if some records lack the amount or have a withheld value.
 *
 * @param {{units: bigint, scale: number}[]} amounts
 * @param {Story["revisions"]} revisions one revision of each record that the sum is over
 */
function sumOf(amounts, revisions) {
  const [records, withheld] = [revisions.length, revisions.filter(isWithheld).length];
  const scale = Math.max(0, ...amounts.map((one) => one.scale));
  const sum = amounts.reduce((total, one) => total + one.units * 10n ** BigInt(scale - one.scale), 0n);
  const [size, unit] = [sum < 0 ? -sum : sum, 10n ** BigInt(scale)];
  const fraction = scale > 0 ? "." + String(size % unit).padStart(scale, "0") : "";
  return html`<b>${amounts.length > 0 ? stored((sum < 0 ? "-" : "") + (size / unit).toLocaleString("en") + fraction) : "none"}</b>
    <span class="aside">in ${amounts.length < records ? `only ${amounts.length} of ` : ""}${counted(records, "record")}</span>
    ${withheld > 0 ? html`<b>Incomplete: ${counted(withheld, "value")} withheld</b>` : nothing}`;
}

/**
 * Renders two sums for each numeric field: over the first revisions of all records, and over the last revisions of the
 * records that still exist.
 *
 * @param {Story[]} stories
 */
function totalsOf(stories) {
  const oldest = stories.map(({ revisions }) => revisions[0]);
  const newest = stories
    .filter((story) => !["deleted", "expired"].includes(stateOf(story) ?? ""))
    .map(({ revisions }) => revisions[revisions.length - 1]);
  const [first, now] = [oldest, newest].map((revisions) => amountsIn(revisions.map(({ value }) => value)));
  const names = [...new Set([...now.keys(), ...first.keys()])];
  const rows = names
    .slice(0, TOTALS_SHOWN)
    .map((name) => [stored(name), sumOf(first.get(name) ?? [], oldest), sumOf(now.get(name) ?? [], newest)]);
  return rows.length === 0
    ? nothing
    : html`${tableOf("Totals", ["Sum of", "As first written", "At the end"], rows, (i) => (i ? "number" : ""))}
        <p class="aside">
          A sum adds the numbers of a field, whatever their units or currencies are.
          ${names.length > rows.length ? `Not shown: the sums of ${counted(names.length - rows.length, "more field")}.` : nothing}
        </p>`;
}

/**
 * Returns the writes of a record in order. An erased write is followed by its erasure.
 *
 * @param {Story} story
 */
function eventsOf({ part, revisions }) {
  return revisions.flatMap((revision, i) => {
    const { key, erasure } = revision;
    const write = { part, key, entry: revision, first: i === 0, ...effectOf(revision, revisions[i - 1]) };
    return erasure ? [write, { part, key, entry: erasure, first: false, verb: "Erased", before: null }] : [write];
  });
}

/**
 * Renders a table of how many creations, updates, deletions and erasures each author made.
 *
 * @param {Events} events
 */
function authorsOf(events) {
  /** @type {Map<string, {name: unknown, counts: number[]}>} */
  const authors = new Map();
  for (const { part, entry, verb } of events) {
    const id = part.names.has(entry.author) ? html`<span class="aside">${stored(entry.author)}</span>` : nothing;
    const author = authors.get(entry.author) ?? {
      name: html`${nameOf(part, entry.author)} ${id}`,
      counts: VERBS.map(() => 0),
    };
    author.counts[VERBS.indexOf(verb)]++;
    authors.set(entry.author, author);
  }
  const rows = [...authors.values()].map(({ name, counts }) => [name, ...counts.map((count) => count || "–")]);
  return tableOf("Authors", ["Author", ...VERBS], rows, (i) => (i ? "number" : ""));
}

/**
 * Renders the most notable changes: deletions and erasures first, then the others, each newest first. A record's first
 * write is not a change.
 *
 * @param {Events} events
 */
function changesOf(events) {
  const rank = (/** @type {Events[number]} */ { verb }) => Number(verb === "Deleted" || verb === "Erased");
  const changes = events
    .filter(({ first }) => !first)
    .sort((one, other) => rank(other) - rank(one) || other.entry.header.timestamp - one.entry.header.timestamp);
  const rows = changes
    .slice(0, CHANGES_SHOWN)
    .map(({ part, key, entry: { value, author, header, expiresAt }, verb, before }) => [
      keyOf(key),
      html`${value && fieldsOf(value) && fieldsOf(before) ? difference(before, value) : verb}${validUntil(expiresAt)}`,
      nameOf(part, author),
      timeOf(header.timestamp),
    ]);
  const rest = `These are ${rows.length} of ${counted(changes.length, "change")}: first deletions and erasures, then the newest others. The histories below have all.`;
  return html`${rows.length > 0 ? tableOf("Changes", ["Record", "Change", "By", "When"], rows) : nothing}
    ${changes.length > rows.length ? html`<p class="aside">${rest}</p>` : nothing}`;
}

/**
 * Renders the summary of the given records.
 *
 * @param {Story[]} stories
 * @param {boolean} complete whether it is proved that no revision is missing
 */
export function summaryOf(stories, complete) {
  const counts = { records: stories.length, unchanged: 0, changed: 0, deleted: 0, expired: 0, erased: 0, withheld: 0 };
  for (const story of stories) {
    counts[isUnchanged(story) ? "unchanged" : (stateOf(story) ?? "changed")]++;
  }
  const shown = Object.entries(counts).filter(([name, count]) => count > 0 || name !== "withheld");
  const events = stories.flatMap(eventsOf);
  return html`<h2>Summary${complete ? "" : " of the entries in this file"}</h2>
    <dl class="counts">
      ${shown.map(([name, count]) => html`<div><dt>${name}</dt><dd>${count.toLocaleString("en")}</dd></div>`)}
    </dl>
    ${totalsOf(stories)} ${changesOf(events)} ${authorsOf(events)}`;
}
