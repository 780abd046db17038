// The heading shared by a table's Records and Changes pages.

import { additionForm } from "./add-delete.js";
import { formButton } from "./admin.js";
import { evidenceButton } from "./evidence.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { heading, notice, stored, tabs } from "./parts.js";
import { rulesOf } from "./revisions.js";

const WITHOUT_VALUES =
  "Your role shows who wrote which key. To see the values too, ask the administrator for the reader role.";

/**
 * Renders a table's name, settings and tabs, and the buttons that add a record and save an evidence file.
 * @param {import("./page.js").Page} page
 * @param {import("./revisions.js").Table} table
 * @param {import("./revisions.js").Hold[]} holds
 * @param {"Records" | "Changes"} current
 * @param {string} [prefix]
 * @param {import("./evidence.js").Selection | null} [question] the list's query, which the evidence file then covers;
 *     null if the list failed to load. Default: the file covers the histories of all keys with the prefix
 */
export function tableHeading(page, table, holds, current, prefix, question) {
  const { name } = table;
  const readable = page.user.reads(name);
  const selection = { table: name, prefix: prefix || undefined };
  const button =
    question !== null && (question || readable || table.proved) && evidenceButton(page, question ?? selection);
  const scope = prefix ? html`all keys that begin with “${stored(prefix, 30)}”` : "the whole table";
  const evidence = button && html`${button}<span class="quiet">of ${question ? "this list" : scope}</span>`;
  const adds = current === "Records" && !name.startsWith("_") && page.user.writes(name);
  const actions = adds ? [formButton(page, additionForm(page, name)), evidence || nothing] : evidence;
  return html`${heading(stored(name), { above: [["Tables", address("tables")]], below: rulesOf(table, holds), actions })}
    ${name.startsWith("_") ? nothing : tabs(current, { Records: address("table", selection), Changes: address("changes", selection) })}
    ${readable ? nothing : notice("info", WITHOUT_VALUES)}`;
}
