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
 * Merges the searches of all shards. With an order or groups, positions of all shards compare with each other.
 * Otherwise a search goes from shard to shard, and a position begins with the number of its shard.
 */
public final class CrossShardSearch {
    /**
     * An entry that was found.
     *
     * @param row the entry
     * @param position where the same search continues behind it
     */
    public record Hit(ShardRow row, byte[] position) {}

    /**
     * A page of a search in one shard.
     *
     * @param hits the entries, in order
     * @param next where the search continues, or null if it is complete
     * @param count the number of all entries, if the search only counts
     * @param examined how many entries were read
     * @param index the name of the index that was used, or null
     */
    record Result(
            List<Hit> hits,
            byte @Nullable [] next,
            long count,
            long examined,
            @Nullable String index) {}

    /** A result with its gaps and groups. */
    record Answer(Result result, List<Hits.Gap> gaps, List<Group> groups) {
        static Answer of(List<Hit> hits, byte @Nullable [] next, Hits rest) {
            return new Answer(
                    new Result(hits, next, rest.count(), rest.examined(), rest.index()),
                    rest.gaps(),
                    rest.groups().stream().map(Group::of).toList());
        }

        /** Everything but the entries. */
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

    /** An answer with the currencies of its groups. */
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

    /** @param group its place in the answer */
    record CurrencyValues(int group, String field, List<String> values) {}

    /** A {@link Hits.Group} between members. */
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

    /** A value of a group. At most one component is not null. */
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
     * A page of a search in all shards.
     *
     * @param hits the entries, in order
     * @param next where the search continues, or null if it is complete
     * @param rest everything but the entries
     */
    public record Page(List<Hit> hits, byte @Nullable [] next, Hits rest) {}

    private CrossShardSearch() {}

    /**
     * @param time decides what has expired; null means the present
     * @param goingOn cannot reach the search of another member
     */
    static Page run(ShardRouter router, Query query, Cut cut, @Nullable Long time, Runnable goingOn)
            throws IOException {
        byte[] after = query.after();
        if (query.isGrouped()) {
            Hits all = query.merged(router.each(
                    router.all(), shard -> router.read(shard, source -> groups(source, query, cut, time, goingOn))));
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
                            source -> time == null
                                    ? ask(source, query, start, cut, goingOn)
                                    : source.inquireAsOf(
                                            ShardReader.ExtendedQuery.of(query), start, new DatedCut(cut, time)));
                    return ordered ? answer : inShard(shard, answer);
                });
        Hits rest = query.merged(
                answers.stream().map(answer -> answer.rest(query, List.of())).toList());
        return merge(answers.stream().map(Answer::result).toList(), query.limit(), rest);
    }

    static Hits groups(ShardReader source, Query query, Cut cut, @Nullable Long time, Runnable goingOn)
            throws IOException {
        if (source instanceof LocalShardReader here) {
            return here.groups(query, cut, time, goingOn);
        }
        ShardReader.ExtendedQuery inquiry = ShardReader.ExtendedQuery.of(query);
        try {
            Sums sums = source.sum(inquiry, query.after(), cut, time);
            return sums.answer.rest(query, sums.currencies);
        } catch (NotServedException e) {
            if (time != null) {
                throw e;
            }
            // The member may be of a release that knows neither currencies nor such a time.
            return source.inquire(inquiry, query.after(), cut).rest(query, List.of());
        }
    }

    static Answer ask(ShardReader source, Query query, byte @Nullable [] after, Cut cut, Runnable goingOn)
            throws IOException {
        if (source instanceof LocalShardReader here) {
            return here.inquire(query, after, cut, goingOn);
        }
        ShardReader.ExtendedQuery inquiry = ShardReader.ExtendedQuery.of(query);
        try {
            return source.inquire(inquiry, after, cut);
        } catch (NotServedException e) {

            // The member may be of a release that finds entries, but knows neither gaps nor groups.
            return new Answer(source.search(inquiry.question(), after, cut), List.of(), List.of());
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

    static byte[] marked(int mark, byte[] position) {
        return ByteBuffer.allocate(1 + position.length)
                .put((byte) mark)
                .put(position)
                .array();
    }

    /** The page ends where the first shard has stopped, because that shard may have entries directly behind it. */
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
