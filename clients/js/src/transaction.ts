import { type Bytes, type Fields, toBase64, toKey } from "./codec.js";
import { type Entry, readFound } from "./entry.js";
import { absentIf, OutcomeUnknownError, RefusedError, UnprovedError, UnreachableError } from "./errors.js";
import { Backoff, type Call, type CallOptions, type Http } from "./http.js";
import type { Written } from "./proved.js";
import { type ListOptions, listing, type Range, type ReadOptions, type Reads, rangeOf, readPage } from "./reads.js";
import { encode, type Operation, type Writes } from "./writes.js";

export interface TransactOptions extends CallOptions {
  /** It can read any amount at one moment, and meets no conflict. */
  readOnly?: boolean;
}

/** Reads and writes that take effect together or not at all. Its reads see its own writes. */
export interface Transaction {
  /** After the commit, `bundle` proves the transaction by this id. */
  readonly id: string;
  /** With `forUpdate`, it locks the key until the end. */
  get(key: Bytes, options?: Omit<ReadOptions, "signal"> & { forUpdate?: boolean }): Promise<Entry | undefined>;
  scan(options?: Omit<ListOptions, "signal"> & Range): AsyncGenerator<Entry, void>;
  put(key: Bytes, value: Bytes, options?: { table?: string; ttlSeconds?: number }): Promise<void>;
  delete(key: Bytes, options?: { table?: string }): Promise<void>;
}

/** Whether other transactions, or an abort by the server, have caused a failure. */
function isConflict(error: unknown): boolean {
  const reasons = ["CONDITION_FAILED", "DEADLOCK", "TRANSACTION_ENDED", "aborted"];
  return error instanceof RefusedError && (error.code === "Locked" || reasons.includes(error.reason ?? ""));
}

class OpenTransaction implements Transaction {
  readonly id: string;
  readonly #http: Http;
  readonly #reads: Reads;
  readonly #signal?: AbortSignal;
  /** The values that it has written, in base64, by key and table. No receipt proves them yet. */
  readonly #written = new Map<string, (string | undefined)[]>();
  /** The last request. Each one waits for the one before it, and none follows a failed one. */
  #last: Promise<unknown> = Promise.resolve();
  #ended = false;
  /** The failure after which a new transaction may succeed. */
  setback?: unknown;

  constructor(id: string, http: Http, reads: Reads, signal?: AbortSignal) {
    this.id = id;
    this.#http = http;
    this.#reads = reads;
    this.#signal = signal;
  }

  async get(given: Bytes, options: ReadOptions & { forUpdate?: boolean } = {}): Promise<Entry | undefined> {
    const { table = "default", forUpdate } = options;
    const key = toKey(given);
    const prove = this.#prover(options);
    const body = { table, key: toBase64(key), for_update: forUpdate };
    const found = await this.#step("get", body, (fields) => readFound(fields, { table, key, sequence: -1 })).catch(
      absentIf("NotFound"),
    );
    return found && prove ? prove(found) : found;
  }

  scan(options: ListOptions & Range = {}): AsyncGenerator<Entry, void> {
    const { table = "default", pageSize: limit } = options;
    const { bounds, fits } = rangeOf(options);
    const range = Object.fromEntries(Object.entries(bounds).map(([name, key]) => [name, key && toBase64(key)]));
    const read = (page: Fields) => readPage(page, "entries", { table, sequence: -1, ledgerId: undefined });
    return listing(
      (cursor) => this.#step("scan", { table, ...range, limit, cursor }, read),
      this.#prover(options),
      fits,
    );
  }

  put(key: Bytes, value: Bytes, options: { table?: string; ttlSeconds?: number } = {}): Promise<void> {
    return this.#write({ ...options, type: "put", key, value });
  }

  delete(key: Bytes, options: { table?: string } = {}): Promise<void> {
    return this.#write({ ...options, type: "delete", key });
  }

  /** A write is not repeated, because its first attempt could arrive after a later write of the key. */
  #write(operation: Operation): Promise<void> {
    const body = encode(operation);
    const name = `${body.key} ${body.table}`;
    return this.#step(
      operation.type,
      body,
      () => void this.#written.set(name, [...(this.#written.get(name) ?? []), body.value]),
      "once",
    );
  }

  #prover(options: ReadOptions): ((entry: Entry) => Promise<Entry>) | undefined {
    const prove = this.#reads.prover({ verify: options.verify, signal: this.#signal });
    const own = async (entry: Entry) => {
      if (
        !entry.value ||
        !this.#written.get(`${toBase64(entry.key)} ${entry.table}`)?.includes(toBase64(entry.value))
      ) {
        throw new UnprovedError("the server shows a value as a write of this transaction, which has not written it");
      }
      return entry;
    };
    return prove && ((entry) => (entry.sequence < 0 ? own(entry) : prove(entry)));
  }

  #call(action: string, body: object): Call {
    return { path: `tx/${encodeURIComponent(this.id)}/${action}`, body, signal: this.#signal };
  }

  #step<T>(action: string, body: object, read: (fields: Fields) => T, write?: "once"): Promise<T> {
    if (this.#ended) {
      throw new TypeError("the transaction has ended: use it only until its function returns");
    }
    const call = { ...this.#call(action, { ...body, encoding: "base64" }), write };
    const before = this.#last;
    const result = before.then(() => this.#http.json(call, read).catch((error) => this.#fail(error)));
    // The transaction can go on after a read that was only refused. After any other failure it must not commit.
    this.#last = result.catch((error) =>
      !write && error instanceof RefusedError && !isConflict(error) ? before : Promise.reject(error),
    );
    this.#last.catch(() => {});
    return result;
  }

  #fail(error: unknown): never {
    this.#signal?.throwIfAborted();
    if (error instanceof UnreachableError || error instanceof OutcomeUnknownError) {
      const { message } = error instanceof OutcomeUnknownError && error.cause instanceof Error ? error.cause : error;
      this.setback = new UnreachableError(`${message}; the transaction has written nothing`, error);
      throw this.setback;
    }
    this.setback = isConflict(error) ? error : undefined;
    throw error;
  }

  #readWritten(done: Fields): Written | undefined {
    const ledgerId = done.textIfAny("ledger_id");
    return ledgerId === undefined ? undefined : { ledgerId, height: done.count("height"), transactionId: this.id };
  }

  /** Returns where the commit is, if something was written. A repeated commit gets the first answer. */
  async commit(): Promise<Written | undefined> {
    this.#ended = true;
    await this.#last;
    try {
      return await this.#http.json({ ...this.#call("commit", {}), write: "repeatable" }, (done) => {
        done.text("state", /^committed$/);
        return this.#readWritten(done);
      });
    } catch (error) {
      if (error instanceof OutcomeUnknownError) {
        return this.#settle(error);
      }
      this.setback = isConflict(error) ? error : undefined;
      throw error;
    }
  }

  /** Asks how the transaction has ended. An open one stays in doubt, because the commit may still be on its way. */
  async #settle(lost: OutcomeUnknownError): Promise<Written | undefined> {
    const call = { path: `tx/${encodeURIComponent(this.id)}`, signal: this.#signal };
    const read = (found: Fields) => {
      const state = found.textIfAny("state");
      return [state, state === "committed" ? this.#readWritten(found) : undefined, found.textIfAny("reason")] as const;
    };
    const [state, written, why] = await this.#http.json(call, read).catch(() => []);
    if (state === "committed") {
      return written;
    }
    if (state !== "aborted") {
      // To run the function again could write twice.
      throw new OutcomeUnknownError(
        new UnreachableError(`no server says how transaction ${this.id} has ended`, lost.cause),
        false,
      );
    }
    const message = `the transaction was aborted: ${why}`;
    this.setback = new RefusedError({ status: 410, code: "TransactionEnded", reason: state, message });
    throw this.setback;
  }

  /** Frees the locks, also after the signal has aborted. One attempt is enough: the server's timeout frees them otherwise. */
  async rollback(): Promise<void> {
    this.#ended = true;
    await this.#last.catch(() => {});
    await this.#http.json({ ...this.#call("rollback", {}), signal: undefined, retryFor: 0 }, () => {}).catch(() => {});
  }
}

/** Runs a function in a transaction and commits it. After a setback it does so again, until the time is over. */
export async function transact<T>(
  { http, reads, writes }: { http: Http; reads: Reads; writes: Writes },
  work: (transaction: Transaction) => T | Promise<T>,
  { readOnly, signal }: TransactOptions,
): Promise<T> {
  const backoff = new Backoff(http.retryFor);
  for (;;) {
    const id = await http.json({ path: "tx", body: { read_only: readOnly }, signal }, (begun) => begun.text("tx_id"));
    const transaction = new OpenTransaction(id, http, reads, signal);
    try {
      const result = await work(transaction);
      const written = await transaction.commit();
      if (written) {
        await writes.done(written, signal);
      }
      return result;
    } catch (error) {
      await transaction.rollback();
      if (error === undefined || error !== transaction.setback) {
        throw error;
      }
      await backoff.pauseAfter(error, signal);
    }
  }
}
