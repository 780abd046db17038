// Shows the records of checked evidence: who changed what, and when.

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
 * @param {Part} part
 * @param {string} id
 */
export function authorOf(part, id) {
  const proved = part.names.has(id) ? html` <span class="aside">${stored(id)}</span>` : nothing;
  return id ? html`by ${nameOf(part, id)}${proved}` : html`<span class="aside">(author not recorded)</span>`;
}

/**
 * An author in words, such as "ann, through web-shop".
 *
 * @param {string} author as the ledger has it
 * @param {string} [name] of its principal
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

/** @param {Uint8Array} value */
export function whole(value) {
  const fields = fieldsOf(value);
  return fields
    ? html`<dl class="values">
        ${[...fields].map(([name, json]) => html`<div><dt>${stored(name)}</dt><dd>${fieldValue(json)}</dd></div>`)}
      </dl>`
    : contents(value);
}

/**
 * @param {Uint8Array | null} before
 * @param {Uint8Array} after
 * @param {() => unknown} [otherwise] is shown if they have no fields to compare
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

/** @param {number} expiresAt 0 for never */
export const validUntil = (expiresAt) =>
  expiresAt ? html`<p class="aside">Valid until ${timeOf(expiresAt)}</p>` : nothing;

/**
 * What a revision has done, and the value that it has replaced.
 *
 * @param {Revision} revision
 * @param {Revision | undefined} previous
 */
export function effectOf({ header, deleted }, previous) {
  const before = previous && !previous.deleted && !hasExpired(previous, header.timestamp) ? previous : undefined;
  return { verb: deleted ? "Deleted" : before ? "Changed" : "Created", before: before?.value ?? null };
}

/**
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
 * What has become of a record; undefined if it has a value, or if the file is one without values.
 *
 * @param {Story} story
 */
export function stateOf({ part, revisions }) {
  const last = revisions[revisions.length - 1];
  const missing = last.erasure ? "erased" : part.values && isWithheld(last) ? "withheld" : undefined;
  return last.deleted ? "deleted" : hasExpired(last, part.made) ? "expired" : missing;
}

/** @param {Story} story */
export const isUnchanged = (story) => story.revisions.length === 1 && !stateOf(story);

/** @type {(part: Part, id: string) => unknown} */
export const nameOf = ({ names }, id) => (id ? authorInWords(id, names.get(id)) : html`<i>not recorded</i>`);

/**
 * A table whose rows are named by their first cells.
 *
 * @param {string} label
 * @param {unknown[]} head
 * @param {unknown[][]} rows
 * @param {(column: number) => string} [classOf]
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
 * A row for each record that has one revision. Fields get columns if these fit on paper.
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

/** @param {Story} story */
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
