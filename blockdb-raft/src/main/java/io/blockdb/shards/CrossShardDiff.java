package io.blockdb.shards;

import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RecordChange;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.service.DatedCut;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the changes between two cross-shard snapshots by merging the diffs of all shards. The result omits large
 * values, and may contain more records than the query's limit. A null {@code from} means the beginning of the ledgers.
 */
record CrossShardDiff(ShardRouter router, @Nullable DatedCut from, DatedCut to, Consumer<String> warnings) {
    private static final int PAGE_MIN = 8;

    /**
     * The number of examined entries after which a page of a diff's counts and sums ends, instead of continuing with
     * the next shard.
     */
    private static final long EXAMINED_MAX = 200_000;

    DiffPage run(DiffQuery query) throws IOException {
        return query.output() == DiffQuery.Content.TOTALS ? totals(query) : records(query);
    }

    private DiffPage diffOfShard(int shard, DiffQuery query) throws IOException {
        return router.read(shard, source -> ask(source, query));
    }

    DiffPage ask(ShardReader source, DiffQuery query) throws IOException {
        if (query.authors().isEmpty() && query.changedField().isEmpty()) {
            return withoutWarnings(source, query);
        }
        try {
            ShardReader.DiffWithWarnings response = source.diffWithWarnings(from, to, query);
            response.warnings().forEach(warnings);
            return response.page();
        } catch (NotServedException e) {
            // Older releases produce no warnings. Derive them here from the entries attributed to several users.
            ActivityQuery filter = ActivityQuery.all().by(query.authors());
            withoutWarnings(source, query.by(JointAuthors.SEVERAL_USERS).keysOnly())
                    .changes()
                    .forEach(change -> warnOf(change, filter, warnings));
            return withoutWarnings(source, query);
        }
    }

    /**
     * Warns of each event of a change that the filter excludes although the event may be relevant. Such an event is
     * attributed to several users or references at once (see {@link JointAuthors}).
     */
    static void warnOf(RecordChange change, ActivityQuery filter, Consumer<String> warnings) {
        for (RecordChange.Event event : change.events()) {
            String warning = filter.wantsAuthor(event.author())
                    ? null
                    : JointAuthors.warning(event.author(), filter.authors(), filter.reference());
            if (warning != null) {
                warnings.accept(warning);
            }
        }
    }

    private DiffPage withoutWarnings(ShardReader source, DiffQuery query) throws IOException {
        if (!query.changedField().isEmpty()) {
            return withNewFilter(() -> source.filteredDiff(from, to, query));
        }
        ShardReader.BasicDiffQuery basic = ShardReader.BasicDiffQuery.of(query);
        try {
            return source.diffWithGaps(from, to, basic);
        } catch (NotServedException e) {
            // Fall back to the call of older releases, which does not report fields that the condition could not read.
            return source.diff(from, to, basic).page(query.where().isBlank() ? 0 : -1);
        }
    }

    /**
     * Runs a call with filters that release 0.3.0 does not support. If the other member does not serve the call, adds
     * upgrade advice to the exception. There is no fallback, because the older calls would ignore the filters.
     */
    static <R> R withNewFilter(Task<R> call) throws IOException {
        try {
            return call.run();
        } catch (NotServedException e) {
            NotServedException explained = new NotServedException(
                    e.getMessage()
                            + "; if it runs release 0.3.0, upgrade it, or search without reference, part of the key, changed field and scope");
            explained.initCause(e);
            throw explained;
        }
    }

    /**
     * Merges one page of changed records from each shard, in key order. The merged page ends at the lowest key at which
     * any shard's page ended.
     */
    private DiffPage records(DiffQuery query) throws IOException {
        DiffQuery shardQuery = query.limit(Math.min(
                query.limit(), PAGE_MIN + 2 * query.limit() / router.layout().count()));
        List<DiffPage> pages = router.each(router.all(), shard -> diffOfShard(shard, shardQuery));
        byte[] next = pages.stream()
                .map(DiffPage::next)
                .filter(Objects::nonNull)
                .min(Arrays::compareUnsigned)
                .orElse(null);
        List<RecordChange> changes = pages.stream()
                .flatMap(page -> page.changes().stream())
                .filter(change -> KeyRange.between(null, next).contains(change.key()))
                .sorted(Comparator.comparing(RecordChange::key, Arrays::compareUnsigned))
                .toList();
        return new DiffPage(
                changes,
                pages.stream().map(DiffPage::totals).reduce(DiffTotals.NONE, DiffTotals::plus),
                next,
                pages.stream().mapToLong(DiffPage::examined).sum());
    }

    /**
     * Computes one page of a diff's counts and sums. They cannot be split at a key, so the shards are read one after
     * another, and the first byte of a continuation position is the shard number.
     */
    private DiffPage totals(DiffQuery query) throws IOException {
        int shards = router.layout().count();
        byte[] next = Objects.requireNonNullElse(query.position(), new byte[1]);
        if (next.length == 0 || next[0] < 0 || next[0] >= shards) {
            throw new IllegalArgumentException("the totals cannot continue there: the position is of another query");
        }
        DiffTotals totals = DiffTotals.NONE;
        long examined = 0;
        do {
            DiffPage page = diffOfShard(next[0], query.after(Arrays.copyOfRange(next, 1, next.length)));
            totals = totals.plus(page.totals());
            examined += page.examined();
            byte[] key = page.next();
            next = key == null ? new byte[] {(byte) (next[0] + 1)} : CrossShardSearch.marked(next[0], key);
        } while (next.length == 1 && next[0] < shards && examined < EXAMINED_MAX);
        return new DiffPage(List.of(), totals, next[0] < shards ? next : null, examined);
    }
}
