package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads blocks without the values that have their own frames, and caches the last one, or the last ones, as long as there is
 * enough memory. A caller that needs many entries of a block reads it only once.
 *
 * <p>Threading: any thread.
 */
public final class LastBlockCache {
    /** Retention erases table by table within a few megabytes of the ledger, whose blocks may mix all these tables. */
    private static final long ERASED_BYTES = 8 << 20;

    /** About the memory of a block besides its bytes. */
    private static final int BLOCK_BYTES = 500;

    private final Ledger ledger;
    private final long bytesMax;

    /** By first sequence. */
    @GuardedBy("this")
    private final NavigableMap<Long, Cached> blocks = new TreeMap<>();

    /** The one that was read first comes first. */
    @GuardedBy("this")
    private final Queue<Cached> byAge = new ArrayDeque<>();

    @GuardedBy("this")
    private long bytes;

    private record Cached(long sequence, SoftReference<LedgerBlock> block, long bytes) {}

    /** Caches one block. */
    public LastBlockCache(Ledger ledger) {
        this(ledger, 0);
    }

    private LastBlockCache(Ledger ledger, long bytesMax) {
        this.ledger = ledger;
        this.bytesMax = bytesMax;
    }

    /** A cache for looking up the entries that erasures name, in the order of the erasures. */
    public static LastBlockCache ofErased(Ledger ledger) {
        return new LastBlockCache(ledger, ERASED_BYTES);
    }

    /**
     * The block that contains a sequence.
     *
     * @throws IllegalArgumentException if the ledger has no such sequence
     */
    public LedgerBlock of(long sequence) throws IOException {
        LedgerBlock block = cached(sequence);
        if (block == null || !block.holds(sequence)) {
            block = ledger.bodyOfSequence(sequence);
            add(new Cached(block.header().firstSequence(), new SoftReference<>(block), BLOCK_BYTES + block.settle()));
        }
        return block;
    }

    private synchronized @Nullable LedgerBlock cached(long sequence) {
        Map.Entry<Long, Cached> floor = blocks.floorEntry(sequence);
        return floor == null ? null : floor.getValue().block.get();
    }

    private synchronized void add(Cached added) {
        while (!byAge.isEmpty() && bytes + added.bytes > bytesMax) {
            Cached oldest = byAge.remove();
            blocks.remove(oldest.sequence, oldest);
            bytes -= oldest.bytes;
        }
        blocks.put(added.sequence, added);
        byAge.add(added);
        bytes += added.bytes;
    }

    /** The value of an entry in a block that {@link #of} returned. */
    public StoredValue value(LedgerBlock block, int index) throws IOException {
        ValueLocation place = block.valuePlace(index);
        return place == null ? block.value(index) : ledger.value(place);
    }
}
