package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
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
 * Compares an index of fields with the ledger. The index must have exactly the entries that the values of its table
 * have. Uses a constant amount of memory. One pass over the ledger serves many indexes.
 *
 * <p>Threading: one thread at a time.
 */
public final class FieldIndexAudit {
    private final FieldIndex index;
    private final String name;
    private final TableName table;
    private final IndexKeys keys;
    private final long end;
    private final EntryHash hash;
    private final Sum found = new Sum();
    private final Sum expected = new Sum();

    /** The sum of the hashes of some entries of an index. */
    private static final class Sum {
        long entries;
        long high;
        long low;

        void add(EntryHash hash, byte[] key, long sequence, byte[] value, int offset, int length) {
            hash.ofIndex(key, 0, key.length, sequence, value, offset, length);
            entries++;
            high += hash.high();
            low += hash.low();
        }
    }

    /**
     * @param name the index and its table, for messages
     * @param end the entries below this sequence are compared
     * @param hashKey 16 random bytes
     */
    public FieldIndexAudit(FieldIndex index, String name, TableName table, IndexKeys keys, long end, byte[] hashKey) {
        this.index = index;
        this.name = name;
        this.table = table;
        this.keys = keys;
        this.end = end;
        this.hash = new EntryHash(hashKey);
    }

    /** The entries below this sequence are compared. */
    public long end() {
        return end;
    }

    /**
     * Reads the index. Do that first, before a writer replaces its files.
     *
     * @return why it cannot be read, or null
     */
    public @Nullable Failure readIndex(ErasedValues erased) throws IOException {
        try {
            index.readAll(new SstableSink() {
                @Override
                public void opened(boolean direct) {
                    // What the index says is compared, wherever it was read.
                }

                @Override
                public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                        throws IOException {
                    if (sequence < end && !erased.isErased(sequence)) {
                        found.add(hash, key, sequence, page, offset, length);
                    }
                }
            });
            return null;
        } catch (CorruptionException e) {
            return new Failure(index.path() + "/" + e.file(), e.offset(), -1, e.reason());
        } catch (UnsupportedFormatException | NoSuchFileException e) {
            return new Failure(index.path() + "/", 0, -1, "a file is missing or of another version: " + e.getMessage());
        }
    }

    /** Reads the ledger once for all audits. */
    public static void readLedger(Collection<FieldIndexAudit> audits, Ledger ledger, ErasedValues erased)
            throws IOException {
        Map<TableName, List<FieldIndexAudit>> byTable = new HashMap<>();
        long end = 0;
        for (FieldIndexAudit audit : audits) {
            byTable.computeIfAbsent(audit.table, table -> new ArrayList<>()).add(audit);
            end = Math.max(end, audit.end);
        }
        TableName table = TableName.DEFAULT;
        try (LedgerCursor blocks = ledger.blocksFrom(Ledger.GENESIS, erased)) {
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
        if (sequence < end) {
            for (IndexKeys.Pair pair : keys.of(key, sequence, value)) {
                expected.add(hash, pair.key(), sequence, pair.value(), 0, pair.value().length);
            }
        }
    }

    /** What is wrong, or null. Call it after the index and the ledger were read. */
    public @Nullable Failure difference() {
        return expected.entries == found.entries && expected.high == found.high && expected.low == found.low
                ? null
                : new Failure(
                        index.path() + "/",
                        0,
                        -1,
                        "index " + name + " differs from the ledger: expected " + expected.entries + " entries, found "
                                + found.entries + (expected.entries == found.entries ? " others" : ""));
    }
}
