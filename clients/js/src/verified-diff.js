// Derives the changes between two points in time from receipts. The server's unverified diff, or a state proof,
// determines which receipts to fetch.

import { ChangedField } from "./changed-field.js";
import { toBase64 } from "./codec.js";
import { diffPages, keysOf, plainDiff } from "./diff.js";
import { BlockDbError, RefusedError, UnprovedError } from "./errors.js";
import { Matcher, Row } from "./find/matcher.js";
import { countersOf, gapsOf } from "./find/search.js";
import { leaveTimeOpen, parseAt, proveMoment } from "./moment.js";
import { Paging } from "./paging.js";
import { rangeOf } from "./reads.js";
import { Prover } from "./receipts.js";
import { Timeline } from "./timeline.js";
import { authorFilter, parseAuthor } from "./verifier/author.js";
import { KINDS } from "./verifier/question.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { Moment } from "./moment.js"
 * @import { ProvedReads } from "./proved.js"
 * @import { Reads } from "./reads.js"
 * @import { ChangeEvent, DiffOptions, RecordChange } from "./types.js"
 * @typedef {Pick<Moment, "at" | "heights" | "includes"> & {timestamp?: number}} State the snapshot at one end of the
 *     period
 * @typedef {{state: State, time: number, isTimeClaimed: boolean}} Bound one end of the period. `time` is for expiry
 *     checks, in microseconds since the Unix epoch. `isTimeClaimed` says that the server supplied that time without
 *     proof
 */

/** The prefix of the server's warning that an author filter omits entries with several users or references. */
const LEFT_OUT = "The filter leaves out entries ";

const leftOutError = () =>
  new BlockDbError(
    "EntriesLeftOut",
    "a verified list for this author could lack changes, because it leaves out entries by 'several users', with an overruled user or with several references: ask without the author",
  );

/**
 * Returns whether an author that fails the filter `wanted` may still include the wanted user or reference, because the
 * author stands for several users or lists several references.
 *
 * @param {string} author as recorded in the ledger
 * @param {string} wanted
 */
function isLeftOut(author, wanted) {
  const [{ principal, onBehalfOf, reference = "" }, asked] = [parseAuthor(author), parseAuthor(wanted)];
  const several = onBehalfOf === "several users" || reference.startsWith("overrules another user");
  if (!(several || reference.includes("| also "))) {
    return false;
  }
  if (!asked.onBehalfOf) {
    return several && !/^[0-9a-f]{16}$/.test(wanted);
  }
  if (several && asked.reference?.includes("#")) {
    return true; // The filter may be a single login name that contains "#", such as /eve#EXT#@corp.example.
  }
  return (
    (several || asked.onBehalfOf === onBehalfOf) &&
    (asked.principal || principal) === principal &&
    (!asked.reference ||
      reference.includes("| also others") ||
      `| also ${reference} | `.includes(`| also ${asked.reference} | `))
  );
}

/**
 * Yields the verified changes of a period. With `proved`, state proofs also show that no written record is missing.
 *
 * @param {Reads} reads
 * @param {ProvedReads | undefined} proved
 * @param {DiffOptions} options
 * @param {Paging} paging receives the server's warnings and recording gaps
 * @returns {AsyncGenerator<RecordChange, void>}
 */
export async function* verifiedDiff(reads, proved, options, paging) {
  const { table = "default", kinds = [] } = options;
  if (!kinds.every((kind) => KINDS.includes(kind))) {
    throw new TypeError(`a kind is one of ${KINDS.join(", ")}, but the kinds are ${kinds.join(", ")}`);
  }
  const prover = new Prover(reads.trust(), options);
  const [from, to] = await provePeriod(prover, proved, { ...options, table });
  const diff = new VerifiedDiff(prover, from, to, { ...options, table }, paging);
  yield* proved ? diff.complete(proved) : diff.listed(reads);
}

/**
 * Resolves and proves the two ends of a diff's period.
 *
 * @param {Prover} prover
 * @param {ProvedReads | undefined} proved
 * @param {DiffOptions & {table: string}} options
 * @returns {Promise<Bound[]>}
 */
async function provePeriod(prover, proved, { table, from, to, signal }) {
  const ledgers = await prover.trust.ledgers(signal);
  await proved?.locateTransactions(signal);
  const asked = [from === undefined ? { micros: 0n } : parseAt(from), parseAt(to)];
  const prove = (/** @type {number} */ i) =>
    proveMoment(prover, table, { ...asked[i], needsHeights: true, proved: !!proved }, ledgers);
  const start = Number(asked[0].micros);
  /**
   * The state before the database existed, for a period without `from`, or with a `from` that the server says precedes
   * the first block. Each entry's proved timestamp is still compared with that time.
   *
   * @type {State}
   */
  const unborn = { at: undefined, heights: new Map(), includes: async ({ timestamp = 0 }) => timestamp <= start };
  const first =
    from === undefined
      ? unborn
      : await prove(0).catch((error) => {
          if (error instanceof RefusedError && error.reason === "NO_SUCH_MOMENT" && start < Date.now() * 1000) {
            return unborn;
          }
          throw error;
        });
  const last = await prove(1);
  if ([...first.heights].some(([id, height]) => height > (last.heights.get(id) ?? 0))) {
    throw new TypeError("the period ends before it begins: from must be the earlier point in time");
  }
  const now = Date.now() * 1000;
  return Promise.all(
    [first, last].map(async (state, i) => {
      const { heights, micros = now } = asked[i];
      if (!heights || state.timestamp !== undefined) {
        return { state, time: Number(heights ? state.timestamp : micros), isTimeClaimed: false };
      }
      const empty = { table, from: state.at, to: state.at, toKey: "\0", signal };
      const claimed = await diffPages(prover.trust.http, empty, (page) => [page.object("to").count("time")]).next();
      return { state, time: Number(claimed.value), isTimeClaimed: true };
    }),
  );
}

/** Derives the verified changes for one call of `diff`. */
class VerifiedDiff {
  #prover;
  #from;
  #to;
  #options;
  #paging;
  #matcher;
  #field;
  #counters;
  #isProved = false;

  /**
   * @param {Prover} prover
   * @param {Bound} from
   * @param {Bound} to
   * @param {DiffOptions & {table: string}} options
   * @param {Paging} paging
   */
  constructor(prover, from, to, options, paging) {
    this.#paging = paging;
    this.#prover = prover;
    this.#from = from;
    this.#to = to;
    this.#options = options;
    this.#matcher = options.where?.trim() ? new Matcher({ where: options.where }) : undefined;
    this.#field = options.changedField ? new ChangedField(options.changedField) : undefined;
    this.#counters = this.#matcher ? countersOf(this.#matcher) : [];
  }

  /**
   * Yields the server's unverified diff without values. Its rows are only hints as to which receipts to fetch.
   *
   * @param {DiffOptions} [filters] overrides the call's options
   */
  async *#hints(filters) {
    const [from, to] = [this.#from, this.#to].map(({ state, time }) => state.at && `${state.at}@${Math.max(0, time)}`);
    const asked = { ...this.#options, onGaps: undefined, verdict: undefined, ...filters, from, to, keysOnly: true };
    const paging = new Paging();
    const isWanted = await authorFilter(asked.author ?? "");
    const takeWarnings = () => {
      this.#paging.note(paging.notes);
      if (paging.notes.warnings.some((warning) => warning.startsWith(LEFT_OUT))) {
        throw leftOutError();
      }
    };
    for await (const hint of plainDiff(this.#prover.trust.http, asked, paging)) {
      takeWarnings();
      // Reject an author filter that matches only a principal's name. Receipts have ids, not names, so the result would
      // be empty.
      const wanted = asked.author ?? "";
      const named = hint.events.find(
        ({ author, authorName }) => authorName && `${wanted}/`.startsWith(`${authorName}/`) && !isWanted(author),
      );
      if (named) {
        throw new TypeError(
          `the name of an author is not proved: give the id, perhaps ${parseAuthor(named.author).principal}`,
        );
      }
      yield hint;
    }
    takeWarnings();
  }

  /**
   * Yields the changes that the server lists, each verified by receipts. Nothing proves that the list is complete.
   *
   * @param {Reads} reads
   */
  async *listed(reads) {
    const { table, signal } = this.#options;
    const { fits } = rangeOf(keysOf(this.#options));
    this.#prover.verdict.unproved.add("newest").add("complete");
    /** @type {RecordChange | undefined} */
    let previous;
    for await (const hint of this.#hints({ onGaps: this.#options.onGaps, verdict: this.#prover.verdict })) {
      if (!fits(hint, previous)) {
        throw new UnprovedError("the server lists a key that was not asked for, or is out of order");
      }
      previous = hint;
      const sequences =
        hint.eventCount > hint.events.length
          ? await sequencesOf(reads.history(hint.key, { table, signal, verify: false }))
          : [...hint.events.map((event) => event.sequence), hint.baseSequence ?? []].flat();
      const change = await this.#derive(hint.key, sequences, true);
      if (!change) {
        throw new UnprovedError("the server lists a key whose receipts show no such change");
      }
      yield change;
    }
  }

  /**
   * Yields all changes, without relying on the server's list except for erasures. A state proof at the end of the
   * period gives the latest revision of every key, including deleted keys.
   *
   * @param {ProvedReads} proved
   */
  async *complete(proved) {
    const { table, pageSize, signal } = this.#options;
    const asked = { table, at: this.#to.state.at, pageSize, signal };
    this.#isProved = true;
    this.#prover.verdict.unproved.add("erasures");
    if (this.#options.author) {
      await this.#hints().next(); // Called only to reject a filter by a principal's name.
    }
    const erased = new Set();
    const unfiltered = { author: undefined, where: undefined, changedField: undefined };
    for await (const { key } of this.#hints({ ...unfiltered, kinds: ["erased"] })) {
      erased.add(toBase64(key));
    }
    for await (const newest of proved.newest(this.#prover, { ...asked, ...keysOf(this.#options) })) {
      const { key, ledgerId = "", height = 0 } = newest;
      const expiry = this.#expiryOf(newest);
      const hasErasure = erased.has(toBase64(key));
      if (
        hasErasure ||
        height > (this.#from.state.heights.get(ledgerId) ?? -1) ||
        (expiry > this.#from.time && expiry <= this.#to.time) ||
        (await this.#prover.complete(newest)).state === "erased"
      ) {
        const change = await this.#derive(key, await sequencesOf(proved.history(key, asked)), hasErasure);
        yield* change ? [change] : [];
      }
    }
    const gaps = gapsOf(this.#counters);
    if (gaps.length > 0) {
      this.#prover.verdict.unproved.add("gaps");
      this.#options.onGaps?.(gaps);
    }
  }

  /**
   * Returns a revision's expiry time, or Infinity if it has none. If the revision can expire and a bound's time is
   * unproved, notes that in the verdict, or throws in a proved diff.
   *
   * @param {{expiresAt?: number}} revision
   */
  #expiryOf({ expiresAt }) {
    if (expiresAt && (this.#from.isTimeClaimed || this.#to.isTimeClaimed)) {
      leaveTimeOpen(this.#prover, this.#isProved, "expiry");
    }
    return expiresAt ?? Infinity;
  }

  /**
   * Fetches and verifies a key's revisions up to the end of the period, and returns them oldest first.
   *
   * @param {Uint8Array} key
   * @param {number[]} sequences
   * @param {boolean} withOlder whether to include revisions that were already superseded at the start of the period
   */
  async #revisions(key, sequences, withOlder) {
    const revisions = [];
    for (const sequence of [...new Set(sequences)].sort((one, other) => other - one)) {
      const entry = await this.#prover.entry({ table: this.#options.table, key, sequence });
      if (!entry) {
        throw new UnprovedError(`the server names entry ${sequence}, but has no receipt for it`);
      }
      if (await this.#to.state.includes(entry)) {
        revisions.push(entry);
      }
      if (!withOlder && (await this.#from.state.includes(entry))) {
        break;
      }
    }
    return revisions.reverse();
  }

  /**
   * Derives a record's change from the receipts of the given revisions. Returns undefined if the record has no change
   * that matches the filters.
   *
   * @param {Uint8Array} key
   * @param {number[]} sequences
   * @param {boolean} withOlder whether to include revisions that were already superseded at the start of the period
   */
  async #derive(key, sequences, withOlder) {
    const [from, to] = [this.#from, this.#to];
    /** @type {Timeline<Entry>} */
    const record = new Timeline();
    for (const entry of await this.#revisions(key, sequences, withOlder)) {
      const expiry = this.#expiryOf(entry);
      if (await from.state.includes(entry)) {
        record.begin(entry, !entry.deleted && expiry > from.time);
      } else {
        record.write(entry);
      }
      const erasure = entry.proof?.erasure;
      if (erasure && (await to.state.includes(erasure)) && !(await from.state.includes(erasure))) {
        record.note("erased", entry, erasure);
      }
    }
    record.expire(to.time);
    const { kinds, author } = this.#options;
    /** @type {(event: ChangeEvent & {entry: Entry}) => boolean} */
    const isKept = (event) =>
      (!kinds?.length || kinds.includes(event.kind)) && (!this.#field || record.changesField(event, this.#field));
    /**
     * Tests a revision against `where`. A withheld value counts as a match, so that withholding cannot hide a record.
     *
     * @type {(entry: Entry) => boolean | undefined}
     */
    const matches = ({ value, state }) => (value ? this.#matcher?.matches(new Row(value)) : state === "withheld");
    const isWanted = author === undefined ? () => true : await authorFilter(author);
    const others = record.events.filter((event) => !isWanted(event.author));
    if (this.#isProved && author && others.some((event) => mayBeNamed(event.author, author))) {
      this.#prover.verdict.unproved.add("author");
    }
    const hasLeftOut = author && others.some((event) => isLeftOut(event.author, author) && isKept(event));
    if (hasLeftOut && (!this.#matcher || record.values.some(matches))) {
      throw leftOutError();
    }
    if (!record.events.some((event) => isWanted(event.author) && isKept(event))) {
      return undefined;
    }
    for (const { value } of this.#matcher ? record.values.filter(({ state }) => state !== "withheld") : []) {
      const row = new Row(value);
      for (const counter of this.#counters) {
        counter.count(row);
      }
    }
    return !this.#matcher || record.values.some(matches) ? record.change(key) : undefined;
  }
}

/**
 * Returns whether the author filter `wanted` could be the name of an author's principal, rather than an id or an end
 * user. Names are not signed, so no proof can rule that out.
 *
 * @param {string} author
 * @param {string} wanted
 */
function mayBeNamed(author, wanted) {
  return /^[0-9a-f]{16}$/.test(parseAuthor(author).principal) && !/^([0-9a-f]{16})?(\/|$)/.test(wanted);
}

/** @param {AsyncIterable<Entry>} entries */
async function sequencesOf(entries) {
  const sequences = [];
  for await (const { sequence } of entries) {
    sequences.push(sequence);
  }
  return sequences;
}
