// The form that corrects a record. It changes only the JSON fields that the user has edited, and preserves every other
// byte of the value.

import { change } from "./admin.js";
import { toBase64 } from "./client/codec.js";
import { RefusedError } from "./client/index.js";
import { labelOf, leavesOf } from "./fields.js";
import { html, nothing } from "./lit/lit-html.js";
import { stored, time } from "./parts.js";
import { unless } from "./server.js";
import { differencesView } from "./values.js";

/** @typedef {import("./fields.js").Leaf} Leaf */

const FIELDS_MAX = 50;

/** Matches one token of valid JSON: a member name with its colon, a scalar, or an empty array or object. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?|-?\d[\d.eE+-]*|true|false|null|\[\s*\]|\{\s*\}/g;
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;

const CONFLICT =
  "nothing was saved, because somebody has changed this record meanwhile. Load the page again to see their change";

/**
 * Returns whether the user has changed a field's text, ignoring the browser's normalisation of line endings.
 * @type {(typed: string, text: string) => boolean}
 */
const isEdited = (typed, text) => typed !== text.replace(/\r\n?/g, "\n");

/**
 * Returns the edited text with the original text's line endings, which the browser has normalised, restored before and
 * after the edit.
 * @type {(typed: string, text: string) => string}
 */
function withLineEnds(typed, text) {
  const [lines, old, ends] = [typed.split("\n"), text.split(/\r\n?|\n/), text.match(/\r\n?|\n/g) ?? []];
  const edited = lines.findIndex((line, i) => line !== old[i]);
  const endOf = (/** @type {number} */ i) => ends[edited < 0 || i < edited ? i : i + old.length - lines.length];
  return lines.reduce((all, line, i) => all + (endOf(i - 1) ?? ends[0] ?? "\n") + line);
}

/**
 * Converts the user's input for a field to JSON of the field's existing type, or throws if the input does not fit that
 * type. A null or empty field takes the type that the input suggests.
 * @type {(leaf: Leaf, typed: string) => string}
 */
function jsonOf({ place, type, text }, typed) {
  const bare = typed.trim();
  const found = NUMBER.test(bare) ? "number" : /^(true|false)$/.test(bare) ? "boolean" : "text";
  if ((type === "number" || type === "boolean") && found !== type) {
    const expected = type === "number" ? "a number such as 1200.50" : "true or false";
    throw new Error(`the field ${labelOf(place)} needs ${expected}, but has “${typed}”`);
  }
  return type === "text" || found === "text" ? JSON.stringify(withLineEnds(typed, text)) : bare;
}

/**
 * Renders the form fields for a reference, such as a ticket number.
 * @param {import("./page.js").Page} page
 */
export const referenceFields = ({ user }) =>
  html`<label>Reference (optional) <input name="reference" placeholder="such as a ticket: T-874" /></label>
    ${user.who.principal ? nothing : html`<label>Your user id, if you give a reference <input name="user" autocapitalize="none" /></label>`}`;

/**
 * Returns the request fields that record the user's reference. The ledger stores a reference only together with an end
 * user. The principal's id serves as that end user, because its name must remain erasable.
 * @param {import("./page.js").Page} page
 * @param {import("./admin.js").Field} field
 */
export function authorIn(page, field) {
  const [reference, user] = [field("reference").trim(), page.user.who.principal || field("user").trim()];
  if (reference && !user) {
    throw new Error("nobody is logged in, so a reference needs your user id: enter it too");
  }
  return reference ? { on_behalf_of: user, reference } : {};
}

/**
 * Renders the warning that a reference is permanent, if the user has entered one.
 * @param {import("./page.js").Page} page
 * @param {import("./admin.js").Field} field
 */
export function referenceWarning(page, field) {
  const { reference } = authorIn(page, field);
  return reference ? html`Nobody can erase its reference, “${stored(reference)}”.` : nothing;
}

/**
 * Returns the form that writes a corrected value, on condition that the record has not changed meanwhile.
 * @param {import("./page.js").Page} page
 * @param {import("./revisions.js").Revision} revision the record's latest revision
 * @param {string} text that revision's value, as text
 * @returns {import("./admin.js").Form}
 */
export function correctionForm(page, { table, key, sequence, expiresAt }, text) {
  const value = new TextEncoder().encode(text);
  const leaves = leavesOf(value);
  const isJson = leaves[0].type !== "raw";
  const offered = isJson && leaves.length <= FIELDS_MAX ? leaves : [];

  /** @param {import("./admin.js").Field} field */
  const corrected = (field) => {
    const edits = offered.map((leaf, i) => isEdited(field(`f${i}`), leaf.text) && jsonOf(leaf, field(`f${i}`)));
    const byField = edits.some(Boolean);
    if (byField === isEdited(field("whole"), text)) {
      throw new Error(byField ? "edit either the fields or the whole value, not both" : "you have changed nothing");
    }
    const next = new TextEncoder().encode(
      byField
        ? text.replace(TOKEN, (token, colon) => (colon ? token : edits.shift() || token))
        : withLineEnds(field("whole"), text),
    );
    if (isJson && leavesOf(next)[0].type === "raw") {
      throw new Error("the new value must be JSON like the old one, with each name once: check its quotes and commas");
    }
    return next;
  };
  const inputs = offered.map(
    ({ place, text: old }, i) => html`<label>${stored(labelOf(place), 60)}
      ${/[\r\n]/.test(old) ? html`<textarea name="f${i}" .value=${old}></textarea>` : html`<input name="f${i}" .value=${old} />`}
    </label>`,
  );
  const whole = html`<label>Value <textarea name="whole" rows="6" spellcheck="false" .value=${text}></textarea></label>`;
  return {
    title: "Correct the record",
    verb: "Save the correction",
    next: "Review",
    content: [
      inputs.length > 0 ? html`${inputs}<details><summary>Edit the whole value</summary>${whole}</details>` : whole,
      referenceFields(page),
    ],
    warnings: (field) => [
      html`${differencesView(value, corrected(field))}
        <p>The history keeps the old value, and records this correction for ever.
          ${referenceWarning(page, field)}
          ${expiresAt ? html`The record stays valid until ${time(expiresAt)}.` : nothing}</p>`,
    ],
    async send(field) {
      // Check that the value still exists. An erasure creates no new revision, so `if_sequence` alone would let this
      // write restore erased data.
      if (!(await unless([410], page.db.get(key, { table })))?.value) {
        throw new Error(CONFLICT);
      }
      const write = { table, encoding: "base64", key: toBase64(key), value: toBase64(corrected(field)) };
      const body = { ...write, ...authorIn(page, field), if_sequence: sequence, expires_at: expiresAt };
      await change(page, "put", { body }).catch((error) => {
        throw error instanceof RefusedError && error.reason === "CONDITION_FAILED" ? new Error(CONFLICT) : error;
      });
    },
  };
}
