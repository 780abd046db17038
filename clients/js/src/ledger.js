import {
  LedgerConflictError,
  MalformedAnswerError,
  messageOf,
  RefusedError,
  StaleCheckpointError,
  UnprovedError,
} from "./errors.js";
import { equal } from "./verifier/bytes.js";
import {
  checkGrowth,
  checkSignatures,
  convictedKeys,
  forThePast,
  ledgerOf,
  parseCheckpoint,
  parseGrowth,
} from "./verifier/checkpoint.js";
import { Refused } from "./verifier/refused.js";
import { growsInto } from "./verifier/tree.js";

/**
 * @import { Http } from "./http.js"
 * @import { CheckpointStore } from "./types.js"
 * @import { Key, Checkpoint as Note } from "./verifier/checkpoint.js"
 */

/**
 * A checkpoint lacks enough valid signatures. In a cluster, a retry that requests the other members' signatures may
 * succeed.
 */
export class Unsigned extends UnprovedError {}

const OFFERED_MAX = 64;
/** The maximum number of hashes in a valid consistency proof. */
const PATH_MAX = 64;

/**
 * Returns whether an error response says that the ledger lacks the requested data, rather than that the server is
 * unavailable or denies access.
 *
 * @param {unknown} error
 * @returns {boolean}
 */
function isDenial(error) {
  return (
    error instanceof RefusedError &&
    !error.foreign &&
    error.status < 500 &&
    ![401, 403, 408, 429].includes(error.status)
  );
}

/**
 * Awaits a check by the verifier, and converts its `Refused` into an `UnprovedError`.
 *
 * @template T
 * @param {Promise<T>} check
 * @param {string} evidence the proof's text, which is attached to the error
 * @returns {Promise<T>}
 */
export function proving(check, evidence) {
  return check.catch((error) => {
    throw error instanceof Refused
      ? new UnprovedError(`the proof is not valid: ${error.message}`, evidence, error)
      : error;
  });
}

/**
 * Calls `prove` without requesting other members' signatures. If the checkpoint then has too few valid signatures,
 * calls `prove` again and requests them.
 *
 * @template T
 * @param {(cosigned: boolean) => Promise<T>} prove
 * @returns {Promise<T>}
 */
export async function cosignedIfNeeded(prove) {
  return prove(false).catch((error) => (error instanceof Unsigned ? prove(true) : Promise.reject(error)));
}

/**
 * Calls `prove` through `cosignedIfNeeded`. If the proof is older than a remembered checkpoint, lets the server catch
 * up and tries once more.
 *
 * @template T
 * @param {TrustedLedger[]} ledgers
 * @param {(cosigned: boolean) => Promise<T>} prove
 * @param {AbortSignal} [signal]
 */
export async function caughtUp(ledgers, prove, signal) {
  try {
    return await cosignedIfNeeded(prove);
  } catch (error) {
    if (!(error instanceof StaleCheckpointError)) {
      throw error;
    }
    // Requesting at least the remembered checkpoints makes a lagging member catch up, or report that it cannot.
    await Promise.all(ledgers.map((ledger) => ledger.newest(signal)));
    return cosignedIfNeeded(prove);
  }
}

/**
 * The client's trust state for one ledger: the ledger's signers, and the latest checkpoint that the client has
 * accepted. Each new checkpoint must be consistent with the remembered one.
 */
export class TrustedLedger {
  #http;
  #store;
  #written;
  /**
   * The stored checkpoint that was last loaded, cached to avoid parsing it again.
   *
   * @type {Note | undefined}
   */
  #loaded;
  /**
   * Unchecked consistency proofs that came with earlier responses, newest first.
   *
   * @type {ReturnType<typeof parseGrowth>[]}
   */
  #offered = [];

  /**
   * @param {{ http: Http, store: CheckpointStore, signers: Key[][], threshold: number, written: Map<string, number> }} database
   * @param {string} id
   * @param {number} shard
   */
  constructor({ http, store, signers, threshold, written }, id, shard) {
    this.#written = written;
    this.#http = http;
    this.#store = store;
    this.signers = signers;
    this.threshold = threshold;
    this.id = id;
    this.shard = shard;
    /**
     * The value of the query parameter `ledger`. It is omitted for shard 0, so that a server of the wrong database
     * responds with a proof that shows the mismatch, instead of a rejection.
     */
    this.parameter = shard === 0 ? undefined : id;
  }

  /** The ledger's block count after this client's latest write, as the server reported it; 0 before the first write. */
  get ownBlocks() {
    return this.#written.get(this.id) ?? 0;
  }

  /**
   * Returns the oldest checkpoint that a proof of the current state may have. That is the remembered checkpoint, which
   * is first refreshed if it does not cover this client's own writes. Returns undefined if none is remembered or
   * needed.
   *
   * @param {AbortSignal} [signal]
   */
  async floor(signal) {
    const remembered = await this.remembered();
    return (remembered?.size ?? 0) < this.ownBlocks ? this.newest(signal) : remembered;
  }

  /**
   * Fetches, checks and remembers the server's latest checkpoint, which must cover this client's own writes.
   *
   * @param {AbortSignal} [signal]
   * @param {number} [wanted] requests a checkpoint of at least this many blocks, if the server has them
   * @returns {Promise<Note>}
   */
  newest(signal, wanted = 0) {
    return cosignedIfNeeded(async (cosigned) => {
      const [before, own] = [await this.remembered(), this.ownBlocks];
      const headers = { Accept: "text/plain, application/problem+json" };
      /** @param {number} [at_least] */
      const ask = (at_least) =>
        this.#http.send(
          { path: "ledger/checkpoint", query: { ledger: this.parameter, at_least, cosigned }, headers, signal },
          parseCheckpoint,
        );
      const atLeast = Math.max(before?.size ?? 0, own, wanted) || undefined;
      // If the server has no checkpoint of that size, fetch its latest one as evidence that it lags or was rolled back.
      const received = await ask(atLeast).catch((error) =>
        atLeast && isDenial(error) ? ask() : Promise.reject(error),
      );
      await this.checkSigned(received, received.note);
      await this.advance(received, before, signal);
      if (received.size < own) {
        const found = `it has ${received.size} blocks, and this client has written block ${own - 1}`;
        throw new UnprovedError(`the checkpoint of ledger ${this.id} is too old: ${found}`, received.note);
      }
      return received;
    });
  }

  /**
   * Caches consistency proofs that came with another response. They are checked on use, and a valid one saves a
   * request.
   *
   * @param {ReturnType<typeof parseGrowth>[]} proofs
   */
  offer(proofs) {
    this.#offered = [...proofs.filter(({ path }) => path.length <= PATH_MAX), ...this.#offered].slice(0, OFFERED_MAX);
  }

  /**
   * Returns the ledger's checkpoint from the checkpoint store, or undefined if none is stored.
   *
   * @returns {Promise<Note | undefined>}
   */
  async remembered() {
    const note = await this.#store.load(this.id);
    try {
      if (note !== this.#loaded?.note) {
        this.#loaded = note === undefined ? undefined : parseCheckpoint(note);
      }
      return this.#loaded;
    } catch (cause) {
      const advice = "restore a copy, or delete it to accept the next checkpoint without a comparison";
      throw new Error(`the stored checkpoint of ledger ${this.id} is damaged: ${messageOf(cause)}; ${advice}`, {
        cause,
      });
    }
  }

  /**
   * Returns the signers for one call that accepts an old checkpoint. A retired key counts if the server supplies a
   * consistency proof from that checkpoint to the key's last valid block.
   *
   * @param {AbortSignal} [signal]
   */
  signersOfThePast(signal) {
    /** @type {Map<string, Promise<ReturnType<typeof parseGrowth>[]>>} */
    const fetched = new Map();
    return forThePast(this.signers, {
      proofs: ({ note, size }, end) => {
        const query = { ledger: this.parameter, from: size, to: end.size };
        const proofs =
          fetched.get(note) ??
          this.#http.send({ path: "ledger/consistency", query, signal }, parseGrowth).then(
            (proof) => [proof],
            (error) => (isDenial(error) ? [] : Promise.reject(error)),
          );
        fetched.set(note, proofs);
        return proofs;
      },
    });
  }

  /**
   * Checks that a checkpoint belongs to this ledger and has enough valid signatures. Throws `Unsigned` if the
   * signatures do not suffice.
   *
   * @param {Note} received
   * @param {string} evidence the proof's text, which is attached to errors
   * @param {Key[][]} [signers] by default, only current keys count
   */
  async checkSigned(received, evidence, signers = this.signers) {
    if (ledgerOf(received.origin) !== this.id) {
      throw new UnprovedError(`the proof must come from ledger ${this.id}, but is from ${received.origin}`, evidence);
    }
    try {
      await checkSignatures(received, signers, this.threshold);
    } catch (error) {
      if (!(error instanceof Refused)) {
        throw error;
      }
      // Even with too few or invalid signatures, the checkpoint may prove that a key signed two conflicting histories.
      const remembered = await this.remembered();
      if (remembered && (await convictedKeys(remembered, received, this.signers.flat())).length > 0) {
        throw await twoRoots(remembered, received, this.signers);
      }
      throw new Unsigned(`the checkpoint is not valid: ${error.message}`, evidence, error);
    }
  }

  /**
   * Detects a stale or conflicting checkpoint, if `received` is not newer than `before`. Call this before checking the
   * proof, which would report a lagging or forked server only as "too old". It does not advance the remembered
   * checkpoint.
   *
   * @param {Note} received
   * @param {Note | undefined} before the checkpoint that was remembered when the request was sent
   * @param {AbortSignal} [signal]
   */
  async checkNotOlder(received, before, signal) {
    if (before && received.size <= before.size) {
      await this.advance(received, before, signal);
    }
  }

  /**
   * Checks that a checkpoint is consistent with the remembered one, and remembers the newer of the two by
   * compare-and-set. The caller must have checked the signatures.
   *
   * Throws a `StaleCheckpointError` if `received` is older than `before`. It may be older than the remembered
   * checkpoint, which a concurrent call may have advanced.
   *
   * @param {Note} received
   * @param {Note} [before] the checkpoint that was remembered when the request was sent; undefined accepts any age
   * @param {AbortSignal} [signal]
   */
  async advance(received, before, signal) {
    for (;;) {
      const remembered = await this.remembered();
      if (remembered) {
        if (remembered.size !== received.size) {
          await this.#connect(remembered, received, signal);
        } else if (!equal(remembered.root, received.root)) {
          throw await twoRoots(remembered, received, this.signers);
        }
        if (before && before.size > received.size) {
          throw new StaleCheckpointError(before, received);
        }
        if (remembered.size >= received.size) {
          return;
        }
      }
      if (await this.#store.replace(this.id, remembered?.note, received.note)) {
        return;
      }
    }
  }

  /**
   * Checks by a consistency proof that the smaller of two checkpoints is a prefix of the larger. Throws a
   * `LedgerConflictError` if the proof fails, or the server has none.
   *
   * @param {Note} remembered
   * @param {Note} received
   * @param {AbortSignal} [signal]
   */
  async #connect(remembered, received, signal) {
    const [older, newer] = remembered.size < received.size ? [remembered, received] : [received, remembered];
    const offered = this.#offered.find(({ from, to }) => from === older.size && to === newer.size);
    if (offered && older.origin === newer.origin && (await growsInto(older, newer, offered.path))) {
      return;
    }
    const query = { ledger: this.parameter, from: older.size, to: newer.size };
    try {
      await checkGrowth(
        older,
        newer,
        await this.#http.send({ path: "ledger/consistency", query, signal }, parseGrowth),
      );
    } catch (error) {
      if (error instanceof Refused) {
        throw new LedgerConflictError(error.message, remembered, received, [], error);
      }
      if (error instanceof MalformedAnswerError || isDenial(error)) {
        throw new LedgerConflictError("the server has no proof that connects them", remembered, received, [], error);
      }
      throw error;
    }
  }
}

/**
 * Creates the error for two checkpoints that have the same size but different roots.
 *
 * @param {Note} remembered
 * @param {Note} received
 * @param {Key[][]} signers
 * @returns {Promise<LedgerConflictError>}
 */
async function twoRoots(remembered, received, signers) {
  const convicted = await convictedKeys(remembered, received, signers.flat());
  return new LedgerConflictError(
    "their roots differ",
    remembered,
    received,
    convicted.map((key) => key.id),
  );
}
