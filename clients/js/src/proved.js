import { compare, toKey } from "./codec.js";
import { Entry } from "./entry.js";
import { UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { proving } from "./ledger.js";
import { rangeOf } from "./reads.js";
import { proveBundle } from "./receipts.js";
import { shardOf } from "./verifier/layout.js";
import { checkPage, isAboutOneKey, isPresent, parsePage, positionsOf } from "./verifier/state.js";

/**
 * @import { Trust } from "./trust.js"
 * @import { At, Bytes, Call, GetOptions, ListOptions, ProofOptions, Range, ScanOptions, Written } from "./types.js"
 * @import { ProvedPage, Question } from "./verifier/state.js"
 */

/**
 * A page as the server has sent it, and what it proves.
 *
 * @typedef {ProvedPage & { json: string }} Page
 */

/** With this many transactions whose blocks are not known yet, a write asks for them instead of the next read. */
const TRANSACTIONS_MAX = 100;

/** The reads that are proved by proofs of state, and what they must know of the client's own writes. */
export class ProvedReads {
  #trust;
  /**
   * For each ledger, the number of blocks after the newest write.
   *
   * @type {Map<string, number>}
   */
  #blocks = new Map();
  /**
   * The transactions whose blocks in other shards are not yet in `#blocks`.
   *
   * @type {Set<string>}
   */
  #transactions = new Set();

  /** @param {Trust} trust */
  constructor(trust) {
    this.#trust = trust;
  }

  /**
   * Makes later reads at least as new as a write. The write is done, so this does not fail.
   *
   * @param {Written} written
   * @param {AbortSignal} [signal]
   */
  async wrote({ ledgerId, height, transactionId }, signal) {
    this.#raise(ledgerId, height);
    if (transactionId !== undefined && this.#transactions.add(transactionId).size % TRANSACTIONS_MAX === 0) {
      await this.#locateTransactions(signal).catch(() => {});
    }
  }

  /**
   * @param {string} ledgerId
   * @param {number} height
   */
  #raise(ledgerId, height) {
    this.#blocks.set(ledgerId, Math.max(this.#blocks.get(ledgerId) ?? 0, height + 1));
  }

  /**
   * Only the bundle of a transaction names its block in each shard.
   *
   * @param {AbortSignal} [signal]
   */
  async #locateTransactions(signal) {
    const sharded = (await this.#trust.ledgers(signal)).length > 1;
    for (const id of [...this.#transactions]) {
      for (const { ledgerId, height } of sharded ? (await proveBundle(this.#trust, id, signal)).writes : []) {
        this.#raise(ledgerId, height);
      }
      this.#transactions.delete(id);
    }
  }

  /**
   * @param {Bytes} key
   * @param {GetOptions} options
   * @returns {Promise<Entry | undefined>}
   */
  async get(key, options) {
    /** @type {Entry | undefined} */
    let newest;
    for await (const entry of this.#entries({ ...options, kind: "key", key: toKey(key) })) {
      newest = entry;
    }
    if (!newest || !isPresent(newest)) {
      return undefined;
    }
    if (newest.value === null) {
      const why = "it was erased, or the caller may not read it";
      throw new UnprovedError(
        `entry ${newest.sequence} is proved, but its value is withheld: ${why}`,
        newest.proof?.state,
      );
    }
    return newest;
  }

  /**
   * @param {Bytes} key
   * @param {ListOptions} options
   * @returns {AsyncGenerator<Entry, void>}
   */
  history(key, options) {
    return this.#entries({ ...options, kind: "history", key: toKey(key) });
  }

  /**
   * @param {ScanOptions} options
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *scan(options) {
    if (options.reverse) {
      throw new TypeError("a proved list cannot be reversed: reverse it yourself, or pass verify: false");
    }
    const { fits } = rangeOf(options);
    const now = Date.now() * 1000;
    for await (const entry of this.#entries({ ...options, ...listOf(options) })) {
      if (isPresent(entry, now) && fits(entry)) {
        yield entry;
      }
    }
  }

  /**
   * @param {ProofOptions} options
   * @returns {Promise<string>}
   */
  async proof(options) {
    const { get, history, prefix, from, to } = options;
    if ([get, history, prefix, from ?? to].filter((given) => given !== undefined).length > 1) {
      throw new TypeError("a proof answers one question: give get, history, prefix, or from and to");
    }
    const key = get ?? history;
    const about =
      key === undefined ? listOf(options) : /** @type {const} */ ({ kind: get ? "key" : "history", key: toKey(key) });
    let text = "";
    for (const pages of await this.#answers({ ...options, ...about })) {
      for await (const { json } of pages) {
        text += `${json.trim()}\n`;
      }
    }
    return text;
  }

  /**
   * The revisions of all shards, merged by their keys.
   *
   * @param {Asked} asked
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *#entries(asked) {
    const shards = (await this.#answers(asked)).map((pages) => entriesIn(pages, asked.table ?? "default"));
    const heads = await Promise.all(shards.map(async (entries) => (await entries.next()).value));
    for (;;) {
      const [least] = heads.flatMap((head) => head || []).sort((one, other) => compare(one.key, other.key));
      if (!least) {
        return;
      }
      const shard = heads.indexOf(least);
      yield least;
      heads[shard] = (await shards[shard].next()).value;
    }
  }

  /**
   * The pages of each shard that has a part of the answer.
   *
   * @param {Asked} asked
   * @returns {Promise<AsyncGenerator<Page>[]>}
   */
  async #answers({ table = "default", kind, key, end, at, pageSize, signal }) {
    /** @type {Question} */
    const question = { table, kind, key, end };
    await positionsOf(question);
    const ids = (await this.#trust.ledgers(signal)).map(({ id }) => id);
    const shards = isAboutOneKey(question) ? [await shardOf(table, key, ids.length)] : [...ids.keys()];
    if (at !== undefined) {
      const heights = heightsOf(at, ids.length, shards.length);
      return shards.map((shard) => this.#pages(shard, { ...question, at: heights[shard] + 1 }, { pageSize, signal }));
    }
    await this.#locateTransactions(signal);
    return shards.map((shard) =>
      this.#pages(shard, { ...question, atLeast: this.#blocks.get(ids[shard]) }, { pageSize, signal }),
    );
  }

  /**
   * @param {number} shard
   * @param {Question} question
   * @param {ListOptions} options
   * @returns {AsyncGenerator<Page>}
   */
  async *#pages(shard, question, { pageSize, signal }) {
    /** @type {Page | undefined} */
    let page;
    do {
      page = await provePage(this.#trust, shard, { ...pageCall(question, page, pageSize), signal }, question, page);
      yield page;
    } while (page.next);
  }
}

/** @typedef {Pick<Question, "kind" | "key" | "end"> & ListOptions & GetOptions} Asked */

/**
 * Fetches and checks a page of a shard. The first page about the present must have all remembered blocks.
 *
 * @param {Trust} trust
 * @param {number} shard
 * @param {Call} call
 * @param {Question} question
 * @param {ProvedPage} [previous]
 */
async function provePage(trust, shard, call, question, previous) {
  const { signal } = call;
  const ledgers = await trust.ledgers(signal);
  const ledger = ledgers[shard];
  const { signers, threshold } = ledger;
  /** @param {boolean} cosigned */
  const prove = async (cosigned) => {
    const before = previous || question.at !== undefined ? undefined : await ledger.remembered();
    const query = { ...call.query, ledger: ledgers.length > 1 ? ledger.id : undefined, cosigned };
    const [json, page] = await trust.http.send(
      { ...call, query },
      (text) => /** @type {const} */ ([text, parsePage(text)]),
    );
    const { checkpoint } = page.receipt;
    await ledger.checkSigned(checkpoint, json);
    if (before && checkpoint.size <= before.size) {
      // A server that lags or has another history is named so, before its answer is only found too old.
      await ledger.advance(checkpoint, before, signal);
    }
    const atLeast = Math.max(question.atLeast ?? 0, before?.size ?? 0);
    const proved = await proving(checkPage(page, { ...question, atLeast }, previous, signers, threshold), json);
    if (proved.shard !== shard || proved.shards !== ledgers.length) {
      const found = `shard ${proved.shard} of ${proved.shards}`;
      throw new UnprovedError(
        `the proof must come from shard ${shard} of ${ledgers.length}, but is from ${found}`,
        json,
      );
    }
    await ledger.advance(checkpoint, before, signal);
    return { ...proved, json };
  };
  return ledger.caughtUp(prove, signal);
}

/**
 * The question of a scan. A scan with both a prefix and bounds proves the whole prefix.
 *
 * @param {Range} range
 * @returns {Pick<Question, "kind" | "key" | "end">}
 */
function listOf(range) {
  const { prefix, from = new Uint8Array(), to } = rangeOf(range).bounds;
  return prefix ? { kind: "prefix", key: prefix.slice() } : { kind: "range", key: from.slice(), end: to?.slice() };
}

/**
 * The height that `at` names for each shard.
 *
 * @param {At} at
 * @param {number} shards
 * @param {number} asked
 * @returns {number[]}
 */
function heightsOf(at, shards, asked) {
  const given = typeof at !== "object" && /^\d{1,15}(\.\d{1,15})*$/.test(String(at)) ? String(at).split(".") : [];
  if (given.length !== shards && !(given.length === 1 && asked === 1)) {
    const expected = asked === 1 ? "a height" : `a cut with a height for each of the ${shards} shards, such as "12.40"`;
    throw new TypeError(`in a proved read, at must be ${expected}, but is ${at}`);
  }
  return Array.from({ length: shards }, (_, shard) => Number(given[shard] ?? given[0]));
}

/**
 * @param {Question} question
 * @param {Page} [previous]
 * @param {number} [limit]
 * @returns {Call}
 */
function pageCall({ table, kind, key, end, at }, previous, limit) {
  const place = { at: previous?.at ?? at, cursor: previous?.next ?? undefined };
  if (isAboutOneKey({ kind })) {
    return keyRoute(`state/${kind}`, table, key, kind === "key" ? place : { ...place, limit });
  }
  const bounds = kind === "prefix" ? { prefix: key } : { from: key, to: end };
  return { path: "state/scan", query: { table, encoding: "base64", ...bounds, ...place, limit } };
}

/**
 * @param {AsyncGenerator<Page>} pages
 * @param {string} table
 * @returns {AsyncGenerator<Entry, void>}
 */
async function* entriesIn(pages, table) {
  for await (const { revisions, ledgerId, json, signed } of pages) {
    const proof = { state: json, signers: signed };
    for (const revision of revisions) {
      yield new Entry({ ...revision, table, ledgerId, expiresAt: revision.expiresAt || undefined, proof });
    }
  }
}
