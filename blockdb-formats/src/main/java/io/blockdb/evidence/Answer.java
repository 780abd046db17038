package io.blockdb.evidence;

import io.blockdb.proof.ShardLayout;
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
    /** What shows that no write is missing, the weakest first. */
    public enum Verdict {
        /** Only the seal. */
        UNPROVED,
        /** The signers have counted more writes, and the seal says that the others do not match. */
        FILTERED,
        /** The signers have counted as many writes as the file has. */
        COUNTED,
        /** Two roots in the ledger confirm that count. */
        PROVED
    }

    /**
     * The period in one ledger.
     *
     * @param start its first block
     * @param end the block after its last one
     * @param startTime the time of the block before {@code start}
     * @param endTime the time of the block before {@code end}
     * @param layout null without shards
     * @param listed the sequences of the writes and erasures that belong to the answer
     * @param writes how many of these are writes
     * @param count null if the part has none
     * @param roots null if the part has none
     * @param hasStates whether it has all proofs of state that its records need
     */
    public record Period(
            long start,
            long end,
            long startTime,
            long endTime,
            @Nullable ShardLayout layout,
            Set<Long> listed,
            long writes,
            @Nullable Count count,
            @Nullable Roots roots,
            boolean hasStates) {}

    /**
     * A signed count.
     *
     * @param writes the number of the table's entries in the period
     * @param signers how many have signed it; 0 if they are fewer than the threshold
     */
    public record Count(long writes, int signers) {}

    /**
     * Two roots of the table.
     *
     * @param start the number of blocks of the first
     * @param end that of the second
     * @param height the later of the blocks that have their entries
     * @param fit whether the file's writes are all entries between them
     */
    public record Roots(long start, long end, long height, boolean fit) {}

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

    private int signers() {
        return counts().mapToInt(Count::signers).min().orElseThrow();
    }

    private long counted() {
        return counts().mapToLong(Count::writes).sum();
    }

    private long shown() {
        return periods().stream().mapToLong(Period::writes).sum();
    }

    /** The verdict on the selection. */
    public Verdict verdict() {
        if (signers() == 0) {
            return Verdict.UNPROVED;
        }
        if (shown() < counted()) {
            return Verdict.FILTERED;
        }
        // An idle table gets no new root. Its old one fits, but says nothing about the period.
        boolean idle = counted() == 0;
        return periods().stream()
                        .allMatch(period ->
                                period.roots != null && period.roots.fit && (!idle || period.roots.end >= period.end))
                ? Verdict.PROVED
                : Verdict.COUNTED;
    }

    /** The verdict in one sentence. Every checker has the same words. */
    public String sentence() {
        String all = counted() == 0 ? "No write" : counted() == 1 ? "The only write" : "All " + counted() + " writes";
        String asCounted = "as counted by " + signers() + (signers() == 1 ? " signer" : " signers");
        return switch (verdict()) {
            case UNPROVED -> "The choice of records is not proved: it is the server's word.";
            case FILTERED ->
                shown() + " of " + counted() + (counted() == 1 ? " write" : " writes")
                        + "; that the others do not match is the server's word.";
            case COUNTED -> all + ", " + asCounted + ", but not proved.";
            case PROVED -> {
                Cut proved = cut(period -> Math.min(period.end, Objects.requireNonNull(period.roots).end));
                yield all + ": proved up to block " + proved
                        + (proved.equals(cut(Period::end)) ? "." : ", and in later blocks " + asCounted + ".");
            }
        };
    }

    /** The last blocks before a bound of each period. */
    public Cut cut(ToLongFunction<Period> bound) {
        return new Cut(
                periods().stream().map(period -> bound.applyAsLong(period) - 1).toList());
    }

    /** What else is the server's word. Each text follows "Not proved:". */
    public List<String> notProved() {
        List<String> texts = new ArrayList<>();
        if (question.kind() != EvidenceQuestion.Kind.FIND) {
            texts.add("that all erasures and expiries are listed.");
        }
        if (!question.filters().isEmpty()) {
            texts.add("that the listed records match the filters.");
        }
        if (!question.text("where").isEmpty()) {
            texts.add("that the condition could read every value. It skips erased values and other types.");
        }
        if (!periods().stream().allMatch(Period::hasStates)) {
            texts.add("that each value was its record's newest at that moment.");
        }
        if (parts.size() > 1) {
            texts.add("that the shards show one moment. A late part of a transaction counts where it was written.");
        }
        return texts;
    }
}
