package io.blockdb.client.trust;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import io.blockdb.base.KeyText;
import io.blockdb.base.LedgerId;
import io.blockdb.client.Answer;
import io.blockdb.client.AsOf;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.RefusedException;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.db.ChangeBuilder;
import io.blockdb.db.ChangeFilter;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A verified or proved diff: it derives the changes of records between two points in time from their receipts. In a
 * verified diff, the server's untrusted list of changes determines which receipts to fetch. In a proved diff, state
 * proofs determine them.
 *
 * <p>Threading: not thread-safe. An instance is used once.
 */
public final class DiffRead {
    private final TrustedDatabase trusted;
    private final DiffQuery query;
    private final ChangeFilter conditions;
    private final Findings findings;
    private final Instant now;
    /**
     * The statistics about fields of the {@code where} condition that could not be compared in some values. Despite the
     * name, these are not recording gaps.
     */
    private DiffTotals gaps = DiffTotals.NONE;

    /** The snapshot at the start of the period. Null if the period begins before the first block. */
    private final @Nullable ReadMoment from;

    private final ReadMoment to;
    private final long fromTime;
    private final long toTime;

    /**
     * Whether {@link #fromTime} or {@link #toTime} is only asserted by the server, without a block header to prove it.
     */
    private boolean timeUnproved;

    /**
     * Whether the period has an entry by a principal that matches none of the query's authors. If the query gives an
     * author by name, that name might refer to this principal, because entries contain only ids.
     */
    private boolean skippedOtherPrincipal;

    /**
     * Resolves and checks the two points in time.
     *
     * @param first the start of the period; null to start before the first entry
     * @throws IllegalArgumentException if the period ends before it begins
     */
    public DiffRead(TrustedDatabase trusted, @Nullable AsOf first, AsOf last, DiffQuery query, Instant now) {
        AsOf start = first == null ? AsOf.time(Instant.EPOCH) : first;
        this.trusted = trusted;
        this.query = query;
        this.conditions = new ChangeFilter(query, done -> {});
        this.findings = new Findings(trusted);
        this.now = now;
        trusted.learnBlocksOfParts();
        this.from = first == null ? null : unlessBeforeDatabase(first);
        this.to = moment(last);
        to.heights().forEach((ledger, height) -> {
            if (heightBefore(ledger) > height) {
                throw new IllegalArgumentException(
                        "the period ends before it begins: 'from' must be the earlier point in time");
            }
            findings.reaches(ledger, height);
        });
        this.fromTime = timeOf(start, from);
        this.toTime = timeOf(last, to);
    }

    private ReadMoment moment(AsOf requested) {
        ReadMoment moment =
                new ReadMoment(trusted, StateQuestion.prefix(query.table(), new byte[0]), requested, findings, true);
        Cut unused = moment.cut();
        return moment;
    }

    /**
     * Resolves the start of the period, or returns null if the server reports that the time precedes the database's
     * first block. That report is not trusted: each entry's own timestamp is later compared with the start time.
     */
    private @Nullable ReadMoment unlessBeforeDatabase(AsOf requested) {
        try {
            return moment(requested);
        } catch (RefusedException | NoSuchMomentException e) {
            Instant time = requested.time();
            if (time == null
                    || time.isAfter(now)
                    || (e instanceof RefusedException refused && !refused.isMissingMoment())) {
                throw e;
            }
            return null;
        }
    }

    private long timeOf(AsOf requested, @Nullable ReadMoment moment) {
        if (moment == null || requested.heights().isEmpty()) {
            return CheckedRead.micros(Objects.requireNonNullElse(requested.time(), now));
        }
        Long shown = moment.timestamp();
        if (shown != null) {
            return shown;
        }
        timeUnproved = true;
        DiffQuery nothing = DiffQuery.of(query.table()).range(KeyRange.between(null, new byte[1]));
        return trusted.source()
                .diff(requested.point(), requested.point(), nothing)
                .to()
                .time();
    }

    private long heightBefore(LedgerId ledger) {
        return from == null ? -1 : from.heights().getOrDefault(ledger, -1L);
    }

    private boolean isBefore(ProvedEntry entry) {
        return from == null ? entry.timestamp() <= fromTime : from.includes(entry);
    }

    /**
     * Pages through the server's unverified list of changes, checks each change's key range and order, and passes it to
     * the consumer. Returns the statistics that the server reports, which include the fields that the server could not
     * compare.
     */
    private DiffTotals hints(DiffQuery request, Consumer<RecordChange> hints) {
        DiffTotals reported = DiffTotals.NONE;
        ReadPoint start = from == null ? null : ReadPoint.NOW.dated(from.cut(), Math.max(0, fromTime));
        byte[] next = null;
        byte[] previous = new byte[0];
        do {
            DiffResult result = trusted.source()
                    .diff(
                            start,
                            ReadPoint.NOW.dated(to.cut(), toTime),
                            request.keysOnly().after(next));
            result.names().forEach(this::rejectAuthorName);
            result.notes().leftOut().forEach(DiffRead::rejectOmittedEntries);
            DiffPage page = result.page();
            for (RecordChange hint : page.changes()) {
                if (!query.range().contains(hint.key()) || Arrays.compareUnsigned(hint.key(), previous) <= 0) {
                    throw unproved(hint.key(), "it was not asked for, or is out of order");
                }
                previous = hint.key();
                hints.accept(hint);
            }
            reported = reported.plus(page.totals());
            next = page.next();
        } while (next != null);
        return reported;
    }

    /**
     * Rejects a query that gives an author by name instead of by id. Receipts contain only ids, so no verified entry
     * could match.
     */
    private void rejectAuthorName(String author, String name) {
        Author parts = Author.parse(author);
        String id = parts.principal();
        if (query.authors().stream()
                .anyMatch(wanted -> (wanted + "/").startsWith(name + "/") && !parts.matches(wanted))) {
            throw new IllegalArgumentException(
                    "the name of an author is not proved: give the id. The server says that '" + name + "' has the id "
                            + id);
        }
    }

    /**
     * Rejects a diff for one author that would omit entries attributed to several users or references at once. A
     * verdict has no way to warn of this, so the result would wrongly suggest that the author made no other changes.
     */
    private static void rejectOmittedEntries(String warning) {
        throw new IllegalArgumentException("a verified list for this author could lack changes.  " + warning);
    }

    private static UnprovedException unproved(byte[] key, String problem) {
        return UnprovedException.of("the server lists the key " + KeyText.of(key) + ", but " + problem, "", null);
    }

    /**
     * Runs a verified diff: checks each change that the server lists against receipts, and passes it to the consumer.
     * The list is not proved to be complete.
     */
    public Verdict verified(Consumer<RecordChange> changes) {
        findings.leavesOpen(Caveat.NEWEST);
        findings.leavesOpen(Caveat.COMPLETENESS);
        gaps = hints(query, hint -> {
            RecordChange change = derive(hint.key(), sequences(hint), true);
            if (change == null) {
                throw unproved(hint.key(), "its receipts show no such change");
            }
            changes.accept(change);
        });
        return verdict();
    }

    private Verdict verdict() {
        if (gaps.compared() < 0 || !gaps.gaps().isEmpty()) {
            findings.leavesOpen(Caveat.GAPS);
        }
        return findings.verdict();
    }

    /**
     * Returns, after the read, which fields of the {@code where} condition could not be compared. {@link #proved}
     * computes this itself, whereas {@link #verified} relies on the server.
     */
    public DiffTotals gaps() {
        return gaps;
    }

    /** Fetches and checks the receipt of one revision, and returns its value. */
    public RecordChange.Value value(byte[] key, long sequence) {
        return revision(key, sequence).value();
    }

    private NavigableSet<Long> sequences(RecordChange hint) {
        NavigableSet<Long> sequences = new TreeSet<>(Set.of(hint.baseSequence()));
        hint.events().forEach(event -> sequences.add(event.sequence()));
        Set<String> cursors = new HashSet<>();
        String cursor = null;
        for (boolean more = hint.eventCount() > hint.events().size();
                more;
                more = cursor != null && cursors.add(cursor)) {
            UntrustedEvidenceSource.Hints page = trusted.source().history(query.table(), hint.key(), cursor);
            page.entries().forEach(entry -> sequences.add(entry.sequence()));
            cursor = page.cursor();
        }
        return sequences.tailSet(0L, true);
    }

    /**
     * Runs a proved diff, and passes every changed record to the consumer. It scans the proved state at the end of the
     * period, which has the newest revision of every key, including deleted ones. For each key that may have changed,
     * it then reads the proved history.
     */
    public Verdict proved(Consumer<RecordChange> changes) {
        findings.leavesOpen(Caveat.ERASURES);
        findings.demandTimes();
        // Fetch the server's list of changes only so that hints() can reject the query: if it gives an author by name,
        // or if entries would be omitted.
        if (!query.authors().isEmpty()) {
            hints(query, hint -> {});
        }
        Set<byte[]> erased = new TreeSet<>(Arrays::compareUnsigned);
        hints(
                DiffQuery.of(query.table()).range(query.range()).only(RecordChange.Kind.ERASED),
                hint -> erased.add(hint.key()));
        byte[] first = Objects.requireNonNullElse(query.range().from(), new byte[0]);
        readState(StateQuestion.range(query.table(), first, query.range().to()), newest -> {
            byte[] key = newest.key();
            if (mayHaveChanged(newest) || erased.contains(key)) {
                NavigableSet<Long> sequences = new TreeSet<>();
                readState(StateQuestion.history(query.table(), key), revision -> sequences.add(revision.sequence()));
                Optional.ofNullable(derive(key, sequences, erased.contains(key)))
                        .ifPresent(changes);
            }
        });
        gaps = conditions.gaps();
        if (skippedOtherPrincipal && query.authors().stream().anyMatch(DiffRead::mayNamePrincipal)) {
            findings.leavesOpen(Caveat.AUTHOR);
        }
        return verdict();
    }

    /**
     * Returns whether an author filter may be a principal's name rather than an id. Only the server could resolve a
     * name, and its response is not signed.
     */
    private static boolean mayNamePrincipal(String wanted) {
        String principal = wanted.split("/", 2)[0];
        return !principal.isEmpty() && !Principal.isId(principal);
    }

    private void noteAuthor(@Nullable ProvedEntry entry) {
        if (entry != null && to.includes(entry) && !isBefore(entry)) {
            Author author = Author.parse(entry.author());
            skippedOtherPrincipal |= Principal.isId(author.principal())
                    && query.authors().stream().noneMatch(author::matches);
        }
    }

    private void readState(StateQuestion question, Consumer<ProvedRevision> revisions) {
        Answer answer = new StateRead(trusted, question, new AsOf(to.cut().heights(), null), now, null).withAbsent();
        answer.forEach(revisions);
        findings.include(answer.verdict());
    }

    private boolean mayHaveChanged(ProvedRevision newest) {
        noteExpiry(newest.expiresAt());
        return newest.height() > heightBefore(trusted.ledgerOf(query.table(), newest.key()))
                || newest.existsAt(fromTime) != newest.existsAt(toTime)
                || newest.state() == ProvedRevision.State.ERASED;
    }

    private void noteExpiry(long expiresAt) {
        if (expiresAt != 0 && timeUnproved) {
            findings.leavesOpen(Caveat.EXPIRY);
        }
    }

    /**
     * Fetches the receipts of a key's revisions, and derives the record's change from them. Returns null if they show
     * no change that matches the query.
     *
     * @param withOlder whether to also read revisions that were already superseded at the start of the period, which
     *     matter only if they were erased in it
     */
    private @Nullable RecordChange derive(byte[] key, NavigableSet<Long> sequences, boolean withOlder) {
        ChangeBuilder<ReceiptRevision> change = new ChangeBuilder<>(query, fromTime, toTime);
        try {
            for (Iterator<Long> older = sequences.descendingIterator();
                    older.hasNext() && (withOlder || !change.reachedStart()); ) {
                long sequence = older.next();
                ReceiptRevision revision = revision(key, sequence);
                ProvedEntry erasure = revision.erasure;
                if (to.includes(revision.entry)) {
                    noteAuthor(revision.entry);
                    noteAuthor(erasure);
                    change.add(
                            revision,
                            !isBefore(revision.entry),
                            erasure == null || !to.includes(erasure) || isBefore(erasure)
                                    ? null
                                    : () -> new RecordChange.Event(
                                            RecordChange.Kind.ERASED, sequence, erasure.timestamp(), erasure.author()));
                }
            }
            boolean listed = conditions.end(change);
            Optional.ofNullable(change.warning()).ifPresent(DiffRead::rejectOmittedEntries);
            return listed ? change.build(key) : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ReceiptRevision revision(byte[] key, long sequence) {
        ProvedReceipt found = trusted.receiptIfShown(query.table(), key, sequence);
        if (found == null) {
            throw unproved(key, "has no receipt of its entry " + sequence);
        }
        ProvedEntry entry = found.entry();
        EntryLeaf leaf = CheckedRead.leaf(found.receipt().entry());
        boolean missing = entry.value() == null && !entry.deletion();
        ProvedEntry erasure = missing && leaf.saltLength() > 0
                ? trusted.erasureOf(entry.checkpoint().origin().ledgerId(), sequence)
                : null;
        if (missing && erasure == null) {
            findings.leavesOpen(Caveat.WITHHELD_VALUES);
            if (!query.where().isBlank()) {
                findings.leavesOpen(Caveat.GAPS);
            }
        }
        findings.restsOn(entry.checkpoint());
        noteExpiry(entry.expiresAt());
        return new ReceiptRevision(entry, leaf.valueLength(), erasure, conditions);
    }

    private record ReceiptRevision(
            ProvedEntry entry, int length, @Nullable ProvedEntry erasure, ChangeFilter conditions)
            implements ChangeBuilder.LazyRevision {
        @Override
        public long sequence() {
            return entry.sequence();
        }

        @Override
        public boolean isDelete() {
            return entry.deletion();
        }

        @Override
        public long expiresAt() {
            return entry.expiresAt();
        }

        /**
         * Evaluates the query's condition. A withheld value always matches, so that the server cannot hide a record by
         * withholding it.
         */
        @Override
        public boolean matches() {
            return (entry.value() == null && erasure == null) || conditions.matches(entry.key(), entry.value());
        }

        /** Creates the event eagerly, so that the returned lambda does not retain this revision's value in memory. */
        @Override
        public ChangeBuilder.LazyEvent written(RecordChange.Kind kind) {
            RecordChange.Event event = new RecordChange.Event(kind, sequence(), entry.timestamp(), entry.author());
            return () -> event;
        }

        @Override
        public RecordChange.Value value() {
            return new RecordChange.Value(
                    sequence(),
                    entry.height(),
                    entry.timestamp(),
                    entry.author(),
                    expiresAt(),
                    erasure == null ? -1 : erasure.sequence(),
                    length,
                    entry.value());
        }
    }
}
