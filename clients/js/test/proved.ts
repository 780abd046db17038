// The mode proved. A server writes one root a second for each table, so each test has its own table, and all run together.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, type CheckpointStore, type Entry, Verdict } from "blockdb";
import { checkState, keysIn, parseSigners } from "blockdb/verifier";
import { api, cluster, fork, single } from "./servers.js";
import { all, base64, Front, keyIn, keysOf, problem } from "./support.js";

const unproved = (message: RegExp) => ({ name: "UnprovedError", message });
const texts = async (entries: AsyncIterable<Entry>) => (await all(entries)).map((one) => one.value && one.text());

/** With this store, only the client's own writes can show that an answer is old. */
const forgetful: CheckpointStore = { load: async () => undefined, replace: async () => true };

/** Creates a proved table, and writes the value "1" under each key. */
async function fill(db: BlockDb, table: string, keys: Iterable<string>) {
  await db.createTable(table, { policy: "versioned", proved: true });
  return db.batch(
    [...keys].map((key) => ({ type: "put", key, value: "1" })),
    { table },
  );
}

/** Makes a front answer a changed question. */
function redirect(front: Front, from: string | RegExp, to: string): void {
  front.on("/state/", (asked) => front.passOn({ ...asked, path: asked.path.replace(from, to) }));
}

describe("proved reads", { timeout: 240_000, concurrency: true }, () => {
  test("newest, absent, complete, and at a past block", async () => {
    const { url, keys } = await single;
    const db = new BlockDb(url, { keys, proved: true });
    const table = "titles";
    const long = "x".repeat(300);
    const { height: at } = await fill(db, table, ["a", "a\0", "ab", "b", "..", long]);
    await db.delete("ab", { table });
    const { sequence, height } = await db.put("a", "2", { table });

    const entry = await db.get("a", { table });
    assert.deepEqual([entry?.text(), entry?.sequence, entry?.height], ["2", sequence, height]);
    assert.match(String(entry?.proof?.state), /^\{"state":1/);
    assert.equal((await db.get("a", { table, at }))?.text(), "1");
    assert.equal((await db.get(long, { table }))?.keyText(), long);
    for (const absent of ["ab", "c", `${long}x`]) {
      assert.equal(await db.get(absent, { table }), undefined);
    }
    assert.deepEqual(await texts(db.history("ab", { table, pageSize: 1 })), ["1", null]);
    assert.equal(await keysOf(db.scan({ table, pageSize: 2 })), `.. a a\0 b ${long}`);
    assert.equal(await keysOf(db.scan({ table, prefix: "" })), `.. a a\0 b ${long}`);
    assert.equal(await keysOf(db.scan({ table, prefix: "a", at, pageSize: 1 })), "a a\0 ab");
    assert.equal(await keysOf(db.scan({ table, prefix: "a", from: "a\0", at })), "a\0 ab");
    assert.equal(await keysOf(db.scan({ table, from: "a\0", to: "c" })), "a\0 b");

    const proof = await db.stateProof({ table, history: "a", pageSize: 1 });
    const question = { table, kind: "history", key: Buffer.from("a") } as const;
    const signers = await parseSigners(keysIn(keys));
    assert.equal((await checkState(proof, question, signers, 1)).flatMap((page) => page.revisions).length, 2);
    await assert.rejects(checkState(proof, { ...question, key: Buffer.from("b") }, signers, 1));
  });

  test("a get has a proof of the present, unless the client asks for fast gets", async (t) => {
    const { url, keys } = await single;
    assert.throws(() => new BlockDb(url, { keys, fastGet: true }), /add proved: true/);
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys, proved: true });
    const table = "kept proofs";
    await fill(db, table, "ab");
    await db.get("a", { table });
    const atLeast = (await db.put("a", "2", { table })).height + 1;
    const asksForTail = () => front.asked.some(({ path }) => path.includes("_tail="));
    const signers = await parseSigners(keysIn(keys));
    for (const maxAge of [undefined, 3_600_000]) {
      for (const key of ["a", "b"].map((text) => Buffer.from(text))) {
        const entry = await db.get(key, { table, maxAge });
        const [page] = await checkState(String(entry?.proof?.state), { table, kind: "key", key, atLeast }, signers, 1);
        assert.equal(page.revisions[0].sequence, entry?.sequence);
      }
    }
    assert.equal(asksForTail(), false);

    const fast = new BlockDb(front.url, { keys, proved: true, fastGet: true });
    await fast.put("a", "3", { table });
    assert.equal((await fast.get("a", { table }))?.text(), "3");
    assert.equal(asksForTail(), true);
  });

  test("a demand for a proof is never ignored", async () => {
    const { url, keys } = await single;
    const db = new BlockDb(url, { keys });
    const table = "demands";
    const [proved, verified, verify] = ["proved", "verified", "verify"].map((name) => ({ table, [name]: true }));
    await assert.rejects(db.get("a", proved), /has no option proved/);
    assert.throws(() => db.scan(proved), /has no option proved/);
    await assert.rejects(db.get("a", { verify: false, verdict: new Verdict() }), /has no verdict/);
    await assert.rejects(db.put("a", "1", verified), /no option verified/);
    await assert.rejects(db.batch([{ ...verify, type: "put", key: "a", value: "1" }]), /as a whole/);
    const transact = (options = {}) => db.transact((tx) => tx.put("a", "1", verify), options);
    await assert.rejects(transact(), /as a whole/);
    assert.equal(await db.get("a", { table }), undefined);
    await transact({ verify: true });
    assert.equal((await db.get("a", { table }))?.text(), "1");
  });

  test("what cannot be proved throws", async () => {
    const { url, keys } = await single;
    assert.throws(() => new BlockDb(url, { proved: true }), /keys/);
    const db = new BlockDb(url, { keys, proved: true });
    const table = "switched";
    await db.put("a", "1", { table });
    await assert.rejects(db.get("a", { table }), { name: "RefusedError", status: 409 });
    assert.equal((await db.get("a", { table, verify: false }))?.proof, undefined);
    assert.equal((await db.setProved(table, true)).proved, true);
    assert.equal((await db.get("a", { table }))?.text(), "1");
    for (const read of [
      () => all(db.find({ table })),
      () => all(db.groups({ table })),
      () => db.watch({ table }),
      () => db.transact((tx) => tx.get("a", { table })),
      () => db.transact((tx) => all(tx.scan({ table }))),
      () => all(db.scan({ table, reverse: true })),
      () => all(db.scan({ table, prefix: "x".repeat(201) })),
      () => db.stateProof({ table, get: "a", prefix: "a" }),
      () => new BlockDb(url, { keys }).stateProof({ table }),
    ]) {
      await assert.rejects(async () => read(), { name: "TypeError", message: /prove|proof/ }, String(read));
    }
    assert.equal((await db.setProved(table, false)).proved, false);
    await assert.rejects(all(db.scan({ table })), { name: "RefusedError", status: 409 });
  });

  test("a server cannot hide, invent or mix", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys, proved: true });
    const table = "lied about";
    const { height } = await fill(db, table, "abcd");
    await db.batch(
      [..."ad"].map((key) => ({ type: "put", key, value: "2" })),
      { table },
    );
    const list = (pageSize?: number) => texts(db.scan({ table, pageSize }));
    assert.deepEqual(await list(2), ["2", "1", "1", "2"]);
    const entriesOf = async (get: string, at?: number) => JSON.parse(await db.stateProof({ table, get, at })).entries;
    const [old, other] = [await entriesOf("a", height), await entriesOf("b")];
    const replace = (fields: object) =>
      front.alter("/state/", (body) => JSON.stringify({ ...JSON.parse(body), ...fields }));

    // An old revision.
    replace({ entries: old });
    await assert.rejects(db.get("a", { table }), unproved(/not the one that the root has/));
    redirect(front, "?", `?at=${height + 1}&`);
    await assert.rejects(db.get("a", { table }), unproved(/not valid/));
    // A hidden key.
    replace({ entries: [] });
    await assert.rejects(db.get("a", { table }), unproved(/finds 1 entries/));
    redirect(front, encodeURIComponent(base64("a")), base64("zzz"));
    await assert.rejects(db.get("a", { table }), unproved(/not valid/));
    front.on("/state/", () => problem(404, "NotFound"));
    await assert.rejects(db.get("a", { table }), { name: "RefusedError" });
    await assert.rejects(all(db.history("a", { table })), { name: "RefusedError" });
    // An invented key, and an invented value.
    replace({ entries: other });
    await assert.rejects(db.get("e", { table }), unproved(/finds 0 entries/));
    replace({ entries: [{ ...other[0], value: base64("9") }] });
    await assert.rejects(db.get("b", { table }), unproved(/not the one that was written/));
    // A short list.
    replace({ next: null });
    await assert.rejects(list(2), unproved(/not valid/));
    await assert.rejects(all(db.history("a", { table, pageSize: 1 })), unproved(/not valid/));
    // Mixed pages: the second one is about an earlier block, or is the first one again.
    redirect(front, /&at=\d+/, `&at=${height + 1}`);
    await assert.rejects(list(2), unproved(/not valid/));
    redirect(front, /&cursor=[^&]+/, "");
    await assert.rejects(list(2), unproved(/no page of this question/));
    // A receipt in place of the proof.
    redirect(front, "state/key", "receipt");
    const impatient = new BlockDb(front.url, { keys, proved: true, retryFor: 0 });
    await assert.rejects(impatient.get("a", { table }), { name: "MalformedAnswerError" });
  });

  test("a get with an age accepts an older state, but none before the last present", async (t) => {
    const { url, keys } = await single;
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys, proved: true, checkpoints: forgetful });
    const table = "aged";
    const hour = 3_600_000;
    const get = async (maxAge: number) => (await db.get("a", { table, maxAge }))?.text();
    await fill(db, table, "a");
    assert.equal(await get(hour), "1");
    const old = { status: 200, body: await db.stateProof({ table, get: "a" }) };
    await db.put("a", "2", { table });
    front.on("/state/", (asked) => (asked.path.includes("at_least=") ? old : front.passOn(asked)));
    assert.equal(await get(hour), "1");
    assert.equal(await get(0), "2");
    await assert.rejects(get(hour), unproved(/too old/));
    await assert.rejects(db.get("a", { table, maxAge: hour, at: 1 }), /excludes at/);
  });

  for (const [how, write] of Object.entries({
    put: (db: BlockDb, table: string) => db.put("a", "2", { table }),
    transaction: (db: BlockDb, table: string) => db.transact((tx) => tx.put("a", "2", { table })),
  })) {
    test(`an old root is refused after a ${how}, and by a client that has seen more`, async (t) => {
      const { url, keys } = await single;
      const front = await Front.start(t, url);
      const writer = new BlockDb(front.url, { keys, proved: true, checkpoints: forgetful });
      const reader = new BlockDb(front.url, { keys, proved: true });
      const table = `old ${how}`;
      await fill(writer, table, "a");
      const body = await writer.stateProof({ table, get: "a" });
      front.on("/state/", () => ({ status: 200, body }));
      assert.equal((await reader.get("a", { table }))?.text(), "1");
      await write(writer, table);
      await assert.rejects(writer.get("a", { table }), unproved(/too old/));
      await (await single).db.get("a", { table }); // The server signs the write only when somebody needs its proof.
      await reader.checkpoints();
      await assert.rejects(reader.get("a", { table }), { name: "StaleCheckpointError" });
    });
  }

  test("a proof from another history is refused", async (t) => {
    const [{ url, keys: first }, copy] = [await single, await fork];
    // Another test rotates the key of the copy.
    const now = await api(copy.url, "ledger/keys", undefined, `Bearer ${copy.token}`);
    const keys = [...new Set(keysIn(`${first}\n${now}`).flat())];
    const table = "forked";
    const other = new BlockDb(copy.url, { keys, token: copy.token, proved: true });
    await fill(other, table, "a");
    const body = await other.stateProof({ table, get: "a" });
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, { keys, proved: true });
    await db.checkpoints();
    front.on("/state/", () => ({ status: 200, body }));
    await assert.rejects(db.get("a", { table }), { name: "LedgerConflictError" });
  });

  test("a list has every shard", async (t) => {
    const { urls, keys } = await cluster;
    const front = await Front.start(t, urls[1]);
    const table = "spread";
    const db = new BlockDb(urls[0], { keys: keys.flat(), threshold: 2, proved: true });
    await fill(db, table, "abcdefgh");
    assert.equal(await keysOf(db.scan({ table, pageSize: 3 })), "a b c d e f g h");
    assert.equal((await db.get(keyIn(table, 1), { table }))?.proof?.signers, 2);
    const { cut } = JSON.parse(await api(urls[0], `scan?table=${table}`));
    assert.equal(await keysOf(db.scan({ table, to: "d", at: cut })), "a b c");
    assert.equal(await keysOf(db.scan({ table, at: "0.0" })), "");
    await assert.rejects(all(db.scan({ table, at: 1 })), /a cut/);

    const ledgers = (await db.checkpoints()).map((one) => one.ledgerId);
    const deceived = () => all(new BlockDb(front.url, { keys: keys[0][0], proved: true }).scan({ table }), 1);
    redirect(front, new RegExp(`(at=\\d+&.*)?ledger=${ledgers[1]}`), `ledger=${ledgers[0]}`);
    await assert.rejects(deceived(), unproved(/must come from ledger/));
    front.answer = (asked) =>
      asked.path.includes("_shards")
        ? problem(404, "NotFound")
        : front.passOn({ ...asked, path: `${asked.path}&ledger=${ledgers[0]}` });
    await assert.rejects(deceived(), unproved(/from shard 0 of 2/));
  });

  for (const how of ["batch", "transaction"]) {
    test(`each shard must show a ${how} over both`, async (t) => {
      const { urls, keys } = await cluster;
      const front = await Front.start(t, urls[0]);
      const db = new BlockDb(front.url, { keys: keys.flat(), proved: true, checkpoints: forgetful });
      const table = `both-${how}`;
      const both = [0, 1].map((shard) => keyIn(table, shard));
      await db.createTable(table, { policy: "versioned", proved: true });
      const old = await Promise.all(both.map((get) => db.stateProof({ table, get })));
      await (how === "batch"
        ? fill(db, table, both)
        : db.transact((tx) => Promise.all(both.map((key) => tx.put(key, "1", { table })))));

      front.on("/tx/", () => problem(404, "NotFound"));
      await assert.rejects(db.get(both[0], { table }), { name: "RefusedError" });
      for (const [shard, key] of both.entries()) {
        front.on("/state/", () => ({ status: 200, body: old[shard] }));
        await assert.rejects(db.get(key, { table }), unproved(/too old/));
      }
      front.answer = (asked) => front.passOn(asked);
      assert.deepEqual(await texts(db.scan({ table })), ["1", "1"]);
    });
  }
});
