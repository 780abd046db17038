import { toBase64, toKey } from "./codec.js";
import { readFound } from "./entry.js";
import { absentIf, OutcomeUnknownError, RefusedError, UnprovedError, UnreachableError } from "./errors.js";
import { Backoff } from "./http.js";
import { checked, defaultPutOptions } from "./options.js";
import { listing, presentOf, rangeOf, readPage } from "./reads.js";
import { asksToVerify } from "./verdict.js";
import { isPresent } from "./verifier/state.js";
import { encode, randomHex, sentOf } from "./writes.js";

/**
 * @import { Fields } from "./codec.js"
 * @import { Entry } from "./entry.js"
 * @import { Http } from "./http.js"
 * @import { Reads } from "./reads.js"
 * @import { Prover } from "./receipts.js"
 * @import { Bytes, Call, ListOptions, Operation, Range, Value } from "./types.js"
 * @import { ProvedWrite, ReadOptions, TransactOptions, Transaction, Written } from "./types.js"
 * @import { SentWrite } from "./verifier/written.js"
 * @import { Writes } from "./writes.js"
 */

/**
 * Returns whether an error is a conflict with another transaction or an abort by the server, so that a new transaction
 * may succeed.
 *
 * @param {unknown} error
 * @returns {boolean}
 */
function isConflict(error) {
  const reasons = ["CONDITION_FAILED", "DEADLOCK", "TRANSACTION_ENDED", "aborted"];
  return error instanceof RefusedError && (error.code === "Locked" || reasons.includes(error.reason ?? ""));
}

/**
 * One attempt of `transact`: a server-side transaction whose requests are sent one at a time.
 *
 * @implements {Transaction}
 */
class OpenTransaction {
  id;
  #http;
  #reads;
  #signal;
  /**
   * The values that this transaction has written, in base64, by key and table; undefined stands for a delete.
   * Uncommitted writes have no receipts, so a verified read checks them against this map.
   *
   * @type {Map<string, (string | undefined)[]>}
   */
  #values = new Map();
  /**
   * The transaction's last write to each key, by key and table.
   *
   * @type {Map<string, SentWrite>}
   */
  sent = new Map();
  /** @type {ProvedWrite[] | undefined} */
  written;
  /**
   * The end of the request queue. Each request waits for the previous one, and is not sent if the transaction has
   * failed.
   *
   * @type {Promise<unknown>}
   */
  #last = Promise.resolve();
  #ended = false;
  #verified;
  /**
   * The error that ended this transaction, if a retry in a new transaction may succeed.
   *
   * @type {unknown}
   */
  retryable;

  /**
   * @param {string} id
   * @param {Http} http
   * @param {Reads} reads
   * @param {AbortSignal} [signal]
   * @param {boolean} [verified]
   */
  constructor(id, http, reads, signal, verified) {
    this.id = id;
    this.#http = http;
    this.#reads = reads;
    this.#signal = signal;
    this.#verified = verified;
  }

  /**
   * @param {Bytes} given
   * @param {ReadOptions & { forUpdate?: boolean }} [options]
   * @returns {Promise<Entry | undefined>}
   */
  async get(given, options = {}) {
    const { table = "default", forUpdate } = checked("get in a transaction", options);
    const key = toKey(given);
    const prover = this.#prover(options);
    const body = { table, key: toBase64(key), for_update: forUpdate };
    const found = await this.#step("get", body, (fields) => readFound(fields, { table, key, sequence: -1 })).catch(
      absentIf("NotFound"),
    );
    if (!prover) {
      return found;
    }
    if (!found) {
      await prover.checkSilent([await prover.ledgerOf({ table, key })]);
    }
    return presentOf(found && (await this.#prove(prover, found)));
  }

  /**
   * @param {ListOptions & Range} [options]
   * @returns {AsyncGenerator<Entry, void>}
   */
  async *scan(options = {}) {
    const { table = "default", pageSize: limit } = checked("scan in a transaction", options);
    const { bounds, fits } = rangeOf(options);
    const range = Object.fromEntries(Object.entries(bounds).map(([name, key]) => [name, key && toBase64(key)]));
    /** @param {Fields} page */
    const read = (page) => readPage(page, "entries", { table, sequence: -1, ledgerId: undefined });
    const prover = this.#prover(options);
    prover?.verdict.unproved.add("complete");
    for await (const entry of listing(
      (cursor) => this.#step("scan", { table, ...range, limit, cursor }, read),
      prover && ((claimed) => this.#prove(prover, claimed)),
      (one, previous) => !one.deleted && fits(one, previous),
    )) {
      if (!prover || isPresent(entry)) {
        yield entry;
      }
    }
    await prover?.checkSilent(await prover.trust.ledgers(this.#signal));
  }

  /**
   * @param {Bytes} key
   * @param {Value} value
   * @param {{ table?: string; ttlSeconds?: number }} [options]
   * @param {...never} surplus
   */
  put(key, value, options = defaultPutOptions(value), ...surplus) {
    return this.#write({ type: "put", key, value }, options, surplus);
  }

  /**
   * @param {Bytes} key
   * @param {{ table?: string }} [options]
   * @param {...never} surplus
   */
  delete(key, options = {}, ...surplus) {
    return this.#write({ type: "delete", key }, options, surplus);
  }

  /**
   * Queues a put or delete. A write that may have reached the server is never retried, because its first attempt could
   * arrive after a later write to the same key.
   *
   * @param {Operation} operation
   * @param {object} options
   * @param {unknown[]} surplus
   */
  #write(operation, options, surplus) {
    /** @type {ReturnType<typeof encode>} */
    let body;
    try {
      body = encode({ ...checked(`${operation.type} in a transaction`, options, surplus), ...operation });
      if (!this.#verified && asksToVerify(options)) {
        throw new TypeError("a transaction is verified as a whole: pass verify: true to transact, and not to a write");
      }
    } catch (error) {
      // The caller's function may catch the error, so fail the queue too: the other writes must not commit without this
      // one.
      this.#last = this.#last.then(() => Promise.reject(error));
      this.#last.catch(() => {});
      throw error;
    }
    const name = `${body.key} ${body.table}`;
    const record = () => {
      const values = this.#values.get(name) ?? [];
      const optional = body.value === undefined && values[0] !== undefined;
      this.#values.set(name, [...values, body.value]);
      this.sent.set(name, { ...sentOf(body), optional });
    };
    return this.#step(operation.type, body, record, "once");
  }

  /** @param {ReadOptions} options */
  #prover(options) {
    const prover = this.#reads.prover({ ...options, signal: this.#signal });
    prover?.verdict.unproved.add("newest");
    return prover;
  }

  /**
   * Verifies an entry that was read in the transaction: by its receipt or, for an uncommitted write, against the values
   * that this transaction wrote.
   *
   * @param {Prover} prover
   * @param {Entry} claimed
   */
  async #prove(prover, claimed) {
    const { table, key, value, sequence } = claimed;
    if (sequence >= 0) {
      return prover.confirm(claimed);
    }
    if (!value || !this.#values.get(`${toBase64(key)} ${table}`)?.includes(toBase64(value))) {
      throw new UnprovedError("the server shows a value as a write of this transaction, which has not written it");
    }
    return claimed;
  }

  /**
   * @param {string} action
   * @param {object} body
   * @returns {Call}
   */
  #call(action, body) {
    return { path: `tx/${encodeURIComponent(this.id)}/${action}`, body, signal: this.#signal };
  }

  /**
   * Queues a request within the transaction, and returns the response as parsed by `read`.
   *
   * @template T
   * @param {string} action
   * @param {object} body
   * @param {(fields: Fields) => T} read
   * @param {"once"} [write] "once" for a put or delete; undefined for a read
   * @returns {Promise<T>}
   */
  #step(action, body, read, write) {
    if (this.#ended) {
      throw new TypeError("the transaction has ended: use it only until its function returns");
    }
    const call = { ...this.#call(action, { ...body, encoding: "base64" }), write };
    const before = this.#last;
    const result = before.then(() => this.#http.json(call, read).catch((error) => this.#fail(error)));
    // A rejected read that is not a conflict leaves the transaction usable. Any other failure must prevent the commit.
    this.#last = result.catch((error) =>
      !write && error instanceof RefusedError && !isConflict(error) ? before : Promise.reject(error),
    );
    this.#last.catch(() => {});
    return result;
  }

  /**
   * Throws the error of a failed request, and stores it in `retryable` if it is a conflict or a lost connection.
   *
   * @param {unknown} error
   * @returns {never}
   */
  #fail(error) {
    this.#signal?.throwIfAborted();
    if (error instanceof UnreachableError || error instanceof OutcomeUnknownError) {
      const { message } = error instanceof OutcomeUnknownError && error.cause instanceof Error ? error.cause : error;
      this.retryable = new UnreachableError(`${message}; the transaction has written nothing`, error);
      throw this.retryable;
    }
    this.retryable = isConflict(error) ? error : undefined;
    throw error;
  }

  /**
   * @param {Fields} done
   * @returns {Written | undefined}
   */
  #readWritten(done) {
    const ledgerId = done.textIfAny("ledger_id");
    return ledgerId === undefined ? undefined : { ledgerId, height: done.count("height"), transactionId: this.id };
  }

  /**
   * Commits the transaction. Returns the commit's ledger and block, or undefined if nothing was written. The request is
   * safe to retry, because the server repeats its first response.
   *
   * @returns {Promise<Written | undefined>}
   */
  async commit() {
    this.#ended = true;
    await this.#last;
    try {
      return await this.#http.json({ ...this.#call("commit", {}), write: "repeatable" }, (done) => {
        done.text("state", /^committed$/);
        return this.#readWritten(done);
      });
    } catch (error) {
      if (error instanceof OutcomeUnknownError) {
        return this.#askOutcome(error);
      }
      this.retryable = isConflict(error) ? error : undefined;
      throw error;
    }
  }

  /**
   * Queries the transaction's outcome after the response to its commit was lost. A transaction that is still open stays
   * in doubt, because the commit request may still be in flight.
   *
   * @param {OutcomeUnknownError} lost
   * @returns {Promise<Written | undefined>}
   */
  async #askOutcome(lost) {
    const call = { path: `tx/${encodeURIComponent(this.id)}`, signal: this.#signal };
    /** @param {Fields} found */
    const read = (found) => {
      const state = found.textIfAny("state");
      return /** @type {const} */ ([
        state,
        state === "committed" ? this.#readWritten(found) : undefined,
        found.textIfAny("reason"),
      ]);
    };
    const [state, written, why] = await this.#http.json(call, read).catch(() => []);
    if (state === "committed") {
      return written;
    }
    if (state !== "aborted") {
      // Not retryable: running the caller's function again could write twice.
      throw new OutcomeUnknownError(
        new UnreachableError(`no server says how transaction ${this.id} has ended`, lost.cause),
        false,
      );
    }
    const message = `the transaction was aborted: ${why}`;
    this.retryable = new RefusedError({ status: 410, code: "TransactionEnded", reason: state, message });
    throw this.retryable;
  }

  /**
   * Rolls back to release the locks, even if the abort signal has fired. One attempt suffices, because the server's
   * timeout releases the locks otherwise.
   */
  async rollback() {
    this.#ended = true;
    await this.#last.catch(() => {});
    await this.#http.json({ ...this.#call("rollback", {}), signal: undefined, retryFor: 0 }, () => {}).catch(() => {});
  }
}

/**
 * Runs `work` in a transaction and commits. After a conflict or a lost connection, retries in a new transaction with
 * exponential backoff, until `retryFor` has elapsed.
 *
 * @template T
 * @param {{ http: Http; reads: Reads; writes: Writes }} parts
 * @param {(transaction: Transaction) => T | Promise<T>} work
 * @param {TransactOptions} options
 * @returns {Promise<T>}
 */
export async function transact({ http, reads, writes }, work, options) {
  const { readOnly, onBehalfOf, reference, signal } = options;
  const prover = await writes.prover(options);
  const backoff = new Backoff(http.retryFor);
  for (;;) {
    const began = performance.now();
    // The nonce in the transaction id stops the server from replaying the proof of an identical, older transaction.
    const nonce = prover && !readOnly ? randomHex(8) : undefined;
    const query = nonce ? await prover?.trust.trustedKeys(signal) : undefined;
    const call = {
      path: "tx",
      query,
      body: { read_only: readOnly, nonce, on_behalf_of: onBehalfOf, reference },
      signal,
    };
    const id = await http.json(call, (begun) => begun.text("tx_id"));
    if (nonce && !id.endsWith(nonce)) {
      throw new UnprovedError(`the server has not begun a new transaction: the id ${id} lacks the nonce ${nonce}`);
    }
    const transaction = new OpenTransaction(id, http, reads, signal, prover !== undefined);
    try {
      const result = await work(transaction);
      if (/Generator]$/.test(Object.prototype.toString.call(result))) {
        throw new TypeError(
          "the function of a transaction has returned a generator, which has not run; nothing was written",
        );
      }
      const written = await transaction.commit();
      const sent = [...transaction.sent.values()];
      if (prover) {
        prover.verdict.unproved.add("conditions");
        const all = { writes: sent, id, isTransaction: true, began, onBehalfOf, reference };
        transaction.written = sent.length > 0 ? (await writes.prove(prover, all)).written : [];
      } else if (written) {
        await writes.done(written, signal);
      }
      return result;
    } catch (error) {
      await transaction.rollback();
      if (error === undefined || error !== transaction.retryable) {
        throw error;
      }
      await backoff.pauseAfter(error, signal);
    }
  }
}
