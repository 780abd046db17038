// Manages the public keys and checkpoints that this browser trusts. Pinned keys and their checkpoints are kept in
// localStorage. If no key is pinned, the console uses the server's keys, and remembers checkpoints only until the page
// is closed.

import { UnprovedError } from "./client/index.js";
import { checkSignatures, keyText, ledgerOf, parseCheckpoint, parseSigners } from "./client/verifier/checkpoint.js";
import { fingerprintOf } from "./client/verifier/evidence.js";
import { keysIn } from "./client/verifier/saved.js";
import { connect, SEARCH_TIMEOUT } from "./server.js";
import { storedLogin } from "./session.js";

/**
 * @typedef {import("./client/index.js").BlockDb} BlockDb
 * @typedef {object} Trust
 * @property {BlockDb} receipts a client that verifies entries by their receipts
 * @property {BlockDb} states a client that reads with state proofs, which also show completeness
 * @property {string} keys the public keys, as text
 * @property {string[]} fingerprints
 * @property {boolean} pinned
 */

export const PLAIN_HTTP =
  "This page was loaded over plain HTTP, so nothing is checked. Browsers check proofs only on pages from HTTPS or localhost. Ask the administrator for such an address.";

const ITEMS = `blockdb trust ${new URL(".", document.baseURI).pathname} `;
const KEYS_ITEM = ITEMS + "keys";

/**
 * The latest accepted checkpoint of each ledger, used while no key is pinned.
 * @type {Map<string, string>}
 */
const seen = new Map();

/** @type {import("./client/index.js").CheckpointStore} */
const checkpoints = {
  load: async (ledger) => remembered(ledger),
  async replace(ledger, expected, next) {
    if (remembered(ledger) !== expected) {
      return false;
    }
    if (isPinned()) {
      localStorage.setItem(ITEMS + ledger, next);
    } else {
      seen.set(ledger, next);
    }
    return true;
  },
};

/** @param {string} ledger */
function remembered(ledger) {
  return isPinned() ? (localStorage.getItem(ITEMS + ledger) ?? undefined) : seen.get(ledger);
}

export function pinnedKeys() {
  try {
    return localStorage.getItem(KEYS_ITEM) ?? undefined;
  } catch {
    // If the browser denies access to localStorage, no key can be pinned.
    return undefined;
  }
}

export const isPinned = () => pinnedKeys() !== undefined;

/** Returns the latest checkpoint of each ledger that this browser has accepted since the key was pinned. */
export function pinnedCheckpoints() {
  return Object.keys(localStorage)
    .filter((item) => item.startsWith(ITEMS) && item !== KEYS_ITEM)
    .sort()
    .map((item) => localStorage.getItem(item) ?? "");
}

/**
 * Pins public keys, and optionally checkpoints signed by those keys. Throws without storing anything if the input is
 * invalid.
 * @param {string} keys
 * @param {string} notes any number of checkpoints, at most one for each ledger
 */
export async function pin(keys, notes) {
  const signers = await parseSigners(keysIn(keys));
  const lines = notes.split(/\r?\n/).map((line) => line.trim());
  const given = (lines.join("\n").trim() + "\n")
    .split(/(?<=^— .*\n)\n*(?=[^—\n])/m)
    .filter((note) => note.trim() !== "")
    .map(parseCheckpoint);
  // Accept checkpoints signed by retired keys too. This is safe, because the server must prove that a checkpoint signed
  // by a current key extends them.
  const withoutEnds = signers.map((keys) => keys.map((key) => ({ ...key, end: undefined })));
  await Promise.all(given.map((checkpoint) => checkSignatures(checkpoint, withoutEnds, 1)));
  if (new Set(given.map(({ origin }) => origin)).size < given.length) {
    throw new Error("two of the checkpoints belong to one ledger: give only one of them");
  }
  localStorage.setItem(KEYS_ITEM, keys.trim() + "\n");
  for (const { origin, note } of given) {
    localStorage.setItem(ITEMS + ledgerOf(origin), note);
  }
}

export function unpin() {
  for (const item of Object.keys(localStorage).filter((name) => name.startsWith(ITEMS))) {
    localStorage.removeItem(item);
  }
  seen.clear();
}

/**
 * Caches the result of `servedKeys`, so that members are asked to cosign only when the server's list of keys changes.
 * @type {{listed: string, keys: string} | undefined}
 */
let served;

/**
 * Fetches the server's public keys, one per line. Only keys with a signature on a ledger's cosigned checkpoint are
 * returned; being listed by the server is not enough.
 * @param {BlockDb} db
 * @param {AbortSignal} signal
 */
export async function servedKeys(db, signal) {
  /** @type {(cosigned: boolean) => Promise<{checkpoints: {checkpoint: string, vkeys: string[]}[]}>} */
  const ask = (cosigned) => db.request("ledger/checkpoints", { query: { cosigned }, signal });
  const listed = JSON.stringify((await ask(false)).checkpoints.map(({ vkeys }) => vkeys));
  if (served?.listed !== listed) {
    let keys = "";
    for (const { checkpoint: note, vkeys } of (await ask(true)).checkpoints) {
      const checkpoint = parseCheckpoint(note);
      const all = await parseSigners(vkeys.map((key) => [key]));
      await checkSignatures(checkpoint, all, 1);
      const signers = all
        .flat()
        .filter((key) =>
          checkpoint.signatures.some(
            ({ name, id }) => name === checkpoint.origin && name === key.name && id === key.id,
          ),
        );
      keys += signers.map((key) => keyText(key) + "\n").join("");
    }
    served = { listed, keys };
  }
  return served.keys;
}

/**
 * Caches the verifying clients until the keys or the login change. Pages share them, because the clients cache the
 * shard layout.
 * @type {{made: string, trust: Trust} | undefined}
 */
let last;

/**
 * Returns the clients that check proofs with the pinned public keys, or with the server's if none is pinned. Throws on
 * a page loaded over plain HTTP.
 * @param {BlockDb} db
 * @param {AbortSignal} signal
 * @returns {Promise<Trust>}
 */
export async function openTrust(db, signal) {
  if (!isSecureContext) {
    throw new Error(PLAIN_HTTP);
  }
  const pinned = isPinned();
  const keys = pinnedKeys() ?? (await servedKeys(db, signal));
  const made = JSON.stringify([keys, pinned, storedLogin()?.token]);
  if (last?.made !== made) {
    const [receipts, states] = [false, true].map((proved) =>
      connect({ keys, checkpoints, proved, fastGet: proved, timeout: SEARCH_TIMEOUT }),
    );
    last = { made, trust: { receipts, states, keys, fingerprints: await fingerprintsOf(keys), pinned } };
  }
  return last.trust;
}

/**
 * Checks the server's checkpoints against the trusted keys and remembered checkpoints, and returns the error if they
 * conflict. Returns undefined if they agree, or if the server cannot respond now. In the latter case, no proof is shown
 * as verified either.
 * @param {Promise<Trust>} trust
 * @param {AbortSignal} signal
 */
export async function contradiction(trust, signal) {
  try {
    await (await trust).receipts.checkpoints({ signal });
    return undefined;
  } catch (error) {
    return error instanceof UnprovedError ? error : undefined;
  }
}

/**
 * Returns the fingerprint of each public key, in the form that evidence files and `blockdb-cli` show.
 * @param {string} keys
 */
export const fingerprintsOf = (keys) =>
  Promise.all(
    keysIn(keys)
      .flat()
      .map((key) => fingerprintOf(key.split(" ")[0])),
  );
