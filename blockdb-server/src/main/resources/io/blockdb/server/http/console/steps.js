// Renders one event in a record's history: who caused it, when, and how it changed the value.

import { html, nothing } from "./lit/lit-html.js";
import { time } from "./parts.js";
import { byAuthor } from "./revisions.js";
import { capital } from "./text.js";
import { differencesView, fieldsView } from "./values.js";

const TONES = { added: "", changed: "warn", deleted: "bad", expired: "", erased: "bad" };

/**
 * Renders the values that an event added, changed or removed.
 * @param {import("./change-list.js").Step} step
 * @param {boolean} repeats whether the previous event already shows the whole value, which is then not repeated
 */
function valuesOf({ kind, sequence, entry, replaced }, repeats) {
  const soft = (/** @type {string} */ text) => html`<p class="soft">${text}</p>`;
  /** @type {(one: typeof entry, which: string) => unknown} */
  const whole = (one, which) =>
    one?.value
      ? html`<div class="inline">${fieldsView(one.value)}</div>`
      : soft(`${which} ${!one ? "is on the record’s page" : one.state === "withheld" ? "is withheld" : "was erased"}.`);
  if (kind === "changed") {
    return replaced?.value && entry?.value
      ? differencesView(replaced.value, entry.value)
      : [replaced?.value ? nothing : whole(replaced, "The old value"), whole(entry, "The new value")];
  }
  if (kind === "added") {
    return whole(entry, "The value");
  }
  if (kind === "erased") {
    return soft(`Only the value of entry ${sequence}. Auditors find the reason in the record’s history.`);
  }
  return repeats ? nothing : whole(replaced, "The last value");
}

/**
 * Renders the expiry time that a write sets or removes. This matters even if no field changes, because expiry removes
 * the record later.
 * @param {import("./change-list.js").Step} step
 */
function expiryOf({ kind, entry, replaced }) {
  if (!entry || (kind !== "added" && kind !== "changed")) {
    return nothing;
  }
  if (entry.expiresAt) {
    return html`<p>Valid until ${time(entry.expiresAt)}</p>`;
  }
  return kind === "changed" && replaced?.expiresAt ? html`<p>It no longer expires.</p>` : nothing;
}

/** @type {(step: import("./change-list.js").Step, readable: boolean, repeats?: boolean) => unknown} */
export const stepView = (step, readable, repeats = false) => html`<li>
  <p><span class="tag ${TONES[step.kind]}">${capital(step.kind)}</span> ${byAuthor(step)} ${time(step.timestamp)}</p>
  <div>${readable ? valuesOf(step, repeats) : nothing}${expiryOf(step)}</div>
</li>`;
