// Determines what a checked evidence file discloses about records outside its query result.

import { hex } from "./bytes.js";
import { storiesOf } from "./rows.js";
import { keysOutside } from "./search.js";
import { summarise } from "./summary.js";

/**
 * @typedef {object} Disclosures
 * @property {{key: Uint8Array, whole: boolean}[]} revealedKeys the disclosed keys of other records. If `whole` is
 *     false, only a prefix of the key is disclosed
 * @property {{key: Uint8Array, values: number}[]} revealedRecords the other records that have entries in the file, each
 *     with the number of disclosed values. Release 0.5.0 includes such records in its proofs
 * @property {Uint8Array[]} uncomparedKeys the keys of the rows that the filter `changed_field` includes because their
 *     values could not be compared. The file discloses these records, although the field may be unchanged
 */

/** @type {(parts: import("./evidence.js").Part[]) => Disclosures} */
export function disclosuresOf(parts) {
  const [{ question, key, oneKey }] = parts;
  const shown = parts.flatMap((part) => part.shown);
  if (!question) {
    // A file of whole histories is invalid if it has an entry of an unselected record, so it can disclose only keys.
    const revealedKeys = keysOutside(shown, { keys: [key], arePrefixes: !oneKey });
    return { revealedKeys, revealedRecords: [], uncomparedKeys: [] };
  }
  const records = storiesOf(parts).map(({ revisions }) => ({
    key: revisions[0].key,
    values: revisions.filter(({ value }) => value !== null).length,
  }));
  const { rows, uncompared } =
    question.kind === "find" ? { rows: records, uncompared: [] } : summarise(parts, question);
  const keys = rows.map((row) => row.key);
  const asked = new Set(keys.map(hex));
  const revealedRecords = records.filter((record) => !asked.has(hex(record.key)));
  const otherKeys = revealedRecords.map((record) => record.key);
  return {
    revealedKeys: keysOutside(shown, { keys, arePrefixes: false }, otherKeys),
    revealedRecords,
    uncomparedKeys: [...new Map(uncompared.map((row) => [hex(row.key), row.key])).values()],
  };
}
