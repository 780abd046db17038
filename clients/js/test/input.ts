// The client acts on all its input, or refuses it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, FileDigest, OutcomeUnknownError, parseAuthor, quote, search, type Transaction } from "blockdb";
import { single } from "./servers.js";
import { all, Front } from "./support.js";

const table = "versions";
const ID = "5f0c3a9e1b7d2c44";

/** Calls a method as a program without types does. */
async function call(target: object, method: string, ...given: unknown[]): Promise<unknown> {
  const result = await Reflect.get(target, method).apply(target, given);
  return result?.next ? result.next() : result;
}

describe("input", { timeout: 120_000 }, () => {
  test("a put without a value does not write its options", async (t) => {
    const front = await Front.start(t);
    await assert.rejects(new BlockDb(front.url).put("k", { table, ifAbsent: true }), /options in place of a value/);
    assert.equal(front.asked.length, 0);
  });

  test("quote says what to do with a number", () => {
    assert.throws(() => quote(19.9 as never), /type number: write a number without quote/);
  });

  test("every call refuses what it would not act on, before it sends anything", async (t) => {
    const front = await Front.start(t);
    const db = new BlockDb(front.url);
    const before: Record<string, unknown[]> = {
      ...{ put: ["k", "v"], delete: ["k"], batch: [[]], transact: [() => {}], createTable: ["t"] },
      ...{ setProved: ["t", true], get: ["k"], history: ["k"], receipt: ["k"], bundle: ["id"] },
      ...{ request: ["tables"], requestText: ["tables"], setRule: ["t", "n > 0"], setImplicitTables: [true] },
      ...{ erase: ["k"], eraseRevisions: ["k"], createIndex: ["t", "by_n", "n"] },
    };
    for (const method of Object.getOwnPropertyNames(BlockDb.prototype).filter((name) => name !== "constructor")) {
      const given = before[method] ?? [];
      await assert.rejects(call(db, method, ...given, { tabel: "t" }), /has no option tabel: it takes/, method);
      await assert.rejects(call(db, method, ...given, { signal: 1 }), /signal .* must be an object/, method);
      await assert.rejects(call(db, method, ...given, "accounts"), /must be an object/, method);
    }
    for (const write of Object.keys(before).filter((name) => /^(put|del|batch|transact|create|set|erase)/.test(name))) {
      await assert.rejects(call(db, write, ...before[write], {}, { ifAbsent: true }), /no argument after/, write);
    }
    assert.ok(new BlockDb("http://127.0.0.1:1", { maxAnswerBytes: Infinity }));
    const digest = new FileDigest("0".repeat(64), 0, "");
    await assert.rejects(call(digest, "record", db, "invoice"), /options of record must be an object/);
    await assert.rejects(call(digest, "check", db, 17), /options of check must be an object/);
    await assert.rejects(call(digest, "record", db, {}, { table }), /no argument after/);
    for (const options of [
      ...[{ if_absent: true }, { ifAbsent: "no" }, { ifSequence: undefined }, { ttlSeconds: Number.NaN }],
      ...[{ table: null }, { onBehalfOf: undefined }, new Map([["ifAbsent", true]])],
    ]) {
      await assert.rejects(call(db, "put", "k", "v", options), TypeError);
    }
    for (const more of [{ type: "put", value: "v", onBehalfOf: "ann" }, { value: "v" }, { ttlSeconds: 1 }]) {
      await assert.rejects(call(db, "batch", [{ type: "delete", key: "k", ...more }]), /has no option/);
    }
    await assert.rejects(call(db, "batch", [{ type: "delete", key: "k" }], { ifSequence: 1 }), /has no option/);
    await assert.rejects(call({ search }, "search", [], { filter: "a = 1" }), /has no option filter/);
    assert.throws(() => Reflect.construct(BlockDb, [front.url, { key: "secret" }]), /has no option key/);
    assert.deepEqual(front.asked, []);
  });

  test("a transaction commits nothing after a write that failed, or if its function has not run", async () => {
    const { db } = await single;
    for (const given of [
      ["k", "v", { table, ifAbsent: true }],
      ["k", "v", { table }, { ttlSeconds: 1 }],
      ["k", 17],
      ["k", "v", { table: "_tx" }],
    ]) {
      const work = async (tx: Transaction) => {
        await tx.put("input/half", "v", { table });
        await assert.rejects(call(tx, "put", ...given));
      };
      await assert.rejects(db.transact(work));
    }
    await assert.rejects(
      db.transact(async function* (tx) {
        yield tx.put("input/half", "v", { table });
      }),
      /has not run/,
    );
    assert.equal(await db.get("input/half", { table }), undefined);
  });

  test("every write can name an end user", async () => {
    const { db } = await single;
    const ann = { onBehalfOf: "ann", reference: "INV/17#2" };
    for (const verify of [false, true]) {
      const prefix = `input/${verify}/`;
      const key = `${prefix}k`;
      await db.put(key, "1", { table, verify, ...ann });
      await db.delete(key, { table, verify, ...ann });
      await db.batch([{ type: "put", key, value: "2" }], { table, verify, ...ann });
      await db.transact((tx) => tx.put(key, "3", { table }), { verify, ...ann });
      await db.put(`${prefix}other`, "v", { table, verify, onBehalfOf: ID });

      const authors = (await all(db.history(key, { table }))).map(({ author = "" }) => parseAuthor(author));
      assert.deepEqual(authors, Array(4).fill({ principal: "", ...ann }));
      for (const [author, keys] of Object.entries({ ann: "k", "/ann#INV/17#2": "k", [`/${ID}`]: "other" })) {
        const changes = await all(db.diff({ table, prefix, author, verify }));
        assert.equal(changes.map((change) => Buffer.from(change.key).toString().slice(prefix.length)).join(), keys);
      }
      await assert.rejects(all(db.diff({ table, prefix, author: ID, verify })), /For the end user, ask for/);
    }
    for (const principal of ["", "ada", ID, "billing/ann", "/usr/bin/app", "/", "/ann#", `${ID.toUpperCase()}/ann`]) {
      assert.deepEqual(parseAuthor(principal), { principal });
    }
  });

  test("a search finds a substitute by the real name", async () => {
    const { url, keys } = await single;
    const db = new BlockDb(url, { keys });
    const substitutes = [
      ["eve#EXT#@corp", "eve%23EXT%23@corp"],
      [" a/%2F%\n", "%20a%2F%252F%%0A"],
      ["é".repeat(65), `${"é".repeat(42)}%FFc8a2666a1a2bceeac205744f944a3f5bdad0fb46`],
    ];
    for (const [i, [login, onBehalfOf]] of substitutes.entries()) {
      await db.put(`substitute/${i}`, "v", { table, onBehalfOf });
      for (const author of [login, `/${login}`]) {
        const changes = await all(db.diff({ table, prefix: "substitute/", author, verify: true }));
        assert.equal(changes.map((change) => Buffer.from(change.key).toString()).join(), `substitute/${i}`);
      }
    }
  });

  test("a search for a reference ignores the mark of a follower", async () => {
    const { url, keys } = await single;
    const db = new BlockDb(url, { keys });
    const marks = [" | may include a migration", " | may include earlier changes", " | may include a migration!"];
    for (const [i, mark] of marks.entries()) {
      await db.put(`marked/${i}`, "v", { table, onBehalfOf: "ann", reference: `T-17${mark}` });
    }
    const changes = await all(db.diff({ table, prefix: "marked/", author: "/ann#T-17", verify: true }));
    assert.equal(changes.map((change) => Buffer.from(change.key).toString()).join(), "marked/0,marked/1");
  });

  test("a write with another end user is not proved", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys });
    const ann = { onBehalfOf: "ann", reference: "T-17", verify: true };
    for (const [sent, written] of [
      ['"ann"', '"eve"'],
      ["T-17", "T-18"],
    ]) {
      front.answer = (asked) => front.passOn({ ...asked, body: asked.body.replace(sent, written) });
      const isCaught = (error: unknown) =>
        error instanceof OutcomeUnknownError && /another end user or reference/.test(String(error.cause));
      await assert.rejects(db.put("input/framed", "v", { table, ...ann }), isCaught);
      await assert.rejects(
        db.transact((tx) => tx.put("input/framed", "v", { table }), ann),
        isCaught,
      );
    }
  });
});
