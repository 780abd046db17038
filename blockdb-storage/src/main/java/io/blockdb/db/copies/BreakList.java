package io.blockdb.db.copies;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The recording gaps ("breaks") of all ledgers of a database, both those written as entries and the pending ones.
 *
 * @param shards the gaps of each shard
 */
public record BreakList(List<List<Break>> shards) {
    public static final BreakList EMPTY = new BreakList(List.of());

    /** Matches the empty line that separates two shards. No line of a {@link BreaksFile} is empty. */
    private static final String EMPTY_LINE = "(?<![^\n])\n";

    /** Parses the result of {@link #text}. */
    public static BreakList parse(String text) throws CorruptionException {
        List<List<Break>> shards = new ArrayList<>();
        for (String lines : text.split(EMPTY_LINE, -1)) {
            shards.add(BreaksFile.decode(lines.getBytes(UTF_8)));
        }
        return new BreakList(shards);
    }

    /**
     * Encodes the list: each shard's gaps in the format of {@link BreaksFile}, with an empty line between two shards.
     */
    public String text() {
        return shards.stream()
                .map(each -> new String(BreaksFile.encode(each), UTF_8))
                .collect(Collectors.joining("\n"));
    }

    public List<Break> of(int shard) {
        return shard < shards.size() ? shards.get(shard) : List.of();
    }

    public boolean isEmpty() {
        return shards.stream().allMatch(List::isEmpty);
    }

    /** Returns whether any ledger was restored after the given time, in microseconds since the epoch. */
    boolean hasRestoreAfter(long time) {
        return shards.stream()
                .flatMap(List::stream)
                .anyMatch(each -> each.kind() == Break.Kind.RESTORED && each.at() > time);
    }

    /** Returns the data losses that this list has for a shard, and {@code other} lacks. */
    List<Break> lossesMissingIn(BreakList other, int shard) {
        List<String> known = other.of(shard).stream().map(Break::key).toList();
        return of(shard).stream()
                .filter(each -> each.kind().isLoss() && !known.contains(each.key()))
                .toList();
    }

    /** Returns the union of both lists' recording gaps, by shard. */
    public BreakList merge(BreakList other) {
        List<List<Break>> both = new ArrayList<>();
        for (int shard = 0; shard < Math.max(shards.size(), other.shards.size()); shard++) {
            Map<String, Break> byKey = new LinkedHashMap<>();
            Stream.concat(of(shard).stream(), other.of(shard).stream())
                    .forEach(each -> byKey.putIfAbsent(each.key(), each));
            both.add(List.copyOf(byKey.values()));
        }
        return new BreakList(both);
    }
}
