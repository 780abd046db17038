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
 * Checks one ledger of a continuous backup while its blocks pass: the chain, the roots of the entries, and the digests
 * of all values. Uses constant memory, apart from keys and a bit for each value that awaits its erasure.
 *
 * <p>Threading: one thread.
 */
public final class BucketLedgerVerifier {
    private final MerkleTree tree = new MerkleTree();
    private final List<CheckpointVerifier> trusted;
    private final SignatureAudit signatures;
    private final BucketErasures erasures = new BucketErasures();
    private End end = End.NONE;
    private @Nullable LedgerId id;
    private long erased;
    private @Nullable Checkpoint checkpoint;
    private @Nullable Hash signedRoot;

    /**
     * @param trusted a verifier for each ledger, or none
     * @param proved as in {@link SignatureAudit}
     */
    BucketLedgerVerifier(List<CheckpointVerifier> trusted, Set<Checkpoint> proved) {
        this.trusted = trusted;
        this.signatures = new SignatureAudit(trusted, proved);
    }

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
        named.forEach(key -> signatures.named(key, block.header().height()));
        id = block.header().ledgerId();
        end = End.after(block);
        tree.append(block.hash());
        signatures.grown(tree);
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

    /** Whether a restore may perhaps end at a point that {@link #isAt} has confirmed. Later blocks may decide that. */
    boolean mayAccept(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        if (trusted.isEmpty()) {
            return signed == null || CheckpointSignatures.problem(signed, signatures.keys()) == null;
        }
        CheckpointVerifier verifier = verifier();
        return signed != null && verifier != null && point.isSigned() && SignatureAudit.mayAccept(signed, verifier);
    }

    /** The end of a retired key that decides about such a point, if there is one. */
    Optional<KeyEnd> endFor(BucketFormat.Shard point) {
        Checkpoint signed = point.checkpoint();
        CheckpointVerifier verifier = verifier();
        return Optional.ofNullable(signed == null || verifier == null ? null : SignatureAudit.endFor(signed, verifier));
    }

    /** The decision after {@link #mayAccept}, once all blocks have passed. */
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

    /** As {@link SignatureAudit#rotation}, if the trusted keys do not prove a point. */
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
     * Checks the expected checkpoint.
     *
     * @param url names the backup
     * @param whole whether an erasure must explain each missing value
     * @throws BackupRefusedException if the backup is intact, but the trusted keys do not prove it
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
                erased,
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
