import { compare, Fields, toBase64, toBytes, toKey } from "./codec.js";
import { Entry, readEntry, readFound } from "./entry.js";
import { MalformedAnswerError, missingValue, RefusedError, UnprovedError } from "./errors.js";
import { Matcher, Row } from "./find/matcher.js";
import { keyRoute } from "./http.js";
import { expiryTime, parseAt, proveMoment, textOf } from "./moment.js";
import { PageReceipts } from "./page-receipts.js";
import { notesIn, Paging } from "./paging.js";
import { Prover } from "./receipts.js";
import { asksToVerify } from "./verdict.js";
import { equal } from "./verifier/bytes.js";
import { isPresent } from "./verifier/state.js";
import { beginCheckedState, isShown, notedAbsence } from "./warnings.js";

/**
 * @import { Http } from "./http.js"
 * @import { Moment } from "./moment.js"
 * @import { Trust } from "./trust.js"
 * @import { At, Bytes, Call, FindOptions, GetOptions, Group, GroupOptions, HistoryOptions } from "./types.js"
 * @import { Page, Query, Range, ReadOptions, ScanOptions } from "./types.js"
 */

/**
 * Tests whether an entry of a list matches the query, and is in order after the previous entry.
 *
 * @typedef {(entry: Entry, previous?: Entry) => boolean | Promise<boolean>} Fits
 */

/** The number of a list's receipts that are fetched concurrently. */
const PROOFS_AT_ONCE = 8;

/**
 * Quotes a string as a literal for a `find` condition. Always use this function for user input, to prevent injection.
 *
 * @param {string} text
 * @returns {string}
 */
export function quote(text) {
  if (typeof text !== "string") {
    throw new TypeError(`quote takes a string, but got the type ${typeof text}: write a number without quote`);
  }
  return `'${text.replaceAll("'", "''")}'`;
}

/**
 * @param {Uint8Array} key
 * @param {Uint8Array} [prefix]
 * @returns {boolean}
 */
export function startsWith(key, prefix) {
  return !prefix || equal(key.subarray(0, prefix.length), prefix);
}

/**
 * Returns a scan's bounds as bytes, and the predicate `fits`. It tests that an entry is within the bounds, and strictly
 * follows the previous entry in scan order.
 *
 * @param {Range} range
 * @param {boolean} [reverse]
 */
export function rangeOf(range, reverse = false) {
  /** @param {keyof Range} name */
  const bound = (name) => (range[name] === undefined ? undefined : toBytes(range[name], name));
  const [prefix, from, to] = [bound("prefix"), bound("from"), bound("to")];
  /** @type {(entry: {key: Uint8Array}, previous?: {key: Uint8Array}) => boolean} */
  const fits = ({ key }, previous) =>
    startsWith(key, prefix) &&
    (!from || compare(key, from) >= 0) &&
    (!to || compare(key, to) < 0) &&
    (!previous || compare(key, previous.key) * (reverse ? -1 : 1) > 0);
  return { bounds: { prefix, from, to }, fits };
}

/**
 * Parses one page of entries.
 *
 * @param {Fields} page
 * @param {string} name the response field that has the entries
 * @param {Parameters<typeof readEntry>[1]} known the properties that all entries of the page share
 * @returns {Page<Entry> & ReturnType<typeof notesIn>}
 */
export function readPage(page, name, known) {
  if (known.key && page.has("key") && !equal(page.bytes("key"), known.key)) {
    throw new TypeError("it is about another key than the one that was asked for");
  }
  const ledgerId = page.has("cut") ? undefined : page.textIfAny("ledger_id");
  return {
    items: page.list(name).map((item) => readEntry(item, { ledgerId, ...known })),
    cursor: page.textIfAny("cursor"),
    ...notesIn(page),
  };
}

/**
 * Follows the cursors of a paginated read, and yields the items of each page. Records the pages' warnings in `paging`.
 *
 * @template T
 * @param {(cursor?: string) => Promise<Page<T> & Partial<ReturnType<typeof notesIn>> | undefined>} fetchPage
 * @returns {AsyncGenerator<T[]>}
 */
export async function* pages(fetchPage, paging = new Paging()) {
  let cursor = paging.start;
  do {
    const page = await fetchPage(cursor);
    if (cursor !== undefined && cursor === page?.cursor) {
      throw new MalformedAnswerError("the listing makes no progress: the server returned the same cursor again");
    }
    paging.noteAnswer(page ?? {});
    yield page?.items ?? [];
    cursor = page?.cursor;
  } while (cursor !== undefined && !paging.onePage);
  paging.following = cursor; // Set last, so that a caller that stops within a page gets no cursor.
}

/**
 * Yields the entries of all pages. If `prove` is given, each entry is verified with it, and must then satisfy `fits`.
 *
 * @param {(cursor?: string) => Promise<Page<Entry> | undefined>} fetchPage
 * @param {((entry: Entry) => Promise<Entry>) | undefined} prove
 * @param {Fits} fits
 * @param {Paging} [paging]
 * @returns {AsyncGenerator<Entry, void>}
 */
export async function* listing(fetchPage, prove, fits, paging) {
  /** @type {Entry | undefined} */
  let previous;
  for await (const items of pages(fetchPage, paging)) {
    if (!prove) {
      yield* items;
      continue;
    }
    for (let at = 0; at < items.length; at += PROOFS_AT_ONCE) {
      for (const entry of await Promise.all(items.slice(at, at + PROOFS_AT_ONCE).map(prove))) {
        if (!(await fits(entry, previous))) {
          throw new UnprovedError(
            `entry ${entry.sequence} was not asked for, or is out of order`,
            entry.proof?.receipt,
          );
        }
        previous = entry;
        yield entry;
      }
    }
  }
}

/**
 * Converts a key's latest verified entry to the result of a get: undefined for a delete or an expired value. Throws if
 * the value is erased or withheld.
 *
 * @param {Entry | undefined} entry
 * @param {number} [time] for the expiry check, in microseconds since the Unix epoch. Default: now, by the client's
 *     clock
 */
export function presentOf(entry, time) {
  if (!entry || !isPresent(entry, time)) {
    return undefined;
  }
  if (entry.value === null) {
    throw missingValue(entry);
  }
  return entry;
}

/**
 * Returns a stateful predicate that checks the results of a `find`: each entry must meet the condition, be in the
 * requested order, and occur only once.
 *
 * @param {FindOptions} options
 * @returns {Fits}
 */
function searched(options) {
  /**
   * Created lazily, so that an invalid condition fails with the server's error, as it does in an unverified read.
   *
   * @type {Matcher | undefined}
   */
  let matcher;
  let last = "";
  const seen = new Set();
  return ({ key, value }) => {
    matcher ??= new Matcher(options);
    const isNew = seen.size < seen.add(toBase64(key)).size;
    if (!value) {
      return isNew;
    }
    const [row, before] = [new Row(value), last];
    last = matcher.placeOf(row);
    return isNew && matcher.matches(row) && before <= last;
  };
}

/** Implements reads outside transactions, either unverified or verified by receipts. */
export class Reads {
  #http;
  #trust;
  #receiptsSuffice;

  /**
   * @param {Http} http
   * @param {Trust | undefined} trust undefined if the client has no public keys
   * @param {boolean} receiptsSuffice false if the client has the option `proved`, which demands state proofs
   */
  constructor(http, trust, receiptsSuffice) {
    this.#receiptsSuffice = receiptsSuffice;
    this.#http = http;
    this.#trust = trust;
  }

  /**
   * Returns the client's trust state. Throws a `TypeError` if the client has no public keys.
   *
   * @returns {Trust}
   */
  trust() {
    if (!this.#trust) {
      throw new TypeError("nothing can be verified without the ledger's public keys: give the client the option keys");
    }
    return this.#trust;
  }

  /**
   * Returns whether a call must be verified: as its options specify, or by default if the client has public keys.
   *
   * @param {ReadOptions} options
   */
  verifies(options) {
    return asksToVerify(options) ?? this.#trust !== undefined;
  }

  /**
   * Creates the `Prover` for a call, or returns undefined if the call is unverified. Throws a `TypeError` if the client
   * demands state proofs, for which receipts are no substitute.
   *
   * @param {ReadOptions} options
   * @returns {Prover | undefined}
   */
  prover(options) {
    const verify = this.verifies(options);
    if (verify && !this.#receiptsSuffice) {
      throw new TypeError(
        "no proof of state covers find, watch or a read in a transaction: pass verify: false to take the server's word",
      );
    }
    return verify ? new Prover(this.trust(), options) : undefined;
  }

  /**
   * @param {Bytes} given
   * @param {GetOptions} options
   * @param {Paging} paging
   * @returns {Promise<Entry | undefined>}
   */
  async get(given, options, paging) {
    const { table = "default", at, signal } = options;
    const key = toKey(given);
    const prover = this.prover(options);
    if (!prover) {
      const found = await this.#claimed(table, key, options, paging);
      await this.#trust?.checkRelated(found?.ledgerId, signal);
      return found;
    }
    const asked = parseAt(at);
    const ledger = await prover.ledgerOf({ table, key });
    const moment = await proveMoment(prover, table, asked, [ledger]);
    await beginCheckedState(paging, this.#http, options, key);
    const entry = await (moment.at
      ? this.#getAt(prover, table, key, moment, options, paging)
      : prover.entry({ table, key }));
    await prover.checkSilent([ledger]);
    prover.verdict.unproved.add(entry ? "newest" : "absent");
    const time = expiryTime(options);
    return entry && isShown(entry, time, options, paging) ? presentOf(entry, time) : undefined;
  }

  /**
   * Gets a key without verification. Returns undefined if the server reports the key as absent.
   *
   * @param {string} table
   * @param {Uint8Array} key
   * @param {GetOptions} options
   * @param {Paging} paging
   */
  #claimed(table, key, { at, sinceExpired, signal }, paging) {
    return this.#http
      .json({ ...keyRoute("get", table, key, { at: textOf(at), since_expired: sinceExpired }), signal }, (fields) => {
        paging.noteAnswer(notesIn(fields));
        return readFound(fields, { table, key });
      })
      .catch(notedAbsence(paging));
  }

  /**
   * Gets a key in a past snapshot, verifies the entry by its receipt, and checks that the entry belongs to the
   * snapshot.
   *
   * @param {Prover} prover
   * @param {string} table
   * @param {Uint8Array} key
   * @param {Moment} moment
   * @param {GetOptions} options
   * @param {Paging} paging
   */
  async #getAt(prover, table, key, moment, options, paging) {
    const asked = { ...options, at: datedAt(moment, options) };
    const claimed = await this.#claimed(table, key, asked, paging).catch(async (error) => {
      if (!(error instanceof RefusedError && error.code === "Erased")) {
        throw error;
      }
      // The error "Erased" proves nothing. Find the entry with a scan, so that its receipt can be checked.
      const ledger = moment.heights.size === 1 ? [...moment.heights.keys()][0] : undefined;
      const call = pageCall("scan", { prefix: key, ledger }, { ...asked, pageSize: 1 });
      const [first] = (await this.#http.json(call, (page) => readPage(page, "entries", { table }))).items;
      if (!first || !equal(first.key, key)) {
        throw new UnprovedError("the server says that the value was erased, and names no entry");
      }
      return first;
    });
    const entry = claimed && (await prover.confirm(new Entry({ ...claimed, ledgerId: undefined })));
    if (entry && !(await moment.includes(entry))) {
      throw new UnprovedError(
        `entry ${entry.sequence} is not a value of the state that was asked for`,
        entry.proof?.receipt,
      );
    }
    return entry;
  }

  /**
   * @param {ScanOptions} options
   * @param {Paging} paging
   * @returns {AsyncGenerator<Entry, void>}
   */
  scan(options, paging) {
    const { bounds, fits } = rangeOf(options, options.reverse);
    return this.#entries(this.prover(options), "scan", { ...bounds, reverse: options.reverse }, options, fits, paging);
  }

  /**
   * @param {FindOptions} options
   * @param {Paging} paging
   * @returns {AsyncGenerator<Entry, void>}
   */
  find(options, paging) {
    const { where, order, scanLimit } = options;
    const query = { where, order, scan_limit: scanLimit };
    return this.#entries(this.prover(options), "find", query, options, searched(options), paging);
  }

  /**
   * Yields the entries of the route "scan" or "find", and verifies each one if `prover` is given.
   *
   * @param {Prover | undefined} prover
   * @param {string} path
   * @param {Query} query
   * @param {FindOptions} options
   * @param {Fits} fits
   * @param {Paging} paging
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *#entries(prover, path, query, options, fits, paging) {
    const { table = "default", signal } = options;
    const receipts = prover && path === "scan" ? new PageReceipts(prover) : undefined;
    /** @param {Fields} page */
    const readEntries = (page) => {
      reportGaps(page, options);
      return readPage(page, "entries", { table });
    };
    /** @type {(at?: At) => (cursor?: string) => Promise<Page<Entry>>} */
    const pagesAt = (at) => async (cursor) => {
      const call = pageCall(path, { ...query, authors: options.authors }, { ...options, at }, cursor, paging);
      const read = await (receipts ? receipts.fetchPage(call, readEntries) : this.#http.json(call, readEntries));
      // A 0.3.0 server accepts the cursor of another scan, and may then return keys outside the range. A retry would
      // not help.
      if (path === "scan" && paging.start && !read.items.every((entry) => fits(entry))) {
        throw new MalformedAnswerError("the page has a key outside the range; the cursor may belong to another scan");
      }
      return read;
    };
    if (!prover) {
      return yield* listing(pagesAt(options.at), undefined, fits, paging);
    }
    const asked = parseAt(options.at);
    const ledgers = await prover.trust.ledgers(signal);
    const moment = await proveMoment(prover, table, asked, ledgers);
    await beginCheckedState(paging, this.#http, options);
    prover.verdict.unproved.add("newest").add("complete");
    /** @type {Fits} */
    const belongs = async (entry, previous) =>
      !entry.deleted && (await moment.includes(entry)) && fits(entry, previous);
    for await (const entry of listing(
      pagesAt(datedAt(moment, options)),
      (claimed) => (receipts ?? prover).confirm(claimed),
      belongs,
      paging,
    )) {
      if (isShown(entry, expiryTime(options), options, paging)) {
        yield entry;
      }
    }
    await prover.checkSilent(ledgers);
  }

  /**
   * @param {Bytes} given
   * @param {HistoryOptions} options
   * @param {Paging} [paging]
   * @returns {AsyncGenerator<Entry, void>}
   */
  history(given, options, paging) {
    const prover = this.prover(options);
    if (!prover && options.at !== undefined) {
      throw new TypeError("only a verified history takes at: give the client the option keys");
    }
    return this.#revisions(prover, toKey(given), options, paging);
  }

  /**
   * Yields a key's history, and verifies each revision if `prover` is given.
   *
   * @param {Prover | undefined} prover
   * @param {Uint8Array} key
   * @param {HistoryOptions} options
   * @param {Paging} [paging]
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *#revisions(prover, key, { table = "default", pageSize: limit, at, reverse, ledgerId, signal }, paging) {
    const named = table.startsWith("_") ? ledgerId : undefined;
    const revisions = listing(
      (cursor) =>
        this.#http
          .json({ ...keyRoute("history", table, key, { limit, cursor, reverse, ledger: named }), signal }, (page) =>
            readPage(page, "revisions", { table, key }),
          )
          .catch(cursor === undefined ? notedAbsence(paging) : undefined),
      prover && ((claimed) => prover.confirm(new Entry({ ...claimed, ledgerId: named }))),
      (entry, previous) => !previous || (entry.sequence - previous.sequence) * (reverse ? -1 : 1) > 0,
      paging,
    );
    if (!prover) {
      return yield* revisions;
    }
    const asked = parseAt(at);
    const ledger = await prover.ledgerOf({ table, key, ledgerId });
    const moment = await proveMoment(prover, table, asked, [ledger]);
    prover.verdict.unproved.add("complete");
    // The history route has no parameter `at`, so skip the revisions that are later than the snapshot.
    for await (const entry of revisions) {
      if (await moment.includes(entry)) {
        yield entry;
      } else if (!reverse) {
        break;
      }
    }
    await prover.checkSilent([ledger]);
  }

  /**
   * @param {GroupOptions} options
   * @param {Paging} paging
   * @returns {AsyncGenerator<Group, void>}
   */
  async *groups(options, paging) {
    const { where, groupBy, sum, min, max, scanLimit } = options;
    if (this.verifies(options)) {
      throw new TypeError("no receipt proves a group or a sum: pass verify: false to take the server's word");
    }
    const query = { where, group_by: groupBy, sum, min, max, scan_limit: scanLimit };
    /**
     * @param {string} text
     * @returns {Page<Group>}
     */
    const read = (text) => {
      const page = Fields.ofSuccess(text, String);
      reportGaps(page, options);
      const items = page.list("groups").map((group) => ({
        count: Number(group.text("count", /^\d+$/)),
        values: /** @type {Group["values"]} */ (new Fields(group.all.values).all),
        ...(group.all.mixed_currencies
          ? { mixedCurrencies: /** @type {Record<string, string[]>} */ (new Fields(group.all.mixed_currencies).all) }
          : {}),
      }));
      return { items, cursor: page.textIfAny("cursor"), ...notesIn(page) };
    };
    for await (const groups of pages(
      (cursor) => this.#http.send(pageCall("find", query, options, cursor), read),
      paging,
    )) {
      yield* groups;
    }
  }
}

/**
 * Passes a page's counts of missing and unreadable field values (`gaps`) to `onGaps`. Notes in the verdict if the
 * condition may have missed records because of such values.
 *
 * @param {Fields} page
 * @param {Pick<FindOptions, "onGaps" | "where" | "verdict">} options
 */
export function reportGaps(page, { onGaps, where, verdict }) {
  if (onGaps && where?.trim() && !page.has("gaps")) {
    throw new TypeError("the server does not say which values it could not compare: upgrade the server");
  }
  if (page.has("gaps") ? page.list("gaps").length > 0 : where?.trim()) {
    verdict?.unproved.add("gaps");
  }
  if (onGaps && page.has("gaps")) {
    const countOf = (/** @type {unknown} */ number) => Number(number) || 0;
    onGaps(
      page.list("gaps").map((gap) => ({
        field: gap.text("field"),
        missing: countOf(gap.all.missing),
        unreadable: countOf(gap.all.unreadable),
      })),
    );
  }
}

/**
 * Formats a proved snapshot as the parameter `at`: its heights, followed with `sinceExpired` by the time for expiry
 * checks. Returns undefined for the present.
 *
 * @param {Moment} moment
 * @param {GetOptions} options
 */
function datedAt({ at }, options) {
  return at && options.sinceExpired ? `${at}@${expiryTime(options)}` : at;
}

/**
 * Builds the request for one page of a list. A cursor includes its snapshot, so `at` is sent only for the first page,
 * or with an untrusted cursor.
 *
 * @param {string} path
 * @param {Query} query
 * @param {FindOptions} options
 * @param {string} [cursor]
 * @param {Paging} [paging]
 * @returns {Call}
 */
function pageCall(path, query, { table, pageSize, at, sinceExpired, signal }, cursor, paging) {
  const position =
    cursor === undefined || paging?.untrusted
      ? { at: textOf(at), since_expired: sinceExpired, untrusted_cursor: cursor }
      : { cursor };
  return { path, query: { ...query, table, encoding: "base64", limit: pageSize, ...position }, signal };
}
