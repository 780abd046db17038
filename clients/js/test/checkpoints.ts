// Which checkpoints a client accepts, how it stores them, and what it reports about the others.

import assert from "node:assert/strict";
import { createHash, generateKeyPairSync, sign } from "node:crypto";
import { readdir, utimes, writeFile } from "node:fs/promises";
import { describe, type TestContext, test } from "node:test";
import { BlockDb, StaleCheckpointError } from "blockdb";
import { FileCheckpointStore } from "blockdb/node";
import { single } from "./servers.js";
import { base64, Front, gate, problem } from "./support.js";

const table = "versions";

/** A client behind a proxy. It has seen the present state. */
async function behindProxy(t: TestContext) {
  const { url, keys, db: honest } = await single;
  const front = await Front.start(t, url);
  const checkpoints = new FileCheckpointStore(`checkpoints/${t.name}`);
  const db = new BlockDb(front.url, { keys, checkpoints, retryFor: 0 });
  const [{ ledgerId }] = await db.checkpoints();
  return { db, front, honest, checkpoints, ledgerId };
}

describe("checkpoints", { timeout: 120_000 }, () => {
  test("a receipt must have the cosignature that is demanded, and may then be older", async (t) => {
    const { db, front, honest } = await behindProxy(t);
    await honest.put("witnessed", "v");
    const receipt = JSON.parse(String((await db.get("witnessed"))?.proof?.receipt));
    await honest.put("after the witness", "v");
    await db.checkpoints();
    const { publicKey, privateKey } = generateKeyPairSync("ed25519");
    const typed = Buffer.concat([Buffer.of(4), publicKey.export({ type: "spki", format: "der" }).subarray(-32)]);
    const id = createHash("sha256").update("notary\n").update(typed).digest().subarray(0, 4);
    const witnesses = `notary+${id.toString("hex")}+${base64(typed)}`;
    front.on("witnessed=true", () => ({ status: 200, body: JSON.stringify(receipt) }));

    await assert.rejects(db.receipt("witnessed", { witnesses }), { name: "UnprovedError", message: /missing: notary/ });
    const text = `cosignature/v1\ntime 0\n${receipt.checkpoint.split("\n\n")[0]}\n`;
    const line = Buffer.concat([id, Buffer.alloc(8), sign(null, Buffer.from(text), privateKey)]);
    receipt.checkpoint += `— notary ${base64(line)}\n`;
    assert.equal((await db.receipt("witnessed", { witnesses }))?.text(), "v");
    await assert.rejects(db.receipt("witnessed", { witnesses: undefined }), TypeError);
  });

  test("an old answer is asked for again, and then refused", async (t) => {
    const { db, front, honest } = await behindProxy(t);
    await honest.put("stale", "old", { table });
    const old = { status: 200, body: String((await db.get("stale", { table }))?.proof?.receipt) };
    await honest.put("stale", "new", { table });
    await db.get("stale", { table });
    let times = 0;
    front.on("/receipt/", (asked) => (times++ === 0 ? old : front.passOn(asked)));
    assert.equal((await db.get("stale", { table }))?.text(), "new");
    front.on("/receipt/", () => old);
    await assert.rejects(db.get("stale", { table }), StaleCheckpointError);
    front.alter("/checkpoint", () => JSON.parse(old.body).checkpoint);
    await assert.rejects(db.checkpoints(), StaleCheckpointError);
  });

  test("an answer that another call has overtaken passes, and does not rewind the memory", async (t) => {
    const { db, front, honest, checkpoints, ledgerId } = await behindProxy(t);
    await honest.put("slow", "1");
    const [fetched, released] = [gate(), gate()];
    front.on(encodeURIComponent(base64("slow")), async (asked) => {
      const reply = await front.passOn(asked);
      fetched.open();
      return released.opened.then(() => reply);
    });
    const slow = db.get("slow");
    await fetched.opened;
    await honest.put("fast", "2");
    const newest = JSON.parse(String((await db.get("fast"))?.proof?.receipt)).checkpoint;
    released.open();
    assert.notEqual(JSON.parse(String((await slow)?.proof?.receipt)).checkpoint, newest);
    assert.equal(await checkpoints.load(ledgerId), newest);
  });

  test("a newer checkpoint needs a proof, and a server that cannot answer is not accused", async (t) => {
    const { db, front, honest, checkpoints, ledgerId } = await behindProxy(t);
    const before = await checkpoints.load(ledgerId);
    await honest.put("grown", "v");
    for (const [outcome, name] of [
      [problem(503, "NotReady"), "RefusedError"],
      [problem(403, "Forbidden"), "RefusedError"],
      ["cut", "UnreachableError"],
      [problem(404, "NotFound"), "LedgerConflictError"],
      [{ status: 200, body: "{}" }, "LedgerConflictError"],
    ] as const) {
      front.on("/consistency", () => outcome);
      await assert.rejects(db.get("grown"), { name });
    }
    front.alter("/consistency", (body) => body.replace(/\[.*?\]/, "[]"));
    await assert.rejects(db.get("grown"), { name: "LedgerConflictError" });
    assert.equal(await checkpoints.load(ledgerId), before);
  });

  test("a damaged store stops all verified reads", async (t) => {
    const { db, checkpoints, ledgerId } = await behindProxy(t);
    await checkpoints.replace(ledgerId, await checkpoints.load(ledgerId), "not a note");
    await assert.rejects(db.get("common"), /stored checkpoint .* is damaged/);
  });

  test("of several writers to a file store one wins, and an abandoned lock is removed", async () => {
    const replace = (expected: string | undefined, next: string) =>
      new FileCheckpointStore("race").replace("id", expected, next);
    const won = await Promise.all([..."abcdef"].map((note) => replace(undefined, note)));
    assert.equal(won.filter(Boolean).length, 1);
    await writeFile("race/id.checkpoint.lock", "");
    await utimes("race/id.checkpoint.lock", 0, 0);
    assert.ok(await replace("abcdef"[won.indexOf(true)], "next"));
    assert.deepEqual(await readdir("race"), ["id.checkpoint"]);
  });

  test("a writer that has lost its lock does not overwrite a newer checkpoint", async () => {
    const other = new FileCheckpointStore("overtaken");
    assert.ok(await other.replace("id", undefined, "first"));
    class Overtaken extends FileCheckpointStore {
      override async load(ledgerId: string) {
        const stored = await super.load(ledgerId);
        if (stored === "first") {
          await utimes("overtaken/id.checkpoint.lock", 0, 0);
          assert.ok(await other.replace("id", "first", "newer"));
        }
        return stored;
      }
    }
    assert.equal(await new Overtaken("overtaken").replace("id", "first", "older"), false);
    assert.equal(await other.load("id"), "newer");
    assert.deepEqual(await readdir("overtaken"), ["id.checkpoint"]);
  });
});
