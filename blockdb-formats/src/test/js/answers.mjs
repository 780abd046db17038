// Checks the data of evidence files, and prints for each the report that AnswerModelTest compares with its model.
// Usage: node answers.mjs FILE...

import { readFileSync } from "node:fs";
import { sumChanges } from "../../../../clients/js/src/change-sums.js";
import { CLAIMS, checkEvidenceData, ownSigners } from "../../../../clients/js/src/verifier/index.js";
import { storiesOf } from "../../../../clients/js/src/verifier/rows.js";
import { summarise } from "../../../../clients/js/src/verifier/summary.js";

async function sumOf(parts, question) {
  const { rows, sumRemarks } =
    question.kind === "find"
      ? { rows: storiesOf(parts).map(({ revisions: [after] }) => ({ key: after.key, after })), sumRemarks: [] }
      : summarise(parts, question);
  const { sums, gaps } = await sumChanges(rows, question.sum);
  const [before, after] = sums[0].figures;
  const unreadable = gaps.reduce((sum, gap) => sum + gap.missing + gap.unreadable, 0);
  return [`${before} before, ${after} after, ${unreadable} unreadable`, ...sumRemarks].join("; ");
}

for (const file of process.argv.slice(2)) {
  const data = readFileSync(file, "utf8");
  const { verdict, parts, question, uncomparedKeys } = await checkEvidenceData(data, await ownSigners(data), 1);
  const lines = [verdict.headline, ...CLAIMS.map(([id]) => `${verdict.claims[id].word} ${verdict.claims[id].text}`)];
  if (question) {
    const keys = uncomparedKeys.map((key) => new TextDecoder().decode(key)).sort();
    lines.push(await sumOf(parts, question), `uncompared [${keys.join(", ")}]`);
  }
  console.log(`${lines.join("\n")}\n`);
}
