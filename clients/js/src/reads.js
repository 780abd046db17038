import { compare, Fields, toBytes, toKey } from "./codec.js";
import { readEntry, readFound } from "./entry.js";
import { absentIf, UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { confirm, proveEntry } from "./receipts.js";
import { equal } from "./verifier/bytes.js";
import { isPresent } from "./verifier/state.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { Http } from "./http.js"
 * @import { Trust } from "./trust.js"
 * @import { At, Bytes, Call, FindOptions, GetOptions, Group, GroupOptions } from "./types.js"
 * @import { ListOptions, Page, Query, Range, ReadOptions, ScanOptions } from "./types.js"
 */

/**
 * Whether an entry of a list answers the question, given the entry before it.
 *
 * @typedef {(entry: Entry, previous?: Entry) => boolean} Fits
 */

/** How many receipts of a list are fetched at the same time. */
const PROOFS_AT_ONCE = 8;

/** @param {At} [at] */
const moment = (at) => (at instanceof Date ? at.toISOString() : at);

/**
 * A text for a condition of `find`. Put input from users into a condition only with this.
 *
 * @param {string} text
 * @returns {string}
 */
export function quote(text) {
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
 * The bounds of a scan as bytes, and the test that a list keeps to them and to its order.
 *
 * @param {Range} range
 * @param {boolean} [reverse]
 */
export function rangeOf(range, reverse = false) {
  /** @param {keyof Range} name */
  const bound = (name) => (range[name] === undefined ? undefined : toBytes(range[name], name));
  const [prefix, from, to] = [bound("prefix"), bound("from"), bound("to")];
  /** @type {Fits} */
  const fits = ({ key }, previous) =>
    startsWith(key, prefix) &&
    (!from || compare(key, from) >= 0) &&
    (!to || compare(key, to) < 0) &&
    (!previous || compare(key, previous.key) * (reverse ? -1 : 1) > 0);
  return { bounds: { prefix, from, to }, fits };
}

/**
 * @param {Fields} page
 * @param {string} name
 * @param {Parameters<typeof readEntry>[1]} known
 * @returns {Page<Entry>}
 */
export function readPage(page, name, known) {
  const ledgerId = page.has("cut") ? undefined : page.textIfAny("ledger_id");
  return {
    items: page.list(name).map((item) => readEntry(item, { ledgerId, ...known })),
    cursor: page.textIfAny("cursor"),
  };
}

/**
 * @template T
 * @param {(cursor?: string) => Promise<Page<T> | undefined>} fetchPage
 * @returns {AsyncGenerator<T[]>}
 */
async function* pages(fetchPage) {
  /** @type {Page<T> | undefined} */
  let page;
  do {
    page = await fetchPage(page?.cursor);
    yield page?.items ?? [];
  } while (page?.cursor !== undefined);
}

/**
 * The entries of all pages. With `prove`, each one is proved, and must fit the question.
 *
 * @param {(cursor?: string) => Promise<Page<Entry> | undefined>} fetchPage
 * @param {((entry: Entry) => Promise<Entry>) | undefined} prove
 * @param {Fits} fits
 * @returns {AsyncGenerator<Entry, void>}
 */
export async function* listing(fetchPage, prove, fits) {
  /** @type {Entry | undefined} */
  let previous;
  for await (const items of pages(fetchPage)) {
    if (!prove) {
      yield* items;
      continue;
    }
    for (let at = 0; at < items.length; at += PROOFS_AT_ONCE) {
      for (const entry of await Promise.all(items.slice(at, at + PROOFS_AT_ONCE).map(prove))) {
        if (!fits(entry, previous)) {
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

/** The reads outside of transactions. */
export class Reads {
  #http;
  #trust;
  #receiptsSuffice;

  /**
   * @param {Http} http
   * @param {Trust | undefined} trust
   * @param {boolean} receiptsSuffice
   */
  constructor(http, trust, receiptsSuffice) {
    this.#receiptsSuffice = receiptsSuffice;
    this.#http = http;
    this.#trust = trust;
  }

  /** @returns {Trust} */
  trust() {
    if (!this.#trust) {
      throw new TypeError("nothing can be verified without the ledger's public keys: give the client the option keys");
    }
    return this.#trust;
  }

  /**
   * The function that proves the entries of a call; undefined if the call verifies nothing.
   *
   * @param {ReadOptions} options
   * @returns {((entry: Entry) => Promise<Entry>) | undefined}
   */
  prover({ verify = this.#trust !== undefined, signal }) {
    if (verify && !this.#receiptsSuffice) {
      throw new TypeError(
        "no proof of state covers find, watch or a read in a transaction: pass verify: false to take the server's word",
      );
    }
    const trust = verify ? this.trust() : undefined;
    return trust && ((entry) => confirm(trust, entry, signal));
  }

  /**
   * @param {Bytes} given
   * @param {GetOptions} options
   * @returns {Promise<Entry | undefined>}
   */
  async get(given, options) {
    const { table = "default", at, signal } = options;
    const key = toKey(given);
    const prove = this.prover(options);
    if (prove && at === undefined) {
      const entry = await proveEntry(this.trust(), table, key, undefined, signal);
      if (!entry || !isPresent(entry)) {
        return undefined;
      }
      if (entry.value === null) {
        const why = "it was erased, or the caller may not read it";
        throw new UnprovedError(
          `the receipt proves entry ${entry.sequence} but withholds its value: ${why}`,
          entry.proof?.receipt,
        );
      }
      return entry;
    }
    const found = await this.#http
      .json({ ...keyRoute("get", table, key, { at: moment(at) }), signal }, (fields) =>
        readFound(fields, { table, key }),
      )
      .catch(absentIf("NotFound"));
    if (!found || !prove) {
      await this.#trust?.checkRelated(found?.ledgerId, signal);
      return found;
    }
    const entry = await prove(found);
    if (entry.deleted || !isWithin(entry, at)) {
      throw new UnprovedError(
        `entry ${entry.sequence} is not a value of the state that was asked for`,
        entry.proof?.receipt,
      );
    }
    return entry;
  }

  /**
   * @param {ScanOptions} options
   * @returns {AsyncGenerator<Entry, void>}
   */
  scan(options) {
    const { bounds, fits } = rangeOf(options, options.reverse);
    return this.#entries("scan", { ...bounds, reverse: options.reverse }, options, fits);
  }

  /**
   * @param {FindOptions} options
   * @returns {AsyncGenerator<Entry, void>}
   */
  find(options) {
    const { where, order, scanLimit } = options;
    return this.#entries("find", { where, order, scan_limit: scanLimit }, options, () => true);
  }

  /**
   * @param {string} path
   * @param {Query} query
   * @param {FindOptions} options
   * @param {Fits} fits
   * @returns {AsyncGenerator<Entry, void>}
   */
  #entries(path, query, options, fits) {
    const { table = "default", at } = options;
    return listing(
      (cursor) =>
        this.#http.json(pageCall(path, query, options, cursor), (page) => readPage(page, "entries", { table })),
      this.prover(options),
      (entry, previous) => !entry.deleted && isWithin(entry, at) && fits(entry, previous),
    );
  }

  /**
   * @param {Bytes} given
   * @param {ListOptions} options
   * @returns {AsyncGenerator<Entry, void>}
   */
  history(given, options) {
    const { table = "default", pageSize: limit, signal } = options;
    const key = toKey(given);
    return listing(
      (cursor) =>
        this.#http
          .json({ ...keyRoute("history", table, key, { limit, cursor }), signal }, (page) =>
            readPage(page, "revisions", { table, key }),
          )
          .catch(cursor === undefined ? absentIf("NotFound") : undefined),
      this.prover(options),
      (entry, previous) => entry.sequence > (previous?.sequence ?? -1),
    );
  }

  /**
   * @param {GroupOptions} options
   * @returns {AsyncGenerator<Group, void>}
   */
  async *groups(options) {
    const { where, groupBy, sum, min, max, scanLimit, verify = this.#trust !== undefined } = options;
    if (verify) {
      throw new TypeError("no receipt proves a group or a sum: pass verify: false to take the server's word");
    }
    const query = { where, group_by: groupBy, sum, min, max, scan_limit: scanLimit };
    /**
     * @param {string} text
     * @returns {Page<Group>}
     */
    const read = (text) => {
      const page = Fields.ofSuccess(text, String);
      const items = page.list("groups").map((group) => ({
        count: Number(group.text("count", /^\d+$/)),
        values: /** @type {Group["values"]} */ (new Fields(group.all.values).all),
      }));
      return { items, cursor: page.textIfAny("cursor") };
    };
    for await (const groups of pages((cursor) => this.#http.send(pageCall("find", query, options, cursor), read))) {
      yield* groups;
    }
  }
}

/**
 * A cursor contains its moment, so only the first page names one.
 *
 * @param {string} path
 * @param {Query} query
 * @param {FindOptions} options
 * @param {string} [cursor]
 * @returns {Call}
 */
function pageCall(path, query, { table, pageSize, at, signal }, cursor) {
  const position = cursor === undefined ? { at: moment(at) } : { cursor };
  return { path, query: { ...query, table, encoding: "base64", limit: pageSize, ...position }, signal };
}

/**
 * Whether a proved entry is not above the height that was asked for. With shards, a time or a cut may include later blocks.
 *
 * @param {Entry} entry
 * @param {At} [at]
 * @returns {boolean}
 */
function isWithin(entry, at) {
  return typeof at !== "number" || Number(entry.height) <= at;
}
