package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.StreamWriteRequest;
import io.blockdb.v1.StreamWriteResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes the batches of one call. Many are on their way at once, so that they share syncs. It reads no further request
 * while too much is unanswered. A batch that names a key of an unfinished one waits for it, because a write can
 * overtake another that waits for a lock or for another shard.
 *
 * <p>Threading: the lane of the call.
 */
final class WriteStream {
    private static final int BATCHES_MAX = 1_024;

    /** Of memory, which is several times the length of the requests. */
    private static final long BYTES_MAX = 8 << 20;

    private final GrpcArguments arguments;
    private final GrpcCall call;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final CRC32C checksum = new CRC32C();

    /** The checksums of the keys of unfinished batches. Two keys with the same checksum only cause a wait. */
    private final Set<Integer> busy = new HashSet<>();

    /** Completes once all batches so far have ended and their answers are handed to the call. */
    private CompletableFuture<Void> answered = CompletableFuture.completedFuture(null);

    private int batches;
    private long bytes;
    private boolean reading;

    WriteStream(GrpcArguments arguments, GrpcCall call) {
        this.arguments = arguments;
        this.call = call;
    }

    CompletableFuture<Void> run() {
        call.loop().execute(this::read);
        return done;
    }

    private void read() {
        if (reading || batches >= BATCHES_MAX || bytes >= BYTES_MAX) {
            return;
        }
        reading = true;
        CompletableFuture<?> unused = call.receive(StreamWriteRequest.parser())
                .whenCompleteAsync(
                        (next, failure) -> {
                            if (failure == null && next.isPresent()) {
                                take(next.get().message().getBatch(), next.get().bytes());
                            } else {
                                end(failure);
                            }
                        },
                        call.loop());
    }

    /** Ends the call after the last answer. Nothing more is read. */
    private void end(@Nullable Throwable failure) {
        CompletableFuture<?> unused = answered.thenRun(() -> {
            if (failure == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(failure);
            }
        });
    }

    private void take(BatchRequest batch, long memory) {
        try {
            call.checkCaller();
        } catch (IOException | RuntimeException e) {
            end(e);
            return;
        }
        List<Integer> keys = new ArrayList<>(batch.getOperationsCount() + batch.getConditionsCount());
        batch.getOperationsList().forEach(operation -> keys.add(checksum(operation.getKey())));
        batch.getConditionsList().forEach(condition -> keys.add(checksum(condition.getKey())));
        if (Collections.disjoint(busy, keys)) {
            write(batch, keys, memory);
        } else {
            CompletableFuture<?> unused = answered.thenRunAsync(() -> write(batch, keys, memory), call.loop());
        }
    }

    private int checksum(ByteString key) {
        checksum.reset();
        checksum.update(key.toByteArray());
        return (int) checksum.getValue();
    }

    private void write(BatchRequest batch, List<Integer> keys, long memory) {
        busy.addAll(keys);
        batches++;
        bytes += memory;
        boolean repeatable = !batch.getRequestId().isEmpty();
        CompletableFuture<StreamWriteResponse> result = call.work(() -> {
                    GuardedStore store = call.guard().store();
                    return store.write(arguments.batch(store, batch), call.loop());
                })
                .handle((written, failure) -> {
                    StreamWriteResponse.Builder answer = StreamWriteResponse.newBuilder();
                    return (failure == null
                                    ? answer.setCommit(GrpcMessages.commit(written))
                                    : answer.setError(Objects.requireNonNull(
                                            call.explain(failure, repeatable).error())))
                            .build();
                });
        answered = answered.thenAcceptBothAsync(result, (before, answer) -> answer(answer, keys, memory), call.loop());
        reading = false;
        read();
    }

    /** A batch keeps its place until the client has taken the answer. */
    private void answer(StreamWriteResponse answer, List<Integer> keys, long memory) {
        keys.forEach(busy::remove);
        CompletableFuture<?> unused = call.send(ByteBuffer.wrap(GrpcFrames.of(answer)))
                .whenCompleteAsync(
                        (sent, failure) -> {
                            batches--;
                            bytes -= memory;
                            call.memory().release(memory);
                            read();
                        },
                        call.loop());
    }
}
