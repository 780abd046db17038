package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.manifest.ExpiryIndex.Span;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.sstable.SstableSink;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a secondary index contains exactly the entries that its table's values produce. It compares sums of
 * entry hashes, and so needs constant memory. One pass over the ledger serves many indexes.
 *
 * <p>Threading: not thread-safe.
 */
public final class FieldIndexAudit {
    private final FieldIndex index;
    private final String name;
    private final TableName table;
    private final IndexKeys keys;
    private final List<Span> compared;
    private final EntryHash hash;
    private final RangeDifferences sums;
    private long found;
    private long expected;

    /**
     * Creates the audit of one secondary index.
     *
     * @param name the index and its table, for messages
     * @param compared the spans of sequences whose entries are compared, ascending and without overlap
     * @param ranges the approximate number of ranges into which they are split, which sets the resolution of
     *     {@link #differing}
     * @param hashKey 16 random bytes
     */
    public FieldIndexAudit(
            FieldIndex index,
            String name,
            TableName table,
            IndexKeys keys,
            List<Span> compared,
            int ranges,
            byte[] hashKey) {
        this.index = index;
        this.name = name;
        this.table = table;
        this.keys = keys;
        this.compared = compared;
        this.hash = new EntryHash(hashKey);
        this.sums = new RangeDifferences(compared, ranges);
    }

    /**
     * Adds the index's entries to the sums. Call it before reading the ledger, so that a writer has not yet replaced
     * the index's files.
     *
     * @return why the index cannot be read, or null
     */
    public @Nullable Failure readIndex(ErasedValues erased) throws IOException {
        try {
            index.readAll(new SstableSink() {
                @Override
                public void opened(boolean direct) {
                    // It does not matter here whether the read bypassed the page cache.
                }

                @Override
                public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                        throws IOException {
                    int range = sums.rangeOf(sequence);
                    if (range >= 0 && !erased.isErased(sequence)) {
                        hash.ofIndex(key, 0, key.length, sequence, page, offset, length);
                        sums.add(range, hash, 1);
                        found++;
                    }
                }
            });
            return null;
        } catch (CorruptionException e) {
            return failure(index, e);
        } catch (UnsupportedFormatException | NoSuchFileException e) {
            return new Failure(index.path() + "/", 0, -1, "a file is missing or of another version: " + e.getMessage());
        }
    }

    /**
     * Converts corruption of a secondary index's manifest or SSTable to the failure that {@code verify} reports, adding
     * the directory to the file name.
     */
    public static Failure failure(FieldIndex index, CorruptionException corruption) {
        return new Failure(index.path() + "/index/" + corruption.file(), corruption.offset(), -1, corruption.reason());
    }

    /** Scans the ledger once, and passes each value to the audits of its table. */
    public static void readLedger(Collection<FieldIndexAudit> audits, Ledger ledger, ErasedValues erased)
            throws IOException {
        Map<TableName, List<FieldIndexAudit>> byTable = new HashMap<>();
        long first = Long.MAX_VALUE;
        long end = 0;
        for (FieldIndexAudit audit : audits) {
            byTable.computeIfAbsent(audit.table, table -> new ArrayList<>()).add(audit);
            for (Span span : audit.compared) {
                first = Math.min(first, span.first());
                end = Math.max(end, span.end());
            }
        }
        if (first >= end) {
            return;
        }
        LedgerPoint start = ledger.pointAt(ledger.bodyOfSequence(first).header().height());
        TableName table = TableName.DEFAULT;
        try (LedgerCursor blocks = ledger.blocksFrom(start, erased)) {
            for (LedgerBlock block; blocks.point().entries() < end && (block = blocks.next()) != null; ) {
                for (int i = 0; i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    table = leaf.isOf(table) ? table : leaf.table();
                    List<FieldIndexAudit> ofTable = leaf.kind() == EntryLeaf.KIND_PUT ? byTable.get(table) : null;
                    StoredValue value = ofTable == null ? StoredValue.ERASED : block.value(i);
                    if (ofTable != null && !value.isErased()) {
                        for (FieldIndexAudit audit : ofTable) {
                            audit.expect(leaf.key(), block.header().firstSequence() + i, value.value());
                        }
                    }
                }
            }
        }
    }

    private void expect(byte[] key, long sequence, byte[] value) throws IOException {
        int range = sums.rangeOf(sequence);
        if (range >= 0) {
            for (IndexKeys.Pair pair : keys.of(key, sequence, value)) {
                hash.ofIndex(pair.key(), 0, pair.key().length, sequence, pair.value(), 0, pair.value().length);
                sums.add(range, hash, -1);
                expected++;
            }
        }
    }

    /** Returns the ranges of sequences in which the index and the ledger differ. Call it after both have been read. */
    public List<Span> differing() {
        return sums.differing();
    }

    /** Returns the failure to report if {@link #differing} is not empty. */
    public Failure difference() {
        return new Failure(
                index.path() + "/",
                0,
                -1,
                "index " + name + " differs from the ledger: expected " + expected + " entries, found " + found
                        + (expected == found ? " others" : ""));
    }
}
