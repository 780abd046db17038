// Builds the headline of an evidence file's verdict: the table, the period that the evidence covers, and the result.

import { count } from "./nouns.js";
import { storiesOf } from "./rows.js";
import { summarise } from "./summary.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./question.js").Question["to"] | undefined} Moment
 * @typedef {import("./filter-text.js").FilterText} FilterText
 * @typedef {ReturnType<typeof datesOf>} Dates
 */

/**
 * Formats a time in UTC, truncated to the minute.
 *
 * @param {number} micros since the Unix epoch
 */
export const date = (micros) => new Date(Math.floor(micros / 1000)).toISOString().slice(0, 16).replace("T", " ");

/**
 * Returns a bound's time if the bound is given only as a time, without heights.
 *
 * @param {Moment} moment
 */
const timeAlone = (moment) => (moment?.heights ? undefined : moment?.time);

/**
 * Returns whether `time` is unknown (0) or precedes `start`. Evidence that ends at such a time covers none of the
 * period.
 *
 * @type {(start: number | null, time: number) => boolean}
 */
const isBefore = (start, time) => time === 0 || time < (start ?? 0);

/**
 * Computes the dates of an evidence file, in microseconds since the Unix epoch, as docs/internals/verdict.md specifies.
 * - `from` is the start of the period, or null for the beginning of the ledger.
 * - `reach` is the time that every ledger is shown to have reached, at most the end of the query's period.
 * - `until` is the earlier of `reach` and the source's watermark.
 * - `endsEarly` says that `reach` precedes the period's start or a time in the query, as in an old copy of the
 *   database.
 * - `breaks` lists the recording gaps.
 *
 * @param {Part[]} parts
 */
export function datesOf(parts) {
  const [{ question, recording, made }] = parts;
  const latest = (/** @type {"startTime" | "endTime"} */ ofBlock) =>
    Math.max(...parts.map(({ answer }) => answer?.[ofBlock] ?? 0));
  const loaded = question?.kind === "find" ? null : recording?.loaded || null;
  // `from` may have both heights and a time. Writes are listed from the heights on, and recording gaps from the time
  // on, so use the later of the two.
  const from = question?.from
    ? (timeAlone(question.from) ?? Math.max(question.from.time ?? 0, latest("startTime")))
    : loaded;
  const end = question?.to ? (question.to.time ?? latest("endTime")) : made;
  const reach = Math.min(end, ...parts.map(({ coverage }) => coverage.reach));
  const [reached, listed] = [recording?.reached || Infinity, recording?.breaks ?? []];
  return {
    from,
    until: Math.min(reach, reached),
    reach,
    endsEarly: reach < (timeAlone(question?.to ?? question?.from) ?? 0) || (!!recording && isBefore(from, reach)),
    // A file does not list a short lag as a recording gap, but the lag counts as one if it covers the whole period.
    breaks: listed.length === 0 && isBefore(from, reached) ? [{ kind: "lag", from: reached, until: end }] : listed,
  };
}

/**
 * Summarises the file's result for the headline, such as "2 added, 1 deleted" or "3 records".
 *
 * @type {(parts: Part[]) => string}
 */
function resultOf(parts) {
  const [{ question }] = parts;
  if (!question || question.kind === "find") {
    const records = count(storiesOf(parts).length, "record");
    return question ? records : `${count(parts.flatMap((part) => part.revisions).length, "entry")} of ${records}`;
  }
  return summarise(parts, question).result;
}

/** @type {(part: Part, dates: Dates) => string} */
function periodOf({ question }, { from, until }) {
  return from === null
    ? `${question?.kind === "find" ? "at" : "until"} ${date(until)}`
    : `${question?.from ? "from" : "from its initial load at"} ${date(from)} until ${date(until)}`;
}

/**
 * Returns the verdict's headline without its leading mark, such as the check mark or "Signed:".
 *
 * @type {(parts: Part[], dates: Dates, filters: FilterText) => string}
 */
export function subjectOf(parts, dates, filters) {
  const [{ table }] = parts;
  const period = isBefore(dates.from, dates.until) ? "" : `, ${periodOf(parts[0], dates)} UTC`;
  return `${table}${period}: ${resultOf(parts)}${filters.inHeadline}`;
}
