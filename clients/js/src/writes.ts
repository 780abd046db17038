import { type Bytes, type Fields, toBase64, toBytes, toKey } from "./codec.js";
import { absentIf, OutcomeUnknownError, RefusedError, UnprovedError } from "./errors.js";
import { type Call, type CallOptions, type Http, keyRoute } from "./http.js";
import type { ProvedReads, Written } from "./proved.js";
import type { Trust } from "./trust.js";
import { base64, hex } from "./verifier/bytes.js";

export interface Condition {
  /** Writes only if the key's newest revision has this sequence. */
  ifSequence?: number;
  /** Writes only if the key was never written, was deleted, or has expired. */
  ifAbsent?: boolean;
}

export type Operation = Condition & { key: Bytes; table?: string } & (
    | { type: "put"; value: Bytes; ttlSeconds?: number }
    | { type: "delete" }
  );

export interface WriteOptions extends CallOptions {
  /** Default: "default". */
  table?: string;
  /** For 24 hours, the same write with the same id is not done twice. The client makes an id where a write needs one. */
  requestId?: string;
}

export interface PutOptions extends WriteOptions, Condition {
  /** The value expires after this time. The table must be versioned. */
  ttlSeconds?: number;
}

/** Where a write is, as the server says. It is on disk, but only its receipt proves it. */
export interface Commit {
  ledgerId: string;
  /** The sequence of the first operation. */
  sequence: number;
  height: number;
  blockHash: string;
  /** In microseconds since the Unix epoch. */
  timestamp: number;
  /** Whether the same write had been done before. */
  existing: boolean;
  /** The id for `bundle`, if the batch spans several shards. */
  transactionId?: string;
}

export interface Table {
  name: string;
  policy: "write-once" | "versioned";
  /** Whether its values can be erased one day. */
  erasable: boolean;
  /** Whether it has proofs of state. */
  proved: boolean;
}

/** An operation as the server takes it, without its type. */
export function encode(operation: Operation, table = "default") {
  if (operation.type !== "put" && operation.type !== "delete") {
    throw new TypeError('the type of an operation must be "put" or "delete"');
  }
  // A sequence that is undefined by mistake must not make the write unconditional.
  if ("ifSequence" in operation && !Number.isSafeInteger(operation.ifSequence)) {
    throw new TypeError(`ifSequence must be the sequence of a revision, but is ${operation.ifSequence}`);
  }
  const put = operation.type === "put" ? operation : undefined;
  return {
    table: operation.table ?? table,
    key: toBase64(toKey(operation.key)),
    value: put && toBase64(toBytes(put.value, "a value")),
    ttl_seconds: put?.ttlSeconds,
    if_sequence: operation.ifSequence,
    if_absent: operation.ifAbsent || undefined,
  };
}

function readCommit(done: Fields): Commit {
  return {
    ledgerId: done.text("ledger_id", /^[0-9a-f]{32}$/),
    sequence: done.list("results")[0].count("sequence_number"),
    height: done.count("height"),
    blockHash: done.text("block_hash", /^[0-9a-f]{64}$/),
    timestamp: done.count("timestamp"),
    existing: done.all.existing === true,
    transactionId: done.textIfAny("tx_id"),
  };
}

/**
 * Sends writes so that they are safe to repeat. Puts to write-once tables are so by themselves. Any other write gets a request
 * id, which adds an entry to the ledger. With keys, writes go only to the database of these keys.
 */
export class Writes {
  readonly #http: Http;
  readonly #trust?: Trust;
  readonly #proved?: ProvedReads;
  /** The policy of a table never changes. A table that does not exist yet may still get either one. */
  readonly #policies = new Map<string, Table["policy"]>([["default", "write-once"]]);
  #mayList = true;

  constructor(http: Http, trust?: Trust, proved?: ProvedReads) {
    this.#http = http;
    this.#trust = trust;
    this.#proved = proved;
  }

  async batch(given: readonly Operation[], { table, requestId, signal }: WriteOptions): Promise<Commit> {
    if (requestId !== undefined && !/^[!-~]{1,128}$/.test(requestId)) {
      throw new TypeError("a requestId has 1 to 128 printable ASCII characters and no spaces");
    }
    const operations = given.map((operation) => ({ type: operation.type, ...encode(operation, table) }));
    // A condition that held may fail when the write is repeated, because of the write itself.
    const plain = operations.every(
      (one) => one.type === "put" && !(one.ttl_seconds || one.if_absent) && one.if_sequence === undefined,
    );
    if (
      !requestId &&
      !(
        plain &&
        (await this.#areWriteOnce(
          operations.map((one) => one.table),
          signal,
        ))
      )
    ) {
      requestId = hex(crypto.getRandomValues(new Uint8Array(16)));
    }
    const call = { path: "batch", body: { encoding: "base64", operations }, requestId, signal };
    const commit = await this.#send(call, readCommit).catch(async (error) => {
      const refusal = error instanceof OutcomeUnknownError ? error.cause : undefined;
      if (!(refusal instanceof RefusedError && refusal.code === "DuplicateKey")) {
        throw error;
      }
      // A caller who may read gets the first commit if the value is the same. So if the key can be read, nothing was written.
      const { table, key } = operations[refusal.operations[0]] ?? operations[0];
      throw await this.#http
        .send({ ...keyRoute("get", table, base64(key, "key")), signal }, String)
        .catch(absentIf("NotFound", "Erased"))
        .then(
          () => refusal,
          () => error,
        );
    });
    await this.done(commit, signal);
    return commit;
  }

  /** Takes note of a write. It is done, so it does not fail because a further question about its ledger gets no answer. */
  async done(written: Written, signal?: AbortSignal): Promise<void> {
    await this.#proved?.wrote(written, signal);
    await this.#trust?.checkRelated(written.ledgerId, signal).catch((error) => {
      if (error instanceof UnprovedError) {
        throw error;
      }
    });
  }

  async #send<T>(call: Call, read: (fields: Fields) => T): Promise<T> {
    const ledger = (await this.#trust?.given())?.ids[0];
    return this.#http.json({ ...call, query: { ledger }, write: "repeatable" }, read);
  }

  async #areWriteOnce(tables: string[], signal?: AbortSignal): Promise<boolean> {
    if (this.#mayList && tables.some((table) => !this.#policies.has(table))) {
      await this.tables(signal).catch((error) => {
        if (!(error instanceof RefusedError) || error.status === 401) {
          throw error;
        }
        this.#mayList = error.status !== 403;
      });
    }
    return tables.every((table) => this.#policies.get(table) === "write-once");
  }

  tables(signal?: AbortSignal): Promise<Table[]> {
    return this.#http.json({ path: "tables", signal }, (all) => all.list("tables").map((table) => this.#learn(table)));
  }

  createTable(table: Omit<Table, "proved"> & { proved?: boolean }, signal?: AbortSignal): Promise<Table> {
    return this.#send({ path: "tables", body: table, signal }, (created) => this.#learn(created));
  }

  setProved(name: string, proved: boolean, signal?: AbortSignal): Promise<Table> {
    const call = { path: `tables/${encodeURIComponent(name)}`, body: { proved }, signal };
    return this.#send(call, (altered) => this.#learn(altered));
  }

  #learn(fields: Fields): Table {
    const name = fields.text("name");
    const policy = fields.text("policy", /^(write-once|versioned)$/) as Table["policy"];
    this.#policies.set(name, policy);
    return { name, policy, erasable: fields.all.erasable === true, proved: fields.all.proved === true };
  }
}
