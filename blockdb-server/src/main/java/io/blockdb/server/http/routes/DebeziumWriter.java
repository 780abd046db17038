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
 * Applies Debezium's events to a versioned table, in their order and each one once. The batch that changes a row also
 * writes the event's id to a write-once table, if that id is absent. So requests may race, and an event is still known
 * after its row was deleted or erased.
 *
 * <p>It would not be enough to keep each row's highest position. A transaction that is open during a snapshot arrives
 * after the snapshot, but can have lower positions.
 *
 * <p>Threading: one step at a time, each in any thread.
 *
 * @param seen the table of the ids
 * @param threads runs the reads, which may block
 * @param memory holds the stored value that is being compared
 */
record DebeziumWriter(
        GuardedStore store,
        TableName seen,
        Executor threads,
        ServerConfig config,
        MemoryBudget.Account memory,
        Deadline deadline,
        IngestCounts counts) {
    /** An event has up to two conditions, and the caller's rights add more. */
    private static final int EVENTS_MAX = 1_000;

    /** The refusals that another writer causes. */
    private static final Set<Reason> OVERTAKEN = EnumSet.of(Reason.CONDITION_FAILED, Reason.TABLE_CHANGED);

    /** Completes once each event is durable. */
    CompletableFuture<@Nullable Void> run(List<IngestEvent> events) {
        CompletableFuture<@Nullable Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0, to; from < events.size(); from = to) {
            to = endOfBatch(events, from);
            List<IngestEvent> batch = events.subList(from, to);
            done = done.thenCompose(earlier -> write(batch));
        }
        return done;
    }

    /** A batch has each row once, and at least one event. */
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
        return store.read(ReadPoint.NOW.announcing(this::hold))
                .thenComposeAsync(moment -> Task.start(() -> write(events, moment)), threads)
                .exceptionallyCompose(failure ->
                        Task.cause(failure) instanceof RefusedException refusal && OVERTAKEN.contains(refusal.reason())
                                ? write(events)
                                : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<@Nullable Void> write(List<IngestEvent> events, StoreSnapshot moment) throws IOException {
        WriteBatch batch = new WriteBatch();
        List<AtomicInteger> outcomes = new ArrayList<>();
        try {
            for (IngestEvent event : events) {
                deadline.run();
                outcomes.add(add(event, moment, batch));
            }
        } finally {
            memory.close();
        }
        CompletableFuture<?> written =
                batch.size() == 0 ? CompletableFuture.completedFuture(batch) : store.write(batch, threads);
        return written.thenRun(() -> outcomes.forEach(AtomicInteger::incrementAndGet));
    }

    /** Adds to a batch what an event changes. Returns the count to which the event belongs. */
    private AtomicInteger add(IngestEvent event, StoreSnapshot moment, WriteBatch batch) throws IOException {
        byte[] id = event.id();
        if (moment.get(seen, id, EntryDetail.VALUE) != null) {
            return counts.existing();
        }
        batch.expectAbsent(seen, id).put(seen, id, new byte[0]);
        Operation.Put row = event.put();
        char operation = Objects.requireNonNull(event.position()).operation();
        if (operation == 'd') {
            if (expectCurrent(row, moment, batch) == null) {
                return counts.existing();
            }
            batch.delete(row.table(), row.key());
            return counts.written();
        }
        // A snapshot that starts again gives the same rows new positions.
        Revision stored = operation == 'r' ? expectCurrent(row, moment, batch) : null;
        if (stored != null && stored.state() == Revision.State.ERASED) {
            return counts.erased();
        }
        if (stored != null && Arrays.equals(stored.value(), row.value())) {
            return counts.existing();
        }
        batch.put(row.table(), row.key(), row.value());
        return counts.written();
    }

    /** Reads a row, and makes the batch depend on it. Returns null if it is absent. */
    private static @Nullable Revision expectCurrent(Operation.Put row, StoreSnapshot moment, WriteBatch batch)
            throws IOException {
        Entry entry = moment.get(row.table(), row.key(), EntryDetail.VALUE);
        if (entry == null) {
            batch.expectAbsent(row.table(), row.key());
            return null;
        }
        Revision stored = entry.revision();
        batch.expect(row.table(), row.key(), Math.max(stored.sequence(), stored.erasureSequence()));
        return stored;
    }

    /** Counts a stored value in place of the one before it. */
    private void hold(int length) {
        memory.close();
        memory.take(length, "a stored row");
    }
}
