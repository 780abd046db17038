// The shard layout: which ledgers a database has, and which of them holds a given key.

import { equal, sha256, utf8 } from "./bytes.js";
import { ledgerOf, parseKey } from "./checkpoint.js";
import { must } from "./refused.js";

export const LAYOUT_TABLE = "_shards";
export const LAYOUT_KEY = new TextEncoder().encode("layout");

const SHARDS_MAX = 64;
const SLOTS = 1024;

/**
 * Parses the shard layout in a receipt's value, and returns the first public key of each shard. The receipt itself is
 * not checked.
 *
 * @param {import("./receipt.js").Receipt} receipt
 */
export async function parseLayout({ table, key, value }) {
  must(
    table === LAYOUT_TABLE && equal(key, LAYOUT_KEY) && value !== null,
    "it is not the layout of the shards with its value",
  );
  const [replicas, ...lines] = utf8(value, "the layout").split("\n");
  must(/^[1-9][0-9]*$/.test(replicas), "the layout does not begin with the number of replicas");
  must(lines.length >= 2 && lines.length <= SHARDS_MAX, `the layout does not have 2 to ${SHARDS_MAX} shards`);
  const keys = await Promise.all(lines.map(parseKey));
  must(new Set(keys.map(({ name }) => ledgerOf(name))).size === keys.length, "the layout names a ledger twice");
  return keys;
}

/**
 * Returns the index of the shard that holds a key, by hash partitioning. The table must not be a system table.
 *
 * @param {string} table
 * @param {Uint8Array} key
 * @param {number} shards the number of shards
 */
export async function shardOf(table, key, shards) {
  const [high, low] = await sha256(new TextEncoder().encode(table), [0], key);
  return ((high * 256 + low) % SLOTS) % shards;
}
