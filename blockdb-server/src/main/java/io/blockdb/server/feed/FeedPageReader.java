package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.db.FeedReader;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Serves pages of change stream entries from a shard's replica on this server. The pages contain no erased or withheld
 * values.
 *
 * <p>Threading: thread-safe.
 */
final class FeedPageReader implements ShardSource {
    /** The number of bytes of scanned blocks after which a page ends, however few entries have matched. */
    private static final long SCAN_BYTES = 1 << 20;
    /**
     * The timeout of a long poll for new entries. It is short, because a call in progress delays moving the replica to
     * another member.
     */
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LedgerFeed feed;

    FeedPageReader(LedgerFeed feed) {
        this.feed = feed;
    }

    @Override
    public Start start(long sequence) throws IOException {
        FeedPosition end = FeedPosition.before(feed, feed.entries());
        return new Start(sequence < end.next() ? FeedPosition.before(feed, sequence) : end, end);
    }

    @Override
    public long await(long sequence) {
        long deadline = System.nanoTime() + WAIT_NANOS;
        Thread waiter = Thread.currentThread();
        Runnable publishListener = () -> LockSupport.unpark(waiter);
        feed.addBell(publishListener);
        try {
            while (feed.entries() <= sequence && deadline - System.nanoTime() > 0 && !waiter.isInterrupted()) {
                LockSupport.parkNanos(this, deadline - System.nanoTime());
            }
            return feed.entries();
        } finally {
            feed.removeBell(publishListener);
        }
    }

    @Override
    public Page read(Query query) throws IOException {
        return readBatches(query, List.of()).page();
    }

    /**
     * Reads a page with its batch boundaries. If the replica is of an older release, falls back to
     * {@link ShardSource#read}, which reports no boundaries. Such a replica cannot filter by a list of tables either,
     * so if {@code listed} is not empty, this throws {@link NotServedException} until the replica is upgraded.
     */
    static BatchPage readFrom(ShardSource source, Query query, List<TableName> listed) throws IOException {
        try {
            return source.readBatches(query, listed);
        } catch (NotServedException e) {
            if (!listed.isEmpty()) {
                throw e;
            }
        }
        Page unmarked = source.read(query);
        try {
            // The first call may have failed only because the replica lagged, so try again before concluding that it is
            // of an older release.
            return source.readBatches(query, listed);
        } catch (NotServedException olderRelease) {
            return new BatchPage(unmarked, null);
        }
    }

    @Override
    public BatchPage readBatches(Query query, List<TableName> listed) throws IOException {
        long from = query.from().next();
        long known = Math.max(from, query.known());
        long entries = feed.entries();
        if (entries < known) {
            throw new NotServedException("its replica lags: expected " + known + " entries, found " + entries);
        }
        Filter filter = query.filter();
        if (filter != null
                && filter.table() != null
                && filter.key() != null
                && entries - from > CatchUpFeeder.ENTRIES_READ_THROUGH) {
            long[] sequences = feed.sequences(filter.table(), filter.key(), from, entries, CatchUpFeeder.SEQUENCES_MAX);
            if (sequences != null) {
                return new PendingPage(query, listed).some(sequences, entries);
            }
        }
        return new PendingPage(query, listed).through();
    }

    /** Builds one page of the response to a {@link Query}. */
    private final class PendingPage {
        private final Query query;
        private final @Nullable WatchFilter selection;
        private final boolean values;
        private final List<FeedEntry> entries = new ArrayList<>();
        private final List<Boolean> joined = new ArrayList<>();
        private FeedPosition end;
        private long bytes;
        private long scanned;

        PendingPage(Query query, List<TableName> listed) {
            Filter filter = query.filter();
            this.query = query;
            this.selection = !listed.isEmpty()
                    ? WatchFilter.ofTables(listed)
                    : filter == null ? null : new WatchFilter(filter.table(), filter.key(), filter.prefix());
            this.values = filter == null || filter.values();
            this.end = query.from();
        }

        BatchPage through() throws IOException {
            try (FeedReader reader = feed.reader(end.next())) {
                for (LedgerBlock block; (block = reader.next()) != null; ) {
                    if (!add(block)) {
                        return new BatchPage(
                                new Page(entries, end, block.header().timestamp()), joined);
                    }
                }
            }
            return new BatchPage(new Page(entries, end, Page.NEVER), joined);
        }

        /**
         * Builds the page from only the blocks that contain the given sequences. These must include every matching
         * entry before the sequence {@code limit}.
         */
        BatchPage some(long[] sequences, long limit) throws IOException {
            for (long sequence : sequences) {
                if (sequence >= end.next()) {
                    LedgerBlock block = feed.block(sequence);
                    if (!add(block)) {
                        return new BatchPage(
                                new Page(entries, end, block.header().timestamp()), joined);
                    }
                }
            }
            return new BatchPage(new Page(entries, FeedPosition.before(feed, limit), Page.NEVER), joined);
        }

        /**
         * Adds a block's matching entries to the page, one whole batch at a time. Returns false if the page fills up
         * before the end of the block.
         */
        private boolean add(LedgerBlock block) throws IOException {
            if (scanned >= SCAN_BYTES) {
                return false;
            }
            boolean oversize = query.oversize() && scanned == 0;
            scanned += block.frameLength();
            long first = block.header().firstSequence();
            List<FeedEntry> batch = new ArrayList<>();
            for (int i = (int) Math.max(0, end.next() - first); i < block.entryCount(); i++) {
                EntryLeaf leaf = block.leaf(i);
                if (selection == null || selection.takes(leaf, block.array())) {
                    FeedEntry entry = FeedEntry.read(feed, block, i, leaf, values);
                    bytes += entry.bytes();
                    if (bytes > query.bytes() && !(oversize && entries.isEmpty())) {
                        return false;
                    }
                    batch.add(entry);
                }
                if (!leaf.joined() && !batch.isEmpty()) {
                    entries.addAll(batch);
                    joined.addAll(Collections.nCopies(batch.size() - 1, true));
                    joined.add(false);
                    end = batch.get(batch.size() - 1).after();
                    batch.clear();
                }
            }
            end = new FeedPosition(first + block.entryCount(), EventId.shortHash(block.hash()));
            return true;
        }
    }
}
