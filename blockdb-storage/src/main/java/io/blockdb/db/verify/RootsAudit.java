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
 * Computes the tree of the ledger from the hashes of its blocks, and compares its root with every claim of that size:
 * with the checkpoints that the database recorded, and with those of the caller.
 *
 * <p>Threading: one thread at a time.
 */
final class RootsAudit {
    private final CorruptionCollector damages;
    private final Deque<RootClaim> claims = new ArrayDeque<>();
    private final MerkleTree tree;
    private final @Nullable TreeAudit files;
    /** Failures that were reported because of a claim. They are wrong if the claim turns out to be forged. */
    private final IdentityHashMap<RootClaim, Failure> told = new IdentityHashMap<>();

    /** Whether the hashes of all blocks so far are known. */
    private boolean known;

    /** Size of the largest tree that matched a claim. */
    private long agreed;

    /**
     * @param files the files of the ledger tree, or null to skip them
     * @param fromGenesis whether the verification has begun with block 0
     * @param state says where it continues. The claims of fewer blocks were compared then, or are newer than its
     *     beginning
     */
    RootsAudit(
            CorruptionCollector damages,
            List<RootClaim> claims,
            @Nullable TreeAudit files,
            boolean fromGenesis,
            AuditState state) {
        this.damages = damages;
        this.files = files;
        this.known = fromGenesis;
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
        if (known && height == tree.size()) {
            tree.append(hash);
            if (files != null) {
                files.add(hash);
            }
            checkRoot();
        } else {
            known = false;
        }
    }

    /** The hash of a block is unknown. */
    void missing() {
        known = false;
    }

    private void checkRoot() {
        while (known && !claims.isEmpty() && size(claims.element()) == tree.size()) {
            RootClaim claim = claims.remove();
            Hash root = tree.root();
            if (claim.checkpoint().root().equals(root)) {
                agreed = size(claim);
            } else {
                report(
                        claim,
                        "ledger/",
                        0,
                        agreed,
                        "the ledger does not match " + claim.source() + ": root of the first "
                                + size(claim) + " blocks: expected "
                                + claim.checkpoint().root() + ", found " + root);
            }
        }
    }

    private void report(RootClaim claim, String file, long offset, long height, String reason) {
        Failure failure = new Failure(file, offset, height, reason);
        told.put(claim, failure);
        damages.add(failure);
    }

    /**
     * Checks the signatures of the claims, after the last block. A claim of another ledger, or one that was altered
     * after signing, proves nothing about the ledger. The failure that it caused is withdrawn, and the claim itself is
     * reported.
     *
     * @param ledgerId id of the ledger, or null if it has no block
     * @param own the known keys of the ledger
     * @param allKnown whether {@code own} is complete
     * @param remembered whether the database itself recorded the claims. Then one of its keys must have signed them
     */
    void checkSignatures(
            List<RootClaim> claims,
            @Nullable LedgerId ledgerId,
            Collection<VerifierKey> own,
            boolean allKnown,
            boolean remembered) {
        for (RootClaim claim : claims) {
            LedgerId of = claim.checkpoint().origin().ledgerId();
            if (ledgerId != null && !of.equals(ledgerId)) {
                refute(
                        claim,
                        remembered
                                ? "the checkpoint belongs to another ledger: expected " + ledgerId + ", found " + of
                                : "this is not the ledger of the checkpoint: expected " + of + ", found " + ledgerId);
                continue;
            }
            try {
                String id = signer(claim.checkpoint(), claim.keys().isEmpty() ? own : claim.keys());
                if (remembered) {
                    if (id == null && allKnown) {
                        damages.add(unsigned(claim));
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
            damages.note("The checkpoint in " + claim.source() + " is signed by key " + id + ", which "
                    + (given ? "was given." : "the ledger itself names."));
        } else if (given) {
            damages.add(unsigned(claim));
        } else {
            damages.note("The signature of the checkpoint in " + claim.source()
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
        Failure because = told.remove(claim);
        if (because != null) {
            damages.withdraw(because);
        }
        damages.add(new Failure(claim.source(), 0, -1, reason));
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
     * Ends the audit.
     *
     * @param blocks number of blocks of the ledger
     * @param file the file in which the ledger ends
     * @param offset the offset of the end in that file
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
                damages.note("The root in " + claim.source() + " for the first " + size(claim)
                        + " blocks could not be compared, because the hashes of some blocks are unknown.");
            }
        }
        TreeAudit audited = files;
        if (audited != null && known) {
            audited.finish().forEach(damage -> damages.add(damage, -1));
        } else if (audited != null && audited.recorded() > 0) {
            damages.note("The files of the tree were not checked, because the hashes of some blocks are unknown.");
        }
    }
}
