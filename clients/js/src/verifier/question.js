// Checks the lines that are specific to an evidence file with a query (a "question"), as
// docs/internals/evidence-questions.md specifies. A "part" is the file's data for one shard.

import { base64, bytesOf, equal, hex, numberAt, sha256, utf8 } from "./bytes.js";
import { checkGrowth, checkSignatures, parseCheckpoint, parseGrowth, signedKeys } from "./checkpoint.js";
import { lineWith, stringOf } from "./json.js";
import { checkParsed, receiptUnder } from "./receipt.js";
import { must } from "./refused.js";
import { binaryOf } from "./search.js";
import { checkPage, isPresent, parsePage, rootIn } from "./state.js";

/**
 * @typedef {import("./evidence.js").Revision} Revision
 * @typedef {import("./receipt.js").Proved} Proved
 * @typedef {import("./state.js").ProvedPage} ProvedPage
 * @typedef {ReturnType<typeof parseQuestion>} Question
 * @typedef {import("./evidence.js").Context & {question: Question, revisions: Revision[]}} Context a part's query and
 *     its verified entries
 * @typedef {{start: number, end: number}} Period the blocks from `start` (inclusive) to `end` (exclusive)
 * @typedef {Revision & {previous?: Revision}} Write an entry within the period, with the previous entry of its key
 */

/**
 * What the ledger's two roots or two totals of a table, from before and after a period, prove about the period's
 * writes.
 *
 * @typedef {object} Tally
 * @property {import("./coverage.js").Coverage["proves"]} proves
 * @property {number} atLeast a lower bound for the number of writes in the period
 * @property {number} blocks the block count that the second root or totals cover
 * @property {number} entries the table's entry count in those blocks
 */

/** @type {import("../types.js").ChangeKind[]} */
export const KINDS = ["added", "changed", "deleted", "expired", "erased"];

/** The filters whose values are record keys in base64. */
export const KEY_FILTERS = ["key", "prefix", "from_key", "to_key"];

const NUMBER = "(?:0|[1-9][0-9]{0,15})";
const TOTALS = new RegExp(
  `^\\{"version":1,"blocks":(${NUMBER}),"entries":(${NUMBER}),"keys":(${NUMBER}),"shard":(${NUMBER}),"shards":(${NUMBER})\\}$`,
);
const MOMENT = new RegExp(`^(${NUMBER}(?:\\.${NUMBER}){0,63})?(?:@(${NUMBER}))?$`);

/**
 * Parses a bound of the query: heights ("12.40"), a time in microseconds ("@1795276496125697"), both, or null.
 *
 * @type {(fields: Map<string, unknown>, name: string) => {text: string, heights?: number[], time?: number} | null}
 */
function parseMoment(fields, name) {
  if (fields.get(name) === null) {
    return null;
  }
  const [text = "", cut, time] = MOMENT.exec(stringOf(fields, name)) ?? [];
  must(text !== "" && text.split(/[.@]/).map(Number).every(Number.isSafeInteger), `${name} is not a moment`);
  return { text, heights: cut?.split(".").map(Number), time: time ? Number(time) : undefined };
}

/**
 * Parses the query of an evidence file.
 *
 * @param {Map<string, unknown>} fields the first line of a part
 */
export function parseQuestion(fields) {
  const [kind, filters] = [stringOf(fields, "kind"), fields.get("filters") ?? new Map()];
  const [from, to] = ["from", "to"].map((name) => parseMoment(fields, name));
  must(kind === "diff" || kind === "log" || (kind === "find" && !from), "the question is of no known kind");
  must(filters instanceof Map, "filters is not an object");
  /** @type {string[]} */
  const names = [...filters.keys()];
  must(
    names.every((name, i) => /^[a-z_]+$/.test(name) && (i === 0 || names[i - 1] < name)),
    "the names of the filters are wrong, or out of order",
  );
  for (const name of names.filter((one) => KEY_FILTERS.includes(one))) {
    base64(filters.get(name), name);
  }
  return {
    ...{ kind, from, to, sum: stringOf(fields, "sum"), groupBy: stringOf(fields, "group_by") },
    filters: names.map((name) => [name, stringOf(filters, name)]),
  };
}

/**
 * Returns the kinds of change in the query's filter, if the checker evaluates that filter itself, and otherwise
 * undefined. The checker does so for a diff or log from format version 4 on, if `kind` is the only filter.
 *
 * @param {{version: number, question: Question}} part
 */
export function kindsOf({ version, question: { kind, filters } }) {
  const isByKind = version >= 4 && kind !== "find" && filters.length === 1 && filters[0][0] === "kind";
  return isByKind ? filters[0][1].split(",") : undefined;
}

/** @param {Write} write */
const kindOf = ({ deleted, previous, header }) =>
  deleted ? "deleted" : previous && isPresent(previous, header.timestamp) ? "changed" : "added";

/**
 * Returns whether an entry's block lies within a period; false for null.
 *
 * @type {(period: Period, entry: Proved | null) => boolean}
 */
export const isWithin = ({ start, end }, entry) => !!entry && start <= entry.header.height && entry.header.height < end;

/**
 * Groups a part's entries by key, as a binary string, and rejects entries that the query result does not need. A `find`
 * has one put for each key. Otherwise a key's entry that was superseded before the period must have been erased within
 * it.
 *
 * @type {(context: Context, period: Period) => Map<string, Revision[]>}
 */
function checkEntries({ question, revisions }, period) {
  /** @type {Map<string, Revision[]>} */
  const records = new Map();
  for (const entry of revisions) {
    const own = records.get(binaryOf(entry.key)) ?? [];
    const [previous, { height }] = [own.at(-1), entry.header];
    must(
      question.kind === "find"
        ? !previous && !entry.deleted
        : !previous || height >= period.start || isWithin(period, previous.erasure),
      `entry ${(previous ?? entry).sequence} does not belong to the answer`,
    );
    own.push(entry);
    records.set(binaryOf(entry.key), own);
  }
  return records;
}

/**
 * Checks the `listed` line of a filtered log, and returns its sequences: the writes and erasures that match the
 * filters.
 *
 * @type {(context: Context, period: Period, line: string, writes: Write[]) => Set<number>}
 */
function checkListed(context, period, line, writes) {
  const listed = lineWith(line, "listed").get("listed");
  const entries = context.revisions
    .flatMap((entry) => [entry, entry.erasure])
    .filter((entry) => isWithin(period, entry));
  const known = new Set(entries.map((entry) => entry?.sequence));
  must(
    Array.isArray(listed) && listed.every((one, i) => known.has(one) && (i === 0 || listed[i - 1] < one)),
    "the file lists an entry that it does not have in the period, or lists it out of order",
  );
  const [sequences, kinds] = [new Set(listed), kindsOf(context)];
  must(
    !kinds || writes.every((write) => kinds.includes(kindOf(write)) === sequences.has(write.sequence)),
    "the listed writes are not those of the kinds that the question names",
  );
  return sequences;
}

/**
 * Checks the signed count of the table's writes in the period against the `shown` writes in the file. Returns the count
 * and the number of its signers, which is 0 if they miss the threshold. Compromised keys do not count.
 *
 * @type {(context: Context, period: Period, line: string, shown: number) => Promise<{writes: number, signed: number}>}
 */
async function checkCount({ table, head, question, signers, threshold }, { start, end }, line, shown) {
  const note = parseCheckpoint(stringOf(lineWith(line, "count"), "count"));
  const writes = Number(/ (\d+)\n$/.exec(note.text)?.[1]);
  const extension = `count ${hex(await sha256(new TextEncoder().encode(table)))} ${start} ${end} ${writes}`;
  must(
    Number.isSafeInteger(writes) && note.text === `${head.text.split("\n", 3).join("\n")}\n${extension}\n`,
    "the count is not about this table, period and checkpoint",
  );
  must(
    question.filters.length > 0 ? shown <= writes : shown === writes,
    `the signers count ${writes} writes in the period, but the file has ${shown}`,
  );
  const keys = (await signedKeys(note, signers)).filter(({ end }) => !end || (end.size >= note.size && !end.stolen));
  const signed = signers.filter((own) => own.some((key) => keys.includes(key))).length;
  if (signed < threshold) {
    return { writes, signed: 0 };
  }
  await checkSignatures(note, signers, threshold);
  return { writes, signed };
}

/**
 * Checks the two receipts of a `roots` or `totals` line, and returns their entries. The first may be null, which stands
 * for the empty table at the beginning of the ledger.
 *
 * @type {(context: import("./evidence.js").Context, line: string, name: string) => Promise<[Proved | null, Proved]>}
 */
async function twoEntries({ head, signers, threshold, blocks }, line, name) {
  const receipts = lineWith(line, name).get(name);
  must(Array.isArray(receipts) && receipts.length === 2, `${name} is not a list of two`);
  const entryOf = async (/** @type {unknown} */ object) => {
    const entry = await checkParsed(receiptUnder(head, object), signers, threshold);
    blocks.dated(entry.header);
    blocks.reliesOn(entry.header.height);
    return entry;
  };
  return [receipts[0] === null ? null : await entryOf(receipts[0]), await entryOf(receipts[1])];
}

/**
 * Checks the `roots` line. The two roots prove the part complete if the table gained exactly the part's writes between
 * them.
 *
 * @type {(context: Context, period: Period, line: string, writes: Write[]) => Promise<Tally>}
 */
async function checkRoots(context, { start, end }, line, writes) {
  const { table, shard, shards } = context;
  const [first, last] = (await twoEntries(context, line, "roots")).map((entry) => {
    const root = entry ? rootIn(entry, table) : { rootBlocks: 1, entries: 0, shard, shards };
    must(root.shard === shard && root.shards === shards, "a root comes from another shard");
    return { blocks: root.rootBlocks, entries: root.entries };
  });
  must(first.blocks <= Math.min(start, last.blocks), "the first root does not precede the period");
  const between = last.entries - first.entries;
  const fit = between === writes.length && writes.every(({ header }) => header.height < last.blocks);
  return {
    ...last,
    proves: fit ? "writes" : "nothing",
    atLeast: first.blocks === start && last.blocks <= end ? between : 0,
  };
}

/**
 * Parses a verified entry of `_totals`: the table's numbers of entries and distinct keys after `blocks` blocks.
 *
 * @type {(entry: Proved, context: import("./evidence.js").Context) => {blocks: number, entries: number, keys: number}}
 */
function totalsIn({ table: home, key, value }, { table, shard, shards }) {
  must(
    home === "_totals" && equal(key.subarray(0, -8), new TextEncoder().encode(`${table}\0`)) && value,
    `the receipt does not show totals of table ${table}`,
  );
  const [, blocks, entries, keys, ...place] = (TOTALS.exec(utf8(value, "the totals")) ?? []).map(Number);
  must(
    blocks === numberAt(key, key.length - 8, 8) && Number.isSafeInteger(entries) && keys <= entries,
    "the value in the receipt has no totals in a version that this verifier knows",
  );
  must(place[0] === shard && place[1] === shards, "the totals come from another shard");
  return { blocks, entries, keys };
}

/**
 * Checks the `totals` line, and returns the table's totals at the start and at the end of the period.
 *
 * @param {import("./evidence.js").Context} context
 * @param {Period} period
 * @param {string} line
 */
export async function totalsAround(context, { start, end }, line) {
  const [first, last] = (await twoEntries(context, line, "totals")).map((entry) =>
    entry ? totalsIn(entry, context) : { blocks: 1, entries: 0, keys: 0 },
  );
  must(first.blocks === start && last.blocks === end, "the totals are not those of the period's bounds");
  return [first, last];
}

/**
 * Determines from the `totals` line whether the part is complete. Each write either adds a new key or is a "correction"
 * of an existing key, so the totals give the number of each. A query that excludes additions is therefore complete once
 * the part has all corrections.
 *
 * @type {(context: Context, period: Period, line: string, writes: Write[]) => Promise<Tally>}
 */
async function checkTotals(context, period, line, writes) {
  const [first, last] = await totalsAround(context, period, line);
  const all = last.entries - first.entries;
  const corrections = all - (last.keys - first.keys);
  const shown = writes.filter(({ previous }) => previous).length;
  must(writes.length <= all && shown <= corrections, "the totals are false: the file has more writes than they allow");
  const hasAllAsked = shown === corrections && kindsOf(context)?.includes("added") === false;
  return { ...last, atLeast: all, proves: writes.length === all ? "writes" : hasAllAsked ? "corrections" : "nothing" };
}

/**
 * Checks one page of a state proof in an evidence file, and that the page's checkpoint is consistent with the part's.
 *
 * @param {import("./evidence.js").Context} context
 * @param {string[]} lines the page, and the consistency proof between the two checkpoints
 * @param {import("./state.js").Question} asked
 * @param {ProvedPage} [previous]
 */
export async function checkLinkedPage(context, [line, growth = ""], asked, previous) {
  const { version, head, shard, shards, signers, threshold, blocks } = context;
  const page = await checkPage(parsePage(line), asked, previous, signers, threshold);
  const [older, newer] = version >= 4 ? [page.checkpoint, head] : [head, page.checkpoint];
  await checkGrowth(older, newer, parseGrowth(growth));
  must(page.shard === shard && page.shards === shards, "a proof of state comes from another shard");
  blocks.reliesOn(page.rootHeight);
  return page;
}

/**
 * Checks the state proofs at the bounds of the period. For each record, the latest entry that the file has before a
 * bound must be the one that the state proof finds.
 *
 * @type {(context: Context, period: Period, records: Map<string, Revision[]>, lines: string[]) =>
 *     Promise<ProvedPage[]>}
 */
async function checkStates(context, { start, end }, records, lines) {
  const { table, question } = context;
  const bounds = [start > 1 ? start : [], question.filters.length > 0 || question.kind === "find" ? end : []].flat();
  const wanted = [...records.keys()].sort().flatMap((key) => bounds.map((at) => ({ key, at })));
  must(lines.length === 2 * wanted.length, `the answer needs ${wanted.length} proofs of state, with two lines each`);
  const pages = [];
  for (const [i, { key, at }] of wanted.entries()) {
    const page = await checkLinkedPage(context, lines.slice(2 * i, 2 * i + 2), {
      table,
      kind: "key",
      key: bytesOf(key),
      at,
    });
    const earlier = records.get(key)?.filter(({ header }) => header.height < at);
    must(
      page.next === null && page.revisions[0]?.sequence === earlier?.at(-1)?.sequence,
      `a record had another newest entry after block ${at - 1} than the file shows`,
    );
    pages.push(page);
  }
  return pages;
}

/**
 * Returns whether the roots or totals, together with the state proofs, prove the query result complete.
 * docs/internals/verdict.md lists the conditions under "What a part proves".
 *
 * @type {(context: Context, period: Period, tally: Tally, pages: ProvedPage[], listsAll: boolean) => boolean}
 */
function provesAnswer({ version, question }, { start, end }, { proves, blocks, entries }, pages, listsAll) {
  // Proving all writes says nothing about a query that selects only erasures and expiries.
  const asksForWrites = !!kindsOf({ version, question })?.some((kind) => kind !== "erased" && kind !== "expired");
  const knowsRows = question.filters.length === 0 || (version < 4 ? listsAll : asksForWrites);
  // An idle table gets no new root. Its old root matches the writes, but says nothing about later blocks.
  const reaches = blocks >= end || (!question.to && blocks > start);
  // Each state proof needs a recent enough root. Otherwise only the signers assert that the table is unchanged since
  // that root.
  const haveRoots = pages.every((page) => page.rootBlocks >= page.at || page.rootEntries >= entries);
  return proves !== "nothing" && knowsRows && reaches && haveRoots;
}

/**
 * Checks one shard's query result: its entries, signed count, roots or totals, and state proofs. Returns the period
 * with what those prove.
 *
 * @param {Context} context
 * @param {import("./bounds.js").Bounds} period
 * @param {Record<"listed" | "count" | "roots" | "totals" | "states", string[]>} lines
 */
export async function checkAnswer(context, period, lines) {
  const { kind, filters } = context.question;
  must(
    lines.listed.length === Number(kind === "log" && filters.length > 0) &&
      Math.max(lines.count.length, lines.roots.length + lines.totals.length) <= Number(kind !== "find"),
    "a line is missing, or does not belong to this question",
  );
  must(
    (kindsOf(context) ?? []).every((one) => KINDS.some((known) => known === one)),
    "the question names an unknown kind of change",
  );
  const records = checkEntries(context, period);
  const writes = [...records.values()]
    .flatMap((own) => own.map((entry, i) => ({ ...entry, previous: own[i - 1] })))
    .filter((entry) => isWithin(period, entry));
  const listed = lines.listed[0] ? checkListed(context, period, lines.listed[0], writes) : undefined;
  const count = lines.count[0] ? await checkCount(context, period, lines.count[0], writes.length) : undefined;
  const [line, checkTally] = lines.roots[0] ? [lines.roots[0], checkRoots] : [lines.totals[0], checkTotals];
  const tally = line ? await checkTally(context, period, line, writes) : undefined;
  if (tally) {
    const shown = `the ledger shows ${tally.atLeast} writes in the period`;
    must(!count || tally.atLeast <= count.writes, `${shown}, but the signers count ${count?.writes}`);
    must(filters.length > 0 || tally.atLeast <= writes.length, `${shown}, but the file has ${writes.length}`);
  }
  // Roots or totals require state proofs too. Otherwise a file could pass off an outdated value as a record's "before".
  const pages = tally || lines.states.length > 0 ? await checkStates(context, period, records, lines.states) : [];
  const selected = writes.filter(({ sequence }) => listed?.has(sequence) ?? true).length;
  // A single member can write a false root or false totals, so a threshold above 1 also requires the signed count.
  const isVouched = context.threshold === 1 || !!count?.signed;
  const coverage =
    tally && isVouched && provesAnswer(context, period, tally, pages, selected === writes.length)
      ? context.blocks.coverage(tally.proves, Math.min(tally.blocks, period.end))
      : context.blocks.coverage("nothing", period.end);
  return { ...period, listed, count, selected, coverage, shown: pages.flatMap((page) => page.shown) };
}
