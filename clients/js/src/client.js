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
 * A client for a BlockDB server, or for several servers of the same database. A program needs only one client, and may
 * make concurrent calls. Failed requests are retried, but never in a way that could write twice.
 *
 * With the option `keys`, the client verifies each returned entry by its receipt (an inclusion proof). A receipt cannot
 * prove that a key is absent, that a revision is the latest, or that a list is complete. With the option `proved`, the
 * client checks these too.
 */
export class BlockDb {
  #http;
  #reads;
  #writes;
  #proved;
  #reporter;

  /**
   * @param {string | readonly string[]} address the URL of the server, such as "http://localhost:8080", or the URLs of
   *     several
   * @param {Options} [options]
   */
  constructor(address, options = {}) {
    this.#http = new Http([address].flat(), checked("BlockDb", options));
    if (options.fastGet && !options.proved) {
      throw new TypeError("fastGet changes only proved gets: add proved: true, or leave it out");
    }
    // Test for the property, not its value: `keys: undefined` must fail rather than silently disable verification.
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
   * Selects the implementation of a read: state proofs if the client has `proved` and the call verifies, otherwise
   * plain reads or receipts.
   *
   * @param {ReadOptions} options
   * @returns {ProvedReads | Reads}
   */
  #readsFor({ verify = true }) {
    return (verify && this.#proved) || this.#reads;
  }

  /**
   * Writes a value. Resolves once the write is durable and, with `verify: true`, proved to be in the ledger. In a
   * write-once table, putting a key's existing value again returns the original commit.
   *
   * @param {Bytes} key
   * @param {Value} value
   * @param {PutOptions} [options]
   * @param {...never} surplus must be empty; an argument after the options throws a `TypeError`
   * @returns {Promise<Commit>}
   */
  async put(key, value, options = defaultPutOptions(value), ...surplus) {
    return this.#writes.batch([{ ...checked("put", options, surplus), type: "put", key, value }], options);
  }

  /**
   * Deletes a key of a versioned table, and keeps the key's history. The server rejects the delete if the key is
   * absent.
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
   * Writes the operations atomically. If one operation is rejected, none is written.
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
   * Runs `work` in a transaction, commits, and returns the result of `work`. If `work` throws, nothing is written.
   * After a conflict or a lost connection, `work` runs again in a new transaction, so its side effects must be safe to
   * repeat.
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
   * Destroys the value of one revision in an erasable table. The call is idempotent, and requires admin permissions.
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
   * Destroys the values of all revisions of a record or, with "older", of all but the latest. If any of them is not
   * erasable, none is erased. After a failure, repeat the call: it erases the remaining revisions, including those
   * written since. Servers up to release 0.3.0 reject this call.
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
   * Declares a secondary index for `find`, which the server builds in the background. The call is idempotent, and
   * requires admin permissions.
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
   * Creates a table. If the table exists, it keeps its constraint, and the result's `differences` lists the properties
   * that differ from the requested ones.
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
   * Sets the constraint (rule) that a table's future values must meet. Writes that violate it are rejected with the
   * reason `RULE_VIOLATED`. Requires admin permissions.
   *
   * @param {string} name
   * @param {string} condition in the syntax of `find`; empty to remove the constraint
   * @param {CallOptions} [options]
   * @param {...never} surplus
   * @returns {Promise<Table>}
   */
  async setRule(name, condition, options = {}, ...surplus) {
    return this.#writes.setRule(name, condition, checked("setRule", options, surplus).signal);
  }

  /**
   * Sets whether the server accepts writes to tables that were never created explicitly. Requires admin permissions.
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
   * Enables or disables state proofs for a table. Requires admin permissions.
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
   * Returns the server's list of tables. The list is not verified.
   *
   * @param {CallOptions} [options]
   * @returns {Promise<Table[]>}
   */
  async tables(options = {}) {
    checked("tables", options);
    return this.#writes.tables(options.signal);
  }

  /**
   * Returns the entry with a key's latest value, or undefined if the key was never written, is deleted, or has expired.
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
   * Lists a table's entries in key order. Pages are fetched on demand, and all come from the same snapshot.
   *
   * @param {ScanOptions} [options]
   * @returns {Listing<Entry>}
   */
  scan(options = {}) {
    checked("scan", options);
    return pageable(this.#reporter(options.table), (paging) => this.#readsFor(options).scan(options, paging));
  }

  /**
   * Lists the entries whose JSON values meet a condition, which the server evaluates. Pages are fetched on demand, and
   * all come from the same snapshot.
   *
   * @param {FindOptions} options
   * @returns {Listing<Entry>}
   */
  find(options) {
    checked("find", options);
    return pageable(this.#reporter(options.table), (paging) => this.#reads.find(options, paging));
  }

  /**
   * Groups the entries that meet a condition, and yields each group's count and exact sums. The results cannot be
   * verified, so a client with `keys` must pass `verify: false`.
   *
   * @param {GroupOptions} options
   * @returns {AsyncGenerator<Group, void>}
   */
  groups(options) {
    checked("groups", options);
    return this.#reads.groups(options, new Paging(this.#reporter(options.table)));
  }

  /**
   * Lists the records that were added, changed, deleted, expired or erased between two points in time, in key order.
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
   * Lists the audit trail: the writes, deletes and erasures of all tables, newest first. The list cannot be verified,
   * so a client with `keys` must pass `verify: false`.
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
   * Counts the records that `diff` would list, and sums the fields in `sum` before and after the changes. The results
   * cannot be verified, so a client with `keys` must pass `verify: false`.
   *
   * Counts and sums are net effects of whole records. They include the changes that `author`, `kinds` or `changedField`
   * does not match, such as those of other authors. `activity` lists only the matching changes.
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
   * Lists all revisions of a key, including deletes: oldest first, or with `reverse` newest first. Pages are fetched on
   * demand.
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
   * Opens a change stream, which yields each new entry once and in ledger order, even across reconnects. Resolves once
   * the stream is connected. To close the stream, leave the loop, call `return`, or abort the signal.
   *
   * @param {WatchOptions} [options]
   * @returns {Promise<AsyncGenerator<Change, void>>}
   */
  async watch(options = {}) {
    checked("watch", options);
    return watch(this.#http, this.#reads, options);
  }

  /**
   * Returns a key's entry with the given `sequence`, or else its latest entry, verified by a receipt. The entry may be
   * a delete, or have expired. Returns undefined if the server reports no such entry. Requires the client option
   * `keys`.
   *
   * `witnesses` is the text of a witness policy, whose quorum must have cosigned the receipt's checkpoint. `ledgerId`
   * selects the shard for a system table, since each shard has its own; the default is shard 0.
   *
   * @param {Bytes} key
   * @param {{ table?: string; sequence?: number; witnesses?: string; ledgerId?: string } & VerifiedOptions} [options]
   * @returns {Promise<Entry | undefined>}
   */
  async receipt(key, options = {}) {
    checked("receipt", options);
    const { table = "default", sequence, witnesses = "", ledgerId } = options;
    // Test for the property, not its value: `witnesses: undefined` must fail rather than silently skip the witness
    // check.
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
   * Fetches and checks a complete state proof, and returns it in the format that `blockdb-cli check-state` and
   * `checkState` read. Requires the client option `proved`.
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
   * Fetches and checks a transaction's bundle, which proves that the transaction committed with exactly the listed
   * writes. Requires the client option `keys`.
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
   * Fetches an evidence file for the record `key`, for all records with `prefix`, for the whole table, or for a query
   * (`question`). The file's data is checked against the client's keys and remembered checkpoints. Its proofs may
   * disclose other records' keys, so review `revealedKeys` before sharing the file.
   *
   * @param {EvidenceOptions} [options]
   * @returns {Promise<EvidenceFile>}
   */
  async evidenceFile(options = {}) {
    checked(evidenceCall(options), options);
    return fetchEvidence(this.#reads.trust(), options);
  }

  /**
   * Fetches and checks an evidence file like `evidenceFile`, and returns only its HTML.
   *
   * @param {EvidenceOptions} [options]
   * @returns {Promise<string>}
   */
  async evidence(options = {}) {
    return (await this.evidenceFile(options)).html;
  }

  /**
   * Returns the latest checkpoint of each ledger, after checking that it extends the one that the client remembers.
   * Requires the client option `keys`.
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
   * Calls an HTTP route for which the client has no method, and returns the parsed JSON response. The response is not
   * verified. A request that may have reached the server is retried only if it is a GET.
   *
   * @template [T=unknown]
   * @param {string} path relative to /api/v1/, such as "ledger/blocks", or absolute, such as "/health"
   * @param {RequestOptions & { number?: (literal: string) => unknown }} [given] `number` converts the text of each JSON
   *     number, as in `Entry.json`; the default is `Number`
   * @returns {Promise<T>}
   */
  async request(path, given = {}) {
    const { number = Number, ...options } = checked("request", given);
    return this.#http.send(callOf(path, options), (text) => /** @type {T} */ (parseJson(text, number)));
  }

  /**
   * Calls an HTTP route like `request`, but returns the response body as a string.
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
 * Builds the call for `request` and `requestText`. Every method except GET counts as a write that is unsafe to repeat.
 *
 * @param {string} path
 * @param {RequestOptions} options
 * @returns {Call}
 */
function callOf(path, options) {
  const { body, method = body ? "POST" : "GET" } = options;
  return { ...options, path, write: method === "GET" ? undefined : "once" };
}
