package io.blockdb.server.http.routes;

import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Deadline;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Writes ingested events to a write-once table, exactly once each. The table's write-once policy detects duplicates, so
 * no other state is needed, and concurrent requests are safe. A batch is first written optimistically, because most
 * events are new. If the ledger rejects the batch, its events are compared with the table, and the missing ones are
 * written.
 *
 * <p>Threading: the asynchronous steps run one at a time, on any thread.
 */
final class IngestWriter {
    /**
     * The rejection reasons that an earlier or concurrent write can cause. After one of these, the events are compared
     * with the table to find those still missing.
     */
    private static final Set<Reason> ALREADY_WRITTEN_REASONS =
            EnumSet.of(Reason.DUPLICATE_KEY, Reason.PARTLY_STORED, Reason.ERASED, Reason.TABLE_CHANGED);

    private final GuardedStore store;
    private final Executor responseExecutor;
    private final ServerConfig config;
    private final MemoryBudget.Account memory;
    private final Deadline deadline;
    private final RejectedEvents rejected;
    private final IngestCounts counts;

    /**
     * Creates a writer for one request.
     *
     * @param memory accounts for the stored value that is being compared
     */
    IngestWriter(
            GuardedStore store,
            Executor responseExecutor,
            ServerConfig config,
            MemoryBudget.Account memory,
            Deadline deadline,
            RejectedEvents rejected,
            IngestCounts counts) {
        this.store = store;
        this.responseExecutor = responseExecutor;
        this.config = config;
        this.memory = memory;
        this.deadline = deadline;
        this.rejected = rejected;
        this.counts = counts;
    }

    /** Rejects events that have the same key as an earlier event of the request, but a different value. */
    static void checkKeys(List<IngestEvent> events, RejectedEvents rejected) {
        Map<ByteBuffer, IngestEvent> first = new HashMap<>();
        for (IngestEvent event : events) {
            IngestEvent earlier = first.putIfAbsent(ByteBuffer.wrap(event.put().key()), event);
            if (earlier != null
                    && !Arrays.equals(earlier.put().value(), event.put().value())) {
                reject(rejected, event, keyConflict(event, "belongs to another event, at " + earlier.place()));
            }
        }
    }

    /** Writes the events. The future completes once each event is durable or has been rejected. */
    CompletableFuture<@Nullable Void> run(List<IngestEvent> events) {
        return write(events, false);
    }

    private CompletableFuture<@Nullable Void> write(List<IngestEvent> events, boolean compared) {
        if (events.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        deadline.run();
        List<IngestEvent> now = new ArrayList<>();
        List<IngestEvent> later = new ArrayList<>();
        partition(events, now, later);
        if (!compared && !later.isEmpty()) {
            return compare(events); // Find key conflicts in later batches before writing the first one.
        }
        WriteBatch batch = new WriteBatch();
        now.forEach(event ->
                batch.put(event.put().table(), event.put().key(), event.put().value()));
        CompletableFuture<WriteResult> write = store.write(batch, responseExecutor);
        return write.handle((done, failure) -> Optional.ofNullable(failure))
                .thenCompose(failure -> failure.isEmpty()
                        ? onWritten(write.join(), events, later)
                        : onFailure(failure.get(), now, later));
    }

    /**
     * Partitions events into the next batch ({@code now}) and the remainder ({@code later}). The batch has distinct
     * keys, and is within the size limits.
     */
    private void partition(List<IngestEvent> events, List<IngestEvent> now, List<IngestEvent> later) {
        Set<ByteBuffer> keys = new HashSet<>();
        long bytes = 0;
        for (IngestEvent event : events) {
            bytes += event.size();
            boolean fits = now.size() < config.get(LimitSettings.BATCH_OPERATIONS)
                    && bytes <= config.get(LimitSettings.BATCH_SIZE);
            (fits && keys.add(ByteBuffer.wrap(event.put().key())) ? now : later).add(event);
        }
    }

    private CompletableFuture<@Nullable Void> onWritten(
            WriteResult done, List<IngestEvent> events, List<IngestEvent> later) {
        if (!done.commit().existing()) {
            counts.written().addAndGet(events.size() - later.size());
            return write(later, true);
        }
        counts.existing().addAndGet(events.size() - later.size());
        return compare(later);
    }

    private CompletableFuture<@Nullable Void> onFailure(
            Throwable failure, List<IngestEvent> batch, List<IngestEvent> later) {
        if (!(Task.cause(failure) instanceof RefusedException rejection)) {
            return CompletableFuture.failedFuture(failure);
        }
        Set<Integer> violating = Set.of();
        if (!ALREADY_WRITTEN_REASONS.contains(rejection.reason())) {
            if (rejection.operations().isEmpty() || rejection.reason() == Reason.NO_SUCH_TABLE) {
                return CompletableFuture.failedFuture(failure);
            }
            violating = new HashSet<>(rejection.operations());
        }
        List<IngestEvent> rest = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            if (violating.contains(i)) {
                reject(rejected, batch.get(i), violation(rejection, i));
            } else {
                rest.add(batch.get(i));
            }
        }
        rest.addAll(later);
        return compare(rest);
    }

    /**
     * Returns the error for an event that violates a constraint or a unique index. For an index, the engine's message
     * describes only the first violation, so later events get a generic message.
     */
    private static HttpProblem violation(RefusedException rejection, int operation) {
        return new HttpProblem(
                        ErrorCode.of(rejection) == ErrorCode.INVALID
                                ? HttpProblem.Kind.INVALID_REQUEST
                                : HttpProblem.Kind.CONFLICT,
                        rejection.reason() == Reason.RULE_VIOLATED
                                        || rejection.operations().get(0) == operation
                                ? InputSanitizer.message(String.valueOf(rejection.getMessage()))
                                : "a unique index already has a value of this event")
                .with("reason", rejection.reason().name());
    }

    private CompletableFuture<@Nullable Void> compare(List<IngestEvent> events) {
        if (events.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return store.compare(events.stream().map(IngestEvent::put).toList(), this::reserveValue, deadline)
                .whenComplete((stored, failure) -> memory.close())
                .thenCompose(stored -> write(missing(events, stored), true));
    }

    /** Reserves memory for a stored value that is about to be read, releasing that of the previous value. */
    private void reserveValue(int length) {
        memory.close();
        memory.take(length, "a stored event");
    }

    /**
     * Returns the events whose keys are not in the table yet. The others are counted as existing or erased, or rejected
     * as conflicts.
     */
    private List<IngestEvent> missing(List<IngestEvent> events, List<GuardedStore.ValueComparison> stored) {
        List<IngestEvent> missing = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            IngestEvent event = events.get(i);
            switch (stored.get(i)) {
                case NOTHING -> missing.add(event);
                case SAME -> counts.existing().incrementAndGet();
                case ERASED -> counts.erased().incrementAndGet();
                case OTHER -> reject(rejected, event, keyConflict(event, "already exists with another event"));
                case HIDDEN ->
                    reject(
                            rejected,
                            event,
                            keyConflict(event, "was written by another principal, and you lack permission to read it"));
            }
        }
        return missing;
    }

    private static HttpProblem keyConflict(IngestEvent event, String how) {
        return new HttpProblem(
                HttpProblem.Kind.DUPLICATE_KEY,
                "the key '" + InputSanitizer.key(event.put().key()) + "' " + how
                        + "; give each event a key of its own");
    }

    private static void reject(RejectedEvents rejected, IngestEvent event, HttpProblem why) {
        rejected.add(event.place(), ByteBuffer.wrap(event.put().value()), why);
    }
}
