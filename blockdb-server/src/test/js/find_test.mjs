// Checks that the JavaScript client's search gives the results in some files of the form of find-v1.json. Usage:
//   node find_test.mjs FILE...

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { search } from "../../../../clients/js/src/index.js";

const keysOf = (entries) => entries.map(({ key }) => key.toString());

let checked = 0;
for (const file of process.argv.slice(2)) {
  const { records, queries } = JSON.parse(readFileSync(file, "utf8"));
  const entries = Object.entries(records).map(([key, value]) => ({
    key: Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  }));
  // Of equal values, a minimum or maximum shows the first. So the entries come in the order of a scan.
  entries.sort((one, other) => Buffer.compare(one.key, other.key));
  for (const { query, result } of queries) {
    const { group_by: groupBy, ...others } = query;
    const options = { ...others, groupBy };
    checked++;
    if (result === "refused") {
      await assert.rejects(search(entries, options), { name: "TypeError", message: /^'/ }, JSON.stringify(query));
      continue;
    }
    const found = await search(entries, options);
    // The server leaves out the entries that it cannot sort. The client puts them at the end.
    const all = keysOf((await search(entries, { where: query.where })).entries);
    const unsorted = all.filter((key) => (query.order || records[key] === null) && !result.keys?.includes(key));
    const keys = result.keys ? [...result.keys, ...unsorted] : all;
    if (!query.order) {
      // Without an order, a list keeps an erased entry at the place of its key.
      keys.sort((one, other) => Buffer.compare(Buffer.from(one), Buffer.from(other)));
    }
    const shown = keysOf(found.entries);
    const gaps = Object.fromEntries(found.gaps.map(({ field, ...counts }) => [field, counts]));
    assert.deepEqual(
      { query, keys: shown, groups: found.groups, gaps },
      { query, keys, groups: result.groups ?? [], gaps: result.gaps },
    );
  }
}
console.log(`${checked} queries agree`);
