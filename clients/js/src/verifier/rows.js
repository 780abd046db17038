// Derives the rows of an evidence file's query result from the file's verified entries.

import { Timeline } from "../timeline.js";
import { hex } from "./bytes.js";
import { isWithin, kindsOf } from "./question.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./evidence.js").Revision} Revision
 * @typedef {import("./question.js").Question} Question
 * @typedef {{part: Part, revisions: Revision[]}} Story all revisions of one record in the file, oldest first
 * @typedef {{kind: string, timestamp: number, author: string, entry: Revision, replaced?: Revision}} Step one event of
 *     a record: a write, an expiry or an erasure
 * @typedef {{part: Part, key: Uint8Array, kind: string, steps: Step[], before?: Revision, after?: Revision}} Row one
 *     row of a diff or log, with the record's revisions before and after
 */

/**
 * Returns whether a revision is a put that has neither its value nor a proved erasure.
 *
 * @param {Revision} revision
 */
export const isWithheld = ({ deleted, value, erasure }) => !deleted && !value && !erasure;

/**
 * Groups the file's revisions by record, in key order.
 *
 * @param {Part[]} parts
 */
export function storiesOf(parts) {
  /** @type {Map<string, Story>} */
  const stories = new Map();
  for (const part of parts) {
    for (const revision of part.revisions) {
      const key = hex(revision.key);
      const story = stories.get(key) ?? { part, revisions: [] };
      story.revisions.push(revision);
      stories.set(key, story);
    }
  }
  return [...stories].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, story]) => story);
}

export const isPut = (/** @type {Step} */ { kind }) => kind === "added" || kind === "changed";

/**
 * Returns the ledger entry that caused an event: the write or the erasure. Returns null for an expiry, which has no
 * entry.
 *
 * @param {Step} step
 */
export const causeOf = ({ kind, entry }) => (kind === "erased" ? entry.erasure : kind === "expired" ? null : entry);

/**
 * Derives one record's net change and events in the period. The two times, in microseconds since the Unix epoch,
 * determine only what has expired.
 *
 * @type {(story: Story, startTime: number, endTime: number) => Row}
 */
function changeOf({ part, revisions }, startTime, endTime) {
  const period = /** @type {NonNullable<Part["answer"]>} */ (part.answer);
  /** @type {Timeline<Revision>} */
  const record = new Timeline();
  for (const revision of revisions) {
    const entry = { ...revision, timestamp: revision.header.timestamp };
    if (isWithin(period, entry)) {
      record.write(entry);
    } else {
      record.begin(entry, !entry.deleted && (entry.expiresAt || Infinity) > startTime);
    }
    if (entry.erasure && isWithin(period, entry.erasure)) {
      record.note("erased", entry, { author: entry.erasure.author, timestamp: entry.erasure.header.timestamp });
    }
  }
  record.expire(endTime);
  const { key, kind, before, after } = record.change(revisions[0].key);
  const steps = record.events.map((event) => ({ ...event, replaced: record.replacedBy(event) }));
  return { part, key, kind, before, after, steps: steps.sort((one, other) => one.timestamp - other.timestamp) };
}

/**
 * Returns the rows of a diff: one for each record that has a matching event in the period.
 *
 * @type {(parts: Part[], question: Question) => Row[]}
 */
function changesOf(parts, question) {
  const [{ from, to }, { made, version }] = [question, parts[0]];
  const kinds = kindsOf({ version, question });
  const latest = (/** @type {"startTime" | "endTime"} */ name) =>
    Math.max(...parts.map(({ answer }) => answer?.[name] ?? 0));
  const [startTime, endTime] = [from?.time ?? latest("startTime"), to ? (to.time ?? latest("endTime")) : made];
  return storiesOf(parts)
    .map((story) => changeOf(story, startTime, endTime))
    .filter(({ steps }) => steps.some(({ kind }) => kinds?.includes(kind) ?? true));
}

/**
 * Returns the rows of a log: one for each write and erasure that the query selects, newest first.
 *
 * @type {(stories: Story[]) => Row[]}
 */
function entriesOf(stories) {
  const rows = stories.flatMap((story) => {
    const { part, key, steps } = changeOf(story, 0, 0);
    return steps.flatMap((step) => {
      const { sequence } = causeOf(step) ?? {};
      const [before, after] = [
        step.kind === "erased" ? step.entry : step.replaced,
        isPut(step) ? step.entry : undefined,
      ];
      const isListed = sequence !== undefined && (part.answer?.listed?.has(sequence) ?? true);
      return isListed ? { part, key, kind: step.kind, steps: [step], before, after, sequence } : [];
    });
  });
  return rows.sort((one, other) => other.steps[0].timestamp - one.steps[0].timestamp || other.sequence - one.sequence);
}

/**
 * Returns the result rows of a `diff` or `log` query.
 *
 * @type {(parts: Part[], question: Question) => Row[]}
 */
export const rowsOf = (parts, question) =>
  question.kind === "log" ? entriesOf(storiesOf(parts)) : changesOf(parts, question);
