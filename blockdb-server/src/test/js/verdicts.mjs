// Checks files as the page /check does, and prints for each 0 (proved), 1 (not valid) or 3 (could not). Usage:
//   node verdicts.mjs KEY_FILE THRESHOLD FILE...

import { readFileSync } from "node:fs";
import page from "./scripts.mjs";

const [keyFile, threshold, ...files] = process.argv.slice(2);
const signers = await page.parseSigners(page.keysIn(page.savedText(readFileSync(keyFile))));
for (const file of files) {
  try {
    const json = page.savedJson(page.savedText(readFileSync(file)));
    await (page.isBundle(json) ? page.checkBundle : page.checkReceipt)(json, signers, Number(threshold));
    console.log("0");
  } catch (problem) {
    if (!(problem instanceof page.Refused)) {
      throw problem;
    }
    console.log(problem instanceof page.Unreadable ? "3" : "1");
  }
}
