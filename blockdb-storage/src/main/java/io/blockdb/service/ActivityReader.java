package io.blockdb.service;

import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.diff.AuthorSearch;
import io.blockdb.db.diff.SearchSummary;
import io.blockdb.db.find.ChangedField;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages of the activity log, by a k-way merge of the entries of one or more ledgers, newest first. Of entries
 * with equal timestamps, the one in the lower shard comes first.
 *
 * @param first the ledger of shard 0, which stores the principals and so the authors' names
 * @param present the snapshot that is queried. A period ends no later than this snapshot, unless the request or its
 *     cursor names a later cut
 * @param ledgers reads the pages of all ledgers
 */
public record ActivityReader(Replica first, DatedCut present, Ledgers ledgers) {
    private static final int SHARE_MIN = 8;

    /**
     * The number of entries to read in a second attempt at a page. That attempt is made if the page's limit is below
     * this number, and the first attempt hid {@link Bookkeeping} entries, which may have left the page short.
     */
    private static final int CANDIDATES_MIN = 250;

    /** The queried snapshot of a database, with access to the activity log of each of its ledgers. */
    public interface Ledgers extends StoreSnapshot {
        /**
         * Returns the block height of each ledger at a past point in time. A time before a ledger's first block maps to
         * that first block, which contains no client's entry.
         */
        Cut cutOf(ReadPoint at) throws IOException;

        /**
         * Reads one page of activity from each ledger, and returns the pages in shard order.
         *
         * @param from the blocks after which the period begins
         * @param to the last blocks of the period
         * @param remaining for each ledger, the number of entries in the period that earlier pages have not covered;
         *     {@link Long#MAX_VALUE} for the first page
         * @param warnings receives warnings about entries that the filters omit; may be called on any thread
         */
        List<Part> pages(Cut from, Cut to, ActivityQuery query, List<Long> remaining, Consumer<String> warnings)
                throws IOException;
    }

    /**
     * One ledger's page of activity, before the merge. Cluster members send this record to each other.
     *
     * @param start the first sequence of the period in that ledger
     * @param page the ledger's matching entries, newest first
     */
    public record Part(long start, ActivityPage page) {}

    private record Position(Cut from, Cut to, List<Long> remaining) {}

    /**
     * Returns one page of the activity log, newest entry first. This implements {@link StoreSnapshot#activity}.
     *
     * @param nameVisible tests whether the caller may see the name of an author's principal
     */
    public ActivityResult read(ActivityRequest request, Predicate<String> nameVisible) throws IOException {
        int limit = request.query().limit();
        ActivityResult result = read(request, nameVisible, limit);
        boolean isShort = result.hidden() > 0 && result.cursor() != null && limit < CANDIDATES_MIN;
        return isShort ? read(request, nameVisible, CANDIDATES_MIN) : result;
    }

    /**
     * Reads one page from each ledger, and merges those pages.
     *
     * @param candidates the number of entries to aim for across all ledgers, including bookkeeping entries that will be
     *     hidden
     */
    private ActivityResult read(ActivityRequest request, Predicate<String> nameVisible, int candidates)
            throws IOException {
        ActivityQuery query = request.query();
        String ledgerId = LocalStore.ledgerOf(first.database());
        Position at = request.cursor() == null ? begin(request) : within(request, parse(request.cursor(), ledgerId));
        AuthorSearch author =
                AuthorSearch.resolve(query.authors(), () -> first.principals().list(), nameVisible);
        ActivityQuery perLedgerQuery = query.by(author.authors())
                .limit(Math.min(candidates, SHARE_MIN + 2 * candidates / at.remaining.size()));
        Set<String> filterWarnings = new ConcurrentSkipListSet<>();
        List<Source> sources = ledgers.pages(at.from, at.to, perLedgerQuery, at.remaining, filterWarnings::add).stream()
                .map(Source::new)
                .toList();
        Bookkeeping bookkeeping = new Bookkeeping(ledgers);
        ActivityPage page = merge(sources, query.limit(), request.hideBookkeeping() ? bookkeeping : null);
        String remaining = sources.stream()
                .map(source -> Long.toString(source.remaining()))
                .collect(Collectors.joining("."));
        return new ActivityResult(
                page,
                AuthorNames.of(
                        page.rows().stream().map(ActivityPage.Row::change).toList(), first, nameVisible),
                page.remaining() == 0 ? null : ledgerId + "_" + at.from + "_" + at.to + "_" + remaining,
                new SearchNotes(author.authors(), SearchSummary.of(query, author), author.warnings())
                        .with(List.copyOf(filterWarnings))
                        .with(unknownField(query, at.to))
                        .with(futureStart(request.from())),
                bookkeeping.hidden());
    }

    /**
     * Returns a warning if the period begins more than a day in the future, which suggests a mistyped year. One day is
     * tolerated because clients often pass the end of today as the start.
     */
    private List<String> futureStart(@Nullable ReadPoint from) {
        Long time = from == null ? null : from.micros();
        return time != null && time > present.time() + TimeUnit.DAYS.toMicros(1)
                ? List.of("The period begins in the future. Check the date of 'from'.")
                : List.of();
    }

    private List<String> unknownField(ActivityQuery query, Cut to) throws IOException {
        if (query.changedField().isEmpty()) {
            return List.of();
        }
        ActivityQuery probe = ActivityQuery.all()
                .within(query.tables(), query.readable())
                .where(ChangedField.parse(query.changedField()).presence())
                .withoutValues()
                .limit(1);
        List<Part> parts = ledgers.pages(
                cutOf(ReadPoint.NOW.time(0)),
                to,
                probe,
                Collections.nCopies(to.heights().size(), Long.MAX_VALUE),
                warning -> {});
        ActivityPage sample = merge(parts.stream().map(Source::new).toList(), 1, null);
        return SearchSummary.unknownField(sample.gaps(), sample.remaining() == 0);
    }

    private Position begin(ActivityRequest request) throws IOException {
        ReadPoint start = Objects.requireNonNullElse(request.from(), ReadPoint.NOW.time(0));
        Cut from = cutOf(start);
        Cut to = cutOf(request.to());
        Long end = request.to().micros();
        if (request.from() != null && start.micros() != null && end != null && start.micros() > end) {
            throw reversed();
        }
        return checked(from, to, Collections.nCopies(to.heights().size(), Long.MAX_VALUE));
    }

    /** Restricts a cursor's position to the request's period, because a user may have edited the cursor. */
    private Position within(ActivityRequest request, Position cursor) throws IOException {
        if (!request.to().isPresent() && isLater(cursor.to, cutOf(request.to()))) {
            throw new IllegalArgumentException(
                    "this cursor is of a period that ends later: start again without a cursor");
        }
        Cut start = request.from() == null ? cursor.from : cutOf(request.from());
        // A relative start such as "an hour ago" advances from page to page. So a cursor with an earlier start is
        // narrowed instead of rejected.
        return isLater(start, cursor.from) ? beginningAt(start, cursor) : cursor;
    }

    private Position beginningAt(Cut start, Position cursor) throws IOException {
        Cut from = new Cut(IntStream.range(0, cursor.remaining.size())
                .mapToObj(shard ->
                        Math.min(cursor.to.height(shard), Math.max(start.height(shard), cursor.from.height(shard))))
                .toList());
        List<Part> old = emptyPages(cursor.from, cursor.to);
        List<Part> moved = emptyPages(from, cursor.to);
        return new Position(
                from,
                cursor.to,
                IntStream.range(0, old.size())
                        .mapToObj(shard -> Math.max(
                                0, cursor.remaining.get(shard) + old.get(shard).start - moved.get(shard).start))
                        .toList());
    }

    /**
     * Returns an empty page for each ledger, without reading any entry. The pages serve only to find the sequence at
     * which the period starts in each ledger.
     */
    private List<Part> emptyPages(Cut from, Cut to) throws IOException {
        return ledgers.pages(
                from, to, ActivityQuery.all(), Collections.nCopies(to.heights().size(), 0L), warning -> {});
    }

    /** Returns whether {@code one} has a greater height than {@code other} in at least one ledger. */
    private static boolean isLater(Cut one, Cut other) {
        return IntStream.range(0, one.heights().size()).anyMatch(shard -> one.height(shard) > other.height(shard));
    }

    private Cut cutOf(ReadPoint at) throws IOException {
        return at.cut() == null && (at.micros() == null || at.micros() >= present.time())
                ? present.cut()
                : ledgers.cutOf(at);
    }

    private Position parse(String cursor, String ledgerId) {
        String[] parts = cursor.split("_", -1);
        List<Cut> numbers = Stream.of(parts)
                .skip(1)
                .flatMap(part -> Stream.ofNullable(
                        Cut.parse(part, present.cut().heights().size())))
                .toList();
        if (parts.length != 4 || numbers.size() != 3 || !parts[0].equals(ledgerId)) {
            throw new IllegalArgumentException(
                    "this cursor was not issued for the activity of this database: start again without a cursor");
        }
        return checked(numbers.get(0), numbers.get(1), numbers.get(2).heights());
    }

    private static Position checked(Cut from, Cut to, List<Long> remaining) {
        if (isLater(from, to)) {
            throw reversed();
        }
        return new Position(from, to, remaining);
    }

    private static IllegalArgumentException reversed() {
        return new IllegalArgumentException(
                "the period ends before it begins: 'from' must be the earlier point in time");
    }

    /**
     * Merges the ledgers' pages, newest row first. Stops at the row or byte limit, or when the next row might be one
     * that a ledger has not scanned yet.
     *
     * @param bookkeeping hides and counts bookkeeping entries; null to keep them
     */
    private static ActivityPage merge(List<Source> sources, int limit, @Nullable Bookkeeping bookkeeping)
            throws IOException {
        List<ActivityPage.Row> rows = new ArrayList<>();
        Source next = latest(sources);
        for (long bytes = 0;
                !next.rows.isEmpty() && rows.size() < limit && bytes < ActivityPage.BYTES_MAX;
                next = latest(sources)) {
            ActivityPage.Row row = next.rows.remove();
            if (bookkeeping == null || !bookkeeping.tryHide(row)) {
                bytes += row.size();
                rows.add(row);
            }
        }
        long before = sources.stream()
                .mapToLong(source -> source.page.examined() + source.page.remaining())
                .sum();
        long remaining = sources.stream().mapToLong(Source::remaining).sum();
        return new ActivityPage(
                rows,
                before - remaining,
                remaining,
                next.time(),
                sources.stream().map(source -> source.page.gaps()).reduce(DiffTotals.NONE, DiffTotals::plus));
    }

    private static Source latest(List<Source> sources) {
        return sources.stream()
                .reduce((one, other) -> other.time() > one.time() ? other : one)
                .orElseThrow();
    }

    /** One input of the merge: a ledger's page, and the rows of that page that have not been merged yet. */
    private record Source(long start, ActivityPage page, Deque<ActivityPage.Row> rows) {
        Source(Part part) {
            this(part.start, part.page, new ArrayDeque<>(part.page.rows()));
        }

        long remaining() {
            return rows.isEmpty() ? page.remaining() : rows.element().sequence() + 1 - start;
        }

        /**
         * Returns an upper bound for the timestamp of this ledger's next row, in microseconds since the Unix epoch; -1
         * if the ledger has no more entries in the period.
         */
        long time() {
            return !rows.isEmpty() ? rows.element().event().timestamp() : page.remaining() > 0 ? page.reached() : -1;
        }
    }
}
