package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads blocks without the values that have their own frames, and caches the last one, or the last ones, as long as there is
 * enough memory. A caller that needs many entries of a block reads it only once. One that moves forward in small steps gets the
 * next blocks too, because finding a block costs as much as reading a hundred small ones.
 *
 * <p>Threading: any thread.
 */
public final class LastBlockCache {
    /** Retention erases table by table within a few megabytes of the ledger, whose blocks may mix all these tables. */
    private static final long ERASED_BYTES = 8 << 20;

    /** About the memory of a block besides its bytes. */
    private static final int BLOCK_BYTES = 500;

    /** A caller moves in small steps if it skips fewer entries than this. */
    private static final int SKIPPED_MAX = 16;

    private static final int AHEAD_ENTRIES_MAX = 128;

    /** Compressed values can make a block much larger in memory than on the disk. */
    private static final int AHEAD_BYTES_MAX = 256 << 10;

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

    /** Caches the blocks of one read. */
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
        if (block != null && block.holds(sequence)) {
            return block;
        }
        boolean forward = block != null && sequence - block.header().firstSequence() - block.entryCount() < SKIPPED_MAX;
        List<LedgerBlock> read = ledger.bodiesFrom(sequence, forward ? lastAhead(sequence) : sequence);
        add(settle(read));
        return read.get(0);
    }

    /** The last entry that is worth reading together with a sequence. */
    private synchronized long lastAhead(long sequence) {
        Long known = blocks.higherKey(sequence);
        return Math.min(sequence + AHEAD_ENTRIES_MAX, known == null ? Long.MAX_VALUE : known - 1);
    }

    /** Prepares blocks for the cache. Only the first one is needed, so only its damage is reported. */
    private static List<Cached> settle(List<LedgerBlock> read) throws CorruptionException {
        List<Cached> settled = new ArrayList<>();
        for (long total = 0; settled.size() < read.size() && total < AHEAD_BYTES_MAX; ) {
            LedgerBlock block = read.get(settled.size());
            try {
                int size = BLOCK_BYTES + block.settle();
                settled.add(new Cached(block.header().firstSequence(), new SoftReference<>(block), size));
                total += size;
            } catch (CorruptionException damage) {
                if (settled.isEmpty()) {
                    throw damage;
                }
                break;
            }
        }
        return settled;
    }

    private synchronized @Nullable LedgerBlock cached(long sequence) {
        Map.Entry<Long, Cached> floor = blocks.floorEntry(sequence);
        return floor == null ? null : floor.getValue().block.get();
    }

    private synchronized void add(List<Cached> added) {
        bytes += added.stream().mapToLong(Cached::bytes).sum();
        while (!byAge.isEmpty() && bytes > bytesMax) {
            Cached oldest = byAge.remove();
            blocks.remove(oldest.sequence, oldest);
            bytes -= oldest.bytes;
        }
        added.forEach(each -> blocks.put(each.sequence, each));
        byAge.addAll(added);
    }

    /** The value of an entry in a block that {@link #of} returned. */
    public StoredValue value(LedgerBlock block, int index) throws IOException {
        ValueLocation place = block.valuePlace(index);
        return place == null ? block.value(index) : ledger.value(place);
    }
}
