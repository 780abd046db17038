// Checks the bounds line of an evidence file, which gives the range of blocks that one shard's part covers.

import { base64, hex } from "./bytes.js";
import { ledgerOf } from "./checkpoint.js";
import { hashesOf, lineWith, mustHave, numberOf } from "./json.js";
import { parseLayout } from "./layout.js";
import { checkParsed, parseHeader, receiptUnder } from "./receipt.js";
import { must } from "./refused.js";
import { leadsTo, leafHash } from "./tree.js";

/**
 * @typedef {import("./evidence.js").Context} Context
 * @typedef {import("./question.js").Question} Question
 * @typedef {Awaited<ReturnType<typeof checkBounds>>} Bounds
 */

/**
 * Checks that the blocks from `start` to before `end` are the query's period. Block timestamps never decrease, so a
 * bound is right for a time if that time lies between the two adjacent blocks. Returns the bounds, and the timestamp of
 * the block before each.
 *
 * @param {Context} context
 * @param {Map<string, unknown>} fields
 */
async function checkPeriod({ version, head, question, shard, shards, blocks }, fields) {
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
    blocks.dated(header);
  }
  /**
   * Tests whether the query's point in time corresponds to the block count `bound`.
   *
   * @type {(moment: NonNullable<Question["to"]>, bound: number) => boolean}
   */
  const fixes = ({ heights: cut, time = 0 }, bound) =>
    cut
      ? cut.length === shards && cut[shard] + 1 === bound
      : (bound === 1 || times[bound - 1] <= time) && (bound === head.size || times[bound] > time);
  must(question?.from ? fixes(question.from, start) : start === 1, "the period does not begin where the question says");
  // In version 4, the writer chooses the end if the query has none, because totals are written after the period that
  // they cover. The verdict states that end's date.
  must(
    question?.to ? fixes(question.to, end) : version >= 4 || end === head.size,
    "the period does not end where the question says",
  );
  return { start, end, startTime: times[start - 1], endTime: times[end - 1] };
}

/**
 * Checks the receipt of the shard layout, which must list this ledger at this shard's index. Returns the layout in hex,
 * or "" without shards.
 *
 * @type {(context: Context, object: unknown) => Promise<string>}
 */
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

/**
 * Checks a part's bounds line, and returns its period and shard layout.
 *
 * @param {Context} context
 * @param {string} line
 */
export async function checkBounds(context, line) {
  const fields = lineWith(line, "start", "end", "headers", "layout");
  return { ...(await checkPeriod(context, fields)), layout: await checkLayout(context, fields.get("layout")) };
}
