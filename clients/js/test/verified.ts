// Verified writes, moments and missing values.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, OutcomeUnknownError, search, UnprovedError, Verdict } from "blockdb";
import { checkState, parseSigners } from "blockdb/verifier";
import { api, cluster, fork, single } from "./servers.js";
import { all, Front, keyIn, keysOf, problem } from "./support.js";

const NO_ROUTE = problem(404, "NotFound", { reason: "NO_SUCH_PATH" });

/** A time in ISO 8601 with its microseconds. */
const timeOf = (micros: number) =>
  new Date(Math.floor(micros / 1000)).toISOString().replace("Z", `${String(micros % 1000).padStart(3, "0")}Z`);

/** Makes a front change the requests to a route. */
function change(front: Front, route: string, from: string | RegExp, to: string): void {
  front.on(route, (asked) =>
    front.passOn({ ...asked, path: asked.path.replace(from, to), body: asked.body.replace(from, to) }),
  );
}

describe("verified writes", { timeout: 240_000 }, () => {
  const options = { table: "versions", verify: true };

  test("give the places that receipts have", async () => {
    const { db, keys } = await single;
    const verdict = new Verdict();
    const commit = await db.batch(
      [
        { type: "put", key: "paid", value: "120", ttlSeconds: 3600 },
        { type: "put", key: "paid", value: "", table: "default" },
      ],
      { ...options, verdict },
    );
    const deleted = await db.delete("paid", options);
    const { written } = await db.transact(
      async (tx) => {
        await tx.put("paid", "1", options);
        await tx.put("paid", "2", options);
        await tx.put("passing", "1", options);
        await tx.delete("passing", options);
        await tx.put("paid", "");
        return tx;
      },
      { verify: true },
    );
    const places = [...(commit.written ?? []), ...(deleted.written ?? []), ...(written ?? [])];
    assert.deepEqual(
      places.filter(({ key }) => key.length === 4).map((one) => one.deleted || (one.existing ? "existing" : "new")),
      ["new", "new", true, "new", "existing"],
    );
    for (const { table, key, sequence, height, timestamp } of places) {
      const entry = await db.receipt(key, { table, sequence });
      assert.deepEqual([entry?.height, entry?.timestamp], [height, timestamp]);
    }
    const block = await db.request<{ block_hash: string }>(`ledger/blocks/${commit.height}`);
    assert.equal(commit.blockHash, block.block_hash);
    assert.deepEqual([[...verdict.keys], verdict.sentences()], [[keys.trim()], []]);
    assert.equal((await db.put("paid", "", { verify: true })).existing, true);
    await assert.rejects(db.put("paid", "other", { verify: true }), { name: "RefusedError", code: "DuplicateKey" });
  });

  test("that are changed or dropped on their way may have been done", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys });
    const put = (more = {}) => db.put("abc", "123", { ...options, ...more });
    const unproved = (message: RegExp) => (error: unknown) =>
      error instanceof OutcomeUnknownError && error.cause instanceof UnprovedError && message.test(error.message);
    const old = await put({ requestId: "old" });
    change(front, "batch", btoa("123"), btoa("124"));
    await assert.rejects(put(), unproved(/not the one that was written/));
    change(front, "batch", '"ttl_seconds":3600', '"ttl_seconds":360');
    await assert.rejects(put({ ttlSeconds: 3600 }), unproved(/another expiry/));
    front.on("batch", async (asked) => {
      await front.passOn(asked);
      return front.passOn({ ...asked, headers: { ...asked.headers, "idempotency-key": "old" } });
    });
    await assert.rejects(put(), unproved(/another request/));
    const results = [{ sequence_number: old.sequence }];
    const claim = {
      ...old,
      written: undefined,
      success: true,
      existing: true,
      ledger_id: old.ledgerId,
      block_hash: old.blockHash,
      results,
    };
    front.on("batch", () => ({ status: 200, body: JSON.stringify(claim) }));
    await assert.rejects(put({ requestId: "dropped" }), unproved(/only an older entry.*requestId dropped/));

    front.on("written", () => NO_ROUTE);
    const asked = front.asked.length;
    await assert.rejects(new BlockDb(front.url, { keys }).put("k", "v", options), /too old.*nothing was written/);
    assert.equal(front.asked.length, asked + 1);
  });

  test("take one request, unless the answer lacks valid proofs", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys });
    const routes = async () => {
      front.asked.length = 0;
      await db.put("counted", "v", options);
      return front.asked.map(({ path }) => path.split("?")[0].split("/").at(-1));
    };
    await routes();
    assert.deepEqual(await routes(), ["batch"]);
    front.alter("batch", (body) => body.replaceAll(/(?<="proof":\[").{8}/g, "AAAAAAAA"));
    assert.deepEqual(await routes(), ["batch", "consistency"]);
    change(front, "batch", "_signatures", "_ignored");
    assert.deepEqual(await routes(), ["batch", "written", "consistency"]);
    front.alter("_signatures=1", (body) => body.replace("— ", "— x"));
    assert.ok((await routes()).includes("written"));
    assert.deepEqual(await routes(), ["batch"]);
  });

  test("need no right to read", async () => {
    const { url, token } = await fork;
    const admin = (path: string, body: object) => api(url, path, body, `Bearer ${token}`).then(JSON.parse);
    const { principal } = await admin("auth/principals", { name: "till", role: "writer" });
    const keys = await api(url, "ledger/keys", undefined, `Bearer ${token}`);
    const writer = new BlockDb(url, { keys, token: (await admin("auth/tokens", { principal: principal.id })).token });
    assert.equal((await writer.put("by the till", "v", options)).written?.length, 1);
    await assert.rejects(writer.get("by the till", options), { code: "Forbidden" });
  });
});

describe("a moment", { timeout: 240_000 }, () => {
  for (const proved of [false, true]) {
    test(`is part of the question of a ${proved ? "proved" : "verified"} read`, async (t) => {
      const { url, keys } = await single;
      const front = await Front.start(t, url);
      const db = new BlockDb(front.url, { keys, proved });
      const table = `moments-${proved}`;
      await db.createTable(table, { policy: "versioned", proved: true });
      const [first, second] = [await db.put("k", "1", { table }), await db.put("k", "2", { table })];
      const read = async (at: string | number | Date) => {
        const verdict = new Verdict();
        const entry = await db.get("k", { table, at, verdict });
        return [entry?.text(), verdict.unproved.has("time")];
      };
      const then = timeOf(second.timestamp - 1);
      assert.deepEqual(await read(then), ["1", false]);
      assert.deepEqual(await read(timeOf(second.timestamp)), ["2", false]);
      assert.deepEqual(await read(new Date().toISOString().slice(0, 10)), ["2", false]);
      assert.deepEqual(await read(timeOf(first.timestamp - 1)), [undefined, false]);
      assert.equal((await all(db.history("k", { table, at: then }))).length, 1);
      for (const missing of [new Date(Date.now() + 3_600_000), second.height + 1_000_000]) {
        await assert.rejects(read(missing), { name: "RefusedError", reason: "NO_SUCH_MOMENT" });
      }
      await assert.rejects(read("yesterday"), TypeError);

      change(front, "/moment?", /at=[^&]+/, `at=${timeOf(second.timestamp)}`);
      await assert.rejects(read(then), { name: "UnprovedError", message: /is later than the time/ });
      change(front, "/moment?", /at=[^&]+/, `at=${timeOf(first.timestamp - 1)}`);
      await assert.rejects(read(then), { name: "UnprovedError", message: /is not later than the time/ });
      front.on("/moment?", () => NO_ROUTE);
      if (proved) {
        await assert.rejects(read(then), { name: "UnprovedError", message: /prove the time.*upgrade the server/ });
      } else {
        assert.deepEqual(await read(then), ["1", true]);
      }
    });
  }

  test("over shards has whole transactions", async (t) => {
    const { urls, keys } = await cluster;
    const front = await Front.start(t, urls[0]);
    const [verified, proved] = [false, true].map((proved) => new BlockDb(front.url, { keys: keys.flat(), proved }));
    const table = "transfers";
    const both = [0, 1].map((shard) => keyIn(table, shard));
    await proved.createTable(table, { policy: "versioned", proved: true });
    const put = (key: string, n: number) => ({ type: "put", table, key, value: `{"n":${n}}` }) as const;
    const batch = await proved.batch([put(both[0], 100), put(both[1], 0)], { verify: true });
    assert.equal((await proved.bundle(String(batch.transactionId))).writes.length, 2);
    const { id, written = [] } = await proved.transact(
      async (tx) => {
        await Promise.all(both.map((key) => tx.put(key, '{"n":50}', { table })));
        return tx;
      },
      { verify: true },
    );
    // The cut has the commit, and ends before the other shard has finished.
    const home = (await proved.bundle(id)).writes[0].ledgerId;
    const cut = written.map(({ ledgerId, height }) => (ledgerId === home ? height : height - 1));
    const late = both[written.findIndex(({ ledgerId }) => ledgerId !== home)];
    const at = cut.join(".");
    for (const db of [verified, proved]) {
      const verdict = new Verdict();
      const { groups } = await search(db.scan({ table, at, verdict }), { groupBy: "n" });
      assert.deepEqual(groups, [{ count: 2, values: { n: "50" } }]);
      assert.ok(verdict.unproved.has("transactions"));
      assert.equal((await db.get(late, { table, at }))?.text(), '{"n":50}');
      assert.equal((await all(db.history(late, { table, at }))).length, 2);
    }

    const signers = await parseSigners(keys.flat().map((key) => [key]));
    for (const [asked, question, count] of [
      [{}, { table, kind: "range", key: new Uint8Array(), cut }, 2],
      [{ get: late }, { table, kind: "key", key: Buffer.from(late), cut }, 1],
    ] as const) {
      const file = await proved.stateProof({ table, at, ...asked });
      const values = (await checkState(file, question, signers, 1)).flatMap((page) => page.revisions);
      assert.deepEqual(
        values.map(({ value }) => Buffer.from(value ?? []).toString()),
        Array(count).fill('{"n":50}'),
      );
      await assert.rejects(
        checkState(file.replace(/.*\n(.*\n)$/, "$1"), question, signers, 1),
        /receipt of entry \d+ is missing/,
      );
    }

    // A file of the present has whole transactions. It names its cut only if its checker needs that.
    const whole = { table, kind: "range", key: new Uint8Array() } as const;
    assert.doesNotMatch(await proved.stateProof({ table }), /"cut"/);
    const writer = new BlockDb(urls[0], { keys: keys.flat(), proved: true });
    let overwritten: Promise<unknown> | undefined;
    front.on("/state/scan", async (asked) => {
      const page = await front.passOn(asked);
      overwritten ??= writer.batch(both.map((key) => put(key, 7))).then(() => all(writer.scan({ table })));
      return overwritten.then(() => page);
    });
    const pages = await checkState(await proved.stateProof({ table }), whole, signers, 1);
    assert.deepEqual(
      pages.flatMap((page) => page.revisions).map(({ value }) => Buffer.from(value ?? []).toString()),
      ['{"n":50}', '{"n":50}'],
    );

    front.on("/moment?", () => NO_ROUTE);
    assert.equal(await keysOf(proved.scan({ table })), [...both].sort().join(" "));
    for (const db of [verified, proved]) {
      await assert.rejects(all(db.scan({ table, at })), { name: "UnprovedError", message: /upgrade the server/ });
    }
  });
});

describe("a missing value", { timeout: 240_000 }, () => {
  for (const proved of [false, true]) {
    test(`is erased only with a receipt for that, ${proved ? "proved" : "verified"}`, async (t) => {
      const { url, keys } = await single;
      const front = await Front.start(t, url);
      const db = new BlockDb(front.url, { keys, proved });
      const table = `erasable-${proved}`;
      await db.createTable(table, { policy: "versioned", erasable: true, proved: true });
      const { height } = await db.batch(
        [..."abcdefghij"].map((key) => ({ type: "put", table, key, value: '{"n":1}' })),
      );
      const during = db.scan({ table, pageSize: proved ? 8 : 10 });
      await during.next();
      await api(url, "erase", { table, key: "j", reason: "asked" });
      const last = (await all(during)).at(-1);
      assert.deepEqual([last?.state, last?.proof?.erasure?.json<{ reason: string }>().reason], ["erased", "asked"]);
      const sum = async () => (await search(db.scan({ table }), { sum: "n" })).groups[0].values["sum(n)"];
      const gets = (state: string) =>
        Promise.all(
          [undefined, height].map((at) => assert.rejects(db.get("j", { table, at }), { name: "UnprovedError", state })),
        );
      await gets("erased");
      assert.equal(await sum(), "9");

      front.on("_erasures", () => problem(404, "NotFound"));
      await gets("withheld");
      assert.equal((await all(db.scan({ table }))).at(-1)?.state, "withheld");
      await assert.rejects(sum(), { name: "UnprovedError", state: "withheld" });
    });
  }
});

describe("a verified list", { timeout: 240_000 }, () => {
  test("has only rows that the question and the client's clock allow", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys });
    const table = "asked";
    await db.createTable(table, { policy: "versioned" });
    await db.batch(
      [1, 2].map((n) => ({ type: "put", table, key: `k${n}`, value: `{"n":${n}}`, ttlSeconds: n * 3600 })),
    );
    change(front, "find", /(where|order)=[^&]+&/, "");
    for (const asked of [{ where: "n = 2" }, { order: "n:desc" }]) {
      await assert.rejects(all(db.find({ table, ...asked })), /not asked for, or is out of order/);
    }
    const later = Date.now() + 5_400_000;
    t.mock.method(Date, "now", () => later);
    assert.equal(await keysOf(db.scan({ table })), "k2");
  });
});

test("the answer about another key is refused, with its evidence if it has some", async (t) => {
  const { url, keys } = await single;
  const front = await Front.start(t, url);
  const db = new BlockDb(front.url, { keys });
  await db.put("abc", "v");
  front.on("/", (asked) => front.passOn({ ...asked, path: asked.path.replace(btoa("xyz"), btoa("abc")) }));
  await assert.rejects(db.get("xyz"), { name: "UnprovedError", evidence: /"key":"YWJj"/ });
  await assert.rejects(db.get("xyz", { verify: false }), { name: "MalformedAnswerError" });
});
