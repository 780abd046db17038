import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { describe, test } from "node:test";
import { BlockDb, FileDigest } from "blockdb";
import { digestOf } from "blockdb/node";
import { single } from "./servers.js";

const ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

describe("digests of files", { timeout: 240_000 }, () => {
  test("a file is recorded once, under any name", async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "digest"));
    t.after(() => rm(folder, { recursive: true }));
    await writeFile(join(folder, "a.pdf"), "abc");
    const digest = await digestOf(join(folder, "a.pdf"));
    const other = await digestOf(Readable.from([Buffer.from("ab"), Buffer.from("d")]), "a.pdf");
    assert.equal(digest.json(), `{"sha256":"${ABC}","size":3,"name":"a.pdf"}`);
    await assert.rejects(digestOf(Readable.from(["é"]), "text"), /stream of bytes/);

    const { url, keys } = await single;
    const db = new BlockDb(url, { keys });
    const table = "digests";
    await db.createTable(table, { policy: "write-once" });
    const first = await digest.record(db, { table });
    const again = await new FileDigest(ABC, 3, "renamed").record(db, { table, verify: true });
    assert.deepEqual([again.sequence, again.existing], [first.sequence, true]);
    assert.ok((await digest.check(db, { table }))?.proof);
    assert.equal(await other.check(db, { table }), undefined);
    assert.equal(await other.check(db, { table, key: ABC }), undefined);
    await assert.rejects(other.record(db, { table, key: ABC }), { code: "DuplicateKey" });
  });

  test("only one digest and one size match", () => {
    const digest = new FileDigest(ABC, 1, "");
    const matches = (text: string) => digest.matches(Buffer.from(text.replaceAll("'", '"').replace("#", ABC)));
    assert.ok(matches("{'by':{'size':4}, 'size': 1, 'sha256':'#'}"));
    const wrong = ["2", "'1'", "1.0", "true", "2,'size':1"].map((size) => `{'sha256':'#','size':${size}}`);
    assert.deepEqual([...wrong, "{'size':1}", "null", ""].filter(matches), []);
    assert.throws(() => digest.matches(undefined), /none to compare/);
  });
});
