package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one page of a {@link StateProof} offline, by the steps of LEDGER.md, section State proofs. It needs only the
 * public keys, and uses no I/O and no clock. Use {@link StatePages} to check that no page or shard is missing.
 *
 * <p>Threading: thread-safe.
 */
public final class StateVerifier {
    private StateVerifier() {}

    /**
     * Checks a page against the caller's own query, and returns the revisions that it proves.
     *
     * @throws ProofException if the proof is not valid or does not answer this query; the exception names the failed
     *     step
     */
    public static ProvedState verify(StateProof proof, StateQuestion question, Keyring keys) throws ProofException {
        return verifyPage(proof, question, ReceiptVerifier.verify(proof.receipt(), keys.of(proof.receipt())));
    }

    /**
     * Checks everything in a proof except the signatures of its checkpoint, which the caller has verified.
     *
     * @param checkpoint the checkpoint of the proof's receipt, parsed
     */
    public static ProvedState verifyUnder(StateProof proof, StateQuestion question, Checkpoint checkpoint)
            throws ProofException {
        return verifyPage(proof, question, ReceiptVerifier.verifyUnder(proof.receipt(), checkpoint));
    }

    private static ProvedState verifyPage(StateProof proof, StateQuestion question, ProvedEntry rootEntry)
            throws ProofException {
        byte[] value = rootEntry.value();
        if (value == null
                || !rootEntry.table().equals(StateRoot.TABLE)
                || !Arrays.equals(rootEntry.key(), question.table().toString().getBytes(UTF_8))) {
            throw refusal("its receipt does not show a root of table '" + question.table() + "'");
        }
        StateRoot root;
        StateConfirmation confirmed;
        try {
            root = StateRoot.parse(value);
            confirmed = StateConfirmation.of(rootEntry.checkpoint());
        } catch (MalformedException e) {
            throw refusal(e.getMessage());
        }
        long at = checkedBlocks(question, rootEntry, root, confirmed);
        checkShard(question, root);
        byte[] next = proof.next();
        if (next != null && !question.mayEndAt(next)) {
            throw refusal("no page of this question can end at its 'next'");
        }
        StateSearch search = new StateSearch(question, next, at);
        List<byte[]> runs = new ArrayList<>();
        for (byte[] transcript : proof.runs()) {
            runs.add(search.replay(transcript));
        }
        if (!StateTree.root(runs).equals(root.hash())) {
            throw refusal(
                    "its runs do not lead to the signed root: the proof answers another question, or was changed");
        }
        if (search.hasDoubled()) {
            throw refusal("the signed root is false: it has one entry twice");
        }
        if (search.found().size() != proof.entries().size()) {
            throw refusal("the search finds " + search.found().size() + " entries, the proof has "
                    + proof.entries().size());
        }
        List<ProvedRevision> revisions = new ArrayList<>();
        for (Map.Entry<byte[], byte[]> found : search.found().entrySet()) {
            revisions.add(revision(
                    question, found.getKey(), found.getValue(), proof.entries().get(revisions.size())));
        }
        return new ProvedState(
                revisions,
                Optional.ofNullable(next).map(cursor -> question.at(at).from(cursor)),
                at,
                root,
                rootEntry.checkpoint());
    }

    /**
     * Checks the signers' confirmation against the root and the query, and returns the block count of the proved
     * snapshot.
     */
    private static long checkedBlocks(
            StateQuestion question, ProvedEntry rootEntry, StateRoot root, StateConfirmation confirmed)
            throws ProofException {
        if (confirmed.sequence() != rootEntry.sequence()) {
            throw refusal("the signers confirm the root at sequence " + confirmed.sequence() + ", the receipt shows "
                    + rootEntry.sequence());
        }
        long treeSize = rootEntry.checkpoint().treeSize();
        if (confirmed.blocks() < root.blocks() || confirmed.blocks() > treeSize) {
            throw refusal("the signers confirm " + confirmed.blocks() + " blocks, expected " + root.blocks() + " to "
                    + treeSize);
        }
        long at = question.at().orElse(confirmed.blocks());
        if (at > confirmed.blocks() || at < question.atLeast()) {
            throw refusal("it is too old: it shows the state after " + Math.min(at, confirmed.blocks())
                    + " blocks, the question needs " + Math.max(at, question.atLeast()));
        }
        return at;
    }

    private static void checkShard(StateQuestion question, StateRoot root) throws ProofException {
        if (question.isAboutOneKey()) {
            // Clamping the shard count does not change the result. Keys hash to 1,024 slots, so with that many shards
            // or more, the shard number equals the slot.
            int shards = (int) Math.min(root.shards(), Integer.MAX_VALUE);
            int home = ShardLayout.shardOf(question.table(), question.key(), shards);
            if (home != root.shard()) {
                throw refusal("it comes from shard " + root.shard() + ", but the key belongs to shard " + home);
            }
        }
    }

    private static ProvedRevision revision(
            StateQuestion question, byte[] position, byte[] entryHash, StateProof.Entry shown) throws ProofException {
        long sequence = StateTree.sequenceOf(position);
        EntryLeaf leaf;
        try {
            leaf = Bundle.leaf(shown.leaf());
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.ENTRY, "sequence " + sequence + ": " + e.getMessage());
        }
        if (!leaf.hash().matches(entryHash, 0)
                || !leaf.isOf(question.table())
                || !Arrays.equals(StateTree.label(leaf.key()), StateTree.labelOf(position))
                || Long.compareUnsigned(sequence, EntryLeaf.NUMBER_MAX) > 0) {
            throw new ProofException(
                    ProofException.Step.ENTRY, "it is not the entry that the root has at sequence " + sequence);
        }
        boolean deletion = leaf.kind() == EntryLeaf.KIND_DELETE;
        byte[] value = shown.value();
        byte[] salt = shown.salt();
        boolean valid = value == null ? salt == null : salt != null && !deletion && leaf.digestMatches(salt, value);
        if (!valid) {
            throw new ProofException(
                    ProofException.Step.VALUE, "it is not the value that was written at sequence " + sequence);
        }
        return new ProvedRevision(
                leaf.key(), deletion, value, leaf.author(), leaf.expiresAt(), sequence, StateTree.heightOf(position));
    }

    static ProofException refusal(String reason) {
        return new ProofException(ProofException.Step.STATE, reason);
    }
}
