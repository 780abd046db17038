package io.blockdb.server.feed;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.FeedReader;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the change stream's lagging watchers by reading earlier entries from the ledger. It reads one bounded
 * <i>slice</i> of blocks at a time, and stops when the watcher's buffer is full, so each watcher sets its own pace. A
 * watcher that has caught up is handed to the {@link FeedDispatcher}. The dispatcher hands the watcher back if further
 * entries were dispatched in the meantime.
 *
 * <p>For a watcher of a single key, the entries are looked up in the index, unless only a few remain to be scanned.
 *
 * <p>Threading: thread-safe. A small pool of background threads does the work.
 */
final class CatchUpFeeder {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUpFeeder.class);

    /** The number of block bytes that are read for one watcher before other watchers get their turn. */
    private static final long SLICE_BYTES = 4 << 20;
    /**
     * The largest backlog, in entries, that is scanned sequentially for a single-key watcher. For a larger one, the
     * key's entries are looked up in the index.
     */
    static final long ENTRIES_READ_THROUGH = 2_000;
    /**
     * The maximum number of a key's entries to look up in the index. If the backlog has more entries of the key, it is
     * scanned sequentially instead.
     */
    static final int SEQUENCES_MAX = 100_000;
    /** The delay before retrying if the database is not open, a read fails, or the memory for events is exhausted. */
    static final long RETRY_MILLIS = 50;
    /**
     * The number of consecutive read failures after which a watcher's stream is terminated. With the retry delay, that
     * takes about ten seconds.
     */
    private static final int FAILURES_MAX = 200;

    private final FeedSource source;
    private final ScheduledThreadPoolExecutor workers;
    private final LongAdder deliveredEvents;
    private final Consumer<Watcher> upToDate;
    private final StreamTerminator terminator;

    /** Ends a watcher's stream with an error, when the watcher can no longer be served. */
    interface StreamTerminator {
        void terminate(Watcher watcher, ErrorCode code, String message);
    }

    /** The state of a lagging watcher after one round of catch-up reading. */
    enum Outcome {
        /** All published entries have been delivered to the watcher's buffer. */
        UP_TO_DATE,
        /** More entries remain to be read. */
        MORE,
        /** No more events fit, so the watcher's buffer must drain first. */
        FULL
    }

    /**
     * Creates a feeder that runs its slices on {@code workers}.
     *
     * @param deliveredEvents counts the events delivered to watchers' buffers
     * @param upToDate takes over each watcher that has caught up with all published entries
     */
    CatchUpFeeder(
            FeedSource source,
            ScheduledThreadPoolExecutor workers,
            LongAdder deliveredEvents,
            Consumer<Watcher> upToDate,
            StreamTerminator terminator) {
        this.source = source;
        this.workers = workers;
        this.deliveredEvents = deliveredEvents;
        this.upToDate = upToDate;
        this.terminator = terminator;
    }

    /** Schedules a watcher to catch up from its current position. */
    void feed(Watcher watcher) {
        schedule(watcher, 0);
    }

    private void schedule(Watcher watcher, long millis) {
        try {
            ScheduledFuture<?> unused = workers.schedule(() -> slice(watcher), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException stopping) {
            watcher.abort();
        }
    }

    private void slice(Watcher watcher) {
        if (watcher.isEnding()) {
            return;
        }
        LedgerFeed feed = source.now();
        LedgerId ledger = feed == null ? null : feed.ledgerId();
        if (feed == null || ledger == null) {
            schedule(watcher, RETRY_MILLIS);
            return;
        }
        try {
            if (!watcher.knows(feed)) {
                ResumeCheck.check(feed, new EventId(ledger, watcher.next(), watcher.block()));
                watcher.setKnown(feed);
            }
            Outcome outcome = read(watcher, feed, ledger);
            if (outcome == Outcome.UP_TO_DATE) {
                watcher.caughtUp(new EventId(ledger, watcher.next(), watcher.block()).toString());
            }
            watcher.countSuccess();
            watcher.send();
            proceed(watcher, outcome);
        } catch (WatchRefusedException e) {
            terminator.terminate(watcher, ErrorCode.CONFLICT, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            failed(watcher, feed, e);
        }
    }

    private void proceed(Watcher watcher, Outcome outcome) {
        switch (outcome) {
            case UP_TO_DATE -> upToDate.accept(watcher);
            case MORE -> schedule(watcher, 0);
            case FULL -> {
                if (!watcher.notifyWhenSent()) {
                    // This watcher's buffer is empty, but other watchers have used up the shared memory budget, so
                    // poll.
                    schedule(watcher, RETRY_MILLIS);
                }
            }
        }
    }

    /**
     * Handles a failed read. Retries if the database has been reopened, or if the failure may be transient. Terminates
     * the stream on corruption, or after too many consecutive failures.
     */
    private void failed(Watcher watcher, LedgerFeed feed, Exception e) {
        boolean same = source.now() == feed;
        int failures = watcher.countFailure();
        if (!same || (!(e instanceof CorruptionException) && failures < FAILURES_MAX)) {
            LOG.debug("Reading for a watcher failed, trying again", e);
            schedule(watcher, RETRY_MILLIS);
            return;
        }
        LOG.error("Closing a change stream, because the ledger cannot be read from entry {} on", watcher.next(), e);
        terminator.terminate(
                watcher,
                ErrorCode.INTERNAL,
                "the ledger cannot be read from entry " + watcher.next() + " on; see the server's log");
    }

    private Outcome read(Watcher watcher, LedgerFeed feed, LedgerId ledger) throws IOException {
        long end = feed.entries();
        if (watcher.next() >= end) {
            return Outcome.UP_TO_DATE;
        }
        byte[] key = watcher.selection().key();
        TableName table = watcher.selection().table();
        if (key != null && table != null && end - watcher.next() > ENTRIES_READ_THROUGH) {
            long[] sequences = feed.sequences(table, key, watcher.next(), end, SEQUENCES_MAX);
            if (sequences != null) {
                return readByIndex(watcher, feed, ledger, sequences, end);
            }
        }
        return readSequentially(watcher, feed, ledger);
    }

    /**
     * Delivers the entries with the given sequences, and then advances the watcher to {@code end}. The sequences must
     * include every entry before {@code end} that the watcher still needs.
     */
    private Outcome readByIndex(Watcher watcher, LedgerFeed feed, LedgerId ledger, long[] sequences, long end)
            throws IOException {
        @Nullable LedgerBlock block = null;
        BlockEvents events = null;
        for (long sequence : sequences) {
            if (block == null || events == null || sequence >= events.sequence(block.entryCount())) {
                block = feed.block(sequence);
                events = new BlockEvents(feed, ledger, block);
            }
            if (!deliver(watcher, events, (int) (sequence - events.sequence(0)))) {
                return Outcome.FULL;
            }
            watcher.advanceTo(sequence + 1, events.shortHash());
        }
        watcher.advanceTo(end, EventId.shortHash(feed.blockHash(end - 1)));
        watcher.heartbeat(new EventId(ledger, watcher.next(), watcher.block()).toString());
        return Outcome.MORE;
    }

    private Outcome readSequentially(Watcher watcher, LedgerFeed feed, LedgerId ledger) throws IOException {
        long read = 0;
        try (FeedReader reader = feed.reader(watcher.next())) {
            for (LedgerBlock block; (block = reader.next()) != null; ) {
                BlockEvents events = new BlockEvents(feed, ledger, block);
                int first = (int) Math.max(0, watcher.next() - events.sequence(0));
                for (int i = first; i < block.entryCount(); i++) {
                    EntryLeaf leaf = events.moveTo(i);
                    if (watcher.selection().takes(leaf, block.array()) && !deliver(watcher, events, i)) {
                        return Outcome.FULL;
                    }
                    watcher.advanceTo(events.sequence(i) + 1, events.shortHash());
                }
                read += block.frameLength();
                if (read >= SLICE_BYTES) {
                    watcher.heartbeat(new EventId(ledger, watcher.next(), watcher.block()).toString());
                    return Outcome.MORE;
                }
            }
        }
        return Outcome.UP_TO_DATE;
    }

    /**
     * Delivers an entry to a watcher's buffer. Returns false if the buffer is still full after a flush. An entry that
     * the watcher may not see counts as delivered.
     */
    private boolean deliver(Watcher watcher, BlockEvents events, int entry) throws IOException {
        EntryLeaf leaf = events.moveTo(entry);
        FeedPermissions.EntryVisibility visibility = watcher.admit(leaf.table());
        if (visibility == FeedPermissions.EntryVisibility.NOTHING) {
            return true;
        }
        SharedEvent event = events.event(visibility, watcher);
        boolean accepted = watcher.offer(event);
        if (!accepted) {
            watcher.send();
            accepted = watcher.offer(event);
        }
        if (accepted) {
            deliveredEvents.increment();
        }
        return accepted;
    }
}
