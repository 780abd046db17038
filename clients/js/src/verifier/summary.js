// Counts the rows of a diff or log in an evidence file, and says what its counts and sums cover. They can cover more
// than the filters ask for: a diff's row is the net effect of all changes to its record, and the filter `changed_field`
// also selects changes whose values cannot be compared. docs/internals/verdict.md specifies the wording, which the Java
// checker shares.

import { ChangedField, isComparable } from "../changed-field.js";
import { filterTextOf } from "./filter-text.js";
import { count } from "./nouns.js";
import { KINDS } from "./question.js";
import { isPut, rowsOf } from "./rows.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./filter-text.js").FilterText} FilterText
 * @typedef {import("./question.js").Question} Question
 * @typedef {import("./rows.js").Row} Row
 * @typedef {import("./rows.js").Step} Step
 */

/**
 * @typedef {object} AnswerSummary
 * @property {Row[]} rows all rows of the result
 * @property {Row[]} uncompared the rows that the filter `changed_field` may have selected only for lack of comparable
 *     values
 * @property {boolean} sumsOtherChanges whether the sums may include changes that the filters do not match
 * @property {string[]} sumRemarks the remarks that must accompany each sum
 * @property {string} result the result as the headline states it, such as "2 added, 1 deleted"
 */

/**
 * Returns the words for totals that may include changes which the filters do not match.
 *
 * @param {boolean} byAuthor whether the query filters by author
 */
export const netEffect = (byAuthor) =>
  `net effect of ${byAuthor ? "all authors' changes" : "matching and other changes"}`;

/**
 * Returns undefined for a field that this release cannot parse, which a valid file may have.
 *
 * @param {string} name
 */
function fieldNamed(name) {
  try {
    return new ChangedField(name);
  } catch {
    return undefined;
  }
}

/**
 * Returns whether one of the events has a value that cannot be compared, and none is known to have changed the field.
 *
 * @type {(steps: Step[], field?: ChangedField) => boolean}
 */
function isUncompared(steps, field) {
  const changes = steps.flatMap((step) =>
    step.replaced ? [isPut(step) ? [step.replaced, step.entry] : [step.replaced]] : [],
  );
  const compared = changes.filter((values) => values.every(isComparable));
  return compared.length < changes.length && !compared.some(([old, next]) => field?.differs(old, next));
}

/**
 * Returns whether a row combines several events, of which one may not match the filters.
 *
 * @type {(row: Row, filters: FilterText) => boolean}
 */
const mayHaveOtherChanges = ({ steps }, { selectsEventsBeyondKind, allows }) =>
  steps.length > 1 && (selectsEventsBeyondKind || !steps.every(allows));

/**
 * Returns the text that marks a diff's counts as net effects, or "" if they also describe the matching changes. Without
 * it, one author would be blamed for another's deletion, and a query for deletions would seem to have missed a record
 * that was recreated.
 *
 * @type {(rows: Row[], filters: FilterText, byAuthor: boolean) => string}
 */
function beforeCounts(rows, filters, byAuthor) {
  const records = `${count(rows.length, "record")} with`;
  if (filters.selectsEventsBeyondKind && rows.some((row) => mayHaveOtherChanges(row, filters))) {
    return `${records} matching changes, ${netEffect(byAuthor)}: `;
  }
  return rows.every(filters.allows) ? "" : `${records} ${filters.kindsInPlural.join(" or ")}, net effect `;
}

/** @param {Row[]} rows */
const countsOf = (rows) =>
  KINDS.map((kind) => [rows.filter((row) => row.kind === kind).length, kind])
    .flatMap(([number, kind]) => (number ? `${number} ${kind}` : []))
    .join(", ");

/**
 * Summarises the result of a `diff` or `log` query.
 *
 * @type {(parts: Part[], question: Question) => AnswerSummary}
 */
export function summarise(parts, question) {
  const [rows, filters, isLog] = [rowsOf(parts, question), filterTextOf(parts[0]), question.kind === "log"];
  const byAuthor = question.filters.some(([name]) => name === "author");
  const fieldName = question.filters.find(([name]) => name === "changed_field")?.[1];
  // A checker cannot resolve an author's name, so a change of the field may be that of another author.
  const field = fieldName && !byAuthor ? fieldNamed(fieldName) : undefined;
  const uncompared = new Set(
    rows.filter(({ steps }) => fieldName && isUncompared(steps.filter(filters.allows), field)),
  );
  const matching = rows.filter((row) => !uncompared.has(row));
  const uncomparedCount = count(uncompared.size, isLog ? "entry" : "record");
  const sumsOtherChanges = rows.some((row) => mayHaveOtherChanges(row, filters));
  const clauses = [
    matching.length > 0 ? (isLog ? "" : beforeCounts(matching, filters, byAuthor)) + countsOf(matching) : [],
    uncompared.size > 0 ? `${uncomparedCount} could not be compared` : [],
    rows.length === 0 ? filters.emptyResult(isLog ? "write or erasure" : "change") : [],
    isLog && !filters.namesKinds ? "expiries are not listed" : [],
  ];
  const sumRemarks = [
    sumsOtherChanges ? netEffect(byAuthor) : [],
    uncompared.size > 0 ? `including ${uncomparedCount} that could not be compared` : [],
  ].flat();
  return { rows, uncompared: [...uncompared], sumsOtherChanges, sumRemarks, result: clauses.flat().join("; ") };
}
