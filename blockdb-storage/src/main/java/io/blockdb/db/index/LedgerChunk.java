package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A run of consecutive ledger blocks in memory, with their entries grouped by table, so that the scan of a table visits
 * only that table's entries.
 *
 * <p>Threading: immutable after {@link #read}.
 */
final class LedgerChunk {
    /** The target heap size of a chunk. The block that reaches this size is the chunk's last. */
    static final int BYTES_MAX = 256 << 10;

    /**
     * The estimated heap overhead of a block, in addition to its content. {@link #TABLE_BYTES} is that of an element of
     * {@link #tables}.
     */
    private static final int BLOCK_BYTES = 500;

    private static final int TABLE_BYTES = 200;

    private final List<Block> blocks = new ArrayList<>();
    private final Map<TableName, Positions> tables = new HashMap<>();
    private long bytes;
    private boolean hasErasableValues;

    /** A ledger block that many scans share, with its leaf hashes computed on demand. */
    static final class Block {
        final LedgerBlock content;
        private volatile byte @Nullable [] leafHashes;

        private Block(LedgerBlock content) {
            this.content = content;
        }

        /**
         * Returns the concatenated leaf hashes of the block's entries. The first call verifies them against the Merkle
         * root in the header.
         */
        byte[] checkedLeafHashes() throws CorruptionException {
            byte[] hashes = leafHashes;
            if (hashes == null) {
                hashes = content.checkedLeafHashes(false);
                leafHashes = hashes;
            }
            return hashes;
        }
    }

    /**
     * The positions of one table's entries, in ledger order. Each has the block's index in the chunk in its upper 32
     * bits, and the entry's index in the block in its lower 32.
     */
    private static final class Positions {
        private long[] values = new long[2];
        private int size;

        void add(long position) {
            if (size == values.length) {
                values = Arrays.copyOf(values, 2 * size);
            }
            values[size++] = position;
        }
    }

    private LedgerChunk() {}

    /**
     * Reads blocks until the chunk is full or includes all sequences below {@code end}.
     *
     * @param before the ledger point at which to begin; null to begin with the block that contains {@code sequence}
     */
    static LedgerChunk read(Ledger ledger, long sequence, @Nullable LedgerPoint before, long end) throws IOException {
        LedgerChunk chunk = new LedgerChunk();
        if (before == null) {
            chunk.add(ledger.blockOfSequence(sequence));
        }
        LedgerPoint start = before != null ? before : chunk.end();
        // Use a small read buffer, because a large one would read much that belongs to the next chunk.
        try (LedgerCursor cursor = ledger.blocksFrom(start).fewBlocks()) {
            while (cursor.point().entries() < end && chunk.bytes < BYTES_MAX) {
                chunk.add(Objects.requireNonNull(cursor.next(), "the ledger ends before an entry that was applied"));
            }
        }
        return chunk;
    }

    private void add(LedgerBlock block) throws CorruptionException {
        bytes += BLOCK_BYTES + block.settle() + (long) (Long.BYTES + Hash.LENGTH) * block.entryCount();
        TableName table = null;
        Positions positions = null;
        int known = tables.size();
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            hasErasableValues |= leaf.saltLength() > 0;
            if (positions == null || table == null || !leaf.isOf(table)) {
                table = leaf.table();
                positions = tables.computeIfAbsent(table, unused -> new Positions());
            }
            positions.add((long) blocks.size() << Integer.SIZE | i);
        }
        bytes += (long) TABLE_BYTES * (tables.size() - known);
        blocks.add(new Block(block));
    }

    /** Returns the estimated heap size of the chunk. */
    long bytes() {
        return bytes;
    }

    boolean hasErasableValues() {
        return hasErasableValues;
    }

    long firstSequence() {
        return blocks.get(0).content.header().firstSequence();
    }

    long firstHeight() {
        return blocks.get(0).content.header().height();
    }

    /** Returns the ledger point after the chunk's last block. */
    LedgerPoint end() {
        return blocks.get(blocks.size() - 1).content.pointBehind();
    }

    /** Returns the block at a height, or null if it is not in this chunk. */
    @Nullable
    LedgerBlock blockAt(long height) {
        long number = height - firstHeight();
        return number >= 0 && number < blocks.size() ? blocks.get((int) number).content : null;
    }

    /** Returns the block that contains a sequence, which must be in this chunk. */
    LedgerBlock blockOf(long sequence) {
        return blocks.get(numberOf(sequence)).content;
    }

    private int numberOf(long sequence) {
        int low = 0;
        for (int high = blocks.size() - 1; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            if (blocks.get(middle).content.header().firstSequence() <= sequence) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        assert blocks.get(low).content.holds(sequence) : sequence;
        return low;
    }

    /**
     * Returns the chunk's entries of a table with sequences in {@code [from, end)}. The sequence {@code from} must be
     * in this chunk.
     */
    List<TableEntry> entries(TableName table, long from, long end) {
        Positions positions = tables.get(table);
        if (positions == null) {
            return List.of();
        }
        int number = numberOf(from);
        long start = (long) number << Integer.SIZE
                | (from - blocks.get(number).content.header().firstSequence());
        int found = Arrays.binarySearch(positions.values, 0, positions.size, start);
        List<TableEntry> entries = new ArrayList<>();
        for (int i = found >= 0 ? found : -found - 1; i < positions.size; i++) {
            long position = positions.values[i];
            TableEntry entry = new TableEntry(blocks.get((int) (position >>> Integer.SIZE)), (int) position);
            if (entry.sequence() >= end) {
                break;
            }
            entries.add(entry);
        }
        return Collections.unmodifiableList(entries);
    }
}
