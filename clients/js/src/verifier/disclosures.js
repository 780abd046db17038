// What a checked evidence file shows of the records outside its answer.

import { hex } from "./bytes.js";
import { rowsOf, storiesOf } from "./rows.js";
import { keysOutside } from "./search.js";

/**
 * @typedef {object} Disclosures
 * @property {{key: Uint8Array, whole: boolean}[]} revealedKeys all keys of other records; of some only the beginning
 * @property {{key: Uint8Array, values: number}[]} revealedRecords those that have entries in the file, and how many of these
 *   have their values. Release 0.5.0 has added such records to its proofs
 */

/** @type {(parts: import("./evidence.js").Part[]) => Disclosures} */
export function disclosuresOf(parts) {
  const [{ question, key, oneKey }] = parts;
  const shown = parts.flatMap((part) => part.shown);
  if (!question) {
    // Whole histories are not valid with an entry outside their selection.
    return { revealedKeys: keysOutside(shown, { keys: [key], arePrefixes: !oneKey }), revealedRecords: [] };
  }
  const records = storiesOf(parts).map(({ revisions }) => ({
    key: revisions[0].key,
    values: revisions.filter(({ value }) => value !== null).length,
  }));
  const keys = (question.kind === "find" ? records : rowsOf(parts, question)).map((row) => row.key);
  const asked = new Set(keys.map(hex));
  const revealedRecords = records.filter((record) => !asked.has(hex(record.key)));
  const otherKeys = revealedRecords.map((record) => record.key);
  return { revealedKeys: keysOutside(shown, { keys, arePrefixes: false }, otherKeys), revealedRecords };
}
