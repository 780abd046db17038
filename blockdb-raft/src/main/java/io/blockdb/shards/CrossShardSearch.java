package io.blockdb.shards;

import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a query on all shards and merges the results. If the query is sorted or grouped, continuation positions are
 * comparable across shards. Otherwise the results are ordered by shard, and the first byte of a position is the shard
 * number.
 */
public final class CrossShardSearch {
    /**
     * An entry that matches a query.
     *
     * @param row the entry
     * @param position the continuation position from which the same query resumes after this entry
     */
    public record Hit(ShardRow row, byte[] position) {}

    /**
     * One shard's page of query results.
     *
     * @param hits the matching entries, in order
     * @param next the continuation position, or null if there are no more results
     * @param count the total number of matches, if the query only counts
     * @param examined how many entries were read
     * @param index the name of the secondary index that was used, or null if none was
     */
    record Result(
            List<Hit> hits,
            byte @Nullable [] next,
            long count,
            long examined,
            @Nullable String index) {}

    /** One shard's response to a query: the matching entries, the fields that could not be read, and any groups. */
    record Answer(Result result, List<Hits.Gap> gaps, List<Group> groups) {
        static Answer of(List<Hit> hits, byte @Nullable [] next, Hits rest) {
            return new Answer(
                    new Result(hits, next, rest.count(), rest.examined(), rest.index()),
                    rest.gaps(),
                    rest.groups().stream().map(Group::of).toList());
        }

        /**
         * Returns this response as a {@link Hits} without the matching entries: only the counts, unreadable fields and
         * groups.
         */
        Hits rest(Query query, List<CurrencyValues> currencies) {
            Map<Integer, Map<String, List<String>>> ofGroups = currencies.stream()
                    .collect(Collectors.groupingBy(
                            CurrencyValues::group, Collectors.toMap(CurrencyValues::field, CurrencyValues::values)));
            List<String> names = query.columns();
            return new Hits(
                    List.of(),
                    result.count,
                    result.next == null,
                    result.examined,
                    result.index,
                    gaps,
                    IntStream.range(0, groups.size())
                            .mapToObj(i -> groups.get(i).named(names, ofGroups.getOrDefault(i, Map.of())))
                            .toList());
        }
    }

    /** One shard's response to a grouped query, with the currencies that occur in each group's sums. */
    record Sums(Answer answer, List<CurrencyValues> currencies) {
        static Sums of(Hits all) {
            List<CurrencyValues> currencies = new ArrayList<>();
            IntStream.range(0, all.groups().size())
                    .forEach(i -> all.groups()
                            .get(i)
                            .currencies()
                            .forEach((field, values) -> currencies.add(new CurrencyValues(i, field, values))));
            return new Sums(Answer.of(List.of(), all.next(), all), currencies);
        }
    }

    /**
     * The values that a currency field has in one group.
     *
     * @param group the group's index in {@link Answer#groups}
     */
    record CurrencyValues(int group, String field, List<String> values) {}

    /** The wire form of a {@link Hits.Group}. */
    record Group(long count, List<Cell> values, byte[] position) {
        static Group of(Hits.Group group) {
            List<Cell> cells = new ArrayList<>();
            group.values().forEach((name, value) -> cells.add(Cell.of(value)));
            return new Group(group.count(), cells, group.position());
        }

        Hits.Group named(List<String> names, Map<String, List<String>> currencies) {
            Map<String, @Nullable Object> named = new HashMap<>();
            for (int i = 0; i < values.size(); i++) {
                named.put(names.get(i), values.get(i).value());
            }
            return new Hits.Group(count, named, position, currencies);
        }
    }

    /**
     * The wire form of one column value of a group: a number, a string or a boolean. At most one component is non-null.
     */
    record Cell(
            @Nullable String number,
            @Nullable String text,
            @Nullable String truth) {
        static Cell of(@Nullable Object value) {
            return new Cell(
                    value instanceof BigDecimal ? value.toString() : null,
                    value instanceof String ? value.toString() : null,
                    value instanceof Boolean ? value.toString() : null);
        }

        @Nullable
        Object value() {
            return number != null ? new BigDecimal(number) : truth != null ? (Object) Boolean.valueOf(truth) : text;
        }
    }

    /**
     * A page of query results, merged from all shards.
     *
     * @param hits the matching entries, in order
     * @param next the continuation position, or null if there are no more results
     * @param rest the merged counts, unreadable fields and groups, without entries
     */
    public record Page(List<Hit> hits, byte @Nullable [] next, Hits rest) {}

    private CrossShardSearch() {}

    /**
     * Runs a query on all shards in a snapshot, and returns one merged page.
     *
     * @param time the time at which expiry is evaluated, in microseconds since the Unix epoch, or null for the
     *     present time
     * @param checkCancelled called regularly while a local replica is searched. It cannot cancel a search on another
     *     member
     */
    static Page run(ShardRouter router, Query query, Cut cut, @Nullable Long time, Runnable checkCancelled)
            throws IOException {
        byte[] after = query.after();
        if (query.isGrouped()) {
            Hits all = query.merged(router.each(
                    router.all(),
                    shard -> router.read(shard, reader -> groups(reader, query, cut, time, checkCancelled))));
            return new Page(List.of(), all.next(), all);
        }
        boolean ordered = !query.order().isBlank();
        int first = after == null || ordered ? 0 : after.length < 2 ? -1 : after[0];
        if (first < 0 || first >= cut.heights().size()) {
            throw new IllegalArgumentException("the search cannot continue there: the position is of another search");
        }
        List<Answer> answers =
                router.each(router.all().subList(first, cut.heights().size()), shard -> {
                    byte[] start = ordered || after == null
                            ? after
                            : shard == first ? Arrays.copyOfRange(after, 1, after.length) : null;
                    Answer answer = router.read(
                            shard,
                            reader -> time == null
                                    ? ask(reader, query, start, cut, checkCancelled)
                                    : reader.inquireAsOf(
                                            ShardReader.ExtendedQuery.of(query), start, new DatedCut(cut, time)));
                    return ordered ? answer : inShard(shard, answer);
                });
        Hits rest = query.merged(
                answers.stream().map(answer -> answer.rest(query, List.of())).toList());
        return merge(answers.stream().map(Answer::result).toList(), query.limit(), rest);
    }

    static Hits groups(ShardReader reader, Query query, Cut cut, @Nullable Long time, Runnable checkCancelled)
            throws IOException {
        if (reader instanceof LocalShardReader local) {
            return local.groups(query, cut, time, checkCancelled);
        }
        ShardReader.ExtendedQuery inquiry = ShardReader.ExtendedQuery.of(query);
        try {
            Sums sums = reader.sum(inquiry, query.after(), cut, time);
            return sums.answer.rest(query, sums.currencies);
        } catch (NotServedException e) {
            if (time != null) {
                throw e;
            }
            // Fall back to the call of older releases, which supports neither currencies nor a past expiry time.
            return reader.inquire(inquiry, query.after(), cut).rest(query, List.of());
        }
    }

    static Answer ask(ShardReader reader, Query query, byte @Nullable [] after, Cut cut, Runnable checkCancelled)
            throws IOException {
        if (reader instanceof LocalShardReader local) {
            return local.inquire(query, after, cut, checkCancelled);
        }
        ShardReader.ExtendedQuery inquiry = ShardReader.ExtendedQuery.of(query);
        try {
            return reader.inquire(inquiry, after, cut);
        } catch (NotServedException e) {

            // Fall back to the call of older releases, which returns neither unreadable fields nor groups.
            return new Answer(reader.search(inquiry.question(), after, cut), List.of(), List.of());
        }
    }

    private static Answer inShard(int shard, Answer answer) {
        Result result = answer.result;
        List<Hit> hits = result.hits.stream()
                .map(hit -> new Hit(hit.row, marked(shard, hit.position)))
                .toList();
        byte[] next = result.next == null ? null : marked(shard, result.next);
        return new Answer(
                new Result(hits, next, result.count, result.examined, result.index), answer.gaps, answer.groups);
    }

    /** Returns a continuation position prefixed with one byte, such as a shard number. */
    static byte[] marked(int mark, byte[] position) {
        return ByteBuffer.allocate(1 + position.length)
                .put((byte) mark)
                .put(position)
                .array();
    }

    /**
     * Merges the shards' pages by continuation position. The merged page ends at the lowest position at which any shard
     * stopped, because that shard may have more matches directly after that position.
     */
    private static Page merge(List<Result> results, int limit, Hits rest) {
        byte[] end = results.stream()
                .map(Result::next)
                .filter(Objects::nonNull)
                .min(Arrays::compareUnsigned)
                .orElse(null);
        List<Hit> hits = results.stream()
                .flatMap(result -> result.hits.stream())
                .filter(hit -> end == null || Arrays.compareUnsigned(hit.position, end) <= 0)
                .sorted(Comparator.comparing(Hit::position, Arrays::compareUnsigned))
                .toList();
        return new Page(
                hits.subList(0, Math.min(limit, hits.size())),
                hits.size() > limit ? hits.get(limit - 1).position : end,
                rest);
    }
}
