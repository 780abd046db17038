package io.blockdb.db.index;

import static io.blockdb.db.index.FieldIndexFiles.ENTRIES;

import io.blockdb.base.IndexHit;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what must be purged from a secondary index after values are erased, because index entries contain data derived
 * from those values. It holds the sequence numbers of the erased values, so that their index entries are left out of
 * new SSTables. It also marks the existing SSTables that must be rewritten to drop such entries.
 *
 * <p>The sequence numbers are in a sorted array. A bitmap would need a bit for every entry of the ledger, which is far
 * more memory if the indexed table has only a few of those entries.
 *
 * <p>Threading: not thread-safe.
 */
final class FieldIndexErasures {
    private static final long[] NONE = {};

    private long[] sequences = NONE;
    private int count;

    /** Whether {@link #sequences} is ascending and free of duplicates. */
    private boolean sorted = true;

    /** The file numbers of the SSTables that must be rewritten. */
    private final Set<Long> marked = new HashSet<>();

    /**
     * Whether an SSTable, live or obsolete, may still contain one of the erased sequences. While that is so, no
     * sequence is forgotten.
     */
    private boolean unfinished;

    /**
     * Adds the sequence of an erased value, and marks the SSTables of a version that contain it.
     *
     * @param pairs the index entries that were derived from the value. If null, each file whose range of sequences
     *     includes the sequence is marked
     */
    void add(long sequence, @Nullable List<IndexKeys.Pair> pairs, IndexVersion version, LsmIndex index)
            throws IOException {
        append(sequence);
        if (pairs == null) {
            version.files().stream()
                    .filter(file -> spans(file, sequence))
                    .forEach(file -> marked.add(file.fileNumber()));
            return;
        }
        for (IndexKeys.Pair pair : pairs) {
            byte[] key = ENTRIES.indexKey(pair.key());
            for (int level = 0; level < IndexVersion.LEVELS; level++) {
                for (SstableInfo file : version.overlapping(level, key, key)) {
                    if (spans(file, sequence) && !isMarked(file) && has(index, file, key, sequence)) {
                        marked.add(file.fileNumber());
                    }
                }
            }
        }
    }

    static boolean spans(SstableInfo file, long sequence) {
        return file.smallestSequence() <= sequence && sequence <= file.largestSequence();
    }

    private static boolean has(LsmIndex index, SstableInfo file, byte[] key, long sequence) throws IOException {
        try (SharedSstable shared = index.acquire(file)) {
            IndexHit hit = shared.table().get(key, sequence);
            return hit != null && hit.sequence() == sequence;
        }
    }

    private void append(long sequence) {
        if (count == sequences.length) {
            sequences = Arrays.copyOf(sequences, Math.max(4, count + count / 2));
        }
        sorted &= count == 0 || sequences[count - 1] < sequence;
        sequences[count++] = sequence;
        unfinished = true;
    }

    boolean contains(long sequence) {
        return hasBetween(sequence, sequence);
    }

    /** Returns whether an SSTable's range of sequences includes an erased one. */
    boolean mayBeIn(SstableInfo file) {
        return hasBetween(file.smallestSequence(), file.largestSequence());
    }

    private boolean hasBetween(long first, long last) {
        sort();
        // Retention erases the oldest values, so for most entries the comparison with the highest sequence avoids the
        // search.
        return count > 0 && first <= sequences[count - 1] && sequences[lowerBound(first)] <= last;
    }

    /** Returns the position of the first erased sequence at or above the given one. */
    private int lowerBound(long sequence) {
        int found = Arrays.binarySearch(sequences, 0, count, sequence);
        return found >= 0 ? found : -found - 1;
    }

    private void sort() {
        if (!sorted) {
            sequences = Arrays.stream(sequences, 0, count).sorted().toArray();
            count = 0;
            for (long sequence : sequences) {
                if (count == 0 || sequences[count - 1] != sequence) {
                    sequences[count++] = sequence;
                }
            }
            sorted = true;
        }
    }

    private boolean isMarked(SstableInfo file) {
        return marked.contains(file.fileNumber());
    }

    /** Returns the first of the given SSTables that must be rewritten, or null if there is none. */
    @Nullable
    SstableInfo firstMarked(List<SstableInfo> files) {
        return files.stream().filter(this::isMarked).findFirst().orElse(null);
    }

    /** Records that no SSTable contains an erased sequence any more. */
    void finish() {
        marked.clear();
        unfinished = false;
    }

    /**
     * Forgets the erased sequences that are in no memtable and will not be indexed again. Does nothing between
     * {@link #add} and {@link #finish}, because rewriting the marked files still needs them.
     *
     * @param flushed the exclusive end of the sequences that the SSTables cover
     */
    void forgetBelow(long flushed) {
        if (!unfinished && hasBetween(0, flushed - 1)) {
            sequences = Arrays.copyOfRange(sequences, lowerBound(flushed), count);
            count = sequences.length;
        }
    }
}
