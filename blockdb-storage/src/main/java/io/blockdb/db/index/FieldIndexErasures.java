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
 * The erased values that a {@link FieldIndex} may still have: their sequences, which no new file gets, and the files
 * that must be rewritten without them.
 *
 * <p>The sequences are in an array. A bitmap would take far more memory for a table that has few of the ledger's
 * entries.
 *
 * <p>Threading: one thread at a time.
 */
final class FieldIndexErasures {
    private static final long[] NONE = {};

    private long[] sequences = NONE;
    private int count;

    /** Whether the sequences ascend and none is repeated. */
    private boolean sorted = true;

    /** The numbers of the files that must be rewritten. */
    private final Set<Long> marked = new HashSet<>();

    /** Whether a file, in use or not, may still have one of the sequences. None is forgotten meanwhile. */
    private boolean unfinished;

    /**
     * Adds a sequence, and marks the files of a version that have it.
     *
     * @param pairs what the index has for the entry. If null, each file whose range includes the sequence is marked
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

    /** Whether the range of a file's sequences includes an erased one. */
    boolean mayBeIn(SstableInfo file) {
        return hasBetween(file.smallestSequence(), file.largestSequence());
    }

    private boolean hasBetween(long first, long last) {
        sort();
        // Retention erases the oldest values, so most entries of a file need no search.
        return count > 0 && first <= sequences[count - 1] && sequences[placeOf(first)] <= last;
    }

    /** The place of the first sequence that is not below the given one. */
    private int placeOf(long sequence) {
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

    /** The first of some files that must be rewritten, or null. */
    @Nullable
    SstableInfo firstMarked(List<SstableInfo> files) {
        return files.stream().filter(this::isMarked).findFirst().orElse(null);
    }

    /** Says that no file has one of the sequences any more. */
    void finish() {
        marked.clear();
        unfinished = false;
    }

    /**
     * Forgets the sequences that no memtable has and that the index will not get again. Does nothing between
     * {@link #add} and {@link #finish}, because the files still need them.
     *
     * @param flushed the files have all entries below this sequence
     */
    void forgetBelow(long flushed) {
        if (!unfinished && hasBetween(0, flushed - 1)) {
            sequences = Arrays.copyOfRange(sequences, placeOf(flushed), count);
            count = sequences.length;
        }
    }
}
