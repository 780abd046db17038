// Compares a proof file's checkpoints with "kept" checkpoints, which the reader obtained independently. This detects a
// rewritten history.

import { checkSignatures } from "./checkpoint.js";
import { must, Refused, Unreadable } from "./refused.js";
import { growsInto } from "./tree.js";

/**
 * @typedef {import("./checkpoint.js").Checkpoint} Checkpoint
 * @typedef {object} Kept
 * @property {Checkpoint[]} checkpoints the reader's own checkpoints
 * @property {ReturnType<typeof import("./checkpoint.js").parseGrowths>} proofs consistency proofs between those
 *     checkpoints and the file's, needed where the sizes differ
 */

/**
 * Returns, for each of a file's checkpoints, how many of its blocks are confirmed by one of the reader's checkpoints.
 * Throws `Refused` if a reader's checkpoint belongs to another ledger or history, and `Unreadable` if its consistency
 * proof is missing.
 *
 * @param {Checkpoint[]} heads the file's checkpoints, already verified, one for each ledger
 * @param {Kept} kept
 * @param {import("./checkpoint.js").Key[][]} signers
 * @param {number} threshold
 */
export async function compareKept(heads, { checkpoints, proofs }, signers, threshold) {
  const covered = heads.map(() => 0);
  const withoutEnds = signers.map((keys) => keys.map((key) => ({ ...key, end: undefined })));
  for (const checkpoint of checkpoints) {
    const yours = `your checkpoint of block ${checkpoint.size - 1}`;
    const at = heads.findIndex(({ origin }) => origin === checkpoint.origin);
    must(
      at >= 0,
      `your checkpoint belongs to another ledger, ${checkpoint.origin}. Give only those of ${heads.map(({ origin }) => origin).join(", ")}`,
    );
    const isOlder = checkpoint.size <= heads[at].size;
    // Accept retired keys on an older checkpoint, because it must also prove to be a prefix of the file's valid
    // checkpoint.
    await checkSignatures(checkpoint, isOlder ? withoutEnds : signers, threshold).catch((problem) => {
      throw problem instanceof Refused ? new Refused(`${yours}: ${problem.message}`) : problem;
    });
    const [older, newer] = isOlder ? [checkpoint, heads[at]] : [heads[at], checkpoint];
    const fitting = proofs.filter(({ from, to }) => from === older.size && to === newer.size);
    const paths = older.size === newer.size ? [[]] : fitting.map(({ path }) => path);
    if (paths.length === 0) {
      const options = isOlder ? "--from CHECKPOINT --to FILE" : "--from FILE --to CHECKPOINT";
      throw new Unreadable(
        `${yours} needs a consistency proof. Ask the owner for the output of 'blockdb-cli prove-consistency ${options}'. If the owner cannot make it, reject the file`,
      );
    }
    must(
      (await Promise.all(paths.map((path) => growsInto(older, newer, path)))).includes(true),
      `the file contradicts ${yours}. The history was rewritten${older.size < newer.size ? ", or the consistency proof is wrong" : ""}`,
    );
    covered[at] = Math.max(covered[at], older.size);
  }
  return covered;
}
