// Fetches lists of changes without proofs, exports them as CSV, and sums a field before and after the changes.

import { sumChanges } from "./client/change-sums.js";
import { Fields, toBase64 } from "./client/codec.js";
import { readChange } from "./client/diff.js";
import { flat } from "./client/differences.js";
import { formatTime } from "./client/find/times.js";
import { notesIn } from "./client/paging.js";
import { reportGaps } from "./client/reads.js";
import { parseAuthor } from "./client/verifier/author.js";
import { base64 } from "./client/verifier/bytes.js";
import { csvOf } from "./csv.js";
import { labelOf } from "./fields.js";
import { BYTES_MAX, EXPORTED_MAX } from "./listing.js";
import { html, nothing } from "./lit/lit-html.js";
import { serversWord } from "./marks.js";
import { action, download, notice, stored } from "./parts.js";
import { SEARCH_TIMEOUT } from "./server.js";
import { counted, digits, explained, grouped, textOf } from "./text.js";

/**
 * @typedef {import("./client/index.js").RecordChange
 *     & {table: string, ledger?: string, sequence?: number, reason?: string, description?: string}} Change only a
 *     change from the audit trail has a `sequence`, and only an administrative change has a `description`
 * @typedef {Partial<ReturnType<typeof import("./change-search.js").questionOf>>
 *     & Pick<import("./client/index.js").ActivityOptions, "reference" | "keyContains" | "scope">
 *     & {cursor?: string, keysOnly?: boolean, hideBookkeeping?: boolean, pageSize?: number,
 *     onGaps?: import("./search.js").Gaps["note"]}} Question the query for a list of changes
 * @typedef {import("./page.js").Page} Page
 */

const SIDES = /** @type {const} */ (["before", "after"]);
const FIELDS_MAX = 500;
const EXCEL_CELL_MAX = 32_767;

/**
 * Fetches one page of changes, without proofs. Each `before` and `after` entry gets a `state`, which distinguishes an
 * erased value from one that the server omitted ("withheld").
 * @param {Page} page
 * @param {"diff" | "activity"} route
 * @param {Question} question
 */
export async function fetchChanges(
  { db, signal },
  route,
  { prefix, onGaps, kinds, keysOnly, changedField, keyContains, hideBookkeeping, pageSize = 1000, ...others },
) {
  const asked = { ...others, kind: kinds?.join(), keys_only: keysOnly, limit: pageSize, encoding: "base64" };
  const query = {
    ...asked,
    changed_field: changedField,
    key_contains: keyContains,
    hide_bookkeeping: hideBookkeeping || undefined,
    prefix: prefix && new TextEncoder().encode(prefix),
  };
  const answer = new Fields(await db.request(route, { query, signal, timeout: SEARCH_TIMEOUT }));
  reportGaps(answer, { onGaps });
  const changes = answer.list(route === "diff" ? "changes" : "entries").map((row) => {
    const table = route === "diff" ? String(others.table) : row.text("table");
    const description = table.startsWith("_") ? row.textIfAny("description") : undefined;
    const [sequence, reason] = [row.countIfAny("sequence_number"), row.textIfAny("reason")];
    const change = { ...readChange(row, table), table, sequence, reason, description, ledger: row.text("ledger_id") };
    for (const side of SIDES.filter((one) => row.has(one))) {
      const state = change[side]?.value ? "present" : row.object(side).has("erasure_sequence") ? "erased" : "withheld";
      Object.assign(change[side] ?? {}, { state });
    }
    return change;
  });
  const { warnings, breaks } = notesIn(answer);
  const notes = {
    searched: answer.textIfAny("searched") ?? "",
    warnings: [...warnings, ...breaks],
  };
  return { changes, answer, notes, cursor: answer.textIfAny("cursor") };
}

/**
 * Fetches all pages of a list of changes, and the large values that the server omits from those pages. Throws if the
 * list is too large for a browser.
 * @param {Page} page
 * @param {"diff" | "activity"} route
 * @param {Question} question
 * @param {{changes: Change[], cursor?: string}} [begun] the changes that are already loaded, and the cursor that
 *     follows them
 * @param {(warnings: string[]) => void} [onWarnings] receives the warnings of each page after the first
 */
export async function fetchAllChanges(page, route, question, begun, onWarnings) {
  const all = [];
  let bytes = 0;
  let next = begun ?? (await fetchChanges(page, route, question));
  for (;;) {
    for (const change of next.changes) {
      for (const entry of SIDES.flatMap((side) => change[side] ?? [])) {
        if (entry.state === "withheld" && page.user.reads(change.table)) {
          const query = { sequence: entry.sequence, ledger: change.ledger };
          /** @type {{value?: string}} */
          const { value } = await page.db.request("ledger/receipt", { query, signal: page.signal });
          Object.assign(entry, value && { value: base64(value, "a value"), state: "present" });
        }
        bytes += entry.value?.length ?? 0;
      }
      if (all.push(change) > EXPORTED_MAX || bytes > BYTES_MAX) {
        throw new Error(`more than ${digits(all.length - 1)} changes are too many for a browser: narrow the search`);
      }
    }
    if (!next.cursor) {
      return all;
    }
    const following = await fetchChanges(page, route, { ...question, cursor: next.cursor });
    onWarnings?.(following.notes.warnings);
    next = following;
  }
}

/**
 * Returns the CSV header and rows for a list of changes. The columns are those of `blockdb-cli diff --fields '*'` or,
 * for the audit trail, those of `blockdb-cli log`.
 * @param {Change[]} changes
 */
function linesOf(changes) {
  const ofEntries = changes[0]?.sequence !== undefined;
  const described = changes.some(({ description }) => description);
  const objects = changes.map((change) => SIDES.map((side) => flat(change[side]?.value ?? new Uint8Array())));
  const fields = [...new Set(objects.flat().flatMap((object) => [...(object?.keys() ?? [])]))].sort();
  if (fields.length > FIELDS_MAX) {
    throw new Error(`the records have ${digits(fields.length)} different fields, too many for CSV: narrow the search`);
  }
  const cell = (json = "") => (json.startsWith('"') ? String(JSON.parse(json)) : json);
  const lines = changes.map((change, i) => {
    const [{ timestamp, author, authorName }] = change.events.slice(-1);
    const { principal, onBehalfOf = "", reference = "" } = parseAuthor(author);
    const raw = [change.key, ...SIDES.map((side, j) => (!objects[i][j] && change[side]?.value) || new Uint8Array())];
    const isText = raw.every((bytes) => textOf(bytes) !== undefined);
    const [key, ...wholes] = raw.map((bytes) => (isText ? String(textOf(bytes)) : toBase64(bytes)));
    const place = [change.table, change.ledger, change.sequence, change.before?.sequence, change.reason];
    // An erasure in the audit trail may concern an old value of a record that still exists, so do not report the record
    // as absent.
    const absent = ofEntries && change.kind === "erased" ? "" : "absent";
    return [
      ...(ofEntries ? place.map((one) => String(one ?? "")) : []),
      ...(described ? [change.description ?? ""] : []),
      ...[key, change.kind, formatTime(BigInt(timestamp)), authorName ?? principal, onBehalfOf],
      ...[reference, String(change.eventCount), ...SIDES.map((side) => change[side]?.state ?? absent)],
      ...fields.flatMap((field) => objects[i].map((object) => cell(object?.get(field)))),
      ...[...wholes, isText ? "text" : "base64"],
    ];
  });
  const leading = ofEntries
    ? `table ledger_id sequence_number before_sequence reason ${described ? "description " : ""}`
    : "";
  const first = `${leading}key kind time author end_user reference event_count before_state after_state`.split(" ");
  return [
    [...first, ...fields.flatMap((field) => SIDES.map((side) => `${side}(${field})`)), ...SIDES, "encoding"],
    ...lines,
  ];
}

/**
 * Renders the button that downloads a list of changes as CSV.
 * @param {Page} page
 * @param {() => Promise<Change[]>} all
 * @param {string} name the file name, without its extension
 */
export function csvButton(page, all, name, label = "Download CSV") {
  const save = async () => {
    const lines = linesOf(await all());
    download(`${name}.csv`, csvOf(lines));
    const long = lines.flat().filter((cell) => cell.length > EXCEL_CELL_MAX).length;
    if (long > 0) {
      const text = `Excel cannot hold ${counted(long, "cell")} of more than ${digits(EXCEL_CELL_MAX)} characters.`;
      page.dialog("The file has long cells", notice("warn", text));
    }
  };
  return action(page, label, save, { sign: "save" });
}

/**
 * Renders the sums of a field before and after the changes, which must all belong to one table.
 * @type {(changes: Change[], field: string) => Promise<unknown>}
 */
async function sumsView(changes, field) {
  const { sums, gaps, currencies } = await sumChanges(changes, `${field}:number`);
  const repeats = new Set(changes.map(({ key }) => toBase64(key))).size < changes.length;
  return html`<h3>${stored(changes[0].table)} <span class="soft">· ${counted(changes.length, "row")}</span></h3>
    <dl class="figures">
      ${["Before", "After", "Difference"].map((name, i) => html`<div><dt>${name}</dt><dd>${grouped(sums[0].figures[i])}</dd></div>`)}
    </dl>
    ${repeats ? html`<p class="soft">A record with several rows counts once for each, before and after.</p>` : nothing}
    ${gaps.map((gap) => notice("warn", `These sums leave out ${counted(gap.missing + gap.unreadable, "value")} without a readable number in this field.`))}
    ${currencies.length > 0 ? notice("warn", html`These sums mix the currencies ${stored(currencies.join(", "))}. Add a filter for one of them.`) : nothing}`;
}

/**
 * Sums the field that the URL's `sum` parameter names, in the background, and returns a function that renders the
 * totals. Each table is summed separately, so that an invoice and its payment, for example, are not counted twice.
 * @param {Page} page
 * @param {() => Promise<Change[]>} all
 * @param {import("./marks.js").Check} [check] the proof status of the whole list. Default: asserted by the server
 * @param {unknown} [remark] says what the sums cover
 */
export function changeTotals(
  page,
  all,
  check = serversWord(page, "The browser has added up rows without their proofs."),
  remark = nothing,
) {
  const field = page.params.get("sum");
  if (!field) {
    return () => nothing;
  }
  /** @type {unknown[] | undefined} */
  let sums;
  const addUp = (/** @type {Change[]} */ changes) =>
    [...new Set(changes.flatMap(({ table, description }) => (description ? [] : table)))].sort().map((name) =>
      sumsView(
        changes.filter(({ table }) => table === name),
        field,
      ),
    );
  all()
    .then((changes) => Promise.all(addUp(changes)))
    .catch((error) => [notice("bad", explained(error))])
    .then((views) => {
      sums = views;
      page.redraw();
    });
  return () => html`<section class="card totals" aria-labelledby="totals" aria-busy=${!sums}>
    <div class="row"><h2 id="totals">Sum of ${stored(labelOf(field))}</h2>${check.mark()}</div>
    ${sums?.length ? sums : html`<p class="soft">${sums ? "There is nothing to add up." : "Adding up the whole list…"}</p>`}
    ${sums?.length ? remark : nothing}
  </section>`;
}
