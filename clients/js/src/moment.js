// Resolves the `at` of a verified read to a height in each ledger, and proves those heights as far as the server can.

import { Fields } from "./codec.js";
import { isMissingRoute, RefusedError, UnprovedError } from "./errors.js";
import { formatTime, isDate, parseTime } from "./find/times.js";
import { caughtUp, proving } from "./ledger.js";
import { lateEntries } from "./verifier/bundle.js";
import { base64 } from "./verifier/bytes.js";
import { parseCheckpoint } from "./verifier/checkpoint.js";
import { checkParsed, parseHeader, parseReceipt } from "./verifier/receipt.js";
import { must } from "./verifier/refused.js";
import { leadsTo, leafHash } from "./verifier/tree.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { TrustedLedger } from "./ledger.js"
 * @import { Prover } from "./receipts.js"
 * @import { At } from "./types.js"
 * @import { LateEntry } from "./verifier/bundle.js"
 * @typedef {{heights?: number[], micros?: bigint, needsHeights?: boolean, proved?: boolean}} Asked a requested point in
 *     time, which is the present if it has neither `heights` nor `micros`. `needsHeights` also resolves the present to
 *     heights, and heights to their time. With `proved`, a time that cannot be proved is an error
 * @typedef {ReturnType<typeof readLedger>} Shown one ledger's item in the response of `ledger/moment`
 * @typedef {ReturnType<typeof readHeader>} Header
 */

/** How far a cross-shard snapshot may lag behind its requested time, in microseconds. */
const SHARD_SLACK = 2_000_000n;

const UPGRADE = "this server cannot name the transactions that end after a cut: upgrade the server";

/** @param {At} [at] */
export const textOf = (at) => (at instanceof Date ? at.toISOString() : at);

/**
 * Parses the option `at` into heights, or into microseconds since the Unix epoch. A date means the end of that day in
 * UTC. Undefined and today's date mean the present, and give an empty object.
 *
 * @param {At} [at]
 * @returns {Asked}
 */
export function parseAt(at) {
  const text = at instanceof Date ? at.toISOString() : at === undefined ? undefined : String(at);
  if (text === undefined || text === new Date(Date.now()).toISOString().slice(0, 10)) {
    return {};
  }
  if (/^\d{1,15}(\.\d{1,15})*$/.test(text)) {
    return { heights: text.split(".").map(Number) };
  }
  const micros = parseTime(isDate(text) ? `${text}T23:59:59.999999Z` : text);
  if (micros === undefined) {
    throw new TypeError(`at must be a height, a cut, a date, or a time such as 2026-06-30T23:59:59Z, but is ${at}`);
  }
  return { micros };
}

/**
 * Returns the time against which a verified read checks expiry, in microseconds since the Unix epoch: `at` with
 * `sinceExpired`, and otherwise now.
 *
 * @param {{at?: At, sinceExpired?: boolean}} options
 */
export function expiryTime({ at, sinceExpired }) {
  const { heights, micros = Date.now() * 1000 } = parseAt(sinceExpired ? at : undefined);
  if (heights) {
    throw new TypeError(`a verified read with sinceExpired needs a time or a date as at, not the height ${at}`);
  }
  return Number(micros);
}

/** The snapshot that a verified read is about: a height in each ledger, and optionally the requested time. */
export class Moment {
  #prover;
  #micros;
  #lateIds;
  /** @type {Promise<LateEntry[]> | undefined} */
  #late;

  /**
   * @param {Prover} prover
   * @param {Map<string, number>} heights by ledger id; empty for the present, where each proof has its own latest state
   * @param {{micros?: bigint, lateIds: string[] | undefined, timestamp?: number}} rest `micros` is the requested time.
   *     `lateIds` are the transactions for `late`, and undefined if the server cannot list them
   */
  constructor(prover, heights, { micros, lateIds, timestamp }) {
    this.#prover = prover;
    this.#micros = micros;
    this.#lateIds = lateIds;
    this.heights = heights;
    /**
     * The time of the snapshot's latest block, in microseconds since the Unix epoch; undefined unless the server proved
     * the block's time in every ledger.
     */
    this.timestamp = timestamp;
    /** The heights as the parameter `at` of unverified routes, such as "12.40"; undefined for the present. */
    this.at = [...heights.values()].join(".") || undefined;
  }

  /**
   * Returns the late writes: those of cross-shard transactions that committed within the snapshot, but that a shard
   * applied only after it. Each is proved by its transaction's bundle.
   *
   * @returns {Promise<LateEntry[]>}
   */
  late() {
    this.#late ??= this.#proveLate();
    return this.#late;
  }

  async #proveLate() {
    if (!this.#lateIds) {
      throw new UnprovedError(UPGRADE);
    }
    const heightOf = (/** @type {string} */ ledger) => this.heights.get(ledger);
    const all = [];
    for (const id of new Set(this.#lateIds)) {
      const { json, parts } = await this.#prover.bundle(id);
      all.push(await proving((async () => lateEntries(parts, heightOf, json))(), json));
    }
    return all.flat();
  }

  /**
   * Returns whether an entry that was verified by a receipt belongs to this snapshot.
   *
   * @param {Entry} entry
   */
  async includes({ ledgerId = "", sequence, height = 0, timestamp = 0 }) {
    if (height <= (this.heights.get(ledgerId) ?? height)) {
      return this.#micros === undefined || timestamp <= this.#micros;
    }
    return (await this.late()).some((late) => late.ledgerId === ledgerId && late.sequence === sequence);
  }
}

/**
 * Resolves a requested point in time to a snapshot. Records the heights, and whatever stays unproved, in the prover's
 * verdict.
 *
 * @param {Prover} prover
 * @param {string} table
 * @param {Asked} asked
 * @param {TrustedLedger[]} used the ledgers that the read accesses
 * @returns {Promise<Moment>}
 */
export async function proveMoment(prover, table, asked, used) {
  const all = await prover.trust.ledgers(prover.signal);
  const { heights, micros } = asked;
  const isPresent = !heights && micros === undefined;
  let moment = new Moment(prover, new Map(), { lateIds: [] });
  if (used.length > 1) {
    prover.verdict.unproved.add("transactions");
  }
  const isOneHeight = heights?.length === 1 && used.length === 1;
  if (isOneHeight) {
    moment = await existing(prover, used, heights, { lateIds: [] });
  } else if (heights && heights.length !== all.length) {
    const cut = `a cut with a height for each of the ${all.length} shards, such as "12.40"`;
    throw new TypeError(`at must be a time or ${used.length === 1 ? "a height" : cut}, but is ${heights.join(".")}`);
  }
  const asksServer = isOneHeight
    ? asked.needsHeights && all.length === 1
    : !isPresent || asked.needsHeights || (asked.proved && used.length > 1);
  if (asksServer) {
    const prove = (/** @type {boolean} */ cosigned) => fetchMoment(prover, table, asked, used, cosigned);
    moment = await caughtUp(all, prove, prover.signal).catch((error) => {
      if (!isMissingRoute(error)) {
        throw error;
      }
      if (isPresent && asked.needsHeights) {
        throw new UnprovedError("the server cannot name its newest block: upgrade the server");
      }
      return isPresent ? moment : fromOldServer(prover, table, asked);
    });
  }
  for (const { id } of used) {
    const height = moment.heights.get(id);
    if (height !== undefined) {
      prover.verdict.heights.set(id, height);
    }
  }
  return moment;
}

/**
 * Returns the snapshot at the given heights, after checking that signed checkpoints cover them. Throws a `RefusedError`
 * with the reason `NO_SUCH_MOMENT` otherwise.
 *
 * @param {Prover} prover
 * @param {TrustedLedger[]} ledgers
 * @param {number[]} heights
 * @param {ConstructorParameters<typeof Moment>[2]} rest
 */
async function existing(prover, ledgers, heights, rest) {
  for (const [i, ledger] of ledgers.entries()) {
    const known = (await ledger.remembered())?.size ?? 0;
    const size = known > heights[i] ? known : (await ledger.newest(prover.signal, heights[i] + 1)).size;
    if (size <= heights[i]) {
      const message = `there is no block ${heights[i]}: the server has signed ${size} blocks of ledger ${ledger.id}`;
      throw new RefusedError({ status: 404, code: "NotFound", reason: "NO_SUCH_MOMENT", message });
    }
  }
  return new Moment(prover, new Map(ledgers.map(({ id }, i) => [id, heights[i]])), rest);
}

/**
 * Resolves a point in time on a 0.1.0 server, which cannot prove times. The heights for a time come from an unverified
 * scan.
 *
 * @param {Prover} prover
 * @param {string} table
 * @param {Asked} asked
 */
async function fromOldServer(prover, table, { heights, micros, proved }) {
  const { trust, signal } = prover;
  const all = await trust.ledgers(signal);
  if (micros !== undefined) {
    leaveTimeOpen(prover, proved);
    const query = { table, limit: 1, keys_only: true, at: formatTime(micros) };
    const form = new RegExp(`^\\d{1,15}(\\.\\d{1,15}){${all.length - 1}}$`);
    heights = await trust.http.json({ path: "scan", query, signal }, (page) =>
      all.length > 1 ? page.text("cut", form).split(".").map(Number) : [page.count("height")],
    );
  }
  return existing(prover, all, heights ?? [], { micros, lateIds: all.length > 1 ? undefined : [] });
}

/**
 * Records in the verdict that a block's time is unproved, or throws if the caller requires a proof.
 *
 * @param {Prover} prover
 * @param {boolean} [proved] whether the caller requires a proof
 * @param {"time" | "expiry"} [word]
 */
export function leaveTimeOpen({ verdict }, proved, word = "time") {
  if (proved) {
    throw new UnprovedError("the server does not show the headers that prove the time of a block: upgrade the server");
  }
  verdict.unproved.add(word);
}

/** @param {Fields} fields */
function readHeader(fields) {
  const bytes = base64(fields.text("header"), "header");
  return { ...parseHeader(bytes), bytes, path: fields.texts("block_path").map((hash) => base64(hash, "block_path")) };
}

/** @param {Fields} fields */
function readLedger(fields) {
  const [block, next] = ["block", "next"].map((name) =>
    fields.has(name) ? parseReceipt(JSON.stringify(fields.all[name])) : undefined,
  );
  return { height: fields.count("height"), checkpoint: parseCheckpoint(fields.text("checkpoint")), block, next };
}

/**
 * Fetches and checks the server's proof of a point in time, as docs/internals/LEDGER.md specifies under "Point in
 * time".
 *
 * @param {Prover} prover
 * @param {string} table
 * @param {Asked} asked
 * @param {TrustedLedger[]} used
 * @param {boolean} cosigned whether to request the other members' signatures
 */
async function fetchMoment(prover, table, { heights, micros, proved }, used, cosigned) {
  const { trust, signal, verdict } = prover;
  const all = await trust.ledgers(signal);
  const before = await Promise.all(all.map((ledger) => ledger.remembered()));
  const written = all.map((ledger) => ledger.ownBlocks);
  const query = { table, at: micros === undefined ? heights?.join(".") : formatTime(micros), cosigned };
  const { json, shown, headers, lateIds } = await trust.http.send({ path: "ledger/moment", query, signal }, (json) => {
    const answer = Fields.ofSuccess(json);
    const headers = answer.has("headers") ? answer.list("headers").map(readHeader) : [];
    return { json, shown: answer.list("ledgers").map(readLedger), headers, lateIds: answer.texts("late") };
  });
  if (shown.length !== all.length) {
    throw new UnprovedError(`the moment has ${shown.length} ledgers, but the database has ${all.length}`, json);
  }
  const times = [];
  for (const [i, ledger] of all.entries()) {
    await ledger.checkSigned(shown[i].checkpoint, json);
    await ledger.checkNotOlder(shown[i].checkpoint, before[i], signal);
    times.push(await proving(timesOf(ledger, shown[i], headers), json));
    // The checkpoint need not cover this client's own writes if the caller gave heights, or if a later block already
    // bounds the time.
    const own = heights || (micros !== undefined && times[i].next !== undefined) ? 0 : written[i];
    const floor = Math.max(before[i]?.size ?? 0, own);
    const wanted = { height: heights?.[i], micros, floor, slack: all.length > 1 ? SHARD_SLACK : 0n };
    await proving(checkLedger(shown[i], times[i], wanted), json);
  }
  for (const [i, ledger] of all.entries()) {
    await ledger.advance(shown[i].checkpoint, before[i], signal);
  }
  for (const ledger of used) {
    const [{ height, checkpoint }, { block, next }] = [shown[ledger.shard], times[ledger.shard]];
    prover.note(ledger, checkpoint);
    if (micros !== undefined && block !== undefined && height + 1 === checkpoint.size) {
      verdict.unproved.add("later-block");
    } else if (micros !== undefined && (block === undefined || next === undefined)) {
      leaveTimeOpen(prover, proved);
    }
  }
  if (micros !== undefined && all.length > 1) {
    verdict.unproved.add("last-seconds");
  }
  const blocks = times.flatMap(({ block }) => block ?? []);
  const timestamp = blocks.length === all.length ? Math.max(...blocks) : undefined;
  return new Moment(prover, new Map(all.map(({ id }, i) => [id, shown[i].height])), { micros, lateIds, timestamp });
}

/**
 * Returns the proved timestamps of a snapshot's last block in one ledger, and of the following block. Each comes from a
 * receipt or else a block header, and is undefined if the server sent neither.
 *
 * @param {TrustedLedger} ledger
 * @param {Shown} shown
 * @param {Header[]} headers
 */
async function timesOf({ id, signers, threshold }, { height, checkpoint, block, next }, headers) {
  /** @type {(receipt: Shown["block"], expected: number) => Promise<number | undefined>} */
  const timeOf = async (receipt, expected) => {
    if (receipt) {
      const { header } = await checkParsed(receipt, signers, threshold);
      must(receipt.checkpoint.note === checkpoint.note, "a block has another checkpoint than the moment");
      must(header.height === expected, `it shows block ${header.height} in place of block ${expected}`);
      return header.timestamp;
    }
    const header = headers.find((one) => one.ledgerId === id && one.height === expected);
    must(
      !header ||
        (expected < checkpoint.size &&
          (await leadsTo(checkpoint.root, await leafHash(header.bytes), expected, checkpoint.size, header.path))),
      `the header of block ${expected} is not in its checkpoint`,
    );
    return header?.timestamp;
  };
  return { block: await timeOf(block, height), next: await timeOf(next, height + 1) };
}

/**
 * Checks that the server's height for one ledger matches the request, and is recent enough. Block timestamps never
 * decrease, so the height is right for a time if that time lies between its block and the next.
 *
 * @param {Shown} shown
 * @param {{block?: number, next?: number}} times
 * @param {{height?: number, micros?: bigint, floor: number, slack: bigint}} wanted `floor` is the minimum block count.
 *     `slack` is how many microseconds the next block may precede the time
 */
async function checkLedger({ height, checkpoint }, { block, next }, wanted) {
  const { micros, floor, slack } = wanted;
  must(height < checkpoint.size, `block ${height} is not within the checkpoint`);
  must(height === (wanted.height ?? height), `it is about block ${height}, not ${wanted.height}`);
  const blocks = wanted.height === undefined && micros === undefined ? height + 1 : checkpoint.size;
  must(blocks >= floor, `it is too old: it shows the state after ${blocks} blocks, but ${floor} are needed`);
  if (micros !== undefined) {
    must(block === undefined || block <= micros || height === 0, `block ${height} is later than the time`);
    must(next === undefined || next > micros - slack, `block ${height + 1} is not later than the time`);
  }
}
