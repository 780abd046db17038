// Does every kind of read for HistoricalReadsTest, and prints a line with the warnings of each.
// Arguments: URL PUBLIC_KEYS_TEXT AT SINCE_EXPIRED. An empty AT is the present.

import { BlockDb } from "../src/index.js";

const [url, keys, at, sinceExpired] = process.argv.slice(2);
const table = "sessions";
const state = { table, at: at || undefined, sinceExpired: sinceExpired === "true" };

/** @param {AsyncIterable<unknown>} list */
async function all(list) {
  const items = [];
  for await (const item of list) {
    items.push(item);
  }
  return items;
}

/**
 * @param {BlockDb} db
 * @param {string} mode
 * @returns {Generator<[kind: string, name: string, result: Promise<unknown>]>}
 */
function* reads(db, mode) {
  yield ["LACKING", "get short", db.get("short", state)];
  yield ["WHOLE", "get lasting", db.get("lasting", state)];
  yield ["LACKING", "scan", all(db.scan({ ...state, pageSize: 1 }))];
  yield ["WHOLE", "scan of a prefix", all(db.scan({ ...state, prefix: "last" }))];
  yield ["CHANGES", "history of short", all(db.history("short", { table }))];
  yield ["CHANGES", "history of never", all(db.history("never", { table }))];
  yield ["CHANGES", "diff", all(db.diff({ table }))];
  if (mode !== "proved") {
    yield ["LACKING", "page of a scan", db.scan(state).page()];
    yield ["LACKING", "find", all(db.find({ ...state, where: "n = 1" }))];
  }
  if (mode === "plain") {
    yield ["LACKING", "groups", all(db.groups({ ...state, sum: "n" }))];
    yield ["CHANGES", "totals of a diff", db.diffTotals({ table })];
    yield ["CHANGES", "activity", all(db.activity())];
  }
}

for (const [mode, options] of Object.entries({ plain: {}, verified: { keys }, proved: { keys, proved: true } })) {
  /** @type {string[]} */
  const said = [];
  const db = new BlockDb(url, { ...options, onWarning: (warning) => said.push(warning) });
  for (const [kind, name, result] of reads(db, mode)) {
    await result;
    console.log([kind, `${mode} ${name}`, said.splice(0).join(" ")].join("\t"));
  }
}
