import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, type Transaction } from "blockdb";
import { single } from "./servers.js";
import { all, Front, keysOf, problem } from "./support.js";

const table = "versions";

describe("transactions", { timeout: 120_000 }, () => {
  test("the function runs again after a conflict", async () => {
    const { db } = await single;
    await db.put("counter", "1", { table });
    let runs = 0;
    const id = await db.transact(async (tx) => {
      const seen = Number((await tx.get("counter", { table }))?.text());
      if (++runs === 1) {
        await db.put("counter", "10", { table });
      }
      await tx.put("counter", String(seen + 1), { table });
      return tx.id;
    });
    assert.deepEqual([runs, (await db.get("counter", { table }))?.text()], [2, "11"]);
    assert.deepEqual(
      (await db.bundle(id)).writes.map((write) => Buffer.from(write.key).toString()),
      ["counter"],
    );
  });

  test("overlapping transactions lose no update", async () => {
    const { db } = await single;
    const increment = async (tx: Transaction, forUpdate: boolean) => {
      const entry = await tx.get("sum", { table, forUpdate });
      await tx.put("sum", String(Number(entry?.text() ?? 0) + 1), { table });
    };
    await Promise.all([0, 1, 2, 3, 4, 5].map((i) => db.transact((tx) => increment(tx, i % 2 === 0))));
    assert.equal((await db.get("sum", { table }))?.text(), "6");
  });

  test("it reads its own writes, in the order of the calls", async () => {
    const { db } = await single;
    await db.batch(
      ["own/a", "own/b"].map((key) => ({ type: "put", key, value: "old" })),
      { table },
    );
    const ended = await db.transact(async (tx) => {
      const [, , own] = await Promise.all([
        tx.put("own/c", "new", { table }),
        tx.delete("own/a", { table }),
        tx.get("own/c", { table }),
      ]);
      assert.equal(own?.text(), "new");
      assert.equal(await keysOf(tx.scan({ table, prefix: "own/", pageSize: 1 })), "own/b own/c");
      return tx;
    });
    await assert.rejects(ended.get("own/a"), /has ended/);
    assert.equal(
      await db.transact((tx) => keysOf(tx.scan({ table, prefix: "own/" })), { readOnly: true }),
      "own/b own/c",
    );
  });

  test("nothing is written if the function throws, or if a write was refused", async () => {
    const { db } = await single;
    const failure = new Error("not enough money");
    const throwing = db.transact(async (tx) => {
      await tx.put("half", "v", { table });
      throw failure;
    });
    await assert.rejects(throwing, failure);
    const careless = db.transact(async (tx) => {
      await tx.put("half", "v", { table });
      await tx.put("k", "v", { table: "_reserved" }).catch(() => {});
    });
    await assert.rejects(careless, { name: "RefusedError" });
    assert.equal(await db.get("half", { table }), undefined);
  });

  test("a lost write begins again, and a lost commit does not", async (t) => {
    const front = await Front.start(t, (await single).url);
    const db = new BlockDb(front.url);
    const late = problem(503, "NotReady", {}, { "Retry-After": "3600" });
    const count = (action: string) => front.asked.filter((asked) => asked.path.endsWith(action)).length;
    front.answer = async (asked) => {
      const reply = await front.passOn(asked);
      if (asked.path.endsWith("/commit")) {
        return count("/commit") === 1 ? "cut" : late;
      }
      return asked.path.endsWith("/put") && count("/put") === 1 ? "cut" : reply;
    };
    await db.transact((tx) => tx.put("settled", "v", { table }));
    assert.deepEqual(["/tx", "/put", "/rollback"].map(count), [2, 2, 1]);
    assert.equal((await all(db.history("settled", { table }))).length, 1);

    front.on("/commit", () => problem(504, "Timeout", { retry_safe: false }));
    await assert.rejects(
      db.transact((tx) => tx.put("open", "v", { table })),
      { name: "OutcomeUnknownError", retrySafe: false },
    );
    assert.equal(count("/tx"), 3);
  });
});
