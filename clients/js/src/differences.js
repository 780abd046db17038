// Compares two JSON values. `fieldChanges` is for programs, and compares arrays as a whole. `differences` is for
// display, and compares arrays element by element.

import { parseJson, toText } from "./codec.js";
import { writtenName } from "./find/fields.js";

/**
 * @import { FieldChange } from "./types.js"
 * @typedef {object} Difference
 * @property {string} place the path, such as `lines[2].price`. Array indexes begin at 1, and refer to the second value,
 *     except that of a removed element
 * @property {string} [before] the JSON at that path in the first value; undefined if absent
 * @property {string} [after] the JSON at that path in the second value; undefined if absent
 */

// An array that exceeds one of the next three limits is shown whole instead of element by element, as in the CLI.
const COMPARISONS_MAX = 250_000;
const ELEMENTS_MAX = 1000;
const ARRAY_NAME_LENGTH_MAX = 128;

export const VALUE_BYTES_MAX = 128 << 10;

/**
 * Limits the total length of a flattened object's field paths. Each path repeats its parents' names, so the total can
 * far exceed the size of the value.
 */
const NAMES_MAX = 4 * VALUE_BYTES_MAX;

/**
 * Returns the fields in which two JSON objects differ, sorted by path. Arrays are compared as a whole, and numbers by
 * their text, so 1.0 differs from 1.
 *
 * @param {Uint8Array | null} [before]
 * @param {Uint8Array | null} [after]
 * @returns {FieldChange[] | undefined} undefined unless both values are JSON objects of at most 128 KiB without
 *     duplicate field names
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
 * Flattens a JSON object into a map from each leaf field's dotted path to its JSON text. Returns undefined if the value
 * is not a JSON object, has a duplicate field name, or has paths longer than `NAMES_MAX` in total.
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
    // Parse numbers as symbols, which keep their digits and cannot be confused with strings.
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

/**
 * Serialises a value as compact JSON. Numbers must be symbols whose description is the number's text.
 *
 * @type {(value: unknown) => string}
 */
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
 * Diffs two lists by their longest common subsequence, and yields each hunk. Yields nothing if the differing region
 * exceeds `COMPARISONS_MAX` or `ELEMENTS_MAX`.
 *
 * @param {string[]} old
 * @param {string[]} now
 * @returns {Generator<{removed: number[], added: number[]}>} the indexes of the hunk's elements in `old` and in `now`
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

/**
 * Yields the differences between the elements of two arrays at the path `place`.
 *
 * @type {(place: string, old: unknown[], now: unknown[]) => Generator<Difference>}
 */
function* compareLists(place, old, now) {
  const [before, after] = [old.map(jsonOf), now.map(jsonOf)];
  const at = (/** @type {number} */ index) => `${place}[${index + 1}]`;
  for (const { removed, added } of edits(before, after)) {
    // Removed and added elements can be paired as modifications only if there are equally many of each.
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

/**
 * Yields the differences between the fields of two objects at the path `place`. A non-object has no fields. `inList`
 * says that the objects are inside an array.
 *
 * @type {(place: string, old: unknown, now: unknown, inList: boolean) => Generator<Difference>}
 */
function* compareFields(place, old, now, inList) {
  const [before, after] = [old, now].map(fieldsOf);
  for (const name of new Set([...after.keys(), ...before.keys()])) {
    yield* compareValues((place && `${place}.`) + writtenName(name), before.get(name), after.get(name), inList);
  }
}

/**
 * Yields the differences between two values at the path `place`. Undefined stands for a missing field. An array inside
 * another array is compared as a whole.
 *
 * @type {typeof compareFields}
 */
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
 * Returns the paths at which two JSON values differ, in the field order of `after`. Arrays are compared element by
 * element.
 *
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 * @returns {Difference[] | undefined} undefined unless the values are both JSON objects or both arrays, without
 *     duplicate field names
 */
export function differences(before, after) {
  try {
    // Parse numbers as symbols, which keep their digits and cannot be confused with strings.
    const [old, now] = [before, after].map((value) => parseJson(toText(value), Symbol));
    if (isObject(old) && isObject(now)) {
      return [...compareFields("", old, now, false)];
    }
    return Array.isArray(old) && Array.isArray(now) ? [...compareValues("", old, now, false)] : undefined;
  } catch {
    return undefined;
  }
}
