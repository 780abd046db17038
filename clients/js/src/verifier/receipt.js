// Checks a receipt (an inclusion proof for one entry) using only public keys, as docs/internals/LEDGER.md specifies.
// The entry point is checkReceipt.

import { base64, EMPTY_HASH, equal, hex, mustBePlain, numberAt, sha256, utf8 } from "./bytes.js";
import { checkSignatures, parseCheckpoint } from "./checkpoint.js";
import { hashesOf, numberOf, StrictJson } from "./json.js";
import { must, reading } from "./refused.js";
import { leadsTo, leafHash } from "./tree.js";

/**
 * @typedef {import("./checkpoint.js").Key} Key
 * @typedef {ReturnType<typeof parseEntry>} Entry
 * @typedef {ReturnType<typeof receiptOf>} Receipt
 * @typedef {Awaited<ReturnType<typeof checkParsed>>} Proved
 */

const FIELDS = [
  "version",
  "table",
  "key",
  "value",
  "salt",
  "sequence",
  "height",
  "entry",
  "entry_index",
  "entry_path",
  "header",
  "block_path",
  "checkpoint",
];

/**
 * Parses and validates a 112-byte block header.
 *
 * @param {Uint8Array} bytes
 */
export function parseHeader(bytes) {
  must(bytes.length === 112 && hex(bytes.subarray(0, 3)) === "424442", "the header is not that of a block");
  must(bytes[3] === 1, `the block has version ${bytes[3]}, which this verifier does not know`);
  const header = {
    entries: numberAt(bytes, 4, 4),
    height: numberAt(bytes, 8, 8),
    firstSequence: numberAt(bytes, 16, 8),
    timestamp: numberAt(bytes, 24, 8),
    ledgerId: hex(bytes.subarray(32, 48)),
    entriesRoot: bytes.subarray(80),
  };
  must(
    header.entries >= 1 && header.firstSequence <= Number.MAX_SAFE_INTEGER - (header.entries - 1),
    "the block has no entries, or too many",
  );
  must(
    header.height === 0
      ? header.firstSequence === 0 && bytes.subarray(48, 80).every((byte) => byte === 0)
      : header.firstSequence >= header.height,
    "the numbers of the block contradict each other",
  );
  return header;
}

/**
 * Parses and validates an entry's Merkle leaf data, which has the value's digest but not the value. In the result,
 * `joined` means that the next entry belongs to the same batch.
 *
 * @param {Uint8Array} bytes
 */
export function parseEntry(bytes) {
  must(bytes.length >= 56 && bytes[0] === 1, "the entry has a version that this verifier does not know");
  const [, kind, saltLength, flags] = bytes;
  must([1, 2].includes(kind) && [0, 16].includes(saltLength) && flags <= 1, "the entry has an unknown kind or flag");
  const [author, table] = [numberAt(bytes, 4, 2), numberAt(bytes, 6, 2)];
  const [key, valueLength] = [numberAt(bytes, 8, 4), numberAt(bytes, 12, 4)];
  const expiresAt = numberAt(bytes, 16, 8);
  must(
    author <= 255 && table >= 1 && table <= 255 && key >= 1 && key <= 64000 && key + valueLength <= 8 << 20,
    "a length in the entry is out of range",
  );
  must(bytes.length === 56 + author + table + key, "the entry has too many or too few bytes");
  const entry = {
    deleted: kind === 2,
    joined: flags === 1,
    saltLength,
    valueLength,
    expiresAt,
    author: utf8(bytes.subarray(24, 24 + author), "the author"),
    table: utf8(bytes.subarray(24 + author, 24 + author + table), "the table"),
    key: bytes.subarray(24 + author + table, -32),
    valueDigest: bytes.subarray(-32),
  };
  mustBePlain(entry.author, "the author");
  mustBePlain(entry.table, "the table");
  must(
    !entry.deleted ||
      (saltLength === 0 && valueLength === 0 && expiresAt === 0 && hex(entry.valueDigest) === EMPTY_HASH),
    "a delete has a value, a salt or an expiry",
  );
  return entry;
}

/**
 * Checks a value and its salt against the entry's digest, or throws `Refused`. Both are null if the value is withheld.
 *
 * @param {Entry} entry
 * @param {Uint8Array | null} value
 * @param {Uint8Array | null} salt
 */
export async function mustBeValueOf(entry, value, salt) {
  must((value === null) === (salt === null), "the value came without its salt, or the salt without its value");
  if (value !== null && salt !== null) {
    must(!entry.deleted, "a delete has no value");
    must(
      salt.length === entry.saltLength &&
        value.length === entry.valueLength &&
        equal(await sha256(salt, value), entry.valueDigest),
      "the value is not the one that was written",
    );
  }
}

/**
 * Decodes the fields of a receipt, without verifying the receipt.
 *
 * @param {Map<string, unknown>} fields the JSON object of a receipt
 */
export function receiptOf(fields) {
  const missing = FIELDS.filter((name) => !fields.has(name));
  must(missing.length === 0, `it is not a whole receipt: it lacks ${missing.join(", ")}`);
  must(fields.size === FIELDS.length, "it has a field that no receipt has");
  must(fields.get("version") === 1, "the receipt has a version that this verifier does not know");
  const orNull = (/** @type {string} */ name) => (fields.get(name) === null ? null : base64(fields.get(name), name));
  const [table, checkpoint] = [fields.get("table"), fields.get("checkpoint")];
  must(typeof table === "string", "table is not a string");
  must(typeof checkpoint === "string", "checkpoint is not a string");
  return {
    table,
    key: base64(fields.get("key"), "key"),
    value: orNull("value"),
    salt: orNull("salt"),
    sequence: numberOf(fields, "sequence"),
    height: numberOf(fields, "height"),
    entry: base64(fields.get("entry"), "entry"),
    index: numberOf(fields, "entry_index"),
    entryPath: hashesOf(fields, "entry_path"),
    header: base64(fields.get("header"), "header"),
    blockPath: hashesOf(fields, "block_path"),
    checkpoint: parseCheckpoint(checkpoint),
  };
}

/**
 * Parses a receipt inside an evidence file. The receipt's checkpoint must be exactly `head`, the checkpoint of its
 * shard's data.
 *
 * @param {import("./checkpoint.js").Checkpoint} head
 * @param {unknown} object
 */
export function receiptUnder(head, object) {
  must(object instanceof Map, "a receipt is missing");
  const parsed = receiptOf(object);
  must(parsed.checkpoint.note === head.note, "a receipt has another checkpoint than the file");
  return parsed;
}

/**
 * Parses a receipt without verifying it, or throws `Unreadable`.
 *
 * @param {string} text
 */
export function parseReceipt(text) {
  return reading(() => receiptOf(new StrictJson(text).whole()));
}

/**
 * Checks a receipt. Returns the entry that it proves, or throws `Refused`.
 *
 * @param {string} text the receipt's JSON
 * @param {Key[][]} signers the result of `parseSigners`
 * @param {number} threshold how many of the signers must have signed
 */
export async function checkReceipt(text, signers, threshold) {
  return checkParsed(parseReceipt(text), signers, threshold);
}

/**
 * Checks a parsed receipt: the checkpoint's signatures, the value, and the Merkle paths from the entry to its block and
 * from the block to the checkpoint. Returns the proved entry, or throws `Refused`.
 *
 * @param {Receipt} receipt
 * @param {Key[][]} signers
 * @param {number} threshold
 */
export async function checkParsed(receipt, signers, threshold) {
  const { checkpoint } = receipt;
  const signed = await checkSignatures(checkpoint, signers, threshold);

  const header = parseHeader(receipt.header);
  must(checkpoint.origin.endsWith("/" + header.ledgerId), "the block belongs to another ledger");
  must(header.height === receipt.height && header.height < checkpoint.size, "the block is not where the receipt says");
  must(
    receipt.index < header.entries && header.firstSequence + receipt.index === receipt.sequence,
    "the entry is not where the receipt says",
  );

  const entry = parseEntry(receipt.entry);
  must(!entry.joined || receipt.index < header.entries - 1, "a batch does not end with its block");
  must(header.height > 0 || entry.table.startsWith("_"), "the first block has an entry of a user's table");
  must(entry.table === receipt.table && equal(entry.key, receipt.key), "table or key are not those of the entry");

  const { value, salt } = receipt;
  await mustBeValueOf(entry, value, salt);
  must(
    await leadsTo(header.entriesRoot, await leafHash(receipt.entry), receipt.index, header.entries, receipt.entryPath),
    "the entry is not in the block",
  );
  const block = await leafHash(receipt.header);
  must(
    await leadsTo(checkpoint.root, block, receipt.height, checkpoint.size, receipt.blockPath),
    "the block is not in the signed ledger",
  );
  return { ...entry, value, signed, sequence: receipt.sequence, header, blockHash: hex(block), checkpoint };
}
