// Checks a key's state proof together with its tail: the table's entries since the last root, and their signed count.
// docs/internals/LEDGER.md specifies this under "The tail".

import { equal, hex, sha256 } from "./bytes.js";
import { checkSignatures, parseCheckpoint } from "./checkpoint.js";
import { hashesOf, mustHave, StrictJson, stringOf } from "./json.js";
import { checkParsed, receiptOf } from "./receipt.js";
import { must } from "./refused.js";
import { checkPage, pageOf } from "./state.js";
import { growsInto } from "./tree.js";

/**
 * @typedef {import("./checkpoint.js").Checkpoint} Checkpoint
 * @typedef {import("./checkpoint.js").Key} Key
 * @typedef {import("./state.js").Question} Question
 * @typedef {ReturnType<typeof tailOf>} Tail
 * @typedef {{key: Uint8Array, height: number}} TailEntry
 */

/**
 * A checked tail: all entries of a table from block `start` to the end of the checkpoint `count`. It contains no
 * values, so a client may cache it.
 *
 * @typedef {object} ProvedTail
 * @property {Checkpoint} count the checkpoint that carries the signed entry count
 * @property {number} start the height of the first block
 * @property {Map<number, TailEntry>} entries by sequence
 */

const ENTRIES_MAX = 256;
const COUNT = new RegExp(`^(?:[^\\n]+\\n){3}count ([0-9a-f]{64})${" (0|[1-9][0-9]{0,15})".repeat(3)}\\n$`);

/** @param {unknown} fields */
function tailOf(fields) {
  mustHave(fields, ["version", "count", "root_path", "known_path", "receipts"]);
  must(fields.get("version") === 1, "the tail has a version that this verifier does not know");
  const receipts = fields.get("receipts");
  must(Array.isArray(receipts), "receipts is not a list");
  return {
    count: parseCheckpoint(stringOf(fields, "count")),
    rootPath: hashesOf(fields, "root_path"),
    knownPath: fields.get("known_path") === null ? null : hashesOf(fields, "known_path"),
    receipts: receipts.map((receipt) => {
      must(receipt instanceof Map, "a receipt of the tail is missing");
      return receiptOf(receipt);
    }),
  };
}

/**
 * Parses a page of a state proof and its optional tail, without verifying them.
 *
 * @param {string} text
 */
export function parseTailed(text) {
  const fields = new StrictJson(text).whole();
  const tail = [...fields.keys()].at(-1) === "tail" ? tailOf(fields.get("tail")) : undefined;
  if (tail) {
    fields.delete("tail");
  }
  return { page: pageOf(fields), tail };
}

/**
 * Returns the entry count in a tail's signed `count`, after checking that it is for the query's table, and covers the
 * blocks from `start` to the end of that checkpoint.
 *
 * @param {Checkpoint} count
 * @param {Question} question
 * @param {number} start
 */
async function countedIn({ text, size }, { table, atLeast = 0 }, start) {
  const line = COUNT.exec(text);
  must(
    line && line[1] === hex(await sha256(new TextEncoder().encode(table))),
    `the tail has no count of table ${table}`,
  );
  const [from, to, entries] = line.slice(2).map(Number);
  must(
    from === start && to === size,
    `the count covers the blocks from ${from} to before ${to}, expected ${start} to before ${size}`,
  );
  must(atLeast <= size, `it is too old: it shows the state after ${size} blocks, but ${atLeast} are needed`);
  must(entries <= ENTRIES_MAX, `a tail has at most ${ENTRIES_MAX} entries, this one ${entries}`);
  return entries;
}

/**
 * Checks the proof of a key's current state, given as a page and a tail. In the result, `index` is that of the tail's
 * receipt with the key's latest entry, or -1 if the tail has no entry of the key. `checked` is the tail to cache.
 *
 * @param {import("./state.js").Page} page
 * @param {Tail} tail
 * @param {Question} question of the kind "key", without `at`
 * @param {ProvedTail | undefined} known the cached tail of this table and ledger that the request named
 * @param {Key[][]} signers
 * @param {number} threshold
 */
export async function checkTailed(page, { count, rootPath, knownPath, receipts }, question, known, signers, threshold) {
  const root = await checkPage(page, { ...question, atLeast: 0 }, undefined, signers, threshold);
  const start = root.at;
  must(count.origin === root.checkpoint.origin, "the count belongs to another ledger than the root");
  const signed = Math.min(root.signed, await checkSignatures(count, signers, threshold));
  const counted = await countedIn(count, question, start);
  must(await growsInto(root.checkpoint, count, rootPath), "the count does not continue the checkpoint of the root");
  must(
    !knownPath || (known && (await growsInto(known.count, count, knownPath))),
    "the count does not continue the tail that was checked before",
  );

  const entries = new Map(knownPath && known ? [...known.entries].filter(([, { height }]) => height >= start) : []);
  let { revisions } = root;
  let index = -1;
  for (const [i, receipt] of receipts.entries()) {
    const { sequence, height } = receipt;
    must(receipt.checkpoint.note === count.note, `entry ${sequence} of the tail has another checkpoint than the count`);
    const { table, key, value, deleted, author, expiresAt, saltLength } = await checkParsed(
      receipt,
      signers,
      threshold,
    );
    must(table === question.table && height >= start, `entry ${sequence} is not among those that are counted`);
    must(i === 0 || receipts[i - 1].sequence < sequence, `entry ${sequence} of the tail is doubled or out of order`);
    entries.set(sequence, { key: key.slice(), height });
    if (equal(key, question.key)) {
      revisions = [{ key: key.slice(), value, deleted, author, expiresAt, saltLength, height, sequence }];
      index = i;
    }
  }
  must(entries.size === counted, `the signers count ${counted} entries since the root, the tail has ${entries.size}`);
  for (const [sequence, { key }] of entries) {
    must(
      sequence <= (receipts[index]?.sequence ?? -1) || !equal(key, question.key),
      `the tail lacks the receipt of the key's newest entry, ${sequence}`,
    );
  }
  return { proved: { ...root, revisions, at: count.size, signed }, index, checked: { count, start, entries } };
}
