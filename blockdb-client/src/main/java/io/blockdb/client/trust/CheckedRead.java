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
 * The base class of verified and proved reads. It fetches lazily, turns checked revisions into result rows, establishes
 * whether a missing value was erased or withheld, and builds the verdict. A failure is sticky: every later attempt to
 * read rethrows it.
 *
 * <p>Threading: not thread-safe.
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

    /**
     * Creates a read that has not fetched any rows yet.
     *
     * @param now the time at which expiry is evaluated
     */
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

    /** Returns whether an entry has a salt, and so is erasable. The leaf data must already be verified. */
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
     * Fetches and checks the next portion of the result, and passes its revisions to {@link #add}. Returns whether more
     * may follow.
     */
    abstract boolean fetch();

    /** Returns the JSON of the most recently checked proof, to attach to an exception. Empty if there is none yet. */
    public abstract String evidence();

    /**
     * Adds a checked revision to the result. A delete or an expired entry is left out, unless such rows are requested.
     * If the revision's value is missing, this method looks for the receipt of an erasure.
     *
     * @param salted whether the entry has a salt. Without a salt, its value cannot have been erased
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

    /**
     * Registers a listener that is warned, at most once, if this historical read omits a record that has expired since
     * the requested point in time. A read of the current state never warns.
     */
    public final void onExpiredSince(AsOf asked, Consumer<String> listener) {
        expiryListener = asked.equals(AsOf.NOW) && question.at().isEmpty() ? null : listener;
        timeRead = asked.time();
    }

    /**
     * Registers an action to run once, after the first fetch has succeeded. It never runs if the read fails earlier.
     */
    public final void afterFirstFetch(Runnable action) {
        afterFirstFetch = action;
    }

    /**
     * Warns the expiry listener if the omitted revision was still live at the requested time. A read at a height has no
     * proved time, so any expired record causes a conditional warning.
     */
    private void noteIfExpiredSince(ProvedRevision absent) {
        if (expiryListener != null && absent.existsAt(timeRead == null ? 0 : micros(timeRead))) {
            expiryListener.accept(
                    timeRead == null
                            ? "If records have expired since then, they are left out: with a time, withSinceExpired() includes them."
                            : "Some records have expired since then, and are left out: withSinceExpired() includes them.");
            expiryListener = null;
        }
    }

    /** Includes deleted and expired keys in the result rows, and returns this read. */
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
     * Fetches up to the first row, so that failures surface before the caller iterates. Returns this read.
     *
     * @throws UnprovedException if a proof is invalid, or if the query is for one key and the server withholds its
     *     value
     */
    public final Answer begin() {
        if (first().filter(row -> row.state() == ProvedRevision.State.WITHHELD).isPresent()
                && question.kind() == StateQuestion.Kind.KEY) {
            throw UnprovedException.withoutValue(ProvedRevision.State.WITHHELD, evidence());
        }
        return this;
    }

    /**
     * Returns the most recently checked revision, or null if there is none. It may be a delete or an expired entry.
     * Such a revision is normally not returned as a row, but explains why a key is absent.
     */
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
