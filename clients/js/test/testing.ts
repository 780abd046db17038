import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { BlockDb } from "blockdb";
import { startServer } from "blockdb/testing";

/** The variable is set only while the server is started, because other tests share this process. */
function startWith(t: TestContext, name: string, value: string) {
  const before = process.env;
  process.env = { BLOCKDB_JAVA_OPTS: "-XX:TieredStopAtLevel=1", BLOCKDB_CDS: "use", ...before, [name]: value };
  try {
    return startServer(t);
  } finally {
    process.env = before;
  }
}

describe("a server for a test", { timeout: 120_000 }, () => {
  test("is empty, has no settings of the machine, and ends with its test", async (t) => {
    let address = "";
    await t.test("the application's test", async (inner) => {
      const { db, url } = await startWith(inner, "BLOCKDB_AUTH_ENABLED", "true");
      assert.equal(await db.get("key"), undefined);
      await db.put("key", "value");
      await inner.test("may change the rules of all tables", async () => {
        assert.equal((await db.createTable("t", { policy: "versioned", require: "n > 0" })).require, "n > 0");
        await db.setImplicitTables(false);
        await assert.rejects(db.put("k", "{}", { table: "t" }), { reason: "RULE_VIOLATED" });
        await assert.rejects(db.put("k", "{}", { table: "typo" }), { reason: "NO_SUCH_TABLE" });
        assert.equal((await db.setRule("t", "")).require, undefined);
        const again = await db.createTable("t", { policy: "versioned", require: "n > 0" });
        assert.deepEqual([again.created, again.differences], [false, { require: "" }]);
        await db.put("k", "{}", { table: "t" });
      });
      address = url;
    });
    await assert.rejects(new BlockDb(address, { retryFor: 0 }).get("key"), { name: /Unreachable|Connect/ });
  });

  test("says why it does not start", async (t) => {
    await assert.rejects(startWith(t, "BLOCKDB_HOME", "nowhere"), /did not start: .*ENOENT/);
    await assert.rejects(startWith(t, "BLOCKDB_JAVA_OPTS", "-XX:+NoSuchOption"), /did not start: Unrecognized VM/);
  });
});
