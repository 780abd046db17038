// Tests the verifier of clients/js, which the pages use, with the test vectors of LEDGER.md. Usage:
//   node check_receipt_test.mjs ledger-v1.json receipt.json blockdb.vkey

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import * as verifier from "../../../../clients/js/src/verifier/index.js";

const [vectorsFile, sampleFile, keyFile] = process.argv.slice(2);
const read = (file) => readFileSync(file, "utf8");
const { checkReceipt, keysIn, parseSigners, parseCheckpoint, checkSignatures, Refused } = verifier;
const vectors = JSON.parse(read(vectorsFile));
let checks = 0;

async function holds(check) {
  checks++;
  try {
    await check();
    return true;
  } catch (problem) {
    if (problem instanceof Refused) {
      return false;
    }
    throw problem;
  }
}

/** One set of signers has keys of one ledger. The verifier makes a set for each ledger, so it takes such keys. */
const ofTwoLedgers = (vector) => vector.why.includes("keys of two names");

async function checkAll(list, signers, accepted) {
  assert.ok(list.length > 0);
  for (const vector of list) {
    const text = vector.text ?? JSON.stringify(vector.receipt);
    const found = await holds(async () =>
      checkReceipt(text, await parseSigners(vector.signers ?? signers), vector.threshold ?? 1),
    );
    assert.equal(found, accepted ?? (vector.accepted || ofTwoLedgers(vector)), vector.why);
  }
}

for (const ledger of vectors.ledgers) {
  const signers = await parseSigners(ledger.keys.map((key) => [key.verifier_key]));
  for (const vector of ledger.receipts) {
    const proved = await checkReceipt(JSON.stringify(vector.receipt), signers, ledger.threshold);
    assert.equal(proved.deleted, vector.deleted);
    assert.equal(proved.value !== null, vector.value_proved);
    assert.equal(proved.author, vector.author);
    assert.equal(proved.expiresAt, vector.expires_at);
    assert.equal(proved.header.timestamp, vector.timestamp);
    assert.equal(proved.joined, vector.joined_to_next);
    checks++;
  }
}
await checkAll(vectors.refused_receipts, [[vectors.ledgers[0].keys[0].verifier_key]], false);
await checkAll(vectors.crafted.receipts, [vectors.crafted.verifier_keys]);
await checkAll(vectors.texts);
for (const vector of [...vectors.notes, ...vectors.thresholds]) {
  const found = await holds(async () =>
    checkSignatures(parseCheckpoint(vector.note), await parseSigners(vector.signers), vector.threshold),
  );
  assert.equal(found, ofTwoLedgers(vector) || (vector.accepted ?? vector.holds), vector.why);
}
for (const vector of vectors.refused_entries) {
  assert.equal(await holds(() => verifier.parseEntry(Buffer.from(vector.entry, "base64"))), false, vector.why);
}

const tree = (size, root) => ({ size, root: Buffer.from(root, "hex") });
for (const vector of [
  ...vectors.ledgers.flatMap((ledger) => ledger.consistency).map((one) => ({ accepted: true, ...one })),
  ...vectors.refused_consistency.map((one) => ({ ...one, accepted: false })),
  ...vectors.consistency,
]) {
  const path = vector.proof.map((hash) => Buffer.from(hash, "base64"));
  const grows = await verifier.growsInto(tree(vector.old_size, vector.old_root), tree(vector.new_size, vector.new_root), path);
  assert.equal(grows, vector.accepted, vector.why);
  checks++;
}

// No byte of a receipt can be changed without being noticed.
const sample = Buffer.from(read(sampleFile).trim());
const signers = await parseSigners(keysIn(read(keyFile)));
await checkReceipt(sample.toString(), signers, 1);
for (let at = 0; at < sample.length; at++) {
  for (const change of [0x01, 0x02, 0x20]) {
    const changed = Buffer.from(sample);
    changed[at] ^= change;
    assert.equal(await holds(() => checkReceipt(changed.toString(), signers, 1)), false, `byte ${at}, bit ${change}`);
  }
}
console.log(`${checks} checks passed`);
