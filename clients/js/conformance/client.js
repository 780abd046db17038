// The driver of the conformance kit for the JavaScript client.

import { BlockDb, BlockDbError, RefusedError, UnprovedError, UnreachableError, Verdict } from "../src/index.js";
import { ledgerOf, serve } from "./tasks.js";

/**
 * @import { Entry } from "../src/index.js"
 * @import { End, Outcome, Question, Row, Task } from "./tasks.js"
 */

/** @type {(entry: Entry) => Row} */
const rowOf = (entry) => ({
  key: entry.keyText(),
  value: entry.value ? entry.text() : String(entry.state),
  facts: [entry.sequence, entry.height, entry.ledgerId, entry.timestamp, entry.expiresAt, entry.author].join(" "),
});

/**
 * @param {BlockDb} db
 * @param {Question} question
 * @param {Verdict} verdict
 * @returns {AsyncGenerator<Row>}
 */
async function* read(db, { call, table, key, at, via, writes }, verdict) {
  for (const { key, value } of writes) {
    await db.put(key, String(value), { table });
  }
  if (via === "transaction") {
    yield* await db.transact(async (transaction) => {
      const rows = [];
      const entries =
        call === "get" ? [await transaction.get(key, { table })] : transaction.scan({ table, prefix: key });
      for await (const entry of entries) {
        rows.push(...(entry ? [rowOf(entry)] : []));
      }
      return rows;
    });
    return;
  }
  const moment = /^\d+$/.test(String(at)) ? Number(at) : at;
  const options = { table, at: moment, pageSize: 2, verdict };
  if (call === "diff") {
    const changes = db.diff({
      table,
      pageSize: 2,
      verdict,
      from: moment,
      prefix: key,
      kinds: ["added", "changed", "deleted"],
    });
    for await (const { key, kind, after, baseSequence, events } of changes) {
      const facts = JSON.stringify([kind, baseSequence, events.map((event) => ({ ...event, entry: undefined }))]);
      yield { key: new TextDecoder().decode(key), value: after ? rowOf(after).value : kind, facts };
    }
    return;
  }
  if (call !== "get") {
    const list = () => (call === "scan" ? db.scan({ ...options, prefix: key }) : db.history(key, options));
    for await (const entry of via === "find" ? db.find({ ...options, where: "amount >= 600" }) : list()) {
      yield rowOf(entry);
    }
    return;
  }
  try {
    const entry = await db.get(key, { table, at: moment, verdict });
    yield* entry ? [rowOf(entry)] : [];
  } catch (error) {
    if (!(error instanceof UnprovedError && error.state === "erased")) {
      throw error;
    }
    yield { key, value: "erased", facts: "" };
  }
}

/**
 * @param {BlockDb} db
 * @param {Question} question
 * @param {Verdict} verdict
 * @returns {AsyncGenerator<Row>}
 */
async function* write(db, { call, table, writes }, verdict) {
  const options = { table, verdict };
  let done;
  if (call === "put") {
    const [{ key, value, seconds }] = writes;
    done = await db.put(key, String(value), { ...options, ttlSeconds: seconds || undefined });
  } else if (call === "batch") {
    done = await db.batch(
      writes.map(({ key, value }) => (value === null ? { type: "delete", key } : { type: "put", key, value })),
      options,
    );
  } else {
    done = await db.transact(
      async (transaction) => {
        for (const { key, value } of writes) {
          await (value === null ? transaction.delete(key, { table }) : transaction.put(key, value, { table }));
        }
        return transaction;
      },
      { verdict },
    );
  }
  for (const { key, sequence, height } of done.written ?? []) {
    yield { key: new TextDecoder().decode(key), value: "", facts: `${sequence} ${height}` };
  }
}

/** @type {(error: unknown, writes: boolean) => End} */
function endOf(error, writes) {
  if (error instanceof UnprovedError) {
    return "ALARM";
  }
  if (writes && (error instanceof RefusedError || error instanceof UnreachableError)) {
    return "NOT_WRITTEN";
  }
  return error instanceof BlockDbError ? "ERROR" : "CRASH";
}

/** @param {Task} task */
function connect({ url, token, keys, checkpoints, question }) {
  const notes = new Map(checkpoints.map((note) => [ledgerOf(note), note]));
  const db = new BlockDb(url, {
    token,
    keys: keys.join("\n"),
    proved: question.proved,
    fastGet: question.proved, // It accepts answers with and without a tail, so the lies reach both checks.
    checkpoints: {
      load: async (ledger) => notes.get(ledger),
      replace: async (ledger, expected, next) => notes.get(ledger) === expected && Boolean(notes.set(ledger, next)),
    },
    timeout: 120_000,
    retryFor: 0,
  });
  return { db, notes };
}

/** @type {ReturnType<typeof connect>} */
let client;

await serve(async (task) => {
  client = task.again ? client : connect(task);
  const [{ db, notes }, { question }] = [client, task];
  const verdict = new Verdict();
  const writes = ["put", "batch", "transaction"].includes(question.call);
  /** @type {Pick<Outcome, "end" | "rows" | "message">} */
  const outcome = { end: "ANSWER", rows: [], message: "" };
  try {
    for await (const row of (writes ? write : read)(db, question, verdict)) {
      outcome.rows.push(row);
    }
  } catch (error) {
    outcome.end = endOf(error, writes);
    outcome.message = String(outcome.end === "CRASH" && error instanceof Error ? error.stack : error);
  }
  return { ...outcome, unproved: [...verdict.unproved], checkpoints: [...notes.values()] };
});
