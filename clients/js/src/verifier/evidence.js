// Checks an evidence file using only public keys, as docs/internals/proof-files.md specifies. The file's data consists
// of JSON lines, grouped into one "part" for each shard. Its HTML is never parsed or run.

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
 * @typedef {ReturnType<typeof parseBeginning>} Beginning the parsed first line of a part
 * @typedef {Beginning & {signers: Key[][], threshold: number, blocks: KnownBlocks}} Context the state that the checks
 *     of one part share
 * @typedef {import("./kept.js").Kept} Kept
 * @typedef {Proved & {erasure: Proved | null}} Revision a verified entry, with its entry in `_erasures` if the file has
 *     that
 * @typedef {Awaited<ReturnType<typeof checkPart>>} Part the checked data of one shard
 * @typedef {Awaited<ReturnType<typeof checkEvidenceData>>} Evidence
 */

const OPENING = '\x3cscript id="evidence" type="application/x-ndjson">\n';
const CLOSING = "\x3c/script>";
const SHARDS_MAX = 64;
const TABLE_BYTES_MAX = 255;
/**
 * The number of receipts that are checked concurrently. WebCrypto completes each call in a separate task, so sequential
 * checks would be slow.
 */
const RECEIPTS_AT_ONCE = 200;

const encode = (/** @type {string} */ text) => new TextEncoder().encode(text);
const fieldsOf = (/** @type {string} */ line) => new StrictJson(line).whole();
const isLineOf = (/** @type {string} */ kind, line = "") => line.startsWith(`{"${kind}":`);

/**
 * Returns a public key's fingerprint: the first 16 bytes of the SHA-256 of the key's text, in groups of four hex
 * digits.
 *
 * @param {string} key
 */
export async function fingerprintOf(key) {
  return hex((await sha256(encode(key))).subarray(0, 16)).replace(/....(?=.)/g, "$& ");
}

/**
 * Parses the first line of a part, which has the table, the query, the shard, the public keys and the checkpoint.
 *
 * @param {string} line
 */
function parseBeginning(line) {
  // Read the version before parsing, because a newer format may have JSON that the strict parser rejects.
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
 * Checks one `record` line: the entry's receipt, that the entry belongs to this part, and the receipt of its erasure,
 * if any.
 *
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
 * Checks the completeness of a part that has whole histories: its state proof, if any, must contain exactly the
 * revisions that have receipts. Returns the coverage and, as `shown`, the search tree positions and separators that the
 * proof discloses.
 *
 * @param {Context} context
 * @param {number} end the block count of the state that the histories describe
 * @param {Revision[]} revisions
 * @param {string[]} lines two for each page of the state proof: the page, and its consistency proof
 * @param {string[]} totals empty, or the line with the table's totals at `end`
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
  // Blocks after a page's root are only confirmed by the signers, not proved, unless the totals show that the table has
  // no entries in them.
  const proved = Math.min(end, ...pages.map((page) => (page.rootEntries < entries ? page.rootBlocks : end)));
  return { coverage: blocks.coverage("writes", proved), shown: pages.flatMap((page) => page.shown) };
}

/**
 * Checks that the part's checkpoint `head` extends an anchored checkpoint. The anchored checkpoint's cosignatures and
 * timestamp are not checked.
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
 * Checks a part's seal, which is a signature over all its preceding lines, and returns the key that signed.
 *
 * @param {string[]} lines all lines of the part, ending with the seal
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
 * Checks one shard's part of an evidence file, and returns what the part proves.
 *
 * @param {string[]} lines all lines of the part
 * @param {Key[][]} signers
 * @param {number} threshold
 */
async function checkPart(lines, signers, threshold) {
  let at = 1;
  /**
   * Consumes and returns the next lines, as long as their first field is one of `kinds`.
   *
   * @param {string[]} kinds
   */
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

/**
 * Returns a copy of the signers whose retired keys call `onUnlinked` if a checkpoint has no consistency proof to the
 * key's last valid tree.
 *
 * @type {(signers: Key[][], onUnlinked: () => void) => Key[][]}
 */
const withUnlinked = (signers, onUnlinked) =>
  signers.map((keys) =>
    keys.map((key) =>
      key.end?.retired ? { ...key, end: { ...key.end, retired: { ...key.end.retired, onUnlinked } } } : key,
    ),
  );

/**
 * Checks the data block of an evidence file. Returns what the data proves, including the verdict, or throws `Refused`.
 *
 * @param {string} data
 * @param {Key[][]} signers the result of `parseSigners`. All keys must belong to one database
 * @param {number} threshold how many of the signers must have signed the checkpoints. A seal needs only one signature
 * @param {Kept} [kept] checkpoints that the reader obtained independently, for the claim "Not rewritten"
 */
export async function checkEvidenceData(data, signers, threshold, kept = { checkpoints: [], proofs: [] }) {
  // Allow only line feeds and printable ASCII without the less-than sign. Otherwise a holder of the private key could
  // seal markup that escapes from the data block.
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
 * Returns the signers whose public keys are listed in an evidence file's own data. A check with these keys detects
 * corruption, but not forgery.
 *
 * @param {string} data
 */
export async function ownSigners(data) {
  const beginnings = data.split("\n").filter((line) => isLineOf("evidence", line));
  // For a query, treat each key as a separate signer, because the verdict reports how many signers signed the count of
  // writes.
  return parseSigners(
    beginnings.map(parseBeginning).flatMap(({ question, keys }) => (question ? keys.map((key) => [key]) : [keys])),
  );
}

/**
 * Checks a whole evidence file. Returns what the file proves, or throws `Refused`. In the result, `page` is the hash of
 * the HTML that was sealed, and `foundPage` is the hash of the file's actual HTML. The caller must compare them: if
 * they differ, the file may display anything in a browser.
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
