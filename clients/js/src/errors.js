/**
 * @import { Problem } from "./types.js"
 * @import { Checkpoint } from "./verifier/checkpoint.js"
 */

/** The base of the client's errors. A wrong argument causes a `TypeError` instead. */
export class BlockDbError extends Error {
  name = "BlockDbError";
  /**
   * The name that the server gives the error, such as `DuplicateKey`. The client's own errors have names of their own.
   *
   * @readonly
   */
  code;
  /** Whether the call can be made again without writing twice. That does not say that it will succeed. @readonly */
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
 * The server has refused the call, and nothing was written. The code is `HTTP` if the server lacks the route, or if another
 * program has answered a read.
 */
export class RefusedError extends BlockDbError {
  name = "RefusedError";
  /** @readonly */
  status;
  /** The rule that has refused a write, such as `CONDITION_FAILED`. @readonly */
  reason;
  /** The indexes of the operations of a batch that caused the refusal. @readonly */
  operations;
  /** The sequence of the newest revision, if a condition has failed and the key is present. @readonly */
  currentSequence;
  /** The names of the sheets, if the import of a workbook was refused. @readonly */
  sheets;
  /** If a key is absent from a past state: that its record has expired since. @readonly */
  warnings;
  /** If a historical read finds no such key: the breaks in which it may have been lost. @readonly */
  breaks;
  /** How many milliseconds the server asks to wait. @readonly */
  retryAfter;
  /** Whether the answer is not BlockDB's, such as the error page of a proxy. @readonly */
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

/** No server has answered, and nothing was written. */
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

/** An answer does not follow the protocol. */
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

/** A write may have been done, or a verified write is not proved. `cause` is the last failure. */
export class OutcomeUnknownError extends BlockDbError {
  name = "OutcomeUnknownError";
  /** Give it to the same write to repeat that safely. A put to a write-once table needs none. @readonly */
  requestId;
  /** Of a verified transaction: its id. @type {string | undefined} */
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

/** A proof is not valid, or it proves something else than what was asked. */
export class UnprovedError extends BlockDbError {
  name = "UnprovedError";
  /** The proof as the server has sent it, or an empty text. @readonly */
  evidence;
  /**
   * Set if an entry is proved and its value is missing. Only "erased" is proved by the ledger.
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

/** The server answers with an older state of the same history than the client has seen before. */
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

/** The server's history does not continue the remembered one: it was forked or rewound. Keep both checkpoints. */
export class LedgerConflictError extends UnprovedError {
  name = "LedgerConflictError";
  /** The signed note that the client has trusted, and still remembers. @readonly */
  remembered;
  /** The signed note that contradicts it. @readonly */
  received;
  /**
   * The ids of the keys that have signed both notes, if these have the same size. Anybody can check that.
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
 * The error of a call that needs the value of a proved entry, and has none.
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
 * A handler for `catch` that turns refusals with these codes into `undefined`. With a reason, `NotFound` is about something
 * else than a key, such as a moment.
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
 * Whether BlockDB itself says that it lacks a route, as an older release does.
 *
 * @param {unknown} error
 * @returns {error is RefusedError}
 */
export function isMissingRoute(error) {
  return error instanceof RefusedError && !error.foreign && (error.reason === "NO_SUCH_PATH" || error.status === 405);
}
