/**
 * @import { Problem } from "./types.js"
 * @import { Checkpoint } from "./verifier/checkpoint.js"
 */

/** The base class of the client's errors. Invalid arguments cause a `TypeError` instead. */
export class BlockDbError extends Error {
  name = "BlockDbError";
  /**
   * The error code: either the server's, such as `DuplicateKey`, or one of the client's own, such as `Unreachable`.
   *
   * @readonly
   */
  code;
  /**
   * Whether the call can be repeated without the risk of writing twice. It does not mean that a retry will succeed.
   *
   * @readonly
   */
  retrySafe;

  /**
   * @param {string} code
   * @param {string} message
   * @param {unknown} [cause]
   * @param {boolean} [retrySafe]
   */
  constructor(code, message, cause, retrySafe = true) {
    super(message, cause === undefined ? {} : { cause });
    this.code = code;
    this.retrySafe = retrySafe;
  }
}

/**
 * The server rejected the call, and nothing was written. `code` is `HTTP` if the server lacks the route, or if the
 * response to a read came from another program, such as a proxy.
 */
export class RefusedError extends BlockDbError {
  name = "RefusedError";
  /**
   * The HTTP status code.
   *
   * @readonly
   */
  status;
  /**
   * The specific reason for the rejection, such as `CONDITION_FAILED`, if the server gave one.
   *
   * @readonly
   */
  reason;
  /**
   * The indexes of the batch operations that caused the rejection.
   *
   * @readonly
   */
  operations;
  /**
   * The sequence of the key's latest revision, if a write condition failed and the key is present.
   *
   * @readonly
   */
  currentSequence;
  /**
   * The workbook's sheet names, if the import of a workbook was rejected.
   *
   * @readonly
   */
  sheets;
  /**
   * Warnings for a historical read that did not find its key, such as that the record has expired since.
   *
   * @readonly
   */
  warnings;
  /**
   * For a historical read that did not find its key: descriptions of the recording gaps in which a write to the key may
   * have been missed.
   *
   * @readonly
   */
  breaks;
  /**
   * The delay in milliseconds that the server requested before a retry (`Retry-After`), if any.
   *
   * @readonly
   */
  retryAfter;
  /**
   * Whether the response came from something other than BlockDB, such as a proxy's error page.
   *
   * @readonly
   */
  foreign;

  /** @param {Problem} problem */
  constructor(problem) {
    super(problem.code, `${problem.code} (${problem.status}): ${problem.message}`, undefined, problem.retrySafe);
    this.status = problem.status;
    this.reason = problem.reason;
    this.operations = problem.operations ?? [];
    this.currentSequence = problem.currentSequence;
    this.sheets = problem.sheets;
    this.warnings = problem.warnings ?? [];
    this.breaks = problem.breaks ?? [];
    this.retryAfter = problem.retryAfter;
    this.foreign = problem.foreign ?? false;
  }
}

/** No server responded, and nothing was written. */
export class UnreachableError extends BlockDbError {
  name = "UnreachableError";

  /**
   * @param {string} message
   * @param {unknown} [cause]
   */
  constructor(message, cause) {
    super("Unreachable", message, cause);
  }
}

/** A response violates the protocol. */
export class MalformedAnswerError extends BlockDbError {
  name = "MalformedAnswerError";

  /**
   * @param {string} message
   * @param {unknown} [cause]
   */
  constructor(message, cause) {
    super("MalformedAnswer", message, cause);
  }
}

/**
 * A write may or may not have taken effect, or a verified write was acknowledged but could not be proved. `cause` is
 * the last failure.
 */
export class OutcomeUnknownError extends BlockDbError {
  name = "OutcomeUnknownError";
  /**
   * The write's idempotency key. Pass it as the option `requestId` to repeat the same write safely. A put to a
   * write-once table is idempotent without one.
   *
   * @readonly
   */
  requestId;
  /**
   * The transaction's id, if a verified transaction was acknowledged but could not be proved.
   *
   * @type {string | undefined}
   */
  transactionId;

  /**
   * @param {unknown} cause
   * @param {boolean} retrySafe
   * @param {string} [requestId]
   */
  constructor(cause, retrySafe, requestId) {
    const advice = retrySafe && requestId ? `; repeat it with the requestId ${requestId}` : "";
    super("OutcomeUnknown", `the write may have been done: ${messageOf(cause)}${advice}`, cause, retrySafe);
    this.requestId = requestId;
  }
}

/** A proof is invalid, or proves something other than what was requested. */
export class UnprovedError extends BlockDbError {
  name = "UnprovedError";
  /**
   * The proof as the server sent it; empty if there is none.
   *
   * @readonly
   */
  evidence;
  /**
   * Set if the entry is verified but its value is missing. The ledger proves "erased", whereas "withheld" means that
   * the server proved no erasure.
   *
   * @type {"erased" | "withheld" | undefined}
   */
  state;

  /**
   * @param {string} message
   * @param {string} [evidence]
   * @param {unknown} [cause]
   * @param {string} [code]
   */
  constructor(message, evidence = "", cause, code = "Unproved") {
    super(code, message, cause);
    this.evidence = evidence;
  }
}

/**
 * The server's checkpoint belongs to the remembered history, but is older than one that the client has already seen.
 */
export class StaleCheckpointError extends UnprovedError {
  name = "StaleCheckpointError";

  /**
   * @param {Checkpoint} remembered
   * @param {Checkpoint} received
   */
  constructor(remembered, received) {
    const message = `the server answers with ${received.size} blocks, but ${remembered.size} are known`;
    super(`ledger ${received.origin}: ${message}`, received.note, undefined, "StaleCheckpoint");
  }
}

/**
 * The server's history does not extend the checkpoint that the client remembers: the ledger was forked or rolled back.
 * Keep both checkpoints as evidence.
 */
export class LedgerConflictError extends UnprovedError {
  name = "LedgerConflictError";
  /**
   * The checkpoint that the client trusted before and still remembers, as a signed note.
   *
   * @readonly
   */
  remembered;
  /**
   * The server's checkpoint that contradicts the remembered one, as a signed note.
   *
   * @readonly
   */
  received;
  /**
   * The ids of the keys that signed both conflicting checkpoints, if the checkpoints have the same size. The two signed
   * notes prove this equivocation to anybody.
   *
   * @readonly
   */
  convicted;

  /**
   * @param {string} why
   * @param {Checkpoint} remembered
   * @param {Checkpoint} received
   * @param {string[]} convicted
   * @param {unknown} [cause]
   */
  constructor(why, remembered, received, convicted, cause) {
    super(
      `ledger ${remembered.origin}: the server's history of ${received.size} blocks does not continue the remembered one ` +
        `of ${remembered.size}: ${why}. Keep both checkpoints: they are the evidence. ` +
        "If the owner confirms that a restore has lost blocks, delete the remembered checkpoint from its store",
      received.note,
      cause,
      "LedgerConflict",
    );
    this.remembered = remembered.note;
    this.received = received.note;
    this.convicted = convicted;
  }
}

/**
 * Creates the error for a call that needs the value of a verified entry, but finds it erased or withheld.
 *
 * @param {Partial<import("./entry.js").Entry>} entry
 */
export function missingValue({ sequence, state, proof }) {
  const why =
    state === "erased"
      ? "the ledger records that its value was erased"
      : "the server withholds its value and proves no erasure; the caller may lack the right to read it";
  const error = new UnprovedError(`entry ${sequence} is proved, but ${why}`, proof?.receipt ?? proof?.state);
  error.state = state === "erased" ? state : "withheld";
  return error;
}

/**
 * @param {unknown} error
 * @returns {string}
 */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Returns a `catch` handler that turns a `RefusedError` with one of the given codes into `undefined`. A 404 with a
 * `reason` is rethrown, because what is missing is then not a key but, for example, a point in time.
 *
 * @param {string[]} codes
 * @returns {(error: unknown) => undefined}
 */
export function absentIf(...codes) {
  return (error) => {
    if (!(error instanceof RefusedError && codes.includes(error.code)) || (error.status === 404 && error.reason)) {
      throw error;
    }
  };
}

/**
 * Returns whether BlockDB itself, not a proxy, reports that it lacks the requested route, as an older release does.
 *
 * @param {unknown} error
 * @returns {error is RefusedError}
 */
export function isMissingRoute(error) {
  return error instanceof RefusedError && !error.foreign && (error.reason === "NO_SUCH_PATH" || error.status === 405);
}
