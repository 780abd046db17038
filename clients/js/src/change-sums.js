// Sums fields before and after a set of changes. The console and evidence files share this code, so their figures
// agree.

import { flat } from "./differences.js";
import { search } from "./find/search.js";
import { formatDecimal, parseDecimal, plus } from "./find/values.js";

/** @typedef {{value: Uint8Array | null}} Side */

/**
 * Returns, for each summed field, its total before the changes, its total after them, and the difference. Also returns
 * the counts of values that could not be summed (`gaps`), and any mixed currencies.
 *
 * @param {{key: Uint8Array, before?: Side, after?: Side}[]} changes
 * @param {string} sum the fields to sum, in the syntax of `find`
 */
export async function sumChanges(changes, sum) {
  // Leave out a value that cannot be flattened into fields, such as one with a duplicate name, as the CSV export does.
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
