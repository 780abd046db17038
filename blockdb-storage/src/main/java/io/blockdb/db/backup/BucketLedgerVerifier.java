package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one ledger of a continuous backup as its blocks stream past: the hash chain, each block's Merkle root, and
 * the digests of all values. Uses constant memory, apart from the public keys and a bit for each missing value whose
 * erasure entry has not been seen yet.
 *
 * <p>Not thread-safe.
 */
public final class BucketLedgerVerifier {
    private final MerkleTree tree = new MerkleTree();
    private final List<CheckpointVerifier> trusted;
    private final SignatureAudit signatures;
    private final BucketErasures erasures = new BucketErasures();
    private End end = End.NONE;
    private @Nullable LedgerId id;
    private long erasureCount;
    private @Nullable Checkpoint checkpoint;
    private @Nullable Hash signedRoot;

    /**
     * Creates a verifier that expects block 0.
     *
     * @param trusted a verifier for each ledger; or empty, to trust the keys recorded in the ledger
     * @param acceptedCheckpoints the checkpoints that {@link SignatureAudit} has accepted, shared with an earlier pass
     *     over the backup
     */
    BucketLedgerVerifier(List<CheckpointVerifier> trusted, Set<Checkpoint> acceptedCheckpoints) {
        this.trusted = trusted;
        this.signatures = new SignatureAudit(trusted, acceptedCheckpoints);
    }

    /**
     * Sets the checkpoint that {@link #prove} will check. Call this method before adding a block that the checkpoint
     * does not cover.
     */
    void expect(@Nullable Checkpoint newest) {
        checkpoint = newest;
        captureSignedRoot();
    }

    private void captureSignedRoot() {
        if (checkpoint != null && checkpoint.treeSize() == tree.size()) {
            signedRoot = tree.root();
        }
    }

    /**
     * Verifies and appends the next block. If that fails, the verifier's state is unchanged.
     *
     * @param salvage whether an erasable value with a wrong digest is removed from {@code values} and counted as
     *     missing, instead of causing an exception
     */
    void add(LedgerBlock block, Values values, boolean salvage) throws IOException {
        if (!end.isFollowedBy(block.header())
                || (id != null && !block.header().ledgerId().equals(id))) {
            throw block.corrupt("block " + block.header().height() + " does not follow block " + (end.blocks() - 1)
                    + " with the hash " + end.lastHash());
        }
        block.checkEntriesRoot();
        List<VerifierKey> named = new ArrayList<>();
        for (int i = 0; i < block.entryCount(); i++) {
            long sequence = block.header().firstSequence() + i;
            EntryLeaf leaf = block.leaf(i);
            StoredValue value = valueOf(block, i, values);
            if (value.isErased() ? leaf.saltLength() == 0 : !leaf.digestMatches(value.salt(), value.value())) {
                if (!salvage || leaf.saltLength() == 0) {
                    throw block.corrupt(
                            "the value of sequence " + sequence + " does not have the digest " + leaf.valueDigest());
                }
                values.present().remove(sequence);
            } else if (leaf.kind() == EntryLeaf.KIND_PUT && leaf.isOf(SystemTables.KEYS) && !value.isErased()) {
                named.add(KeysTable.parse(value.value()).key());
            }
        }
        named.forEach(key -> signatures.named(key, block.header().height()));
        id = block.header().ledgerId();
        end = End.after(block);
        tree.append(block.hash());
        signatures.grown(tree);
        captureSignedRoot();
        erasureCount += erasures.add(List.of(block), values);
    }

    public static StoredValue valueOf(LedgerBlock block, int index, Values values) throws CorruptionException {
        return block.saltLength(index) == 0
                ? block.value(index)
                : values.present().getOrDefault(block.header().firstSequence() + index, StoredValue.ERASED);
    }

    End end() {
        return end;
    }

    BucketErasures erasures() {
        return erasures;
    }

    /** Returns whether a restore point matches exactly the blocks added so far. Checks no signature. */
    boolean isAt(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        return point.end().equals(end)
                && (signed == null
                        || signed.treeSize() < tree.size()
                        || (signed.treeSize() == tree.size() && signed.root().equals(tree.root())));
    }

    /**
     * Returns whether the signatures of a restore point may be acceptable. The point must have passed {@link #isAt}. If
     * a retired key has signed, {@link #accepts} makes the final decision after the later blocks have been added.
     */
    boolean mayAccept(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        if (trusted.isEmpty()) {
            return signed == null || CheckpointSignatures.problem(signed, signatures.keys()) == null;
        }
        CheckpointVerifier verifier = verifier();
        return signed != null && verifier != null && point.isSigned() && SignatureAudit.mayAccept(signed, verifier);
    }

    /**
     * Returns the last tree for which the retired key that signed a restore point's checkpoint is valid. The checkpoint
     * must be a prefix of that tree. Returns empty if no such limit applies.
     */
    Optional<KeyEnd> endFor(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        CheckpointVerifier verifier = verifier();
        return Optional.ofNullable(signed == null || verifier == null ? null : SignatureAudit.endFor(signed, verifier));
    }

    /**
     * Returns whether the trusted keys accept a restore point that has passed {@link #mayAccept}. Call it after all
     * blocks have been added.
     */
    boolean accepts(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        CheckpointVerifier verifier = verifier();
        try {
            if (signed != null && verifier != null) {
                signatures.verify(signed, verifier);
            }
            return true;
        } catch (ProofException e) {
            return false;
        }
    }

    /**
     * Returns advice for the operator if the trusted keys reject a restore point that another key of the ledger has
     * signed, as after a key rotation. Otherwise returns an empty string.
     */
    String rotation(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        CheckpointVerifier verifier = verifier();
        return signed == null || verifier == null || SignatureAudit.mayAccept(signed, verifier)
                ? ""
                : signatures.rotation(signed, verifier);
    }

    private @Nullable CheckpointVerifier verifier() {
        return trusted.stream()
                .filter(each -> Objects.equals(each.origin().ledgerId(), id))
                .findAny()
                .orElse(null);
    }

    /**
     * Checks the root and the signatures of the checkpoint set by {@link #expect}, and returns a report on the ledger.
     *
     * @param url the backup's URL, for messages
     * @param whole whether each missing value must have an erasure entry
     * @throws BackupRefusedException if the backup is intact, but the trusted keys do not accept its checkpoint
     */
    RestoreReport prove(String url, boolean whole) throws IOException {
        LedgerId ledger = Objects.requireNonNull(id);
        CheckpointVerifier verifier = verifier();
        String where = url + " cannot be proved: ledger " + ledger + ": ";
        if (verifier == null && !trusted.isEmpty()) {
            throw new BackupRefusedException(
                    where + "no key was given for it. Give --key the file from 'key', which has all shards");
        }
        String problem = problem(verifier, whole);
        if (problem != null) {
            throw new CorruptionException("points/", 0, 0, "ledger " + ledger + ": " + problem);
        }
        Checkpoint signed = checkpoint;
        if (verifier != null && signed != null) {
            try {
                signatures.verify(signed, verifier);
            } catch (ProofException e) {
                String rotation = signatures.rotation(signed, verifier);
                String dropping = "'restore --drop-unsigned' ends at the last restore point that the given keys prove,"
                        + " if there is one";
                throw new BackupRefusedException(
                        where + e.getMessage() + ". " + (rotation.isEmpty() ? dropping : rotation), e);
            }
        }
        return new RestoreReport(
                ledger,
                end.blocks(),
                end.entries(),
                erasureCount,
                signed == null ? 0 : signed.treeSize(),
                verifier != null,
                signatures.keys(),
                false);
    }

    private @Nullable String problem(@Nullable CheckpointVerifier verifier, boolean whole) {
        if (whole && !erasures.unexplained().isEmpty()) {
            return "the value of sequence " + erasures.unexplained().next(0) + " is missing, but no entry erases it";
        }
        Checkpoint signed = checkpoint;
        if (signed == null) {
            return verifier == null ? null : "it has no checkpoint, so it cannot be proved with keys";
        }
        if (!Objects.equals(signed.origin().ledgerId(), id) || !Objects.equals(signed.root(), signedRoot)) {
            return "the checkpoint says that the root of " + signed.treeSize() + " blocks of ledger "
                    + signed.origin().ledgerId() + " is " + signed.root() + ", found " + signedRoot;
        }
        return verifier == null ? CheckpointSignatures.problem(signed, signatures.keys()) : null;
    }
}
