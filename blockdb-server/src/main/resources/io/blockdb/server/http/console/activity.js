// The Activity page: the audit trail of all tables, which shows who changed what.

import { ActivityList } from "./activity-list.js";
import { changeTotals, csvButton } from "./change-export.js";
import { changeSearch, emptyView, kindIn, questionOf, warningsView } from "./change-search.js";
import { evidenceButton, evidenceOfTablesButton } from "./evidence.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import { heading, notice, selectField, stored, time } from "./parts.js";
import { queryOf, searchOf } from "./query.js";
import { byAuthor, tablesOf } from "./revisions.js";
import { sampleOf, searchField } from "./search.js";
import { stepView } from "./steps.js";
import { counted, digits, explained } from "./text.js";

/** @typedef {import("./page.js").Page} Page */

/**
 * The maximum number of tables that are sampled for field names to offer in filters. Fields of the first result rows
 * are offered too.
 */
const TABLES_SAMPLED = 20;

/** @type {(page: Page, row: import("./activity-list.js").ActivityRow) => unknown} */
const rowView = ({ user }, { change, step, check }) => html`<li>
  <div class="row">
    ${check.sign()}
    <div><h3><a href=${recordAddress(change)}>${stored(change.key, 200)}</a></h3><p class="soft">in ${stored(change.table)}</p></div>
  </div>
  <ol>${stepView(step, user.reads(change.table))}</ol>
</li>`;

/**
 * Renders the row of an administrative change, such as a change of permissions or table settings.
 * @param {import("./activity-list.js").ActivityRow} row
 */
const ruleView = ({ change, step, check }) => html`<li class="rule">
  <div class="row">${check.sign()}<p class="soft">Administrative change</p></div>
  <ol><li><p>${byAuthor(step)} ${time(step.timestamp)}</p><p>${stored(change.description ?? "", 2000)}</p></li></ol>
</li>`;

/** @type {(params: URLSearchParams, count: number) => unknown} */
const hiddenView = (params, count) => html`<p class="soft">
  The list leaves out ${counted(count, "entry", "entries")} in which PostgreSQL connectors and relays store their position.
  <a href=${address("activity", new URLSearchParams([...params, ["bookkeeping", "shown"]]))}>Show bookkeeping</a>
</p>`;

/**
 * Continues the search in the background until the page is full, and returns a function that renders its progress. A
 * single button both stops and resumes the search, so that it keeps the keyboard focus.
 * @param {Page} page
 * @param {ActivityList} list
 */
function keepSearching(page, list) {
  let running = false;
  const toggle = () => {
    running = !running;
    page.redraw();
    page.act("search", async () => {
      try {
        do {
          await list.advance();
          page.redraw();
        } while (running && list.isShort);
      } finally {
        running = false;
      }
    });
  };
  if (list.isShort) {
    toggle();
  }
  return () => html`<p class="row" aria-busy=${page.isBusy("search")}>
    <button type="button" @click=${toggle}>${running ? "Stop" : list.isShort ? "Continue the search" : "Show more"}</button>
    <progress aria-label="Progress of the search" value=${list.examined} max=${list.examined + list.remaining}></progress>
    <span class="soft">Searched ${digits(list.examined)} of ${digits(list.examined + list.remaining)} entries</span>
  </p>`;
}

/**
 * Converts the URL's parameters to the query for the audit trail.
 * @param {URLSearchParams} params
 */
function activityQuestion(params) {
  const question = questionOf(params);
  const kinds = question.kinds?.filter((kind, _, all) => kind !== "expired" || all.length === 1);
  const [reference, keyContains] = ["reference", "part"].map((name) => params.get(name)?.trim() || undefined);
  return { ...question, kinds, reference, keyContains };
}

/**
 * Renders the button that saves an evidence file for the list. Returns undefined if the user sees no table, or lists
 * only administrative changes, for which no evidence file exists.
 * @type {(page: Page, list: ActivityList, names: string[]) => unknown}
 */
function evidenceOf(page, list, names) {
  const { table, ...asked } = activityQuestion(page.params);
  const question = { ...asked, question: /** @type {const} */ ("log"), sum: searchOf(queryOf(page.params)).sum };
  if (kindIn(page.params) === "rules" || names.length === 0) {
    return undefined;
  }
  const listed = list.rows.flatMap(({ change }) => (change.description ? [] : change.table));
  return table
    ? html`${evidenceButton(page, { ...question, table })}<span class="quiet">of the records in this list</span>`
    : evidenceOfTablesButton(page, question, [...new Set([...listed, ...names])]);
}

/** @param {Page} page */
async function openList(page) {
  const kind = kindIn(page.params);
  const scope = kind === "rules" ? "admin" : kind === "" && page.user.audits ? "all" : undefined;
  const hideBookkeeping = !page.params.get("table") && !page.params.has("bookkeeping");
  const list = new ActivityList(page, { ...activityQuestion(page.params), scope, hideBookkeeping });
  await list.advance();
  return list;
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, user } = page;
  const [table, author] = [params.get("table") ?? "", params.get("author") ?? ""];
  const [tables, list] = await Promise.all([tablesOf(page), openList(page).catch(explained)]);
  const names = tables.map(({ name }) => name);
  const sampled = (table ? [table] : names).filter((name) => user.reads(name)).slice(0, TABLES_SAMPLED);
  const samples = await Promise.all(sampled.map((name) => sampleOf(page, name, "")));
  const shown =
    typeof list === "string"
      ? []
      : list.rows.flatMap(({ change, step }) => (change.description ? [] : [step.entry ?? {}, step.replaced ?? {}]));
  const options = [...new Set(["", ...names, table])].map((name) => [name, name || "all tables"]);
  const fields = [
    searchField("By the user", "author", author),
    selectField("Table", "table", options, table),
    searchField("Reference", "reference", params.get("reference") ?? ""),
    searchField("Key contains", "part", params.get("part") ?? ""),
  ];
  const search = changeSearch(page, "activity", fields, [...shown, ...samples.flat()]);
  const below = "Who did what, in all tables that you may see. The newest comes first.";
  if (typeof list === "string") {
    return () => html`${heading("Activity", { below })}${search()}${notice("bad", list)}`;
  }
  const totals = changeTotals(page, list.all);
  const progress = keepSearching(page, list);
  const unread = (table ? [table] : names).filter((name) => !user.reads(name)).join(", ");
  const rights = html`Your role does not include the values of ${stored(unread)}. They are excluded from field filters and sums.`;
  const hint = author ? "Names must match exactly and are case-sensitive." : "";
  return () => html`${heading("Activity", { below, actions: evidenceOf(page, list, names) })}
    ${search()}${unread ? notice("info", rights) : nothing}${warningsView(list.notes)}${list.gaps.view("value")}${totals()}
    <section class="card" aria-labelledby="count">
      <div class="title">
        <div>
          <h2 id="count" aria-live="polite">${counted(list.rows.length, "entry", "entries")}${list.more ? " so far" : ""}</h2>
          <p class="soft">This list has no completeness proof. Click a key for its history, or a mark for its receipt. ${hint}</p>
          ${list.hidden > 0 ? hiddenView(params, list.hidden) : nothing}
        </div>
        ${list.rows.length > 0 ? csvButton(page, list.all, "activity") : nothing}
      </div>
      ${list.rows.length > 0 ? html`<ul class="changes">${list.rows.map((row) => (row.change.description ? ruleView(row) : rowView(page, row)))}</ul>` : nothing}
      ${list.more ? progress() : list.rows.length === 0 ? emptyView(params, list.notes) : nothing}
    </section>`;
}
