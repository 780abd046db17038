package io.blockdb.db.verify;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.ledger.TreeAudit;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recomputes the ledger's Merkle tree from its block hashes, and compares it with each <i>claim</i>: a checkpoint that
 * the database has stored, or that the caller has supplied.
 *
 * <p>Threading: not thread-safe.
 */
final class RootsAudit {
    private final CorruptionCollector findings;
    private final Deque<RootClaim> claims = new ArrayDeque<>();
    private final MerkleTree tree;
    private final @Nullable TreeAudit files;
    /**
     * The failure that each mismatching checkpoint has caused. The failure is withdrawn if the checkpoint turns out to
     * be forged.
     */
    private final IdentityHashMap<RootClaim, Failure> failureByClaim = new IdentityHashMap<>();

    /** Whether the hashes of all blocks so far are known, so that the tree's root can be computed. */
    private boolean allHashesKnown;

    /** The block count of the largest checkpoint whose root has matched the ledger so far. */
    private long matchedSize;

    /**
     * Creates the audit of some claims.
     *
     * @param files the checker of the stored Merkle tree's files, or null to skip them
     * @param fromGenesis whether the verification began with block 0
     * @param state the point from which a background verification resumes. Claims for fewer blocks are skipped: they
     *     were compared earlier, or were signed after the verification began
     */
    RootsAudit(
            CorruptionCollector findings,
            List<RootClaim> claims,
            @Nullable TreeAudit files,
            boolean fromGenesis,
            AuditState state) {
        this.findings = findings;
        this.files = files;
        this.allHashesKnown = fromGenesis;
        this.tree = files == null ? new MerkleTree() : files.continueAfter(state.point.blocks(), state.treeHashes);
        claims.stream()
                .filter(claim -> size(claim) >= tree.size())
                .sorted(Comparator.comparingLong(RootsAudit::size))
                .forEach(this.claims::add);
        checkRoot();
    }

    private static long size(RootClaim claim) {
        return claim.checkpoint().treeSize();
    }

    void add(long height, Hash hash) {
        if (allHashesKnown && height == tree.size()) {
            tree.append(hash);
            if (files != null) {
                files.add(hash);
            }
            checkRoot();
        } else {
            allHashesKnown = false;
        }
    }

    /** Records that a block's hash is unknown, so that no later root can be computed. */
    void missing() {
        allHashesKnown = false;
    }

    private void checkRoot() {
        while (allHashesKnown && !claims.isEmpty() && size(claims.element()) == tree.size()) {
            RootClaim claim = claims.remove();
            Hash root = tree.root();
            if (claim.checkpoint().root().equals(root)) {
                matchedSize = size(claim);
            } else {
                report(
                        claim,
                        "ledger/",
                        0,
                        matchedSize,
                        "the ledger does not match " + claim.source() + ": root of the first "
                                + size(claim) + " blocks: expected "
                                + claim.checkpoint().root() + ", found " + root);
            }
        }
    }

    private void report(RootClaim claim, String file, long offset, long height, String reason) {
        Failure failure = new Failure(file, offset, height, reason);
        failureByClaim.put(claim, failure);
        findings.add(failure);
    }

    /**
     * Checks the signatures of the claims, after the last block. A checkpoint that belongs to another ledger, or was
     * altered after signing, proves nothing about this ledger. Any failure that it caused is withdrawn, and the claim
     * itself is reported.
     *
     * @param ledgerId the ledger's id, or null if it has no block
     * @param own the known keys of the ledger
     * @param allKnown whether {@code own} is complete
     * @param storedByDatabase whether the database itself stored the claims, so that one of its keys must have signed
     *     them
     */
    void checkSignatures(
            List<RootClaim> claims,
            @Nullable LedgerId ledgerId,
            Collection<VerifierKey> own,
            boolean allKnown,
            boolean storedByDatabase) {
        for (RootClaim claim : claims) {
            LedgerId of = claim.checkpoint().origin().ledgerId();
            if (ledgerId != null && !of.equals(ledgerId)) {
                refute(
                        claim,
                        storedByDatabase
                                ? "the checkpoint belongs to another ledger: expected " + ledgerId + ", found " + of
                                : "this is not the ledger of the checkpoint: expected " + of + ", found " + ledgerId);
                continue;
            }
            try {
                String id = signer(claim.checkpoint(), claim.keys().isEmpty() ? own : claim.keys());
                if (storedByDatabase) {
                    if (id == null && allKnown) {
                        findings.add(unsigned(claim));
                    }
                } else {
                    reportSigner(claim, id);
                }
            } catch (ProofException e) {
                refute(claim, String.valueOf(e.getMessage()));
            }
        }
    }

    private void reportSigner(RootClaim claim, @Nullable String id) {
        boolean given = !claim.keys().isEmpty();
        if (id != null) {
            findings.note("The checkpoint in " + claim.source() + " is signed by key " + id + ", which "
                    + (given ? "was given." : "the ledger itself names."));
        } else if (given) {
            findings.add(unsigned(claim));
        } else {
            findings.note("The signature of the checkpoint in " + claim.source()
                    + " was not checked, because no key that signed it is known. Its root was compared.");
        }
    }

    private static Failure unsigned(RootClaim claim) {
        Checkpoint checkpoint = claim.checkpoint();
        List<String> others = checkpoint.signedNote().signatures().stream()
                .filter(line -> line.name().equals(checkpoint.origin().toString()))
                .map(SignedNote.Line::keyId)
                .toList();
        String cause = claim.keys().isEmpty() || others.isEmpty()
                ? ""
                : ". Signed by another key, " + String.join(", ", others)
                        + ". That is a rotation or a forgery: ask the owner";
        return new Failure(claim.source(), 0, -1, "none of the accepted keys has signed this checkpoint" + cause);
    }

    private void refute(RootClaim claim, String reason) {
        Failure because = failureByClaim.remove(claim);
        if (because != null) {
            findings.withdraw(because);
        }
        findings.add(new Failure(claim.source(), 0, -1, reason));
    }

    private static @Nullable String signer(Checkpoint checkpoint, Collection<VerifierKey> keys) throws ProofException {
        String id = null;
        for (VerifierKey key : keys) {
            if (checkpoint.isSignedBy(key)) {
                id = key.keyId();
            }
        }
        return id;
    }

    /**
     * Reports the checkpoints that were not compared with the ledger, and finishes the check of the stored Merkle
     * tree's files.
     *
     * @param blocks the number of blocks in the ledger
     * @param file the file in which the ledger ends
     * @param offset the byte offset of the end in that file
     * @param unreadable whether unreadable blocks may follow
     */
    void finish(long blocks, String file, long offset, boolean unreadable) {
        for (RootClaim claim : claims) {
            if (size(claim) > blocks && !unreadable) {
                report(
                        claim,
                        file,
                        offset,
                        blocks,
                        "the ledger is cut short: " + claim.source() + " records " + size(claim) + " blocks: expected "
                                + size(claim) + ", found " + blocks);
            } else {
                findings.note("The root in " + claim.source() + " for the first " + size(claim)
                        + " blocks could not be compared, because the hashes of some blocks are unknown.");
            }
        }
        TreeAudit audited = files;
        if (audited != null && allHashesKnown) {
            audited.finish().forEach(corruption -> findings.add(corruption, -1));
        } else if (audited != null && audited.recorded() > 0) {
            findings.note("The files of the tree were not checked, because the hashes of some blocks are unknown.");
        }
    }
}
