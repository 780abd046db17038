// A copy of the database signs another history with the same key. Anybody who controls the server's machine can do that.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb, LedgerConflictError } from "blockdb";
import { FileCheckpointStore } from "blockdb/node";
import { api, fork, login, single } from "./servers.js";
import { all, Front, problem } from "./support.js";

/** Writes to a server until its signed history has this many blocks. */
async function grow(db: BlockDb, size: number): Promise<void> {
  for (let height = 0; height + 1 < size;) {
    ({ height } = await db.put(crypto.randomUUID(), "filler"));
  }
  await db.put(`${size}`, "last").then(() => db.get(`${size}`));
}

describe("a forked server", { timeout: 120_000 }, () => {
  test("is refused while it is shorter, as long, and longer", async () => {
    const [real, { url, keys, token }] = await Promise.all([single, fork]);
    const writer = new BlockDb(url, { keys, token });
    await grow(real.db, 12);
    await real.db.put("only-real", "v").then(() => real.db.get("only-real"));
    const checkpoints = new FileCheckpointStore("checkpoints/fork");
    const [trusted] = await new BlockDb(real.url, { keys, checkpoints }).checkpoints();
    const db = new BlockDb(url, { keys, token, checkpoints });
    const refuses = async (message: RegExp, convicted: string[]) => {
      const expected = { name: "LedgerConflictError", message, remembered: trusted.note, convicted };
      await assert.rejects(db.get("common"), expected);
      await assert.rejects(db.get("only-real"), expected);
      await assert.rejects(all(db.history("common")), expected);
      await assert.rejects(all(db.history("only-real")), expected);
      await assert.rejects(all(db.scan({ prefix: "only-real" })), expected);
      await assert.rejects(db.get("only-real", { at: 1 }), expected);
      await assert.rejects(db.checkpoints(), expected);
      await assert.rejects(db.evidence({ key: "common" }), expected);
      assert.equal(await checkpoints.load(trusted.ledgerId), trusted.note);
    };
    await refuses(/has no proof.*delete the remembered checkpoint/, []);
    await grow(writer, trusted.size - 1);
    await refuses(/roots differ/, [keys.split("+")[1]]);
    await grow(writer, trusted.size + 3);
    await refuses(/does not lead/, []);
  });

  test("and the real one cannot both be accepted by calls that overlap", async () => {
    const [real, { url, keys, token }] = await Promise.all([single, fork]);
    const checkpoints = new FileCheckpointStore("checkpoints/overlap");
    const clients = [new BlockDb(real.url, { keys, checkpoints }), new BlockDb(url, { keys, token, checkpoints })];
    // Neither call may store its checkpoint before both have seen the empty store.
    const replace = checkpoints.replace.bind(checkpoints);
    const waiting: (() => void)[] = [];
    checkpoints.replace = async (...given) => {
      await new Promise<void>((resume) => waiting.push(resume) >= 2 && waiting.map((each) => each()));
      return replace(...given);
    };
    const results = await Promise.all(clients.map((db) => db.get("common").catch((error) => error)));
    assert.equal(results.filter((result) => result instanceof LedgerConflictError).length, 1);
    assert.equal(results.filter((result) => result.proof).length, 1);
  });
});

describe("a server with authentication", { timeout: 120_000 }, () => {
  test("takes a token or a password, and a reader of one table can verify", async () => {
    const { url, keys, token } = await fork;
    await assert.rejects(new BlockDb(url).get("common"), { code: "Unauthorized" });
    await assert.rejects(new BlockDb(url, { token: "wrong" }).get("common"), { code: "Unauthorized" });
    const root = new BlockDb(url, { keys, login });
    await root.put("signed", "v");
    const admin = (path: string, body: object) => api(url, path, body, `Bearer ${token}`).then(JSON.parse);
    const { principal } = await admin("auth/principals", { name: "ann", role: "reader", table: "default" });
    const reader = new BlockDb(url, {
      keys,
      token: (await admin("auth/tokens", { principal: principal.id ?? principal })).token,
    });
    assert.match(String((await reader.get("signed"))?.author), /^[0-9a-f]{16}$/);
    assert.equal(await reader.get("never"), undefined);
    await assert.rejects(reader.put("k", "v"), { code: "Forbidden" });
  });

  test("needs the new key after a rotation, and both keys are one signer", async () => {
    const { url, keys, token } = await fork;
    const checkpoints = new FileCheckpointStore("checkpoints/rotation");
    const db = new BlockDb(url, { keys, token, checkpoints });
    await db.get("common");
    const { vkey } = JSON.parse(await api(url, "ledger/keys/rotate", {}, `Bearer ${token}`));
    await db.put("rotated", "v");
    await assert.rejects(db.get("rotated"), {
      name: "UnprovedError",
      message: /Signed by another key, \w{8}\. That is a rot/,
    });
    const refused = { name: "RefusedError", reason: "KEYS_NOT_TRUSTED" };
    await assert.rejects(db.put("unwritten", "v", { verify: true }), refused);
    await assert.rejects(
      db.transact((tx) => tx.put("unwritten", "v"), { verify: true }),
      refused,
    );
    assert.equal(await db.get("unwritten", { verify: false }), undefined);
    const both = { keys: [keys + vkey], token, checkpoints };
    assert.equal((await new BlockDb(url, both).get("rotated"))?.text(), "v");
    await assert.rejects(new BlockDb(url, { ...both, threshold: 2 }).get("rotated"), /number of signers, 1/);
  });

  test("lets a key that a list has ended count only for the past", async (t) => {
    const { url, keys, db: writer } = await single;
    await writer.put("before the end", "v");
    const old = String((await writer.get("before the end"))?.proof?.receipt);
    await writer.put("at the end", "v");
    const [origin, size, root] = (await writer.checkpoints())[0].note.split("\n");
    const front = await Front.start(t, url);
    const db = new BlockDb(front.url, {
      keys: `blockdb key list 1 ledger ${origin} key a ${keys} until ${size} ${root}`,
    });
    await assert.rejects(db.get("before the end"), { name: "UnprovedError", message: /is retired/ });
    const witnessed = () => db.receipt("before the end", { witnesses: "quorum none" });
    front.on("/receipt", () => ({ status: 200, body: old }));
    assert.equal((await witnessed())?.text(), "v");
    front.answer = ({ path }) =>
      path.includes("/receipt") ? { status: 200, body: old } : problem(400, "InvalidRequest");
    await assert.rejects(witnessed(), { name: "UnprovedError", message: /no consistency proof/ });
    front.answer = (asked) => front.passOn(asked);
    await assert.rejects(db.put("after the end", "v", { verify: true }), /request \w+ is acknowledged, not verified/);
  });
});
