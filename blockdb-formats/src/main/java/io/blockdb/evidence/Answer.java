package io.blockdb.evidence;

import io.blockdb.service.Cut;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a checked evidence file says to its question.
 *
 * @param question as the file has it. The caller compares it with its own
 * @param parts one for each ledger
 */
public record Answer(EvidenceQuestion question, List<Evidence.Part> parts) {
    /**
     * The period in one ledger.
     *
     * @param start its first block
     * @param end the block after its last one
     * @param startTime the time of the block before {@code start}
     * @param endTime the time of the block before {@code end}
     * @param listed the sequences of the writes and erasures that belong to the answer
     * @param writes how many of these are writes
     * @param count null if the part has none
     * @param rootHeight the later of the blocks that have its two roots; -1 without roots
     */
    public record Period(
            long start,
            long end,
            long startTime,
            long endTime,

            Set<Long> listed,
            long writes,
            @Nullable Count count,
            long rootHeight) {}

    /**
     * A signed count.
     *
     * @param writes the number of the table's entries in the period
     * @param signers how many have signed it; 0 if they are fewer than the threshold
     */
    public record Count(long writes, int signers) {}

    /** The entries of each record, in the given order. */
    static NavigableMap<byte[], List<Evidence.Revision>> byKey(List<Evidence.Revision> revisions) {
        NavigableMap<byte[], List<Evidence.Revision>> records = new TreeMap<>(Arrays::compareUnsigned);
        revisions.forEach(each -> records.computeIfAbsent(each.entry().key(), key -> new ArrayList<>())
                .add(each));
        return records;
    }

    /** The periods, in the order of the shards. */
    public List<Period> periods() {
        return parts.stream().map(part -> Objects.requireNonNull(part.period())).toList();
    }

    private Stream<Count> counts() {
        return periods().stream().map(period -> Objects.requireNonNullElse(period.count, new Count(0, 0)));
    }

    /** The fewest signers of a count; 0 if a part has none. */
    int signers() {
        return counts().mapToInt(Count::signers).min().orElseThrow();
    }

    long counted() {
        return counts().mapToLong(Count::writes).sum();
    }

    long shown() {
        return periods().stream().mapToLong(Period::writes).sum();
    }

    /** The last blocks before a bound of each period. */
    public Cut cut(ToLongFunction<Period> bound) {
        return new Cut(
                periods().stream().map(period -> bound.applyAsLong(period) - 1).toList());
    }
}
