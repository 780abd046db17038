// Judges the cases of KeyListLiesTest in system-tests, which come as JSON, and prints a line for each outcome.

import { text } from "node:stream/consumers";
import {
  checkSignatures,
  forThePast,
  keysIn,
  parseCheckpoint,
  parseGrowths,
  parseSigners,
  Refused,
} from "../src/verifier/index.js";

/** @param {{list: string, threshold: number, note: string, proofs: string}} one */
async function outcomeOf({ list, threshold, note, proofs }) {
  let refusal = "malformed";
  try {
    const signers = await parseSigners(keysIn(list));
    refusal = "refused";
    /** @type {Set<string>} */
    const unproved = new Set();
    const past = forThePast(signers, { proofs: async () => (proofs ? parseGrowths(proofs) : []), unproved });
    await checkSignatures(parseCheckpoint(note), past, threshold);
    return unproved.size === 0 ? "valid" : "unproved";
  } catch (error) {
    if (error instanceof Refused) {
      return refusal;
    }
    throw error;
  }
}

for (const one of JSON.parse(await text(process.stdin))) {
  console.log(await outcomeOf(one));
}
