package io.blockdb.db.diff;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Collects the keys in a range that were written, or whose values were erased, in some spans of the ledger. If they
 * exceed the memory limit, only the smallest keys are kept.
 *
 * <p>Threading: not thread-safe.
 */
final class WrittenKeys {
    private static final int BYTES_MAX = 2 << 20;
    private static final int BYTES_OF_NODE = 64;

    private final Ledger ledger;
    private final TableName table;
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private KeyRange range;
    private long bytes;
    private boolean complete = true;
    private boolean hasErasures;

    WrittenKeys(Ledger ledger, TableName table, KeyRange range) {
        this.ledger = ledger;
        this.table = table;
        this.range = range;
    }

    void read(ExpiryIndex.Span span) throws IOException {
        if (span.length() == 0) {
            return;
        }
        long height = ledger.bodyOfSequence(span.first()).header().height();
        try (LedgerCursor blocks = ledger.blocksFrom(ledger.pointAt(height))) {
            for (long sequence = span.first(); sequence < span.end(); ) {
                LedgerBlock block = Objects.requireNonNull(blocks.next(), "the ledger ends before a visible block");
                for (; sequence < span.end() && block.holds(sequence); sequence++) {
                    read(block, (int) (sequence - block.header().firstSequence()));
                }
            }
        }
    }

    private void read(LedgerBlock block, int index) throws IOException {
        EntryLeaf leaf = block.leaf(index);
        if (leaf.isOf(table)) {
            add(leaf.key());
        } else if (leaf.isOf(SystemTables.ERASURES)) {
            Map<String, String> erased = SystemTables.parse(block.value(index).value());
            if (table.toString().equals(erased.get("table"))) {
                hasErasures = true;
                add(Base64.getDecoder().decode(erased.getOrDefault("key", "")));
            }
        }
    }

    private void add(byte[] key) {
        if (range.contains(key) && keys.add(key)) {
            bytes += key.length + BYTES_OF_NODE;
        }
        while (bytes > BYTES_MAX) {
            byte[] dropped = Objects.requireNonNull(keys.pollLast());
            bytes -= dropped.length + BYTES_OF_NODE;
            range = KeyRange.between(range.from(), dropped);
            complete = false;
        }
    }

    Iterable<byte[]> keys() {
        return keys;
    }

    /** Returns the smallest key that was dropped because of the memory limit, or null if none was. */
    byte @Nullable [] next() {
        return complete ? null : range.to();
    }

    /** Returns whether the spans read so far contain an erasure of any value of the table. */
    boolean hasErasures() {
        return hasErasures;
    }
}
