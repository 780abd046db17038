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
 * Finds out in bulk which keys are certainly absent from the index. It probes each memtable and each Bloom filter for
 * many keys at once, so that the CPU cache misses overlap. A batch for a write-once table needs this check for every
 * key.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
public final class AbsentKeyFilter {
    /**
     * The maximum number of keys per call: enough to amortise the cost of each SSTable, and few enough to fit into the
     * CPU cache.
     */
    public static final int KEYS_MAX = 1024;

    private final LsmIndex index;
    private final byte[][] indexKeys;
    private final byte[] smallest;
    private final byte[] largest;
    private final long[] hashes;
    private final boolean[] possible;

    /** A permutation of the positions in {@link #indexKeys}, which {@link #partition} reorders. */
    private final int[] keyOrder;

    private AbsentKeyFilter(LsmIndex index, TableName table, byte[][] keys) {
        this.index = index;
        this.indexKeys = new byte[keys.length][];
        this.possible = new boolean[keys.length];
        Arrays.setAll(indexKeys, i -> table.indexKey(keys[i]));
        this.smallest = Collections.min(Arrays.asList(indexKeys), AbsentKeyFilter::compare);
        this.largest = Collections.max(Arrays.asList(indexKeys), AbsentKeyFilter::compare);
        this.hashes = new long[keys.length];
        this.keyOrder = new int[keys.length];
        Arrays.setAll(keyOrder, i -> i);
    }

    /**
     * Returns for each key whether the index may have an entry for it. False is certain, and true may be a false
     * positive. There must be at least one key.
     */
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
            probe(file, keyOrder);
        }
        for (int level = 1; level < IndexVersion.LEVELS; level++) {
            probeSorted(version.level(level), 0, keyOrder.length);
        }
    }

    /**
     * Probes the sorted, disjoint SSTables of one level for the keys {@code keyOrder[from, to)}. It recursively halves
     * the files and partitions the keys between the halves, so each file is probed once, with all its keys.
     */
    private void probeSorted(List<SstableInfo> files, int from, int to) {
        if (from == to
                || files.isEmpty()
                || compare(largest, files.get(0).smallestKey()) < 0
                || compare(smallest, files.get(files.size() - 1).largestKey()) > 0) {
            return;
        }
        if (files.size() == 1) {
            probe(files.get(0), Arrays.copyOfRange(keyOrder, from, to));
            return;
        }
        int half = files.size() / 2;
        int middle = partition(from, to, files.get(half).smallestKey());
        probeSorted(files.subList(0, half), from, middle);
        probeSorted(files.subList(half, files.size()), middle, to);
    }

    /**
     * Moves the keys below a pivot to the front of {@code keyOrder[from, to)}, and returns the position after them. The
     * loop is branch-free, because the CPU cannot predict comparisons of random keys.
     */
    private int partition(int from, int to, byte[] pivot) {
        int end = from;
        for (int i = from; i < to; i++) {
            int number = keyOrder[i];
            keyOrder[i] = keyOrder[end];
            keyOrder[end] = number;
            end += compare(indexKeys[number], pivot) >>> (Integer.SIZE - 1);
        }
        return end;
    }

    private static int compare(byte[] one, byte[] other) {
        return KeyBytes.compare(one, 0, one.length, other, 0, other.length);
    }

    private void probe(SstableInfo file, int[] keyPositions) {
        try (SharedSstable shared = index.acquire(file)) {
            shared.table().markPossible(hashes, keyPositions, possible);
        } catch (IOException e) {
            // Report the keys as possibly present. The caller then looks each one up, which raises the error.
            Arrays.stream(keyPositions).forEach(number -> possible[number] = true);
        }
    }
}
