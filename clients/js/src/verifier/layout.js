// The layout of the shards: which ledgers a database has, and which of them must prove a key.

import { equal, sha256, utf8 } from "./bytes.js";
import { ledgerOf, parseKey } from "./checkpoint.js";
import { must } from "./refused.js";

export const LAYOUT_TABLE = "_shards";
export const LAYOUT_KEY = new TextEncoder().encode("layout");

const SHARDS_MAX = 64;
const SLOTS = 1024;

/**
 * The first key of each shard, as the receipt of the layout shows them. It does not check the receipt.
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
 * The shard that holds a key of a client's table.
 *
 * @param {string} table
 * @param {Uint8Array} key
 * @param {number} shards how many there are
 */
export async function shardOf(table, key, shards) {
  const [high, low] = await sha256(new TextEncoder().encode(table), [0], key);
  return ((high * 256 + low) % SLOTS) % shards;
}
