// Parses and checks public keys ("verifier keys"), signed checkpoints, and consistency proofs ("growth").

import { base64, EMPTY_HASH, equal, hex, mustBePlain, sha256 } from "./bytes.js";
import { isSafeKey, verifyEd25519 } from "./ed25519.js";
import { hashesOf, numberOf, StrictJson } from "./json.js";
import { must, Refused, Unreadable } from "./refused.js";
import { growsInto } from "./tree.js";

/**
 * @typedef {{name: string, id: string, bytes: Uint8Array, end?: KeyEnd}} Key a public key. Only a retired key has `end`
 * @typedef {{size: number, root: Uint8Array, stolen: boolean, retired?: RetiredKeys}} KeyEnd the last tree that a
 *     retired key may sign, according to a key list. `stolen` marks a compromised key. The key counts only if `retired`
 *     is set (see `forThePast`)
 * @typedef {ReturnType<typeof parseCheckpoint>} Checkpoint
 */

/**
 * The caller's policy for a checkpoint that reaches the signature threshold only with a retired key.
 *
 * @typedef {object} RetiredKeys
 * @property {(checkpoint: Checkpoint, end: KeyEnd) => Promise<ReturnType<typeof parseGrowth>[]>} proofs supplies
 *     candidate consistency proofs from the checkpoint to the key's last valid tree
 * @property {Set<string>} [unproved] collects the reason if a checkpoint is neither proved nor disproved. Without this
 *     set, such a checkpoint is rejected
 * @property {() => void} [onUnlinked] is called if no consistency proof from a checkpoint to the key's last valid tree
 *     was supplied
 */

const SIGNATURES_MAX = 64;

/**
 * Parses a ledger's public key of the form `name+key_id+base64`, whose name must end with a ledger id.
 *
 * @param {string} text
 * @returns {Promise<Key>}
 */
export async function parseKey(text) {
  const key = await parseNoteKey(text, 1);
  mustBeOrigin(key.name, "the name of a verifier key");
  return key;
}

/**
 * Parses a public key that may be followed by its last valid tree, as in a key list: "VKEY until SIZE ROOT [stolen]".
 *
 * @param {string} text
 * @returns {Promise<Key>}
 */
async function parseListedKey(text) {
  const at = text.indexOf(" until ");
  const key = await parseKey(at < 0 ? text : text.slice(0, at));
  if (at < 0) {
    return key;
  }
  const parts = /^ until ([1-9][0-9]{0,15}) (\S+)( stolen)?$/.exec(text.slice(at));
  must(parts, `the end of key ${key.id} is not a size and a root`);
  const end = { size: Number(parts[1]), root: base64(parts[2], "a root of the key list"), stolen: Boolean(parts[3]) };
  must(Number.isSafeInteger(end.size) && end.root.length === 32, `the end of key ${key.id} is wrong`);
  return { ...key, end };
}

/**
 * Formats a ledger's public key as `name+key_id+base64`.
 *
 * @param {Key} key
 */
export const keyText = ({ name, id, bytes }) => `${name}+${id}+${btoa(String.fromCharCode(1, ...bytes))}`;

/**
 * Splits a signed-note key of any type into its fields, without validating the key itself. `typed` is the type byte
 * followed by the public key.
 *
 * @param {string} text
 */
export function splitNoteKey(text) {
  const parts = /^([^\s+]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/=]+)$/.exec(text);
  must(parts, `this is not a verifier key, which has the form name+key_id+base64: ${text.slice(0, 100)}`);
  const [, name, id, encoded] = parts;
  return { name, id, typed: base64(encoded, "a verifier key") };
}

/**
 * Parses an Ed25519 signed-note key with any name. Rejects a wrong key id, and a non-canonical or small-order point.
 *
 * @param {string} text
 * @param {number} type the expected type byte: 1 for a log, 4 for a witness
 * @returns {Promise<Key>}
 */
export async function parseNoteKey(text, type) {
  const { name, id, typed } = splitNoteKey(text);
  must(typed.length === 33 && typed[0] === type, `a verifier key is not an Ed25519 key of 32 bytes and type ${type}`);
  const digest = await sha256(new TextEncoder().encode(name + "\n"), typed);
  must(hex(digest).startsWith(id), "a verifier key was changed: its id does not match");
  must(isSafeKey(typed.subarray(1)), "a verifier key is not a safe Ed25519 key");
  return { name, id, bytes: typed.slice(1) };
}

/**
 * @param {string} text
 * @param {string} what
 */
function mustBeOrigin(text, what) {
  must(/^[!-*,-~]+\/[0-9a-f]{32}$/.test(text), `${what} does not have the form name/ledger id`);
}

/**
 * Parses the public keys of signers, given as one list of key strings for each signer. A signer may have keys of
 * several ledgers.
 *
 * @param {string[][]} lists
 * @returns {Promise<Key[][]>}
 */
export async function parseSigners(lists) {
  const signers = await Promise.all(lists.map((keys) => Promise.all(keys.map(parseListedKey))));
  const all = signers.flat();
  must(signers.length > 0 && signers.every((keys) => keys.length > 0), "there is no verifier key");
  must(new Set(all.map((key) => key.name + key.id)).size === all.length, "a verifier key occurs twice");
  const ends = all.flatMap(({ name, end }) => (end ? [[`${name} ${end.size}`, hex(end.root)]] : []));
  must(
    new Set(ends.map(String)).size === new Set(ends.map(([size]) => size)).size,
    "the key list has two roots for one size",
  );
  return signers;
}

/**
 * Returns a copy of the signers for checking evidence about the past, in which a retired key counts up to its last
 * valid tree. By default, only current keys count.
 *
 * @param {Key[][]} signers
 * @param {RetiredKeys} retired
 * @returns {Key[][]}
 */
export const forThePast = (signers, retired) =>
  signers.map((keys) => keys.map((key) => (key.end ? { ...key, end: { ...key.end, retired } } : key)));

/**
 * Caches each key's last valid signature with the signed text, because the receipts of a list usually share one
 * checkpoint.
 *
 * @type {WeakMap<Key, {text: string, signature: Uint8Array}>}
 */
const lastSigned = new WeakMap();

/**
 * Returns whether `signature` is the key's valid Ed25519 signature of `text`. Throws if the runtime lacks Ed25519.
 *
 * @param {Key} key
 * @param {string} text
 * @param {Uint8Array} signature
 */
export async function isSigned(key, text, signature) {
  const last = lastSigned.get(key);
  if (last?.text === text && equal(last.signature, signature)) {
    return true;
  }
  try {
    const copy = signature.slice();
    const valid = await verifyEd25519(key.bytes, new TextEncoder().encode(text), copy);
    if (valid) {
      lastSigned.set(key, { text, signature: copy });
    }
    return valid;
  } catch (problem) {
    if (problem instanceof Error && problem.name === "NotSupportedError") {
      throw problem;
    }
    return false;
  }
}

/** @param {string} line */
function parseSignature(line) {
  const parts = /^\u2014 ([^\s+]+) ([^ ]+)$/.exec(line);
  must(parts, "a signature line does not have the form '\u2014 name base64'");
  const bytes = base64(parts[2], "a signature line");
  must(bytes.length >= 5, "a signature line has fewer than 5 bytes");
  return { name: parts[1], id: hex(bytes.subarray(0, 4)), bytes: bytes.subarray(4) };
}

/**
 * Parses a checkpoint in signed-note format, without checking its signatures.
 *
 * @param {string} note
 */
export function parseCheckpoint(note) {
  mustBePlain(note.replaceAll("\n", ""), "the checkpoint");
  const blank = note.lastIndexOf("\n\n");
  must(blank > 0, "the checkpoint has no blank line before its signatures");
  const text = note.slice(0, blank + 1);
  must(!text.startsWith("\n") && !text.includes("\n\n"), "the checkpoint has an empty line within its text");
  const [origin, size, root] = text.split("\n");
  mustBeOrigin(origin, "the first line of the checkpoint");
  must(
    /^(0|[1-9][0-9]{0,15})$/.test(size) && Number.isSafeInteger(Number(size)),
    "the size in the checkpoint is not a number",
  );
  const rootBytes = base64(root, "the root in the checkpoint");
  must(rootBytes.length === 32, "the root in the checkpoint does not have 32 bytes");
  must(size !== "0" || hex(rootBytes) === EMPTY_HASH, "the root of an empty ledger is wrong");
  const lines = note.slice(blank + 2).split("\n");
  must(lines.pop() === "" && lines.length > 0, "the checkpoint does not end with a signature and a line feed");
  must(lines.length <= SIGNATURES_MAX, `the checkpoint has more than ${SIGNATURES_MAX} signatures`);
  return { note, text, origin, size: Number(size), root: rootBytes, signatures: lines.map(parseSignature) };
}

/**
 * Returns the signers' keys that signed a checkpoint. Throws `Refused` if a signature by one of those keys is invalid.
 *
 * @param {Checkpoint} checkpoint
 * @param {Key[][]} signers
 */
export async function signedKeys(checkpoint, signers) {
  /** @type {Key[]} */
  const signed = [];
  for (const key of signers.flat().filter(({ name }) => name === checkpoint.origin)) {
    for (const signature of checkpoint.signatures.filter((one) => one.name === key.name && one.id === key.id)) {
      must(await isSigned(key, checkpoint.text, signature.bytes), `the signature of key ${key.id} is wrong`);
      signed.push(key);
    }
  }
  return signed;
}

/**
 * Checks that at least `threshold` of the ledger's signers signed a checkpoint, and that every signature by a known key
 * is valid. Returns the number of signers that count, or throws `Refused`.
 *
 * @param {Checkpoint} checkpoint
 * @param {Key[][]} everyone the signers of all ledgers
 * @param {number} threshold
 */
export async function checkSignatures(checkpoint, everyone, threshold) {
  const signers = everyone
    .map((keys) => keys.filter((key) => key.name === checkpoint.origin))
    .filter((keys) => keys.length > 0);
  must(signers.length > 0, `the proof belongs to ledger ${checkpoint.origin}, and none of the keys does`);
  if (!Number.isInteger(threshold) || threshold < 1 || threshold > signers.length) {
    throw new Unreadable(`the number of signers who must have signed has to be 1 to ${signers.length}`);
  }
  const signed = await signedKeys(checkpoint, signers);
  const count = (/** @type {Key[]} */ keys) => signers.filter((own) => own.some((key) => keys.includes(key))).length;
  const current = count(signed.filter(({ end }) => !end));
  if (current >= threshold) {
    return current;
  }
  const counted = signed.filter(({ end }) => !end || (end.retired && end.size >= checkpoint.size));
  if (count(counted) < threshold) {
    const causes = causesOf(checkpoint, signers.flat(), signed, counted);
    throw new Refused(`${count(counted)} of your signers have signed this proof, but ${threshold} must have${causes}`);
  }
  await checkRetired(checkpoint, counted, count(counted.filter(({ end }) => !end?.stolen)) < threshold);
  return count(counted);
}

const idsOf = (/** @type {{id: string}[]} */ keys) => [...new Set(keys.map(({ id }) => id))].join(", ");

/**
 * Returns the end of an error message, which explains the signatures that do not count: those of retired, compromised
 * or unknown keys.
 *
 * @param {Checkpoint} checkpoint
 * @param {Key[]} known
 * @param {Key[]} signed
 * @param {Key[]} counted
 */
function causesOf({ origin, size, signatures }, known, signed, counted) {
  let causes = "";
  for (const { id, end } of signed.filter((key) => !counted.includes(key))) {
    causes += `. Key ${id} is ${end?.stolen ? "stolen" : "retired"}`;
    causes +=
      end && end.size < size
        ? `: it counts up to ${end.size} blocks, and has signed ${size}`
        : ", and this answer needs a current key";
  }
  const others = signatures.filter(({ name, id }) => name === origin && !known.some((key) => key.id === id));
  return others.length > 0
    ? `${causes}. Signed by another key, ${idsOf(others)}. That is a rotation or a forgery: ask the owner`
    : causes;
}

/**
 * Checks a checkpoint that reaches the threshold only with retired keys: it must be a prefix of those keys' last valid
 * trees. A consistency proof to the smallest such tree suffices, because that tree is a prefix of the others.
 *
 * @param {Checkpoint} checkpoint
 * @param {Key[]} keys the keys whose signatures count: current ones, and retired ones that were still valid at the
 *     checkpoint's size
 * @param {boolean} needsStolen whether the threshold is reached only with a compromised key
 */
async function checkRetired(checkpoint, keys, needsStolen) {
  const [end] = keys.flatMap((key) => key.end ?? []).sort((one, other) => one.size - other.size);
  const who = `retired key ${idsOf(keys.filter((key) => key.end))}`;
  /**
   * Records why the checkpoint is unproved, or throws `Refused` if the caller does not accept unproved checkpoints.
   *
   * @param {string} reason
   */
  const leaveOpen = (reason) => {
    must(end.retired?.unproved, reason);
    end.retired.unproved.add(reason);
  };
  const paths =
    end.size === checkpoint.size
      ? [[]]
      : ((await end.retired?.proofs(checkpoint, end)) ?? [])
          .filter(({ from, to }) => from === checkpoint.size && to === end.size)
          .map(({ path }) => path);
  if (paths.length === 0) {
    const missing = `there is no consistency proof from its ${checkpoint.size} blocks to the ${end.size} of the key list`;
    must(!needsStolen, `stolen key ${idsOf(keys.filter((key) => key.end?.stolen))} has signed it, and ${missing}`);
    leaveOpen(`${who} has signed it, and ${missing}`);
    end.retired?.onUnlinked?.();
    return;
  }
  must(
    (await Promise.all(paths.map((path) => growsInto(checkpoint, end, path)))).includes(true),
    `${who} has signed it, and it does not lead to the root that the key list has for ${end.size} blocks. ` +
      "It belongs to another history, or the proof is wrong",
  );
  if (checkpoint.text.split("\n").length > 4) {
    leaveOpen(`${who} has signed a seal or a confirmation, and no proof can vouch for those`);
  }
}

/**
 * Returns the ledger id at the end of a key's name or a checkpoint's origin.
 *
 * @param {string} origin
 */
export const ledgerOf = (origin) => origin.slice(-32);

/**
 * Returns the keys that equivocated by signing both checkpoints, if these have the same ledger and size but different
 * roots. All other signatures are ignored, even invalid ones.
 *
 * @param {Checkpoint} one
 * @param {Checkpoint} other
 * @param {Key[]} keys
 */
export async function convictedKeys(one, other, keys) {
  if (one.origin !== other.origin || one.size !== other.size || equal(one.root, other.root)) {
    return [];
  }
  /** @type {(key: Key, checkpoint: Checkpoint) => Promise<boolean>} */
  const hasSigned = async (key, { text, signatures }) => {
    const own = signatures.filter(({ name, id }) => name === key.name && id === key.id);
    return (await Promise.all(own.map(({ bytes }) => isSigned(key, text, bytes)))).includes(true);
  };
  const convicted = [];
  for (const key of keys) {
    if (key.name === one.origin && (await hasSigned(key, one)) && (await hasSigned(key, other))) {
      convicted.push(key);
    }
  }
  return convicted;
}

/**
 * Parses the JSON of a consistency proof.
 *
 * @param {string} text
 */
export function parseGrowth(text) {
  const fields = new StrictJson(text).whole();
  must(fields.size === (typeof fields.get("checkpoint") === "string" ? 4 : 3), "a consistency proof has other fields");
  return { from: numberOf(fields, "old_size"), to: numberOf(fields, "new_size"), path: hashesOf(fields, "proof") };
}

/**
 * Parses the output of `blockdb-cli prove-consistency --to KEY_LIST`, which may contain several consistency proofs.
 *
 * @param {string} text
 */
export const parseGrowths = (text) => text.split(/(?<=\]\})\s*(?=\{"old_size")/).map((json) => parseGrowth(json));

/**
 * Checks a consistency proof, which shows that the ledger of `older` is a prefix of that of `newer`. Throws `Refused`
 * if the proof fails. Signatures are not checked.
 *
 * @param {Checkpoint} older
 * @param {Checkpoint} newer
 * @param {ReturnType<typeof parseGrowth>} growth
 */
export async function checkGrowth(older, newer, { from, to, path }) {
  must(older.origin === newer.origin, "the checkpoints belong to two ledgers");
  must(from === older.size && to === newer.size, `the proof is from ${from} to ${to} blocks`);
  must(await growsInto(older, newer, path), "the proof does not lead from the older root to the newer one");
}
