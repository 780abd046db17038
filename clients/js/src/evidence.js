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

/**
 * The minimum timeout of a request for an evidence file, in milliseconds. The server may create thousands of receipts
 * before it responds.
 */
const EVIDENCE_TIMEOUT = 120_000;

/**
 * Returns the call name under which `checked` validates the options of an evidence file. Each kind of query accepts
 * different options.
 *
 * @param {EvidenceOptions} options
 */
export function evidenceCall(options) {
  const question = options?.question;
  if (question !== undefined && !["diff", "log", "find"].includes(question)) {
    throw new TypeError(`question must be diff, log or find, but is ${question}`);
  }
  return question ? /** @type {const} */ (`evidence of ${question}`) : "evidence";
}

/**
 * Formats a point in time for the request (`sent`), and as the evidence file must state it (`sealed`). Both are
 * undefined for the present.
 *
 * @param {EvidenceOptions["at"]} at
 */
function momentOf(at) {
  const { heights, micros } = parseAt(at);
  return micros === undefined
    ? { sent: heights?.join("."), sealed: heights?.join(".") }
    : { sent: formatTime(micros), sealed: micros < 0 ? "@0" : `@${micros}` };
}

/**
 * Returns the query's filters as the evidence file must list them: sorted pairs of HTTP parameter name and value.
 *
 * @param {EvidenceOptions} options
 */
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
  // Drop empty filters, except two that have a meaning: an empty `author` selects unauthenticated writes, and an empty
  // `to_key` selects no keys.
  return Object.entries(all)
    .filter(([name, text]) => text || (text === "" && ["author", "to_key"].includes(name)))
    .sort();
}

/**
 * Builds the HTTP request for an evidence file. Also returns `isAnswer`, which tests whether a checked file matches
 * that request.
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
  // Allow long retries: the server responds with 503 while the signers are still counting the writes of a long period.
  return { request: kind ? { method: "POST", query, retryFor: EVIDENCE_TIMEOUT } : { query }, isAnswer };
}

/**
 * Requests an evidence file in format version 4, which lists recording gaps. A 0.4.0 server rejects the parameter
 * `version`, so the request is then repeated without it. The verdict on such a file states that its format is older.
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
 * Fetches and checks an evidence file. The file's checkpoints must extend the remembered ones, and the file must
 * contain no record outside the query result.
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
    // A 0.5.0 server adds the extra records only for the completeness proof, so retry without that proof. The claim
    // Complete is then signed instead of proved.
    return fetchEvidence(trust, { ...options, withoutCompleteness: true });
  }
  const { verdict, complete, revealedKeys, uncomparedKeys, selection } = proved;
  return { html: file, verdict, complete, revealedKeys, uncomparedKeys, ...(selection && { selection }) };
}
