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
 * Derives the changes between two moments from receipts. The source's list, or a proof of state, says which ones to
 * fetch.
 *
 * <p>Threading: one thread; used once.
 */
public final class DiffRead {
    private final TrustedDatabase trusted;
    private final DiffQuery query;
    private final ChangeFilter conditions;
    private final Findings findings;
    private final Instant now;
    private DiffTotals gaps = DiffTotals.NONE;

    /** Null if the period begins before the first block. */
    private final @Nullable ReadMoment from;

    private final ReadMoment to;
    private final long fromTime;
    private final long toTime;

    /** Whether one of the two times is the source's word. */
    private boolean timeClaimed;

    /** Whether a principal has written an entry of the period that matches none of the query's authors. */
    private boolean passedOverPrincipal;

    /**
     * Finds and checks the two moments.
     *
     * @param first null for before the first entry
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

    private ReadMoment moment(AsOf asked) {
        ReadMoment moment =
                new ReadMoment(trusted, StateQuestion.prefix(query.table(), new byte[0]), asked, findings, true);
        Cut unused = moment.cut();
        return moment;
    }

    /** The source may say that the database is younger than a time. Each entry then shows whether it is. */
    private @Nullable ReadMoment unlessBeforeDatabase(AsOf asked) {
        try {
            return moment(asked);
        } catch (RefusedException | NoSuchMomentException e) {
            Instant time = asked.time();
            if (time == null
                    || time.isAfter(now)
                    || (e instanceof RefusedException refused && !refused.isMissingMoment())) {
                throw e;
            }
            return null;
        }
    }

    private long timeOf(AsOf asked, @Nullable ReadMoment moment) {
        if (moment == null || asked.heights().isEmpty()) {
            return CheckedRead.micros(Objects.requireNonNullElse(asked.time(), now));
        }
        Long shown = moment.timestamp();
        if (shown != null) {
            return shown;
        }
        timeClaimed = true;
        DiffQuery nothing = DiffQuery.of(query.table()).range(KeyRange.between(null, new byte[1]));
        return trusted.source().diff(asked.point(), asked.point(), nothing).to().time();
    }

    private long heightBefore(LedgerId ledger) {
        return from == null ? -1 : from.heights().getOrDefault(ledger, -1L);
    }

    private boolean isBefore(ProvedEntry entry) {
        return from == null ? entry.timestamp() <= fromTime : from.includes(entry);
    }

    /** Returns the gaps that the source reports. */
    private DiffTotals hints(DiffQuery asked, Consumer<RecordChange> hints) {
        DiffTotals reported = DiffTotals.NONE;
        ReadPoint start = from == null ? null : ReadPoint.NOW.dated(from.cut(), Math.max(0, fromTime));
        byte[] next = null;
        byte[] previous = new byte[0];
        do {
            DiffResult result = trusted.source()
                    .diff(
                            start,
                            ReadPoint.NOW.dated(to.cut(), toTime),
                            asked.keysOnly().after(next));
            result.names().forEach(this::refuseName);
            result.notes().leftOut().forEach(DiffRead::refuseLeftOut);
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

    /** No receipt has a name, so the list would be empty. */
    private void refuseName(String author, String name) {
        Author parts = Author.parse(author);
        String id = parts.principal();
        if (query.authors().stream()
                .anyMatch(wanted -> (wanted + "/").startsWith(name + "/") && !parts.matches(wanted))) {
            throw new IllegalArgumentException(
                    "the name of an author is not proved: give the id. The server says that '" + name + "' has the id "
                            + id);
        }
    }

    /** A verdict has no place for a warning, and would clear a user who may have made more changes. */
    private static void refuseLeftOut(String warning) {
        throw new IllegalArgumentException("a verified list for this author could lack changes.  " + warning);
    }

    private static UnprovedException unproved(byte[] key, String problem) {
        return UnprovedException.of("the server lists the key " + KeyText.of(key) + ", but " + problem, "", null);
    }

    /** Hands on the records that the source lists. */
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

    /** After the read, what the conditions could not compare. Only {@link #proved} counts that itself. */
    public DiffTotals gaps() {
        return gaps;
    }

    /** The value of a revision, from its receipt. */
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
     * Hands on all records. The proved list of the second moment has the newest revision of each key, also of a deleted
     * one.
     */
    public Verdict proved(Consumer<RecordChange> changes) {
        findings.leavesOpen(Caveat.ERASURES);
        findings.demandTimes();
        if (!query.authors().isEmpty()) {
            hints(query, hint -> {}); // Only to refuse a name or left-out entries.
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
        if (passedOverPrincipal && query.authors().stream().anyMatch(DiffRead::mayNamePrincipal)) {
            findings.leavesOpen(Caveat.AUTHOR);
        }
        return verdict();
    }

    /** Only the source could say whether such a text is the name of a principal, and nobody signs that answer. */
    private static boolean mayNamePrincipal(String wanted) {
        String principal = wanted.split("/", 2)[0];
        return !principal.isEmpty() && !Principal.isId(principal);
    }

    private void noteAuthor(@Nullable ProvedEntry entry) {
        if (entry != null && to.includes(entry) && !isBefore(entry)) {
            Author author = Author.parse(entry.author());
            passedOverPrincipal |= Principal.isId(author.principal())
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
        if (expiresAt != 0 && timeClaimed) {
            findings.leavesOpen(Caveat.EXPIRY);
        }
    }

    /**
     * What the receipts of some revisions show; null if that is no change that was asked for.
     *
     * @param withOlder whether those count that the first moment had already replaced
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
            Optional.ofNullable(change.warning()).ifPresent(DiffRead::refuseLeftOut);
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

        /** A withheld value must not hide a record. */
        @Override
        public boolean matches() {
            return (entry.value() == null && erasure == null) || conditions.matches(entry.key(), entry.value());
        }

        /** The event does not keep the value in memory. */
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
