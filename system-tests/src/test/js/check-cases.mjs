// Reads [file, key list, checkpoints, consistency proofs] for each case of VerdictModelTest, and prints the verdicts.

import { readFileSync } from "node:fs";
import * as verifier from "../../../../clients/js/src/verifier/index.js";

const textOf = (url) => verifier.savedText(readFileSync(new URL(url)));
const verdicts = [];
for (const [file, keys, notes, growths] of JSON.parse(readFileSync(0, "utf8"))) {
  const checkpoints = notes.map(textOf).flatMap(verifier.savedNotes).map(verifier.parseCheckpoint);
  const proofs = growths.map(textOf).map(verifier.savedJson).flatMap(verifier.parseGrowths);
  const signers = verifier.forThePast(await verifier.parseSigners(verifier.keysIn(textOf(keys))), {
    proofs: async () => proofs,
    unproved: new Set(),
  });
  try {
    verdicts.push((await verifier.checkEvidence(textOf(file), signers, 1, { checkpoints, proofs })).verdict);
  } catch (problem) {
    if (!(problem instanceof verifier.Refused)) {
      throw problem;
    }
    verdicts.push({ refused: problem.message });
  }
}
console.log(JSON.stringify(verdicts));
