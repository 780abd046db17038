package io.blockdb.client;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The moment that a verified or proved read asks about.
 *
 * @param heights the newest block to see: one for each shard, or one for the ledger of a key. Otherwise empty
 * @param time the time to see, or null
 */
public record AsOf(List<Long> heights, @Nullable Instant time) {
    /** The present. */
    public static final AsOf NOW = new AsOf(List.of(), null);

    /** @throws IllegalArgumentException if there are both heights and a time, or a height is negative */
    public AsOf {
        heights = List.copyOf(heights);
        if (time != null && !heights.isEmpty()) {
            throw new IllegalArgumentException("a moment has heights or a time, not both");
        }
        if (heights.stream().anyMatch(height -> height < 0)) {
            throw new IllegalArgumentException("the height of a block is at least 0, not " + heights);
        }
    }

    /** The state after the block of this height. */
    public static AsOf height(long height) {
        return new AsOf(List.of(height), null);
    }

    /**
     * The state of all shards at the {@link Page#cut} of an earlier answer, such as {@code 12.40.7}.
     *
     * @throws IllegalArgumentException if the text is not a cut
     */
    public static AsOf cut(String cut) {
        if (!cut.matches("[0-9]{1,16}(\\.[0-9]{1,16}){0,63}")) {
            throw new IllegalArgumentException("a cut has heights with dots between them, not '" + cut + "'");
        }
        return new AsOf(Arrays.stream(cut.split("\\.", -1)).map(Long::valueOf).toList(), null);
    }

    /** The state of a past time, by the clock of the ledger's writer. */
    public static AsOf time(Instant time) {
        return new AsOf(List.of(), time);
    }

    /** The time, the heights with dots between them, or {@code now}. */
    @Override
    public String toString() {
        if (time != null) {
            return time.toString();
        }
        return heights.isEmpty() ? "now" : heights.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
}
