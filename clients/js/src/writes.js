import { toBase64, toKey } from "./codec.js";
import { absentIf, OutcomeUnknownError, RefusedError, UnprovedError } from "./errors.js";
import { keyRoute } from "./http.js";
import { valueBytes } from "./json.js";
import { Prover } from "./receipts.js";
import { asksToVerify } from "./verdict.js";
import { base64, hex } from "./verifier/bytes.js";
import { askForEvidence, checkCanProve, proveWritten, UndeclaredTable } from "./written.js";

/**
 * @import { Fields } from "./codec.js"
 * @import { Http } from "./http.js"
 * @import { ProvedReads } from "./proved.js"
 * @import { Trust } from "./trust.js"
 * @import { Call, Commit, Operation, Table, VerifiedOptions, WriteOptions, Written } from "./types.js"
 * @import { Bytes, ErasedRevisions, EraseOptions, Erasure } from "./types.js"
 * @import { Sent, SentWrite } from "./verifier/written.js"
 * @import { Served } from "./written.js"
 */

/**
 * Converts a put or delete to its JSON form in a request, without the field `type`.
 *
 * @param {Operation} operation
 * @param {string} [table] the table for an operation that names none
 */
export function encode(operation, table = "default") {
  if (operation.type !== "put" && operation.type !== "delete") {
    throw new TypeError('the type of an operation must be "put" or "delete"');
  }
  const put = operation.type === "put" ? operation : undefined;
  return {
    table: operation.table ?? table,
    key: toBase64(toKey(operation.key)),
    value: put && toBase64(valueBytes(put.value)),
    ttl_seconds: put?.ttlSeconds,
    if_sequence: operation.ifSequence,
    if_absent: operation.ifAbsent || undefined,
  };
}

/**
 * Decodes the result of `encode` into the write that a proof must match.
 *
 * @param {ReturnType<typeof encode>} encoded
 * @returns {SentWrite}
 */
export function sentOf({ table, key, value, ttl_seconds: ttlSeconds }) {
  return { table, key: base64(key, "key"), value: value === undefined ? null : base64(value, "value"), ttlSeconds };
}

/** @param {number} bytes */
export const randomHex = (bytes) => hex(crypto.getRandomValues(new Uint8Array(bytes)));

/**
 * @param {Fields} done
 * @returns {Commit}
 */
function readCommit(done) {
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
 * @param {Fields} done
 * @returns {Erasure}
 */
function readErasure(done) {
  return {
    sequence: done.count("sequence_number"),
    pending: done.all.erased_everywhere === false || done.all.backup_pending === true,
    copies: [...done.texts("backups"), ...done.texts("quarantined_copies")],
    warnings: readWarnings(done),
  };
}

/** @param {Fields} done */
const readWarnings = (done) => (done.has("warnings") ? done.texts("warnings") : []);

/**
 * Sends writes so that they are safe to retry. Unconditional puts to write-once tables are idempotent by themselves.
 * Any other batch gets a request id (an idempotency key), which costs an extra ledger entry. If the client has public
 * keys, writes name those keys' ledger, so that another database rejects them.
 */
export class Writes {
  #http;
  #trust;
  #proved;
  /**
   * Caches each known table's policy, which never changes. A table that does not exist yet may still get either policy.
   *
   * @type {Map<string, Table["policy"]>}
   */
  #policies = new Map([["default", "write-once"]]);
  /** False once the server has denied permission to list the tables. */
  #mayList = true;
  /** True once the server is known to support verified writes. */
  #canProve = false;

  /**
   * @param {Http} http
   * @param {Trust} [trust]
   * @param {ProvedReads} [proved]
   */
  constructor(http, trust, proved) {
    this.#http = http;
    this.#trust = trust;
    this.#proved = proved;
  }

  /**
   * @param {readonly Operation[]} given
   * @param {WriteOptions} options
   * @returns {Promise<Commit>}
   */
  async batch(given, options) {
    const { table, onBehalfOf, reference, signal } = options;
    let { requestId } = options;
    if (requestId !== undefined && !/^[!-~]{1,128}$/.test(requestId)) {
      throw new TypeError("a requestId has 1 to 128 printable ASCII characters and no spaces");
    }
    const verify = asksToVerify(options);
    if (!verify && given.some((/** @type {object} */ operation) => asksToVerify(operation))) {
      throw new TypeError("a batch is verified as a whole: pass verify: true to batch, and not to an operation");
    }
    if (given.length === 0 && verify) {
      throw new TypeError("a verified batch needs at least one operation");
    }
    const operations = given.map((operation) => ({ type: operation.type, ...encode(operation, table) }));
    // Only unconditional puts without a TTL can be idempotent. A condition may fail on a retry because of the first
    // attempt's own write.
    const plain = operations.every(
      (one) => one.type === "put" && !(one.ttl_seconds || one.if_absent) && one.if_sequence === undefined,
    );
    const began = performance.now();
    const prover = await this.prover(options);
    // A verified write always needs a request id, which distinguishes its proof from that of an identical, older write.
    const tables = operations.map((one) => one.table);
    if (!requestId && (prover || !(plain && (await this.#areWriteOnce(tables, signal))))) {
      requestId = randomHex(16);
    }
    const body = { encoding: "base64", operations, on_behalf_of: onBehalfOf, reference };
    const evidence = prover && (await askForEvidence(prover, sentOf(operations[0])));
    const call = { path: "batch", query: evidence?.query, body, requestId, signal };
    /** @param {Fields} answer */
    const read = (answer) => ({ commit: readCommit(answer), attached: evidence?.read(answer) });
    const { commit, attached } = await this.#send(call, read).catch(async (error) => {
      const refusal = error instanceof OutcomeUnknownError ? error.cause : undefined;
      if (!(refusal instanceof RefusedError && refusal.code === "DuplicateKey")) {
        throw error;
      }
      // Resolve an unknown outcome that ended in DuplicateKey. A caller with read permission would have got the
      // original commit if an earlier attempt had written this value. So if a get is permitted, nothing was written.
      const { table, key } = operations[refusal.operations[0]] ?? operations[0];
      throw await this.#http
        .json({ ...keyRoute("get", table, base64(key, "key")), signal }, String)
        .catch(absentIf("NotFound", "Erased"))
        .then(
          () => refusal,
          () => error,
        );
    });
    if (!prover || !requestId) {
      await this.done(commit, signal);
      return commit;
    }
    if (operations.some((one) => one.if_absent || one.if_sequence !== undefined)) {
      prover.verdict.unproved.add("conditions");
    }
    const sent = { writes: operations.map(sentOf), id: requestId, isTransaction: false, began, onBehalfOf, reference };
    const { written, transactionId } = await this.prove(prover, sent, commit, attached);
    const [{ ledgerId, sequence, height, blockHash, timestamp }] = written;
    const existing = written.every((write) => write.existing);
    return { ledgerId, sequence, height, blockHash, timestamp, existing, transactionId, written };
  }

  /**
   * Creates the `Prover` for a verified write, after checking once that the server supports such writes. Returns
   * undefined if the options do not request verification.
   *
   * @param {VerifiedOptions & {verify?: boolean}} options
   */
  async prover(options) {
    if (!asksToVerify(options)) {
      return undefined;
    }
    if (!this.#trust) {
      throw new TypeError(
        "a write cannot be verified without the ledger's public keys: give the client the option keys",
      );
    }
    if (!this.#canProve) {
      await checkCanProve(this.#trust, options.signal);
      this.#canProve = true;
    }
    return new Prover(this.#trust, options);
  }

  /**
   * Verifies a write that the server has acknowledged. A failure is thrown as an `OutcomeUnknownError`, because the
   * write may have taken effect.
   *
   * @param {Prover} prover
   * @param {Sent} sent
   * @param {Commit} [claimed] the server's unverified response to a batch
   * @param {Served} [attached] the proof that came with that response
   */
  prove(prover, sent, claimed, attached) {
    return proveWritten(prover, sent, claimed?.ledgerId, attached).catch((error) => {
      if (error instanceof UndeclaredTable && claimed?.existing) {
        const message =
          "the server says that the key already has this value; this request wrote nothing, and nothing is proved";
        throw new RefusedError({ status: 409, code: "DuplicateKey", message });
      }
      const unknown = new OutcomeUnknownError(error, !sent.isTransaction, sent.isTransaction ? undefined : sent.id);
      const write = sent.isTransaction ? `the transaction ${sent.id}` : `the request ${sent.id}`;
      unknown.message = `${write} is acknowledged, not verified; ${unknown.message}`;
      unknown.transactionId = sent.isTransaction ? sent.id : undefined;
      throw unknown;
    });
  }

  /**
   * Records a successful write, so that later verified reads include it. Throws if the write's ledger belongs to
   * another database, but not if that check merely fails to get a response, because the write has already succeeded.
   *
   * @param {Written} written
   * @param {AbortSignal} [signal]
   */
  async done(written, signal) {
    this.#trust?.wrote(written);
    await this.#proved?.wrote(written, signal);
    await this.#trust?.checkRelated(written.ledgerId, signal).catch((error) => {
      if (error instanceof UnprovedError) {
        throw error;
      }
    });
  }

  /**
   * Sends a write, which is by default safe to retry. If the client has public keys, the request names their ledger.
   *
   * @template T
   * @param {Call} call
   * @param {(fields: Fields) => T} read
   * @returns {Promise<T>}
   */
  async #send(call, read) {
    const ledger = (await this.#trust?.given())?.ids[0];
    return this.#http.json({ ...call, query: { ledger, ...call.query }, write: call.write ?? "repeatable" }, read);
  }

  /**
   * Returns whether all the tables are known to be write-once. Fetches the table list if a policy is not cached.
   *
   * @param {string[]} tables
   * @param {AbortSignal} [signal]
   * @returns {Promise<boolean>}
   */
  async #areWriteOnce(tables, signal) {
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

  /**
   * @param {AbortSignal} [signal]
   * @returns {Promise<Table[]>}
   */
  tables(signal) {
    return this.#http.json({ path: "tables", signal }, (all) => all.list("tables").map((table) => this.#learn(table)));
  }

  /**
   * @param {Omit<Table, "proved"> & { proved?: boolean }} table
   * @param {AbortSignal} [signal]
   * @returns {Promise<Table>}
   */
  createTable(table, signal) {
    return this.#send({ path: "tables", body: table, signal }, (answer) => {
      const found = this.#learn(answer);
      if (answer.has("created")) {
        found.created = answer.all.created === true;
      }
      if (answer.has("differences")) {
        found.differences = /** @type {Record<string, string>} */ (answer.all.differences);
      }
      return found;
    });
  }

  /**
   * @param {string} name
   * @param {boolean} proved
   * @param {AbortSignal} [signal]
   * @returns {Promise<Table>}
   */
  setProved(name, proved, signal) {
    const call = { path: `tables/${encodeURIComponent(name)}`, body: { proved }, signal };
    return this.#send(call, (altered) => this.#learn(altered));
  }

  /**
   * Sets a table's constraint. A request that may have reached the server is not retried, because a late retry could
   * overwrite somebody else's change.
   *
   * @param {string} name
   * @param {string} require
   * @param {AbortSignal} [signal]
   * @returns {Promise<Table>}
   */
  setRule(name, require, signal) {
    const path = `tables/${encodeURIComponent(name)}`;
    return this.#send({ path, body: { require }, signal, write: "once" }, (altered) => this.#learn(altered));
  }

  /**
   * @param {boolean} allowed
   * @param {AbortSignal} [signal]
   */
  setImplicitTables(allowed, signal) {
    return this.#send({ path: "implicit-tables", body: { allowed }, signal, write: "once" }, () => {});
  }

  /**
   * @param {{table: string, name: string, fields: string, unique?: boolean}} index
   * @param {AbortSignal} [signal]
   */
  createIndex(index, signal) {
    return this.#send({ path: "indexes", body: index, signal }, () => {});
  }

  /**
   * @param {Bytes} key
   * @param {EraseOptions & {sequence: number}} options
   */
  async erase(key, options) {
    // Without a sequence, the server would erase the latest value, and a retry might erase a second one.
    if (options.sequence === undefined) {
      throw new TypeError("erase needs the option sequence: take it from the entry, or call eraseRevisions");
    }
    return this.#send(await this.#erasure("erase", key, { sequence_number: options.sequence }, options), readErasure);
  }

  /**
   * @param {Bytes} key
   * @param {EraseOptions & {revisions: string}} options
   * @returns {Promise<ErasedRevisions>}
   */
  async eraseRevisions(key, options) {
    const call = await this.#erasure("erase/revisions", key, { revisions: options.revisions }, options);
    return this.#send(call, (done) => ({
      erased: done.count("erased"),
      remaining: done.count("remaining"),
      last: done.has("sequence_number") ? readErasure(done) : undefined,
      warnings: readWarnings(done),
    }));
  }

  /**
   * Builds the request for an erasure.
   *
   * @param {string} path
   * @param {Bytes} given the record's key
   * @param {object} which the body fields that select the revisions
   * @param {EraseOptions} options
   * @returns {Promise<Call>}
   */
  async #erasure(path, given, which, { table = "default", reason, onBehalfOf, reference, signal }) {
    const key = toKey(given);
    const ledger = this.#trust && (await new Prover(this.#trust, { signal }).ledgerOf({ table, key })).id;
    const body = { table, key: toBase64(key), encoding: "base64", reason, on_behalf_of: onBehalfOf, reference };
    return { path, query: { ledger }, body: { ...body, ...which }, signal };
  }

  /**
   * Parses a table's description, and caches the table's policy.
   *
   * @param {Fields} fields
   * @returns {Table}
   */
  #learn(fields) {
    const name = fields.text("name");
    const policy = /** @type {Table["policy"]} */ (fields.text("policy", /^(write-once|versioned)$/));
    this.#policies.set(name, policy);
    const rule = fields.all.require === undefined ? {} : { require: fields.text("require") };
    return { name, policy, erasable: fields.all.erasable === true, proved: fields.all.proved === true, ...rule };
  }
}
