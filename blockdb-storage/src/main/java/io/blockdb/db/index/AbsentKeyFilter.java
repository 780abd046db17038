package io.blockdb.db.index;

import io.blockdb.base.TableName;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.Sstable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rules out the keys that the index does not have. It asks each memtable and each Bloom filter about many keys at once, so
 * that their cache misses overlap. A batch for a write-once table needs this answer for every key.
 *
 * <p>Threading: the committer only.
 */
public final class AbsentKeyFilter {
    /** The most keys of one call. Grouping them by file takes quadratic time. */
    public static final int KEYS_MAX = 128;

    private final LsmIndex index;
    private final byte[][] indexKeys;
    private final long[] hashes;
    private final boolean[] possible;

    private AbsentKeyFilter(LsmIndex index, TableName table, byte[][] keys) {
        this.index = index;
        this.indexKeys = new byte[keys.length][];
        this.possible = new boolean[keys.length];
        Arrays.setAll(indexKeys, i -> table.indexKey(keys[i]));
        this.hashes = new long[keys.length];
    }

    /** For each key, whether the index may have an entry. False is certain. */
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
        if (version.totalBytes() == 0 || indexKeys.length == 0) {
            return;
        }
        Arrays.setAll(hashes, i -> Sstable.filterHash(indexKeys[i]));
        byte[] smallest = Collections.min(Arrays.asList(indexKeys), Arrays::compareUnsigned);
        byte[] largest = Collections.max(Arrays.asList(indexKeys), Arrays::compareUnsigned);
        int[] all = IntStream.range(0, indexKeys.length).toArray();
        for (SstableInfo file : version.overlapping(0, smallest, largest)) {
            probe(file, all);
        }
        for (int level = 1; level < IndexVersion.LEVELS; level++) {
            if (!version.level(level).isEmpty()) {
                probeLevel(version, level);
            }
        }
    }

    /** Asks files of which at most one can have a key. */
    private void probeLevel(IndexVersion version, int level) {
        @Nullable SstableInfo[] files = new SstableInfo[indexKeys.length];
        for (int i = 0; i < files.length; i++) {
            files[i] = possible[i] ? null : version.fileFor(level, indexKeys[i]);
        }
        int[] numbers = new int[files.length];
        for (int first = 0; first < files.length; first++) {
            SstableInfo file = files[first];
            if (file == null) {
                continue;
            }
            int count = 0;
            for (int i = first; i < files.length; i++) {
                if (files[i] != null && files[i].fileNumber() == file.fileNumber()) {
                    files[i] = null;
                    numbers[count++] = i;
                }
            }
            probe(file, Arrays.copyOf(numbers, count));
        }
    }

    private void probe(SstableInfo file, int[] numbers) {
        try (SharedSstable shared = index.acquire(file)) {
            shared.table().markPossible(hashes, numbers, possible);
        } catch (IOException e) {
            // The caller now looks each of these keys up, and that reports the damage.
            Arrays.stream(numbers).forEach(number -> possible[number] = true);
        }
    }
}
