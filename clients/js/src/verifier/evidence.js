// Checks an evidence file with only the public keys, as docs/internals/proof-files.md specifies. It never parses or runs the file's HTML.

import { checkBounds } from "./bounds.js";
import { base64, equal, hex, numberAt, sha256 } from "./bytes.js";
import {
  checkGrowth,
  checkSignatures,
  keyText,
  ledgerOf,
  parseCheckpoint,
  parseKey,
  parseSigners,
} from "./checkpoint.js";
import { KnownBlocks } from "./coverage.js";
import { disclosuresOf } from "./disclosures.js";
import { hashesOf, mustHave, numberOf, StrictJson, stringOf } from "./json.js";
import { compareKept } from "./kept.js";
import { shardOf } from "./layout.js";
import { checkAnswer, checkLinkedPage, parseQuestion, totalsAround } from "./question.js";
import { checkParsed, receiptUnder } from "./receipt.js";
import { parseRecording } from "./recording.js";
import { must, Refused, Unreadable } from "./refused.js";
import { selectionOf, verdictOf } from "./verdict.js";

/**
 * @typedef {import("./checkpoint.js").Key} Key
 * @typedef {import("./receipt.js").Proved} Proved
 * @typedef {ReturnType<typeof parseBeginning>} Beginning
 * @typedef {Beginning & {signers: Key[][], threshold: number, blocks: KnownBlocks}} Context what the checks of one part share
 * @typedef {import("./kept.js").Kept} Kept
 * @typedef {Proved & {erasure: Proved | null}} Revision
 * @typedef {Awaited<ReturnType<typeof checkPart>>} Part
 * @typedef {Awaited<ReturnType<typeof checkEvidenceData>>} Evidence
 */

const OPENING = '\x3cscript id="evidence" type="application/x-ndjson">\n';
const CLOSING = "\x3c/script>";
const SHARDS_MAX = 64;
const TABLE_BYTES_MAX = 255;
/** WebCrypto answers each call in a task of its own, so many receipts are checked at the same time. */
const RECEIPTS_AT_ONCE = 200;

const encode = (/** @type {string} */ text) => new TextEncoder().encode(text);
const fieldsOf = (/** @type {string} */ line) => new StrictJson(line).whole();
const isLineOf = (/** @type {string} */ kind, line = "") => line.startsWith(`{"${kind}":`);

/**
 * The first 16 bytes of the SHA-256 of a verifier key's text, in groups of four hex digits.
 *
 * @param {string} key
 */
export async function fingerprintOf(key) {
  return hex((await sha256(encode(key))).subarray(0, 16)).replace(/....(?=.)/g, "$& ");
}

/** @param {string} line */
function parseBeginning(line) {
  // A newer format may have JSON that this parser refuses, so the version is read first.
  if (Number(/^\{"evidence":([1-9]\d*),/.exec(line)?.[1]) > 4) {
    throw new Unreadable("the file has a newer format than this verifier knows");
  }
  const fields = fieldsOf(line);
  const version = numberOf(fields, "evidence");
  const asks = version === 3 || (version === 4 && !["key", "prefix"].includes(stringOf(fields, "kind")));
  const chosen = asks ? ["from", "to", "filters", "sum", "group_by"] : ["key"];
  const rest = ["shard", "shards", "values", "made", "page", "keys", "checkpoint"];
  mustHave(fields, ["evidence", "table", "kind", ...chosen, ...rest]);
  const question = asks ? parseQuestion(fields) : undefined;
  const [table, kind, values, keys] = [
    stringOf(fields, "table"),
    ...["kind", "values", "keys"].map(fields.get, fields),
  ];
  const [shard, shards] = [numberOf(fields, "shard"), numberOf(fields, "shards")];
  must(
    [1, 2, 3, 4].includes(version) &&
      /^(?!_)\P{Cc}+$/u.test(table) &&
      encode(table).length <= TABLE_BYTES_MAX &&
      (question || kind === "key" || kind === "prefix") &&
      (values === "shown" || values === "withheld") &&
      Array.isArray(keys) &&
      shard < shards &&
      shards <= SHARDS_MAX,
    "the first line of the data was changed",
  );
  return {
    version,
    table,
    oneKey: kind === "key",
    question,
    key: question ? new Uint8Array() : base64(fields.get("key"), "key"),
    shard,
    shards,
    values: values === "shown",
    made: numberOf(fields, "made"),
    page: stringOf(fields, "page"),
    keys: keys.map(String),
    head: parseCheckpoint(stringOf(fields, "checkpoint")),
  };
}

/**
 * @param {string} line
 * @param {Context} part
 * @returns {Promise<Revision>}
 */
async function checkRevision(line, part) {
  const { signers, threshold, blocks } = part;
  const fields = fieldsOf(line);
  mustHave(fields, ["record", "text", "salt", "receipt", "erasure"]);
  const receipt = receiptUnder(part.head, fields.get("receipt"));
  const which = `entry ${receipt.sequence}`;
  if (fields.get("text") !== null || fields.get("salt") !== null) {
    must(receipt.value === null, `${which} has two values`);
    receipt.value = encode(stringOf(fields, "text"));
    receipt.salt = base64(fields.get("salt"), "salt");
  }
  const entry = await checkParsed(receipt, signers, threshold).catch((problem) => {
    throw problem instanceof Refused ? new Refused(`${which}: ${problem.message}`) : problem;
  });
  const { table, key, value } = entry;
  must(fields.get("record") === null || equal(encode(stringOf(fields, "record")), key), `${which} has another key`);
  must(
    table === part.table &&
      equal(part.oneKey ? key : key.subarray(0, part.key.length), part.key) &&
      (await shardOf(table, key, part.shards)) === part.shard,
    `${which} does not belong to the records of this file`,
  );
  must(part.values || value === null, `${which} has a value, but the file withholds values`);
  blocks.dated(entry.header);
  if (fields.get("erasure") === null) {
    return { ...entry, erasure: null };
  }
  const erasure = await checkParsed(receiptUnder(part.head, fields.get("erasure")), signers, threshold);
  must(
    erasure.table === "_erasures" &&
      erasure.key.length === 8 &&
      numberAt(erasure.key, 0, 8) === entry.sequence &&
      (erasure.value !== null || (part.version > 1 && !erasure.deleted)) &&
      value === null &&
      entry.saltLength > 0,
    `entry ${erasure.sequence} is not the erasure of ${which}`,
  );
  blocks.reliesOn(erasure.header.height);
  return { ...entry, erasure };
}

/**
 * The proofs of state must find exactly the revisions that have receipts. `shown` has their positions and separators.
 *
 * @param {Context} context
 * @param {number} end
 * @param {Revision[]} revisions
 * @param {string[]} lines two for each page
 * @param {string[]} totals none, or the line of the totals at the end
 */
async function checkHistories(context, end, revisions, lines, totals) {
  const { table, oneKey, key, blocks } = context;
  must(totals.length <= 1, "a line is out of place");
  const entries = totals[0] ? (await totalsAround(context, { start: 1, end }, totals[0]))[1].entries : Infinity;
  if (lines.length === 0) {
    return { coverage: blocks.coverage("nothing", end), shown: [] };
  }
  /** @type {import("./state.js").Question} */
  const question = { table, kind: oneKey ? "history" : "prefix", key, histories: true, at: end };
  const shown = new Map(revisions.map((revision) => [revision.sequence, hex(revision.key)]));
  /** @type {import("./state.js").ProvedPage[]} */
  const pages = [];
  for (let i = 0; i < lines.length; i += 2) {
    const page = await checkLinkedPage(context, lines.slice(i, i + 2), question, pages.at(-1));
    pages.push(page);
    for (const found of page.revisions) {
      must(
        shown.get(found.sequence) === hex(found.key),
        `an entry is missing: the table has entry ${found.sequence}, and the file does not`,
      );
      shown.delete(found.sequence);
    }
  }
  must(pages.at(-1)?.next === null, "the last pages of the proof of state are missing");
  must(shown.size === 0, "the proof of state lacks an entry that has a receipt");
  // The blocks after a root rest on the signers' confirmation, unless the totals show that they have no entry.
  const proved = Math.min(end, ...pages.map((page) => (page.rootEntries < entries ? page.rootBlocks : end)));
  return { coverage: blocks.coverage("writes", proved), shown: pages.flatMap((page) => page.shown) };
}

/**
 * Checks that the ledger continues an anchored checkpoint. Its cosignatures and its time stamp are not checked.
 *
 * @param {string} line
 * @param {import("./checkpoint.js").Checkpoint} head
 */
async function checkAnchor(line, head) {
  const fields = fieldsOf(line);
  mustHave(fields, ["anchor", "proof", "accepted"]);
  const [checkpoint, accepted] = [parseCheckpoint(stringOf(fields, "anchor")), fields.get("accepted")];
  must(checkpoint.size <= head.size && Array.isArray(accepted), "an anchor was changed");
  await checkGrowth(checkpoint, head, { from: checkpoint.size, to: head.size, path: hashesOf(fields, "proof") });
  return {
    checkpoint,
    accepted: accepted.map((item) => {
      mustHave(item, ["name", "time"]);
      return { name: stringOf(item, "name"), time: numberOf(item, "time") };
    }),
  };
}

/**
 * Returns the key that has signed the lines before the seal.
 *
 * @param {string[]} lines a whole part
 * @param {import("./checkpoint.js").Checkpoint} head
 * @param {Key[][]} signers
 */
async function checkSeal(lines, head, signers) {
  const fields = fieldsOf(lines[lines.length - 1]);
  mustHave(fields, ["seal"]);
  const seal = parseCheckpoint(stringOf(fields, "seal"));
  const { text, signatures } = seal;
  const contents = hex(await sha256(encode(lines.slice(0, -1).join("\n") + "\n")));
  must(
    text === `${head.text.split("\n", 3).join("\n")}\nevidence ${contents}\n` && signatures.length === 1,
    "the data is not what was sealed: something was changed, added or removed",
  );
  const [{ name, id }] = signatures;
  const key = signers.flat().find((one) => one.name === head.origin && one.name === name && one.id === id);
  must(
    key,
    "none of the keys has signed the seal. In a cluster, give the keys of all members. " +
      `Signed by another key, ${id}. That is a rotation or a forgery: ask the owner`,
  );
  await checkSignatures(seal, [[key]], 1);
  return key;
}

/**
 * @param {string[]} lines a whole part
 * @param {Key[][]} signers
 * @param {number} threshold
 */
async function checkPart(lines, signers, threshold) {
  let at = 1;
  /** @param {string[]} kinds */
  const take = (...kinds) => {
    const from = at;
    while (kinds.some((kind) => isLineOf(kind, lines[at]))) {
      at++;
    }
    return lines.slice(from, at);
  };
  const part = parseBeginning(lines[0]);
  await Promise.all(part.keys.map(parseKey)).catch(() => {
    throw new Refused("a key in the first line of the data is not valid");
  });
  const { version, question } = part;
  const ofQuestion = (/** @type {string} */ kind) => (question ? take(kind) : []);
  const [bounds, source, records, listed, authors, count, roots, totals, states, anchored] = [
    ...[take("start"), take("source"), take("record"), ofQuestion("listed"), take("author"), ofQuestion("count")],
    ...[ofQuestion("roots"), version >= 4 ? take("totals") : [], take("state", "old_size"), take("anchor")],
  ];
  must(
    bounds.length === Number(version >= 3) && source.length === Number(version >= 4),
    "a line is missing, or does not belong to this version",
  );
  must(at === lines.length - 1 && isLineOf("seal", lines[at]), "the seal is missing, or a line is out of place");
  const signed = await checkSignatures(part.head, signers, threshold);
  must(
    !part.oneKey || (await shardOf(part.table, part.key, part.shards)) === part.shard,
    "the record belongs to another shard",
  );
  const context = { ...part, signers, threshold, blocks: new KnownBlocks() };
  const period = bounds[0] ? await checkBounds(context, bounds[0]) : undefined;
  const end = period?.end ?? part.head.size;
  const recording = source[0] ? parseRecording(source[0]) : undefined;
  /** @type {Revision[]} */
  const revisions = [];
  for (let i = 0; i < records.length; i += RECEIPTS_AT_ONCE) {
    const some = records.slice(i, i + RECEIPTS_AT_ONCE);
    revisions.push(...(await Promise.all(some.map((line) => checkRevision(line, context)))));
  }
  must(
    revisions.every(({ sequence }, i) => i === 0 || revisions[i - 1].sequence < sequence),
    "the entries are not in the order of the ledger",
  );
  must(
    revisions.every(({ header }) => header.height < end),
    "an entry lies behind the period",
  );
  const names = new Map(
    authors.map(fieldsOf).map((fields) => {
      mustHave(fields, ["author", "name"]);
      return [stringOf(fields, "author"), stringOf(fields, "name")];
    }),
  );
  const answer =
    question &&
    period &&
    (await checkAnswer({ ...context, question, revisions }, period, { listed, count, roots, totals, states }));
  const { coverage, shown } = answer ?? (await checkHistories(context, end, revisions, states, totals));
  const anchors = await Promise.all(anchored.map((line) => checkAnchor(line, part.head)));
  const sealer = await checkSeal(lines, part.head, signers);
  const sealedBy = keyText(sealer);
  return {
    ...part,
    ...{ signed, end, layout: period?.layout, recording, revisions, names, answer, coverage, shown, anchors },
    ...{ complete: coverage.proves !== "nothing", sealer, sealedBy, fingerprint: await fingerprintOf(sealedBy) },
  };
}

/** @type {(signers: Key[][], onUnlinked: () => void) => Key[][]} The same keys, which report a missing proof to their end. */
const withUnlinked = (signers, onUnlinked) =>
  signers.map((keys) =>
    keys.map((key) =>
      key.end?.retired ? { ...key, end: { ...key.end, retired: { ...key.end.retired, onUnlinked } } } : key,
    ),
  );

/**
 * Checks the data block of an evidence file. Returns what it proves, or throws Refused.
 *
 * @param {string} data
 * @param {Key[][]} signers the result of parseSigners. All keys must belong to one database
 * @param {number} threshold how many of the signers must have signed the checkpoints. A seal has one signature
 * @param {Kept} [kept] the reader's own checkpoints, for the claim "Not rewritten"
 */
export async function checkEvidenceData(data, signers, threshold, kept = { checkpoints: [], proofs: [] }) {
  // Otherwise whoever has the key could seal markup that leaves the data block.
  must(!/[^\n -;=-~]/.test(data), "the data has a character that it must not have");
  let unlinked = false;
  const watched = withUnlinked(signers, () => {
    unlinked = true;
  });
  const parts = [];
  for (const text of data.split(/(?<=\n)(?=\{"evidence":)/)) {
    parts.push(await checkPart(text.replace(/\n$/, "").split("\n"), watched, threshold));
  }
  const [{ table, question, layout, recording, oneKey, key, shards, values, made, page }] = parts;
  const needed = oneKey ? 1 : shards;
  must(parts.length === needed, `the file has the records of ${parts.length} ledgers, not ${needed}`);
  must(
    new Set(parts.map(({ head }) => ledgerOf(head.origin))).size === needed &&
      parts.every(
        (part, i) =>
          part.table === table &&
          JSON.stringify(part.question) === JSON.stringify(question) &&
          JSON.stringify(part.recording) === JSON.stringify(recording) &&
          part.layout === layout &&
          part.oneKey === oneKey &&
          equal(part.key, key) &&
          part.shards === shards &&
          part.values === values &&
          part.made === made &&
          part.page === page &&
          (oneKey || part.shard === i),
      ),
    "the parts of the file do not belong together",
  );
  const origins = parts.map(({ head }) => ledgerOf(head.origin));
  must(
    !question || signers.flat().every(({ name }) => origins.includes(ledgerOf(name))),
    "the file lacks a ledger that the keys name. A shard is missing, or the keys belong to several databases",
  );
  await compareKept(
    parts.map(({ head }) => head),
    kept,
    signers,
    threshold,
  );
  const covered = parts.map(({ head }) =>
    Math.max(0, ...kept.checkpoints.filter(({ origin }) => origin === head.origin).map(({ size }) => size)),
  );
  const verdict = verdictOf(parts, unlinked, covered);
  return {
    table,
    oneKey,
    key,
    values,
    made,
    page,
    question,
    verdict,
    selection: question && selectionOf(verdict),
    complete: verdict.claims.complete.word === "proved" && !verdict.claims.recorded.reasons.includes("break"),
    ...disclosuresOf(parts),
    parts,
  };
}

/**
 * The keys that the data names itself. A check with them finds damage, but no forgery.
 *
 * @param {string} data
 */
export async function ownSigners(data) {
  const beginnings = data.split("\n").filter((line) => isLineOf("evidence", line));
  // The verdict on a question says how many have signed its count, so there each key is a signer.
  return parseSigners(
    beginnings.map(parseBeginning).flatMap(({ question, keys }) => (question ? keys.map((key) => [key]) : [keys])),
  );
}

/**
 * Checks a whole evidence file. Returns what it proves, or throws Refused. The result's `page` is the hash of the HTML that was
 * sealed, and `foundPage` that of the HTML which the file has. If they differ, the file may show anything in a browser.
 *
 * @param {string} file
 * @param {Key[][]} signers
 * @param {number} threshold
 * @param {Kept} [kept]
 */
export async function checkEvidence(file, signers, threshold, kept) {
  const text = file.replace(/^\ufeff/, "").replaceAll("\r\n", "\n");
  const opening = text.indexOf(OPENING);
  const end = opening < 0 ? -1 : text.indexOf(CLOSING, opening);
  if (end < 0) {
    throw new Unreadable("it is no evidence file, or it breaks off: it has no whole data block");
  }
  const data = opening + OPENING.length;
  must(!text.includes(OPENING, data), "the file has two data blocks");
  const evidence = await checkEvidenceData(text.slice(data, end), signers, threshold, kept);
  return { ...evidence, foundPage: hex(await sha256(encode(text.slice(0, data) + text.slice(end)))) };
}
