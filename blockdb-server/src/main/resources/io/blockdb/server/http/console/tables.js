// The Tables page, which lists the tables that the user may see.

import { additionForm } from "./add-delete.js";
import { formButton } from "./admin.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { heading, stored } from "./parts.js";
import { holdsOf, rulesOf, tablesOf } from "./revisions.js";
import { counted } from "./text.js";

/** @type {import("./page.js").Open} */
export async function open(page) {
  const [all, holds] = await Promise.all([tablesOf(page, { sizes: true }), holdsOf(page)]);
  const tables = all.filter(({ name, entries }) => name !== "default" || entries !== 0);
  const actions = page.user.writes() ? formButton(page, additionForm(page)) : undefined;
  return () => html`${heading("Tables", { below: "Each entry is one write: a new record, a change or a deletion.", actions })}
    ${
      tables.length === 0
        ? html`<p class="card empty">
            There is no table that you may see.
            ${page.user.writes() ? html`<a href=${address("import")}>Import a file</a>` : nothing}
          </p>`
        : html`<ul class="tables">
            ${tables.map(
              (table) => html`<li class="card">
                <div>
                  <h2><a href=${address("table", { table: table.name })}>${stored(table.name)}</a></h2>
                  <p class="soft">${table.entries_estimated ? "about " : ""}${counted(table.entries ?? 0, "entry", "entries")}</p>
                </div>
                <p class="row">${rulesOf(table, holds)}</p>
              </li>`,
            )}
          </ul>`
    }`;
}
