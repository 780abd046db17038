import { type Bytes, toKey } from "./codec.js";
import type { Change, Entry } from "./entry.js";
import { messageOf } from "./errors.js";
import { type CallOptions, Http, type HttpOptions } from "./http.js";
import { type ProofOptions, ProvedReads } from "./proved.js";
import {
  type FindOptions,
  type GetOptions,
  type Group,
  type GroupOptions,
  type ListOptions,
  type ReadOptions,
  Reads,
  type ScanOptions,
} from "./reads.js";
import { type Transaction, type TransactOptions, transact } from "./transaction.js";
import { type Bundle, type Checkpoint, Trust, type TrustOptions } from "./trust.js";
import { parsePolicy } from "./verifier/witnesses.js";
import { type WatchOptions, watch } from "./watch.js";
import {
  type Commit,
  type Condition,
  type Operation,
  type PutOptions,
  type Table,
  type WriteOptions,
  Writes,
} from "./writes.js";

export interface Options extends HttpOptions, TrustOptions {
  /**
   * Proves each `get`, `history` and `scan` with a proof of state that has all of this client's writes. Other reads throw.
   * It needs `keys`, and tables that are proved.
   */
  proved?: boolean;
}

/**
 * A client of a BlockDB server, or of several that serve the same database. One is enough for a program, and its calls may
 * overlap. It retries without writing twice.
 *
 * With `keys`, each entry that it returns is proved by its receipt. No receipt proves that a key is absent, that a revision is
 * the newest one, or that a list is complete. The mode `proved` proves these too.
 */
export class BlockDb {
  readonly #http: Http;
  readonly #reads: Reads;
  readonly #writes: Writes;
  readonly #proved?: ProvedReads;

  /** @param address such as "http://localhost:8080" */
  constructor(address: string | readonly string[], options: Options = {}) {
    this.#http = new Http([address].flat(), options);
    // Keys that are undefined by mistake must not switch the verification off.
    const trust =
      "keys" in options || options.proved || options.threshold || options.checkpoints
        ? new Trust(this.#http, options)
        : undefined;
    this.#proved = trust && options.proved ? new ProvedReads(trust) : undefined;
    this.#reads = new Reads(this.#http, trust, !this.#proved);
    this.#writes = new Writes(this.#http, trust, this.#proved);
  }

  #readsFor({ verify = true }: ReadOptions): ProvedReads | Reads {
    return (verify && this.#proved) || this.#reads;
  }

  /** Resolves when the value is on disk. In a write-once table, the same value again gives the first commit. */
  put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<Commit> {
    return this.batch([{ ...options, type: "put", key, value }], options);
  }

  /** Deletes a key of a versioned table. Its history stays. The server refuses if the key is absent. */
  delete(key: Bytes, options: WriteOptions & Pick<Condition, "ifSequence"> = {}): Promise<Commit> {
    return this.batch([{ ...options, type: "delete", key }], options);
  }

  /** Writes all operations, or none if one of them is refused. */
  batch(operations: readonly Operation[], options: WriteOptions = {}): Promise<Commit> {
    return this.#writes.batch(operations, options);
  }

  /**
   * Runs a function in a transaction, commits it, and returns the function's result. If the function throws, nothing is
   * written. After a conflict or a lost connection it runs again, so it must not do anything that cannot be repeated.
   */
  transact<T>(work: (transaction: Transaction) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    return transact({ http: this.#http, reads: this.#reads, writes: this.#writes }, work, options);
  }

  /** Creates a table. Creating it again with the same properties has no effect. */
  createTable(
    name: string,
    options: Pick<Table, "policy"> & { erasable?: boolean; proved?: boolean } & CallOptions,
  ): Promise<Table> {
    return this.#writes.createTable(
      { name, policy: options.policy, erasable: options.erasable ?? false, proved: options.proved },
      options.signal,
    );
  }

  /** Switches the proofs of state of a table on or off. Only admins may. */
  setProved(name: string, proved: boolean, options: CallOptions = {}): Promise<Table> {
    return this.#writes.setProved(name, proved, options.signal);
  }

  /** The tables, as the server lists them. */
  tables(options: CallOptions = {}): Promise<Table[]> {
    return this.#writes.tables(options.signal);
  }

  /** The newest value of a key; undefined if it was never written, was deleted, or has expired. */
  get(key: Bytes, options: GetOptions = {}): Promise<Entry | undefined> {
    return this.#readsFor(options).get(key, options);
  }

  /** The entries of a table in the order of their keys. Pages are fetched as they are needed, and show one moment. */
  scan(options: ScanOptions = {}): AsyncGenerator<Entry, void> {
    return this.#readsFor(options).scan(options);
  }

  /** The entries whose JSON values meet a condition, as the server judges it. Pages are fetched as in `scan`. */
  find(options: FindOptions): AsyncGenerator<Entry, void> {
    return this.#reads.find(options);
  }

  /** Counts and exact sums of the entries that a search finds. They have no proof: with keys, pass `verify: false`. */
  groups(options: GroupOptions): AsyncGenerator<Group, void> {
    return this.#reads.groups(options);
  }

  /** All revisions of a key with its deletions, the oldest first. Pages are fetched as in `scan`. */
  history(key: Bytes, options: ListOptions = {}): AsyncGenerator<Entry, void> {
    return this.#readsFor(options).history(key, options);
  }

  /**
   * Follows new entries, each once and in the order of its ledger, also across lost connections. Resolves when it is
   * connected. To end it, leave the loop, call `return`, or abort the signal.
   */
  watch(options: WatchOptions = {}): Promise<AsyncGenerator<Change, void>> {
    return watch(this.#http, this.#reads, options);
  }

  /**
   * The proved entry of a key with this sequence, or its newest one. It may be a deletion, or have expired. Needs keys.
   * `witnesses` is the text of a policy, whose witnesses must have cosigned the receipt.
   */
  async receipt(
    key: Bytes,
    options: { table?: string; sequence?: number; witnesses?: string } & CallOptions = {},
  ): Promise<Entry | undefined> {
    const { table = "default", sequence, witnesses = "", signal } = options;
    // A policy that is undefined by mistake must not switch the demand off.
    const policy =
      "witnesses" in options
        ? await parsePolicy(witnesses).catch((error) => {
            throw new TypeError(`the option witnesses is wrong: ${messageOf(error)}`);
          })
        : undefined;
    return this.#reads.trust().entry(table, toKey(key), sequence, signal, policy);
  }

  /** A whole proof of state, after checking it, as `check-state` and `checkState` read it. Needs the mode `proved`. */
  async stateProof(options: ProofOptions = {}): Promise<string> {
    if (!this.#proved) {
      throw new TypeError("a proof of state needs a client with the options keys and proved: true");
    }
    return this.#proved.proof(options);
  }

  /** The proof that all of a transaction has happened, after checking it. Needs keys. */
  async bundle(transactionId: string, options: CallOptions = {}): Promise<Bundle> {
    return this.#reads.trust().bundle(transactionId, options.signal);
  }

  /** The newest checkpoint of each ledger, after checking that it continues the remembered one. Needs keys. */
  async checkpoints(options: CallOptions = {}): Promise<Checkpoint[]> {
    return this.#reads.trust().checkpoints(options.signal);
  }
}
