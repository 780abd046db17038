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
 * Merges the activity of one or more ledgers by time. At the same time, the lower shard comes first.
 *
 * @param first the first ledger, which knows the names of the authors
 * @param present the moment that is asked
 * @param ledgers the way to all ledgers
 */
public record ActivityReader(Replica first, DatedCut present, Ledgers ledgers) {
    private static final int SHARE_MIN = 8;

    /** How many entries are read for a short page that has met bookkeeping. */
    private static final int CANDIDATES_MIN = 250;

    /** The ledgers of a database, at the moment that is asked. */
    public interface Ledgers extends StoreSnapshot {
        /** The cut of a past moment. A time before the first block gives that block, which has no entry of a client. */
        Cut cutOf(ReadPoint at) throws IOException;

        /**
         * Reads a page of each ledger.
         *
         * @param remaining for each ledger, the number of entries that are not read yet
         * @param warnings takes those of entries that the filters leave out, in any thread
         */
        List<Part> pages(Cut from, Cut to, ActivityQuery query, List<Long> remaining, Consumer<String> warnings)
                throws IOException;
    }

    /**
     * The page of one ledger. Members send this record to each other.
     *
     * @param start the first sequence of the period
     * @param page its entries
     */
    public record Part(long start, ActivityPage page) {}

    private record Position(Cut from, Cut to, List<Long> remaining) {}

    /** As {@link StoreSnapshot#activity}. */
    public ActivityResult read(ActivityRequest request, Predicate<String> named) throws IOException {
        int limit = request.query().limit();
        ActivityResult result = read(request, named, limit);
        boolean isShort = result.hidden() > 0 && result.cursor() != null && limit < CANDIDATES_MIN;
        return isShort ? read(request, named, CANDIDATES_MIN) : result;
    }

    /** @param candidates how many entries to read, including those that are left out */
    private ActivityResult read(ActivityRequest request, Predicate<String> named, int candidates) throws IOException {
        ActivityQuery query = request.query();
        String owner = LocalStore.ledgerOf(first.database());
        Position at = request.cursor() == null ? begin(request) : within(request, parse(request.cursor(), owner));
        AuthorSearch author =
                AuthorSearch.resolve(query.authors(), () -> first.principals().list(), named);
        ActivityQuery share = query.by(author.authors())
                .limit(Math.min(candidates, SHARE_MIN + 2 * candidates / at.remaining.size()));
        Set<String> leftOut = new ConcurrentSkipListSet<>();
        List<Source> sources = ledgers.pages(at.from, at.to, share, at.remaining, leftOut::add).stream()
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
                        page.rows().stream().map(ActivityPage.Row::change).toList(), first, named),
                page.remaining() == 0 ? null : owner + "_" + at.from + "_" + at.to + "_" + remaining,
                new SearchNotes(author.authors(), SearchSummary.of(query, author), author.warnings())
                        .with(List.copyOf(leftOut))
                        .with(unknownField(query, at.to))
                        .with(futureStart(request.from())),
                bookkeeping.hidden());
    }

    /** The end of today is a usual start. A later one is rather a mistyped year. */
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

    /** Keeps a cursor inside the period of the request, because a user may have edited it. */
    private Position within(ActivityRequest request, Position cursor) throws IOException {
        if (!request.to().isPresent() && isLater(cursor.to, cutOf(request.to()))) {
            throw new IllegalArgumentException(
                    "this cursor is of a period that ends later: start again without a cursor");
        }
        Cut start = request.from() == null ? cursor.from : cutOf(request.from());
        // A start such as "an hour ago" moves from page to page, so an earlier one is no reason to refuse the cursor.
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

    /** Reads no entry, and so only tells where the period starts in each ledger. */
    private List<Part> emptyPages(Cut from, Cut to) throws IOException {
        return ledgers.pages(
                from, to, ActivityQuery.all(), Collections.nCopies(to.heights().size(), 0L), warning -> {});
    }

    /** Whether a cut is later than another one in any ledger. */
    private static boolean isLater(Cut one, Cut other) {
        return IntStream.range(0, one.heights().size()).anyMatch(shard -> one.height(shard) > other.height(shard));
    }

    private Cut cutOf(ReadPoint at) throws IOException {
        return at.cut() == null && (at.micros() == null || at.micros() >= present.time())
                ? present.cut()
                : ledgers.cutOf(at);
    }

    private Position parse(String cursor, String owner) {
        String[] parts = cursor.split("_", -1);
        List<Cut> numbers = Stream.of(parts)
                .skip(1)
                .flatMap(part -> Stream.ofNullable(
                        Cut.parse(part, present.cut().heights().size())))
                .toList();
        if (parts.length != 4 || numbers.size() != 3 || !parts[0].equals(owner)) {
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

    /** Stops where the next row might be one that a ledger has yet to read. */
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

    /** The page of a ledger, and those of its rows that are not merged yet. */
    private record Source(long start, ActivityPage page, Deque<ActivityPage.Row> rows) {
        Source(Part part) {
            this(part.start, part.page, new ArrayDeque<>(part.page.rows()));
        }

        long remaining() {
            return rows.isEmpty() ? page.remaining() : rows.element().sequence() + 1 - start;
        }

        /** The latest time that its next row can have; -1 if there is none. */
        long time() {
            return !rows.isEmpty() ? rows.element().event().timestamp() : page.remaining() > 0 ? page.reached() : -1;
        }
    }
}
