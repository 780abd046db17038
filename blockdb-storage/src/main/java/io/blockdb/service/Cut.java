package io.blockdb.service;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One moment of all shards: the height of a block in each ledger. A read at a cut also sees the parts that are open
 * there and whose decision is inside the cut.
 *
 * @param heights by shard
 */
public record Cut(List<Long> heights) {
    /** No ledger reaches this height. So a client of any release that reads entries at such a cut gets an error. */
    private static final long UNKNOWN = 999_999_999_999_999L;

    /** Copies the list. */
    public Cut {
        heights = List.copyOf(heights);
    }

    /** Parses what {@link #toString} has returned; null if the text is no cut of so many shards. */
    public static @Nullable Cut parse(String text, int shards) {
        return text.matches("[0-9]{1,16}(\\.[0-9]{1,16}){" + (shards - 1) + "}")
                ? new Cut(
                        Arrays.stream(text.split("\\.", -1)).map(Long::valueOf).toList())
                : null;
    }

    /** The moment of shard 0 while another shard is away. Only tables, rules and holds can be listed at it. */
    public static Cut ofFirstShard(long height, int shards) {
        List<Long> heights = new ArrayList<>(Collections.nCopies(shards, UNKNOWN));
        heights.set(0, height);
        return new Cut(heights);
    }

    /** Whether {@link #ofFirstShard} has made it. */
    public boolean isOfFirstShard() {
        return hasShards() && height(1) == UNKNOWN;
    }

    /** Whether it is the moment of several ledgers. */
    public boolean hasShards() {
        return heights.size() > 1;
    }

    /** The height of one shard. */
    public long height(int shard) {
        return heights.get(shard);
    }

    /** The heights with dots between them, such as {@code 12.40.7}. */
    @Override
    public String toString() {
        return heights.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
}
