// Undoes what mail, editors and shells do to the text of a proof, by the rules of io.blockdb.proof.SavedText. The result goes to
// the strict parser, and every hash and signature is checked afterwards.

import { base64 } from "./bytes.js";
import { parseEntry } from "./receipt.js";
import { must, Refused } from "./refused.js";

/** The name in the line of a ledger, of a time stamp or of a witness. What follows it shows where it ends. */
const SIGNER_NAME = [
  /[!-~]{1,999}?\/[0-9a-f]{32}(?=[ \u00a0]*[A-Za-z0-9+/]{91}=)/,
  /rfc3161(?=[ \u00a0]*AAAAA)/,
  /[!-[\]-~]{1,200}?(?=[ \u00a0]*[A-Za-z0-9+/]{102}==)/,
]
  .map((form) => form.source)
  .join("|");

/** What a code page leaves of the dash that begins a signature line. The dash is not signed. */
const DASH = /(?:(?:[-?]|[^ -~]){1,9} |[^ -~]{1,9})/.source;

/** The start of a signature line in a JSON string. Wrapping may have taken its spaces. */
const SIGNATURE = new RegExp(String.raw`((?<!\\)\\n)${DASH} *(${SIGNER_NAME})[ \u00a0]*`, "g");

/** The place before the origin and the size of a checkpoint. */
const NOTE_START = /^(?=[!-~]+\/[0-9a-f]{32}\n\d+\n)/m;

/**
 * The text of a file. A proof begins with ASCII, so UTF-16 needs no mark. Bytes of a code page become U+FFFD.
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
 * The lines without the spaces and the quote marks of a mail around them.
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
 * The JSON of a receipt or a bundle as it was before it was saved.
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
 * The notes of the checkpoints in a text, as they were before they were saved. A text with anything else has none.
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
 * The name of the table is the only other text that code pages and wrapping harm. The entry has it in base64.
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
      return json; // the check reports it
    }
    throw problem;
  }
}

const wordsOf = (/** @type {string} */ text) => text.split(/(?<=\+[A-Za-z0-9+/]{44}),|\s+,?/).filter(Boolean);

/**
 * Whether a text begins as the output of `blockdb-cli key list` does.
 *
 * @param {string} text
 */
export const isKeyList = (text) => wordsOf(bareLines(text).join(" ")).slice(0, 3).join(" ") === "blockdb key list";

/**
 * The signers of a key list. Only the order of its words matters, so its lines may be wrapped or joined.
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
 * The verifier keys of each signer in a text, for parseSigners. Each line is a signer, or each paragraph if the text has empty
 * lines. In a key list, each name is a signer, and the text of a retired key goes on with its end.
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
