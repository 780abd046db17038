package io.blockdb.service;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cross-shard snapshot, given as one block height for each ledger. A transaction may be only prepared in a shard at
 * that shard's height. A read at the cut still sees the transaction's writes, provided that its commit record lies
 * within the cut.
 *
 * @param heights the height of the newest visible block of each ledger, indexed by shard
 */
public record Cut(List<Long> heights) {
    /**
     * The placeholder height for a shard that could not be reached. No ledger grows this high, so a client of any
     * release gets an error if it reads entries at such a cut.
     */
    private static final long UNKNOWN = 999_999_999_999_999L;

    /** Copies the list of heights. */
    public Cut {
        heights = List.copyOf(heights);
    }

    /**
     * Parses the output of {@link #toString}. Returns null if the string is malformed or does not have exactly
     * {@code shards} heights.
     */
    public static @Nullable Cut parse(String text, int shards) {
        return text.matches("[0-9]{1,16}(\\.[0-9]{1,16}){" + (shards - 1) + "}")
                ? new Cut(
                        Arrays.stream(text.split("\\.", -1)).map(Long::valueOf).toList())
                : null;
    }

    /**
     * Returns a cut that has a real height only for shard 0, for use while another shard is unavailable. It supports
     * only listing tables, constraints and legal holds.
     */
    public static Cut ofFirstShard(long height, int shards) {
        List<Long> heights = new ArrayList<>(Collections.nCopies(shards, UNKNOWN));
        heights.set(0, height);
        return new Cut(heights);
    }

    /** Returns whether this cut came from {@link #ofFirstShard}, and so has a real height only for shard 0. */
    public boolean isOfFirstShard() {
        return hasShards() && height(1) == UNKNOWN;
    }

    /** Returns whether this cut spans more than one ledger. */
    public boolean hasShards() {
        return heights.size() > 1;
    }

    /** Returns the height of a shard's newest visible block. */
    public long height(int shard) {
        return heights.get(shard);
    }

    /** Returns the heights separated by dots, such as {@code 12.40.7}. */
    @Override
    public String toString() {
        return heights.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
}
