// The Records page, which shows one table's records as a grid, with their totals.

import { ChangeList } from "./change-list.js";
import { parseAt } from "./client/moment.js";
import { csvOf } from "./csv.js";
import { columnsOf, labelOf, leavesIn } from "./fields.js";
import { breaksOf } from "./history.js";
import { Listing } from "./listing.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import {
  action,
  checkbox,
  download,
  grid,
  icon,
  notice,
  PROOF_COLUMN,
  saveButton,
  stored,
  submitted,
  time,
} from "./parts.js";
import { paramsOf, queryOf, searchOf, split, typed } from "./query.js";
import { authorOf, authorText, holdsOf, tableNamed } from "./revisions.js";
import { columnChooser, groupLabel, hasTextFilter, recordsForm, sampleOf, searchView, typedIn } from "./search.js";
import { tableHeading } from "./table-heading.js";
import {
  counted,
  dayOf,
  digits,
  explained,
  grouped,
  isoOf,
  lengthOf,
  momentInWords,
  textOrHex,
  visible,
} from "./text.js";
import { unlessPresent } from "./zone.js";

/**
 * @typedef {import("./fields.js").Column} Column
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./query.js").Query} Query
 * @typedef {import("./revisions.js").Revision} Revision
 */

const COLUMNS_SHOWN = 200;
const COLUMNS_EXPORTED = 1000;

/** The number of columns that fit side by side in print. With more columns, each record wraps onto several lines. */
const COLUMNS_PRINTED = 10;

/** @type {(all: Column[], query: Query) => Column[]} */
const chosen = (all, { columns }) => all.filter(({ field }) => columns.length === 0 || columns.includes(field));

/** @type {(record: Revision, column: Column) => string} */
const cellOf = ({ value }, { field }) =>
  leavesIn(value, field)
    .filter(({ type }) => type !== "empty")
    .map(({ text }) => text)
    .join(", ");

/**
 * @param {string} table
 * @param {Revision[]} records
 * @param {Query} query
 */
function saveRecords(table, records, query) {
  const columns = chosen(columnsOf(records), query);
  if (columns.length > COLUMNS_EXPORTED) {
    throw new Error(
      `the records have ${digits(columns.length)} different fields, too many for CSV: use blockdb-cli export`,
    );
  }
  const rows = records.map((record) => [
    textOrHex(record.key),
    ...columns.map((column) => cellOf(record, column)),
    record.timestamp === undefined ? "" : isoOf(record.timestamp),
    authorText(record),
    record.value === null ? "erased" : "",
  ]);
  const names = ["Key", ...columns.map(({ field }) => labelOf(field)), "Last written", "By", "Remark"];
  download(table + ".csv", csvOf([names, ...rows]));
}

/**
 * @param {string} table
 * @param {Query} query
 * @param {import("./listing.js").Totals} totals
 */
function totalsCard(table, { group, sum }, { groups, more, mixed = {}, check }) {
  const names = [...(group ? [groupLabel(group)] : []), "Records", ...(sum ? [`Sum of ${labelOf(sum)}`] : [])];
  const cells = groups.map((one) => [
    ...(group ? [one.name ?? ""] : []),
    String(one.count),
    ...(sum ? [one.sum ?? ""] : []),
  ]);
  const isName = (/** @type {number} */ column) => group !== "" && column === 0;
  const cell = (/** @type {string} */ text, /** @type {number} */ i) =>
    html`<td class=${isName(i) ? "" : "number"}>
      ${text === "" ? html`<span class="soft">none</span>` : stored(isName(i) ? text : grouped(text))}
    </td>`;

  const [count, total] = cells[0] ?? ["0", ""];
  return html`<section class="card totals" aria-labelledby="totals">
    <div class="title">
      <div class="row"><h2 id="totals">Totals</h2>${check.mark()}</div>
      ${group ? saveButton("Download the totals", table + "-totals.csv", () => csvOf([names, ...cells])) : nothing}
    </div>
    ${Object.entries(mixed).map(([field, values]) =>
      notice(
        "warn",
        html`This sum mixes currencies: ${stored(labelOf(field))} has ${stored(values.join(", "))}. Group by that field.`,
      ),
    )}
    ${more ? notice("warn", `These are only the first ${counted(groups.length, "group")}. Narrow the search.`) : nothing}
    ${
      group
        ? grid(
            "Table of the totals",
            names.map((name, i) => html`<th scope="col" class=${isName(i) ? "" : "number"}>${stored(name)}</th>`),
            cells.map((row) => html`<tr>${row.map(cell)}</tr>`),
          )
        : html`<dl class="figures">
            <div><dt>${stored(names[1])}</dt><dd>${grouped(total) || "none"}</dd></div>
            <div><dt>Records</dt><dd>${grouped(count)}</dd></div>
          </dl>`
    }
  </section>`;
}

/**
 * @param {Page} page
 * @param {Query} query
 * @param {Listing} listing
 * @param {Column[]} columns
 * @param {import("./search.js").Go} go
 */
function recordsGrid(page, query, listing, columns, go) {
  const readable = listing.rows.every(({ revision }) => revision.value !== undefined);
  /** @type {(label: unknown, sort: string, sortable: boolean, kind?: string) => unknown} */
  const header = (label, sort, sortable, kind) => {
    const active = sortable && split(query.sort).field === split(sort).field;
    const arrow = active ? icon(query.descending ? "down" : "up") : nothing;
    const sorted = () => go({ sort, descending: active && !query.descending });
    return html`<th scope="col" class=${kind ?? ""} aria-sort=${active ? (query.descending ? "descending" : "ascending") : nothing}>
      ${sortable ? html`<button type="button" class="sort" @click=${sorted}>${label}${arrow}</button>` : label}
    </th>`;
  };
  // A filtered search on the server returns records in its own order unless it sorts by a field, so it cannot be sorted
  // by key.
  const byKey = page.user.reads(listing.rows[0].revision.table) && (query.prefix !== "" || !searchOf(query).where);
  const head = [
    PROOF_COLUMN,
    header("Key", "", byKey),
    ...columns.map((column) =>
      header(stored(labelOf(column.field), 40), typed(column), column.field !== "", column.kind),
    ),
    ...(readable ? ["Last written"] : []),
    "By",
  ];
  return grid(
    "Table of the records",
    head,
    listing.rows.map((row) => rowView(row, columns, readable)),
  );
}

/**
 * @param {import("./listing.js").Row} row
 * @param {Column[]} columns
 * @param {boolean} dated
 */
function rowView({ revision: record, check, revised }, columns, dated) {
  const cell = (/** @type {Column} */ column) =>
    html`<td class=${column.kind} data-label=${visible(labelOf(column.field))}>${stored(cellOf(record, column).replace(/[\n\t]/g, " "), 1000)}</td>`;
  return html`<tr>
    <td class="tight">${check.sign()}</td>
    <th scope="row">
      <a href=${recordAddress(record)}>${stored(record.key, 60)}</a>
      ${record.deleted ? html`<span class="tag bad">deleted</span>` : nothing}
      ${revised ? html`<span class="tag warn" title="This record has several entries.">changed</span>` : nothing}
      ${record.value === null ? html`<span class="tag">${record.withheld ? "withheld" : "erased"}</span>` : nothing}
    </th>
    ${columns.map(cell)}
    ${dated ? html`<td class="soft" data-label="On">${time(record.timestamp ?? 0, dayOf)}</td>` : nothing}
    <td class="soft" data-label="By">${authorOf(record)}</td>
  </tr>`;
}

/** @param {Column[]} columns */
const printClass = (columns) => (columns.length > COLUMNS_PRINTED ? "wrapped" : "");

/**
 * Loads the deleted records that the query would otherwise list. A filter may also match an earlier value of such a
 * record.
 * @type {(page: Page, table: string, query: Query) => Promise<ChangeList>}
 */
function deletedOf(page, table, query) {
  const asked = { table, prefix: query.prefix || undefined, to: unlessPresent(query.at), where: searchOf(query).where };
  return ChangeList.open(page, { ...asked, kinds: ["deleted"] }, { keeps: ({ kind }) => kind === "deleted" });
}

/**
 * Converts a deleted record to a row with its last value, and the time and author of its deletion.
 * @type {(table: string, row: import("./change-list.js").ChangeRow, readable: boolean) => import("./listing.js").Row}
 */
function deletedRow(table, { change: { key, previous }, steps, check }, readable) {
  const { sequence = 0, author = "", authorName, timestamp } = steps.findLast(({ kind }) => kind === "deleted") ?? {};
  const last = readable ? { value: previous?.value, withheld: previous?.state === "withheld" } : {};
  return { revision: { table, key, sequence, deleted: true, author, authorName, timestamp, ...last }, check };
}

/** @type {(page: Page, list: ChangeList, rows: import("./listing.js").Row[], columns: Column[]) => unknown} */
function deletedCard(page, list, rows, columns) {
  const names = columns.map(
    ({ field, kind }) => html`<th scope="col" class=${kind}>${stored(labelOf(field), 40)}</th>`,
  );
  const body = rows.map((row) => rowView(row, columns, true));
  return html`<section class="card deleted ${printClass(columns)}" aria-labelledby="deleted">
    <div class="title">
      <div class="row"><h2 id="deleted">${lengthOf(list, "deleted record")}</h2>${list.check?.mark()}</div>
      <p class="soft">No total includes a deleted record.</p>
    </div>
    ${rows.length > 0 ? grid("Table of the deleted records", [PROOF_COLUMN, "Key", ...names, "Deleted on", "By"], body) : nothing}
    ${list.more ? html`<p>${action(page, "Show more deleted records", () => list.showMore())}</p>` : nothing}
  </section>`;
}

/**
 * Renders a form for looking up a single key. It replaces the list for an auditor who may not read the table, if no
 * state proof is available to list the keys.
 * @param {string} table
 */
function lookUp(table) {
  const submit = submitted((field) => location.assign(address("record", { table, key: field("key") })));
  return html`<form class="card" @submit=${submit}>
    <p>
      Without values, this list needs a proved table, and a page from HTTPS or localhost. Instead you can see
      <a href=${address("changes", { table })}>all keys with their changes</a>, or look up one key.
    </p>
    <div class="fields">
      <label class="wide">Key <input name="key" required spellcheck="false" /></label>
      <button class="send">Look up</button>
    </div>
  </form>`;
}

/**
 * Renders a notice if the list shows the table at a past time or block height.
 * @param {string} table
 * @param {Query} query
 */
function pastNotice(table, query) {
  const { at } = query;
  const { heights, micros } = parseAt(unlessPresent(at));
  if (!heights && micros === undefined) {
    return nothing;
  }
  const when = heights ? `after block ${at}, without records that have expired since` : `at ${momentInWords(at)}`;
  const text = html`This is the table as it was ${when}.
    <a href=${address("table", paramsOf(table, { ...query, at: "" }))}>Show the present</a>`;
  return notice("info", text, "clock");
}

/**
 * Returns warnings about the table's recording gaps up to the query's time, or none unless the query names a time. A
 * failure becomes a warning too, so that the list is still shown.
 * @type {(page: Page, table: string, query: Query) => Promise<string[]>}
 */
async function pastBreaks(page, table, query) {
  const at = unlessPresent(query.at);
  if (parseAt(at).micros === undefined) {
    return [];
  }
  return breaksOf(page, table, at).catch((error) => [
    `Changes may be missing: the recording gaps cannot be read. ${explained(error)}`,
  ]);
}

/**
 * Returns the query that an evidence file for this search should cover. Returns undefined if there is neither a filter
 * nor a date, because evidence of whole histories proves more. The sort order is omitted, because the server would drop
 * the records that it cannot sort.
 * @type {(table: string, query: Query) => import("./evidence.js").Selection | undefined}
 */
function questionOf(table, query) {
  const [{ where, sum, groupBy }, at] = [searchOf(query), unlessPresent(query.at)];
  const sinceExpired = parseAt(at).micros !== undefined;
  return where || at
    ? { question: "find", table, prefix: query.prefix, at, sinceExpired, where, sum, groupBy }
    : undefined;
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const query = queryOf(page.params);
  const [table, holds] = await Promise.all([tableNamed(page, page.params.get("table") ?? "default"), holdsOf(page)]);
  const { name } = table;
  const readable = page.user.reads(name);
  /** @type {(question?: import("./evidence.js").Selection | null) => unknown} */
  const top = (question) => tableHeading(page, table, holds, "Records", query.prefix, question);
  if (!readable && !(table.proved && isSecureContext)) {
    return () => html`${top()}${lookUp(name)}`;
  }
  const go = (/** @type {Partial<Query>} */ changes) =>
    page.go(address("table", paramsOf(name, { ...query, ...typedIn(), ...changes })));
  /**
   * The error message of a failed search, or empty. The search controls stay on the page, so that the user can correct
   * the query.
   */
  let failure = "";
  const [listing, sample] = await Promise.all([
    Listing.open(page, table, query).catch((error) => {
      failure = explained(error);
      return undefined;
    }),
    readable ? sampleOf(page, name, query.prefix) : [],
  ]);
  const breaks = listing ? await pastBreaks(page, name, query) : [];
  const deleted = listing && query.deleted ? await deletedOf(page, name, query).catch(explained) : undefined;
  const gone = () => (typeof deleted === "object" ? deleted.rows.map((row) => deletedRow(name, row, readable)) : []);
  const known = () => columnsOf([...[...(listing?.rows ?? []), ...gone()].map(({ revision }) => revision), ...sample]);
  const search = searchView(page, query, known().slice(0, COLUMNS_SHOWN), go, {
    form: recordsForm(query, go, readable),
    asked: query.prefix ? [`key begins with “${query.prefix}”`] : [],
    groups: true,
  });

  /** @param {Listing} shown */
  const records = (shown) => {
    const { rows, more } = shown;
    const all = known();
    const offered = all.slice(0, COLUMNS_SHOWN);
    const columns = chosen(offered, query);
    const hint = query.prefix || (hasTextFilter(query) && !query.nocase) ? "The search is case-sensitive." : "";
    const hidden = counted(all.length - COLUMNS_SHOWN, "more field");
    const mark = rows.length > 0 || shown.check?.finding.state !== "partly" ? shown.check?.mark() : nothing;
    const save = async () => saveRecords(name, await shown.all(), query);
    return html`${shown.gaps.view("record")}
      ${shown.totals ? totalsCard(name, query, shown.totals) : nothing}
      ${typeof deleted === "object" ? deletedCard(page, deleted, gone(), columns) : deleted && notice("bad", deleted)}
      <section class="card records ${printClass(columns)}" aria-labelledby="count">
        <div class="title">
          <div class="row"><h2 id="count" aria-live="polite" aria-busy=${shown.serverCount?.busy ?? false}>${lengthOf(shown, "record", shown.count ?? shown.serverCount?.count, shown.serverCount?.more)}</h2>${mark}</div>
          <div class="row controls">
            ${table.policy === "versioned" && !name.startsWith("_") ? checkbox("Show deleted records", "deleted", query.deleted, () => go({ deleted: !query.deleted })) : nothing}
            ${offered.length > 1 ? columnChooser(page, offered, columns, go) : nothing}
            ${rows.length > 0 ? action(page, "Download CSV", save, { sign: "save" }) : nothing}
          </div>
        </div>
        ${
          rows.length > 0
            ? recordsGrid(page, query, shown, columns, go)
            : html`<p class="empty">Nothing was found. ${hint}</p>`
        }
        ${all.length > COLUMNS_SHOWN ? html`<p class="soft">A record’s page and the CSV file have ${hidden}.</p>` : nothing}
        ${more ? html`<p>${action(page, "Show more", () => shown.showMore())}</p>` : nothing}
      </section>`;
  };
  return () => html`${top(!listing ? null : readable ? questionOf(name, query) : undefined)} ${search()}
    ${query.at && listing ? pastNotice(name, query) : nothing}
    ${breaks.map((warning) => notice("warn", stored(warning, 2000)))}
    ${listing ? records(listing) : notice("bad", failure)}`;
}
