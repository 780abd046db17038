// Checks files as the page /check does, and prints for each 0 (proved), 1 (not valid) or 3 (could not).
// For the evidence of a question, its verdict follows the 0. Usage:
//   node verdicts.mjs KEY_FILE THRESHOLD FILE...

import { readFileSync } from "node:fs";
import * as verifier from "../../../../clients/js/src/verifier/index.js";

const [keyFile, threshold, ...files] = process.argv.slice(2);
const signers = await verifier.parseSigners(verifier.keysIn(verifier.savedText(readFileSync(keyFile))));
for (const file of files) {
  try {
    const text = verifier.savedText(readFileSync(file));
    if (text.startsWith("<")) {
      const { page, foundPage, selection } = await verifier.checkEvidence(text, signers, Number(threshold));
      console.log(page !== foundPage ? "1" : selection ? `0 ${selection.sentence}` : "0");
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
