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
import org.jspecify.annotations.Nullable;

/**
 * Compares an index of fields with the ledger. The index must have exactly the entries that the values of its table
 * have. Uses a constant amount of memory.
 *
 * <p>Threading: one thread at a time.
 */
public final class FieldIndexAudit {
    private final FieldIndex index;
    private final String name;
    private final EntryHash hash;
    private long entries;
    private long high;
    private long low;

    /**
     * @param name the index and its table, for messages
     * @param hashKey 16 random bytes
     */
    public FieldIndexAudit(FieldIndex index, String name, byte[] hashKey) {
        this.index = index;
        this.name = name;
        this.hash = new EntryHash(hashKey);
    }

    /**
     * Compares the entries below a sequence. Reads the index first, before a writer replaces its files.
     *
     * @return what is wrong, or null
     */
    public @Nullable Failure run(TableName table, IndexKeys keys, Ledger ledger, ErasedValues erased, long end)
            throws IOException {
        try {
            readIndex(erased, end);
        } catch (CorruptionException e) {
            return new Failure(index.path() + "/" + e.file(), e.offset(), -1, e.reason());
        } catch (UnsupportedFormatException | NoSuchFileException e) {
            return new Failure(index.path() + "/", 0, -1, "a file is missing or of another version: " + e.getMessage());
        }
        long found = entries;
        long foundHigh = high;
        long foundLow = low;
        entries = 0;
        high = 0;
        low = 0;
        try (LedgerCursor blocks = ledger.blocksFrom(Ledger.GENESIS, erased)) {
            readLedger(table, keys, blocks, end);
        }
        return entries == found && high == foundHigh && low == foundLow
                ? null
                : new Failure(
                        index.path() + "/",
                        0,
                        -1,
                        "index " + name + " differs from the ledger: expected " + entries + " entries, found " + found
                                + (entries == found ? " others" : ""));
    }

    private void readLedger(TableName table, IndexKeys keys, LedgerCursor blocks, long end) throws IOException {
        for (LedgerBlock block = blocks.next(); block != null; block = blocks.next()) {
            long first = block.header().firstSequence();
            if (first >= end) {
                return;
            }
            for (int i = 0; i < block.entryCount(); i++) {
                EntryLeaf leaf = block.leaf(i);
                if (leaf.kind() != EntryLeaf.KIND_PUT || !leaf.isOf(table)) {
                    continue;
                }
                StoredValue value = block.value(i);
                if (!value.isErased()) {
                    for (IndexKeys.Pair pair : keys.of(leaf.key(), first + i, value.value())) {
                        add(pair.key(), first + i, pair.value(), 0, pair.value().length);
                    }
                }
            }
        }
    }

    private void readIndex(ErasedValues erased, long end) throws IOException {
        index.readAll(new SstableSink() {
            @Override
            public void opened(boolean direct) {
                // What the index says is compared, wherever it was read.
            }

            @Override
            public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                    throws IOException {
                if (sequence < end && !erased.isErased(sequence)) {
                    add(key, sequence, page, offset, length);
                }
            }
        });
    }

    private void add(byte[] key, long sequence, byte[] value, int offset, int length) {
        hash.ofIndex(key, 0, key.length, sequence, value, offset, length);
        entries++;
        high += hash.high();
        low += hash.low();
    }
}
