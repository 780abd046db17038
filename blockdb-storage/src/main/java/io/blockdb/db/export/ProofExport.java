package io.blockdb.db.export;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProofExportChecker;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * Writes a proof export: the blocks that a checkpoint covers, in a file that can be verified offline. The file is in
 * JSON Lines format, with a fixed order of fields. docs/internals/proof-export.md specifies it, and
 * {@link ProofExportChecker} verifies it.
 *
 * <p>Threading: not thread-safe. Other threads may write to the database in the meantime.
 */
public final class ProofExport {
    private final OpenLedger openLedger;
    private final OutputStream out;
    private final CopyProgress progress;
    private final Base64.Encoder base64 = Base64.getEncoder();

    public ProofExport(OpenLedger openLedger, OutputStream out, CopyProgress progress) {
        this.openLedger = openLedger;
        this.out = out;
        this.progress = progress;
    }

    /**
     * Writes all blocks that the checkpoint covers, followed by the public keys that those blocks contain and the
     * checkpoint itself.
     *
     * @return the number of entries written
     * @throws CannotSignException if a value was erased after the checkpoint was signed
     * @throws CorruptionException if the ledger is corrupt
     */
    public long run(Checkpoint checkpoint, List<LedgerKey> keys) throws IOException {
        LedgerPoint end = openLedger.ledger().pointAt(checkpoint.treeSize());
        writeLine("{\"format\":\"" + ProofExportChecker.FORMAT + "\",\"version\":" + ProofExportChecker.VERSION
                + ",\"origin\":\"" + escaped(checkpoint.origin().toString()) + "\",\"blocks\":" + end.blocks()
                + ",\"entries\":" + end.entries() + "}");
        SequenceSet erased = erasedSequences(end.blocks());
        try (LedgerCursor cursor = openLedger.blocksFrom(0)) {
            while (cursor.point().blocks() < end.blocks()) {
                LedgerBlock block = cursor.next();
                if (block == null) {
                    throw new IllegalStateException("the ledger ends before its head");
                }
                write(block, erased, end.blocks());
                progress.done(block.header().height() + 1, end.blocks());
            }
        }
        StringBuilder listed = new StringBuilder();
        for (LedgerKey key : keys) {
            if (key.height() < end.blocks()) {
                listed.append(listed.isEmpty() ? "\"" : ",\"")
                        .append(escaped(key.key().toString()))
                        .append('"');
            }
        }
        writeLine("{\"keys\":[" + listed + "]}");
        writeLine("{\"checkpoint\":\"" + escaped(checkpoint.note()) + "\"}");
        return end.entries();
    }

    /**
     * Returns the sequences of the entries that an erasure in the first {@code blocks} blocks has erased, even if their
     * values are still on disk.
     */
    private SequenceSet erasedSequences(long blocks) throws IOException {
        SequenceSet erased = new SequenceSet();
        if (noneErased()) {
            return erased;
        }
        try (LedgerCursor cursor = openLedger.blocksFrom(0)) {
            while (cursor.point().blocks() < blocks) {
                LedgerBlock block = cursor.next();
                for (int i = 0; block != null && i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (leaf.table().equals(SystemTables.ERASURES) && leaf.key().length == Long.BYTES) {
                        long sequence = ByteBuffer.wrap(leaf.key()).getLong();
                        if (sequence >= 0) {
                            erased.add(sequence);
                        }
                    }
                }
            }
        }
        return erased;
    }

    private boolean noneErased() throws IOException {
        try {
            openLedger.index().checkReadable();
            return !openLedger.index().hasEntries(SystemTables.ERASURES);
        } catch (IndexBehindException e) {
            return false;
        }
    }

    private void write(LedgerBlock block, SequenceSet erased, long checkpointSize) throws IOException {
        writeLine("{\"header\":\"" + base64.encodeToString(block.headerBytes()) + "\"}");
        for (int i = 0; i < block.entryCount(); i++) {
            long sequence = block.header().firstSequence() + i;
            String value = "null";
            String salt = "null";
            EntryLeaf leaf = block.leaf(i);
            boolean withheld = leaf.isOf(SystemTables.CREDENTIALS) || leaf.isOf(SystemTables.PARTS);
            if (leaf.kind() == EntryLeaf.KIND_PUT && !withheld && !erased.contains(sequence)) {
                StoredValue stored = block.value(i);
                if (stored.isErased()) {
                    throw new CannotSignException(
                            "the value of sequence " + sequence + " was erased by an entry that the"
                                    + " checkpoint of " + checkpointSize
                                    + " blocks does not cover, so the export would not be valid;"
                                    + " sign a newer checkpoint and export again");
                }
                value = "\"" + base64.encodeToString(stored.value()) + "\"";
                salt = "\"" + base64.encodeToString(stored.salt()) + "\"";
            }
            writeLine("{\"entry\":\"" + base64.encodeToString(block.leafBytes(i)) + "\",\"value\":" + value
                    + ",\"salt\":" + salt + "}");
        }
    }

    private void writeLine(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.UTF_8));
        out.write('\n');
    }

    /**
     * Escapes a string for use inside a JSON string. The input must have no control characters other than line feeds.
     */
    private static String escaped(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
