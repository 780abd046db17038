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
 * Serves one {@code StreamWrite} call. Its batches are pipelined, so that they share fsyncs (group commit), and the
 * responses are sent in request order. Reading pauses while too many batches or bytes are unacknowledged. A batch that
 * shares a key with an unfinished batch waits for all earlier batches. It could otherwise overtake an earlier write
 * that is waiting for a lock or for another shard.
 *
 * <p>Threading: confined to the connection's event loop.
 */
final class WriteStream {
    private static final int BATCHES_MAX = 1_024;

    /**
     * The memory of unacknowledged batches at which reading pauses, in bytes. A request is charged several times its
     * encoded length.
     */
    private static final long BYTES_MAX = 8 << 20;

    private final GrpcArguments arguments;
    private final GrpcCall call;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final CRC32C checksum = new CRC32C();

    /** The CRC32C checksums of the keys of unfinished batches. A collision only causes an unnecessary wait. */
    private final Set<Integer> pendingKeyChecksums = new HashSet<>();

    /** Completes once all batches submitted so far have ended, and their responses are queued for sending. */
    private CompletableFuture<Void> responsesQueued = CompletableFuture.completedFuture(null);

    private int pendingBatches;
    private long pendingBytes;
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
        if (reading || pendingBatches >= BATCHES_MAX || pendingBytes >= BYTES_MAX) {
            return;
        }
        reading = true;
        CompletableFuture<?> unused = call.receive(StreamWriteRequest.parser())
                .whenCompleteAsync(
                        (next, failure) -> {
                            if (failure == null && next.isPresent()) {
                                accept(
                                        next.get().message().getBatch(),
                                        next.get().bytes());
                            } else {
                                end(failure);
                            }
                        },
                        call.loop());
    }

    /** Ends the call once all submitted batches have their responses. No further request is read. */
    private void end(@Nullable Throwable failure) {
        CompletableFuture<?> unused = responsesQueued.thenRun(() -> {
            if (failure == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(failure);
            }
        });
    }

    private void accept(BatchRequest batch, long memory) {
        try {
            call.checkCaller();
        } catch (IOException | RuntimeException e) {
            end(e);
            return;
        }
        List<Integer> keys = new ArrayList<>(batch.getOperationsCount() + batch.getConditionsCount());
        batch.getOperationsList().forEach(operation -> keys.add(checksum(operation.getKey())));
        batch.getConditionsList().forEach(condition -> keys.add(checksum(condition.getKey())));
        if (Collections.disjoint(pendingKeyChecksums, keys)) {
            write(batch, keys, memory);
        } else {
            CompletableFuture<?> unused = responsesQueued.thenRunAsync(() -> write(batch, keys, memory), call.loop());
        }
    }

    private int checksum(ByteString key) {
        checksum.reset();
        checksum.update(key.toByteArray());
        return (int) checksum.getValue();
    }

    private void write(BatchRequest batch, List<Integer> keys, long memory) {
        pendingKeyChecksums.addAll(keys);
        pendingBatches++;
        pendingBytes += memory;
        boolean repeatable = !batch.getRequestId().isEmpty();
        CompletableFuture<StreamWriteResponse> result = call.work(() -> {
                    GuardedStore store = call.guard().store();
                    return store.write(arguments.batch(store, batch), call.loop());
                })
                .handle((written, failure) -> {
                    StreamWriteResponse.Builder response = StreamWriteResponse.newBuilder();
                    return (failure == null
                                    ? response.setCommit(GrpcMessages.commit(written))
                                    : response.setError(Objects.requireNonNull(
                                            call.explain(failure, repeatable).error())))
                            .build();
                });
        responsesQueued = responsesQueued.thenAcceptBothAsync(
                result, (before, response) -> respond(response, keys, memory), call.loop());
        reading = false;
        read();
    }

    /**
     * Sends a batch's response. The batch counts as unacknowledged, and so can pause reading, until the response has
     * been written to the connection.
     */
    private void respond(StreamWriteResponse response, List<Integer> keys, long memory) {
        keys.forEach(pendingKeyChecksums::remove);
        CompletableFuture<?> unused = call.send(ByteBuffer.wrap(GrpcFrames.of(response)))
                .whenCompleteAsync(
                        (sent, failure) -> {
                            pendingBatches--;
                            pendingBytes -= memory;
                            call.memory().release(memory);
                            read();
                        },
                        call.loop());
    }
}
