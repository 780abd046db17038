// Verifies a search in the runs of a proved table, as docs/internals/LEDGER.md specifies under "State proofs". A run is
// a Merkle search tree over consecutive entries. A label is an encoded key, and a position is a label followed by an
// entry's height and sequence. Both are held as binary strings (one character for each byte), which JavaScript compares
// in the required byte order.

import { bytesOf, sha256 } from "./bytes.js";
import { must } from "./refused.js";

/** Sorts after every position. */
export const TOP = "\xff".repeat(249);
export const ESCAPED_MAX = 200;
/** The length in bytes of the height and sequence that follow the label in a position. */
export const PLACE_LENGTH = 16;

const HASH_LENGTH = 32;
const FORKS_MAX = 53;
const [RECORD, FORK, ROOT, LONG_KEY] = [2, 3, 4, 5];

/**
 * Converts bytes to a binary string, with one character for each byte.
 *
 * @param {Uint8Array} bytes
 */
export const binaryOf = (bytes) => bytes.reduce((text, byte) => text + String.fromCharCode(byte), "");

/**
 * Escapes each 0x00 of a key as 0x00 0xFF. A long key is first truncated to `ESCAPED_MAX` + 1 bytes, so that the result
 * still exceeds the limit.
 *
 * @param {Uint8Array} key
 */
export const escaped = (key) => binaryOf(key.subarray(0, ESCAPED_MAX + 1)).replaceAll("\0", "\0\xff");

/**
 * Returns a key's label: the escaped key with a terminator or, if that is too long, its first `ESCAPED_MAX` bytes and a
 * hash of the key.
 *
 * @param {Uint8Array} key
 */
export async function labelOf(key) {
  const ended = escaped(key) + "\0\0";
  return ended.length <= ESCAPED_MAX ? ended : ended.slice(0, ESCAPED_MAX) + binaryOf(await sha256([LONG_KEY], key));
}

/**
 * Returns the complete label (encoded key) at the start of a binary string, or null if there is none.
 *
 * @param {string} text
 */
function labelIn(text) {
  const pair = text.slice(0, ESCAPED_MAX).indexOf("\0\0");
  const length = pair < 0 ? ESCAPED_MAX + HASH_LENGTH : pair + 2;
  return text.length < length ? null : text.slice(0, length);
}

/**
 * Returns whether a binary string consists of one complete label (encoded key) and exactly `more` further bytes.
 *
 * @param {string} text
 * @param {number} more
 */
export const isLabelAnd = (text, more) => labelIn(text)?.length === text.length - more;

/**
 * Replays the server's search for one page of a state proof, and recomputes the table's root. The verifier, not the
 * proof, decides which subtrees must be expanded, so a proof cannot hide a match.
 *
 * @param {Uint8Array[]} runs the transcript of the search in each run, newest run first
 * @param {{low: string, high: string, at: number, history: boolean}} wanted the positions from `low` to before `high`,
 *     in the first `at` blocks. Without `history`, only each key's latest entry is found
 * @returns the recomputed `root`, the `found` records by ascending position, and all positions and separators that the
 *     proof discloses (`shown`)
 */
export async function searchRuns(runs, { low, high, at, history }) {
  const atBytes = new Uint8Array(8);
  new DataView(atBytes.buffer).setBigUint64(0, BigInt(at));
  const tooNew = binaryOf(atBytes);
  /**
   * The labels whose latest entry has been found, so that their older entries can be skipped.
   *
   * @type {Set<string>}
   */
  const settled = new Set();
  /**
   * The entry hash of each found record, by position.
   *
   * @type {Map<string, Uint8Array>}
   */
  const found = new Map();
  /** @type {string[]} */
  const shown = [];
  /**
   * The unread bytes of the current run's transcript.
   *
   * @type {Uint8Array}
   */
  let rest;

  /** @param {number} length */
  const take = (length) => {
    must(length <= rest.length, "the search in a run breaks off: the proof answers another question, or was changed");
    const taken = rest.subarray(0, length);
    rest = rest.subarray(length);
    return taken;
  };

  /**
   * Tests whether the subtree for the positions from `from` to before `to` may contain a result, and so must be
   * expanded.
   *
   * @type {(from: string, to: string) => boolean}
   */
  const isNeeded = (from, to) => {
    const [begin, end] = [[from, low].sort()[1], [to, high].sort()[0]];
    const label = labelIn(begin);
    return begin < end && (label === null || end > label + TOP || !(settled.has(label) || begin >= label + tooNew));
  };

  /**
   * Consumes one subtree from the transcript, and returns its hash. `forks` is the subtree's depth.
   *
   * @type {(from: string, to: string, forks: number) => Promise<Uint8Array>}
   */
  const search = async (from, to, forks) => {
    if (!isNeeded(from, to)) {
      return take(HASH_LENGTH);
    }
    const [tag, length] = take(2);
    must(tag === FORK || tag === RECORD, "a run hides a part that the question needs");
    const bytes = take(length);
    const text = binaryOf(bytes);
    shown.push(text);
    if (tag === FORK) {
      must(from < text && text < to, "a separator is out of place");
      must(forks < FORKS_MAX, "a run is too deep");
      const right = await search(text, to, forks + 1);
      return sha256([FORK], await search(from, text, forks + 1), right, bytes);
    }
    must(from <= text && text < to && isLabelAnd(text, PLACE_LENGTH), "a record is out of place");
    const entryHash = take(HASH_LENGTH);
    const label = text.slice(0, -PLACE_LENGTH);
    if (low <= text && text < high && text < label + tooNew && !settled.has(label)) {
      must(!found.has(text), "the runs have one entry twice");
      found.set(text, entryHash);
      if (!history) {
        settled.add(label);
      }
    }
    return sha256([RECORD], entryHash, bytes);
  };

  const hashes = new Uint8Array(runs.length * HASH_LENGTH);
  for (const [i, run] of runs.entries()) {
    rest = run;
    hashes.set(await search("", TOP, 0), i * HASH_LENGTH);
    must(rest.length === 0, "bytes follow the search in a run: the proof answers another question, or was changed");
  }
  return {
    root: await sha256([ROOT], hashes),
    found: [...found].sort(([one], [other]) => (one < other ? -1 : 1)),
    shown,
  };
}

/**
 * Returns the keys that state proofs disclose besides the `chosen` ones, in key order. If `whole` is false, only a
 * prefix of the key is disclosed. A prefix is omitted if another disclosed or chosen key begins with it.
 *
 * @param {string[]} shown the positions and separators in the proofs
 * @param {{keys: Uint8Array[], arePrefixes: boolean}} chosen
 * @param {Uint8Array[]} [inEntries] further keys that the file discloses in full
 * @returns {{key: Uint8Array, whole: boolean}[]}
 */
export function keysOutside(shown, chosen, inEntries = []) {
  const own = chosen.keys.map(binaryOf);
  /** @type {(one: {key: string, whole: boolean}, other?: string) => boolean} */
  const mayBe = ({ key, whole }, other) => (whole ? other === key : Boolean(other?.startsWith(key)));
  return shown
    .map((text) => text.slice(0, ESCAPED_MAX).split("\0\0"))
    .map(([key, ...rest]) => ({ key: key.replace(/\0$/, "").replaceAll("\0\xff", "\0"), whole: rest.length > 0 }))
    .concat(inEntries.map((key) => ({ key: binaryOf(key), whole: true })))
    .sort((one, other) => (one.key === other.key ? +one.whole - +other.whole : one.key < other.key ? -1 : 1))
    .filter((one, i, all) => !mayBe(one, all[i + 1]?.key))
    .filter((one) => !own.some((key) => mayBe(one, key) || (chosen.arePrefixes && one.key.startsWith(key))))
    .map(({ key, whole }) => ({ key: bytesOf(key), whole }));
}
