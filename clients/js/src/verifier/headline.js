// What an evidence file is about, and between which dates its evidence speaks.

import { KINDS } from "./question.js";
import { rowsOf, storiesOf } from "./rows.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./question.js").Question["to"] | undefined} Moment
 * @typedef {import("./filter-text.js").FilterText} FilterText
 * @typedef {ReturnType<typeof datesOf>} Dates
 */

/** @param {number} micros since the Unix epoch */
export const date = (micros) => new Date(Math.floor(micros / 1000)).toISOString().slice(0, 16).replace("T", " ");

/** @type {(noun: string) => string} */
export const plural = (noun) => `${noun.replace(/y$/, "ie")}s`;

/** @type {(number: number, noun: string) => string} It has no separators, so that all checkers print the same. */
export const count = (number, noun) => `${number} ${number === 1 ? noun : plural(noun)}`;

/** @param {Moment} moment */
const timeAlone = (moment) => (moment?.heights ? undefined : moment?.time);

/** @type {(start: number | null, time: number) => boolean} Evidence that ends then says nothing. The time 0 is none. */
const isBefore = (start, time) => time === 0 || time < (start ?? 0);

/**
 * `reach` is the time that every ledger is shown to have reached, up to the question's end. An old copy `endsEarly`: before the
 * period's start, or before a time of the question.
 *
 * @param {Part[]} parts
 */
export function datesOf(parts) {
  const [{ question, recording, made }] = parts;
  const latest = (/** @type {"startTime" | "endTime"} */ ofBlock) =>
    Math.max(...parts.map(({ answer }) => answer?.[ofBlock] ?? 0));
  const loaded = question?.kind === "find" ? null : recording?.loaded || null;
  // A moment may have blocks and a time. Writes are listed from the blocks on, and breaks from the time on.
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
    // A short lag is not listed, but it is a break too if it covers the whole period.
    breaks: listed.length === 0 && isBefore(from, reached) ? [{ kind: "lag", from: reached, until: end }] : listed,
  };
}

/** @type {(parts: Part[], filters: FilterText) => string} */
function resultOf(parts, { emptyResult, beforeCounts }) {
  const [{ question }] = parts;
  if (!question || question.kind === "find") {
    const records = count(storiesOf(parts).length, "record");
    return question ? records : `${count(parts.flatMap((part) => part.revisions).length, "entry")} of ${records}`;
  }
  const rows = rowsOf(parts, question);
  const numbers = KINDS.map((kind) => rows.filter((row) => row.kind === kind).length);
  const counts = KINDS.flatMap((kind, i) => (numbers[i] > 0 ? `${numbers[i]} ${kind}` : [])).join(", ");
  return (question.kind === "diff" ? beforeCounts(rows) : "") + counts || emptyResult;
}

/** @type {(part: Part, dates: Dates) => string} */
function periodOf({ question }, { from, until }) {
  return from === null
    ? `${question?.kind === "find" ? "at" : "until"} ${date(until)}`
    : `${question?.from ? "from" : "from its initial load at"} ${date(from)} until ${date(until)}`;
}

/** @type {(parts: Part[], dates: Dates, filters: FilterText) => string} The headline without its mark. */
export function subjectOf(parts, dates, filters) {
  const [{ table }] = parts;
  const period = isBefore(dates.from, dates.until) ? "" : `, ${periodOf(parts[0], dates)} UTC`;
  return `${table}${period}: ${resultOf(parts, filters)}${filters.inHeadline}`;
}
