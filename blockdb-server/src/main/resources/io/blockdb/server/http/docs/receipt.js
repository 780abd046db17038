// Checks a receipt with only the public keys, as docs/LEDGER.md specifies. It uses the browser's own SHA-256 and Ed25519, and
// runs in Node.js too. The entry point is checkReceipt.

const NUMBER_MAX = Number.MAX_SAFE_INTEGER;
const SIGNATURES_MAX = 64;
/** The deepest lists of a proof are the paths of a receipt in a part of a bundle. */
const DEPTH_MAX = 5;
const EMPTY_ROOT = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
const FIELDS = [
  "version", "table", "key", "value", "salt", "sequence", "height", "entry", "entry_index", "entry_path", "header",
  "block_path", "checkpoint",
];

/** A check failed. The message says which. */
export class Refused extends Error {}

/** The input cannot be read, so nothing was checked. It is neither proved nor disproved. */
export class Unreadable extends Refused {}

/**
 * @typedef {{name: string, id: string, bytes: Uint8Array}} Key
 * @typedef {ReturnType<typeof parseEntry>} Entry
 * @typedef {Awaited<ReturnType<typeof checkParsed>>} Proved
 */

export function must(condition, why) {
  if (!condition) {
    throw new Refused(why);
  }
}

/**
 * Runs a parser. What it refuses is unreadable.
 *
 * @template T
 * @param {() => T} parse
 * @returns {T}
 */
export function reading(parse) {
  try {
    return parse();
  } catch (problem) {
    throw problem instanceof Refused ? new Unreadable(problem.message) : problem;
  }
}

// ---- Text

/** Parses a JSON object strictly: JSON.parse accepts doubled fields, other forms of numbers, and lone surrogates. */
export class StrictJson {
  constructor(text) {
    this.text = text;
    this.at = 0;
  }

  /** Consumes what a sticky expression matches here, after white space; null if it does not match. */
  take(expression) {
    for (const one of [/[ \t\r\n]*/y, expression]) {
      one.lastIndex = this.at;
      const match = one.exec(this.text);
      if (!match) {
        return null;
      }
      this.at = one.lastIndex;
      this.taken = match[0];
    }
    return this.taken;
  }

  need(expression, what) {
    const taken = this.take(expression);
    must(taken !== null, `it is not the JSON of a receipt: expected ${what} at character ${this.at + 1}`);
    return taken;
  }

  string() {
    this.need(/"/y, "a string");
    const from = this.at - 1;
    for (;;) {
      for (const part of [/[^"\\\u0000-\u001f]*/y, /["\\]/y]) {
        part.lastIndex = this.at;
        must(part.test(this.text), `a string breaks off, or has a control character, at character ${this.at + 1}`);
        this.at = part.lastIndex;
      }
      if (this.text[this.at - 1] === '"') {
        break;
      }
      const escape = /["\\/bfnrt]|u[0-9a-fA-F]{4}/y;
      escape.lastIndex = this.at;
      must(escape.test(this.text), `a string has an unknown escape at character ${this.at}`);
      this.at = escape.lastIndex;
    }
    const string = JSON.parse(this.text.slice(from, this.at));
    must(!/\p{Surrogate}/u.test(string), "a string has a lone surrogate");
    return string;
  }

  list(depth) {
    this.need(/\[/y, "a list");
    const items = [];
    if (this.take(/\]/y) === null) {
      do {
        items.push(this.value(depth));
      } while (this.need(/[,\]]/y, "a comma or ]") === ",");
    }
    return items;
  }

  value(depth) {
    must(depth <= DEPTH_MAX, "it is not the JSON of a receipt: it is nested too deeply");
    if (this.take(/null(?![a-z])/y) !== null) {
      return null;
    }
    const number = this.take(/(?:0|[1-9][0-9]{0,15})(?![0-9.eE])/y);
    if (number !== null) {
      return Number(number);
    }
    if (this.take(/(?=\{)/y) !== null) {
      return this.object(depth + 1);
    }
    return this.take(/(?=\[)/y) === null ? this.string() : this.list(depth + 1);
  }

  object(depth) {
    const fields = new Map();
    this.need(/\{/y, "{");
    do {
      const name = this.string();
      must(!fields.has(name), `the field ${name} occurs twice`);
      this.need(/:/y, "a colon");
      fields.set(name, this.value(depth));
    } while (this.need(/[,}]/y, "a comma or }") === ",");
    return fields;
  }

  /** @returns {Map<string, any>} the object that is the whole text */
  whole() {
    const fields = this.object(1);
    this.need(/$/y, "the end");
    return fields;
  }
}

/** Decodes standard base64, of which each byte string has exactly one form. */
export function base64(text, what) {
  must(typeof text === "string", `${what} is not a string`);
  let binary;
  try {
    binary = atob(text);
  } catch {
    throw new Refused(`${what} is not base64`);
  }
  must(btoa(binary) === text, `${what} is not canonical base64`);
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

function utf8(bytes, what) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new Refused(`${what} is not UTF-8`);
  }
}

function mustBePlain(text, what) {
  must(!/[\u0000-\u001f\u007f-\u009f]/.test(text), `${what} has a control character`);
}

// ---- Bytes and hashes

export function hex(bytes) {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function equal(one, other) {
  return one.length === other.length && one.every((byte, i) => byte === other[i]);
}

export async function sha256(...parts) {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return new Uint8Array(await crypto.subtle.digest("SHA-256", whole));
}

/** A big-endian number of 2, 4 or 8 bytes. */
function numberAt(bytes, at, length) {
  const number = BigInt("0x" + hex(bytes.subarray(at, at + length)));
  must(number <= BigInt(NUMBER_MAX), "a number is out of range");
  return Number(number);
}

export const leafHash = (data) => sha256([0], data);

/** Whether a path leads from a leaf to the root of a tree (RFC 9162, 2.1.3.2). */
async function leadsTo(root, leaf, index, size, path) {
  let [place, last, node] = [index, size - 1, leaf];
  for (const sibling of path) {
    if (last === 0) {
      return false;
    }
    if (place % 2 === 1 || place === last) {
      node = await sha256([1], sibling, node);
      while (place % 2 === 0 && place !== 0) {
        [place, last] = [place / 2, Math.floor(last / 2)];
      }
    } else {
      node = await sha256([1], node, sibling);
    }
    [place, last] = [Math.floor(place / 2), Math.floor(last / 2)];
  }
  return last === 0 && equal(node, root);
}

// ---- Keys and signatures

const FIELD_PRIME = 2n ** 255n - 19n;
/** The y coordinates of the points whose order divides 8. Anybody can make signatures that such a key seems to confirm. */
const SMALL_ORDER = [
  0n,
  1n,
  FIELD_PRIME - 1n,
  0x7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7n,
  0x05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826n,
];

/** A verifier key: name+key_id+base64. */
async function parseKey(text) {
  const parts = /^([!-*,-~]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/=]+)$/.exec(text);
  must(parts, `this is not a verifier key, which has the form name+key_id+base64: ${text.slice(0, 100)}`);
  const [, name, id, encoded] = parts;
  mustBeOrigin(name, "the name of a verifier key");
  const typed = base64(encoded, "a verifier key");
  must(typed.length === 33 && typed[0] === 1, "a verifier key is not an Ed25519 key of 32 bytes");
  const digest = await sha256(new TextEncoder().encode(name + "\n"), typed);
  must(hex(digest).startsWith(id), "a verifier key was changed: its id does not match");
  const y = BigInt("0x" + hex(typed.slice(1).reverse())) & (2n ** 255n - 1n);
  must(y < FIELD_PRIME && !SMALL_ORDER.includes(y), "a verifier key is not a safe Ed25519 key");
  return { name, id, bytes: typed.slice(1) };
}

function mustBeOrigin(text, what) {
  must(/^[!-*,-~]+\/[0-9a-f]{32}$/.test(text), `${what} does not have the form name/ledger id`);
}

/** Parses the verifier keys of some signers: a list of texts for each. A signer may have keys of several ledgers. */
export async function parseSigners(lists) {
  const signers = await Promise.all(lists.map((keys) => Promise.all(keys.map(parseKey))));
  const all = signers.flat();
  must(signers.length > 0 && signers.every((keys) => keys.length > 0), "there is no verifier key");
  must(new Set(all.map((key) => key.name + key.id)).size === all.length, "a verifier key occurs twice");
  return signers;
}

async function isSigned(key, text, signature) {
  try {
    const imported = await crypto.subtle.importKey("raw", key.bytes, { name: "Ed25519" }, false, ["verify"]);
    return await crypto.subtle.verify({ name: "Ed25519" }, imported, signature, new TextEncoder().encode(text));
  } catch (problem) {
    if (problem.name === "NotSupportedError") {
      throw problem;
    }
    return false;
  }
}

// ---- The parts of a receipt

function parseSignature(line) {
  const parts = /^\u2014 ([^\s+]+) ([^ ]+)$/.exec(line);
  must(parts, "a signature line does not have the form '\u2014 name base64'");
  const bytes = base64(parts[2], "a signature line");
  must(bytes.length >= 5, "a signature line has fewer than 5 bytes");
  return { name: parts[1], id: hex(bytes.subarray(0, 4)), bytes: bytes.subarray(4) };
}

export function parseCheckpoint(note) {
  mustBePlain(note.replaceAll("\n", ""), "the checkpoint");
  const blank = note.lastIndexOf("\n\n");
  must(blank > 0, "the checkpoint has no blank line before its signatures");
  const text = note.slice(0, blank + 1);
  must(!text.startsWith("\n") && !text.includes("\n\n"), "the checkpoint has an empty line within its text");
  const [origin, size, root] = text.split("\n");
  mustBeOrigin(origin, "the first line of the checkpoint");
  must(/^(0|[1-9][0-9]{0,15})$/.test(size) && Number(size) <= NUMBER_MAX, "the size in the checkpoint is not a number");
  const rootBytes = base64(root, "the root in the checkpoint");
  must(rootBytes.length === 32, "the root in the checkpoint does not have 32 bytes");
  must(size !== "0" || hex(rootBytes) === EMPTY_ROOT, "the root of an empty ledger is wrong");
  const lines = note.slice(blank + 2).split("\n");
  must(lines.pop() === "" && lines.length > 0, "the checkpoint does not end with a signature and a line feed");
  must(lines.length <= SIGNATURES_MAX, `the checkpoint has more than ${SIGNATURES_MAX} signatures`);
  return { text, origin, size: Number(size), root: rootBytes, signatures: lines.map(parseSignature) };
}

/** Checks every signature of a known key, and that enough signers of the ledger have signed. Returns how many. */
export async function checkSignatures(checkpoint, everyone, threshold) {
  const signers = everyone.map((keys) => keys.filter((key) => key.name === checkpoint.origin)).filter((keys) => keys.length > 0);
  must(signers.length > 0, `the receipt belongs to ledger ${checkpoint.origin}, and none of the keys does`);
  if (!Number.isInteger(threshold) || threshold < 1 || threshold > signers.length) {
    throw new Unreadable(`the number of signers who must have signed has to be 1 to ${signers.length}`);
  }
  let signed = 0;
  for (const keys of signers) {
    let counts = 0;
    for (const key of keys) {
      for (const signature of checkpoint.signatures.filter((one) => one.name === key.name && one.id === key.id)) {
        must(await isSigned(key, checkpoint.text, signature.bytes), `the signature of key ${key.id} is wrong`);
        counts = 1;
      }
    }
    signed += counts;
  }
  must(signed >= threshold, `${signed} of your signers have signed this receipt, but ${threshold} must have`);
  return signed;
}

function parseHeader(bytes) {
  must(bytes.length === 112 && hex(bytes.subarray(0, 3)) === "424442", "the header is not that of a block");
  must(bytes[3] === 1, `the block has version ${bytes[3]}, which this page does not know`);
  const header = {
    entries: numberAt(bytes, 4, 4),
    height: numberAt(bytes, 8, 8),
    firstSequence: numberAt(bytes, 16, 8),
    timestamp: numberAt(bytes, 24, 8),
    ledgerId: hex(bytes.subarray(32, 48)),
    entriesRoot: bytes.subarray(80),
  };
  must(header.entries >= 1 && header.firstSequence <= NUMBER_MAX - (header.entries - 1), "the block has no entries, or too many");
  must(
    header.height === 0
      ? header.firstSequence === 0 && bytes.subarray(48, 80).every((byte) => byte === 0)
      : header.firstSequence >= header.height,
    "the numbers of the block contradict each other",
  );
  return header;
}

export function parseEntry(bytes) {
  must(bytes.length >= 56 && bytes[0] === 1, "the entry has a version that this page does not know");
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
    !entry.deleted || (saltLength === 0 && valueLength === 0 && expiresAt === 0 && hex(entry.valueDigest) === EMPTY_ROOT),
    "a delete has a value, a salt or an expiry",
  );
  return entry;
}

/**
 * @param {Map<string, any>} fields
 * @param {string} name a field with a list of hashes
 * @returns {Uint8Array[]}
 */
export function hashesOf(fields, name) {
  must(Array.isArray(fields.get(name)), `${name} is not a list`);
  const hashes = fields.get(name).map((hash) => base64(hash, name));
  must(hashes.every((hash) => hash.length === 32), `${name} has a hash that does not have 32 bytes`);
  return hashes;
}

/** @param {Map<string, any>} fields the JSON object of a receipt */
export function receiptOf(fields) {
  const missing = FIELDS.filter((name) => !fields.has(name));
  must(missing.length === 0, `it is not a whole receipt: it lacks ${missing.join(", ")}`);
  must(fields.size === FIELDS.length, "it has a field that no receipt has");
  must(fields.get("version") === 1, "the receipt has a version that this page does not know");
  const number = (name) => {
    const value = fields.get(name);
    must(typeof value === "number" && value <= NUMBER_MAX, `${name} is not a number`);
    return value;
  };
  const orNull = (name) => (fields.get(name) === null ? null : base64(fields.get(name), name));
  must(typeof fields.get("table") === "string", "table is not a string");
  must(typeof fields.get("checkpoint") === "string", "checkpoint is not a string");
  return {
    table: fields.get("table"),
    key: base64(fields.get("key"), "key"),
    value: orNull("value"),
    salt: orNull("salt"),
    sequence: number("sequence"),
    height: number("height"),
    entry: base64(fields.get("entry"), "entry"),
    index: number("entry_index"),
    entryPath: hashesOf(fields, "entry_path"),
    header: base64(fields.get("header"), "header"),
    blockPath: hashesOf(fields, "block_path"),
    checkpoint: parseCheckpoint(fields.get("checkpoint")),
  };
}

/**
 * Checks a receipt. Returns what it proves, or throws Refused.
 *
 * @param text the receipt
 * @param signers the result of parseSigners
 * @param threshold how many of the signers must have signed
 */
export async function checkReceipt(text, signers, threshold) {
  return checkParsed(reading(() => receiptOf(new StrictJson(text).whole())), signers, threshold);
}

/**
 * Like checkReceipt, for a receipt that is parsed.
 *
 * @param {ReturnType<typeof receiptOf>} receipt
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
  must((value === null) === (salt === null), "the value came without its salt, or the salt without its value");
  if (value !== null) {
    must(!entry.deleted, "a delete has no value");
    must(
      salt.length === entry.saltLength &&
        value.length === entry.valueLength &&
        equal(await sha256(salt, value), entry.valueDigest),
      "the value is not the one that was written",
    );
  }
  must(
    await leadsTo(header.entriesRoot, await leafHash(receipt.entry), receipt.index, header.entries, receipt.entryPath),
    "the entry is not in the block",
  );
  must(
    await leadsTo(checkpoint.root, await leafHash(receipt.header), receipt.height, checkpoint.size, receipt.blockPath),
    "the block is not in the signed ledger",
  );
  return { ...entry, value, signed, sequence: receipt.sequence, header, checkpoint };
}
