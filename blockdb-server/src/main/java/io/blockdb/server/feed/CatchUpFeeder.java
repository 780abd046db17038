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
 * Feeds watchers that are behind, by reading earlier entries from the ledger. It reads one slice at a time, and never
 * more than the watcher's buffer can hold, so each watcher sets its own pace. A watcher that has received everything
 * published so far is handed to the dispatcher. If more was published and dispatched in the meantime, it comes back.
 *
 * <p>If a watcher wants a single key, the index provides the key's entries, unless there are only a few entries to read
 * through.
 *
 * <p>Threading: any thread. A few background threads do the work.
 */
final class CatchUpFeeder {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUpFeeder.class);

    /** Bytes of blocks that one slice reads, before other watchers have their turn. */
    private static final long SLICE_BYTES = 4 << 20;
    /** Up to this many entries are read through. If there are more, the index provides those of the key. */
    static final long ENTRIES_READ_THROUGH = 2_000;
    /** Maximum number of entries of a key requested from the index at once. */
    static final int SEQUENCES_MAX = 100_000;
    /** Delay before trying again if something is not available. */
    static final long RETRY_MILLIS = 50;
    /** A watcher is cut after this many consecutive failures, which takes about ten seconds. */
    private static final int FAILURES_MAX = 200;

    private final FeedSource source;
    private final ScheduledThreadPoolExecutor workers;
    private final LongAdder handed;
    private final Consumer<Watcher> upToDate;
    private final StreamTerminator terminator;

    /** Ends the stream of a watcher that cannot be fed any longer. */
    interface StreamTerminator {
        void terminate(Watcher watcher, ErrorCode code, String message);
    }

    /** The result of a slice. */
    enum Outcome {
        /** The watcher has received everything that is published. */
        UP_TO_DATE,
        /** There is more to read. */
        MORE,
        /** The watcher must first receive what is in its buffer. */
        FULL
    }

    /**
     * @param handed counts the events handed to watchers
     * @param upToDate takes over watchers that have received everything that is published
     */
    CatchUpFeeder(
            FeedSource source,
            ScheduledThreadPoolExecutor workers,
            LongAdder handed,
            Consumer<Watcher> upToDate,
            StreamTerminator terminator) {
        this.source = source;
        this.workers = workers;
        this.handed = handed;
        this.upToDate = upToDate;
        this.terminator = terminator;
    }

    /** Continues to feed a watcher from its current position. */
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
                    // The watcher's buffer is empty, but the buffers of others take all the memory.
                    schedule(watcher, RETRY_MILLIS);
                }
            }
        }
    }

    /** The database may have been closed to be reopened. Otherwise the data may become readable soon, or never. */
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
                return readSome(watcher, feed, ledger, sequences, end);
            }
        }
        return readThrough(watcher, feed, ledger);
    }

    /** Hands over the entries with these sequence numbers, which are all that the watcher wants before {@code end}. */
    private Outcome readSome(Watcher watcher, LedgerFeed feed, LedgerId ledger, long[] sequences, long end)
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

    private Outcome readThrough(Watcher watcher, LedgerFeed feed, LedgerId ledger) throws IOException {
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
     * Hands an entry to the watcher. Returns false if its buffer is full even after sending. Entries that it may not
     * see count as handed over.
     */
    private boolean deliver(Watcher watcher, BlockEvents events, int entry) throws IOException {
        EntryLeaf leaf = events.moveTo(entry);
        FeedPermissions.EntryVisibility extent = watcher.admit(leaf.table());
        if (extent == FeedPermissions.EntryVisibility.NOTHING) {
            return true;
        }
        SharedEvent event = events.event(extent, watcher);
        boolean taken = watcher.offer(event);
        if (!taken) {
            watcher.send();
            taken = watcher.offer(event);
        }
        if (taken) {
            handed.increment();
        }
        return taken;
    }
}
