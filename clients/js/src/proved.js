import { compare, toBase64, toKey } from "./codec.js";
import { UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { caughtUp, proving } from "./ledger.js";
import { expiryTime, parseAt, proveMoment } from "./moment.js";
import { presentOf, rangeOf } from "./reads.js";
import { factsOf, Prover } from "./receipts.js";
import { TailedGet } from "./tails.js";
import { checkPage, checkState, isAbout, isAboutOneKey, parsePage, positionsOf } from "./verifier/state.js";
import { parseTailed } from "./verifier/tail.js";
import { beginCheckedState, fetchBreaks, isShown } from "./warnings.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { Paging } from "./paging.js"
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Trust } from "./trust.js"
 * @import { AgedGetOptions, Bytes, Call, HistoryOptions, ProofOptions, Range, ScanOptions, Written } from "./types.js"
 * @import { ProvedPage, Question } from "./verifier/state.js"
 * @import { ProvedTail } from "./verifier/tail.js"
 * @typedef {Parameters<Prover["complete"]>[0]} Revision
 * @typedef {Pick<Question, "kind" | "key" | "end"> & HistoryOptions & {tails?: Map<string, ProvedTail>, paging?:
 *     Paging}} Asked a read's query, together with its options
 */

/**
 * One checked page of a state proof, with its JSON. `receipt` is set if the page's revision comes from the tail (the
 * entries written since the table's last root).
 *
 * @typedef {ProvedPage & { json: string, receipt?: string }} Page
 */

/**
 * Bounds the backlog of committed transactions whose blocks are unknown. At each multiple of this count, the write
 * looks them up instead of leaving that to the next read.
 */
const TRANSACTIONS_MAX = 100;

/** @param {string} json */
const oneLine = (json) => `${json.replace(/[\r\n]/g, "").trim()}\n`;

/**
 * Implements reads that are checked by state proofs, which also prove absence and completeness. It tracks this client's
 * transactions, so that reads see the client's own writes.
 */
export class ProvedReads {
  #trust;
  /**
   * The ids of this client's committed transactions whose blocks in other shards are not yet known.
   *
   * @type {Set<string>}
   */
  #transactions = new Set();
  /**
   * Serves gets with `maxAge`. For each ledger id and table: when the last fresh read began (by `performance.now`), the
   * block count that it saw, and whether another call has begun to refresh it.
   *
   * @type {Map<string, {begun: number, blocks: number, renewed?: boolean}>}
   */
  #presents = new Map();
  /**
   * The latest checked tail for each ledger id and table. Undefined without `fastGet`, where a get waits for a new
   * table root instead.
   *
   * @type {Map<string, ProvedTail> | undefined}
   */
  #tails;

  /**
   * @param {Trust} trust
   * @param {boolean} [fastGet] whether a get may be proved by an older root and the entries since then (the tail)
   */
  constructor(trust, fastGet) {
    this.#trust = trust;
    this.#tails = fastGet ? new Map() : undefined;
  }

  /**
   * Records a committed transaction, so that later reads see its writes in every shard. Never throws, because the write
   * has already succeeded.
   *
   * @param {Written} written
   * @param {AbortSignal} [signal]
   */
  async wrote({ transactionId }, signal) {
    if (transactionId !== undefined && this.#transactions.add(transactionId).size % TRANSACTIONS_MAX === 0) {
      await this.locateTransactions(signal).catch(() => {});
    }
  }

  /**
   * Finds the blocks of the recorded transactions, and makes later reads cover those blocks. With shards this fetches
   * each transaction's bundle, because only the bundle names the block in every shard.
   *
   * @param {AbortSignal} [signal]
   */
  async locateTransactions(signal) {
    const sharded = (await this.#trust.ledgers(signal)).length > 1;
    for (const id of [...this.#transactions]) {
      for (const { outcome } of sharded ? (await new Prover(this.#trust, { signal }).bundle(id)).parts : []) {
        this.#trust.wrote(outcome.header);
      }
      this.#transactions.delete(id);
    }
  }

  /**
   * @param {Bytes} key
   * @param {AgedGetOptions} options
   * @param {Paging} paging
   * @returns {Promise<Entry | undefined>}
   */
  async get(key, options, paging) {
    const prover = new Prover(this.#trust, options);
    /** @type {Asked} */
    const asked = { ...options, kind: "key", key: toKey(key), tails: this.#tails, paging };
    const { maxAge } = options;
    /** @type {Revision | undefined} */
    let newest;
    for await (const revision of maxAge === undefined
      ? this.#revisions(prover, asked)
      : this.#aged(prover, asked, maxAge)) {
      newest = revision;
    }
    const time = expiryTime(options);
    return newest && isShown(newest, time, options, paging)
      ? presentOf(await prover.complete(newest), time)
      : undefined;
  }

  /**
   * Reads a key from a state that is at most `maxAge` milliseconds old. An occasional call reads the current state. The
   * other calls only require a state at least as new as that one, so they need no new signature.
   *
   * @param {Prover} prover
   * @param {Asked} asked
   * @param {number} maxAge
   * @returns {AsyncGenerator<Revision, void>}
   */
  async *#aged(prover, asked, maxAge) {
    const { table = "default", kind, key, at, signal, tails } = asked;
    if (!(maxAge >= 0) || at !== undefined) {
      throw new TypeError(`maxAge must be 0 or more milliseconds, and excludes at: found ${maxAge} and ${at}`);
    }
    const begun = performance.now();
    const ledger = await this.#trust.holder(table, key, signal);
    const known = this.#presents.get(ledger.id + table);
    if (known) {
      // After half of `maxAge`, one call refreshes the state, while concurrent calls keep using the old one.
      if (begun - known.begun < (known.renewed ? maxAge : maxAge / 2)) {
        const pages = pagesOf(prover, ledger, { table, kind, key, atLeast: known.blocks }, { aged: true, tails });
        return yield* revisionsIn(pages, table, new Map());
      }
      known.renewed = true;
    }
    yield* this.#revisions(prover, asked);
    this.#presents.set(ledger.id + table, { begun, blocks: Number(prover.verdict.heights.get(ledger.id)) + 1 });
  }

  /**
   * @param {Bytes} key
   * @param {HistoryOptions} options
   * @param {Paging} [paging]
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *history(key, options, paging) {
    paging?.requireWhole("a proved history");
    paging?.note({ breaks: await fetchBreaks(this.#trust.http, options, toKey(key)) });
    const held = [];
    const prover = new Prover(this.#trust, options);
    for await (const revision of this.#revisions(prover, { ...options, kind: "history", key: toKey(key) })) {
      const entry = await prover.complete(revision);
      if (options.reverse) {
        held.push(entry); // Buffer the history, because a proof lists it oldest first.
      } else {
        yield entry;
      }
    }
    yield* held.reverse();
  }

  /**
   * @param {ScanOptions} options
   * @param {Paging} paging
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *scan(options, paging) {
    paging.requireWhole("a proved list");
    if (options.reverse) {
      throw new TypeError("a proved list cannot be reversed: reverse it yourself, or pass verify: false");
    }
    const prover = new Prover(this.#trust, options);
    const time = expiryTime(options);
    for await (const revision of this.newest(prover, options, paging)) {
      if (isShown(revision, time, options, paging)) {
        yield await prover.complete(revision);
      }
    }
  }

  /**
   * Yields the latest revision of each key in a range, even if that revision is a delete or has expired.
   *
   * @param {Prover} prover
   * @param {ScanOptions} options
   * @param {Paging} [paging]
   * @returns {AsyncGenerator<Revision, void>}
   */
  async *newest(prover, options, paging) {
    const { fits } = rangeOf(options);
    for await (const revision of this.#revisions(prover, { ...options, ...listOf(options), paging })) {
      if (fits(revision)) {
        yield revision;
      }
    }
  }

  /**
   * Returns a key's latest revision, even if it is a delete or has expired. Returns undefined if the key has no entry.
   *
   * @param {Uint8Array} key
   * @param {HistoryOptions} options
   */
  async newestOf(key, options) {
    let newest;
    for await (const revision of this.#revisions(new Prover(this.#trust, options), { ...options, kind: "key", key })) {
      newest = revision;
    }
    return newest;
  }

  /**
   * Fetches and checks a complete state proof, and returns it as a proof file with one JSON object on each line.
   *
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
    const { shards, late, cut, question } = await this.#answer(new Prover(this.#trust, options), {
      ...options,
      ...about,
    });
    const lines = [];
    for (const pages of shards) {
      for await (const { json } of pages) {
        lines.push(oneLine(json));
      }
    }
    // Older verifiers reject a file that names its cross-shard snapshot (`cut`), so add that line only if the file
    // needs it.
    const { heights, micros } = parseAt(options.at);
    const cutsPresent = cut && !heights && micros === undefined;
    if (late.length > 0 || (cutsPresent && !(await this.#answers(lines.join(""), question, options.signal)))) {
      for (const [i, { bundle, revision }] of late.entries()) {
        lines.push(...(bundle === late[i - 1]?.bundle ? [] : [bundle]), revision.proof.receipt);
      }
      lines.push(JSON.stringify({ cut }));
    }
    return lines.map(oneLine).join("");
  }

  /**
   * Returns whether the pages of a cross-shard snapshot also verify as each shard's current state, so that the proof
   * file need not name the snapshot.
   *
   * @param {string} pages one page on each line
   * @param {Question} question
   * @param {AbortSignal} [signal]
   */
  async #answers(pages, question, signal) {
    const signers = (await this.#trust.ledgers(signal)).flatMap((ledger) => ledger.signers);
    return checkState(pages, question, signers, 1).then(Boolean, () => false);
  }

  /**
   * Yields the proved revisions of all shards in key order (a k-way merge). A late write, which a shard applied after
   * the snapshot that has its commit, is the latest revision of its key.
   *
   * @param {Prover} prover
   * @param {Asked} asked
   * @returns {AsyncGenerator<Revision, void>}
   */
  async *#revisions(prover, asked) {
    const { table = "default", kind } = asked;
    const { shards, late } = await this.#answer(prover, asked);
    if (asked.paging) {
      await beginCheckedState(asked.paging, this.#trust.http, asked, isAboutOneKey(asked) ? asked.key : undefined);
    }
    const added = late.map(({ revision }) => revision).sort((one, other) => one.sequence - other.sequence);
    const newest = new Map(kind === "history" ? [] : added.map((revision) => [toBase64(revision.key), revision]));
    const lists = [
      ...shards.map((pages) => revisionsIn(pages, table, newest)),
      (kind === "history" ? added : [...newest.values()].sort((one, other) => compare(one.key, other.key))).values(),
    ];
    const heads = await Promise.all(lists.map(async (list) => (await list.next()).value));
    for (;;) {
      const [least] = heads.flatMap((head) => head || []).sort((one, other) => compare(one.key, other.key));
      if (!least) {
        return;
      }
      const list = heads.indexOf(least);
      yield least;
      heads[list] = (await lists[list].next()).value;
    }
  }

  /**
   * Resolves a query's snapshot. Returns a lazy page iterator for each shard involved, and the late writes that match
   * the query (see `Moment.late`).
   *
   * @param {Prover} prover
   * @param {Asked} asked
   */
  async #answer(prover, { table = "default", kind, key, end, at, pageSize, signal, tails }) {
    /** @type {Question} */
    const question = { table, kind, key, end };
    await positionsOf(question);
    const when = parseAt(at);
    const used = isAboutOneKey(question)
      ? [await this.#trust.holder(table, key, signal)]
      : await this.#trust.ledgers(signal);
    if (!when.heights) {
      await this.locateTransactions(signal);
    }
    const moment = await proveMoment(prover, table, { ...when, proved: true }, used);
    const late = [];
    for (const entry of (await moment.late()).filter((one) => isAbout(question, one))) {
      const proved = await prover.receipt(entry);
      if (!proved) {
        throw new UnprovedError(`the server has no receipt for entry ${entry.sequence} of a transaction`, entry.bundle);
      }
      // Drop the timestamp: state proofs have none, and an entry must look the same whichever proof it comes from.
      late.push({ bundle: entry.bundle, revision: { ...factsOf(proved), timestamp: undefined } });
    }
    const shards = used.map((ledger) => {
      const height = moment.heights.get(ledger.id);
      const state = height === undefined ? { atLeast: ledger.ownBlocks } : { at: height + 1 };
      return pagesOf(prover, ledger, { ...question, ...state }, { limit: pageSize, tails });
    });
    return { shards, late, cut: moment.at, question };
  }
}

/**
 * Fetches, checks and yields one shard's pages of a state proof. For the current state, the first page must cover the
 * remembered checkpoint.
 *
 * @param {Prover} prover
 * @param {TrustedLedger} ledger
 * @param {Question} question
 * @param {{limit?: number, aged?: boolean} & Pick<Asked, "tails">} options `limit` is the page size. With `aged`, any
 *     state of at least `question.atLeast` blocks suffices. With `tails`, the current state of a key may be proved by a
 *     tail
 * @returns {AsyncGenerator<Page>}
 */
async function* pagesOf(prover, ledger, question, { limit, aged, tails }) {
  const { trust, signal } = prover;
  const { signers, threshold, shard } = ledger;
  const shards = (await trust.ledgers(signal)).length;
  /** @type {Page | undefined} */
  let previous;
  /** @param {boolean} cosigned */
  const prove = async (cosigned) => {
    const before = aged || previous || question.at !== undefined ? undefined : await ledger.remembered();
    const { path, query } = pageCall(question, previous, limit);
    const at_least = aged ? question.atLeast : undefined;
    const get = tails && question.at === undefined ? new TailedGet(tails, ledger, question.table) : undefined;
    const more = { at_least, ledger: shards > 1 ? ledger.id : undefined, cosigned, _tail: get?.parameter };
    const { page, tail, json } = await trust.http.send({ path, query: { ...query, ...more }, signal }, (json) => ({
      json,
      ...(get ? parseTailed(json) : { page: parsePage(json), tail: undefined }),
    }));
    const checkpoint = tail?.count ?? page.receipt.checkpoint;
    for (const signed of new Set([page.receipt.checkpoint, checkpoint])) {
      await ledger.checkSigned(signed, json);
    }
    await ledger.checkNotOlder(checkpoint, before, signal);
    const asked = { ...question, atLeast: Math.max(question.atLeast ?? 0, before?.size ?? 0) };
    const proved =
      get && tail
        ? await get.check({ page, tail, json }, asked, signal)
        : { ...(await proving(checkPage(page, asked, previous, signers, threshold), json)), json };
    if (proved.shard !== shard || proved.shards !== shards) {
      const found = `shard ${proved.shard} of ${proved.shards}`;
      throw new UnprovedError(`the proof must come from shard ${shard} of ${shards}, but is from ${found}`, json);
    }
    await ledger.advance(checkpoint, before, signal);
    get?.remember();
    prover.note(ledger, page.receipt.checkpoint);
    prover.note(ledger, checkpoint);
    prover.verdict.heights.set(ledger.id, proved.at - 1);
    return proved;
  };
  do {
    previous = await caughtUp([ledger], prove, signal);
    yield previous;
  } while (previous.next);
}

/**
 * Converts a scan's range to a state proof query. If the scan has both a prefix and bounds, the proof covers the whole
 * prefix.
 *
 * @param {Range} range
 * @returns {Pick<Question, "kind" | "key" | "end">}
 */
function listOf(range) {
  const { prefix, from = new Uint8Array(), to } = rangeOf(range).bounds;
  return prefix ? { kind: "prefix", key: prefix.slice() } : { kind: "range", key: from.slice(), end: to?.slice() };
}

/**
 * Builds the request for the first page of a state proof, or for the page after `previous`.
 *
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
 * Yields the revisions of checked pages, each with its proof.
 *
 * @param {AsyncGenerator<Page>} pages
 * @param {string} table
 * @param {Map<string, unknown>} replaced the keys to omit because a late write supersedes them, in base64
 * @returns {AsyncGenerator<Revision, void>}
 */
async function* revisionsIn(pages, table, replaced) {
  for await (const { revisions, ledgerId, json, receipt, signed } of pages) {
    const proof = receipt ? { receipt, signers: signed } : { state: json, signers: signed };
    for (const revision of revisions.filter(({ key }) => replaced.size === 0 || !replaced.has(toBase64(key)))) {
      yield { ...revision, table, ledgerId, expiresAt: revision.expiresAt || undefined, proof };
    }
  }
}
