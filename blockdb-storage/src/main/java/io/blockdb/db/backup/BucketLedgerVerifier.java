package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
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
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks one ledger of a continuous backup while its blocks pass: the chain, the roots of the entries, and the digests
 * of all values. Uses constant memory, apart from keys and a bit for each value that awaits its erasure.
 *
 * <p>Threading: one thread.
 */
public final class BucketLedgerVerifier {
    private final MerkleTree tree = new MerkleTree();
    private final Map<String, VerifierKey> keys = new LinkedHashMap<>();
    private final BucketErasures erasures = new BucketErasures();
    private End end = End.NONE;
    private @Nullable LedgerId id;
    private long erased;
    private @Nullable Checkpoint checkpoint;
    private @Nullable Hash signedRoot;

    /** Names the checkpoint that {@link #prove} checks, before its last block has passed. */
    void expect(@Nullable Checkpoint newest) {
        checkpoint = newest;
        noteRoot();
    }

    private void noteRoot() {
        if (checkpoint != null && checkpoint.treeSize() == tree.size()) {
            signedRoot = tree.root();
        }
    }

    /**
     * Takes the next block, or throws and changes nothing.
     *
     * @param salvage whether a wrong erasable value is removed from the values, and so counts as missing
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
        named.forEach(key -> keys.put(key.keyId(), key));
        id = block.header().ledgerId();
        end = End.after(block);
        tree.append(block.hash());
        noteRoot();
        erased += erasures.add(List.of(block), values);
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

    /** Whether a restore point describes the blocks so far. Checks no signature. */
    boolean isAt(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        return point.end().equals(end)
                && (signed == null
                        || signed.treeSize() < tree.size()
                        || (signed.treeSize() == tree.size() && signed.root().equals(tree.root())));
    }

    /** Whether a restore may end at a point that {@link #isAt} has confirmed. */
    boolean accepts(BucketFormat.Shard point, List<CheckpointVerifier> trusted) {
        Checkpoint signed = point.checkpoint();
        if (trusted.isEmpty()) {
            return signed == null || signatureProblem(signed, null) == null;
        }
        CheckpointVerifier verifier = verifierIn(trusted);
        return signed != null && verifier != null && point.isSigned() && signatureProblem(signed, verifier) == null;
    }

    private @Nullable CheckpointVerifier verifierIn(List<CheckpointVerifier> trusted) {
        return trusted.stream()
                .filter(each -> Objects.equals(each.origin().ledgerId(), id))
                .findAny()
                .orElse(null);
    }

    /**
     * Checks the expected checkpoint.
     *
     * @param trusted a verifier for each ledger, or none
     * @param whole whether an erasure must explain each missing value
     */
    RestoreReport prove(List<CheckpointVerifier> trusted, boolean whole) throws CorruptionException {
        LedgerId ledger = Objects.requireNonNull(id);
        CheckpointVerifier verifier = verifierIn(trusted);
        String problem = verifier == null && !trusted.isEmpty() ? "no key was given for it" : problem(verifier, whole);
        if (problem != null) {
            throw new CorruptionException("points/", 0, 0, "ledger " + ledger + ": " + problem);
        }
        return new RestoreReport(
                ledger,
                end.blocks(),
                end.entries(),
                erased,
                checkpoint == null ? 0 : checkpoint.treeSize(),
                verifier != null,
                List.copyOf(keys.values()),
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
        return signatureProblem(signed, verifier);
    }

    private @Nullable String signatureProblem(Checkpoint signed, @Nullable CheckpointVerifier verifier) {
        if (verifier == null) {
            return CheckpointSignatures.problem(signed, List.copyOf(keys.values()));
        }
        try {
            verifier.verify(signed);
            return null;
        } catch (ProofException e) {
            return e.getMessage();
        }
    }
}
