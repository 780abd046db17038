// Shows the records of checked evidence: who changed what, and when.

import { html, nothing } from "lit-html";
import { contents, counted, fieldsOf, fieldValue, hexOf, keyOf, stored, timeOf } from "./values.js";

/**
 * @typedef {import("blockdb/verifier").Evidence} Evidence
 * @typedef {Evidence["parts"][number]} Part
 * @typedef {Part["revisions"][number]} Revision
 * @typedef {{part: Part, revisions: Revision[]}} Story
 */

/**
 * The revisions of each record, in the order of the keys.
 *
 * @param {Evidence} evidence
 */
export function storiesOf(evidence) {
  /** @type {Map<string, Story>} */
  const stories = new Map();
  for (const part of evidence.parts) {
    for (const revision of part.revisions) {
      const key = hexOf(revision.key);
      const story = stories.get(key) ?? { part, revisions: [] };
      story.revisions.push(revision);
      stories.set(key, story);
    }
  }
  return [...stories].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, story]) => story);
}

/**
 * @param {Part} part
 * @param {string} id
 */
function authorOf({ names }, id) {
  const name = names.get(id);
  if (name === undefined) {
    return id ? html`by ${stored(id)}` : html`<span class="aside">(author not recorded)</span>`;
  }
  return html`by ${stored(name)} <span class="aside">${stored(id)}</span>`;
}

/** @param {Uint8Array} value */
function whole(value) {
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
 */
function difference(before, after) {
  const [old, now] = [fieldsOf(before), fieldsOf(after)];
  if (!old || !now) {
    return whole(after);
  }
  const changed = [...new Set([...now.keys(), ...old.keys()])].filter((name) => old.get(name) !== now.get(name));
  const row = (/** @type {string} */ name) => {
    const [from, to] = [old.get(name), now.get(name)];
    return html`<div>
      <dt>${stored(name)}</dt>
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
function missingValue(part, { erasure }) {
  if (!erasure) {
    const why = part.values
      ? "The value was erased, says the seal. An auditor’s file also shows who did that, and why."
      : "The value is withheld.";
    return html`<p class="aside">${why}</p>`;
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
 * @param {Part} part
 * @param {Revision} revision
 * @param {Revision | undefined} previous
 */
function eventOf(part, revision, previous) {
  const { header, deleted, value, expiresAt } = revision;
  const before = previous && !previous.deleted && !hasExpired(previous, header.timestamp) ? previous : undefined;
  return html`<li>
    <p class="when">
      ${timeOf(header.timestamp)} <span class="aside">entry ${revision.sequence}, block ${header.height}</span>
    </p>
    <div>
      <p><b>${deleted ? "Deleted" : before ? "Changed" : "Created"}</b> ${authorOf(part, revision.author)}</p>
      ${deleted ? nothing : value ? difference(before?.value ?? null, value) : missingValue(part, revision)}
      ${expiresAt ? html`<p class="aside">Valid until ${timeOf(expiresAt)}</p>` : nothing}
    </div>
  </li>`;
}

/** @param {Story} story */
export function recordOf({ part, revisions }) {
  const last = revisions[revisions.length - 1];
  const erased = !last.value && (part.values || last.erasure);
  const state = last.deleted ? "deleted" : hasExpired(last, part.made) ? "expired" : erased ? "erased" : undefined;
  return html`<section class="record">
    <header>
      <h3>${keyOf(last.key)}</h3>
      ${state ? html`<span class="state">${state}</span>` : nothing}
      <span class="aside">${counted(revisions.length, "revision")}</span>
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
