import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { BlockDb, type EvidenceOptions } from "blockdb";
import { checkEvidence, keysIn, parseSigners } from "blockdb/verifier";
import { single } from "./servers.js";
import { Front, problem } from "./support.js";

/** The README there says what the files contain. */
const FILES = `${process.env.BLOCKDB_SOURCES}/blockdb-cli/src/test/resources/evidence-0.5.0`;
const releasedKeys = readFileSync(`${FILES}/key.txt`, "utf8");

function released(name: "diff" | "log" | "signed"): string {
  const file = gunzipSync(readFileSync(`${FILES}/diff.html.gz`)).toString();
  return name === "diff" ? file : file.replace(/(^\{".*\n)+/m, () => readFileSync(`${FILES}/${name}.ndjson`, "utf8"));
}

/** The records whose marked values a file has. */
const markedIn = (file: string): string[] => [...new Set(file.match(/(?<=\bof-)[a-z]+(?=-\d)/g))].sort();
const text = (key: Uint8Array): string => Buffer.from(key).toString();

describe("what evidence discloses", () => {
  test("a file has only the values of its answer", async () => {
    const { db } = await single;
    const table = "marked";
    await db.createTable(table, { policy: "versioned", proved: true });
    for (const [i, key] of ["gone", "quiet", "raised", "raised"].entries()) {
      await db.put(key, `{"note":"of-${key}-${i}","total":${i}}`, { table });
    }
    await db.delete("gone", { table });
    const cases: [EvidenceOptions, string[], string][] = [
      [{ question: "diff", kinds: ["deleted"] }, ["gone"], "counted"],
      [{ question: "log", kinds: ["changed"] }, ["raised"], "counted"],
      [{ question: "diff", kinds: ["changed", "deleted"] }, ["gone", "raised"], "corrections"],
      [{ question: "find", where: "total = 1" }, ["quiet"], "sealed"],
      [{ key: "gone" }, ["gone"], "writes"],
    ];
    for (const [options, records, ground] of cases) {
      const { html, verdict } = await db.evidenceFile({ table, ...options });
      assert.deepEqual([markedIn(html), verdict.claims.complete.reasons[0]], [records, ground]);
    }
  });

  test("a file of 0.5.0 keeps its verdict, and its other records are named", async () => {
    const signers = await parseSigners(keysIn(releasedKeys));
    for (const question of ["diff", "log"] as const) {
      const { verdict, revealedKeys, revealedRecords } = await checkEvidence(released(question), signers, 1);
      assert.equal(verdict.mark, "tick");
      assert.deepEqual(
        revealedKeys.map(({ key, whole }) => [text(key), whole]),
        [["raised", true]],
      );
      assert.deepEqual(
        revealedRecords.map(({ key, values }) => [text(key), values]),
        [["raised", 2]],
      );
    }
  });

  test("a server of 0.5.0 is asked again without the proof", async (context) => {
    const front = await Front.start(context);
    front.answer = ({ path }) =>
      path.includes("/evidence?")
        ? { status: 200, body: released(path.includes("without_completeness=true") ? "signed" : "diff") }
        : problem(404, "NotFound");
    const db = new BlockDb(front.url, { keys: releasedKeys });
    const { html, verdict } = await db.evidenceFile({ table: "pay", question: "diff", kinds: ["deleted"] });
    assert.deepEqual([markedIn(html), verdict.mark], [["gone"], "signed"]);
  });
});
