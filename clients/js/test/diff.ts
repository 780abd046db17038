import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { BlockDb, type DiffOptions, fieldChanges, UnprovedError, Verdict } from "blockdb";
import { api, cluster, fork, single } from "./servers.js";
import { all, Front, keysOf, problem } from "./support.js";

/** Everything that a plain and a verified call must agree on. */
async function rows(db: BlockDb, options: DiffOptions) {
  return (await all(db.diff(options))).map((row) => ({
    ...row,
    key: Buffer.from(row.key).toString(),
    ...Object.fromEntries(
      (["before", "after", "previous"] as const).map((name) => [name, [row[name]?.sequence, row[name]?.value?.join()]]),
    ),
    events: row.events.map(({ kind, sequence, timestamp, author }) => ({ kind, sequence, timestamp, author })),
  }));
}

/** Writes a change of each kind, and returns the time before them. */
async function history(url: string, table: string): Promise<string> {
  const db = new BlockDb(url);
  const put = (key: string, n: number, ttlSeconds?: number) => db.put(key, `{"n":${n}}`, { table, ttlSeconds });
  await db.createTable(table, { policy: "versioned", erasable: true, proved: true });
  const secret = await put("old", 1);
  await db.delete("old", { table });
  for (const key of ["back", "changed", "deleted", "same"]) {
    await put(key, 1);
  }
  // It must still live when it gets its block, also on a busy machine.
  const { timestamp } = await put("expired", 1, 5);
  for (const key of ["added", "back", "changed"]) {
    await put(key, 2.5);
  }
  await put("back", 1);
  await db.delete("deleted", { table });
  await api(url, "erase", { table, key: "old", sequence_number: secret.sequence, reason: "asked for" });
  while (await db.get("expired", { table })) {
    await setTimeout(50);
  }
  return new Date(Math.floor(timestamp / 1000)).toISOString().replace("Z", `${String(timestamp).slice(-3)}Z`);
}

describe("diff", { timeout: 240_000, concurrency: true }, () => {
  const sites = {
    alone: single,
    "with shards": cluster.then(({ urls, keys }) => ({ url: urls[0], keys: keys.flat() })),
  };
  for (const [name, site] of Object.entries(sites)) {
    test(`plain, verified and proved calls agree, ${name}`, async () => {
      const { url, keys } = await site;
      const table = "books";
      const from = await history(url, table);
      const [plain, ...checking] = [{}, { keys }, { keys, proved: true }].map((options) => new BlockDb(url, options));
      const found = await rows(plain, { table, from, pageSize: 2 });
      assert.equal(
        found.map(({ key, kind }) => `${key}:${kind}`).join(" "),
        "added:added back:changed changed:changed deleted:deleted expired:expired old:erased",
      );
      assert.deepEqual([found[1].fields, found[2].fields], [[], [{ field: "n", before: "1", after: "2.5" }]]);
      assert.deepEqual(await plain.diffTotals({ table, from, sum: "n" }), {
        ...{ added: 1, changed: 2, deleted: 1, expired: 1, erased: 1, currencies: [] },
        sums: [{ field: "n", before: "4", after: "6.0", unreadable: 0 }],
      });
      const questions: DiffOptions[] = [
        { from, pageSize: 4 },
        { from: "2001-01-01", to: from, fromKey: "e" },
        { from: name === "alone" ? 1 : "1.1", prefix: "e" },
        { kinds: ["changed"], where: "n > 2", toKey: "d" },
      ];
      for (const db of checking) {
        for (const question of questions) {
          const verdict = new Verdict();
          assert.deepEqual(await rows(db, { table, verdict, ...question }), await rows(plain, { table, ...question }));
          assert.equal(verdict.unproved.has("complete"), db === checking[0]);
        }
      }
      for (const db of [plain, ...checking]) {
        const then = { table, at: from, sinceExpired: true };
        assert.equal(await keysOf(db.scan({ table, at: from, from: "d" })), "deleted same");
        assert.equal(await keysOf(db.scan({ ...then, from: "d", pageSize: 1 })), "deleted expired same");
        assert.ok(await db.get("expired", then));
      }
    });
  }

  test("all readers of a filter report the same gaps", async (context) => {
    const { url, keys } = await single;
    const asked = { table: "gaps", where: "n > 1" };
    const [plain, ...checking] = [{}, { keys }, { keys, proved: true }].map((options) => new BlockDb(url, options));
    await plain.createTable(asked.table, { policy: "versioned", proved: true });
    for (const [key, value] of ['{"n":2}', '{"n":"3"}', "{}"].entries()) {
      await plain.put(String(key), value, { table: asked.table });
    }
    const gaps: unknown[] = [];
    const onGaps = (found: unknown[]) => gaps.push(...found);
    await all(plain.find({ ...asked, onGaps }));
    await all(plain.diff({ ...asked, onGaps }));
    const found = new Verdict();
    await all(checking[0].find({ ...asked, verdict: found }));
    assert.ok(found.unproved.has("gaps"));
    await plain.diffTotals({ ...asked, onGaps });
    for (const db of checking) {
      const verdict = new Verdict();
      assert.equal((await all(db.diff({ ...asked, onGaps, verdict }))).length, 1);
      assert.ok(verdict.unproved.has("gaps"));
    }
    assert.deepEqual(gaps, Array(5).fill({ field: "n", missing: 1, unreadable: 1 }));

    const older = await Front.start(context, url);
    older.alter("/diff", (body) => JSON.stringify({ ...JSON.parse(body), gaps: undefined }));
    assert.equal((await all(new BlockDb(older.url, { keys }).diff(asked))).length, 1);
    await assert.rejects(all(new BlockDb(older.url).diff({ ...asked, onGaps })), /upgrade the server/);
  });

  test("an entry of several users causes a warning, and no verified list clears a user", async (context) => {
    const { url, keys } = await single;
    const [plain, table] = [new BlockDb(url), "several"];
    await plain.createTable(table, { policy: "versioned", proved: true });
    for (const [key, onBehalfOf] of ["ann", "several users", "ann", "ann"].entries()) {
      await plain.put(String(key), "v", { table, onBehalfOf, reference: key === 1 ? "T-1 | also T-2" : "T-2" });
    }
    const list = plain.diff({ table, author: "ann", pageSize: 1 });
    assert.equal((await all(list)).length, 3);
    assert.match(list.warnings.join(), /several users/);
    const silent = await Front.start(context, url);
    silent.alter("/diff", (body) => JSON.stringify({ ...JSON.parse(body), warnings: [] }));
    for (const db of [new BlockDb(url, { keys }), new BlockDb(silent.url, { keys, proved: true })]) {
      for (const author of ["ann", "/ann#T-2"]) {
        await assert.rejects(all(db.diff({ table, author, pageSize: 1 })), { code: "EntriesLeftOut" });
      }
      assert.equal((await all(db.diff({ table, author: "several users" }))).length, 1);
      assert.deepEqual(await all(db.diff({ table, author: "/ann#T-3" })), []);
      assert.deepEqual(await all(db.diff({ table, author: "ann", kinds: ["deleted"] })), []);
    }
    await plain.put("4", "v", { table, onBehalfOf: "cy", reference: "overrules another user | also T-3" });
    await plain.put("5", "v", { table, onBehalfOf: "ann", reference: "T-3" });
    const proved = new BlockDb(silent.url, { keys, proved: true });
    await assert.rejects(all(proved.diff({ table, author: "/ann#T-3" })), { code: "EntriesLeftOut" });
  });

  test("a proved list leaves a bare name open if it passes over a principal", async () => {
    const { url, token } = await fork;
    const keys = await api(url, "ledger/keys", undefined, `Bearer ${token}`);
    const [db, table] = [new BlockDb(url, { keys, token, proved: true }), "named"];
    await db.createTable(table, { policy: "versioned", proved: true });
    await db.put("a", "v", { table, onBehalfOf: "ann" });
    for (const [author, expected] of Object.entries({ ann: [1, false], jonas: [0, true], "/jonas": [0, false] })) {
      const verdict = new Verdict();
      const { length } = await all(db.diff({ table, author, verdict }));
      assert.deepEqual([length, verdict.unproved.has("author")], expected, author);
    }
  });

  test("each list passes on the breaks", async (context) => {
    const { url, keys } = await single;
    const [plain, table] = [new BlockDb(url), "warned"];
    await plain.createTable(table, { policy: "versioned", proved: true });
    await plain.put("a", "v", { table });
    const front = await Front.start(context, url);
    const [verified, proved] = [false, true].map((proved) => new BlockDb(front.url, { keys, proved }));
    for (const [route, list] of [
      ["/diff", verified.diff({ table })],
      ["/diff", proved.diff({ table })],
      ["/history", verified.history("a", { table })],
      ["/breaks", proved.history("a", { table })],
    ] as const) {
      front.alter(route, (body) => JSON.stringify({ ...JSON.parse(body), breaks: ["A break."] }));
      await list.next();
      assert.deepEqual(list.breaks, ["A break."]);
    }
    for (const [reason, warnings] of Object.entries({ NO_SUCH_PATH: 0, OTHER: 1 })) {
      const refusing = await Front.start(context, url);
      refusing.on("/breaks", async () => problem(404, "NotFound", { reason }));
      const list = new BlockDb(refusing.url, { keys, proved: true }).history("a", { table });
      assert.deepEqual([(await all(list)).length, list.breaks.length], [1, warnings]);
    }
  });

  test("a warning is logged once, and a listener that throws does not cost the answer", async (context) => {
    const { url, keys, db } = await single;
    const table = "logged";
    await db.put("a", "v", { table });
    const past = { table, at: new Date(Date.now() + 1) };
    const warn = context.mock.method(console, "warn", () => {});
    const error = context.mock.method(console, "error", () => {});
    const logged = () =>
      warn.mock.calls.map((call) => String(call.arguments[0])).filter((text) => text.includes(table));
    const front = await Front.start(context, url);
    front.alter("/breaks", (body) => JSON.stringify({ ...JSON.parse(body), breaks: ["A break."] }));
    const client = new BlockDb(front.url, { keys });
    await client.get("a", { table });
    assert.deepEqual(logged(), []);
    await client.get("a", past);
    assert.deepEqual((await client.scan(past).page()).breaks, ["A break."]);
    assert.ok(await new BlockDb(front.url, { keys, onWarning: assert.fail }).get("a", past));
    assert.deepEqual([logged(), error.mock.callCount()], [["Table logged: A break."], 1]);
  });

  test("a proved table gets no tick from a server that refuses version 4", async (context) => {
    const { url, keys, db } = await single;
    const table = "older";
    await db.createTable(table, { policy: "versioned", proved: true });
    await db.put("a", "v", { table });
    const front = await Front.start(context, url);
    front.on("version=4", async () => problem(400, "InvalidRequest", { message: "unknown query parameter 'version'" }));
    assert.equal((await db.evidenceFile({ table })).verdict.mark, "tick");
    assert.equal((await new BlockDb(front.url, { keys }).evidenceFile({ table })).verdict.mark, "old");
  });

  test("a server can hide a change only from a list that is its word", async (context) => {
    const { url, keys } = await single;
    const asked = { table: "hidden", from: await history(url, "hidden") };
    const front = await Front.start(context, url);
    front.alter("/diff", (body) => JSON.stringify({ ...JSON.parse(body), changes: [] }));
    assert.equal((await rows(new BlockDb(front.url, { keys }), asked)).length, 0);
    const verdict = new Verdict();
    assert.equal((await rows(new BlockDb(front.url, { keys, proved: true }), { ...asked, verdict })).length, 5);
    assert.ok(verdict.unproved.has("erasures"));
  });

  test("a period whose end the server does not name is not proved", async (context) => {
    const { url, keys } = await single;
    const table = "endless";
    await new BlockDb(url).createTable(table, { policy: "versioned", proved: true });
    const front = await Front.start(context, url);
    front.on("/ledger/moment", () => problem(405, "MethodNotAllowed"));
    for (const from of [undefined, 1]) {
      await assert.rejects(rows(new BlockDb(front.url, { keys, proved: true }), { table, from }), UnprovedError);
    }
  });

  test("fields keep their digits, and an ambiguous value has none", () => {
    const between = (one: string, other: string) => fieldChanges(Buffer.from(one), Buffer.from(other));
    assert.deepEqual(
      between('{"a": {"b c": 1.10, "d": [1, {"e": "2"}]}, "f": {}}', '{"f": {}, "a": {"b c": "1.10"}}'),
      [
        { field: 'a."b c"', before: "1.10", after: '"1.10"' },
        { field: "a.d", before: '[1,{"e":"2"}]', after: undefined },
      ],
    );
    for (const value of ["[]", "{", '{"a": 1, "a": 2}']) {
      assert.equal(between("{}", value), undefined);
    }
  });
});
