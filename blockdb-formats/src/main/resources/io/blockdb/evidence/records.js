// Renders the records of a checked evidence file: who changed what, and when.

import { differences, VALUE_BYTES_MAX } from "blockdb/src/differences.js";
import { isWithheld } from "blockdb/src/verifier/rows.js";
import { parseAuthor, quotedIfUnusual } from "blockdb/verifier";
import { html, nothing } from "lit-html";
import { contents, counted, fieldsOf, fieldValue, keyOf, stored, timeOf } from "./values.js";

/**
 * @typedef {import("blockdb/verifier").Evidence} Evidence
 * @typedef {Evidence["parts"][number]} Part
 * @typedef {Part["revisions"][number]} Revision
 * @typedef {import("blockdb/src/verifier/rows.js").Story} Story
 */

const COLUMNS_MAX = 8;

/**
 * Renders "by" and an entry's author. A principal's name is unproved, so the author as recorded in the ledger follows
 * it.
 *
 * @param {Part} part
 * @param {string} id the author as recorded in the ledger; empty if there is none
 */
export function authorOf(part, id) {
  const proved = part.names.has(id) ? html` <span class="aside">${stored(id)}</span>` : nothing;
  return id ? html`by ${nameOf(part, id)}${proved}` : html`<span class="aside">(author not recorded)</span>`;
}

/**
 * Renders an author with its end user and reference, such as "ann, through web-shop".
 *
 * @param {string} author as recorded in the ledger
 * @param {string} [name] the principal's name, shown in place of its id
 */
export function authorInWords(author, name) {
  const { principal, onBehalfOf, reference } = parseAuthor(author);
  const writer = principal ? stored(name ?? principal) : "an unnamed program";
  const why = reference ? html`, reference ${stored(quotedIfUnusual(reference))}` : nothing;
  if (onBehalfOf === principal) {
    return html`${writer}${why}`;
  }
  return onBehalfOf ? html`${stored(quotedIfUnusual(onBehalfOf))}, through ${writer}${why}` : writer;
}

/**
 * Renders a whole value: field by field if it is a JSON object, and otherwise as text or hex.
 *
 * @param {Uint8Array} value
 */
export function whole(value) {
  const fields = fieldsOf(value);
  return fields
    ? html`<dl class="values">
        ${[...fields].map(([name, json]) => html`<div><dt>${stored(name)}</dt><dd>${fieldValue(json)}</dd></div>`)}
      </dl>`
    : contents(value);
}

/**
 * Renders the fields that differ between two JSON values.
 *
 * @param {Uint8Array | null} before
 * @param {Uint8Array} after
 * @param {() => unknown} [otherwise] renders the fallback if the values cannot be compared, by default the whole of
 *     `after`
 */
export function difference(before, after, otherwise = () => whole(after)) {
  const changed = before && Math.max(before.length, after.length) <= VALUE_BYTES_MAX && differences(before, after);
  if (!changed) {
    return otherwise();
  }
  const row = (/** @type {(typeof changed)[number]} */ { place, before: from, after: to }) => {
    return html`<div>
      <dt>${stored(place)}</dt>
      <dd>
        ${from === undefined ? html`<i>absent</i>` : html`<del>${fieldValue(from)}</del>`}
        <span role="img" aria-label="becomes">→</span>
        ${to === undefined ? html`<i>removed</i>` : html`<ins>${fieldValue(to)}</ins>`}
      </dd>
    </div>`;
  };
  return changed.length > 0
    ? html`<dl class="values">${changed.map(row)}</dl>`
    : html`<p class="aside">No field has changed.</p>`;
}

/**
 * Renders why a put has no value: who erased the value and when, or that the value is withheld.
 *
 * @param {Part} part
 * @param {Revision} revision
 */
export function missingValue(part, { erasure }) {
  if (!erasure) {
    return html`<p class="aside">The value is withheld.${part.values ? " The file proves no erasure of it." : ""}</p>`;
  }
  const reason = fieldsOf(erasure.value)?.get("reason");
  return html`<p class="erasure">
    <b>Value erased</b> ${authorOf(part, erasure.author)} on ${timeOf(erasure.header.timestamp)}.
    ${reason && reason !== '""' ? html`Reason: ${fieldValue(reason)}` : nothing}
  </p>`;
}

/** @type {(revision: Revision, micros: number) => boolean} */
const hasExpired = ({ expiresAt }, micros) => expiresAt !== 0 && expiresAt <= micros;

/**
 * Renders an entry's expiry time, if it has one.
 *
 * @param {number} expiresAt in microseconds since the Unix epoch; 0 for never
 */
export const validUntil = (expiresAt) =>
  expiresAt ? html`<p class="aside">Valid until ${timeOf(expiresAt)}</p>` : nothing;

/**
 * Returns whether a revision created, changed or deleted its record, and the value that the revision replaced. That
 * value is null if the record was absent, or if the file lacks the value.
 *
 * @param {Revision} revision
 * @param {Revision | undefined} previous
 */
export function effectOf({ header, deleted }, previous) {
  const before = previous && !previous.deleted && !hasExpired(previous, header.timestamp) ? previous : undefined;
  return { verb: deleted ? "Deleted" : before ? "Changed" : "Created", before: before?.value ?? null };
}

/**
 * Renders one revision of a record's history, with its time, author and changes.
 *
 * @param {Part} part
 * @param {Revision} revision
 * @param {Revision | undefined} previous
 */
function eventOf(part, revision, previous) {
  const { header, deleted, value, expiresAt } = revision;
  const { verb, before } = effectOf(revision, previous);
  return html`<li>
    <p class="when">
      ${timeOf(header.timestamp)} <span class="aside">entry ${revision.sequence}, block ${header.height}</span>
    </p>
    <div>
      <p><b>${verb}</b> ${authorOf(part, revision.author)}</p>
      ${deleted ? nothing : value ? difference(before, value) : missingValue(part, revision)}
      ${validUntil(expiresAt)}
    </div>
  </li>`;
}

/**
 * Returns a record's final state: "deleted", "expired", "erased" or "withheld". Returns undefined if the record has a
 * value, or if its value is missing only because the file omits all values.
 *
 * @param {Story} story
 */
export function stateOf({ part, revisions }) {
  const last = revisions[revisions.length - 1];
  const missing = last.erasure ? "erased" : part.values && isWithheld(last) ? "withheld" : undefined;
  return last.deleted ? "deleted" : hasExpired(last, part.made) ? "expired" : missing;
}

/**
 * Returns whether a record was written only once, and is not deleted, expired, erased or withheld.
 *
 * @param {Story} story
 */
export const isUnchanged = (story) => story.revisions.length === 1 && !stateOf(story);

/**
 * Renders an entry's author, with the principal's name if the file has it.
 *
 * @type {(part: Part, id: string) => unknown}
 */
export const nameOf = ({ names }, id) => (id ? authorInWords(id, names.get(id)) : html`<i>not recorded</i>`);

/**
 * Renders an HTML table in which the first cell of each row is a row header.
 *
 * @param {string} label the table's accessible name
 * @param {unknown[]} head
 * @param {unknown[][]} rows
 * @param {(column: number) => string} [classOf] returns the CSS class of a column
 */
export function tableOf(label, head, rows, classOf = () => "") {
  const row = (/** @type {unknown[]} */ [name, ...cells]) =>
    html`<tr><th scope="row">${name}</th>${cells.map((cell, i) => html`<td class=${classOf(i + 1)}>${cell}</td>`)}</tr>`;
  return html`<div class="grid" role="region" aria-label=${label} tabindex="0">
    <table>
      <thead><tr>${head.map((name, i) => html`<th scope="col" class=${classOf(i)}>${name}</th>`)}</tr></thead>
      <tbody>${rows.map(row)}</tbody>
    </table>
  </div>`;
}

/**
 * Renders a table of records that have a single revision, one row each. If all values are JSON objects, each field gets
 * a column, provided that the columns fit on a printed page.
 *
 * @param {Story[]} stories at least one
 */
export function unchangedOf(stories, label = "Unchanged records") {
  const all = stories.map(({ revisions }) => fieldsOf(revisions[0].value));
  const found = [...new Set(all.flatMap((fields) => [...(fields?.keys() ?? [])]))];
  const names = all.every(Boolean) && found.length <= COLUMNS_MAX ? found : [];
  const rows = stories.map(({ part, revisions: [{ key, value, header, author, sequence, expiresAt, erasure }] }, i) => [
    html`${keyOf(key)}${validUntil(expiresAt)}`,
    ...(names.length > 0
      ? names.map((name) => fieldValue(all[i]?.get(name) ?? ""))
      : [value ? whole(value) : html`<i>${erasure ? "erased" : "withheld"}</i>`]),
    timeOf(header.timestamp).replace(" UTC", ""),
    nameOf(part, author),
    stored(String(sequence)),
  ]);
  const head = ["Key", ...(names.length > 0 ? names.map(stored) : ["Value"]), "Written (UTC)", "By", "Entry"];
  const numeric = names.map((name) => all.every((fields) => /^-?\d/.test(fields?.get(name) ?? "0")));
  return tableOf(label, head, rows, (i) => (numeric[i - 1] || i === head.length - 1 ? "number" : ""));
}

/**
 * Renders the whole history of one record.
 *
 * @param {Story} story
 */
export function recordOf(story) {
  const { part, revisions } = story;
  const last = revisions[revisions.length - 1];
  const state = stateOf(story);
  return html`<section class="record">
    <header>
      <h3>${keyOf(last.key)}</h3>
      ${state ? html`<span class="state">${state}</span>` : nothing}
      <span class="aside">${counted(revisions.length, "entry", "entries")}</span>
    </header>
    <ol>
      ${revisions.map((revision, i) => eventOf(part, revision, revisions[i - 1]))}
      ${
        revisions.length > 1 && last.value && fieldsOf(last.value)
          ? html`<li class="result"><p class="when">Last value</p><div>${whole(last.value)}</div></li>`
          : nothing
      }
    </ol>
  </section>`;
}
