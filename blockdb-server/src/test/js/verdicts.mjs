// Checks files as check.html does, and prints for each 0 (valid), 1 (not valid) or 3 (could not). With --json, the verdict on an
// evidence file follows its 0. --with names a file of kept checkpoints, or of consistency proofs. Usage:
//   node verdicts.mjs KEY_FILE THRESHOLD [--json] [--with FILE]... FILE...

import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import * as verifier from "../../../../clients/js/src/verifier/index.js";

const options = { json: { type: "boolean" }, with: { type: "string", multiple: true, default: [] } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [keyFile, threshold, ...files] = positionals;
const textOf = (file) => verifier.savedText(readFileSync(file));
const given = values.with.map(textOf);
const kept = {
  checkpoints: given.flatMap(verifier.savedNotes).map(verifier.parseCheckpoint),
  proofs: given.filter((text) => text.startsWith("{")).map(verifier.savedJson).flatMap(verifier.parseGrowths),
};
const signers = verifier.forThePast(await verifier.parseSigners(verifier.keysIn(textOf(keyFile))), {
  proofs: async () => kept.proofs,
  unproved: new Set(),
});
for (const file of files) {
  try {
    const text = textOf(file);
    if (text.startsWith("<")) {
      const { page, foundPage, verdict } = await verifier.checkEvidence(text, signers, Number(threshold), kept);
      console.log(page !== foundPage ? "1" : values.json ? `0 ${JSON.stringify(verdict)}` : "0");
      continue;
    }
    const json = verifier.savedJson(text);
    await (verifier.isBundle(json) ? verifier.checkBundle : verifier.checkReceipt)(json, signers, Number(threshold));
    console.log("0");
  } catch (problem) {
    if (!(problem instanceof verifier.Refused)) {
      throw problem;
    }
    console.log(problem instanceof verifier.Unreadable ? "3" : "1");
  }
}
