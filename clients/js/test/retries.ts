import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { BlockDb, type Options, OutcomeUnknownError } from "blockdb";
import { reservePort } from "./ports.js";
import { Front, gate, type Outcome, problem } from "./support.js";

const COMMIT = `{"success":true,"ledger_id":"${"a".repeat(32)}","height":3,"block_hash":"${"b".repeat(64)}","timestamp":5,"results":[{"sequence_number":7}]}`;
const DONE = { status: 201, body: COMMIT };
const BUSY = problem(503, "NotReady");
const ABSENT = problem(404, "NotFound");

/** A client whose server gives these answers in order, and repeats the last one. */
async function answering(t: TestContext, outcomes: Outcome[], options?: Options) {
  const front = await Front.start(t);
  front.answer = () => outcomes[Math.min(front.asked.length, outcomes.length) - 1];
  const ids = () => front.asked.map((asked) => asked.headers["idempotency-key"]);
  return { db: new BlockDb(front.url, options), front, ids };
}

describe("retries", { timeout: 120_000 }, () => {
  test("a write is repeated under one id, and a put to a write-once table needs none", async (t) => {
    const { db, ids } = await answering(t, [
      "cut",
      problem(504, "Timeout", { retry_safe: true }),
      problem(500, "Internal"),
      DONE,
    ]);
    assert.equal((await db.delete("k", { table: "t" })).sequence, 7);
    await db.put("k", "v");
    await db.put("k", "v", { requestId: "mine" });
    await db.put("k", "v", { ifAbsent: true });
    const [first] = ids();
    assert.match(String(first), /^[0-9a-f]{32}$/);
    assert.deepEqual(ids().slice(0, 6), [first, first, first, first, undefined, "mine"]);
    assert.ok(ids()[6] && ids()[6] !== first);
  });

  test("the policies of tables are asked for once, and an unknown table gets an id", async (t) => {
    const tables = [
      { name: "once", policy: "write-once" },
      { name: "many", policy: "versioned" },
    ];
    const listed = { status: 200, body: JSON.stringify({ success: true, tables }) };
    const { db, ids } = await answering(t, [listed, DONE, DONE, problem(403, "Forbidden"), DONE]);
    for (const table of ["once", "many", "new", "new"]) {
      await db.put("k", "v", { table });
    }
    assert.deepEqual(ids().map(Boolean), [false, false, true, false, true, true]);
  });

  test("what may pass is repeated, and nothing else", async (t) => {
    for (const status of [408, 429, 502, 503, 504]) {
      const { db } = await answering(t, [problem(status, "Some"), ABSENT]);
      assert.equal(await db.get("k"), undefined);
    }
    for (const status of [400, 401, 403, 409, 413, 500, 507]) {
      const { db } = await answering(t, [problem(status, "Some"), ABSENT]);
      await assert.rejects(db.get("k"), { name: "RefusedError", code: "Some", status });
    }
    const { db } = await answering(t, [problem(504, "Timeout", { retry_safe: false }), DONE]);
    await assert.rejects(db.put("k", "v"), { name: "OutcomeUnknownError", retrySafe: false });
  });

  test("who has to wait too long is told at once", async (t) => {
    const { db } = await answering(t, [problem(503, "NotReady", {}, { "Retry-After": "3600" }), DONE]);
    await assert.rejects(db.put("k", "v"), { code: "NotReady", retryAfter: 3_600_000, retrySafe: true });
  });

  test("after a lost answer, only a refusal by the ledger says that nothing was written", async (t) => {
    const late = problem(503, "NotReady", {}, { "Retry-After": "3600" });
    for (const door of [problem(401, "Unauthorized"), problem(403, "Forbidden"), problem(507, "DiskFull"), late]) {
      const { db, ids } = await answering(t, ["cut", door]);
      const error = await db.delete("k").catch((error) => error);
      assert.ok(error instanceof OutcomeUnknownError && error.retrySafe);
      assert.equal(error.requestId, ids()[0]);
    }
    await assert.rejects((await answering(t, ["cut", ABSENT])).db.delete("k"), OutcomeUnknownError);
    await assert.rejects((await answering(t, ["cut", problem(412, "Failed")])).db.delete("k"), { code: "Failed" });
    const duplicate = problem(409, "DuplicateKey");
    const writer = await answering(t, ["cut", duplicate, problem(403, "Forbidden")]);
    await assert.rejects(writer.db.put("k", "v"), OutcomeUnknownError);
    const reader = await answering(t, ["cut", duplicate, { status: 200, body: '{"success":true}' }]);
    await assert.rejects(reader.db.put("k", "v"), { code: "DuplicateKey" });
  });

  test("only an answer that is certainly BlockDB's says that nothing was written", async (t) => {
    for (const status of [400, 403, 404, 409, 413, 429, 503, 520]) {
      for (const body of ["<html>", '{"success":false,"error":"Some","message":"m"}', problem(418, "Some").body]) {
        const { db } = await answering(t, [{ status, body }], { retryFor: 0 });
        await assert.rejects(db.put("k", "v"), OutcomeUnknownError, `${status} ${body}`);
        await assert.rejects(db.get("k"), { name: "RefusedError", foreign: true });
      }
    }
    const { db } = await answering(t, [{ status: 520, body: "<html>" }, DONE]);
    assert.equal((await db.put("k", "v")).sequence, 7);
  });

  test("a connection that ends in the TLS handshake has written nothing", async (t) => {
    const closing = createServer((socket) => socket.once("data", () => socket.end())).listen(0, "127.0.0.1");
    await once(closing, "listening");
    t.after(() => closing.close());
    const first = `https://127.0.0.1:${(closing.address() as AddressInfo).port}`;
    await assert.rejects(new BlockDb(first, { retryFor: 0 }).put("k", "v"), { name: "UnreachableError" });
    const { front } = await answering(t, [DONE]);
    assert.ok(await new BlockDb([first, front.url]).request("put", { body: {} }));
  });

  test("what has never arrived is known not to be written", async (t) => {
    const port = await reservePort();
    const down = new BlockDb(`http://localhost:${port}`, { retryFor: 100 });
    await assert.rejects(down.put("k", "v"), { name: "UnreachableError", message: /ECONNREFUSED/ });
    const { front } = await answering(t, [DONE]);
    await assert.rejects(new BlockDb(front.url.replace("http", "https")).put("k", "v"), { name: "UnreachableError" });
  });

  test("a mangled answer is no success", async (t) => {
    const changes = [
      ["7", "-7"],
      ["7", '"7"'],
      ["7", "77777777777777777777"],
      ["bb", "xy"],
      ["aa", ""],
      ["true", "1"],
      ["true", 'true,"success":true'],
    ];
    for (const body of [
      "",
      "null",
      "[1]",
      `${COMMIT}{}`,
      '{"a":'.repeat(5000),
      ...changes.map(([a, b]) => COMMIT.replace(a, b)),
    ]) {
      const { db } = await answering(t, [{ status: 200, body }], { retryFor: 0 });
      await assert.rejects(db.put("k", "v"), OutcomeUnknownError, body);
      await assert.rejects(db.get("k"), { name: "MalformedAnswerError" }, body);
    }
  });

  test("a listing fails if its cursor comes again", async (t) => {
    const body = '{"success":true,"entries":[],"revisions":[],"groups":[],"changes":[],"cursor":"c"}';
    const lists = [
      (db: BlockDb) => db.scan(),
      (db: BlockDb) => db.history("k"),
      (db: BlockDb) => db.find({ where: "n > 1" }),
      (db: BlockDb) => db.groups({ sum: "n" }),
      (db: BlockDb) => db.diff(),
    ];
    for (const list of lists) {
      const { db } = await answering(t, [{ status: 200, body }, { status: 200, body }, ABSENT]);
      await assert.rejects(list(db).next(), { name: "MalformedAnswerError", message: /makes no progress/ });
    }
  });

  test("an answer of another program does not mean that a key is absent", async (t) => {
    const { db } = await answering(
      t,
      [
        { status: 404, body: "<html>\u001b[2Jnothing" },
        problem(404, "NotFound", { reason: "NO_SUCH_PATH" }),
        { status: 302, body: "", headers: { Location: "/elsewhere" } },
      ],
      { retryFor: 0 },
    );
    await assert.rejects(db.get("k"), { code: "HTTP", message: /<html> \[2Jnothing/ });
    await assert.rejects(db.get("k"), { code: "HTTP" });
    await assert.rejects(db.get("k"), { name: "MalformedAnswerError", message: /redirect/ });
  });

  test("an answer has a longest time and a greatest length", async (t) => {
    const endless = await answering(t, [(response) => response.write("{")], { timeout: 50, retryFor: 0 });
    await assert.rejects(endless.db.get("k"), { name: "UnreachableError", message: /within 50 ms/ });
    await assert.rejects(endless.db.put("k", "v"), OutcomeUnknownError);
    const long = await answering(t, [{ status: 200, body: " ".repeat(100_000) }], {
      maxAnswerBytes: 50_000,
      retryFor: 0,
    });
    await assert.rejects(long.db.get("k"), /more than 50000 bytes/);
  });

  test("the client moves on to the next server, with the given fetch", async (t) => {
    const fronts = await Promise.all(
      [["cut" as const], [BUSY], [DONE]].map(async (one) => (await answering(t, one)).front),
    );
    const own = t.mock.fn(fetch);
    const db = new BlockDb(
      fronts.map((front) => front.url),
      { fetch: own },
    );
    await db.put("a", "v");
    await db.put("b", "v");
    assert.deepEqual([...fronts.map((front) => front.asked.length), own.mock.callCount()], [1, 1, 2, 4]);
  });

  test("a renewed token is tried once", async (t) => {
    let renewals = 0;
    const { db, front } = await answering(t, [problem(401, "Unauthorized")], { token: async () => `t${renewals++}` });
    await assert.rejects(db.put("k", "v"), { status: 401 });
    assert.deepEqual(
      front.asked.map((asked) => asked.headers.authorization),
      ["Bearer t0", "Bearer t2"],
    );
  });

  test("a token from a file may end with a line feed", async (t) => {
    const { db, front } = await answering(t, [DONE], { token: "secret\r\n" });
    await db.put("k", "v");
    assert.equal(front.asked[0].headers.authorization, "Bearer secret");
  });

  test("a signal ends a call", async (t) => {
    const { db, front } = await answering(t, []);
    const reason = new Error("enough");
    await assert.rejects(db.put("k", "v", { signal: AbortSignal.abort(reason) }), reason);
    assert.equal(front.asked.length, 0);
    const both = gate();
    front.answer = () => () => front.asked.length === 2 && both.open();
    const controller = new AbortController();
    const { signal } = controller;
    const ended = [
      assert.rejects(db.get("k", { signal }), reason),
      assert.rejects(db.delete("k", { signal }), { name: "OutcomeUnknownError", cause: reason }),
    ];
    await both.opened;
    controller.abort(reason);
    await Promise.all(ended);
  });

  test("wrong arguments send nothing", async (t) => {
    const { db, front } = await answering(t, [DONE]);
    for (const options of [{ keys: undefined }, { keys: "\n" }, { threshold: 2 }, { timeout: 0 }]) {
      assert.throws(() => new BlockDb(front.url, options), TypeError);
    }
    assert.throws(() => new BlockDb("localhost:8080"), TypeError);
    for (const call of [
      () => db.put("", "v"),
      () => db.put("\ud800", "v"),
      () => db.put("k", undefined as never),
      () => db.put("k", "v", { ifSequence: undefined }),
      () => db.put("k", "v", { requestId: "with space" }),
      () => db.batch([{ key: "k" } as never]),
      () => db.get("k", { verify: true }),
      () => db.receipt("k"),
      () => new BlockDb(front.url, { keys: "no key" }).put("k", "v"),
      () => new BlockDb(front.url, { token: "secret\nsecond" }).get("k"),
      () => new BlockDb(front.url, { token: "\n" }).get("k"),
    ]) {
      await assert.rejects(call, TypeError, String(call));
    }
    assert.equal(front.asked.length, 0);
  });
});
