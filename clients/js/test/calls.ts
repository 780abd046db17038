import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, quote } from "blockdb";
import { api, single } from "./servers.js";
import { all, Front, keysOf } from "./support.js";

const table = "versions";

describe("calls", { timeout: 120_000 }, () => {
  test("request reaches other routes, and sends a write only once", async (t) => {
    const front = await Front.start(t, (await single).url);
    const db = new BlockDb(front.url);
    const query = { table: "requested", format: "csv", key: "id" };
    const report = await db.request<{ imported: number }>("import", { query, body: new Blob(["id,n\na,1\n"]) });
    assert.equal(report.imported, 1);
    assert.equal((await db.request<{ status: string }>("/health/live")).status, "live");
    assert.match(await db.requestText("ledger/checkpoint"), /^blockdb\//);
    await assert.rejects(db.request("keys/a", { method: "PATCH", body: {} }), { name: "RefusedError" });

    front.answer = () => "cut";
    const asked = front.asked.length;
    await assert.rejects(db.request("put", { body: { key: "k", value: "v" } }), { name: "OutcomeUnknownError" });
    assert.equal(front.asked.length, asked + 1);
  });

  test("keys and values have any bytes", async () => {
    const { db } = await single;
    const texts = ["..", ".", "a/../b", "%2F", "\0", "?#+ &", "\ufeffé€😀", "k".repeat(64_000)];
    for (const key of [...texts.map((text) => Buffer.from(text)), Buffer.of(0xff, 0xff, 0xff, 0xfb, 0xef, 0xbe)]) {
      await db.put(key, key, { table: "bytes & more" });
      for (const verify of [true, false]) {
        const options = { table: "bytes & more", verify };
        const entry = await db.get(key, options);
        assert.deepEqual(
          [entry?.key, entry?.value, Boolean(entry?.proof)],
          [new Uint8Array(key), new Uint8Array(key), verify],
        );
        assert.deepEqual((await all(db.history(key, options)))[0].value, entry?.value);
        assert.deepEqual((await all(db.scan({ ...options, prefix: key }), 1))[0].key, entry?.key);
      }
    }
    await db.put("empty", "");
    assert.equal((await db.get("empty"))?.text(), "");
    const large = new Uint8Array(300_000).map((_, i) => i * 7);
    await db.put("large", large);
    assert.deepEqual((await db.get("large"))?.value, large);
  });

  test("the rules of tables and conditions refuse writes", async () => {
    const { db } = await single;
    const first = await db.put("once", "a");
    assert.deepEqual(await db.put("once", "a"), { ...first, existing: true });
    await assert.rejects(db.put("once", "b"), { name: "RefusedError", code: "DuplicateKey", status: 409 });
    const { sequence } = await db.put("if", "1", { table, ifAbsent: true });
    const refused = db.batch(
      [
        { type: "put", key: "beside", value: "x" },
        { type: "delete", key: "if", ifSequence: sequence - 1 },
      ],
      { table },
    );
    await assert.rejects(refused, { reason: "CONDITION_FAILED", currentSequence: sequence, operations: [1] });
    assert.equal(await db.get("beside", { table }), undefined);
    await db.delete("if", { table, ifSequence: sequence });
    await assert.rejects(db.delete("if", { table }), { name: "RefusedError" });
    assert.ok((await db.tables()).some((one) => one.name === table && one.policy === "versioned" && one.erasable));
  });

  test("a write whose answer is lost is done once", async (t) => {
    const front = await Front.start(t, (await single).url);
    front.on("batch", async (asked) => {
      front.answer = (next) => front.passOn(next);
      return front.passOn(asked).then(() => "cut");
    });
    const db = new BlockDb(front.url);
    assert.equal((await db.put("lost", "v", { table })).existing, true);
    assert.equal((await all(db.history("lost", { table }))).length, 1);
  });

  test("deleted, expired, erased and earlier values", async (t) => {
    const { db, url } = await single;
    const first = await db.put("life", "1", { table });
    await db.delete("life", { table });
    assert.equal(await db.get("life", { table }), undefined);
    assert.equal((await db.receipt("life", { table }))?.deleted, true);
    assert.equal((await db.get("life", { table, at: first.height }))?.text(), "1");
    assert.equal(await db.get("life", { table, at: first.height - 1 }), undefined);
    const { sequence } = await db.put("life", "2", { table, ttlSeconds: 3600 });
    const expiresAt = Number((await db.get("life", { table }))?.expiresAt);
    const clock = t.mock.method(Date, "now", () => expiresAt / 1000 + 1);
    assert.equal(await db.get("life", { table }), undefined);
    clock.mock.restore();
    await api(url, "erase", { table, key: "life", sequence_number: sequence, reason: "asked" });
    await assert.rejects(db.get("life", { table }), { name: "UnprovedError", state: "erased" });
    await assert.rejects(db.get("life", { table, verify: false }), { code: "Erased" });
    const history = await all(db.history("life", { table, pageSize: 1 }));
    assert.deepEqual(
      history.map((entry) => entry.deleted || (entry.value && entry.text())),
      ["1", true, null],
    );
    assert.deepEqual(await all(db.history("never", { table })), []);
  });

  test("lists are lazy, and show one moment", async (t) => {
    const front = await Front.start(t, (await single).url);
    const db = new BlockDb(front.url);
    const table = "lists";
    const { height } = await db.batch(
      [..."abcde"].map((key, n) => ({ type: "put", key, value: JSON.stringify({ n, name: `${key}'s` }) })),
      { table },
    );
    const scan = db.scan({ table, pageSize: 2 });
    assert.equal((await scan.next()).value?.keyText(), "a");
    assert.equal(front.asked.filter((asked) => asked.path.includes("scan")).length, 1);
    await db.put("f", "{}", { table });
    assert.equal(await keysOf(scan), "b c d e");
    const verified = (await single).db;
    assert.equal(await keysOf(verified.scan({ table, from: "b", to: "e", reverse: true, pageSize: 2 })), "d c b");
    assert.equal(await keysOf(verified.scan({ table, at: height, pageSize: 3 })), "a b c d e");
    assert.equal(await keysOf(verified.find({ table, where: "n >= 2", order: "n:desc", pageSize: 2 })), "e d c");
    assert.equal(await keysOf(verified.find({ table, where: `name = ${quote("b's")}` })), "b");
  });

  test("numbers keep their digits", async () => {
    const { db } = await single;
    const table = "money";
    await db.put("large", '{"total": 12345678901234567.89}', { table });
    await db.put("small", '{"total": 0.10, "more": [-1.5E3, 0, 1e-7], "text": "1: \\"2"}', { table });
    assert.deepEqual((await db.get("small", { table }))?.json(), { total: 0.1, more: [-1500, 0, 1e-7], text: '1: "2' });
    const large = await db.get("large", { table });
    assert.throws(() => large?.json(), RangeError);
    assert.deepEqual(large?.json(String), { total: "12345678901234567.89" });
    await assert.rejects(all(db.groups({ table, sum: "total" })), /verify: false/);
    const groups = await all(db.groups({ table, sum: "total", verify: false }));
    assert.deepEqual(groups, [{ count: 2, values: { "sum(total)": "12345678901234567.99" } }]);
  });
});
