package io.blockdb.cli.verify;

import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.keys.KeyList;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks the checkpoints that {@code verify} was given against a key list, which limits each retired key to its last
 * valid block. The engine's own verification supports only plain keys.
 */
record KeyListCheck(LedgerRoots roots) implements RetiredKeyPolicy {
    /**
     * Takes the report of a ledger that has passed verification, and returns it with one failure for each checkpoint
     * that the key list rejects.
     */
    VerifyReport addTo(VerifyReport report, KeyList list, List<RootClaim> claims) throws IOException {
        Keyring keyring = list.keyring(1).forThePast(this);
        List<VerifyReport.Failure> failures = new ArrayList<>();
        for (RootClaim claim : claims) {
            try {
                keyring.of(claim.checkpoint().origin().ledgerId()).verify(claim.checkpoint());
            } catch (ProofException e) {
                failures.add(new VerifyReport.Failure(
                        claim.source(), 0, -1, "the key list refuses this checkpoint: " + e.reason()));
            } catch (UncheckedIOException e) {
                throw new IOException(
                        "no damage was found, but a retired key has signed " + claim.source() + ", and "
                                + e.getMessage(),
                        e);
            }
        }
        return failures.isEmpty()
                ? report
                : new VerifyReport(
                        report.blocks(),
                        report.entries(),
                        report.bytes(),
                        report.micros(),
                        report.direct(),
                        failures,
                        0,
                        List.of());
    }

    @Override
    public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
        try {
            end.verify(
                    checkpoint, roots.consistency(checkpoint.origin().ledgerId(), checkpoint.treeSize(), end.size()));
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    @Override
    public void unproved(Checkpoint checkpoint, String reason) {
        // Accept the checkpoint. leadsTo never returns false, so its Merkle root is proved. Only the checkpoint's
        // extension lines remain unproved, and the verify command does not use them.
    }
}
