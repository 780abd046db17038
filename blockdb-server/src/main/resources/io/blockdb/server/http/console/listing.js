// Loads the records that a query asks for, page by page, and starts their checks.

import { startsWith } from "./client/reads.js";
import { Check, Mismatch, serversWord } from "./marks.js";
import { checkList, checkRange, checkRevision, notComplete } from "./proofs.js";
import { split, whereOf } from "./query.js";
import { Reckoning } from "./reckoning.js";
import { naming, revisionOf, revisionOfEntry } from "./revisions.js";
import { digits } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./query.js").Query} Query
 * @typedef {import("./reckoning.js").Gap} Gap
 * @typedef {import("./reckoning.js").Group} Group
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {import("./revisions.js").Table} Table
 * @typedef {{field: string, missing: number | string, unreadable: number | string}} ServedGap
 * @typedef {{entries: import("./revisions.js").Listed[], cursor: string | null, height: number, cut?: string,
 *   gaps?: ServedGap[]}} Answer
 * @typedef {{count: string, values: Record<string, string | boolean | null>}} ServedGroup
 * @typedef {object} Portion some records of a list
 * @property {Revision[]} records
 * @property {boolean} more
 * @property {() => Check} wholeness starts the proof that none is missing among them
 * @property {Gap[]} [gaps]
 * @typedef {(size: number) => AsyncGenerator<Portion>} Source
 * @typedef {{groups: Group[], more: boolean, gaps: Gap[], check: Check}} Totals
 */

const SHOWN_AT_ONCE = 25;
const LOADED_AT_ONCE = 1000;

/** The most that the browser loads to search within a prefix, and to write CSV. */
const RECKONED_MAX = 10_000;
const EXPORTED_MAX = 100_000;
const BYTES_MAX = 128 << 20;

/** A search may read a whole table. */
const SEARCH_TIMEOUT = 120_000;

/** @param {Uint8Array} key */
const keyAfter = (key) => Uint8Array.of(...key, 0);

/**
 * The first key with a prefix, and the first one behind those. No byte of UTF-8 is 255.
 *
 * @param {string} prefix
 * @returns {{from?: Uint8Array, to?: Uint8Array}}
 */
function boundsOf(prefix) {
  const from = new TextEncoder().encode(prefix);
  return prefix ? { from, to: from.map((byte, i) => (i === from.length - 1 ? byte + 1 : byte)) } : {};
}

/** @type {(gaps?: ServedGap[]) => Gap[]} */
const gapsOf = (gaps = []) =>
  gaps.map(({ field, missing, unreadable }) => ({
    field: split(field).field,
    count: Number(missing) + Number(unreadable),
  }));

/**
 * The pages of a scan or a search.
 *
 * @param {Page} page
 * @param {"scan" | "find"} route
 * @param {string} table
 * @param {string} at
 * @param {Record<string, string | number | boolean | Uint8Array | undefined>} asked
 */
async function* answers({ db, signal }, route, table, at, asked) {
  /** @type {string | null} */
  let cursor = null;
  do {
    const position = cursor === null ? { at: at || undefined } : { cursor };
    /** @type {Answer} */
    const answer = await db.request(route, {
      query: { table, encoding: "base64", authors: true, ...asked, ...position },
      timeout: SEARCH_TIMEOUT,
      signal,
    });
    cursor = answer.cursor;
    yield { answer, records: answer.entries.map((entry) => revisionOf(entry, { table })), more: cursor !== null };
  } while (cursor !== null);
}

/**
 * The records with a prefix, in the order of their keys. The ranges of the portions join without a gap.
 *
 * @param {Page} page
 * @param {Table} table
 * @param {Pick<Query, "prefix" | "at" | "descending">} query
 * @returns {Source}
 */
export function scanned(page, table, { prefix, at, descending }) {
  return async function* (limit) {
    let rest = boundsOf(prefix);
    const asked = { prefix: rest.from, reverse: descending, limit };
    for await (const { answer, records, more } of answers(page, "scan", table.name, at, asked)) {
      const last = more ? records.at(-1)?.key : undefined;
      const edge = last && (descending ? last.slice() : keyAfter(last));
      const range = { ...rest, ...(edge && (descending ? { from: edge } : { to: edge })) };
      rest = { ...rest, ...(edge && (descending ? { to: edge } : { from: edge })) };
      const state = { at: answer.cut ?? answer.height, past: at !== "" };
      const wholeness = () =>
        records.every(({ key }) => startsWith(key, asked.prefix))
          ? checkRange(page, table, descending ? records.toReversed() : records, { ...range, ...state })
          : new Check(page, () => Promise.reject(new Mismatch("the server shows a record that was not asked for")));
      yield { records, more, wholeness };
    }
  };
}

/**
 * What the server finds in the whole table.
 *
 * @param {Page} page
 * @param {Table} table
 * @param {Query} query
 * @returns {Source}
 */
function found(page, table, { filters, sort, descending, at }) {
  const advice = table.proved ? " For that proof, also give the beginning of the keys." : "";
  const wholeness = () =>
    notComplete(page, "Whether the server has found all records, and in the right order." + advice);
  const asked = { where: whereOf(filters), order: sort ? sort + (descending ? ":desc" : "") : undefined };
  return async function* (limit) {
    for await (const { answer, records, more } of answers(page, "find", table.name, at, { ...asked, limit })) {
      yield { records, more, wholeness, gaps: gapsOf(answer.gaps) };
    }
  };
}

/**
 * The keys of a proved table, for an auditor who may not read it. They come from the proof itself.
 *
 * @param {Page} page
 * @param {Table} table
 * @param {Query} query
 * @returns {Source}
 */
function provedKeys(page, table, { prefix, at }) {
  const { db, signal } = page;
  return async function* (size) {
    /** @type {import("./revisions.js").Tables | undefined} */
    const then = at ? await db.request("tables", { query: { at }, signal }) : undefined;
    const state = then && (then.cut ?? then.height);
    const [named, { states }] = await Promise.all([naming(page), page.trust()]);
    const checked = [
      state === undefined ? "No record is missing." : `No record of the state after block ${state} is missing.`,
    ];
    const wholeness = () => new Check(page, async () => ({ state: "proved", label: "Nothing is missing", checked }));
    let records = [];
    for await (const entry of states.scan({ table: table.name, ...boundsOf(prefix), at: state, signal })) {
      if (records.length === size) {
        yield { records, more: true, wholeness };
        records = [];
      }
      records.push(named(revisionOfEntry(entry, false)));
    }
    yield { records, more: false, wholeness };
  };
}

/**
 * @param {Source} source
 * @param {number} most
 * @param {string} advice what to do if there are more
 */
async function everything(source, most, advice) {
  const portions = [];
  let [count, bytes] = [0, 0];
  for await (const portion of source(LOADED_AT_ONCE)) {
    portions.push(portion);
    count += portion.records.length;
    bytes += portion.records.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    if (portion.more && (count >= most || bytes > BYTES_MAX)) {
      throw new Error(`there are more than ${digits(count)} records, which is too much for a browser. ${advice}`);
    }
  }
  return portions;
}

/**
 * Loads all records with the prefix, and searches them here.
 *
 * @param {Page} page
 * @param {Table} table
 * @param {Query} query
 */
async function reckoned(page, table, query) {
  const advice = "Give a longer beginning of the keys, or none: then the server searches the whole table.";
  const portions = await everything(scanned(page, table, { ...query, descending: false }), RECKONED_MAX, advice);
  const reckoning = new Reckoning(
    portions.flatMap(({ records }) => records),
    query,
  );
  const groups = query.sum || query.group ? reckoning.groups(query.group, query.sum) : undefined;
  const whole = checkList(
    page,
    [],
    portions.map(({ wholeness }) => wholeness()),
  );
  const { sorted } = reckoning;
  /** @type {Source} */
  const source = async function* (size) {
    for (let at = 0; at === 0 || at < sorted.length; at += size) {
      const gaps = at === 0 ? reckoning.gaps() : [];
      yield { records: sorted.slice(at, at + size), more: at + size < sorted.length, wholeness: () => whole, gaps };
    }
  };
  const added = () =>
    table.proved
      ? new Check(page, async () => {
          const verdict = await whole.done;
          const checked = [...(verdict.checked ?? []), "The browser itself has added up these records."];
          return verdict.state === "proved" ? { ...verdict, label: "Proved", checked } : verdict;
        })
      : serversWord(
          page,
          "The browser has added up the records that the server has sent. This table cannot prove that they are all.",
        );
  /** @type {Totals | undefined} */
  const totals = groups && {
    groups: groups.slice(0, LOADED_AT_ONCE),
    more: groups.length > LOADED_AT_ONCE,
    gaps: [],
    check: added(),
  };
  return { source, totals, count: sorted.length };
}

/**
 * @param {Page} page
 * @param {Table} table
 * @param {Query} query
 * @returns {Promise<Totals>}
 */
async function servedTotals(page, table, { filters, sum, group, at }) {
  const summed = sum ? sum + ":number" : undefined;
  const asked = { where: whereOf(filters), sum: summed, group_by: group || undefined, at: at || undefined };
  /** @type {{groups: ServedGroup[], cursor: string | null, gaps: ServedGap[]}} */
  const answer = await page.db.request("find", {
    query: { table: table.name, limit: LOADED_AT_ONCE, ...asked },
    number: String,
    timeout: SEARCH_TIMEOUT,
    signal: page.signal,
  });
  const groups = answer.groups.map(({ count, values }) => {
    const text = (/** @type {string} */ name) =>
      Object.hasOwn(values, name) ? (values[name]?.toString() ?? null) : null;
    return { name: text(group), count: Number(count), sum: text(`sum(${summed})`) };
  });
  const advice = table.proved ? " Give the beginning of the keys, and this browser adds up proved records itself." : "";
  const check = serversWord(page, "No proof covers what the server has added up." + advice);
  return { groups, more: answer.cursor !== null, gaps: gapsOf(answer.gaps), check };
}

/** The records on the screen. */
export class Listing {
  /** @type {{record: Revision, check: Check}[]} */
  rows = [];
  more = false;
  /** @type {Check | undefined} */
  check;
  /** @type {Map<string, number>} For some fields, at least how many records have no usable value. */
  gaps = new Map();
  /** @type {Set<Check>} */
  #wholeness = new Set();
  #page;
  #source;
  #portions;

  /**
   * @param {Page} page
   * @param {{source: Source, totals?: Totals, count?: number}} opened `count` is that of all records, if it is known
   */
  constructor(page, { source, totals, count }) {
    this.#page = page;
    this.#source = source;
    this.#portions = source(SHOWN_AT_ONCE);
    this.totals = totals;
    this.count = count;
    this.#note(totals?.gaps);
  }

  /**
   * @param {Page} page
   * @param {Table} table
   * @param {Query} query
   */
  static async open(page, table, query) {
    const searches = query.filters.length > 0 || query.sort !== "";
    const sums = query.sum !== "" || query.group !== "";
    let listing;
    if (!page.user.reads(table.name)) {
      listing = new Listing(page, { source: provedKeys(page, table, query) });
    } else if (query.prefix && (searches || sums)) {
      listing = new Listing(page, await reckoned(page, table, query));
    } else {
      const totals = sums ? await servedTotals(page, table, query) : undefined;
      listing = new Listing(page, { source: (searches ? found : scanned)(page, table, query), totals });
    }
    await listing.showMore();
    return listing;
  }

  /** @param {Gap[]} [gaps] */
  #note(gaps = []) {
    for (const { field, count } of gaps) {
      this.gaps.set(field, Math.max(count, this.gaps.get(field) ?? 0));
    }
  }

  async showMore() {
    const next = await this.#portions.next();
    if (next.done) {
      throw new Error("the list has broken off: load the page again");
    }
    const { records, more, wholeness, gaps } = next.value;
    this.#wholeness.add(wholeness());
    this.rows.push(...records.map((record) => ({ record, check: checkRevision(this.#page, record) })));
    this.more = more;
    this.#note(gaps);
    this.check = checkList(
      this.#page,
      this.rows.map(({ check }) => check),
      [...this.#wholeness],
    );
  }

  /** All records of the list, also those that are not on the screen. */
  async all() {
    const portions = await everything(this.#source, EXPORTED_MAX, "Narrow the search, or use blockdb-cli export.");
    return portions.flatMap(({ records }) => records);
  }
}
