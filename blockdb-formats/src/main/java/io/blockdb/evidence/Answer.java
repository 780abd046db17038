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
 * The query result in a checked evidence file. {@link AnswerRow#of} derives its rows.
 *
 * @param question the query as the file states it. The caller must compare it with the query that it expects
 * @param parts the file's parts, one for each ledger
 */
public record Answer(EvidenceQuestion question, List<Evidence.Part> parts) {
    /**
     * The queried range of blocks in one ledger, and what the file shows of that range.
     *
     * @param start the height of the period's first block
     * @param end the height after the period's last block
     * @param startTime the timestamp of the block before {@code start}, in microseconds since the Unix epoch
     * @param endTime the timestamp of the block before {@code end}, in microseconds since the Unix epoch
     * @param listed the sequences of the period's writes and erasures that belong to the result
     * @param writes how many of the listed entries are writes
     * @param count the signed count of the table's writes in the period; null if the file has none for this ledger
     * @param rootHeight the height of the later of the two blocks that contain the table roots around the period; -1
     *     without roots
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
     * A signed count of a table's writes in a period.
     *
     * @param writes the number of the table's entries in the period
     * @param signers how many signers have signed the count; 0 if they are fewer than the threshold
     */
    public record Count(long writes, int signers) {}

    /** Groups revisions by key, and keeps their given order within each key. */
    static NavigableMap<byte[], List<Evidence.Revision>> byKey(List<Evidence.Revision> revisions) {
        NavigableMap<byte[], List<Evidence.Revision>> records = new TreeMap<>(Arrays::compareUnsigned);
        revisions.forEach(each -> records.computeIfAbsent(each.entry().key(), key -> new ArrayList<>())
                .add(each));
        return records;
    }

    /** Returns the queried period of each ledger, in shard order. */
    public List<Period> periods() {
        return parts.stream().map(part -> Objects.requireNonNull(part.period())).toList();
    }

    private Stream<Count> counts() {
        return periods().stream().map(period -> Objects.requireNonNullElse(period.count, new Count(0, 0)));
    }

    /**
     * Returns the smallest number of signers that have signed any ledger's count of writes. Returns 0 if a ledger has
     * no such count, or a count with too few signers.
     */
    int signers() {
        return counts().mapToInt(Count::signers).min().orElseThrow();
    }

    /** Returns the number of writes in the period according to the signed counts, summed over all ledgers. */
    long counted() {
        return counts().mapToLong(Count::writes).sum();
    }

    /** Returns the number of writes that the result lists, summed over all ledgers. */
    long shown() {
        return periods().stream().mapToLong(Period::writes).sum();
    }

    /**
     * Returns the cross-shard snapshot that ends just before one bound of each ledger's period. {@code bound} selects
     * either the start or the end.
     */
    public Cut cut(ToLongFunction<Period> bound) {
        return new Cut(
                periods().stream().map(period -> bound.applyAsLong(period) - 1).toList());
    }
}
