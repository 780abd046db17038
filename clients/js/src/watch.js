import { Fields, parseJson, toBytes, toKey } from "./codec.js";
import { readEntry } from "./entry.js";
import { MalformedAnswerError, messageOf, RefusedError, UnprovedError, UnreachableError } from "./errors.js";
import { Backoff, isTransient, refusalOf } from "./http.js";
import { startsWith } from "./reads.js";
import { equal } from "./verifier/bytes.js";

/**
 * @import { Entry } from "./entry.js"
 * @import { Exchange, Http } from "./http.js"
 * @import { Reads } from "./reads.js"
 * @import { Call, Change, WatchOptions } from "./types.js"
 */

/**
 * A server-sent event (SSE). A heartbeat has no fields.
 *
 * @typedef {{event?: string, id?: string, data?: string}} ServerEvent
 */

/**
 * Opens a stream of server-sent events, and yields them until the connection fails. It reads only as the caller
 * consumes events, which provides backpressure.
 *
 * @param {Http} http
 * @param {Exchange} exchange
 * @param {string | undefined} authorization
 * @param {number} maxSilence the read timeout in milliseconds
 */
async function* events(http, exchange, authorization, maxSilence) {
  const response = await exchange.within(http.timeout, () => exchange.request(authorization));
  if (response.status >= 400) {
    const body = await exchange.within(http.timeout, () => http.bodyOf(response));
    throw refusalOf(response.status, new TextDecoder().decode(body), response.headers.get("Retry-After"));
  }
  if (!response.body || !response.headers.get("Content-Type")?.startsWith("text/event-stream")) {
    throw new MalformedAnswerError(`${exchange.server} does not answer a watch with a stream of events`);
  }
  const reader = response.body.getReader();
  const decoder = new TextDecoder();
  /** @type {ServerEvent} */
  let event = {};
  let line = "";
  for (;;) {
    const { value } = await exchange.within(maxSilence, () => reader.read());
    if (!value) {
      throw new UnreachableError(`${exchange.server} has ended the watch`);
    }
    for (const piece of decoder.decode(value, { stream: true }).split(/(?<=\n)/)) {
      line += piece;
      if (line.length + (event.data?.length ?? 0) > http.maxAnswerBytes) {
        throw new MalformedAnswerError(`an event of ${exchange.server} has more than ${http.maxAnswerBytes} bytes`);
      }
      if (!piece.endsWith("\n")) {
        continue;
      }
      const [, name, text] = /^(event|id|data): ?([^\r\n]*)/.exec(line) ?? [];
      if (name) {
        event = { ...event, [name]: name === "data" && event.data !== undefined ? `${event.data}\n${text}` : text };
      } else if (/^\r?\n/.test(line)) {
        yield event;
        event = {};
      }
      line = "";
    }
  }
}

/**
 * Parses an `entry` event. For an `error` event, throws the `RefusedError` that the event describes.
 *
 * @param {ServerEvent} event
 * @returns {{entry: Entry, batchEnd: boolean | undefined}}
 */
function entryOf({ event, data = "" }) {
  try {
    const fields = new Fields(parseJson(data));
    if (event === "error") {
      throw refusalOf(fields.countIfAny("status") ?? 500, data);
    }
    const batchEnd = fields.has("batch_end") ? fields.all.batch_end === true : undefined;
    return { entry: readEntry(fields, { table: fields.text("table") }), batchEnd };
  } catch (error) {
    throw error instanceof RefusedError
      ? error
      : new MalformedAnswerError(`an event is not understood: ${messageOf(error)}`, error);
  }
}

/**
 * Yields each entry of a change stream once, and reconnects with `Last-Event-ID` after a failure. The first value is
 * `undefined`, which signals that the stream has a position to resume from.
 *
 * @param {Http} http
 * @param {Call} call
 * @param {WatchOptions} options
 */
async function* follow(http, call, { from, after, maxSilence = 45_000 }) {
  /**
   * The sequence of the last yielded entry, by ledger id.
   *
   * @type {Map<string | undefined, number>}
   */
  const delivered = new Map();
  let position = after;
  let started = false;
  /** @type {Backoff | undefined} */
  let backoff;
  for (;;) {
    const authorization = await http.authorization();
    const exchange = http.exchange({
      ...call,
      query: { ...call.query, from: position === undefined ? from : undefined },
      headers: { Accept: "text/event-stream", ...(position !== undefined && { "Last-Event-ID": position }) },
    });
    try {
      for await (const event of events(http, exchange, authorization, maxSilence)) {
        const { entry, batchEnd } = event.event === "entry" || event.event === "error" ? entryOf(event) : {};
        if (entry && !event.id) {
          throw new MalformedAnswerError(`${exchange.server} sends an entry without an id`);
        }
        position = event.id || position;
        backoff = undefined;
        if (!started && position !== undefined) {
          started = true;
          yield undefined;
        }
        // Skip duplicates, which a server sends if it resumes before the requested position.
        if (entry && entry.sequence > (delivered.get(entry.ledgerId) ?? -1)) {
          delivered.set(entry.ledgerId, entry.sequence);
          call.signal?.throwIfAborted();
          yield { entry, eventId: position, batchEnd };
        }
      }
    } catch (error) {
      exchange.close();
      call.signal?.throwIfAborted();
      if (!(error instanceof UnreachableError || (error instanceof RefusedError && isTransient(error)))) {
        throw error;
      }
      http.avoid(exchange.server);
      backoff ??= new Backoff(http.retryFor);
      await backoff.pauseAfter(error, call.signal);
    } finally {
      exchange.close();
    }
  }
}

/**
 * Opens a change stream, and resolves once it is connected. In a verified stream, each entry is checked against its
 * receipt, the filters and the ledger order.
 *
 * @param {Http} http
 * @param {Reads} reads
 * @param {WatchOptions} options
 * @returns {Promise<AsyncGenerator<Change, void>>}
 */
export async function watch(http, reads, options) {
  const { table = "default", values = true, ledgerId: ledger, signal } = options;
  const key = options.key === undefined ? undefined : toKey(options.key);
  const prefix = options.prefix === undefined ? undefined : toBytes(options.prefix, "prefix");
  const prover = reads.prover(options);
  prover?.verdict.unproved.add("complete");
  const call = { path: "watch", query: { table, key, prefix, ledger, values, encoding: "base64" }, signal };
  /**
   * The lowest sequence that the next verified entry may have, by ledger id.
   *
   * @type {Map<string | undefined, number>}
   */
  const proved = new Map();

  async function* changes() {
    for await (const next of follow(http, call, options)) {
      const entry = next && prover ? await prover.confirm(next.entry) : next?.entry;
      if (entry?.proof) {
        const first = proved.get(entry.ledgerId) ?? (options.after === undefined ? options.from : 0) ?? 0;
        const inTable = table === "*" ? !entry.table.startsWith("_") : entry.table === table;
        const inKeys = key ? equal(entry.key, key) : startsWith(entry.key, prefix);
        if (!inTable || !inKeys || entry.sequence < first || (ledger ?? entry.ledgerId) !== entry.ledgerId) {
          throw new UnprovedError(`entry ${entry.sequence} was not asked for, or is out of order`, entry.proof.receipt);
        }
        proved.set(entry.ledgerId, entry.sequence + 1);
      }
      yield entry && Object.assign(entry, { eventId: next?.eventId, batchEnd: next?.batchEnd });
    }
  }

  // Consume the first result, which is not a change but the signal that the stream is connected.
  const generator = changes();
  await generator.next();
  return /** @type {AsyncGenerator<Change, void>} */ (generator);
}
