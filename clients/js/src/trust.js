import { Entry } from "./entry.js";
import {
  absentIf,
  LedgerConflictError,
  MalformedAnswerError,
  messageOf,
  RefusedError,
  StaleCheckpointError,
  UnprovedError,
} from "./errors.js";
import { keyRoute } from "./http.js";
import { checkBundle, parseBundle } from "./verifier/bundle.js";
import { equal } from "./verifier/bytes.js";
import {
  checkGrowth,
  checkSignatures,
  convictedKeys,
  ledgerOf,
  parseCheckpoint,
  parseGrowth,
  parseSigners,
} from "./verifier/checkpoint.js";
import { checkEvidence } from "./verifier/evidence.js";
import { LAYOUT_KEY, LAYOUT_TABLE, parseLayout, shardOf } from "./verifier/layout.js";
import { checkParsed, parseReceipt } from "./verifier/receipt.js";
import { Refused } from "./verifier/refused.js";
import { keysIn } from "./verifier/saved.js";
import { checkPage, parsePage } from "./verifier/state.js";
import { checkWitnesses } from "./verifier/witnesses.js";

/**
 * @import { Http } from "./http.js"
 * @import { Bundle, Call, Checkpoint, CheckpointStore, TrustOptions } from "./types.js"
 * @import { Key, Checkpoint as Note } from "./verifier/checkpoint.js"
 * @import { Receipt } from "./verifier/receipt.js"
 * @import { ProvedPage, Question } from "./verifier/state.js"
 * @import { Policy } from "./verifier/witnesses.js"
 */

/**
 * The ledgers of a database in the order of the shards, and who may sign for them.
 *
 * @typedef {{ids: string[], signers: Key[][]}} Ledgers
 */

/** @typedef {{text: string, receipt: Receipt}} Served */

/** In milliseconds. The server makes thousands of receipts before it answers. */
const EVIDENCE_TIMEOUT = 120_000;

/** The signatures of a checkpoint do not suffice. Other members of a cluster may add theirs. */
class Unsigned extends UnprovedError {}

/** @returns {CheckpointStore} */
function inMemory() {
  /** @type {Map<string, string>} */
  const notes = new Map();
  return {
    load: async (ledger) => notes.get(ledger),
    replace: async (ledger, expected, next) => notes.get(ledger) === expected && Boolean(notes.set(ledger, next)),
  };
}

/**
 * Whether a refusal says that the ledger lacks something, and not only that the server cannot or may not answer.
 *
 * @param {unknown} error
 * @returns {boolean}
 */
function isDenial(error) {
  return error instanceof RefusedError && error.status < 500 && ![401, 403, 408, 429].includes(error.status);
}

/**
 * Turns a refusal of the verifier into the client's error.
 *
 * @template T
 * @param {Promise<T>} check
 * @param {string} evidence
 * @returns {Promise<T>}
 */
function proving(check, evidence) {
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
async function cosignedIfNeeded(prove) {
  return prove(false).catch((error) => (error instanceof Unsigned ? prove(true) : Promise.reject(error)));
}

/** What the client trusts: its keys, the layout of the shards, and the newest checkpoint of each ledger. */
export class Trust {
  #http;
  #keys;
  #threshold;
  #store;
  /** @type {Promise<Ledgers> | undefined} */
  #given;
  /** @type {Ledgers | undefined} */
  #learned;
  /** @type {string[]} */
  #related = [];

  /**
   * @param {Http} http
   * @param {TrustOptions} options
   */
  constructor(http, { keys = [], threshold = 1, checkpoints = inMemory() }) {
    this.#http = http;
    this.#keys = typeof keys === "string" ? keysIn(keys) : keys.map((signer) => keysIn(signer).flat());
    this.#threshold = threshold;
    this.#store = checkpoints;
    if (this.#keys.length === 0) {
      throw new TypeError("the option keys is empty or missing: give it the text that blockdb-cli key prints");
    }
    if (!globalThis.crypto?.subtle) {
      throw new TypeError(
        "nothing can be verified here: browsers offer WebCrypto only to pages from HTTPS or localhost",
      );
    }
  }

  /**
   * The keys that the user has given, and their ledgers.
   *
   * @returns {Promise<Ledgers>}
   */
  given() {
    this.#given ??= this.#parseKeys();
    return this.#given;
  }

  /** @returns {Promise<Ledgers>} */
  async #parseKeys() {
    const signers = await parseSigners(this.#keys).catch((error) => {
      throw new TypeError(`the option keys is wrong: ${messageOf(error)}`);
    });
    const ids = [...new Set(signers.flat().map((key) => ledgerOf(key.name)))];
    const most = Math.min(
      ...ids.map((id) => signers.filter((keys) => keys.some((key) => ledgerOf(key.name) === id)).length),
    );
    if (!Number.isInteger(this.#threshold) || this.#threshold < 1 || this.#threshold > most) {
      throw new TypeError(`threshold must be from 1 to the number of signers, ${most}, but is ${this.#threshold}`);
    }
    return { ids, signers };
  }

  // ---- Which ledgers there are

  /**
   * Fails if an answer without a proof comes from another database. This finds mistakes, not lies.
   *
   * @param {string | undefined} ledger
   * @param {AbortSignal} [signal]
   */
  async checkRelated(ledger, signal) {
    const { ids } = await this.given();
    if (ledger !== undefined && !ids.includes(ledger) && !this.#related.includes(ledger)) {
      this.#related = (await this.#layout(false, signal))?.ids ?? [];
      if (!this.#related.includes(ledger)) {
        throw new UnprovedError(`the server's ledger is ${ledger}, the keys are for ${ids}: it is another database`);
      }
    }
  }

  /**
   * The layout as the server shows it, not yet proved; undefined if it says that there are no shards.
   *
   * @param {boolean} cosigned
   * @param {AbortSignal} [signal]
   */
  async #layout(cosigned, signal) {
    const call = { ...keyRoute("receipt", LAYOUT_TABLE, LAYOUT_KEY, { cosigned }), signal };
    const served = await this.#fetch(call).catch(absentIf("NotFound", "Forbidden"));
    const firstKeys = served ? await proving(parseLayout(served.receipt), served.text) : [];
    const ids = firstKeys.map((key) => ledgerOf(key.name));
    const given = (await this.given()).ids;
    if (served ? !given.every((id) => ids.includes(id)) : given.length > 1) {
      const found = served ? `the server's ledgers are ${ids}` : "the server has no shards";
      throw new UnprovedError(`${found}, the keys are for ${given}: it is another database`, served?.text);
    }
    return served && { served, firstKeys, ids };
  }

  /**
   * The layout must be in the remembered history of shard 0. Otherwise new ledgers could replace the other shards.
   *
   * @param {AbortSignal} [signal]
   * @returns {Promise<Ledgers>}
   */
  async #ledgers(signal) {
    const given = await this.given();
    this.#learned ??= await cosignedIfNeeded(async (cosigned) => {
      const layout = await this.#layout(cosigned, signal);
      if (!layout) {
        return given;
      }
      await this.#check(layout.served, layout.ids[0], given.signers, undefined, signal);
      // For a shard without a given key, its first key counts. One key cannot reach a higher threshold.
      const more = layout.firstKeys.filter((key) => this.#threshold === 1 && !given.ids.includes(ledgerOf(key.name)));
      return { ids: layout.ids, signers: [...given.signers, ...more.map((key) => [key])] };
    });
    return this.#learned;
  }

  /**
   * The ledgers in the order of the shards.
   *
   * @param {AbortSignal} [signal]
   * @returns {Promise<string[]>}
   */
  async ledgerIds(signal) {
    return (await this.#ledgers(signal)).ids;
  }

  // ---- Receipts and bundles

  /**
   * @param {Call} call
   * @returns {Promise<Served>}
   */
  #fetch(call) {
    return this.#http.send(call, (text) => ({ text, receipt: parseReceipt(text) }));
  }

  /**
   * Proves the entry of a key with this sequence, or its newest one. Undefined if the server says that there is none.
   *
   * @param {string} table
   * @param {Uint8Array} key
   * @param {number} [sequence]
   * @param {AbortSignal} [signal]
   * @param {{ witnesses?: Policy, ledgerId?: string }} [options] `ledgerId` says whose system table is meant
   * @returns {Promise<Entry | undefined>}
   */
  async entry(table, key, sequence, signal, { witnesses, ledgerId } = {}) {
    const { ids, signers } = await this.#ledgers(signal);
    const system = table.startsWith("_");
    const ledger = system ? (ledgerId ?? ids[0]) : ids[await shardOf(table, key, ids.length)];
    if (!ids.includes(ledger)) {
      throw new UnprovedError(`ledger ${ledger} is none of the database's, which are ${ids}`);
    }
    const named = system ? this.#named(ledger) : undefined;
    /** @param {boolean} cosigned */
    const prove = async (cosigned) => {
      // Witnesses cosign only from time to time, so their checkpoint may be older than the remembered one.
      const before = witnesses ? undefined : await this.#remembered(ledger);
      const call = {
        ...keyRoute("receipt", table, key, { sequence, ledger: named, cosigned, witnessed: Boolean(witnesses) }),
        signal,
      };
      const served = await this.#fetch(call).catch(absentIf("NotFound"));
      if (!served) {
        // A server that was rewound has lost keys. That does not pass for absence, unless it also lies about its checkpoint.
        await this.#newest(ledger, signers, signal);
        return undefined;
      }
      const { receipt, text } = served;
      if (receipt.table !== table || !equal(receipt.key, key) || (sequence ?? receipt.sequence) !== receipt.sequence) {
        throw new UnprovedError("the receipt is for another entry than the one that was asked for", text);
      }
      if (witnesses) {
        await proving(checkWitnesses(receipt.checkpoint, witnesses), text);
      }
      return this.#check(served, ledger, signers, before, signal);
    };
    return this.#caughtUp(prove, ledger, signers, signal);
  }

  /**
   * Proves once more if the first answer is older than the remembered checkpoint.
   *
   * @template T
   * @param {(cosigned: boolean) => Promise<T>} prove
   * @param {string} ledger
   * @param {Key[][]} signers
   * @param {AbortSignal} [signal]
   */
  async #caughtUp(prove, ledger, signers, signal) {
    try {
      return await cosignedIfNeeded(prove);
    } catch (error) {
      if (!(error instanceof StaleCheckpointError)) {
        throw error;
      }
      // Asking for a checkpoint this new makes a lagging member catch up, or answer that it cannot.
      await this.#newest(ledger, signers, signal);
      return cosignedIfNeeded(prove);
    }
  }

  /**
   * Proves an entry that came without a proof. All of the result is from the receipt.
   *
   * @param {Entry} claimed
   * @param {AbortSignal} [signal]
   * @returns {Promise<Entry>}
   */
  async confirm(claimed, signal) {
    const proved = await this.entry(claimed.table, claimed.key, claimed.sequence, signal);
    if (
      proved?.deleted !== claimed.deleted ||
      (claimed.value && !(proved.value && equal(proved.value, claimed.value)))
    ) {
      throw new UnprovedError(
        `no receipt confirms what the server has sent as entry ${claimed.sequence}`,
        proved?.proof?.receipt,
      );
    }
    return proved;
  }

  /**
   * @param {Served} served
   * @param {string} ledgerId
   * @param {Key[][]} signers
   * @param {Note} [before]
   * @param {AbortSignal} [signal]
   */
  async #check({ receipt, text }, ledgerId, signers, before, signal) {
    await this.#checkSigned(receipt.checkpoint, ledgerId, signers, text);
    const proved = await proving(checkParsed(receipt, signers, this.#threshold), text);
    await this.#advance(receipt.checkpoint, signers, before, signal);
    const { table, key, value, deleted, sequence, author, header } = proved;
    const place = { ledgerId, sequence, height: header.height, timestamp: header.timestamp };
    const proof = { receipt: text, signers: proved.signed };
    return new Entry({
      table,
      key: key.slice(),
      value,
      deleted,
      author,
      expiresAt: proved.expiresAt || undefined,
      ...place,
      proof,
    });
  }

  /**
   * @param {string} transaction
   * @param {AbortSignal} [signal]
   * @returns {Promise<Bundle>}
   */
  async bundle(transaction, signal) {
    const { ids, signers } = await this.#ledgers(signal);
    return cosignedIfNeeded(async (cosigned) => {
      const call = { path: `tx/${encodeURIComponent(transaction)}/receipt`, query: { cosigned }, signal };
      const [json, parsed] = await this.#http.send(call, (text) => /** @type {const} */ ([text, parseBundle(text)]));
      for (const { receipt } of parsed) {
        await this.#checkSigned(receipt.checkpoint, ledgerOf(receipt.checkpoint.origin), signers, json);
      }
      const parts = await proving(checkBundle(json, signers, this.#threshold), json);
      if (!equal(parts[0].outcome.key, new TextEncoder().encode(transaction))) {
        throw new UnprovedError("the bundle is for another transaction than the one that was asked for", json);
      }
      /** @type {Bundle["writes"]} */
      const writes = [];
      for (const { outcome, entries, first } of parts) {
        const { ledgerId, height } = outcome.header;
        for (const [i, { table, key, deleted }] of entries.entries()) {
          if (!table.startsWith("_") && ids[await shardOf(table, key, ids.length)] !== ledgerId) {
            throw new UnprovedError(
              `a key of table ${table} is in ledger ${ledgerId}, and belongs to another shard`,
              json,
            );
          }
          writes.push({ table, key, deleted, ledgerId, sequence: first + i, height });
        }
        // A commit is final, so an older checkpoint of the same history will do.
        await this.#advance(outcome.checkpoint, signers, undefined, signal);
      }
      return { json, writes };
    });
  }

  // ---- Proofs of state

  /**
   * Fetches and checks a page of a shard. The first page about the present must have all remembered blocks.
   *
   * @param {number} shard
   * @param {Call} call
   * @param {Question} question
   * @param {ProvedPage} [previous]
   */
  async state(shard, call, question, previous) {
    const { signal } = call;
    const { ids, signers } = await this.#ledgers(signal);
    const ledger = ids[shard];
    /** @param {boolean} cosigned */
    const prove = async (cosigned) => {
      const before = previous || question.at !== undefined ? undefined : await this.#remembered(ledger);
      const query = { ...call.query, ledger: ids.length > 1 ? ledger : undefined, cosigned };
      const [json, page] = await this.#http.send(
        { ...call, query },
        (text) => /** @type {const} */ ([text, parsePage(text)]),
      );
      const { checkpoint } = page.receipt;
      await this.#checkSigned(checkpoint, ledger, signers, json);
      if (before && checkpoint.size <= before.size) {
        // A server that lags or has another history is named so, before its answer is only found too old.
        await this.#advance(checkpoint, signers, before, signal);
      }
      const atLeast = Math.max(question.atLeast ?? 0, before?.size ?? 0);
      const proved = await proving(checkPage(page, { ...question, atLeast }, previous, signers, this.#threshold), json);
      if (proved.shard !== shard || proved.shards !== ids.length) {
        const found = `shard ${proved.shard} of ${proved.shards}`;
        throw new UnprovedError(`the proof must come from shard ${shard} of ${ids.length}, but is from ${found}`, json);
      }
      await this.#advance(checkpoint, signers, before, signal);
      return { ...proved, json };
    };
    return this.#caughtUp(prove, ledger, signers, signal);
  }

  // ---- Evidence files

  /**
   * Fetches and checks an evidence file. It must have all remembered blocks.
   *
   * @param {string} table
   * @param {boolean} oneKey
   * @param {Uint8Array} key the key or the prefix
   * @param {AbortSignal} [signal]
   */
  async evidence(table, oneKey, key, signal) {
    const { ids, signers } = await this.#ledgers(signal);
    const before = await Promise.all(ids.map((ledger) => this.#remembered(ledger)));
    const query = { table, encoding: "base64", [oneKey ? "key" : "prefix"]: key };
    const headers = { Accept: "text/html, application/problem+json" };
    const timeout = Math.max(this.#http.timeout, EVIDENCE_TIMEOUT);
    const file = await this.#http.send({ path: "evidence", query, headers, timeout, signal }, String);
    const proved = await proving(checkEvidence(file, signers, this.#threshold), file);
    if (
      proved.table !== table ||
      proved.oneKey !== oneKey ||
      !equal(proved.key, key) ||
      proved.foundPage !== proved.page ||
      proved.parts.some(({ head, shard, shards }) => shards !== ids.length || ledgerOf(head.origin) !== ids[shard])
    ) {
      throw new UnprovedError("the answer is not the evidence file that was asked for", file);
    }
    for (const { head, shard } of proved.parts) {
      await this.#advance(head, signers, before[shard], signal);
    }
    return file;
  }

  // ---- Checkpoints

  /**
   * @param {AbortSignal} [signal]
   * @returns {Promise<Checkpoint[]>}
   */
  async checkpoints(signal) {
    const { ids, signers } = await this.#ledgers(signal);
    return Promise.all(ids.map((ledger) => this.#newest(ledger, signers, signal)));
  }

  /**
   * @param {string} ledger
   * @param {Key[][]} signers
   * @param {AbortSignal} [signal]
   * @returns {Promise<Checkpoint>}
   */
  #newest(ledger, signers, signal) {
    return cosignedIfNeeded(async (cosigned) => {
      const before = await this.#remembered(ledger);
      const headers = { Accept: "text/plain, application/problem+json" };
      /** @param {number} [at_least] */
      const ask = (at_least) =>
        this.#http.send(
          { path: "ledger/checkpoint", query: { ledger: this.#named(ledger), at_least, cosigned }, headers, signal },
          parseCheckpoint,
        );
      // If the server has no checkpoint as new as the remembered one, its newest one is the evidence for that.
      const received = await ask(before?.size).catch((error) =>
        before && isDenial(error) ? ask() : Promise.reject(error),
      );
      await this.#checkSigned(received, ledger, signers, received.note);
      await this.#advance(received, signers, before, signal);
      return { ledgerId: ledger, size: received.size, note: received.note };
    });
  }

  /**
   * A request names no ledger for shard 0, so that another database answers with evidence instead of a refusal.
   *
   * @param {string} ledger
   * @returns {string | undefined}
   */
  #named(ledger) {
    return this.#learned && ledger !== this.#learned.ids[0] ? ledger : undefined;
  }

  /**
   * @param {string} ledger
   * @returns {Promise<Note | undefined>}
   */
  async #remembered(ledger) {
    const note = await this.#store.load(ledger);
    try {
      return note === undefined ? undefined : parseCheckpoint(note);
    } catch (cause) {
      const advice = "restore a copy, or delete it to accept the next checkpoint without a comparison";
      throw new Error(`the stored checkpoint of ledger ${ledger} is damaged: ${messageOf(cause)}; ${advice}`, {
        cause,
      });
    }
  }

  /**
   * @param {Note} received
   * @param {string} ledger
   * @param {Key[][]} signers
   * @param {string} evidence
   */
  async #checkSigned(received, ledger, signers, evidence) {
    if (ledgerOf(received.origin) !== ledger) {
      throw new UnprovedError(`the proof must come from ledger ${ledger}, but is from ${received.origin}`, evidence);
    }
    try {
      await checkSignatures(received, signers, this.#threshold);
    } catch (error) {
      if (!(error instanceof Refused)) {
        throw error;
      }
      // A note with too few signatures, or with a wrong one, may still convict a key.
      const remembered = await this.#remembered(ledger);
      if (remembered && (await convictedKeys(remembered, received, signers.flat())).length > 0) {
        throw await twoRoots(remembered, received, signers);
      }
      const advice = "if the ledger's key was rotated, give the client the old and the new key";
      throw new Unsigned(`the checkpoint is not valid: ${error.message}; ${advice}`, evidence, error);
    }
  }

  /**
   * Remembers a signed checkpoint if it continues the remembered one. An older one passes only if another call has brought the
   * newer one meanwhile. `before` is the one that was remembered when this call asked.
   *
   * @param {Note} received
   * @param {Key[][]} signers
   * @param {Note} [before]
   * @param {AbortSignal} [signal]
   */
  async #advance(received, signers, before, signal) {
    const ledger = ledgerOf(received.origin);
    for (;;) {
      const remembered = await this.#remembered(ledger);
      if (remembered) {
        if (remembered.size !== received.size) {
          await this.#connect(remembered, received, signal);
        } else if (!equal(remembered.root, received.root)) {
          throw await twoRoots(remembered, received, signers);
        }
        if (before && before.size > received.size) {
          throw new StaleCheckpointError(before, received);
        }
        if (remembered.size >= received.size) {
          return;
        }
      }
      if (await this.#store.replace(ledger, remembered?.note, received.note)) {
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
    const query = { ledger: this.#named(ledgerOf(received.origin)), from: older.size, to: newer.size };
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
