import { toBase64, toBytes, toKey } from "./codec.js";
import { RefusedError, UnprovedError } from "./errors.js";
import { formatTime } from "./find/times.js";
import { proving } from "./ledger.js";
import { parseAt } from "./moment.js";
import { ledgerOf } from "./verifier/checkpoint.js";
import { checkEvidence } from "./verifier/evidence.js";
import { KINDS } from "./verifier/question.js";

/**
 * @import { Trust } from "./trust.js"
 * @import { EvidenceFile, EvidenceOptions } from "./types.js"
 */

/** In milliseconds. The server makes thousands of receipts before it answers. */
const EVIDENCE_TIMEOUT = 120_000;

/** @param {EvidenceOptions} options Each question has its own options. */
export function evidenceCall(options) {
  const question = options?.question;
  if (question !== undefined && !["diff", "log", "find"].includes(question)) {
    throw new TypeError(`question must be diff, log or find, but is ${question}`);
  }
  return question ? /** @type {const} */ (`evidence of ${question}`) : "evidence";
}

/** @param {EvidenceOptions["at"]} at Returns it as a request and as a file have it. The present has neither. */
function momentOf(at) {
  const { heights, micros } = parseAt(at);
  return micros === undefined
    ? { sent: heights?.join("."), sealed: heights?.join(".") }
    : { sent: formatTime(micros), sealed: micros < 0 ? "@0" : `@${micros}` };
}

/** @param {EvidenceOptions} options Returns the filters by their names in HTTP, as a file must have them. */
function filtersOf({ key, prefix, fromKey, toKey: end, kinds = [], author, sinceExpired, ...texts }) {
  const encoded = (/** @type {typeof prefix} */ bytes, /** @type {string} */ name) =>
    bytes === undefined ? undefined : toBase64(toBytes(bytes, name));
  const all = {
    ...{ key: key === undefined ? undefined : toBase64(toKey(key)), prefix: encoded(prefix, "prefix") },
    ...{ from_key: encoded(fromKey, "fromKey"), to_key: encoded(end, "toKey"), author },
    ...{ where: texts.where, order: texts.order, changed_field: texts.changedField },
    ...{ reference: texts.reference, key_contains: texts.keyContains, since_expired: sinceExpired ? "true" : "" },
    kind: [...new Set(kinds)].sort((one, other) => KINDS.indexOf(one) - KINDS.indexOf(other)).join(),
  };
  // The empty author is that of a write without a login, and no key lies before the empty one.
  return Object.entries(all)
    .filter(([name, text]) => text || (text === "" && ["author", "to_key"].includes(name)))
    .sort();
}

/**
 * The request for a file, and the test of whether a checked file answers it.
 *
 * @param {EvidenceOptions} options
 */
export function evidenceRequest(options) {
  const { table = "default", question: kind, sum = "", groupBy = "", withoutCompleteness } = options;
  if (options.key !== undefined && options.prefix !== undefined) {
    throw new TypeError("key cannot be combined with prefix");
  }
  const [from, to] = [options.from, options.to ?? options.at].map(momentOf);
  if (options.from !== undefined && !from.sent) {
    throw new TypeError("a date means its end: for the changes of today, begin the period with the date of yesterday");
  }
  const filters = filtersOf(options);
  const query = {
    ...{ table, encoding: "base64", without_completeness: withoutCompleteness, question: kind },
    ...{ from: from.sent, [kind === "find" ? "at" : "to"]: to.sent },
    ...{ sum: sum || undefined, group_by: groupBy || undefined, ...Object.fromEntries(filters) },
  };
  const asked = kind ? [kind, from.sealed, to.sealed, filters, sum, groupBy] : (filters[0] ?? ["prefix", ""]);
  /** @param {import("./verifier/evidence.js").Evidence} file */
  const isAnswer = ({ question, oneKey, key, parts, ...file }) => {
    const found = question
      ? [question.kind, question.from?.text, question.to?.text, question.filters, question.sum, question.groupBy]
      : [oneKey ? "key" : "prefix", toBase64(key)];
    const discloses = parts.some(({ complete, shown, answer }) => complete || shown.length > 0 || answer?.count);
    return (
      file.table === table && JSON.stringify(found) === JSON.stringify(asked) && !(withoutCompleteness && discloses)
    );
  };
  // While the signers count a long period, the server asks the client to repeat its request.
  return { request: kind ? { method: "POST", query, retryFor: EVIDENCE_TIMEOUT } : { query }, isAnswer };
}

/**
 * Asks for version 4, which tells of breaks. A server of 0.4.0 refuses that parameter, and is asked again without it. The verdict
 * on its file says that the format is older.
 *
 * @param {ReturnType<typeof evidenceRequest>["request"]} request
 * @param {(request: {query: import("./types.js").Query}) => Promise<string>} send
 */
export function inNewestVersion(request, send) {
  return send({ ...request, query: { ...request.query, version: 4 } }).catch((error) =>
    error instanceof RefusedError && error.status === 400 && /\bversion\b/.test(error.message)
      ? send(request)
      : Promise.reject(error),
  );
}

/**
 * Fetches and checks an evidence file. It must have all remembered blocks, and no record outside its answer.
 *
 * @param {Trust} trust
 * @param {EvidenceOptions} options
 * @returns {Promise<EvidenceFile>}
 */
export async function fetchEvidence(trust, options) {
  const { signal } = options;
  const { request, isAnswer } = evidenceRequest(options);
  const ledgers = await trust.ledgers(signal);
  const [{ signers, threshold }] = ledgers;
  const before = await Promise.all(ledgers.map((ledger) => ledger.floor(signal)));
  const headers = { Accept: "text/html, application/problem+json" };
  const timeout = Math.max(trust.http.timeout, EVIDENCE_TIMEOUT);
  const file = await inNewestVersion(request, (asked) =>
    trust.http.send({ path: "evidence", ...asked, headers, timeout, signal }, String),
  );
  const proved = await proving(checkEvidence(file, signers, threshold), file);
  if (
    !isAnswer(proved) ||
    proved.foundPage !== proved.page ||
    proved.parts.some(
      ({ head, shard, shards }) => shards !== ledgers.length || ledgerOf(head.origin) !== ledgers[shard].id,
    )
  ) {
    throw new UnprovedError("the answer is not the evidence file that was asked for", file);
  }
  for (const { head, shard } of proved.parts) {
    await ledgers[shard].advance(head, before[shard], signal);
  }
  if (proved.revealedRecords.length > 0) {
    if (options.withoutCompleteness) {
      throw new UnprovedError(
        "the server's file has records outside the answer: upgrade all servers, and ask again",
        file,
      );
    }
    // A server of release 0.5.0 adds them only for the proof. Without it, the verdict says that Complete is signed.
    return fetchEvidence(trust, { ...options, withoutCompleteness: true });
  }
  const { verdict, complete, revealedKeys, selection } = proved;
  return { html: file, verdict, complete, revealedKeys, ...(selection && { selection }) };
}
