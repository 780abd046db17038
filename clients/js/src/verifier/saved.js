// Undoes the changes that mail programs, editors and shells make to a proof's text, by the same rules as
// io.blockdb.proof.SavedText. This is safe, because the result is still parsed strictly, and every hash and signature
// is checked afterwards.

import { base64 } from "./bytes.js";
import { parseEntry } from "./receipt.js";
import { must, Refused } from "./refused.js";

/**
 * Matches the name in a signature line of a ledger, a timestamp authority or a witness. The separating space may be
 * lost, so a lookahead for the signature's base64 finds the end of the name.
 */
const SIGNER_NAME = [
  /[!-~]{1,999}?\/[0-9a-f]{32}(?=[ \u00a0]*[A-Za-z0-9+/]{91}=)/,
  /rfc3161(?=[ \u00a0]*AAAAA)/,
  /[!-[\]-~]{1,200}?(?=[ \u00a0]*[A-Za-z0-9+/]{102}==)/,
]
  .map((form) => form.source)
  .join("|");

/**
 * Matches the em dash that begins a signature line, even after a wrong code page has garbled it. The dash is not
 * signed.
 */
const DASH = /(?:(?:[-?]|[^ -~]){1,9} |[^ -~]{1,9})/.source;

/** Matches the start of a signature line inside a JSON string, even if line wrapping has removed its spaces. */
const SIGNATURE = new RegExp(String.raw`((?<!\\)\\n)${DASH} *(${SIGNER_NAME})[ \u00a0]*`, "g");

/** Matches the position at which a checkpoint begins: before its origin and size lines. */
const NOTE_START = /^(?=[!-~]+\/[0-9a-f]{32}\n\d+\n)/m;

/**
 * Decodes a proof file as UTF-8 or UTF-16. A proof begins with ASCII, so UTF-16 is detected even without a byte order
 * mark. Invalid bytes, as from a legacy code page, become U+FFFD.
 *
 * @param {Uint8Array} bytes
 * @returns {string}
 */
export function savedText(bytes) {
  const [first, second] = bytes;
  const coding = first === 0 || first === 0xfe ? "utf-16be" : second === 0 || first === 0xff ? "utf-16le" : "utf-8";
  return new TextDecoder(coding).decode(bytes);
}

/**
 * Splits text into trimmed lines, and removes e-mail quoting (">") if every non-empty line has it.
 *
 * @param {string} text
 * @returns {string[]}
 */
function bareLines(text) {
  const lines = text.split(/\r*\n|\r/).map((line) => line.trim());
  const quoted = lines.every((line) => line === "" || line.startsWith(">"));
  return quoted ? lines.map((line) => line.replace(/^[>\s]+/, "")) : lines;
}

/**
 * Restores the original JSON of a receipt or bundle that was wrapped, quoted or re-encoded.
 *
 * @param {string} text
 * @returns {string}
 */
export function savedJson(text) {
  const joined = bareLines(text).join("");
  const json = joined.replace(SIGNATURE, "$1\u2014 $2 ");
  return json !== joined || /"table" *: *"[^"\r\n]{0,999}[\r\n]/.test(text) ? withTableOfEntry(json) : json;
}

/**
 * Extracts the checkpoints from saved text, and restores each one's original signed note. Returns none unless the text
 * begins with a checkpoint.
 *
 * @param {string} text
 * @returns {string[]}
 */
export function savedNotes(text) {
  const bare = bareLines(text).filter(Boolean).join("\n");
  if (bare.search(NOTE_START) !== 0) {
    return [];
  }
  return bare.split(NOTE_START).map((note) => {
    const [signed, ...signatures] = note.split(new RegExp(`\n${DASH}`));
    const name = new RegExp(`^ *(${SIGNER_NAME})[ \u00a0]*`);
    const lines = signatures.map((line) => `\u2014 ${line.replaceAll("\n", "").replace(name, "$1 ")}\n`);
    return `${signed}\n\n${lines.join("")}`;
  });
}

/**
 * Repairs a receipt's table name from the copy inside its base64 `entry`. Besides the signature lines, the name is the
 * only text that code pages and line wrapping can corrupt.
 *
 * @param {string} json
 * @returns {string}
 */
function withTableOfEntry(json) {
  const unharmed = (/** @type {string} */ name) => name.replace(/[^!-~]|\?/g, "");
  try {
    const { table } = parseEntry(base64(/"entry" *: *"([^"]+)"/.exec(json)?.[1], "entry"));
    return json.replace(/("table" *: *")([^"\\]{1,999})(?=")/, (all, before, found) =>
      unharmed(found) === unharmed(table) ? before + table : all,
    );
  } catch (problem) {
    if (problem instanceof Refused) {
      return json; // The receipt check will report the invalid entry.
    }
    throw problem;
  }
}

const wordsOf = (/** @type {string} */ text) => text.split(/(?<=\+[A-Za-z0-9+/]{44}),|\s+,?/).filter(Boolean);

/**
 * Returns whether a string begins like the output of `blockdb-cli key list`.
 *
 * @param {string} text
 */
export const isKeyList = (text) => wordsOf(bareLines(text).join(" ")).slice(0, 3).join(" ") === "blockdb key list";

/**
 * Parses a key list into the key strings of each signer. Only the order of the words matters, so the list's lines may
 * have been wrapped or joined.
 *
 * @param {string[]} words
 */
function listedSigners(words) {
  must(words[3] === "1", "the version of the key list is not 1: this verifier may be too old");
  const text = words.slice(4).join(" ") + " ";
  const line = /(?:ledger (\S+) )?key ([!-+\--~]+) (\S+(?: until \S+ \S+(?: stolen)?)?) /y;
  /** @type {Map<string, string[]>} */
  const signers = new Map();
  /** @type {string[]} */
  const origins = [];
  while (signers.size === 0 || line.lastIndex < text.length) {
    const at = line.lastIndex;
    const found = line.exec(text);
    must(found, `the key list has no 'key NAME VKEY' at '${text.slice(at, at + 60)}'`);
    const [, origin, name, key] = found;
    if (origin) {
      must(!origins.some((known) => known.slice(-32) === origin.slice(-32)), `the key list names ${origin} twice`);
      origins.unshift(origin);
    }
    must(origins[0] && key.startsWith(`${origins[0]}+`), "the key list has a key that is not listed under its ledger");
    const signer = `${origins[0]} ${name}`;
    signers.set(signer, [...(signers.get(signer) ?? []), key]);
  }
  return [...signers.values()];
}

/**
 * Splits text into the public keys of each signer, for `parseSigners`. Each line is one signer, or each paragraph if
 * the text has empty lines. In a key list, each name is one signer, and a retired key's string includes its "until"
 * clause.
 *
 * @param {string} text
 * @returns {string[][]}
 */
export function keysIn(text) {
  const bare = bareLines(text).join("\n").trim();
  return isKeyList(text)
    ? listedSigners(wordsOf(bare))
    : bare
        .split(bare.includes("\n\n") ? "\n\n" : "\n")
        .map(wordsOf)
        .filter((keys) => keys.length > 0);
}
