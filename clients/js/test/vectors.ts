import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { checkState, parseSigners, Refused } from "blockdb/verifier";
import { base64 } from "./support.js";

const file = `${process.env.BLOCKDB_SOURCES}/blockdb-proof/src/test/resources/vectors/state-v1.json`;
const { vkeys, answers } = JSON.parse(readFileSync(file, "utf8"));
const signers = parseSigners(vkeys.map((key: string) => [key]));

describe("the vectors of proofs of state", () => {
  const check = async ({ question: { table, kind, key, end, at, at_least }, pages }: typeof answers, more = {}) => {
    const bounds = { key: Buffer.from(key, "base64"), end: end === null ? undefined : Buffer.from(end, "base64") };
    const question = { table, kind, ...bounds, at: at ?? undefined, atLeast: at_least, ...more };
    return checkState(pages.join("\n"), question, await signers, 1);
  };

  test("each true answer is accepted, and each lie is refused", async () => {
    assert.ok(answers.length >= 77);
    for (const answer of answers) {
      if (!answer.accepted) {
        await assert.rejects(check(answer), Refused, answer.why);
        continue;
      }
      const pages = await check(answer);
      const at = pages.filter((page) => page.next === null).map((page) => page.at);
      const revisions = pages
        .flatMap((page) => page.revisions)
        .map(({ key, height, sequence, deleted, expiresAt, value }) => ({
          key: base64(key),
          height,
          sequence,
          deletion: deleted,
          expires_at: expiresAt,
          value: value && base64(value),
        }));
      assert.deepEqual([at, revisions], [answer.at, answer.revisions], answer.why);
    }
  });

  test("a wrong question is the caller's mistake", async () => {
    const tooLong = { kind: "prefix", key: new Uint8Array(101) };
    for (const wrong of [{ kind: "get" }, { key: "hot" }, { atLeast: NaN }, { at: -1 }, tooLong]) {
      await assert.rejects(check(answers[0], wrong), TypeError);
    }
  });
});
