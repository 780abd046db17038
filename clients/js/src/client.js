import { parseJson, toKey } from "./codec.js";
import { activity, diffTotals, plainDiff } from "./diff.js";
import { messageOf } from "./errors.js";
import { evidenceCall, fetchEvidence } from "./evidence.js";
import { Http } from "./http.js";
import { checked, defaultPutOptions } from "./options.js";
import { Paging, pageable } from "./paging.js";
import { ProvedReads } from "./proved.js";
import { Reads } from "./reads.js";
import { Prover } from "./receipts.js";
import { transact } from "./transaction.js";
import { Trust } from "./trust.js";
import { verifiedDiff } from "./verified-diff.js";
import { parsePolicy } from "./verifier/witnesses.js";
import { reporters } from "./warnings.js";
import { watch } from "./watch.js";
import { Writes } from "./writes.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { ActivityEntry, ActivityOptions, ErasedRevisions, EraseOptions, Erasure, Listing, Value } from "./types.js"
 * @import { Bundle, Bytes, Call, CallOptions, Change, Checkpoint, Commit, DiffOptions, DiffTotals, RecordChange } from "./types.js"
 * @import { Condition, EvidenceFile, EvidenceOptions, FindOptions, AgedGetOptions, Group, GroupOptions, HistoryOptions } from "./types.js"
 * @import { Operation, Options, ProofOptions, PutOptions, ReadOptions, RequestOptions, ScanOptions } from "./types.js"
 * @import { Table, TransactOptions, Transaction, VerifiedOptions, WatchOptions, WriteOptions } from "./types.js"
 */

/**
 * A client of a BlockDB server, or of several that serve the same database. One is enough for a program, and its calls may
 * overlap. It retries without writing twice.
 *
 * With `keys`, each entry that it returns is proved by its receipt. No receipt proves that a key is absent, that a revision is
 * the newest one, or that a list is complete. The mode `proved` proves these too.
 */
export class BlockDb {
  #http;
  #reads;
  #writes;
  #proved;
  #reporter;

  /**
   * @param {string | readonly string[]} address such as "http://localhost:8080"
   * @param {Options} [options]
   */
  constructor(address, options = {}) {
    this.#http = new Http([address].flat(), checked("BlockDb", options));
    if (options.fastGet && !options.proved) {
      throw new TypeError("fastGet changes only proved gets: add proved: true, or leave it out");
    }
    // Keys that are undefined by mistake must not switch the verification off.
    const trust =
      "keys" in options || options.proved || options.threshold || options.checkpoints
        ? new Trust(this.#http, options)
        : undefined;
    this.#proved = trust && options.proved ? new ProvedReads(trust, options.fastGet) : undefined;
    this.#reporter = reporters(options.onWarning);
    this.#reads = new Reads(this.#http, trust, !this.#proved);
    this.#writes = new Writes(this.#http, trust, this.#proved);
  }

  /**
   * @param {ReadOptions} options
   * @returns {ProvedReads | Reads}
   */
  #readsFor({ verify = true }) {
    return (verify && this.#proved) || this.#reads;
  }

  /**
   * Resolves when the value is on disk, and with `verify: true` when that is proved. In a write-once table, the same value again gives the first commit.
   *
   * @param {Bytes} key
   * @param {Value} value
   * @param {PutOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<Commit>}
   */
  async put(key, value, options = defaultPutOptions(value), ...surplus) {
    return this.#writes.batch([{ ...checked("put", options, surplus), type: "put", key, value }], options);
  }

  /**
   * Deletes a key of a versioned table. Its history stays. The server refuses if the key is absent.
   *
   * @param {Bytes} key
   * @param {WriteOptions & Pick<Condition, "ifSequence">} [options]
   * @param {...never} surplus
   * @returns {Promise<Commit>}
   */
  async delete(key, options = {}, ...surplus) {
    return this.#writes.batch([{ ...checked("delete", options, surplus), type: "delete", key }], options);
  }

  /**
   * Writes all operations, or none if one of them is refused.
   *
   * @param {readonly Operation[]} operations
   * @param {WriteOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<Commit>}
   */
  async batch(operations, options = {}, ...surplus) {
    for (const operation of operations) {
      checked(operation.type === "delete" ? "a delete of a batch" : "a put of a batch", operation);
    }
    return this.#writes.batch(operations, checked("batch", options, surplus));
  }

  /**
   * Runs a function in a transaction, commits it, and returns the function's result. If the function throws, nothing is
   * written. After a conflict or a lost connection it runs again, so it must not do anything that cannot be repeated.
   *
   * @template T
   * @param {(transaction: Transaction) => T | Promise<T>} work
   * @param {TransactOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<T>}
   */
  async transact(work, options = {}, ...surplus) {
    checked("transact", options, surplus);
    return transact({ http: this.#http, reads: this.#reads, writes: this.#writes }, work, options);
  }

  /**
   * Destroys the value of one revision in an erasable table. Erasing it again has no effect. Only admins may.
   *
   * @param {Bytes} key
   * @param {EraseOptions & { sequence: number }} options
   * @param {...never} surplus
   * @returns {Promise<Erasure>}
   */
  async erase(key, options, ...surplus) {
    return this.#writes.erase(key, checked("erase", options, surplus));
  }

  /**
   * As `erase`, for all revisions of a record, or with "older" for all but the newest. If one cannot be erased, none is. After a
   * failure, repeat the call: it erases what is left, and what was written since. A server of 0.3.0 or older refuses it.
   *
   * @param {Bytes} key
   * @param {EraseOptions & { revisions: "all" | "older" }} options
   * @param {...never} surplus
   * @returns {Promise<ErasedRevisions>}
   */
  async eraseRevisions(key, options, ...surplus) {
    return this.#writes.eraseRevisions(key, checked("eraseRevisions", options, surplus));
  }

  /**
   * Declares an index for `find`, which the server builds in the background. Declaring it again has no effect. Only admins may.
   *
   * @param {string} table
   * @param {string} name
   * @param {string} fields such as "customer.id, date:desc"
   * @param {{ unique?: boolean } & CallOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<void>}
   */
  async createIndex(table, name, fields, options = {}, ...surplus) {
    const { unique, signal } = checked("createIndex", options, surplus);
    if (![table, name, fields].every((text) => typeof text === "string")) {
      throw new TypeError("createIndex takes the table, the name and the fields as strings");
    }
    return this.#writes.createIndex({ table, name, fields, unique }, signal);
  }

  /**
   * Creates a table. One that exists keeps its rule, and `differences` says what is not as asked.
   *
   * @param {string} name
   * @param {Pick<Table, "policy"> & { erasable?: boolean; proved?: boolean; require?: string } & CallOptions} options
   * @param {...never} surplus
   * @returns {Promise<Table>}
   */
  async createTable(name, options, ...surplus) {
    checked("createTable", options, surplus);
    const { policy, erasable = false, proved, require, signal } = options;
    return this.#writes.createTable({ name, policy, erasable, proved, require }, signal);
  }

  /**
   * Sets what a table requires of later values. Others are refused with the reason `RULE_VIOLATED`. Only admins may.
   *
   * @param {string} name
   * @param {string} condition as in `find`; empty for no rule
   * @param {CallOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<Table>}
   */
  async setRule(name, condition, options = {}, ...surplus) {
    return this.#writes.setRule(name, condition, checked("setRule", options, surplus).signal);
  }

  /**
   * Sets whether tables that were not created take writes. Only admins may.
   *
   * @param {boolean} allowed
   * @param {CallOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<void>}
   */
  async setImplicitTables(allowed, options = {}, ...surplus) {
    return this.#writes.setImplicitTables(allowed, checked("setImplicitTables", options, surplus).signal);
  }

  /**
   * Switches the proofs of state of a table on or off. Only admins may.
   *
   * @param {string} name
   * @param {boolean} proved
   * @param {CallOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<Table>}
   */
  async setProved(name, proved, options = {}, ...surplus) {
    checked("setProved", options, surplus);
    return this.#writes.setProved(name, proved, options.signal);
  }

  /**
   * The tables, as the server lists them.
   *
   * @param {CallOptions} [options]
   * @returns {Promise<Table[]>}
   */
  async tables(options = {}) {
    checked("tables", options);
    return this.#writes.tables(options.signal);
  }

  /**
   * The newest value of a key; undefined if it was never written, was deleted, or has expired.
   *
   * @param {Bytes} key
   * @param {AgedGetOptions} [options]
   * @returns {Promise<Entry | undefined>}
   */
  async get(key, options = {}) {
    checked("get", options);
    return this.#readsFor(options).get(key, options, new Paging(this.#reporter(options.table)));
  }

  /**
   * The entries of a table in the order of their keys. Pages are fetched as they are needed, and show one moment.
   *
   * @param {ScanOptions} [options]
   * @returns {Listing<Entry>}
   */
  scan(options = {}) {
    checked("scan", options);
    return pageable(this.#reporter(options.table), (paging) => this.#readsFor(options).scan(options, paging));
  }

  /**
   * The entries whose JSON values meet a condition, as the server finds them. Pages are fetched as in `scan`.
   *
   * @param {FindOptions} options
   * @returns {Listing<Entry>}
   */
  find(options) {
    checked("find", options);
    return pageable(this.#reporter(options.table), (paging) => this.#reads.find(options, paging));
  }

  /**
   * Counts and exact sums of the entries that a search finds. They have no proof: with keys, pass `verify: false`.
   *
   * @param {GroupOptions} options
   * @returns {AsyncGenerator<Group, void>}
   */
  groups(options) {
    checked("groups", options);
    return this.#reads.groups(options, new Paging(this.#reporter(options.table)));
  }

  /**
   * The records that were added, changed, deleted, expired or erased between two moments, in the order of their keys.
   *
   * @param {DiffOptions} [options]
   * @returns {Listing<RecordChange>}
   */
  diff(options = {}) {
    checked("diff", options);
    return pageable(this.#reporter(options.table), (paging) => {
      if (!this.#reads.verifies(options)) {
        return plainDiff(this.#http, options, paging);
      }
      paging.requireWhole("a verified diff");
      return verifiedDiff(this.#reads, this.#proved, options, paging);
    });
  }

  /**
   * The writes, deletes and erasures of all tables, the newest first. They have no proof: with keys, pass `verify: false`.
   *
   * @param {ActivityOptions} [options]
   * @returns {Listing<ActivityEntry>}
   */
  activity(options = {}) {
    checked("activity", options);
    if (this.#reads.verifies(options)) {
      throw new TypeError("no receipt proves a list of activity: pass verify: false to take the server's word");
    }
    return pageable(this.#reporter(options.table ?? null), (paging) => activity(this.#http, options, paging));
  }

  /**
   * Counts these records, and adds up the fields of `sum` before and after. That has no proof: with keys, pass `verify: false`.
   *
   * @param {DiffOptions & {sum?: string}} [options]
   * @returns {Promise<DiffTotals>}
   */
  async diffTotals(options = {}) {
    checked("diffTotals", options);
    if (this.#reads.verifies(options)) {
      throw new TypeError("no receipt proves a count or a sum: pass verify: false to take the server's word");
    }
    return diffTotals(this.#http, options, new Paging(this.#reporter(options.table)));
  }

  /**
   * All revisions of a key with its deletions, the oldest first, or with `reverse` the newest. Pages are fetched as in `scan`.
   *
   * @param {Bytes} key
   * @param {HistoryOptions} [options]
   * @returns {Listing<Entry>}
   */
  history(key, options = {}) {
    checked("history", options);
    return pageable(this.#reporter(options.table), (paging) => this.#readsFor(options).history(key, options, paging));
  }

  /**
   * Follows new entries, each once and in the order of its ledger, also across lost connections. Resolves when it is
   * connected. To end it, leave the loop, call `return`, or abort the signal.
   *
   * @param {WatchOptions} [options]
   * @returns {Promise<AsyncGenerator<Change, void>>}
   */
  async watch(options = {}) {
    checked("watch", options);
    return watch(this.#http, this.#reads, options);
  }

  /**
   * The proved entry of a key with this sequence, or its newest one. It may be a deletion, or have expired. Needs keys.
   * `witnesses` is the text of a policy, whose witnesses must have cosigned the receipt. Each shard has system tables of its
   * own, and `ledgerId` chooses among them; default: shard 0.
   *
   * @param {Bytes} key
   * @param {{ table?: string; sequence?: number; witnesses?: string; ledgerId?: string } & VerifiedOptions} [options]
   * @returns {Promise<Entry | undefined>}
   */
  async receipt(key, options = {}) {
    checked("receipt", options);
    const { table = "default", sequence, witnesses = "", ledgerId } = options;
    // A policy that is undefined by mistake must not switch the demand off.
    const policy =
      "witnesses" in options
        ? await parsePolicy(witnesses).catch((error) => {
            throw new TypeError(`the option witnesses is wrong: ${messageOf(error)}`);
          })
        : undefined;
    const wanted = { table, key: toKey(key), sequence, ledgerId, witnesses: policy };
    return new Prover(this.#reads.trust(), options).entry(wanted);
  }

  /**
   * A whole proof of state, after checking it, as `check-state` and `checkState` read it. Needs the mode `proved`.
   *
   * @param {ProofOptions} [options]
   * @returns {Promise<string>}
   */
  async stateProof(options = {}) {
    checked("stateProof", options);
    if (!this.#proved) {
      throw new TypeError("a proof of state needs a client with the options keys and proved: true");
    }
    return this.#proved.proof(options);
  }

  /**
   * The proof that all of a transaction has happened, after checking it. Needs keys.
   *
   * @param {string} transactionId
   * @param {VerifiedOptions} [options]
   * @returns {Promise<Bundle>}
   */
  async bundle(transactionId, options = {}) {
    checked("bundle", options);
    const { json, parts } = await new Prover(this.#reads.trust(), options).bundle(transactionId);
    const writes = parts.flatMap(
      ({
        outcome: {
          header: { ledgerId, height },
        },
        entries,
        first,
      }) =>
        entries.map(({ table, key, deleted }, i) => ({ table, key, deleted, ledgerId, sequence: first + i, height })),
    );
    return { json, writes };
  }

  /**
   * An evidence file of the record `key`, of all records with `prefix`, of the whole table, or of a `question`. Its
   * data is checked with the client's keys and checkpoints. Look at `revealedKeys` before you hand it out.
   *
   * @param {EvidenceOptions} [options]
   * @returns {Promise<EvidenceFile>}
   */
  async evidenceFile(options = {}) {
    checked(evidenceCall(options), options);
    return fetchEvidence(this.#reads.trust(), options);
  }

  /**
   * Only the HTML of `evidenceFile`.
   *
   * @param {EvidenceOptions} [options]
   * @returns {Promise<string>}
   */
  async evidence(options = {}) {
    return (await this.evidenceFile(options)).html;
  }

  /**
   * The newest checkpoint of each ledger, after checking that it continues the remembered one. Needs keys.
   *
   * @param {CallOptions} [options]
   * @returns {Promise<Checkpoint[]>}
   */
  async checkpoints(options = {}) {
    checked("checkpoints", options);
    const ledgers = await this.#reads.trust().ledgers(options.signal);
    const newest = await Promise.all(ledgers.map((ledger) => ledger.newest(options.signal)));
    return newest.map(({ size, note }, shard) => ({ ledgerId: ledgers[shard].id, size, note }));
  }

  /**
   * Calls a route for which the client has no method, and returns the JSON of its answer. Nothing in the answer is proved.
   * Only a GET is repeated after it may have arrived.
   *
   * @template [T=unknown]
   * @param {string} path below /api/v1/, such as "ledger/blocks", or from the root, such as "/health"
   * @param {RequestOptions & { number?: (literal: string) => unknown }} [given] `number` is as in `Entry.json`; default: `Number`
   * @returns {Promise<T>}
   */
  async request(path, given = {}) {
    const { number = Number, ...options } = checked("request", given);
    return this.#http.send(callOf(path, options), (text) => /** @type {T} */ (parseJson(text, number)));
  }

  /**
   * Like `request`, but it returns the answer as text.
   *
   * @param {string} path
   * @param {RequestOptions} [options]
   * @returns {Promise<string>}
   */
  async requestText(path, options = {}) {
    checked("requestText", options);
    return this.#http.send(callOf(path, { ...options, headers: { Accept: "*/*", ...options.headers } }), String);
  }
}

/**
 * @param {string} path
 * @param {RequestOptions} options
 * @returns {Call}
 */
function callOf(path, options) {
  const { body, method = body ? "POST" : "GET" } = options;
  return { ...options, path, write: method === "GET" ? undefined : "once" };
}
