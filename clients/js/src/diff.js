// Unverified diffs and activity lists, as the server reports them. `verified-diff.js` derives diffs from proofs
// instead.

import { fieldChanges } from "./differences.js";
import { readEntry } from "./entry.js";
import { formatDecimal, parseDecimal, plus } from "./find/values.js";
import { textOf } from "./moment.js";
import { notesIn, Paging } from "./paging.js";
import { pages, rangeOf, reportGaps } from "./reads.js";
import { KINDS } from "./verifier/question.js";

/**
 * @import { Fields } from "./codec.js"
 * @import { Http } from "./http.js"
 * @import { ActivityEntry, ActivityOptions } from "./types.js"
 * @import { ChangeKind, DiffOptions, DiffTotals, Query, RecordChange } from "./types.js"
 */

/**
 * Fetches the pages of a diff, and yields the items that `read` extracts from each page.
 *
 * @template T
 * @param {Http} http
 * @param {DiffOptions} options
 * @param {(page: Fields) => T[]} read
 * @param {Query} [more] additional query parameters
 * @param {Paging} [paging]
 * @returns {AsyncGenerator<T, void>}
 */
export async function* diffPages(http, options, read, more, paging) {
  const { prefix, from, to } = rangeOf(keysOf(options)).bounds;
  yield* filteredPages(http, "diff", options, read, { prefix, from_key: from, to_key: to, ...more }, paging);
}

/**
 * Fetches the pages of the route "diff" or "activity" with the filters that both accept, and yields the items that
 * `read` extracts from each page.
 *
 * @template T
 * @param {Http} http
 * @param {string} path
 * @param {DiffOptions} options
 * @param {(page: Fields) => T[]} read
 * @param {Query} more the query parameters specific to the route
 * @returns {AsyncGenerator<T, void>}
 */
async function* filteredPages(http, path, options, read, more, paging = new Paging()) {
  const { table, kinds, author, where, changedField, keysOnly, pageSize, signal } = options;
  const query = {
    ...{ table, encoding: "base64", keys_only: keysOnly, limit: pageSize, changed_field: changedField || undefined },
    ...{ from: textOf(options.from), to: textOf(options.to), kind: kinds?.join(), author, where, ...more },
  };
  const cursorName = paging.untrusted ? "untrusted_cursor" : "cursor";
  const fetchPage = (/** @type {string | undefined} */ cursor) =>
    http.json({ path, query: { ...query, [cursorName]: cursor }, signal }, (page) => {
      reportGaps(page, options);
      paging.notes.searched = page.textIfAny("searched") ?? "";
      return { items: read(page), cursor: page.textIfAny("cursor"), ...notesIn(page) };
    });
  for await (const items of pages(fetchPage, paging)) {
    yield* items;
  }
}

/**
 * Yields the audit trail's entries, unverified.
 *
 * @param {Http} http
 * @param {ActivityOptions} options
 * @param {Paging} paging
 * @returns {AsyncGenerator<ActivityEntry, void>}
 */
export function activity(http, options, paging) {
  // Older servers reject these parameters, so omit each one that has its default value.
  const more = {
    reference: options.reference || undefined,
    key_contains: options.keyContains || undefined,
    scope: options.scope === "records" ? undefined : options.scope,
  };
  /** @type {(row: Fields) => ActivityEntry} */
  const read = (row) => ({
    ...readChange(row, row.text("table")),
    ...{ table: row.text("table"), ledgerId: row.text("ledger_id"), sequence: row.count("sequence_number") },
    ...{ timestamp: row.count("timestamp"), author: row.text("author"), authorName: row.textIfAny("author_name") },
    ...{ reason: row.textIfAny("reason"), description: row.textIfAny("description") },
  });
  return filteredPages(http, "activity", options, (page) => page.list("entries").map(read), more, paging);
}

/**
 * Converts a diff's key bounds to the form that a scan takes.
 *
 * @param {DiffOptions} options
 */
export const keysOf = ({ prefix, fromKey, toKey }) => ({ prefix, from: fromKey, to: toKey });

/**
 * Yields the changed records as the server reports them, unverified.
 *
 * @param {Http} http
 * @param {DiffOptions} options
 * @param {Paging} [paging]
 * @returns {AsyncGenerator<RecordChange, void>}
 */
export function plainDiff(http, options, paging) {
  const read = (/** @type {Fields} */ page) => page.list("changes").map((row) => readChange(row, options.table));
  return diffPages(http, options, read, {}, paging);
}

/**
 * Parses one row of a diff or activity response.
 *
 * @param {Fields} row
 * @returns {RecordChange}
 */
export function readChange(row, table = "default") {
  const key = row.bytes("key");
  const [before, after, previous] = ["before", "after", "previous"].map((name) =>
    row.has(name) ? readEntry(row.object(name), { table, key, ledgerId: row.text("ledger_id") }) : undefined,
  );
  const kindOf = (/** @type {Fields} */ fields) =>
    /** @type {ChangeKind} */ (fields.text("kind", new RegExp(`^(${KINDS.join("|")})$`)));
  const events = row.list("events").map((event) => ({
    kind: kindOf(event),
    sequence: event.count("sequence_number"),
    timestamp: event.count("timestamp"),
    author: event.text("author"),
    authorName: event.textIfAny("author_name"),
  }));
  return {
    ...{ key, kind: kindOf(row), before, after, previous, fields: fieldChanges(before?.value, after?.value) },
    ...{ events, eventCount: row.count("event_count"), baseSequence: row.countIfAny("base_sequence") },
  };
}

/**
 * Fetches the counts and sums of a diff, and adds up the subtotals of all pages.
 *
 * @param {Http} http
 * @param {DiffOptions & {sum?: string}} options
 * @param {Paging} paging
 * @returns {Promise<DiffTotals>}
 */
export async function diffTotals(http, options, paging) {
  /** @type {DiffTotals} */
  const all = { added: 0, changed: 0, deleted: 0, expired: 0, erased: 0, sums: [], currencies: [] };
  const decimal = /^-?\d+(\.\d+)?$/;
  const read = (/** @type {Fields} */ page) => {
    const totals = page.object("totals");
    const sums = totals.list("sums").map((sum, i) => ({
      field: sum.text("field"),
      before: addDecimals(sum.text("before", decimal), all.sums[i]?.before),
      after: addDecimals(sum.text("after", decimal), all.sums[i]?.after),
      unreadable: sum.count("unreadable") + (all.sums[i]?.unreadable ?? 0),
    }));
    const currencies = [...new Set([...all.currencies, ...totals.texts("currencies")])].sort();
    return [{ ...Object.fromEntries(KINDS.map((kind) => [kind, all[kind] + totals.count(kind)])), sums, currencies }];
  };
  for await (const soFar of diffPages(http, options, read, { count: true, sum: options.sum }, paging)) {
    Object.assign(all, soFar);
  }
  const { warnings, breaks } = paging.notes;
  return { ...all, ...(warnings.length > 0 && { warnings }), ...(breaks.length > 0 && { breaks }) };
}

/**
 * Adds two decimal strings exactly.
 *
 * @type {(one: string, other?: string) => string}
 */
const addDecimals = (one, other = "0") =>
  formatDecimal([one, other].flatMap((text) => parseDecimal(text) ?? []).reduce(plus));
