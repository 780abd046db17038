// The rows of the answer in an evidence file. They are derived from its checked entries.

import { Timeline } from "../timeline.js";
import { hex } from "./bytes.js";
import { isWithin, kindsOf } from "./question.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./evidence.js").Revision} Revision
 * @typedef {import("./question.js").Question} Question
 * @typedef {{part: Part, revisions: Revision[]}} Story
 * @typedef {{kind: string, timestamp: number, author: string, entry: Revision, replaced?: Revision}} Step
 * @typedef {{part: Part, key: Uint8Array, kind: string, steps: Step[], before?: Revision, after?: Revision}} Row
 */

/** @param {Revision} revision */
export const isWithheld = ({ deleted, value, erasure }) => !deleted && !value && !erasure;

/**
 * The revisions of each record, in the order of the keys.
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

/** @param {Step} step An expiry has no entry of its own. */
export const causeOf = ({ kind, entry }) => (kind === "erased" ? entry.erasure : kind === "expired" ? null : entry);

/** @type {(story: Story, startTime: number, endTime: number) => Row} The times decide what has expired. */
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

/** @type {(parts: Part[], question: Question) => Row[]} One for each record, as in a diff. */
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

/** @type {(stories: Story[]) => Row[]} One for each write and erasure, the newest first, as in the activity. */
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

/** @type {(parts: Part[], question: Question) => Row[]} The rows of a diff or a log. */
export const rowsOf = (parts, question) =>
  question.kind === "log" ? entriesOf(storiesOf(parts)) : changesOf(parts, question);
