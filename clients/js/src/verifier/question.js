// Checks what version 3 adds to an evidence file: a question, its period, and how well its choice of records is proved.
// docs/evidence-questions.md specifies it.

import { base64, bytesOf, hex, sha256 } from "./bytes.js";
import { checkGrowth, checkSignatures, ledgerOf, parseCheckpoint, parseGrowth, signedKeys } from "./checkpoint.js";
import { hashesOf, mustHave, numberOf, StrictJson, stringOf } from "./json.js";
import { parseLayout } from "./layout.js";
import { checkParsed, parseHeader, receiptUnder } from "./receipt.js";
import { must } from "./refused.js";
import { binaryOf } from "./search.js";
import { checkPage, parsePage, rootIn } from "./state.js";
import { leadsTo, leafHash } from "./tree.js";

/**
 * @typedef {import("./checkpoint.js").Key} Key
 * @typedef {import("./evidence.js").Revision} Revision
 * @typedef {ReturnType<typeof parseQuestion>} Question
 * @typedef {Awaited<ReturnType<typeof checkAnswer>>} Answer
 * @typedef {{table: string, shard: number, shards: number, head: import("./checkpoint.js").Checkpoint, question: Question,
 *   revisions: Revision[], signers: Key[][], threshold: number}} Context a part whose receipts are checked
 * @typedef {{start: number, end: number}} Period the blocks from `start` to before `end`
 */

/** The filters whose texts are keys in base64. */
export const KEY_FILTERS = ["key", "prefix", "from_key", "to_key"];

const NUMBER = "(?:0|[1-9][0-9]{0,15})";
const MOMENT = new RegExp(`^(${NUMBER}(?:\\.${NUMBER}){0,63})?(?:@(${NUMBER}))?$`);

/** @type {(fields: Map<string, unknown>, name: string) => {text: string, heights?: number[], time?: number} | null} */
function parseMoment(fields, name) {
  if (fields.get(name) === null) {
    return null;
  }
  const [text = "", cut, time] = MOMENT.exec(stringOf(fields, name)) ?? [];
  must(text !== "" && text.split(/[.@]/).map(Number).every(Number.isSafeInteger), `${name} is not a moment`);
  return { text, heights: cut?.split(".").map(Number), time: time ? Number(time) : undefined };
}

/** @param {Map<string, unknown>} fields of the first line */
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

/** @type {(line: string, ...names: string[]) => Map<string, unknown>} */
function lineWith(line, ...names) {
  const fields = new StrictJson(line).whole();
  mustHave(fields, names);
  return fields;
}

/** @type {(period: Period, entry: import("./receipt.js").Proved | null) => boolean} */
export const isWithin = ({ start, end }, entry) => !!entry && start <= entry.header.height && entry.header.height < end;

/**
 * Checks that the period is the one of the question. Block times never go back, so two neighbouring blocks enclose a time.
 *
 * @param {Context} context
 * @param {Map<string, unknown>} fields
 */
async function checkPeriod({ head, question, shard, shards }, fields) {
  const [start, end, headers] = [numberOf(fields, "start"), numberOf(fields, "end"), fields.get("headers")];
  must(start >= 1 && start <= end && end <= head.size, "the period is not within the checkpoint");
  const heights = [...new Set([start - 1, start, end - 1, end])].filter((height) => height < head.size);
  must(Array.isArray(headers) && headers.length === heights.length, "the period has too many or too few headers");
  /** @type {Record<number, number>} */
  const times = {};
  for (const [i, height] of heights.entries()) {
    /** @type {unknown} */
    const item = headers[i];
    mustHave(item, ["header", "block_path"]);
    const bytes = base64(item.get("header"), "header");
    const header = parseHeader(bytes);
    must(
      header.height === height &&
        header.ledgerId === ledgerOf(head.origin) &&
        (await leadsTo(head.root, await leafHash(bytes), height, head.size, hashesOf(item, "block_path"))),
      `the header of block ${height} is not in the checkpoint`,
    );
    times[height] = header.timestamp;
  }
  /** @type {(moment: NonNullable<Question["to"]>, bound: number) => boolean} */
  const fixes = ({ heights: cut, time = 0 }, bound) =>
    cut
      ? cut.length === shards && cut[shard] + 1 === bound
      : (bound === 1 || times[bound - 1] <= time) && (bound === head.size || times[bound] > time);
  must(question.from ? fixes(question.from, start) : start === 1, "the period does not begin where the question says");
  must(question.to ? fixes(question.to, end) : end === head.size, "the period does not end where the question says");
  return { start, end, startTime: times[start - 1], endTime: times[end - 1] };
}

/** @type {(context: Context, object: unknown) => Promise<string>} Returns the layout's value in hex. */
async function checkLayout({ head, shard, shards, signers, threshold }, object) {
  if (shards === 1) {
    must(object === null, "a single ledger has no layout");
    return "";
  }
  const receipt = receiptUnder(head, object);
  const { value } = await checkParsed(receipt, signers, threshold);
  const keys = await parseLayout(receipt);
  must(
    value && keys.length === shards && ledgerOf(keys[shard].name) === ledgerOf(head.origin),
    `the layout does not have this ledger as shard ${shard} of ${shards}`,
  );
  return hex(value);
}

/** @type {(context: Context, period: Period) => Map<string, Revision[]>} Returns them by their keys, as binary strings. */
function checkEntries({ question, revisions }, period) {
  /** @type {Map<string, Revision[]>} */
  const records = new Map();
  for (const entry of revisions) {
    const own = records.get(binaryOf(entry.key)) ?? [];
    const [previous, { height }] = [own.at(-1), entry.header];
    must(height < period.end, `entry ${entry.sequence} lies behind the period`);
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

/** @type {(context: Context, period: Period, line: string) => Set<number>} */
function checkListed({ revisions }, period, line) {
  const listed = lineWith(line, "listed").get("listed");
  const entries = revisions.flatMap((entry) => [entry, entry.erasure]).filter((entry) => isWithin(period, entry));
  const known = new Set(entries.map((entry) => entry?.sequence));
  must(
    Array.isArray(listed) && listed.every((one, i) => known.has(one) && (i === 0 || listed[i - 1] < one)),
    "the file lists an entry that it does not have in the period, or lists it out of order",
  );
  return new Set(listed);
}

/**
 * Returns the number of writes, and how many signers have counted them: 0 if they are too few.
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
  const keys = (await signedKeys(note, signers)).filter((key) => !key.end || key.end.size >= note.size);
  const enough = signers.filter((own) => own.some((key) => keys.includes(key))).length >= threshold;
  return { writes, signed: enough ? await checkSignatures(note, signers, threshold) : 0 };
}

/**
 * Returns the number of blocks in which the roots prove that the period has no other write: 0 if they do not fit.
 *
 * @type {(context: Context, period: Period, line: string, writes: Revision[], counted?: number) => Promise<number>}
 */
async function checkRoots({ table, head, shard, shards, signers, threshold }, { start, end }, line, writes, counted) {
  const roots = lineWith(line, "roots").get("roots");
  must(Array.isArray(roots) && roots.length === 2, "roots is not a list of two");
  const rootOf = async (/** @type {unknown} */ object) => {
    const root = rootIn(await checkParsed(receiptUnder(head, object), signers, threshold), table);
    must(root.shard === shard && root.shards === shards, "a root comes from another shard");
    return root;
  };
  const first = roots[0] === null ? { rootBlocks: 1, entries: 0 } : await rootOf(roots[0]);
  const last = await rootOf(roots[1]);
  const between = last.entries - first.entries;
  must(first.rootBlocks <= Math.min(start, last.rootBlocks), "the first root does not precede the period");
  must(
    first.rootBlocks < start || last.rootBlocks > end || between <= (counted ?? between),
    `the roots show ${between} writes in the period, but the signers count ${counted}`,
  );
  const fit = between === writes.length && writes.every(({ header }) => header.height < last.rootBlocks);
  return fit ? Math.min(last.rootBlocks, end) : 0;
}

/**
 * Checks that each record's entries are its newest ones at some bounds. Returns the positions and separators in the proofs.
 *
 * @type {(context: Context, records: Map<string, Revision[]>, bounds: number[], lines: string[]) => Promise<string[]>}
 */
async function checkStates({ table, head, shard, shards, signers, threshold }, records, bounds, lines) {
  const wanted = [...records.keys()].sort().flatMap((key) => bounds.map((at) => ({ key, at })));
  must(lines.length === 2 * wanted.length, `the answer needs ${wanted.length} proofs of state, with two lines each`);
  const shown = [];
  for (const [i, { key, at }] of wanted.entries()) {
    /** @type {import("./state.js").Question} */
    const asked = { table, kind: "key", key: bytesOf(key), at };
    const page = await checkPage(parsePage(lines[2 * i]), asked, undefined, signers, threshold);
    await checkGrowth(head, page.checkpoint, parseGrowth(lines[2 * i + 1]));
    must(page.shard === shard && page.shards === shards, "a proof of state comes from another shard");
    const earlier = records.get(key)?.filter(({ header }) => header.height < at);
    must(
      page.next === null && page.revisions[0]?.sequence === earlier?.at(-1)?.sequence,
      `a record had another newest entry after block ${at - 1} than the file shows`,
    );
    shown.push(...page.shown);
  }
  return shown;
}

/**
 * Checks one ledger's answer to the question.
 *
 * @param {Context} context
 * @param {Record<"bounds" | "listed" | "count" | "roots" | "states", string[]>} lines
 */
export async function checkAnswer(context, lines) {
  const { kind, filters } = context.question;
  must(
    lines.bounds.length === 1 &&
      lines.listed.length === Number(kind === "log" && filters.length > 0) &&
      Math.max(lines.count.length, lines.roots.length) <= Number(kind !== "find"),
    "a line is missing, or does not belong to this question",
  );
  const fields = lineWith(lines.bounds[0], "start", "end", "headers", "layout");
  const period = await checkPeriod(context, fields);
  const layout = await checkLayout(context, fields.get("layout"));
  const records = checkEntries(context, period);
  const writes = context.revisions.filter((entry) => isWithin(period, entry));
  const listed = lines.listed[0] ? checkListed(context, period, lines.listed[0]) : undefined;
  const count = lines.count[0] ? await checkCount(context, period, lines.count[0], writes.length) : undefined;
  const provedBlocks = lines.roots[0] ? await checkRoots(context, period, lines.roots[0], writes, count?.writes) : 0;
  const bounds = [period.start > 1 ? period.start : [], filters.length > 0 || kind === "find" ? period.end : []].flat();
  const newest = lines.states.length > 0 || lines.roots.length > 0 || records.size * bounds.length === 0;
  const shown = newest ? await checkStates(context, records, bounds, lines.states) : [];
  const selected = writes.filter(({ sequence }) => listed?.has(sequence) ?? true).length;
  return { ...period, layout, listed, count, selected, provedBlocks, newest, shown };
}

/**
 * How well the choice of records is proved.
 *
 * @param {Answer[]} answers of all shards
 * @returns {{word: "unproved" | "filtered" | "counted" | "proved", sentence: string}}
 */
export function selectionOf(answers) {
  const signed = Math.min(...answers.map(({ count }) => count?.signed ?? 0));
  if (signed === 0) {
    return { word: "unproved", sentence: "The choice of records is not proved: it is the server's word." };
  }
  const total = answers.reduce((sum, { count }) => sum + (count?.writes ?? 0), 0);
  const selected = answers.reduce((sum, answer) => sum + answer.selected, 0);
  if (selected < total) {
    const some = `${selected} of ${total} ${total === 1 ? "write" : "writes"}`;
    return { word: "filtered", sentence: `${some}; that the others do not match is the server's word.` };
  }
  const all = ["No write", "The only write"][total] ?? `All ${total} writes`;
  const counted = `as counted by ${signed} ${signed === 1 ? "signer" : "signers"}`;
  // An idle table gets no new root. Its old one fits, but says nothing about the period.
  if (answers.some(({ provedBlocks, end }) => provedBlocks === 0 || (total === 0 && provedBlocks < end))) {
    return { word: "counted", sentence: `${all}, ${counted}, but not proved.` };
  }
  const cut = answers.map(({ provedBlocks }) => provedBlocks - 1).join(".");
  const later = answers.some(({ provedBlocks, end }) => provedBlocks < end) ? `, and in later blocks ${counted}` : "";
  return { word: "proved", sentence: `${all}: proved up to block ${cut}${later}.` };
}
