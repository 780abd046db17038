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
 * Makes one page of a proof from a confirmed root. It checks the page as its holder will.
 *
 * @param runSet the runs of the root
 * @param receipt of the root's entry, under {@code checkpoint}
 * @param checkpoint has the confirmation
 * @param blocks the number of blocks that the confirmation names
 */
record PageProver(RunSet runSet, Receipt receipt, Checkpoint checkpoint, long blocks) {
    /** A page ends before the entry that would exceed this, but it has at least one. */
    private static final int PAGE_BYTES = 1 << 20;

    /** @param limit the most keys of a list, deleted ones included, or the most revisions of a history */
    StateProof prove(StateQuestion question, int limit, ReceiptFactory.Entries ledger) throws IOException {
        long at = question.at().orElse(blocks);
        byte[] next = question.kind() == StateQuestion.Kind.KEY ? null : pageEnd(question, limit, at);
        StateSearch search = new StateSearch(question, next, at);
        List<byte[]> runs = transcribe(search);
        List<StateProof.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<byte[], byte[]> found : search.found().entrySet()) {
            byte[] position = found.getKey();
            byte[] key = question.isAboutOneKey() ? question.key() : keyOf(StateTree.labelOf(position));
            StateProof.Entry entry = ledger.at(question.table(), key, sequenceOf(position), Hash.of(found.getValue()));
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

    /** The ledger is read at this sequence before the proof is verified, so it must at least exist. */
    private long sequenceOf(byte[] position) throws CorruptRunException {
        long sequence = StateTree.sequenceOf(position);
        long end = runSet.point().entries();
        if (sequence < 0 || sequence >= end) {
            throw new CorruptRunException("expected a record of a sequence below " + end + ", found " + sequence, null);
        }
        return sequence;
    }

    /** The inverse of {@link StateTree#label}. Returns null for a long key, of which the label has only the start. */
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

    /** Where the next page begins, or null if this is the last one. */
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
