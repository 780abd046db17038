package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.Answer;
import io.blockdb.client.AsOf;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What verified and proved reads share: which revisions are rows, why a value is missing, and the verdict. A read that
 * has failed stays failed.
 *
 * <p>Threading: one thread at a time.
 */
public abstract sealed class CheckedRead implements Answer permits ReceiptRead, StateRead {
    final TrustedDatabase trusted;
    final StateQuestion question;
    final Findings findings;

    private final long now;
    private final Deque<ProvedRevision> rows = new ArrayDeque<>();
    private @Nullable ProvedRevision first;
    private @Nullable ProvedRevision last;
    private @Nullable Consumer<String> expiryListener;
    private @Nullable Instant timeRead;
    private @Nullable Runnable afterFirstFetch;
    private boolean withAbsent;
    private boolean ended;
    private @Nullable RuntimeException failure;

    /** @param now decides what has expired */
    CheckedRead(TrustedDatabase trusted, StateQuestion question, Instant now) {
        this.trusted = trusted;
        this.question = question;
        this.findings = new Findings(trusted);
        this.now = micros(now);
        this.withAbsent = question.kind() == StateQuestion.Kind.HISTORY;
    }

    static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    /** Whether leaf data that was checked has a salt. */
    static boolean isSalted(byte[] leaf) {
        return leaf(leaf).saltLength() > 0;
    }

    static EntryLeaf leaf(byte[] checked) {
        try {
            return EntryLeaf.parse(checked, 0, checked.length);
        } catch (MalformedException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /**
     * Fetches and checks a part of the answer, and hands its revisions to {@link #add}. Returns whether more follows.
     */
    abstract boolean fetch();

    /** The evidence that was checked last, for an exception. */
    public abstract String evidence();

    /**
     * Takes a checked revision.
     *
     * @param salted whether the entry has a salt. Without one, its value cannot have been erased
     */
    final void add(LedgerId ledger, ProvedRevision revision, boolean salted) {
        last = revision;
        if (!withAbsent && !revision.existsAt(now)) {
            noteIfExpiredSince(revision);
            return;
        }
        ProvedEntry erasure = revision.state() == ProvedRevision.State.WITHHELD && salted
                ? trusted.erasureOf(ledger, revision.sequence())
                : null;
        ProvedRevision row = erasure != null
                ? new ProvedRevision(
                        revision.key(),
                        false,
                        null,
                        revision.author(),
                        revision.expiresAt(),
                        revision.sequence(),
                        revision.height(),
                        erasure.sequence())
                : revision;
        if (row.state() == ProvedRevision.State.WITHHELD) {
            findings.leavesOpen(Verdict.Caveat.WITHHELD_VALUES);
        }
        first = first == null ? row : first;
        rows.add(row);
    }

    /** Tells a listener, at most once, that this read of a past moment leaves out a record that has expired. */
    public final void onExpiredSince(AsOf asked, Consumer<String> listener) {
        expiryListener = asked.equals(AsOf.NOW) && question.at().isEmpty() ? null : listener;
        timeRead = asked.time();
    }

    /** Runs an action once the first part of the answer is checked, and never for a read that fails before. */
    public final void afterFirstFetch(Runnable action) {
        afterFirstFetch = action;
    }

    /** A height has no proved time, so the record may also have expired before it. */
    private void noteIfExpiredSince(ProvedRevision absent) {
        if (expiryListener != null && absent.existsAt(timeRead == null ? 0 : micros(timeRead))) {
            expiryListener.accept(
                    timeRead == null
                            ? "If records have expired since then, they are left out: with a time, withSinceExpired() includes them."
                            : "Some records have expired since then, and are left out: withSinceExpired() includes them.");
            expiryListener = null;
        }
    }

    /** Makes rows of deleted and expired keys too. */
    final Answer withAbsent() {
        withAbsent = true;
        return this;
    }

    final boolean hasRows() {
        return first != null;
    }

    private boolean fill() {
        if (failure != null) {
            throw failure;
        }
        try {
            while (rows.isEmpty() && !ended) {
                ended = !fetch();
                if (afterFirstFetch != null) {
                    afterFirstFetch.run();
                    afterFirstFetch = null;
                }
            }
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
        return !rows.isEmpty();
    }

    /**
     * Fetches the beginning of the answer.
     *
     * @throws UnprovedException also if the question is about one value, and that is withheld
     */
    public final Answer begin() {
        if (first().filter(row -> row.state() == ProvedRevision.State.WITHHELD).isPresent()
                && question.kind() == StateQuestion.Kind.KEY) {
            throw UnprovedException.withoutValue(ProvedRevision.State.WITHHELD, evidence());
        }
        return this;
    }

    /** The revision that was checked last, also if it is no row. It tells why a key is absent. */
    public final @Nullable ProvedRevision last() {
        return last;
    }

    @Override
    public final Optional<ProvedRevision> first() {
        if (first == null || failure != null) {
            fill();
        }
        return Optional.ofNullable(first);
    }

    @Override
    public final Verdict verdict() {
        while (fill()) {
            rows.clear();
        }
        return findings.verdict();
    }

    @Override
    public final Iterator<ProvedRevision> iterator() {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return fill();
            }

            @Override
            public ProvedRevision next() {
                if (!fill()) {
                    throw new NoSuchElementException();
                }
                return rows.remove();
            }
        };
    }
}
