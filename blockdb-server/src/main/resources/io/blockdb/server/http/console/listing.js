// Loads the records that match a query, page by page, together with their proof status and totals.

import { compare, toBase64 } from "./client/codec.js";
import { search, Verdict } from "./client/index.js";
import { parseAt } from "./client/moment.js";
import { Check, serversWord } from "./marks.js";
import { checkedOf, checkList, completenessOf, Pager, unproved, withProofs } from "./proofs.js";
import { searchOf } from "./query.js";
import { naming, revisionOfEntry } from "./revisions.js";
import { Gaps } from "./search.js";
import { counted, digits } from "./text.js";
import { unlessPresent } from "./zone.js";

/**
 * @typedef {import("./client/index.js").Entry} Entry
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./proofs.js").Source} Source
 * @typedef {import("./query.js").Query} Query
 * @typedef {import("./revisions.js").Table} Table
 * @typedef {import("./proofs.js").Checked & {revised?: boolean}} Row
 * @typedef {{name: string | null, count: number, sum: string | null}} Group
 * @typedef {{groups: Group[], more: boolean, mixed?: Record<string, string[]>, check: Check}} Totals
 */

const SHOWN_AT_ONCE = 25;
const LOADED_AT_ONCE = 1000;

/**
 * The maximum number of records that the browser loads to search a key prefix itself. `EXPORTED_MAX` is the limit for a
 * CSV export, and `BYTES_MAX` limits the size of both.
 */
const SEARCHED_MAX = 10_000;
export const EXPORTED_MAX = 100_000;
export const BYTES_MAX = 128 << 20;

/** The most receipts that the browser fetches to search a table that is not proved. */
const RECEIPTS_MAX = 1000;

/** The maximum number of requests for counting a list's records. The server counts a large table in several pages. */
const COUNT_PAGES_MAX = 20;

/** The length in bytes up to which a state proof accepts any key, whatever its bytes, as the bound of a range. */
const BOUND_BYTES_MAX = 100;

/**
 * Returns the range of the keys with a prefix, from `from` (inclusive) to `to` (exclusive). Incrementing the last byte
 * cannot overflow, because UTF-8 never contains the byte 255.
 * @param {string} prefix
 * @returns {{from?: Uint8Array, to?: Uint8Array}}
 */
function boundsOf(prefix) {
  const from = new TextEncoder().encode(prefix);
  return prefix ? { from, to: from.map((byte, i) => (i === from.length - 1 ? byte + 1 : byte)) } : {};
}

/**
 * Collects entries into an array. Throws if there are more than `most`, or if they exceed `BYTES_MAX`.
 * @param {AsyncIterable<Entry> | Iterable<Entry>} entries
 * @param {number} most
 * @param {string} advice a sentence for the error message, which tells the user what to do
 */
async function everything(entries, most, advice) {
  const all = [];
  let bytes = 0;
  for await (const entry of entries) {
    if (all.length === most || bytes > BYTES_MAX) {
      throw new Error(`there are more than ${digits(all.length)} records, which is too much for a browser. ${advice}`);
    }
    all.push(entry);
    bytes += entry.key.length + (entry.value?.length ?? 0);
  }
  return all;
}

/**
 * Converts the client's aggregation result to the totals that the page shows.
 * @param {import("./client/index.js").Group[]} groups grouped by at most one field, with at most one sum
 * @returns {Omit<Totals, "check">}
 */
function totalsOf(groups) {
  const shown = groups.slice(0, LOADED_AT_ONCE).map(({ count, values }) => {
    const [sum, name] = [true, false].map((isSum) => {
      const [, value] = Object.entries(values).find(([column]) => column.startsWith("sum(") === isSum) ?? [];
      return value?.toString() ?? null;
    });
    return { name, count, sum };
  });
  return {
    groups: shown,
    more: groups.length > shown.length,
    mixed: groups.find((group) => group.mixedCurrencies)?.mixedCurrencies,
  };
}

/** The incrementally loaded list of records that the Records page shows. */
export class Listing {
  /** @type {Row[]} */
  rows = [];
  more = false;
  /** @type {Check | undefined} */
  check;
  /** @type {Totals | undefined} */
  totals;
  /**
   * The total number of matching records, if the browser has loaded them all.
   * @type {number | undefined}
   */
  count;
  /**
   * The server's count of matching records so far. It is used if `count` is unknown.
   * @type {{count: number, more: boolean, busy: boolean} | undefined}
   */
  serverCount;
  gaps = new Gaps();
  #page;
  #source;
  #table;
  #query;
  #search;
  #verdict = new Verdict();
  /** @type {Pager} */
  #pager = new Pager([].values());

  /**
   * @param {Page} page
   * @param {Source} source
   * @param {Table} table
   * @param {Query} query
   */
  constructor(page, source, table, query) {
    this.#page = page;
    this.#source = source;
    this.#table = table;
    this.#query = query;
    this.#search = searchOf(query);
  }

  /**
   * @param {Page} page
   * @param {Table} table
   * @param {Query} query
   */
  static async open(page, table, query) {
    if (!page.user.reads(table.name) && (query.descending || Object.values(searchOf(query)).some(Boolean))) {
      throw new Error(
        "a filter, an order or a sum cannot be applied, because your role does not include values: remove it",
      );
    }
    return withProofs(page, async (source) => {
      const listing = new Listing(page, source, table, query);
      listing.#pager = new Pager(await listing.#entries(SHOWN_AT_ONCE + 1));
      await Promise.all([listing.showMore(page.lengths.get("records")), listing.#addUpOnServer()]);
      if (listing.more && listing.count === undefined && page.user.reads(table.name)) {
        listing.#countOnServer();
      }
      return listing;
    });
  }

  async showMore(count = SHOWN_AT_ONCE) {
    const page = this.#page;
    const rowOf = async (/** @type {Entry} */ entry) => ({
      ...(await checkedOf(page, this.#source, entry)),
      revised: await this.#isRevised(entry),
    });
    this.rows.push(...(await this.#pager.take(count, rowOf)));
    this.more = this.#pager.more;
    page.lengths.set("records", Math.max(this.rows.length, SHOWN_AT_ONCE));
    const whole = this.#completeness();
    if (this.more && this.count === undefined) {
      whole.label += whole.state === "proved" ? " so far" : "";
      whole.open?.push("How many records follow. The server reports their number without proof.");
    }
    this.check = checkList(
      page,
      this.rows.map(({ check }) => check),
      whole,
    );
  }

  /**
   * Returns whether the record has an earlier revision. The result is verified as strictly as the list itself, so that
   * a server cannot hide a correction.
   * @param {Entry} entry
   */
  async #isRevised({ table, key, sequence, ledgerId }) {
    if (this.#table.policy !== "versioned" && !this.#states()) {
      return false;
    }
    const db = this.#states() ?? this.#source.db;
    const { value: first } = await db.history(key, { table, ledgerId, pageSize: 1, signal: this.#page.signal }).next();
    return (first?.sequence ?? sequence) < sequence;
  }

  /**
   * Has the server count the matching records, in the background. A failure only leaves the count incomplete, because
   * the list is useful without it.
   */
  async #countOnServer() {
    const { table, at, sinceExpired, signal } = this.#asked(0);
    const { where } = this.#search;
    const asked = { table, where, prefix: this.#query.prefix || undefined, count: true };
    const total = { count: 0, more: true, busy: true };
    this.serverCount = total;
    /** @type {{count: number, cursor: string | null} | undefined} */
    let part;
    for (let i = 0; i === 0 || (part?.cursor && i < COUNT_PAGES_MAX); i++) {
      const query = { ...asked, ...(part?.cursor ? { cursor: part.cursor } : { at, since_expired: sinceExpired }) };
      /** @type {Promise<typeof part>} */
      const answer = this.#source.db.request(where ? "find" : "scan", { query, signal });
      part = await answer.catch(() => undefined);
      total.count += part?.count ?? 0;
    }
    Object.assign(total, { more: part?.cursor !== null, busy: false });
    this.#page.redraw();
  }

  /**
   * Fetches all records that match the query, including those not yet shown. They are unverified if the user may read
   * the table.
   */
  async all() {
    const plain = new Listing(this.#page, unproved(""), this.#table, this.#query);
    const advice = "Narrow the search, or use blockdb-cli export.";
    const readable = this.#page.user.reads(this.#table.name);
    const entries = await (readable ? plain : this).#entries(LOADED_AT_ONCE);
    const named = await naming(this.#page);
    return (await everything(entries, EXPORTED_MAX, advice)).map((entry) => named(revisionOfEntry(entry, readable)));
  }

  #completeness() {
    const advice = !this.#table.proved
      ? "An administrator can enable completeness proofs for this table."
      : this.#query.prefix
        ? ""
        : "For a completeness proof, also enter a key prefix.";
    const checked =
      this.count === undefined
        ? ["Within the listed range, no record is missing, and each has its newest value."]
        : [
            "No record with this key prefix is missing, and each has its newest value.",
            "The browser itself has applied the filters and the order.",
          ];
    return completenessOf(this.#source, this.#verdict, { checked, advice });
  }

  /**
   * Returns the options that all reads of this list pass to the client.
   * @param {number} pageSize
   */
  #asked(pageSize) {
    const [table, at, { signal }] = [this.#table.name, unlessPresent(this.#query.at), this.#page];
    const checked = this.#source.problem === undefined ? { verdict: this.#verdict } : { authors: true };
    const sinceExpired = parseAt(at).micros !== undefined || undefined;
    return { table, at, sinceExpired, pageSize, signal, ...checked };
  }

  /**
   * Returns the client that reads with state proofs, or undefined if no completeness proof is available for this list.
   */
  #states() {
    const fits = new TextEncoder().encode(this.#query.prefix).length <= 2 * BOUND_BYTES_MAX;
    return this.#table.proved && fits ? this.#source.states : undefined;
  }

  /**
   * Returns an iterator over the matching records, in display order.
   * @param {number} pageSize
   */
  async #entries(pageSize) {
    const { prefix, descending } = this.#query;
    const { where, order, groupBy, sum } = this.#search;
    if (prefix && (where || order || groupBy || sum)) {
      return (await this.#searchHere()).values();
    }
    if (where || order) {
      return this.#searchOnServer(pageSize);
    }
    const states = this.#states();
    return states && descending
      ? this.#provedBackwards(states, pageSize)
      : (states ?? this.#source.db).scan({ ...this.#asked(pageSize), ...boundsOf(prefix), reverse: descending });
  }

  /**
   * Yields the records in descending key order, with a completeness proof. State proofs only scan forwards, so an
   * unverified reverse scan suggests where each chunk starts. Each chunk is then proved forwards, up to the start of
   * the previous chunk, so that no gap remains.
   * @param {import("./client/index.js").BlockDb} states
   * @param {number} pageSize
   */
  async *#provedBackwards(states, pageSize) {
    let { table, at, sinceExpired, signal } = this.#asked(pageSize);
    const { from, to: end } = boundsOf(this.#query.prefix);
    for (let to = end, more = true; more;) {
      const hints = new Pager(
        this.#page.db.scan({ table, at, sinceExpired, from, to, reverse: true, pageSize: pageSize + 1, signal }),
      );
      const edge = (await hints.take(pageSize, async ({ key }) => key.slice(0, BOUND_BYTES_MAX))).at(-1);
      more = hints.more && !!edge && (!from || compare(from, edge) < 0) && (!to || compare(edge, to) < 0);
      const portion = states.scan({ ...this.#asked(LOADED_AT_ONCE), at, from: more ? edge : from, to });
      const entries = await everything(portion, SEARCHED_MAX, "List them forwards.");
      yield* entries.sort((one, other) => compare(other.key, one.key));
      // Pin all later chunks to the first chunk's snapshot. A past time already identifies a single snapshot.
      [to, at] = [edge, sinceExpired ? at : [...this.#verdict.heights.values()].join(".")];
    }
  }

  /**
   * Yields the results of a search of the whole table on the server. A sorted search omits the records that it cannot
   * sort, so a second query appends those.
   * @param {number} pageSize
   */
  async *#searchOnServer(pageSize) {
    const { db } = this.#source;
    const { where, order } = this.#search;
    const asked = { ...this.#asked(pageSize), onGaps: this.gaps.note };
    const seen = new Set();
    for await (const entry of db.find({ ...asked, where, order })) {
      seen.add(toBase64(entry.key));
      yield entry;
    }
    for await (const entry of !order ? [] : where ? db.find({ ...asked, where }) : db.scan(this.#asked(pageSize))) {
      if (!seen.has(toBase64(entry.key))) {
        yield entry;
      }
    }
  }

  /** Loads all records with the key prefix, and filters, sorts and sums them in the browser. */
  async #searchHere() {
    const { prefix, descending } = this.#query;
    const advice = "Enter a longer key prefix, or remove the prefix to search the whole table on the server.";
    const load = (/** @type {import("./client/index.js").BlockDb} */ db) =>
      everything(db.scan({ ...this.#asked(LOADED_AT_ONCE), ...boundsOf(prefix) }), SEARCHED_MAX, advice);
    if (!this.#states() && this.#source.problem === undefined && (await this.#hasMoreThan(RECEIPTS_MAX))) {
      const most = counted(RECEIPTS_MAX, "record");
      this.#source = unproved(`This table is not proved, so the browser checks a search of at most ${most}.`);
    }
    const { entries, groups, gaps } = await search(await load(this.#states() ?? this.#source.db), this.#search);
    this.gaps.note(gaps);
    this.count = entries.length;
    if (this.#search.sum || this.#search.groupBy) {
      const whole = this.#completeness();
      const checked = [...(whole.checked ?? []), "The browser itself has added up records that it has verified."];
      /** @type {Record<string, string>} */
      const labels = { proved: "Proved", shards: "Proved in each shard" };
      const label = labels[whole.state] ?? (whole.checked ? whole.label : "Records may be missing");
      const check = new Check(this.#page, async () => (whole.problem ? whole : { ...whole, label, checked }));
      this.totals = { ...totalsOf(groups), check };
    }
    return descending && !this.#search.order ? entries.toReversed() : entries;
  }

  /**
   * Returns whether the server reports more than `count` records with the key prefix.
   * @param {number} count must not exceed the server's maximum page size
   */
  async #hasMoreThan(count) {
    const { table, at, sinceExpired, signal } = this.#asked(count);
    const query = { table, at, since_expired: sinceExpired, prefix: this.#query.prefix, limit: count, keys_only: true };
    return (
      /** @type {{cursor: string | null}} */ (await this.#page.db.request("scan", { query, signal })).cursor !== null
    );
  }

  /** Has the server compute the totals, without proof, if the query requests totals and has no key prefix. */
  async #addUpOnServer() {
    const { where, groupBy, sum } = this.#search;
    if (this.#query.prefix || !(groupBy || sum)) {
      return;
    }
    const { table, at, sinceExpired, pageSize, signal } = this.#asked(LOADED_AT_ONCE);
    const asked = {
      table,
      at,
      sinceExpired,
      pageSize,
      signal,
      where,
      groupBy,
      sum,
      verify: false,
      onGaps: this.gaps.note,
    };
    const groups = [];
    for await (const group of this.#source.db.groups(asked)) {
      if (groups.push(group) > LOADED_AT_ONCE) {
        break;
      }
    }
    const advice = this.#table.proved
      ? " Enter a key prefix to have this browser compute the totals from verified records."
      : "";
    const check = serversWord(this.#page, "The server computed these totals without proof." + advice);
    this.totals = { ...totalsOf(groups), check };
  }
}
