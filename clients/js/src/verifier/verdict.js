// Computes the verdict on a valid evidence file, as docs/internals/verdict.md specifies. Each of its four claims is
// "proved", "signed" (asserted under the server's signature) or, without supporting evidence, "open". Every user
// interface prints the result of verdictOf, and adds no assessment of its own.

import { filterTextOf } from "./filter-text.js";
import { date, datesOf, subjectOf } from "./headline.js";
import { count } from "./nouns.js";
import { CAUSES, SOURCES } from "./recording.js";
import { isWithheld } from "./rows.js";

/**
 * @typedef {import("./evidence.js").Part} Part
 * @typedef {import("./headline.js").Dates} Dates
 * @typedef {keyof typeof REASONS} Reason
 * @typedef {[Reason, ...(string | number)[]] | false} Finding a reason with the arguments for its text; false if the
 *     reason does not apply
 * @typedef {{word: "proved" | "signed" | "open", reasons: Reason[], text: string}} Claim
 * @typedef {Record<"unlinked" | "retired" | "stolen", Finding>} KeyFindings
 */

/**
 * @typedef {object} EvidenceVerdict
 * @property {keyof typeof MARKS} mark summarises the claims Genuine, Complete and Recorded. "tick" is the check mark
 * @property {string} headline
 * @property {number | null} from the start of the period for which the claims hold (exclusive), in microseconds since
 *     the Unix epoch; null for the beginning of the ledger
 * @property {number} until the end of that period; 0 if the file shows no time
 * @property {Record<(typeof CLAIMS)[number][0], Claim>} claims
 */

/** The id and display name of each claim, in display order. */
export const CLAIMS = /** @type {const} */ ([
  ["genuine", "Genuine"],
  ["complete", "Complete"],
  ["recorded", "Recorded"],
  ["not_rewritten", "Not rewritten"],
]);

/** The disclaimer of what no evidence file proves. A user interface shows it once, at the end. */
export const LIMITS =
  "The names of authors, the work of filters and the date of the file are the server's word." +
  " The file says nothing about later writes, and its shards may show different moments.";

const MARKS = { tick: "✓", signed: "Signed:", old: "Valid, but its format does not tell of breaks:", open: "Open:" };

/**
 * For each reason: the strongest status that a claim with that reason can have, and the template of the reason's text.
 */
const REASONS = {
  receipts: ["proved", "%s"],
  writes: ["proved", "every %swrite up to block %s"],
  corrections: ["proved", "every %swrite to an existing record up to block %s"],
  erasures: ["proved", "erasures %sare signed"],
  checkpoint: ["proved", "your checkpoint or witness covers block %s%s"],
  counted: ["signed", "the file has %s of the period's %s, as counted by %s"],
  sealed: ["signed", "the server has chosen the records"],
  unbroken: ["signed", "%swithout a break until %s"],
  filtered: ["signed", "for a proof, ask for all changes of a period, without a filter"],
  "no-totals": ["signed", "for a proof, ask an admin for a new file of a proved table"],
  retired: ["signed", "key %s has been retired since"],
  withheld: ["open", "%s withheld without an erasure: ask for a file from somebody who may read the table"],
  unlinked: [
    "open",
    "a retired key has signed: ask the owner for the consistency proof from this file to the key list",
  ],
  stolen: ["open", "key %s is stolen, so its word counts for nothing: ask for a new file"],
  early: [
    "open",
    "the file's ledger ends at %s, before the period does: ask an admin for a new file from the live database",
  ],
  break: ["open", "%schanges may be missing %s: ask the owner for other records of that time"],
  "old-format": [
    "open",
    "this format does not tell of breaks: ask for a new file, or run 'verify --evidence' on a copy of the database",
  ],
  "late-root": ["open", "no checkpoint can vouch for this file's proofs: ask for a new file"],
  "no-checkpoint": [
    "open",
    "give a checkpoint of block %s or later, from an anchor or the live database: the file may come from an altered copy",
  ],
};

/**
 * Builds a claim from its supporting reasons (`grounds`) and its qualifying ones (`limits`). The claim gets the weakest
 * status among them, and is open if it has no ground. All limits are shown. A ground that is stronger than the claim is
 * omitted, because it would read like an assurance.
 *
 * @type {(grounds: Finding[], limits: Finding[]) => Claim}
 */
function claimOf(grounds, limits) {
  const [established, limited] = [grounds, limits].map((findings) => findings.filter((one) => one !== false));
  const words = [...established, ...limited].map(([reason]) => REASONS[reason][0]);
  const word =
    established.length === 0 || words.includes("open") ? "open" : words.includes("signed") ? "signed" : "proved";
  const shown = [...established.filter(([reason]) => REASONS[reason][0] === word), ...limited];
  const texts = shown.map(([reason, ...details]) => REASONS[reason][1].replace(/%s/g, () => String(details.shift())));
  return { word, reasons: shown.map(([reason]) => reason), text: texts.join("; ") };
}

/**
 * Returns the findings about retired and compromised keys that signed the file.
 *
 * @type {(parts: Part[], unlinked: boolean) => KeyFindings}
 */
function keyFindings(parts, unlinked) {
  const ended = parts.map((part) => part.sealer).filter((key) => key.end);
  const [retired, stolen] = [ended, ended.filter((key) => key.end?.stolen)].map((keys) =>
    keys.map(({ id }) => id).join(", "),
  );
  return {
    unlinked: unlinked && ["unlinked"],
    retired: retired !== "" && stolen === "" && ["retired", retired],
    stolen: stolen !== "" && ["stolen", stolen],
  };
}

/**
 * Computes the claim Genuine: every entry has a valid receipt, and no value is withheld.
 *
 * @type {(parts: Part[], keys: KeyFindings) => Claim}
 */
function genuine(parts, { unlinked }) {
  const revisions = parts.flatMap((part) => part.revisions);
  const withheld = revisions.filter(isWithheld).length;
  return claimOf(
    [["receipts", count(revisions.length, "entry")]],
    [withheld > 0 && ["withheld", count(withheld, "value")], unlinked],
  );
}

/**
 * Returns the height of the last block that the claim Complete covers in each ledger, such as "12.40".
 *
 * @type {(parts: Part[]) => string}
 */
const lastBlocks = (parts) => parts.map(({ coverage }) => coverage.end - 1).join(".");

/**
 * Computes the claim Complete: the file omits nothing that its query selects.
 *
 * @type {(parts: Part[], keys: KeyFindings, dates: Dates, namesKinds: boolean) => Claim}
 */
function complete(parts, { unlinked, retired, stolen }, { endsEarly, reach }, namesKinds) {
  /** @type {Finding} */
  const early = endsEarly && ["early", date(reach)];
  const [{ question }] = parts;
  if (parts.every((part) => part.complete)) {
    const proved = parts.every(({ coverage }) => coverage.proves === "writes") ? "writes" : "corrections";
    return claimOf(
      [
        [proved, namesKinds ? "such " : "", lastBlocks(parts)],
        !stolen && ["erasures", question?.kind === "log" ? "" : "and expiries "],
      ],
      [early, unlinked],
    );
  }
  const signers = Math.min(...parts.map(({ answer }) => answer?.count?.signed ?? 0));
  const shown = parts.reduce((sum, { answer }) => sum + (answer?.selected ?? 0), 0);
  const counted = parts.reduce((sum, { answer }) => sum + (answer?.count?.writes ?? 0), 0);
  const isFiltered = question && (question.kind === "find" || question.filters.length > 0);
  return claimOf(
    [signers > 0 ? ["counted", shown, count(counted, "write"), count(signers, "signer")] : ["sealed"]],
    [[isFiltered ? "filtered" : "no-totals"], retired, early, unlinked, stolen],
  );
}

/**
 * Computes the claim Recorded: the period has no recording gap.
 *
 * @type {(parts: Part[], keys: KeyFindings, dates: Dates) => Claim}
 */
function recorded([{ recording }], { retired, stolen }, dates) {
  if (!recording) {
    return claimOf([], [["old-format"], stolen]);
  }
  const spans = dates.breaks.map(({ kind, from, until }) => {
    // A relay records withheld edits under the kind "gap" too, because released checkers reject unknown kinds.
    const withheld = recording.source === "outbox" && kind === "gap" ? ", or edits were withheld after an erasure" : "";
    return `${from ? `from ${date(from)} ` : ""}until ${until ? date(until) : "now"} (${CAUSES[kind]}${withheld})`;
  });
  // Name an outbox source even if there is a recording gap, because the recorded changes are still only those that the
  // application reported.
  const origin = recording.source === "outbox" ? SOURCES.outbox : "";
  return spans.length === 0
    ? claimOf([["unbroken", SOURCES[recording.source], date(dates.until)]], [retired, stolen])
    : claimOf([], [retired, ["break", origin, spans.join(", and ")], stolen]);
}

/**
 * Returns a remark on how many blocks the reader's checkpoints extend beyond the query result, or "" for none. The
 * remark exposes an unaltered old copy, which is consistent with every later checkpoint. The distance is not measured
 * from the file's own checkpoint, which may be recent even if the result ends long before it.
 *
 * @type {(parts: Part[], covered: number[]) => string}
 */
function distance(parts, covered) {
  const blocks = parts.reduce((sum, { coverage }, i) => sum + covered[i] - coverage.end, 0);
  return blocks === 0
    ? ""
    : `, and lies ${count(blocks, "block")} beyond the file, which says nothing about writes after block ${lastBlocks(parts)}`;
}

/**
 * Computes the claim Not rewritten: the reader's own checkpoints cover every block that the file depends on.
 *
 * @type {(parts: Part[], covered: number[]) => Claim}
 */
function notRewritten(parts, covered) {
  const needed = parts.map(({ coverage }) => coverage.needed);
  // The reader's checkpoint is compared only with the part's checkpoint, so it cannot confirm a root in a later block.
  if (needed.some((height, i) => height >= parts[i].head.size)) {
    return claimOf([], [["late-root"]]);
  }
  return needed.every((height, i) => height < covered[i])
    ? claimOf([["checkpoint", needed.join("."), distance(parts, covered)]], [])
    : claimOf([], [["no-checkpoint", needed.join(".")]]);
}

/**
 * Summarises the claims as the headline's mark. Not rewritten is excluded, because it depends on the reader's
 * checkpoints and not on the file.
 *
 * @param {EvidenceVerdict["claims"]} claims
 */
function markOf({ genuine, complete, recorded }) {
  if (genuine.word === "proved" && complete.word === "proved" && recorded.word === "signed") {
    return "tick";
  }
  const open = [genuine, complete, recorded].filter(({ word }) => word === "open");
  return open.length === 0 ? "signed" : open.every(({ reasons }) => reasons.join() === "old-format") ? "old" : "open";
}

/**
 * Computes the verdict on a checked evidence file: its claims, headline and period.
 *
 * @param {Part[]} parts the checked data of each shard, already found to belong to one file
 * @param {boolean} unlinked whether a checkpoint depends on a retired key, and lacks a consistency proof to that key's
 *     last valid tree
 * @param {number[]} covered for each part, the block count of the reader's largest checkpoint of that ledger, already
 *     checked for consistency; 0 for none
 * @returns {EvidenceVerdict}
 */
export function verdictOf(parts, unlinked, covered) {
  const [keys, dates, filters] = [keyFindings(parts, unlinked), datesOf(parts), filterTextOf(parts[0])];
  const completeness = complete(parts, keys, dates, filters.namesKinds);
  const claims = {
    genuine: genuine(parts, keys),
    complete: { ...completeness, text: filters.inClaim + completeness.text },
    recorded: recorded(parts, keys, dates),
    not_rewritten: notRewritten(parts, covered),
  };
  const mark = markOf(claims);
  return {
    mark,
    headline: `${MARKS[mark]} ${subjectOf(parts, dates, filters)}`,
    from: dates.from,
    until: dates.until,
    claims,
  };
}

/**
 * Converts a verdict to the field `selection`, which programs written for release 0.4.0 read. They see no other claim,
 * so a recording gap must show in this field.
 *
 * @param {EvidenceVerdict} verdict
 * @returns {{word: "unproved" | "filtered" | "counted" | "proved", sentence: string}}
 */
export function selectionOf({ claims: { complete, recorded } }) {
  const { word, reasons, text } = recorded.reasons.includes("break") ? recorded : complete;
  const counted = reasons.includes("filtered") ? "filtered" : "counted";
  return { word: word === "proved" ? word : reasons.includes("counted") ? counted : "unproved", sentence: text };
}
