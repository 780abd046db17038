package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Deadline;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Applies Debezium change events to a versioned table, in order and exactly once. The batch that changes a row also
 * writes the event's id to a write-once deduplication table, on condition that the id is absent. Concurrent requests
 * are therefore safe, and a duplicate is still detected after its row was deleted or erased.
 *
 * <p>Keeping only each row's highest LSN would not be enough. If a PostgreSQL transaction is open while Debezium takes
 * its snapshot, the transaction's events arrive after the snapshot's, but can have lower LSNs.
 *
 * <p>Threading: the asynchronous steps run one at a time, on any thread.
 *
 * @param seen the deduplication table
 * @param threads runs the reads, which may block
 * @param memory accounts for the stored value that is being compared
 */
record DebeziumWriter(
        GuardedStore store,
        TableName seen,
        Executor threads,
        ServerConfig config,
        MemoryBudget.Account memory,
        Deadline deadline,
        IngestCounts counts) {
    /**
     * The maximum number of events in a batch. This bounds the batch's conditions: each event adds up to two, and the
     * caller's permissions add more.
     */
    private static final int EVENTS_MAX = 1_000;

    /** The rejection reasons that a concurrent writer can cause. The batch is then rebuilt and retried. */
    private static final Set<Reason> CONCURRENT_WRITE_REASONS =
            EnumSet.of(Reason.CONDITION_FAILED, Reason.TABLE_CHANGED);

    /** Applies the events, one batch after another. The future completes once all of them are durable. */
    CompletableFuture<@Nullable Void> run(List<IngestEvent> events) {
        CompletableFuture<@Nullable Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0, to; from < events.size(); from = to) {
            to = endOfBatch(events, from);
            List<IngestEvent> batch = events.subList(from, to);
            done = done.thenCompose(earlier -> write(batch));
        }
        return done;
    }

    /**
     * Returns the exclusive end index of the batch that begins at {@code from}. A batch has at least one event, and
     * ends before a repeated row or at the size limits.
     */
    private int endOfBatch(List<IngestEvent> events, int from) {
        int countMax = Math.min(EVENTS_MAX, config.get(LimitSettings.BATCH_OPERATIONS) / 2);
        Set<ByteBuffer> keys = new HashSet<>();
        long bytes = 0;
        for (int i = from; i < events.size(); i++) {
            bytes += events.get(i).size();
            boolean repeated = !keys.add(ByteBuffer.wrap(events.get(i).put().key()));
            if (repeated || keys.size() > countMax || bytes > config.get(LimitSettings.BATCH_SIZE)) {
                return Math.max(i, from + 1);
            }
        }
        return events.size();
    }

    private CompletableFuture<@Nullable Void> write(List<IngestEvent> events) {
        return store.read(ReadPoint.NOW.announcing(this::reserveValue))
                .thenComposeAsync(snapshot -> Task.start(() -> write(events, snapshot)), threads)
                .exceptionallyCompose(failure -> Task.cause(failure) instanceof RefusedException rejection
                                && CONCURRENT_WRITE_REASONS.contains(rejection.reason())
                        ? write(events)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<@Nullable Void> write(List<IngestEvent> events, StoreSnapshot snapshot)
            throws IOException {
        WriteBatch batch = new WriteBatch();
        List<AtomicInteger> outcomes = new ArrayList<>();
        try {
            for (IngestEvent event : events) {
                deadline.run();
                outcomes.add(add(event, snapshot, batch));
            }
        } finally {
            memory.close();
        }
        CompletableFuture<?> written =
                batch.size() == 0 ? CompletableFuture.completedFuture(batch) : store.write(batch, threads);
        return written.thenRun(() -> outcomes.forEach(AtomicInteger::incrementAndGet));
    }

    /**
     * Adds an event's writes and conditions to a batch, unless the event is a duplicate. Returns the counter to
     * increment once the batch has committed.
     */
    private AtomicInteger add(IngestEvent event, StoreSnapshot snapshot, WriteBatch batch) throws IOException {
        byte[] id = event.id();
        if (snapshot.get(seen, id, EntryDetail.VALUE) != null) {
            return counts.existing();
        }
        batch.expectAbsent(seen, id).put(seen, id, new byte[0]);
        Operation.Put row = event.put();
        char operation = Objects.requireNonNull(event.position()).operation();
        if (operation == 'd') {
            if (expectCurrent(row, snapshot, batch) == null) {
                return counts.existing();
            }
            batch.delete(row.table(), row.key());
            return counts.written();
        }
        // A restarted Debezium snapshot sends the same rows with new LSNs, so compare them with the stored rows.
        Revision stored = operation == 'r' ? expectCurrent(row, snapshot, batch) : null;
        if (stored != null && stored.state() == Revision.State.ERASED) {
            return counts.erased();
        }
        if (stored != null && Arrays.equals(stored.value(), row.value())) {
            return counts.existing();
        }
        batch.put(row.table(), row.key(), row.value());
        return counts.written();
    }

    /**
     * Reads a row's current revision, and makes the batch conditional on it being unchanged. Returns null if the row is
     * absent.
     */
    private static @Nullable Revision expectCurrent(Operation.Put row, StoreSnapshot snapshot, WriteBatch batch)
            throws IOException {
        Entry entry = snapshot.get(row.table(), row.key(), EntryDetail.VALUE);
        if (entry == null) {
            batch.expectAbsent(row.table(), row.key());
            return null;
        }
        Revision stored = entry.revision();
        batch.expect(row.table(), row.key(), Math.max(stored.sequence(), stored.erasureSequence()));
        return stored;
    }

    /** Reserves memory for a stored value that is about to be read, releasing that of the previous value. */
    private void reserveValue(int length) {
        memory.close();
        memory.take(length, "a stored row");
    }
}
