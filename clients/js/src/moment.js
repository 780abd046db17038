// Turns the `at` of a verified read into a height for each ledger, and proves it as far as the server allows.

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
 * @typedef {{heights?: number[], micros?: bigint, needsHeights?: boolean, proved?: boolean}} Asked the present has neither
 *   heights nor a time. With `needsHeights` it gets heights, and heights get their time. With `proved`, a time must be proved
 * @typedef {ReturnType<typeof readLedger>} Shown
 * @typedef {ReturnType<typeof readHeader>} Header
 */

/** With shards, the cut of a time may drop the blocks of so many microseconds. */
const SHARD_SLACK = 2_000_000n;

const UPGRADE = "this server cannot name the transactions that end after a cut: upgrade the server";

/** @param {At} [at] */
export const textOf = (at) => (at instanceof Date ? at.toISOString() : at);

/**
 * A date is its end in UTC, and today's date is the present.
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
 * The time at which a verified read judges expiry, in microseconds.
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

/** The state that a read is about. */
export class Moment {
  #prover;
  #micros;
  #lateIds;
  /** @type {Promise<LateEntry[]> | undefined} */
  #late;

  /**
   * @param {Prover} prover
   * @param {Map<string, number>} heights by ledger id; empty for the present, as each proof shows it
   * @param {{micros?: bigint, lateIds: string[] | undefined, timestamp?: number}} rest the ids are undefined if the server
   *   cannot name them
   */
  constructor(prover, heights, { micros, lateIds, timestamp }) {
    this.#prover = prover;
    this.#micros = micros;
    this.#lateIds = lateIds;
    this.heights = heights;
    /** The time of the newest of these blocks, if the server has shown their headers. */
    this.timestamp = timestamp;
    /** As the routes without proofs take it. */
    this.at = [...heights.values()].join(".") || undefined;
  }

  /**
   * The writes of transactions that are committed within the cut, and that their shards have finished after it.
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
   * Whether an entry with a receipt belongs to this state.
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
 * @param {Prover} prover
 * @param {string} table
 * @param {Asked} asked
 * @param {TrustedLedger[]} used the ledgers that hold the answer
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
 * The moment of some heights, if checkpoints show that they exist.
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
 * A server of release 0.1.0 proves no time, so a listing names the heights.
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
 * @param {Prover} prover
 * @param {boolean} [proved] whether the caller has asked for a proof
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
 * @param {Prover} prover
 * @param {string} table
 * @param {Asked} asked
 * @param {TrustedLedger[]} used
 * @param {boolean} cosigned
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
    // A state that a later block or the question itself ends needs none of the client's own writes.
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
 * The times of a moment's block and of the next one, by their receipts or else by their headers, as far as these are shown.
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
 * Block times never go back, so a block and the next one enclose a time.
 *
 * @param {Shown} shown
 * @param {{block?: number, next?: number}} times
 * @param {{height?: number, micros?: bigint, floor: number, slack: bigint}} wanted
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
