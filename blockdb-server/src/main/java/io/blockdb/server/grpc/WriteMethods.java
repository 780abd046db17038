package io.blockdb.server.grpc;

import io.blockdb.db.WriteBatch;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.BatchResponse;
import io.blockdb.v1.Commit;
import io.blockdb.v1.Condition;
import io.blockdb.v1.DeleteRequest;
import io.blockdb.v1.DeleteResponse;
import io.blockdb.v1.Operation;
import io.blockdb.v1.PutRequest;
import io.blockdb.v1.PutResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The gRPC methods {@code Put}, {@code Delete}, {@code Batch} and {@code StreamWrite}. They commit asynchronously, so
 * no thread is held per call while it waits for the fsync.
 */
record WriteMethods(GrpcArguments asked) {
    List<GrpcMethod> methods() {
        return List.of(
                GrpcMethod.unary(GrpcMethod.named("Put"), GrpcMethod.Access.WRITE, PutRequest.parser(), this::put)
                        .quickly(),
                GrpcMethod.unary(
                                GrpcMethod.named("Delete"),
                                GrpcMethod.Access.WRITE,
                                DeleteRequest.parser(),
                                this::delete)
                        .quickly(),
                GrpcMethod.unary(GrpcMethod.named("Batch"), GrpcMethod.Access.WRITE, BatchRequest.parser(), this::batch)
                        .quickly(),
                GrpcMethod.duplex(
                                GrpcMethod.named("StreamWrite"),
                                GrpcMethod.Access.WRITE,
                                call -> new WriteStream(asked, call).run())
                        .quickly());
    }

    private CompletableFuture<PutResponse> put(GrpcCall call, PutRequest request) throws IOException {
        Operation.Builder put = Operation.newBuilder()
                .setTable(request.getTable())
                .setKey(request.getKey())
                .setValue(request.getValue());
        if (request.hasTtlSeconds()) {
            put.setTtlSeconds(request.getTtlSeconds());
        } else if (request.hasExpiresAt()) {
            put.setExpiresAt(request.getExpiresAt());
        }
        BatchRequest.Builder batch =
                BatchRequest.newBuilder().addOperations(put).setRequestId(request.getRequestId());
        if (request.hasOnBehalfOf()) {
            batch.setOnBehalfOf(request.getOnBehalfOf());
        }
        if (request.hasIfSequence()) {
            batch.addConditions(conditionOn(put).setIfSequence(request.getIfSequence()));
        } else if (request.getIfAbsent()) {
            batch.addConditions(conditionOn(put).setIfAbsent(true));
        }
        return write(call, batch.build())
                .thenApply(commit -> PutResponse.newBuilder().setCommit(commit).build());
    }

    private CompletableFuture<DeleteResponse> delete(GrpcCall call, DeleteRequest request) throws IOException {
        Operation.Builder delete = Operation.newBuilder()
                .setTable(request.getTable())
                .setKey(request.getKey())
                .setDelete(true);
        BatchRequest.Builder batch =
                BatchRequest.newBuilder().addOperations(delete).setRequestId(request.getRequestId());
        if (request.hasOnBehalfOf()) {
            batch.setOnBehalfOf(request.getOnBehalfOf());
        }
        if (request.hasIfSequence()) {
            batch.addConditions(conditionOn(delete).setIfSequence(request.getIfSequence()));
        }
        return write(call, batch.build())
                .thenApply(
                        commit -> DeleteResponse.newBuilder().setCommit(commit).build());
    }

    private static Condition.Builder conditionOn(Operation.Builder operation) {
        return Condition.newBuilder().setTable(operation.getTable()).setKey(operation.getKey());
    }

    private CompletableFuture<BatchResponse> batch(GrpcCall call, BatchRequest request) throws IOException {
        return write(call, request)
                .thenApply(
                        commit -> BatchResponse.newBuilder().setCommit(commit).build());
    }

    private CompletableFuture<Commit> write(GrpcCall call, BatchRequest request) throws IOException {
        GuardedStore store = call.guard().store();
        WriteBatch batch = asked.batch(store, request);
        if (!request.getRequestId().isEmpty()) {
            call.markRepeatable();
        }
        return store.write(batch, call.loop()).thenApply(written -> {
            call.wroteTo(written.ledger());
            return GrpcMessages.commit(written);
        });
    }
}
