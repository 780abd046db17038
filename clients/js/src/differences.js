// Compares two JSON values: field by field for programs, and with arrays as lists for people.

import { parseJson, toText } from "./codec.js";
import { writtenName } from "./find/fields.js";

/**
 * @import { FieldChange } from "./types.js"
 * @typedef {object} Difference
 * @property {string} place such as `lines[2].price`. Positions begin with 1. Only a removed element has its old position
 * @property {string} [before] its JSON in the first value, unless that lacks it
 * @property {string} [after] its JSON in the second value, unless that lacks it
 */

// Beyond these limits an array is shown whole, as on the command line.
const COMPARISONS_MAX = 250_000;
const ELEMENTS_MAX = 1000;
const ARRAY_NAME_LENGTH_MAX = 128;

export const VALUE_BYTES_MAX = 128 << 10;

/** Each name repeats those around it, so all names can be much longer than the value. */
const NAMES_MAX = 4 * VALUE_BYTES_MAX;

/**
 * The fields in which two JSON objects differ, sorted by name. Arrays are compared as a whole, and numbers as they are written.
 *
 * @param {Uint8Array | null} [before]
 * @param {Uint8Array | null} [after]
 * @returns {FieldChange[] | undefined} undefined unless both are JSON objects of at most 128 KiB that have no field twice
 */
export function fieldChanges(before, after) {
  const [first, second] = [before, after].map((value) =>
    value && value.length <= VALUE_BYTES_MAX ? flat(value) : undefined,
  );
  if (!first || !second) {
    return undefined;
  }
  return [...new Set([...first.keys(), ...second.keys()])]
    .sort()
    .map((field) => ({ field, before: first.get(field), after: second.get(field) }))
    .filter((change) => change.before !== change.after);
}

/**
 * The JSON of the innermost fields of an object, by their names.
 *
 * @param {Uint8Array} value
 */
export function flat(value) {
  /** @type {Map<string, string>} */
  const fields = new Map();
  let names = 0;
  /** @type {(object: object, path: string) => boolean} */
  const add = (object, path) =>
    Object.entries(object).every(([name, inner]) => {
      const field = path + writtenName(name);
      names += field.length;
      const isBranch = isObject(inner) && Object.keys(inner).length > 0;
      return names <= NAMES_MAX && (isBranch ? add(inner, `${field}.`) : fields.set(field, jsonOf(inner)));
    });
  try {
    // A symbol keeps the digits of a number, and is no text.
    const parsed = parseJson(toText(value), Symbol);
    return isObject(parsed) && add(parsed, "") ? fields : undefined;
  } catch {
    return undefined;
  }
}

/**
 * @param {unknown} value
 * @returns {value is object}
 */
export const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @type {(value: unknown) => string} The compact JSON of a value whose numbers are symbols. */
const jsonOf = (value) => {
  if (Array.isArray(value)) {
    return `[${value.map(jsonOf)}]`;
  }
  if (isObject(value)) {
    return `{${Object.entries(value).map((field) => field.map(jsonOf).join(":"))}}`;
  }
  return typeof value === "symbol" ? String(value.description) : JSON.stringify(value);
};

/**
 * The stretches in which two lists differ, by their longest common subsequence. None if they differ over too long a stretch.
 *
 * @param {string[]} old
 * @param {string[]} now
 * @returns {Generator<{removed: number[], added: number[]}>} indexes
 */
function* edits(old, now) {
  let [start, oldEnd, nowEnd] = [0, old.length, now.length];
  while (start < oldEnd && start < nowEnd && old[start] === now[start]) {
    start++;
  }
  while (start < oldEnd && start < nowEnd && old[oldEnd - 1] === now[nowEnd - 1]) {
    [oldEnd, nowEnd] = [oldEnd - 1, nowEnd - 1];
  }
  const [rows, columns] = [oldEnd - start, nowEnd - start];
  if (rows * columns > COMPARISONS_MAX || Math.abs(rows - columns) > ELEMENTS_MAX) {
    return;
  }
  /** @type {(i: number, j: number) => boolean} */
  const same = (i, j) => i < rows && j < columns && old[start + i] === now[start + j];
  const longest = Array.from({ length: rows + 1 }, () => new Uint16Array(columns + 1));
  for (let i = rows - 1; i >= 0; i--) {
    for (let j = columns - 1; j >= 0; j--) {
      longest[i][j] = same(i, j) ? longest[i + 1][j + 1] + 1 : Math.max(longest[i + 1][j], longest[i][j + 1]);
    }
  }
  for (let [i, j] = [0, 0]; i < rows || j < columns; i++, j++) {
    const [removed, added] = /** @type {number[][]} */ ([[], []]);
    while ((i < rows || j < columns) && !same(i, j)) {
      if (j === columns || (i < rows && longest[i + 1][j] >= longest[i][j + 1])) {
        removed.push(start + i++);
      } else {
        added.push(start + j++);
      }
    }
    yield { removed, added };
  }
}

/** @type {(place: string, old: unknown[], now: unknown[]) => Generator<Difference>} */
function* compareLists(place, old, now) {
  const [before, after] = [old.map(jsonOf), now.map(jsonOf)];
  const at = (/** @type {number} */ index) => `${place}[${index + 1}]`;
  for (const { removed, added } of edits(before, after)) {
    // Only if as many elements came as went is it clear which one became which.
    if (removed.length !== added.length) {
      yield* removed.map((i) => ({ place: at(i), before: before[i] }));
      yield* added.map((j) => ({ place: at(j), after: after[j] }));
      continue;
    }
    for (const [i, j] of removed.map((index, k) => [index, added[k]])) {
      yield* isObject(old[i]) && isObject(now[j])
        ? compareFields(at(j), old[i], now[j], true)
        : [{ place: at(j), before: before[i], after: after[j] }];
    }
  }
}

/** @param {unknown} value */
const fieldsOf = (value) => new Map(isObject(value) ? Object.entries(value) : []);

/** @type {(place: string, old: unknown, now: unknown, inList: boolean) => Generator<Difference>} */
function* compareFields(place, old, now, inList) {
  const [before, after] = [old, now].map(fieldsOf);
  for (const name of new Set([...after.keys(), ...before.keys()])) {
    yield* compareValues((place && `${place}.`) + writtenName(name), before.get(name), after.get(name), inList);
  }
}

/** @type {typeof compareFields} A missing field is undefined. An array within a list is compared as a whole. */
function* compareValues(place, old, now, inList) {
  const [before, after] = [old, now].map((one) => (one === undefined || fieldsOf(one).size ? undefined : jsonOf(one)));
  if (before !== after) {
    const areLists = !inList && place.length <= ARRAY_NAME_LENGTH_MAX && Array.isArray(old) && Array.isArray(now);
    const elements = areLists ? [...compareLists(place, old, now)] : [];
    yield* elements.length > 0 && elements.length <= ELEMENTS_MAX ? elements : [{ place, before, after }];
  }
  yield* compareFields(place, old, now, inList);
}

/**
 * The places in which two values differ, in the order of the second. Arrays are compared as lists.
 *
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 * @returns {Difference[] | undefined} undefined unless both are JSON objects, or both arrays, without a field twice
 */
export function differences(before, after) {
  try {
    // A symbol keeps the digits of a number, and is no text.
    const [old, now] = [before, after].map((value) => parseJson(toText(value), Symbol));
    if (isObject(old) && isObject(now)) {
      return [...compareFields("", old, now, false)];
    }
    return Array.isArray(old) && Array.isArray(now) ? [...compareValues("", old, now, false)] : undefined;
  } catch {
    return undefined;
  }
}
