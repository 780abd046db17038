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

/** The signatures of a checkpoint do not suffice. Other members of a cluster may add theirs. */
export class Unsigned extends UnprovedError {}

const OFFERED_MAX = 64;
/** No valid consistency proof has more hashes. */
const PATH_MAX = 64;

/**
 * Whether a refusal says that the ledger lacks something, and not only that the server cannot or may not answer.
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
 * Turns a refusal of the verifier into the client's error.
 *
 * @template T
 * @param {Promise<T>} check
 * @param {string} evidence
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
 * @template T
 * @param {(cosigned: boolean) => Promise<T>} prove
 * @returns {Promise<T>}
 */
export async function cosignedIfNeeded(prove) {
  return prove(false).catch((error) => (error instanceof Unsigned ? prove(true) : Promise.reject(error)));
}

/**
 * Proves once more if the first answer is older than a remembered checkpoint.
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
    // Asking for a checkpoint this new makes a lagging member catch up, or answer that it cannot.
    await Promise.all(ledgers.map((ledger) => ledger.newest(signal)));
    return cosignedIfNeeded(prove);
  }
}

/** One ledger: who may sign for it, and the newest checkpoint of it that the client has accepted. */
export class TrustedLedger {
  #http;
  #store;
  #written;
  /** @type {Note | undefined} */
  #loaded;
  /** @type {ReturnType<typeof parseGrowth>[]} */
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
    /** A request names no ledger for shard 0, so that another database answers with evidence instead of a refusal. */
    this.parameter = shard === 0 ? undefined : id;
  }

  /** The number of blocks after the client's newest write, as the server has reported it. */
  get ownBlocks() {
    return this.#written.get(this.id) ?? 0;
  }

  /**
   * The checkpoint that evidence for the present must reach. It has the client's own writes.
   *
   * @param {AbortSignal} [signal]
   */
  async floor(signal) {
    const remembered = await this.remembered();
    return (remembered?.size ?? 0) < this.ownBlocks ? this.newest(signal) : remembered;
  }

  /**
   * Fetches and accepts the newest checkpoint, which must have the client's own writes.
   *
   * @param {AbortSignal} [signal]
   * @param {number} [wanted] asks the server to sign this many blocks, if it has them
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
      // If the server has no checkpoint that new, its newest one is the evidence for that.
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
   * Keeps the consistency proofs that came with a write. One that holds saves a request.
   *
   * @param {ReturnType<typeof parseGrowth>[]} proofs
   */
  offer(proofs) {
    this.#offered = [...proofs.filter(({ path }) => path.length <= PATH_MAX), ...this.#offered].slice(0, OFFERED_MAX);
  }

  /** @returns {Promise<Note | undefined>} */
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
   * The signers for one call about the past. A retired key counts if the server proves that its checkpoint leads to its end.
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
   * @param {Note} received
   * @param {string} evidence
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
      // A note with too few signatures, or with a wrong one, may still convict a key.
      const remembered = await this.remembered();
      if (remembered && (await convictedKeys(remembered, received, this.signers.flat())).length > 0) {
        throw await twoRoots(remembered, received, this.signers);
      }
      throw new Unsigned(`the checkpoint is not valid: ${error.message}`, evidence, error);
    }
  }

  /**
   * Names a server that lags or has another history, before its answer is only found too old. It remembers nothing.
   *
   * @param {Note} received
   * @param {Note | undefined} before
   * @param {AbortSignal} [signal]
   */
  async checkNotOlder(received, before, signal) {
    if (before && received.size <= before.size) {
      await this.advance(received, before, signal);
    }
  }

  /**
   * Remembers a signed checkpoint if it continues the remembered one. An older one passes only if another call has brought the
   * newer one meanwhile. `before` is the one that was remembered when this call asked.
   *
   * @param {Note} received
   * @param {Note} [before]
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
   * Checks that the shorter of two histories is the beginning of the longer one.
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
