// Checks a proof of state with only the public keys, as docs/internals/LEDGER.md specifies. The entry point is checkState.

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
 * What a proof must answer. It comes from the caller, never from the proof.
 *
 * @typedef {object} Question
 * @property {string} table
 * @property {"key" | "history" | "prefix" | "range"} kind
 * @property {Uint8Array} key the key, the prefix, or the first key of the range
 * @property {Uint8Array} [end] the key before which a range ends
 * @property {boolean} [histories] with a prefix: all revisions of its keys. Only evidence files answer that
 * @property {number} [at] the state after this many blocks, which is a height plus one. Default: all that the signers confirm
 * @property {number[]} [cut] instead of `at`: the height of each shard
 * @property {number} [atLeast] refuses a state after fewer blocks
 */

/**
 * @typedef {import("./receipt.js").Key} Key
 * @typedef {ReturnType<typeof pageOf>} Page
 * @typedef {Awaited<ReturnType<typeof checkRevision>>} Revision
 */

/**
 * What one page proves.
 *
 * @typedef {object} ProvedPage
 * @property {Revision[]} revisions also deletions and expired values
 * @property {Uint8Array | null} next where the next page begins; null for the last one of its ledger
 * @property {string[]} shown the positions and separators in the proof, also of other keys
 * @property {number} at the page shows the state after this many blocks
 * @property {number} rootBlocks the root covers this many blocks. Later ones rest on the signatures alone
 * @property {number} rootEntries the table had this many entries in those blocks
 * @property {number} rootHeight the block that has the root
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
 * Whether a revision gives its key a value. Otherwise the key is absent, if this is its newest revision.
 *
 * @param {{deleted: boolean, expiresAt?: number}} revision
 * @param {number} [now] in microseconds since the Unix epoch
 */
export const isPresent = ({ deleted, expiresAt }, now = Date.now() * 1000) =>
  !deleted && (!expiresAt || expiresAt > now);

/**
 * Whether a question is about a key.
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
 * The positions that a question is about. Throws a TypeError if no proof can answer it.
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
 * Parses one page. It proves nothing.
 *
 * @param {string} text
 */
export function parsePage(text) {
  return pageOf(new StrictJson(text).whole());
}

/** @param {Map<string, unknown>} fields the JSON object of a page */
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
 * The root in a proved receipt.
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
 * The root in a proved receipt, and the number of blocks for which the signers confirm it.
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
 * @param {Page["entries"][number]} shown
 * @param {[string, Uint8Array]} record its position and the hash of its entry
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
 * Checks one page of a ledger. The answer is whole only with all pages, and for a list with all shards.
 *
 * @param {Page} page
 * @param {Question} question
 * @param {ProvedPage | undefined} previous the page before it in the same ledger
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
 * Checks that a proof of state is the whole answer to a question. Returns what its pages prove, or throws Refused.
 *
 * @param {string} text one page on each line. The evidence of late transactions and a cut may follow
 * @param {Question} question
 * @param {Key[][]} signers the result of parseSigners. All keys must belong to one database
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
 * Adds the writes of transactions that are committed within the cut, and finished after it, to the last pages of their ledgers.
 *
 * @param {string[]} lines each bundle, and a receipt for each of its late writes that the question is about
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
      // Only its keys tell which shard the home is.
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
