// Checks the line of an evidence file that says which blocks a part is about.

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
 * Checks that the period is the one of the question. Block times never go back, so two neighbouring blocks enclose a time.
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
  /** @type {(moment: NonNullable<Question["to"]>, bound: number) => boolean} */
  const fixes = ({ heights: cut, time = 0 }, bound) =>
    cut
      ? cut.length === shards && cut[shard] + 1 === bound
      : (bound === 1 || times[bound - 1] <= time) && (bound === head.size || times[bound] > time);
  must(question?.from ? fixes(question.from, start) : start === 1, "the period does not begin where the question says");
  // Totals follow their period. So the writer of version 4 chooses an open end, and the verdict names its date.
  must(
    question?.to ? fixes(question.to, end) : version >= 4 || end === head.size,
    "the period does not end where the question says",
  );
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

/**
 * @param {Context} context
 * @param {string} line
 */
export async function checkBounds(context, line) {
  const fields = lineWith(line, "start", "end", "headers", "layout");
  return { ...(await checkPeriod(context, fields)), layout: await checkLayout(context, fields.get("layout")) };
}
