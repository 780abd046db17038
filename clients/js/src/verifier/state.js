// Checks a state proof (of a key's latest entry, absence, history, or a complete range) using only public keys, as
// docs/internals/LEDGER.md specifies. The entry point is checkState.

import { checkBundle, isBundle, lateEntries } from "./bundle.js";
import { base64, bytesOf, equal, hex, numberAt, utf8 } from "./bytes.js";
import { ledgerOf } from "./checkpoint.js";
import { mustHave, StrictJson } from "./json.js";
import { shardOf } from "./layout.js";
import { checkParsed, checkReceipt, mustBeValueOf, parseEntry, receiptOf } from "./receipt.js";
import { must, reading } from "./refused.js";
import { binaryOf, ESCAPED_MAX, escaped, isLabelAnd, labelOf, PLACE_LENGTH, searchRuns, TOP } from "./search.js";
import { leafHash } from "./tree.js";

/**
 * The query that a state proof must answer. It always comes from the caller, never from the proof.
 *
 * @typedef {object} Question
 * @property {string} table
 * @property {"key" | "history" | "prefix" | "range"} kind
 * @property {Uint8Array} key the key, the prefix, or the first key of the range
 * @property {Uint8Array} [end] the exclusive end of a range
 * @property {boolean} [histories] with a prefix: requests all revisions of its keys. Only evidence files have such
 *     proofs
 * @property {number} [at] the block count of the state, which is its height plus one. Default: all blocks that the
 *     signers confirm
 * @property {number[]} [cut] instead of `at`, a cross-shard snapshot: the height in each shard
 * @property {number} [atLeast] the minimum block count; an older state is rejected
 */

/**
 * @typedef {import("./receipt.js").Key} Key
 * @typedef {ReturnType<typeof pageOf>} Page
 * @typedef {Awaited<ReturnType<typeof checkRevision>>} Revision
 */

/**
 * What one page of a state proof proves.
 *
 * @typedef {object} ProvedPage
 * @property {Revision[]} revisions the matching entries, including deletes and expired values
 * @property {Uint8Array | null} next the position at which the next page begins; null for a ledger's last page
 * @property {string[]} shown the positions and separators that the proof discloses, including those of other keys
 * @property {number} at the block count of the proved state
 * @property {number} rootBlocks the block count that the table's root covers. For later blocks, only the signers assert
 *     that the table is unchanged
 * @property {number} rootEntries the table's entry count in the first `rootBlocks` blocks
 * @property {number} rootHeight the height of the block that stores the root
 * @property {string} ledgerId
 * @property {number} shard
 * @property {number} shards
 * @property {number} signed how many of the signers have signed
 * @property {import("./checkpoint.js").Checkpoint} checkpoint
 */

const NUMBER = "(0|[1-9][0-9]{0,15})";
const ROOT_VALUE = new RegExp(
  `^\\{"version":1,"blocks":${NUMBER},"entries":${NUMBER},"shard":${NUMBER},"shards":${NUMBER},"root":"([0-9a-f]{64})"\\}$`,
);
const CONFIRMED = new RegExp(`^(?:[^\\n]+\\n){3}state ${NUMBER} ${NUMBER}\\n$`);

/** @param {Pick<Question, "kind">} question */
export const isAboutOneKey = ({ kind }) => kind === "key" || kind === "history";

/**
 * Returns whether a revision is a put that has not expired at `now`. If a key's latest revision is not, the key is
 * absent.
 *
 * @param {{deleted: boolean, expiresAt?: number}} revision
 * @param {number} [now] in microseconds since the Unix epoch
 */
export const isPresent = ({ deleted, expiresAt }, now = Date.now() * 1000) =>
  !deleted && (!expiresAt || expiresAt > now);

/**
 * Returns whether an entry's table and key are within the scope of a query.
 *
 * @param {Question} question
 * @param {{table: string, key: Uint8Array}} entry
 */
export function isAbout(question, { table, key }) {
  const [own, asked] = [binaryOf(key), binaryOf(question.key)];
  const inList = question.kind === "prefix" ? own.startsWith(asked) : own >= asked;
  const beforeEnd = question.kind !== "range" || !question.end || own < binaryOf(question.end);
  return table === question.table && (isAboutOneKey(question) ? own === asked : inList && beforeEnd);
}

/**
 * Returns the range of search tree positions that a query covers, from `low` (inclusive) to `high` (exclusive). Throws
 * a `TypeError` for a query that no state proof can answer.
 *
 * @param {Question} question
 */
export async function positionsOf({ kind, key, end, at = 0, atLeast = 0 }) {
  if (![at, atLeast].every((blocks) => Number.isSafeInteger(blocks) && blocks >= 0)) {
    throw new TypeError(`at and atLeast must be numbers of blocks, but are ${at} and ${atLeast}`);
  }
  if (!["key", "history", "prefix", "range"].includes(kind) || !ArrayBuffer.isView(key)) {
    throw new TypeError('a question needs the kind "key", "history", "prefix" or "range", and a Uint8Array as its key');
  }
  /** @param {Uint8Array} bytes */
  const bound = (bytes) => {
    if (escaped(bytes).length > ESCAPED_MAX) {
      const rule = `a prefix or bound of a proved list has at most ${ESCAPED_MAX} bytes, where a zero byte counts twice`;
      throw new TypeError(`${rule}; this one has ${bytes.length}: use a shorter one`);
    }
    return escaped(bytes);
  };
  const low = isAboutOneKey({ kind }) ? await labelOf(key) : bound(key);
  return { low, high: kind !== "range" ? low + TOP : end ? bound(end) : TOP };
}

/**
 * Parses one page of a state proof, without verifying it.
 *
 * @param {string} text
 */
export function parsePage(text) {
  return pageOf(new StrictJson(text).whole());
}

/**
 * Decodes the fields of one page of a state proof, without verifying the page.
 *
 * @param {Map<string, unknown>} fields the JSON object of a page
 */
export function pageOf(fields) {
  must(fields.get("state") === 1, "it is not a proof of state in a version that this verifier knows");
  mustHave(fields, ["state", "receipt", "next", "runs", "entries"]);
  const [receipt, runs, entries] = [fields.get("receipt"), fields.get("runs"), fields.get("entries")];
  must(
    receipt instanceof Map && Array.isArray(runs) && Array.isArray(entries),
    "it lacks its receipt, runs or entries",
  );
  /** @type {(from: Map<string, unknown>, name: string) => Uint8Array | null} */
  const orNull = (from, name) => (from.get(name) === null ? null : base64(from.get(name), name));
  return {
    receipt: receiptOf(receipt),
    next: orNull(fields, "next"),
    runs: runs.map((run) => base64(run, "a run")),
    entries: entries.map((item) => {
      mustHave(item, ["entry", "value", "salt"]);
      return { data: base64(item.get("entry"), "entry"), value: orNull(item, "value"), salt: orNull(item, "salt") };
    }),
  };
}

/**
 * Parses a table's root from its verified entry in `_state`.
 *
 * @param {import("./receipt.js").Proved} stated
 * @param {string} table
 */
export function rootIn({ table: home, key, value }, table) {
  must(
    home === "_state" && equal(key, new TextEncoder().encode(table)) && value !== null,
    `the receipt does not show a root of table ${table}`,
  );
  const root = ROOT_VALUE.exec(utf8(value, "the root"));
  must(root, "the value in the receipt is not a root in a version that this verifier knows");
  const numbers = root.slice(1, 5).map(Number);
  const [rootBlocks, entries, shard, shards] = numbers;
  must(numbers.every(Number.isSafeInteger) && shard < shards, "a number in the root is out of range");
  return { hash: root[5], rootBlocks, entries, shard, shards };
}

/**
 * Parses a table's root from its verified entry in `_state`. Adds `confirmed`: the block count up to which the signers
 * assert that the root is still current.
 *
 * @param {import("./receipt.js").Proved} stated
 * @param {string} table
 */
function confirmedRoot(stated, table) {
  const { sequence, checkpoint } = stated;
  const { hash, rootBlocks, entries, shard, shards } = rootIn(stated, table);
  const line = CONFIRMED.exec(checkpoint.text);
  must(line && Number(line[1]) === sequence, "the signers have not confirmed this root");
  const confirmed = Number(line[2]);
  must(
    rootBlocks <= confirmed && confirmed <= checkpoint.size,
    `the signers confirm ${confirmed} blocks, expected ${rootBlocks} to ${checkpoint.size}`,
  );
  return { hash, rootBlocks, rootEntries: entries, shard, shards, confirmed };
}

/**
 * Checks an entry of a page against the record that the search found, and returns the entry as a revision.
 *
 * @param {Page["entries"][number]} shown
 * @param {[string, Uint8Array]} record the record's position and entry hash
 * @param {string} table
 */
async function checkRevision({ data, value, salt }, [position, entryHash], table) {
  const place = bytesOf(position.slice(-PLACE_LENGTH));
  const [height, sequence] = [numberAt(place, 0, 8), numberAt(place, 8, 8)];
  const entry = parseEntry(data);
  must(
    equal(await leafHash(data), entryHash) &&
      entry.table === table &&
      (await labelOf(entry.key)) === position.slice(0, -PLACE_LENGTH),
    `an entry is not the one that the root has at sequence ${sequence}`,
  );
  await mustBeValueOf(entry, value, salt);
  const { key, deleted, author, expiresAt, saltLength } = entry;
  return { key: key.slice(), value, deleted, author, expiresAt, saltLength, height, sequence };
}

/**
 * Checks one page of a state proof. The result is complete only with all pages of the ledger and, for a prefix or
 * range, with those of all shards.
 *
 * @param {Page} page
 * @param {Question} question
 * @param {ProvedPage | undefined} previous the preceding page of the same ledger; undefined for the first page
 * @param {Key[][]} signers
 * @param {number} threshold
 * @returns {Promise<ProvedPage>}
 */
export async function checkPage({ receipt, next, runs, entries }, question, previous, signers, threshold) {
  const { table, key, kind, atLeast = 0 } = question;
  const asked = await positionsOf(question);
  const stated = await checkParsed(receipt, signers, threshold);
  const { hash, rootBlocks, rootEntries, shard, shards, confirmed } = confirmedRoot(stated, table);
  const at = previous?.at ?? question.at ?? (question.cut ? question.cut[shard] + 1 : confirmed);
  must(!question.cut || question.cut.length === shards, `it comes from one of ${shards} shards, unlike the cut`);
  must(
    atLeast <= at && at <= confirmed,
    `it is too old: it shows the state after ${Math.min(at, confirmed)} blocks, but ${Math.max(at, atLeast)} are needed`,
  );
  must(
    !isAboutOneKey(question) || (await shardOf(table, key, shards)) === shard,
    `it comes from shard ${shard}, and the key belongs to another one`,
  );
  must(previous?.next !== null, "a page follows the last one of its ledger");
  must(!previous || (previous.shard === shard && previous.shards === shards), "its pages name different shards");

  const history = kind === "history" || question.histories === true;
  const low = previous?.next ? binaryOf(previous.next) : asked.low;
  const high = next ? binaryOf(next) : asked.high;
  must(
    !next || (low < high && high < asked.high && isLabelAnd(high, history ? PLACE_LENGTH : 0)),
    "no page of this question can end where this one does",
  );
  const { root, found, shown } = await searchRuns(runs, { low, high, at, history });
  must(
    hex(root) === hash,
    "the runs do not lead to the signed root: the proof answers another question, or was changed",
  );
  must(
    found.length === entries.length,
    `the search finds ${found.length} entries, but the proof has ${entries.length}`,
  );
  const revisions = await Promise.all(found.map((record, i) => checkRevision(entries[i], record, table)));
  const { header, signed, checkpoint } = stated;
  const { height: rootHeight, ledgerId } = header;
  return {
    revisions,
    next,
    shown,
    at,
    rootBlocks,
    rootEntries,
    rootHeight,
    ledgerId,
    shard,
    shards,
    signed,
    checkpoint,
  };
}

/**
 * Checks that a state proof is the complete answer to a query. Returns what its pages prove, or throws `Refused`.
 *
 * @param {string} text one page on each line, optionally followed by the proofs of late transactions and a cross-shard
 *     snapshot (`cut`)
 * @param {Question} question
 * @param {Key[][]} signers the result of `parseSigners`. All keys must belong to one database
 * @param {number} threshold how many of the signers must have signed, in each ledger
 * @returns {Promise<ProvedPage[]>}
 */
export async function checkState(text, question, signers, threshold) {
  const pages = [];
  /** @type {Map<string, ProvedPage>} */
  const lastPages = new Map();
  const lines = text.split("\n").filter((one) => one.trim() !== "");
  const [, cut] = /^\{"cut":"(\d{1,15}(?:\.\d{1,15}){1,63})"\}$/.exec(lines.at(-1)?.trim() ?? "") ?? [];
  if (cut) {
    lines.pop();
    question = question.cut || question.at !== undefined ? question : { ...question, cut: cut.split(".").map(Number) };
  }
  const late = lines.some(isBundle) ? lines.splice(lines.findIndex(isBundle)) : [];
  for (const line of lines) {
    const page = reading(() => parsePage(line));
    const ledger = ledgerOf(page.receipt.checkpoint.origin);
    const proved = await checkPage(page, question, lastPages.get(ledger), signers, threshold);
    lastPages.set(ledger, proved);
    pages.push(proved);
  }
  const ends = [...lastPages.values()];
  must(ends.length > 0, "there is no page");
  for (const { next, ledgerId, shard, shards } of ends) {
    must(next === null, `the last pages of ledger ${ledgerId} are missing`);
    must(
      shards === ends[0].shards && ends.filter((other) => other.shard === shard).length === 1,
      "the ledgers are not the shards of one database",
    );
    must(isAboutOneKey(question) || ends.length === shards, `the list has pages of ${ends.length} of ${shards} shards`);
  }
  await addLate(late, question, pages, signers, threshold);
  return pages;
}

/**
 * Checks the late writes of a state proof, and adds each to the last page of its ledger. A write is late if its
 * transaction committed within the cross-shard snapshot, but its shard applied it afterwards.
 *
 * @param {string[]} lines each transaction's bundle, followed by a receipt for each of its late writes that matches the
 *     query
 * @param {Question} question
 * @param {ProvedPage[]} pages
 * @param {Key[][]} signers
 * @param {number} threshold
 */
async function addLate(lines, question, pages, signers, threshold) {
  const lastPages = new Map(pages.map((page) => [page.ledgerId, page]));
  const added = [];
  for (let bundle = lines.shift(); bundle !== undefined; bundle = lines.shift()) {
    const parts = await checkBundle(bundle, signers, threshold);
    const heights = new Map([...lastPages].map(([ledger, { at }]) => [ledger, at - 1]));
    const home = parts[0].outcome.header.ledgerId;
    if (!heights.has(home)) {
      // The proof has no page of the transaction's home ledger, so derive the home's shard index from one of its
      // written keys.
      const write = parts[0].entries.find(({ table }) => !table.startsWith("_"));
      const height = write && question.cut?.[await shardOf(write.table, write.key, pages[0].shards)];
      must(height !== undefined, "it has a transaction that another shard has decided: give the question a cut");
      heights.set(home, height);
    }
    for (const late of lateEntries(parts, (ledger) => heights.get(ledger), bundle)) {
      if (isAbout(question, late)) {
        must(lines.length > 0, `the receipt of entry ${late.sequence} is missing`);
        const proved = await checkReceipt(String(lines.shift()), signers, threshold);
        const { key, value, deleted, author, expiresAt, saltLength, sequence, header } = proved;
        must(
          header.ledgerId === late.ledgerId && sequence === late.sequence && equal(key, late.key),
          `the receipt of entry ${late.sequence} is missing`,
        );
        const revision = { key: key.slice(), value, deleted, author, expiresAt, saltLength, height: header.height };
        added.push({ page: lastPages.get(late.ledgerId), revision: { ...revision, sequence } });
      }
    }
  }
  for (const { page, revision } of added.sort((one, other) => one.revision.sequence - other.revision.sequence)) {
    for (const each of pages) {
      each.revisions = each.revisions.filter(
        ({ key, sequence }) =>
          !equal(key, revision.key) || (question.kind === "history" && sequence !== revision.sequence),
      );
    }
    page?.revisions.push(revision);
  }
}
