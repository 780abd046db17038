package io.blockdb.shards;

import io.blockdb.db.Query;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Merges the searches of all shards. With an order, positions of all shards compare with each other. Without one, a search
 * goes from shard to shard, and a position begins with the number of its shard.
 */
public final class Searches {
    /**
     * An entry that was found.
     *
     * @param row the entry
     * @param position where the same search continues behind it
     */
    public record Hit(Row row, byte[] position) {}

    /**
     * A page of a search.
     *
     * @param hits the entries, in order
     * @param next where the search continues, or null if it is complete
     * @param count the number of all entries, if the search only counts
     * @param examined how many entries were read
     * @param index the name of the index that all shards have used, or null
     */
    public record Result(
            List<Hit> hits,
            byte @Nullable [] next,
            long count,
            long examined,
            @Nullable String index) {}

    private Searches() {}

    /** @param goingOn cannot reach the search of another member */
    static Result run(Router router, Query query, Cut cut, Runnable goingOn) throws IOException {
        byte[] after = query.after();
        boolean ordered = !query.order().isBlank();
        int first = after == null || ordered ? 0 : after.length < 2 ? -1 : after[0];
        if (first < 0 || first >= cut.heights().size()) {
            throw new IllegalArgumentException("the search cannot continue there: the position is of another search");
        }
        Source.Question question = new Source.Question(
                query.table(), query.where(), query.order(), query.limit(), query.scanMax(), query.isCounting());
        List<Result> results =
                router.each(router.all().subList(first, cut.heights().size()), shard -> {
                    byte[] start = ordered || after == null
                            ? after
                            : shard == first ? Arrays.copyOfRange(after, 1, after.length) : null;
                    Result result = router.read(
                            shard,
                            source -> source instanceof LocalSource here
                                    ? here.search(question, start, cut, goingOn)
                                    : source.search(question, start, cut));
                    return ordered ? result : inShard(shard, result);
                });
        return merge(results, query.limit());
    }

    private static Result inShard(int shard, Result result) {
        return new Result(
                result.hits.stream()
                        .map(hit -> new Hit(hit.row, marked(shard, hit.position)))
                        .toList(),
                result.next == null ? null : marked(shard, result.next),
                result.count,
                result.examined,
                result.index);
    }

    static byte[] marked(int mark, byte[] position) {
        return ByteBuffer.allocate(1 + position.length)
                .put((byte) mark)
                .put(position)
                .array();
    }

    /** The page ends where the first shard has stopped, because that shard may have entries directly behind it. */
    private static Result merge(List<Result> results, int limit) {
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
        String index = results.get(0).index;
        return new Result(
                hits.subList(0, Math.min(limit, hits.size())),
                hits.size() > limit ? hits.get(limit - 1).position : end,
                results.stream().mapToLong(Result::count).sum(),
                results.stream().mapToLong(Result::examined).sum(),
                results.stream().allMatch(result -> Objects.equals(result.index, index)) ? index : null);
    }
}
