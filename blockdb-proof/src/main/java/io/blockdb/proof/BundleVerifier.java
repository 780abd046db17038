package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Checks a {@link Bundle} offline, by the steps of LEDGER.md, section Bundle. It needs only the public keys, and uses
 * no I/O and no clock.
 *
 * <p>Threading: thread-safe.
 */
public final class BundleVerifier {
    private static final String TABLE = "_tx";
    private static final byte[] PLAIN_COMMIT = "{\"outcome\":\"committed\"}".getBytes(UTF_8);

    private BundleVerifier() {}

    /**
     * Checks a bundle with a threshold of one: in each ledger, a signature by any of that ledger's keys is enough. See
     * {@link #verify(Bundle, Keyring)}.
     */
    public static ProvedTransaction verify(Bundle bundle, List<VerifierKey> keys) throws ProofException {
        return verify(bundle, new Keyring(List.of(new Signer(keys)), 1));
    }

    /**
     * Checks a bundle, and returns the transaction that it proves. The caller must check that the result has the
     * expected transaction id.
     *
     * @throws ProofException if the bundle is not valid; the exception names the failed step
     */
    public static ProvedTransaction verify(Bundle bundle, Keyring keys) throws ProofException {
        Bundle.Part home = bundle.parts().get(0);
        byte[] id = home.outcome().key();
        List<ProvedTransaction.Part> parts = new ArrayList<>();
        for (Bundle.Part part : bundle.parts()) {
            try {
                parts.add(part(part, id, keys));
            } catch (ProofException e) {
                throw new ProofException(e.step(), "part " + parts.size() + ": " + e.reason());
            } catch (MalformedException e) {
                throw new ProofException(ProofException.Step.ENTRY, "part " + parts.size() + ": " + e.getMessage());
            }
        }
        if (isPlainCommit(home.outcome())) {
            checkCount(1, parts);
            require(!parts.get(0).outcome().joinedToNext(), "the batch goes on after the commit");
        } else {
            checkDecision(parts);
        }
        return new ProvedTransaction(new String(id, UTF_8), List.copyOf(parts));
    }

    /**
     * Returns whether the receipt's value is a plain commit, {@code {"outcome":"committed"}}. A ledger without shards
     * writes this form, which has neither an entry count nor a digest. Does not verify the receipt.
     */
    public static boolean isPlainCommit(Receipt outcome) {
        return Arrays.equals(outcome.value(), PLAIN_COMMIT);
    }

    private static ProvedTransaction.Part part(Bundle.Part part, byte[] id, Keyring keys)
            throws ProofException, MalformedException {
        Receipt receipt = part.outcome();
        ProvedEntry outcome = ReceiptVerifier.verify(receipt, keys.of(receipt));
        require(
                receipt.table().equals(TABLE) && receipt.value() != null,
                "its outcome is not an entry of _tx with its value");
        require(Arrays.equals(receipt.key(), id), "it belongs to another transaction than part 0");
        List<EntryLeaf> entries = joinedEntries(part);
        byte[] previous = part.previous();
        if (isPlainCommit(receipt) && receipt.entryIndex() > entries.size()) {
            require(
                    previous != null && !Bundle.leaf(previous).joined(),
                    "previous is not the end of another batch, so entries may be missing");
        } else {
            require(previous == null, "previous must be null");
        }
        checkPositions(part);
        return new ProvedTransaction.Part(outcome, entries);
    }

    /**
     * Checks that a part's entries, followed by its outcome entry, are the end of one atomic batch. The outcome entry
     * may belong to any table. The batch is proved to have no earlier entries only if the entries begin their block, or
     * if the part has {@code previous}.
     *
     * @throws ProofException if the part is not valid; the exception names the failed step
     */
    public static ProvedTransaction.Part verifyBatch(Bundle.Part part, Keyring keys) throws ProofException {
        ProvedEntry last = ReceiptVerifier.verify(part.outcome(), keys.of(part.outcome()));
        require(!last.joinedToNext(), "the batch goes on after the outcome");
        byte[] previous = part.previous();
        try {
            require(previous == null || !Bundle.leaf(previous).joined(), "the batch has an earlier entry");
            List<EntryLeaf> entries = joinedEntries(part);
            checkPositions(part);
            return new ProvedTransaction.Part(last, entries);
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.ENTRY, e.getMessage());
        }
    }

    private static List<EntryLeaf> joinedEntries(Bundle.Part part) throws ProofException, MalformedException {
        List<EntryLeaf> entries = new ArrayList<>();
        for (byte[] data : part.entries()) {
            entries.add(Bundle.leaf(data));
        }
        require(entries.stream().allMatch(EntryLeaf::joined), "an entry belongs to another batch than the outcome");
        return List.copyOf(entries);
    }

    private static void checkPositions(Bundle.Part part) throws ProofException, MalformedException {
        Receipt outcome = part.outcome();
        List<Hash> leaves = new ArrayList<>();
        byte[] previous = part.previous();
        if (previous != null) {
            leaves.add(MerkleTree.leafHash(previous));
        }
        part.entries().forEach(entry -> leaves.add(MerkleTree.leafHash(entry)));
        leaves.add(MerkleTree.leafHash(outcome.entry()));
        BlockHeader header = BlockHeader.parse(outcome.header(), 0, outcome.header().length);
        long end = outcome.entryIndex() + 1;
        if (!new RangeProof(end - leaves.size(), end, header.entryCount(), part.path())
                .proves(leaves, header.entriesRoot())) {
            throw new ProofException(
                    ProofException.Step.ENTRY_PATH,
                    "the path does not lead from its entries to the entries_root of block " + header.height());
        }
    }

    private static void checkDecision(List<ProvedTransaction.Part> parts) throws ProofException {
        ProvedTransaction.Part home = parts.get(0);
        CommitRecord decision = CommitRecord.parse(value(home));
        if (decision == null) {
            throw new ProofException(ProofException.Step.TRANSACTION, "the outcome of part 0 is not a commit");
        }
        checkCount(1 + decision.parts().size(), parts);
        checkDigest(home, decision.entries(), decision.digest());
        for (int i = 1; i < parts.size(); i++) {
            ProvedTransaction.Part part = parts.get(i);
            CommitRecord.Part named = decision.parts().get(i - 1);
            require(
                    part.ledger().equals(named.ledger()),
                    "part " + i + ": expected ledger " + named.ledger() + ", found " + part.ledger());
            byte[] done = new DoneRecord(home.ledger(), home.outcome().sequence(), named.prepared(), named.entries())
                    .encode();
            require(
                    Arrays.equals(done, value(part)),
                    "part " + i + ": expected the outcome " + new String(done, UTF_8) + ", found "
                            + new String(value(part), UTF_8));
            require(named.prepared() < part.sequence(0), "part " + i + " was written before it was prepared");
            checkDigest(part, named.entries(), named.digest());
        }
    }

    private static void checkCount(int expected, List<ProvedTransaction.Part> parts) throws ProofException {
        require(parts.size() == expected, "number of parts: expected " + expected + ", found " + parts.size());
        require(
                parts.stream().map(ProvedTransaction.Part::ledger).distinct().count() == expected,
                "two parts belong to the same ledger");
    }

    private static void checkDigest(ProvedTransaction.Part part, int entries, Hash digest) throws ProofException {
        MerkleTree tree = new MerkleTree();
        part.entries().forEach(entry -> tree.append(entry.hash()));
        require(
                tree.size() == entries && tree.root().equals(digest),
                "entries in ledger " + part.ledger() + ": expected " + entries + " with digest " + digest + ", found "
                        + tree.size() + " with " + tree.root());
    }

    private static byte[] value(ProvedTransaction.Part part) {
        return Objects.requireNonNull(part.outcome().value());
    }

    private static void require(boolean holds, String problem) throws ProofException {
        if (!holds) {
            throw new ProofException(ProofException.Step.TRANSACTION, problem);
        }
    }
}
