package io.blockdb.db.index;

import io.blockdb.base.KeyBytes;
import io.blockdb.base.TableName;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.Sstable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Rules out the keys that the index does not have. It asks each memtable and each Bloom filter about many keys at once,
 * so that their cache misses overlap. A batch for a write-once table needs this answer for every key.
 *
 * <p>Threading: the committer only.
 */
public final class AbsentKeyFilter {
    /** The most keys of one call. So many share the cost of each file, and still fit into the processor's cache. */
    public static final int KEYS_MAX = 1024;

    private final LsmIndex index;
    private final byte[][] indexKeys;
    private final byte[] smallest;
    private final byte[] largest;
    private final long[] hashes;
    private final boolean[] possible;

    /** The number of each key, in any order. */
    private final int[] numbers;

    private AbsentKeyFilter(LsmIndex index, TableName table, byte[][] keys) {
        this.index = index;
        this.indexKeys = new byte[keys.length][];
        this.possible = new boolean[keys.length];
        Arrays.setAll(indexKeys, i -> table.indexKey(keys[i]));
        this.smallest = Collections.min(Arrays.asList(indexKeys), AbsentKeyFilter::compare);
        this.largest = Collections.max(Arrays.asList(indexKeys), AbsentKeyFilter::compare);
        this.hashes = new long[keys.length];
        this.numbers = new int[keys.length];
        Arrays.setAll(numbers, i -> i);
    }

    /** For each of one or more keys, whether the index may have an entry. False is certain. */
    public static boolean[] mayHave(LsmIndex index, TableName table, byte[][] keys) {
        AbsentKeyFilter filter = new AbsentKeyFilter(index, table, keys);
        IndexState state;
        do {
            state = index.state();
        } while (!state.tables().acquire());
        try {
            state.active().markPresent(table, keys, filter.possible);
            state.frozen().forEach(frozen -> frozen.memtable().markPresent(table, keys, filter.possible));
            filter.probeFiles(state.tables().version());
        } finally {
            state.tables().release();
        }
        return filter.possible;
    }

    private void probeFiles(IndexVersion version) {
        if (version.totalBytes() == 0) {
            return;
        }
        Arrays.setAll(hashes, i -> Sstable.filterHash(indexKeys[i]));
        for (SstableInfo file : version.overlapping(0, smallest, largest)) {
            probe(file, numbers);
        }
        for (int level = 1; level < IndexVersion.LEVELS; level++) {
            probeSorted(version.level(level), 0, numbers.length);
        }
    }

    /**
     * Asks files that are sorted by key about the keys {@code numbers[from, to)}. It halves the files and divides the
     * keys between the halves, so each file gets all its keys at once.
     */
    private void probeSorted(List<SstableInfo> files, int from, int to) {
        if (from == to
                || files.isEmpty()
                || compare(largest, files.get(0).smallestKey()) < 0
                || compare(smallest, files.get(files.size() - 1).largestKey()) > 0) {
            return;
        }
        if (files.size() == 1) {
            probe(files.get(0), Arrays.copyOfRange(numbers, from, to));
            return;
        }
        int half = files.size() / 2;
        int middle = partition(from, to, files.get(half).smallestKey());
        probeSorted(files.subList(0, half), from, middle);
        probeSorted(files.subList(half, files.size()), middle, to);
    }

    /**
     * Moves the keys below a pivot to the front of {@code numbers[from, to)}, and returns where they end. The processor
     * cannot guess the comparisons of random keys, so no branch depends on them.
     */
    private int partition(int from, int to, byte[] pivot) {
        int end = from;
        for (int i = from; i < to; i++) {
            int number = numbers[i];
            numbers[i] = numbers[end];
            numbers[end] = number;
            end += compare(indexKeys[number], pivot) >>> (Integer.SIZE - 1);
        }
        return end;
    }

    private static int compare(byte[] one, byte[] other) {
        return KeyBytes.compare(one, 0, one.length, other, 0, other.length);
    }

    private void probe(SstableInfo file, int[] asked) {
        try (SharedSstable shared = index.acquire(file)) {
            shared.table().markPossible(hashes, asked, possible);
        } catch (IOException e) {
            // The caller now looks each of these keys up, and that reports the damage.
            Arrays.stream(asked).forEach(number -> possible[number] = true);
        }
    }
}
