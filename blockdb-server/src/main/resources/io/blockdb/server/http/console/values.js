// Renders a value field by field, and the differences between two values.

import { differences } from "./client/differences.js";
import { labelOf, leavesOf } from "./fields.js";
import { html, nothing } from "./lit/lit-html.js";
import { facts, stored } from "./parts.js";
import { counted, textOrHex } from "./text.js";

const FIELDS_SHOWN = 200;
const CHARACTERS_SHOWN = 5000;

/**
 * Renders a note on how many fields are not shown, if any.
 * @param {number} count the total number of fields
 */
const rest = (count) =>
  count > FIELDS_SHOWN
    ? html`<p class="soft">And ${counted(count - FIELDS_SHOWN, "more field")}. Save the value to see all.</p>`
    : nothing;

/** @param {Uint8Array} value */
export function fieldsView(value) {
  const leaves = leavesOf(value);
  const shown = leaves.slice(0, FIELDS_SHOWN);
  const content = (/** @type {string} */ text) =>
    text === "" ? html`<span class="soft">empty</span>` : stored(text, CHARACTERS_SHOWN);
  return html`${facts(shown.map(({ place, text }) => [stored(labelOf(place)), content(text)]))}${rest(leaves.length)}`;
}

/** @param {string} json */
const textIn = (json) => (json.startsWith('"') ? String(JSON.parse(json)) : json);

/**
 * Renders a field's text for a diff. A long prefix shared with the other version is cut off shortly before the first
 * difference. A string is quoted if the difference would otherwise be invisible.
 * @param {string} json
 * @param {string} [otherJson]
 */
function differing(json, otherJson = "") {
  const [text, other] = [json, otherJson].map(textIn);
  if (text !== json && (text === "" || text.trim() !== text || text === other)) {
    return stored(`“${text}”`, CHARACTERS_SHOWN);
  }
  let same = 0;
  while (same < text.length && text[same] === other[same]) {
    same++;
  }
  return stored(same > 300 ? "…" + text.slice(same - 100) : text, CHARACTERS_SHOWN);
}

/**
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 */
export function differencesView(before, after) {
  const wholes = () => {
    const [old, now] = [before, after].map((value) => JSON.stringify(textOrHex(value)));
    return old === now ? [] : [{ place: "", before: old, after: now }];
  };
  const changed = differences(before, after) ?? wholes();
  if (changed.length === 0) {
    return html`<p class="soft">No field has changed.</p>`;
  }
  const rows = changed.slice(0, FIELDS_SHOWN).map(
    ({ place, before: old, after: now }) =>
      /** @type {[unknown, unknown]} */ ([
        stored(labelOf(place)),
        html`<span class="change">
        ${old ? html`<span class="unseen">from</span><del>${differing(old, now)}</del>` : html`<span class="soft">added</span>`}
        ${old && now ? html`<span aria-hidden="true">→</span>` : nothing}
        ${now ? html`<span class="unseen">to</span><ins>${differing(now, old)}</ins>` : html`<span class="soft">removed</span>`}
      </span>`,
      ]),
  );
  return html`${facts(rows)}${rest(changed.length)}`;
}
