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
 * @typedef {Pick<Question, "kind" | "key" | "end"> & HistoryOptions & {tails?: Map<string, ProvedTail>, paging?: Paging}} Asked
 */

/**
 * A page as the server has sent it, and what it proves. With `receipt`, its revision comes from the tail.
 *
 * @typedef {ProvedPage & { json: string, receipt?: string }} Page
 */

/** With this many transactions whose blocks are not known yet, a write asks for them instead of the next read. */
const TRANSACTIONS_MAX = 100;

/** @param {string} json */
const oneLine = (json) => `${json.replace(/[\r\n]/g, "").trim()}\n`;

/** The reads that are proved by proofs of state, and what they must know of the client's own writes. */
export class ProvedReads {
  #trust;
  /**
   * The transactions whose blocks in other shards are not known yet.
   *
   * @type {Set<string>}
   */
  #transactions = new Set();
  /**
   * For each ledger and table, the last get with `maxAge` that read the present, and whether a call is replacing it.
   *
   * @type {Map<string, {begun: number, blocks: number, renewed?: boolean}>}
   */
  #presents = new Map();
  /** @type {Map<string, ProvedTail> | undefined} Undefined if every get waits for a root. */
  #tails;

  /**
   * @param {Trust} trust
   * @param {boolean} [fastGet] whether a get accepts a tail
   */
  constructor(trust, fastGet) {
    this.#trust = trust;
    this.#tails = fastGet ? new Map() : undefined;
  }

  /**
   * Makes later reads at least as new as all parts of a transaction. It is done, so this does not fail.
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
   * Only the bundle of a transaction names its block in each shard.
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
   * Now and then a call reads the present. The others demand a state that is at least as new, and need no new signature.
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
      // One call renews the state after half of the age, so that the others go on meanwhile.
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
        held.push(entry); // A proof begins with the oldest revision.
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
   * The newest revision of each key of a range, also if it is a delete or has expired.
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
   * The same for one key; undefined if it has no entry.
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
    // Older checkers refuse a file that names its cut, so it does that only if it must.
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
   * Whether the pages of a cut also show the newest state of each shard.
   *
   * @param {string} pages
   * @param {Question} question
   * @param {AbortSignal} [signal]
   */
  async #answers(pages, question, signal) {
    const signers = (await this.#trust.ledgers(signal)).flatMap((ledger) => ledger.signers);
    return checkState(pages, question, signers, 1).then(Boolean, () => false);
  }

  /**
   * The revisions of all shards, merged by their keys. A late write is the newest revision of its key.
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
   * The pages of each shard that has a part of the answer, and the late writes that belong to it.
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
      // A proof of state has no times. An entry must look the same whichever proof it comes from.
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
 * Fetches and checks the pages of a shard. The first page about the present must have all remembered blocks.
 *
 * @param {Prover} prover
 * @param {TrustedLedger} ledger
 * @param {Question} question
 * @param {{limit?: number, aged?: boolean} & Pick<Asked, "tails">} options with `aged`, any state of the question's `atLeast`
 *   will do. With `tails`, the present of a key may come with a tail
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
 * @param {Map<string, unknown>} replaced the keys to leave out, in base64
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
