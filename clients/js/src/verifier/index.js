// The verifier checks proofs using only public keys, without network access. The client and the server's web pages
// share it. For evidence files and check.html, a minimal bundler (SelfContainedPage.java) inlines these modules at run
// time, so they must use only named imports and exports.

/** @typedef {import("./evidence.js").Evidence} Evidence */

export { parseAuthor, quotedIfUnusual } from "./author.js";
export { checkBundle, isBundle } from "./bundle.js";
export {
  checkGrowth,
  checkSignatures,
  forThePast,
  parseCheckpoint,
  parseGrowth,
  parseGrowths,
  parseSigners,
} from "./checkpoint.js";
export { checkEvidence, checkEvidenceData, fingerprintOf, ownSigners } from "./evidence.js";
export { compareKept } from "./kept.js";
export { checkReceipt, parseEntry } from "./receipt.js";
export { Refused, Unreadable } from "./refused.js";
export { keysIn, savedJson, savedNotes, savedText } from "./saved.js";
export { checkState, isPresent } from "./state.js";
export { growsInto } from "./tree.js";
export { CLAIMS, LIMITS } from "./verdict.js";
export { checkWitnesses, parsePolicy, uncheckedStamp } from "./witnesses.js";
