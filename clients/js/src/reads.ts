import { type Bytes, compare, Fields, toBytes, toKey } from "./codec.js";
import { type Entry, readEntry, readFound } from "./entry.js";
import { absentIf, UnprovedError } from "./errors.js";
import { type Call, type CallOptions, type Http, keyRoute, type Query } from "./http.js";
import type { Trust } from "./trust.js";
import { equal } from "./verifier/bytes.js";
import { isPresent } from "./verifier/state.js";

/** An earlier state: the height of a block, a time, or with shards a cut such as "12.40.7". */
export type At = number | Date | string;

export interface ReadOptions extends CallOptions {
  /** Default: "default". */
  table?: string;
  /** Whether each entry must be proved. Default: whether the client has keys. */
  verify?: boolean;
}

export interface GetOptions extends ReadOptions {
  at?: At;
}

export interface ListOptions extends ReadOptions {
  /** How many entries one request brings, at most 1,000. */
  pageSize?: number;
}

export interface Range {
  prefix?: Bytes;
  /** The first key. */
  from?: Bytes;
  /** The key behind the last one. */
  to?: Bytes;
}

export interface ScanOptions extends ListOptions, GetOptions, Range {
  reverse?: boolean;
}

export interface FindOptions extends ListOptions, GetOptions {
  /** A condition on the JSON values, such as `city = "Basel" and total > 100`. */
  where?: string;
  /** Fields to sort by, such as "date:desc". */
  order?: string;
  /** How many entries the server may read before it gives up. */
  scanLimit?: number;
}

export interface GroupOptions extends Omit<FindOptions, "order"> {
  groupBy?: string;
  sum?: string;
  min?: string;
  max?: string;
}

export interface Group {
  count: number;
  /** By names such as "sum(total)". Numbers are strings with all their digits. */
  values: Record<string, string | boolean | null>;
}

export interface Page<T> {
  items: T[];
  cursor?: string;
}

/** Whether an entry of a list answers the question, given the entry before it. */
type Fits = (entry: Entry, previous?: Entry) => boolean;

/** How many receipts of a list are fetched at the same time. */
const PROOFS_AT_ONCE = 8;

const moment = (at?: At) => (at instanceof Date ? at.toISOString() : at);

/** A text for a condition of `find`. Put input from users into a condition only with this. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

export function startsWith(key: Uint8Array, prefix?: Uint8Array): boolean {
  return !prefix || equal(key.subarray(0, prefix.length), prefix);
}

/** The bounds of a scan as bytes, and the test that a list keeps to them and to its order. */
export function rangeOf(range: Range, reverse = false) {
  const bound = (name: keyof Range) => (range[name] === undefined ? undefined : toBytes(range[name], name));
  const [prefix, from, to] = [bound("prefix"), bound("from"), bound("to")];
  const fits: Fits = ({ key }, previous) =>
    startsWith(key, prefix) &&
    (!from || compare(key, from) >= 0) &&
    (!to || compare(key, to) < 0) &&
    (!previous || compare(key, previous.key) * (reverse ? -1 : 1) > 0);
  return { bounds: { prefix, from, to }, fits };
}

export function readPage(page: Fields, name: string, known: Parameters<typeof readEntry>[1]): Page<Entry> {
  const ledgerId = page.has("cut") ? undefined : page.textIfAny("ledger_id");
  return {
    items: page.list(name).map((item) => readEntry(item, { ledgerId, ...known })),
    cursor: page.textIfAny("cursor"),
  };
}

async function* pages<T>(fetchPage: (cursor?: string) => Promise<Page<T> | undefined>): AsyncGenerator<T[]> {
  let page: Page<T> | undefined;
  do {
    page = await fetchPage(page?.cursor);
    yield page?.items ?? [];
  } while (page?.cursor !== undefined);
}

/** The entries of all pages. With `prove`, each one is proved, and must fit the question. */
export async function* listing(
  fetchPage: (cursor?: string) => Promise<Page<Entry> | undefined>,
  prove: ((entry: Entry) => Promise<Entry>) | undefined,
  fits: Fits,
): AsyncGenerator<Entry, void> {
  let previous: Entry | undefined;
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
  readonly #http: Http;
  readonly #trust?: Trust;
  readonly #receiptsSuffice: boolean;

  constructor(http: Http, trust: Trust | undefined, receiptsSuffice: boolean) {
    this.#receiptsSuffice = receiptsSuffice;
    this.#http = http;
    this.#trust = trust;
  }

  trust(): Trust {
    if (!this.#trust) {
      throw new TypeError("nothing can be verified without the ledger's public keys: give the client the option keys");
    }
    return this.#trust;
  }

  /** The function that proves the entries of a call; undefined if the call verifies nothing. */
  prover({ verify = this.#trust !== undefined, signal }: ReadOptions): ((entry: Entry) => Promise<Entry>) | undefined {
    if (verify && !this.#receiptsSuffice) {
      throw new TypeError(
        "no proof of state covers find, watch or a read in a transaction: pass verify: false to take the server's word",
      );
    }
    const trust = verify ? this.trust() : undefined;
    return trust && ((entry) => trust.confirm(entry, signal));
  }

  async get(given: Bytes, options: GetOptions): Promise<Entry | undefined> {
    const { table = "default", at, signal } = options;
    const key = toKey(given);
    const prove = this.prover(options);
    if (prove && at === undefined) {
      const entry = await this.trust().entry(table, key, undefined, signal);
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

  scan(options: ScanOptions): AsyncGenerator<Entry, void> {
    const { bounds, fits } = rangeOf(options, options.reverse);
    return this.#entries("scan", { ...bounds, reverse: options.reverse }, options, fits);
  }

  find(options: FindOptions): AsyncGenerator<Entry, void> {
    const { where, order, scanLimit } = options;
    return this.#entries("find", { where, order, scan_limit: scanLimit }, options, () => true);
  }

  #entries(path: string, query: Query, options: FindOptions, fits: Fits): AsyncGenerator<Entry, void> {
    const { table = "default", at } = options;
    return listing(
      (cursor) =>
        this.#http.json(pageCall(path, query, options, cursor), (page) => readPage(page, "entries", { table })),
      this.prover(options),
      (entry, previous) => !entry.deleted && isWithin(entry, at) && fits(entry, previous),
    );
  }

  history(given: Bytes, options: ListOptions): AsyncGenerator<Entry, void> {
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

  async *groups(options: GroupOptions): AsyncGenerator<Group, void> {
    const { where, groupBy, sum, min, max, scanLimit, verify = this.#trust !== undefined } = options;
    if (verify) {
      throw new TypeError("no receipt proves a group or a sum: pass verify: false to take the server's word");
    }
    const query = { where, group_by: groupBy, sum, min, max, scan_limit: scanLimit };
    const read = (text: string): Page<Group> => {
      const page = Fields.ofSuccess(text, String);
      const items = page.list("groups").map((group) => ({
        count: Number(group.text("count", /^\d+$/)),
        values: new Fields(group.all.values).all as Group["values"],
      }));
      return { items, cursor: page.textIfAny("cursor") };
    };
    for await (const groups of pages((cursor) => this.#http.send(pageCall("find", query, options, cursor), read))) {
      yield* groups;
    }
  }
}

/** A cursor contains its moment, so only the first page names one. */
function pageCall(path: string, query: Query, { table, pageSize, at, signal }: FindOptions, cursor?: string): Call {
  const position = cursor === undefined ? { at: moment(at) } : { cursor };
  return { path, query: { ...query, table, encoding: "base64", limit: pageSize, ...position }, signal };
}

/** Whether a proved entry is not above the height that was asked for. With shards, a time or a cut may include later blocks. */
function isWithin(entry: Entry, at?: At): boolean {
  return typeof at !== "number" || Number(entry.height) <= at;
}
