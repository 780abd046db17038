// The list of the tables.

import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { heading, stored } from "./parts.js";
import { holdsOf, rulesOf } from "./revisions.js";
import { counted } from "./text.js";

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { db, user, signal } = page;
  /** @type {Promise<import("./revisions.js").Tables>} */
  const listed = db.request("tables", { query: { sizes: true }, signal });
  const [{ tables: all }, holds] = await Promise.all([listed, holdsOf(page)]);
  const tables = all.filter(
    ({ name, entries }) => user.sees(name) && !name.startsWith("_") && (name !== "default" || entries !== 0),
  );
  return () => html`${heading("Tables", { below: "Each entry is one write: a new record, a change or a deletion." })}
    ${
      tables.length === 0
        ? html`<p class="card empty">
            There is no table that you may see.
            ${user.writes() ? html`<a href=${address("import")}>Import a file</a>` : nothing}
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
