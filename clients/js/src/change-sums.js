// The sums before and after some changes. The console and the page of an evidence file share them, so their figures agree.

import { flat } from "./differences.js";
import { search } from "./find/search.js";
import { formatDecimal, parseDecimal, plus } from "./find/values.js";

/** @typedef {{value: Uint8Array | null}} Side */

/**
 * @param {{key: Uint8Array, before?: Side, after?: Side}[]} changes
 * @param {string} sum the fields, as `find` takes them
 */
export async function sumChanges(changes, sum) {
  // A value that fills no column of the CSV is in no sum, such as one that has a field twice.
  const usable = (/** @type {Side} */ { value }) => (value && flat(value) ? value : null);
  const sides = /** @type {const} */ (["before", "after"]).map((side) =>
    changes.flatMap((one) => (one[side] ? { key: one.key, value: usable(one[side]) } : [])),
  );
  const [first, last, both] = await Promise.all([...sides, sides.flat()].map((values) => search(values, { sum })));
  const [{ values, mixedCurrencies = {} }] = both.groups;
  const sums = Object.keys(values).map((column) => {
    const [before, after] = [first, last].map(
      ({ groups }) => parseDecimal(String(groups[0].values[column])) ?? { units: 0n, scale: 0 },
    );
    const difference = plus(after, { ...before, units: -before.units });
    return { column, figures: [before, after, difference].map(formatDecimal) };
  });
  return { sums, gaps: both.gaps, currencies: Object.values(mixedCurrencies).flat() };
}
