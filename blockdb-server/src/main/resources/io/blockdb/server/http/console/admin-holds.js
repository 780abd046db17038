// The page on which an admin places and releases legal holds.

import { adminCard, adminHeading, change, formButton, sentence } from "./admin.js";
import { html } from "./lit/lit-html.js";
import { notice, selectField, stored, time } from "./parts.js";
import { holdsOf, inWords, tablesOf } from "./revisions.js";
import { dayOf } from "./text.js";

/**
 * @typedef {import("./admin.js").Form} Form
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Table} Table
 */

const REASON = html`<label>Reason <input name="reason" required /></label>`;

/** @param {string | Uint8Array} prefix */
const keysOf = (prefix) => (prefix.length > 0 ? html`keys that begin with “${stored(prefix, 60)}”` : "all keys");

/**
 * Returns a form's `done` callback that shows the response's warnings. They remind the admin to repeat the change in
 * the earlier database that this database continues.
 * @type {(page: Page) => Form["done"]}
 */
const remind = (page) => (answer) => {
  const { warnings = [] } = /** @type {{warnings?: string[]}} */ (answer);
  if (warnings.length > 0) {
    const notices = warnings.map((one) => notice("warn", sentence(one)));
    page.dialog("Repeat this in the earlier database", notices);
  }
};

/** @type {(page: Page, tables: Table[]) => Form} */
const placeForm = (page, tables) => ({
  title: "Place a hold",
  verb: "Place the hold",
  content: html`<p class="soft">Values under a legal hold cannot be erased. Writes are not affected.</p>
    <label>Name <input name="name" required placeholder="case-17" autocapitalize="none" spellcheck="false" /></label>
    ${selectField(
      "Table",
      "table",
      tables.map(({ name }) => [name]),
    )}
    <label>Only keys that begin with <input name="prefix" autocapitalize="none" spellcheck="false" /></label> ${REASON}`,
  warnings: (field) => [
    html`The hold covers ${keysOf(field("prefix"))} in ${stored(field("table"))}. You can release it, but its name, its prefix and
      the reason “${stored(field("reason"))}” stay in the ledger permanently.`,
  ],
  send: (field) =>
    change(page, "holds", {
      body: {
        name: field("name"),
        table: field("table"),
        prefix: field("prefix") || undefined,
        reason: field("reason"),
      },
    }),
  done: remind(page),
});

/** @type {(page: Page, name: string, table?: Table) => Form} */
const releaseForm = (page, name, table) => ({
  title: `Release ${name}`,
  verb: "Release the hold",
  content: REASON,
  warnings: () => [
    "This hold will no longer prevent erasure. Your reason stays in the ledger permanently.",
    table?.erase_after &&
      `Values that are older than ${inWords(table.erase_after)} are erased at once, unless another hold covers them. That cannot be undone.`,
  ],
  send: (field) => change(page, `holds/${name}/release`, { body: { reason: field("reason") } }),
  done: remind(page),
});

/** @type {import("./page.js").Open} */
export async function open(page) {
  const [tables, holds] = await Promise.all([tablesOf(page), holdsOf(page)]);
  const byName = new Map(tables.map((table) => [table.name, table]));
  const rows = holds.map(({ name, table, prefix, reason, timestamp }) => [
    name,
    stored(table),
    keysOf(prefix),
    stored(reason, 100),
    time(timestamp, dayOf),
    formButton(page, releaseForm(page, name, byName.get(table)), "Release"),
  ]);
  return () => html`${adminHeading("Legal holds")}
    ${adminCard("Legal holds", formButton(page, placeForm(page, tables)), ["Name", "Table", "Covers", "Reason", "Since"], rows)}`;
}
