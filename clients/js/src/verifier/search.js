// The search in the runs of a proved table, as docs/internals/LEDGER.md specifies. Labels and positions are binary strings, with one
// character for each byte, because JavaScript compares those as the rules compare bytes.

import { bytesOf, sha256 } from "./bytes.js";
import { must } from "./refused.js";

export const TOP = "\xff".repeat(249);
export const ESCAPED_MAX = 200;
/** The height and the sequence that follow the label in a position. */
export const PLACE_LENGTH = 16;

const HASH_LENGTH = 32;
const FORKS_MAX = 53;
const [RECORD, FORK, ROOT, LONG_KEY] = [2, 3, 4, 5];

/** @param {Uint8Array} bytes */
export const binaryOf = (bytes) => bytes.reduce((text, byte) => text + String.fromCharCode(byte), "");

/**
 * The escaped key. Of a key that is too long for a label, it is only a beginning that is also too long.
 *
 * @param {Uint8Array} key
 */
export const escaped = (key) => binaryOf(key.subarray(0, ESCAPED_MAX + 1)).replaceAll("\0", "\0\xff");

/** @param {Uint8Array} key */
export async function labelOf(key) {
  const ended = escaped(key) + "\0\0";
  return ended.length <= ESCAPED_MAX ? ended : ended.slice(0, ESCAPED_MAX) + binaryOf(await sha256([LONG_KEY], key));
}

/**
 * The whole label with which a string begins, or null.
 *
 * @param {string} text
 */
function labelIn(text) {
  const pair = text.slice(0, ESCAPED_MAX).indexOf("\0\0");
  const length = pair < 0 ? ESCAPED_MAX + HASH_LENGTH : pair + 2;
  return text.length < length ? null : text.slice(0, length);
}

/**
 * Whether a string is exactly a whole label and this many more bytes.
 *
 * @param {string} text
 * @param {number} more
 */
export const isLabelAnd = (text, more) => labelIn(text)?.length === text.length - more;

/**
 * Repeats the search of one page. It decides itself which intervals the proof must open.
 *
 * @param {Uint8Array[]} runs the transcripts, the newest run first
 * @param {{low: string, high: string, at: number, history: boolean}} wanted
 * @returns the root that the runs lead to, the found records by ascending position, and all positions and separators
 */
export async function searchRuns(runs, { low, high, at, history }) {
  const atBytes = new Uint8Array(8);
  new DataView(atBytes.buffer).setBigUint64(0, BigInt(at));
  const tooNew = binaryOf(atBytes);
  /** @type {Set<string>} */
  const settled = new Set();
  /** @type {Map<string, Uint8Array>} */
  const found = new Map();
  /** @type {string[]} */
  const shown = [];
  /** @type {Uint8Array} */
  let rest;

  /** @param {number} length */
  const take = (length) => {
    must(length <= rest.length, "the search in a run breaks off: the proof answers another question, or was changed");
    const taken = rest.subarray(0, length);
    rest = rest.subarray(length);
    return taken;
  };

  /** @type {(from: string, to: string) => boolean} */
  const isNeeded = (from, to) => {
    const [begin, end] = [[from, low].sort()[1], [to, high].sort()[0]];
    const label = labelIn(begin);
    return begin < end && (label === null || end > label + TOP || !(settled.has(label) || begin >= label + tooNew));
  };

  /** @type {(from: string, to: string, forks: number) => Promise<Uint8Array>} */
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
 * What some positions and separators show of other keys than the chosen ones, in their order. A beginning is left out if
 * another key has it too.
 *
 * @param {string[]} shown
 * @param {{keys: Uint8Array[], arePrefixes: boolean}} chosen
 * @param {Uint8Array[]} [inEntries] further keys, which are shown whole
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
