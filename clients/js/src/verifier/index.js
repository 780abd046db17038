// The verifier: it checks proofs with only the public keys, and uses no network. The client and the server's pages share it.
// The pages get these files without a build, so they are plain JavaScript. The page /check joins them into one script, so
// no two of them may declare the same name.

export { checkBundle, isBundle } from "./bundle.js";
export { checkGrowth, checkSignatures, parseCheckpoint, parseGrowth, parseSigners } from "./checkpoint.js";
export { checkReceipt, parseEntry } from "./receipt.js";
export { Refused, Unreadable } from "./refused.js";
export { keysIn, savedJson, savedText } from "./saved.js";
export { checkState, isPresent } from "./state.js";
export { growsInto } from "./tree.js";
export { checkWitnesses, parsePolicy, uncheckedStamp } from "./witnesses.js";
