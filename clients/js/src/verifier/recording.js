// Parses the `source` line of an evidence file, which says how changes reached the ledger, and lists the recording
// gaps. The line is not proved: only the file's seal signs it.

import { lineWith, mustHave, numberOf, stringOf } from "./json.js";
import { must } from "./refused.js";

/**
 * The verdict's wording for each source of changes.
 *
 * @type {Record<string, string>}
 */
export const SOURCES = {
  direct: "",
  postgresql: "from PostgreSQL, ",
  outbox: "from an outbox, which has only the changes that the application reported, ",
};

/**
 * The verdict's wording for each kind of recording gap.
 *
 * @type {Record<string, string>}
 */
export const CAUSES = {
  load: "the initial load was not complete",
  gap: "the log of the source has a gap",
  waiting: "the table waited, or was not followed",
  lag: "changes from the source had not arrived",
  unconfirmed: "nothing records how far the source was read",
  restored: "the ledger was restored from a backup",
  recovered: "the cluster was recovered without a majority",
  repaired: "the end of the ledger was repaired from a backup",
  chosen: "another history of the ledger was given up",
  unauthenticated: "writes needed no authentication",
};

/**
 * Returns a string field whose value must be a property name of `known`.
 *
 * @type {(fields: Map<string, unknown>, name: string, known: object) => string}
 */
function wordOf(fields, name, known) {
  const word = stringOf(fields, name);
  must(Object.hasOwn(known, word), `${name} must be one of ${Object.keys(known).join(", ")}, but is ${word}`);
  return word;
}

/**
 * Parses the `source` line. `loaded` is the end of the initial load, `reached` is the watermark, and `breaks` are the
 * recording gaps. Times are microseconds since the Unix epoch, and 0 means none.
 *
 * @param {string} line
 */
export function parseRecording(line) {
  const fields = lineWith(line, "source", "loaded", "reached", "breaks");
  const [source, reached, spans] = [
    wordOf(fields, "source", SOURCES),
    numberOf(fields, "reached"),
    fields.get("breaks"),
  ];
  must(Array.isArray(spans), "breaks is not a list");
  must(
    source === "direct" || reached > 0 || spans.length > 0,
    "a followed table needs the time that it has reached, or a break",
  );
  const breaks = spans.map((span) => {
    mustHave(span, ["kind", "from", "until"]);
    return { kind: wordOf(span, "kind", CAUSES), from: numberOf(span, "from"), until: numberOf(span, "until") };
  });
  return { source, loaded: numberOf(fields, "loaded"), reached, breaks };
}
