package io.blockdb.cli.check;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A checkpoint that the user saved earlier, with which a receipt or an evidence file must be consistent.
 *
 * @param name the name of the checkpoint's file
 * @param proofs the available consistency proofs. One is needed if the saved checkpoint and the proof file's checkpoint
 *     differ in size
 */
record KeptCheckpoint(String name, Checkpoint checkpoint, List<GrowthProof> proofs) {
    /**
     * Checks that a proof file belongs to the same history as this checkpoint, and returns a report line that says so.
     *
     * @param heads the file's verified checkpoints, one for each ledger
     * @throws UsageException if the sizes differ, and there is no consistency proof between them
     */
    String compare(String file, List<Checkpoint> heads, Keyring keyring) throws ProofException {
        Checkpoint head = heads.stream()
                .filter(each -> each.origin().equals(checkpoint.origin()))
                .findFirst()
                .orElseThrow(() -> new ProofException(
                        ProofException.Step.CONSISTENCY,
                        name + " belongs to another ledger, '" + checkpoint.origin() + "'. Give only checkpoints of "
                                + heads.stream()
                                        .map(each -> each.origin().toString())
                                        .collect(Collectors.joining(", "))));
        CheckpointVerifier trusted = keyring.of(head.origin().ledgerId());
        if (head.treeSize() == checkpoint.treeSize() && !head.root().equals(checkpoint.root())) {
            throw new ProofException(
                    ProofException.Step.CONSISTENCY, CheckConsistencyCommand.evidence(trusted, checkpoint, head));
        }
        try {
            // If the saved checkpoint is not the newer one, accept a retired key's signature on it, because it is
            // linked to the file's verified checkpoint.
            (checkpoint.treeSize() <= head.treeSize() ? trusted.withoutEnds() : trusted).verify(checkpoint);
            if (head.treeSize() != checkpoint.treeSize()) {
                verifyGrowth(file, head);
            }
        } catch (ProofException e) {
            throw new ProofException(e.step(), "the comparison with " + name + " failed: " + e.reason());
        }
        return "History:   agrees with " + Text.printable(name) + " up to block "
                + CountFormat.format(Math.min(head.treeSize(), checkpoint.treeSize()) - 1)
                + (head.treeSize() < checkpoint.treeSize() ? ". The file is older than that checkpoint" : "");
    }

    private void verifyGrowth(String file, Checkpoint head) throws ProofException {
        boolean keptIsOlder = checkpoint.treeSize() < head.treeSize();
        Checkpoint older = keptIsOlder ? checkpoint : head;
        Checkpoint newer = keptIsOlder ? head : checkpoint;
        List<GrowthProof> fitting = proofs.stream()
                .filter(each -> each.proof().oldSize() == older.treeSize()
                        && each.proof().newSize() == newer.treeSize())
                .toList();
        if (fitting.isEmpty()) {
            throw new UsageException(file + " was not compared with " + name + ": that needs a consistency proof from "
                    + older.treeSize() + " to " + newer.treeSize()
                    + " blocks. Ask the owner for the output of 'blockdb-cli prove-consistency --from "
                    + (keptIsOlder ? name + " --to " + file : file + " --to " + name)
                    + "', and give it with --consistency");
        }
        if (fitting.stream().noneMatch(each -> each.proof().proves(older.root(), newer.root()))) {
            fitting.get(0).verify(older, newer);
        }
    }
}
