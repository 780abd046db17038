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
 * Writes events to a write-once table, each one once. The table's rule decides, so nothing is remembered, and requests
 * may race. Most batches are new and are written at once. If the ledger refuses one, its events are compared with the
 * table, and those that are missing are written.
 *
 * <p>Threading: one step at a time, each in any thread.
 */
final class IngestWriter {
    /** The refusals after which a comparison shows what is left to write. */
    private static final Set<Reason> OVERTAKEN =
            EnumSet.of(Reason.DUPLICATE_KEY, Reason.PARTLY_STORED, Reason.ERASED, Reason.TABLE_CHANGED);

    private final GuardedStore store;
    private final Executor answers;
    private final ServerConfig config;
    private final MemoryBudget.Account memory;
    private final Deadline deadline;
    private final RejectedEvents refusals;
    private final IngestCounts counts;

    /** @param memory holds the stored value that is being compared */
    IngestWriter(
            GuardedStore store,
            Executor answers,
            ServerConfig config,
            MemoryBudget.Account memory,
            Deadline deadline,
            RejectedEvents refusals,
            IngestCounts counts) {
        this.store = store;
        this.answers = answers;
        this.config = config;
        this.memory = memory;
        this.deadline = deadline;
        this.refusals = refusals;
        this.counts = counts;
    }

    /** Refuses the first event whose key an earlier, different event has. */
    static void checkKeys(List<IngestEvent> events, RejectedEvents refusals) {
        Map<ByteBuffer, IngestEvent> first = new HashMap<>();
        for (IngestEvent event : events) {
            IngestEvent earlier = first.putIfAbsent(ByteBuffer.wrap(event.put().key()), event);
            if (earlier != null
                    && !Arrays.equals(earlier.put().value(), event.put().value())) {
                refuse(refusals, event, taken(event, "belongs to another event, at " + earlier.place()));
            }
        }
    }

    /** Completes once each event is durable or was refused. */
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
        divide(events, now, later);
        if (!compared && !later.isEmpty()) {
            return compare(events); // A taken key in a later batch must be found before the first one is written.
        }
        WriteBatch batch = new WriteBatch();
        now.forEach(event ->
                batch.put(event.put().table(), event.put().key(), event.put().value()));
        CompletableFuture<WriteResult> write = store.write(batch, answers);
        return write.handle((done, failure) -> Optional.ofNullable(failure))
                .thenCompose(failure ->
                        failure.isEmpty() ? written(write.join(), events, later) : refused(failure.get(), now, later));
    }

    /** Finds the events of the next batch. It has each key once, and is within the limits. */
    private void divide(List<IngestEvent> events, List<IngestEvent> now, List<IngestEvent> later) {
        Set<ByteBuffer> keys = new HashSet<>();
        long bytes = 0;
        for (IngestEvent event : events) {
            bytes += event.size();
            boolean fits = now.size() < config.get(LimitSettings.BATCH_OPERATIONS)
                    && bytes <= config.get(LimitSettings.BATCH_SIZE);
            (fits && keys.add(ByteBuffer.wrap(event.put().key())) ? now : later).add(event);
        }
    }

    private CompletableFuture<@Nullable Void> written(
            WriteResult done, List<IngestEvent> events, List<IngestEvent> later) {
        if (!done.commit().existing()) {
            counts.written().addAndGet(events.size() - later.size());
            return write(later, true);
        }
        counts.existing().addAndGet(events.size() - later.size());
        return compare(later);
    }

    private CompletableFuture<@Nullable Void> refused(
            Throwable failure, List<IngestEvent> batch, List<IngestEvent> later) {
        if (!(Task.cause(failure) instanceof RefusedException refusal)) {
            return CompletableFuture.failedFuture(failure);
        }
        Set<Integer> named = Set.of();
        if (!OVERTAKEN.contains(refusal.reason())) {
            if (refusal.operations().isEmpty() || refusal.reason() == Reason.NO_SUCH_TABLE) {
                return CompletableFuture.failedFuture(failure);
            }
            named = new HashSet<>(refusal.operations());
        }
        List<IngestEvent> rest = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            if (named.contains(i)) {
                refuse(refusals, batch.get(i), broken(refusal, i));
            } else {
                rest.add(batch.get(i));
            }
        }
        rest.addAll(later);
        return compare(rest);
    }

    /**
     * The problem of an event that a rule or a unique index refuses. For an index, the engine describes only the first
     * one.
     */
    private static HttpProblem broken(RefusedException refusal, int operation) {
        return new HttpProblem(
                        ErrorCode.of(refusal) == ErrorCode.INVALID
                                ? HttpProblem.Kind.INVALID_REQUEST
                                : HttpProblem.Kind.CONFLICT,
                        refusal.reason() == Reason.RULE_VIOLATED
                                        || refusal.operations().get(0) == operation
                                ? InputSanitizer.message(String.valueOf(refusal.getMessage()))
                                : "a unique index already has a value of this event")
                .with("reason", refusal.reason().name());
    }

    private CompletableFuture<@Nullable Void> compare(List<IngestEvent> events) {
        if (events.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return store.compare(events.stream().map(IngestEvent::put).toList(), this::hold, deadline)
                .whenComplete((stored, failure) -> memory.close())
                .thenCompose(stored -> write(missing(events, stored), true));
    }

    /** Counts a stored value in place of the one before it. */
    private void hold(int length) {
        memory.close();
        memory.take(length, "a stored event");
    }

    /** Counts or refuses the events whose keys are taken, and returns the others. */
    private List<IngestEvent> missing(List<IngestEvent> events, List<GuardedStore.ValueComparison> stored) {
        List<IngestEvent> missing = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            IngestEvent event = events.get(i);
            switch (stored.get(i)) {
                case NOTHING -> missing.add(event);
                case SAME -> counts.existing().incrementAndGet();
                case ERASED -> counts.erased().incrementAndGet();
                case OTHER -> refuse(refusals, event, taken(event, "already exists with another event"));
                case HIDDEN ->
                    refuse(
                            refusals,
                            event,
                            taken(event, "was written by another principal, and you lack permission to read it"));
            }
        }
        return missing;
    }

    private static HttpProblem taken(IngestEvent event, String how) {
        return new HttpProblem(
                HttpProblem.Kind.DUPLICATE_KEY,
                "the key '" + InputSanitizer.key(event.put().key()) + "' " + how
                        + "; give each event a key of its own");
    }

    private static void refuse(RejectedEvents refusals, IngestEvent event, HttpProblem why) {
        refusals.add(event.place(), ByteBuffer.wrap(event.put().value()), why);
    }
}
