// What people are shown of two JSON values: the fields that differ, with arrays compared as lists.

import { parseJson, toText } from "./codec.js";
import { writtenName } from "./find/fields.js";

/**
 * @typedef {object} Difference
 * @property {string} place such as `lines[2].price`. Positions begin with 1. Only a removed element has its old position
 * @property {string} [before] its JSON in the first value, unless that lacks it
 * @property {string} [after] its JSON in the second value, unless that lacks it
 */

/** Matching two lists compares each element with each. Longer lists are compared by position. */
const COMPARISONS_MAX = 1_000_000;

/**
 * @param {unknown} value
 * @returns {value is object}
 */
export const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @type {(value: unknown) => string} The compact JSON of a value whose numbers are symbols. */
export const jsonOf = (value) => {
  if (Array.isArray(value)) {
    return `[${value.map(jsonOf)}]`;
  }
  if (isObject(value)) {
    return `{${Object.entries(value).map((field) => field.map(jsonOf).join(":"))}}`;
  }
  return typeof value === "symbol" ? String(value.description) : JSON.stringify(value);
};

/**
 * The positions of a longest common subsequence. A common beginning is left out, and a common end has only its first pair.
 *
 * @param {string[]} old
 * @param {string[]} now
 * @returns {Generator<[number, number]>}
 */
function* matches(old, now) {
  let [start, oldEnd, nowEnd] = [0, old.length, now.length];
  while (start < oldEnd && start < nowEnd && old[start] === now[start]) {
    start++;
  }
  while (start < oldEnd && start < nowEnd && old[oldEnd - 1] === now[nowEnd - 1]) {
    [oldEnd, nowEnd] = [oldEnd - 1, nowEnd - 1];
  }
  const [rows, columns] = [oldEnd - start, nowEnd - start];
  if (rows * columns > 0 && rows * columns <= COMPARISONS_MAX) {
    const longest = Array.from({ length: rows + 1 }, () => new Uint16Array(columns + 1));
    for (let i = rows - 1; i >= 0; i--) {
      for (let j = columns - 1; j >= 0; j--) {
        const same = old[start + i] === now[start + j];
        longest[i][j] = same ? longest[i + 1][j + 1] + 1 : Math.max(longest[i + 1][j], longest[i][j + 1]);
      }
    }
    for (let [i, j] = [0, 0]; i < rows && j < columns; ) {
      if (old[start + i] === now[start + j]) {
        yield [start + i++, start + j++];
      } else if (longest[i + 1][j] >= longest[i][j + 1]) {
        i++;
      } else {
        j++;
      }
    }
  }
  yield [oldEnd, nowEnd];
}

/** @type {(place: string, old: unknown[], now: unknown[]) => Generator<Difference>} */
function* compareLists(place, old, now) {
  let [i, j] = [0, 0];
  for (const [oldMatch, nowMatch] of matches(old.map(jsonOf), now.map(jsonOf))) {
    // Between two matches, the elements that face each other count as edited.
    for (; i < oldMatch && j < nowMatch; i++, j++) {
      yield* compareValues(`${place}[${j + 1}]`, old[i], now[j]);
    }
    for (; i < oldMatch; i++) {
      yield { place: `${place}[${i + 1}]`, before: jsonOf(old[i]) };
    }
    for (; j < nowMatch; j++) {
      yield { place: `${place}[${j + 1}]`, after: jsonOf(now[j]) };
    }
    [i, j] = [i + 1, j + 1];
  }
}

/** @type {(place: string, old: unknown, now: unknown) => Generator<Difference>} A missing field is undefined. */
function* compareValues(place, old, now) {
  if (Array.isArray(old) && Array.isArray(now)) {
    return yield* compareLists(place, old, now);
  }
  const fields = [old, now].map((value) => new Map(isObject(value) ? Object.entries(value) : []));
  const [before, after] = [old, now].map((one, i) => (one === undefined || fields[i].size ? undefined : jsonOf(one)));
  if (before !== after && (place || !isObject(old) || !isObject(now))) {
    yield { place, before, after };
  }
  for (const name of new Set([...fields[1].keys(), ...fields[0].keys()])) {
    yield* compareValues((place && `${place}.`) + writtenName(name), fields[0].get(name), fields[1].get(name));
  }
}

/**
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 * @returns {Difference[] | undefined} undefined unless both are JSON objects or arrays that have no field twice
 */
export function differences(before, after) {
  try {
    // A symbol keeps the digits of a number, and is no text.
    const [old, now] = [before, after].map((value) => parseJson(toText(value), Symbol));
    return old instanceof Object && now instanceof Object ? [...compareValues("", old, now)] : undefined;
  } catch {
    return undefined;
  }
}
