package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.db.signing.ReceiptFactory;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateSearch;
import io.blockdb.proof.StateTree;
import io.blockdb.proof.StateVerifier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds pages of state proofs from a table root that a signed checkpoint confirms. Each page is verified as a client
 * would verify it before it is returned.
 *
 * @param runSet the sorted runs from which the root was computed
 * @param receipt the receipt of the root's entry in {@code _state}, under {@code checkpoint}
 * @param checkpoint the checkpoint whose extension line confirms the root
 * @param blocks the block count up to which the confirmation asserts that the table is unchanged
 */
record PageProver(RunSet runSet, Receipt receipt, Checkpoint checkpoint, long blocks) {
    /** The size limit for the entries of a page, in bytes. A page exceeds it only if its first entry does. */
    private static final int PAGE_BYTES = 1 << 20;

    /**
     * Builds and verifies the proof for one page of a query's result.
     *
     * @param limit the maximum number of keys in a range, including deleted ones, or of revisions in a history
     */
    StateProof prove(StateQuestion question, int limit, ReceiptFactory.Entries entryLoader) throws IOException {
        long at = question.at().orElse(blocks);
        byte[] next = question.kind() == StateQuestion.Kind.KEY ? null : pageEnd(question, limit, at);
        StateSearch search = new StateSearch(question, next, at);
        List<byte[]> runs = transcribe(search);
        List<StateProof.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<byte[], byte[]> found : search.found().entrySet()) {
            byte[] position = found.getKey();
            byte[] key = question.isAboutOneKey() ? question.key() : keyOf(StateTree.labelOf(position));
            StateProof.Entry entry =
                    entryLoader.at(question.table(), key, sequenceOf(position), Hash.of(found.getValue()));
            byte[] value = entry.value();
            bytes += entry.leaf().length + (value == null ? 0 : value.length);
            if (bytes > PAGE_BYTES && !entries.isEmpty()) {
                next = cursorAt(question, position);
                runs = transcribe(new StateSearch(question, next, at));
                break;
            }
            entries.add(entry);
        }
        StateProof proof = new StateProof(receipt, next, runs, entries);
        try {
            StateVerifier.verifyUnder(proof, question, checkpoint);
        } catch (ProofException e) {
            throw new CorruptRunException("the runs give an invalid proof: " + e.getMessage(), e);
        }
        return proof;
    }

    /**
     * Returns the sequence in a record's position, after a range check. The ledger is read at that sequence before the
     * proof is verified, so a corrupt run must not lead outside it.
     */
    private long sequenceOf(byte[] position) throws CorruptRunException {
        long sequence = StateTree.sequenceOf(position);
        long end = runSet.point().entries();
        if (sequence < 0 || sequence >= end) {
            throw new CorruptRunException("expected a record of a sequence below " + end + ", found " + sequence, null);
        }
        return sequence;
    }

    /**
     * Decodes the key from a label, as the inverse of {@link StateTree#label}. Returns null for a long key, whose label
     * contains only a prefix and a hash.
     */
    private static byte @Nullable [] keyOf(byte[] label) {
        if (label.length > StateTree.ESCAPED_MAX) {
            return null;
        }
        ByteWriter key = new ByteWriter(label.length);
        // An escape byte follows each zero of the key, and two zeros end the label.
        for (int i = 0; i < label.length - 2; i += label[i] == 0 ? 2 : 1) {
            key.u8(label[i] & 0xff);
        }
        return key.toBytes();
    }

    private List<byte[]> transcribe(StateSearch search) throws IOException {
        List<byte[]> runs = new ArrayList<>();
        for (SortedRun run : runSet.newestFirst()) {
            runs.add(search.transcribe(RunReader.ofParts(run).tree()));
        }
        return runs;
    }

    private static byte[] cursorAt(StateQuestion question, byte[] position) {
        return question.wantsEveryRevision() ? position : StateTree.labelOf(position);
    }

    /**
     * Returns the position at which the next page begins, after {@code limit} keys or revisions; null if this is the
     * last page.
     */
    private byte @Nullable [] pageEnd(StateQuestion question, int limit, long at) throws IOException {
        boolean history = question.kind() == StateQuestion.Kind.HISTORY;
        List<RunReader> readers = runSet.runs().stream().map(RunReader::ofParts).toList();
        byte[] from = question.low();
        for (int count = 0; ; count++) {
            byte[] least = question.high();
            for (RunReader reader : readers) {
                byte[] position = reader.ceiling(from);
                least = position != null && Arrays.compareUnsigned(position, least) < 0 ? position : least;
            }
            if (Arrays.equals(least, question.high()) || (history && StateTree.heightOf(least) >= at)) {
                return null;
            }
            byte[] cursor = cursorAt(question, least);
            if (count == limit) {
                return cursor;
            }
            from = StateTree.pastAll(cursor);
        }
    }
}
