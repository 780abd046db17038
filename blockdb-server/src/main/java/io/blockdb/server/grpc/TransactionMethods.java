package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.server.transactions.TransactionEnd;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import io.blockdb.v1.Operation;
import io.blockdb.v1.ResolveTransactionRequest;
import io.blockdb.v1.ResolveTransactionResponse;
import io.blockdb.v1.TransactRequest;
import io.blockdb.v1.TransactResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The gRPC methods {@code Transact} and {@code ResolveTransaction}. Each transaction is one bidirectional stream, and
 * its state is held by the member that received the call.
 */
record TransactionMethods(GrpcArguments asked, ServerConfig config, String nodeId, OpenTransactions transactions) {
    List<GrpcMethod> methods() {
        return List.of(
                GrpcMethod.duplex(GrpcMethod.named("Transact"), GrpcMethod.Access.WRITE, this::transact),
                GrpcMethod.unary(
                        GrpcMethod.named("ResolveTransaction"),
                        GrpcMethod.Access.WRITE,
                        ResolveTransactionRequest.parser(),
                        this::resolve));
    }

    private void checkEnabled() {
        if (!config.get(ClusterSettings.ENABLE_TRANSACTIONS)) {
            throw new ForbiddenException(
                    "this server has no transactions over several requests: see cluster.enable_transactions");
        }
    }

    private CompletableFuture<Void> transact(GrpcCall call) {
        checkEnabled();
        TransactionStream steps = new TransactionStream(this, call);
        CompletableFuture<Void> all = call.repeat(steps::next);
        return all.handle((done, failure) -> steps)
                .thenCompose(TransactionStream::abandon)
                .thenCompose(abandoned -> all);
    }

    private CompletableFuture<ResolveTransactionResponse> resolve(GrpcCall call, ResolveTransactionRequest request) {
        checkEnabled();
        call.markRepeatable();
        String id = request.getTransactionId();
        String holder = OpenTransactions.holder(id);
        if (holder == null) {
            throw OpenTransactions.unknown(InputSanitizer.text(id));
        }
        AccessGuard guard = call.guard();
        CompletableFuture<TransactionEnd> ended = !holder.equals(nodeId)
                ? transactions.lost(guard, id)
                : transactions
                        .state(guard, id)
                        .thenCompose(state -> state.map(CompletableFuture::completedFuture)
                                .orElseGet(() -> transactions.rollback(guard, id)));
        return ended.thenApply(end -> {
            ResolveTransactionResponse.Builder response = ResolveTransactionResponse.newBuilder()
                    .setCommitted(end.committed())
                    .setReason(end.reason());
            commit(end, id).ifPresent(response::setCommit);
            return response.build();
        });
    }

    private static Optional<io.blockdb.v1.Commit> commit(TransactionEnd end, String id) {
        return Optional.ofNullable(end.committed() ? end.place() : null)
                .map(block -> GrpcMessages.commit(end.ledger(), end.sequence(), block)
                        .setTransactionId(id)
                        .build());
    }

    /** Executes the requests of one {@code Transact} call in order. Used by one thread at a time. */
    private static final class TransactionStream {
        private final GrpcArguments arguments;
        private final OpenTransactions transactions;
        private final long secondsMax;
        private final GrpcCall call;
        private String id = "";
        private boolean hasWritten;
        private boolean ended;

        TransactionStream(TransactionMethods methods, GrpcCall call) {
            this.arguments = methods.asked;
            this.transactions = methods.transactions;
            this.secondsMax =
                    methods.config.get(ClusterSettings.TRANSACTION_TIMEOUT).toSeconds();
            this.call = call;
        }

        /**
         * Receives and executes the next request, and sends its response. The future completes with true if the
         * transaction is still open.
         */
        CompletableFuture<Boolean> next() {
            return call.receive(TransactRequest.parser()).thenCompose(next -> {
                if (next.isEmpty() && hasWritten) {
                    throw new StoreException(
                            ErrorCode.CONFLICT, "the call ended before a commit, so nothing was written");
                }
                return next.isEmpty()
                        ? CompletableFuture.completedFuture(false)
                        : call.work(() -> execute(next.get().message()))
                                .thenCompose(response -> call.send(response.build()))
                                .thenApply(sent -> !ended);
            });
        }

        /**
         * Rolls the transaction back if it is still open. If the rollback fails, the future completes with false, and
         * the transaction's timeout ends it later.
         */
        CompletableFuture<Boolean> abandon() {
            return id.isEmpty() || ended
                    ? CompletableFuture.completedFuture(true)
                    : transactions.rollback(call.guard(), id).handle((end, failure) -> failure == null);
        }

        private CompletableFuture<TransactResponse.Builder> execute(TransactRequest request) {
            if (id.isEmpty() != request.hasBegin()) {
                throw new IllegalArgumentException("the first request of a transaction must be begin, and no other");
            }
            return switch (request.getStepCase()) {
                case BEGIN -> begin(request.getBegin());
                case GET -> get(request.getGet());
                case SCAN -> scan(request.getScan());
                case WRITE -> write(request.getWrite());
                case COMMIT -> transactions.commit(call.guard(), id).thenApply(this::end);
                case ROLLBACK -> transactions.rollback(call.guard(), id).thenApply(this::end);
                case STEP_NOT_SET -> throw new IllegalArgumentException("a request of a transaction needs a step");
            };
        }

        private CompletableFuture<TransactResponse.Builder> begin(TransactRequest.Begin begin) {
            long seconds = begin.getTimeoutSeconds() == 0
                    ? secondsMax
                    : GrpcArguments.number("timeout_seconds", begin.getTimeoutSeconds(), 1, secondsMax);
            return transactions
                    .begin(
                            call.guard(),
                            Duration.ofSeconds(seconds),
                            begin.getReadOnly(),
                            "",
                            GrpcArguments.onBehalfOf(begin.hasOnBehalfOf(), begin.getOnBehalfOf()))
                    .thenApply(begun -> {
                        id = begun;
                        return TransactResponse.newBuilder().setTransactionId(begun);
                    });
        }

        private CompletableFuture<TransactResponse.Builder> get(TransactRequest.Get get) {
            TableName table = GrpcArguments.clientTable(get.getTable());
            byte[] key = arguments.key(get.getKey());
            Executor threads = transactions.threads();
            return transactions.inside(
                    call.guard(),
                    id,
                    transaction -> Task.after(
                            get.getForUpdate()
                                    ? transaction.lock(table, key, threads)
                                    : CompletableFuture.completedFuture(null),
                            threads,
                            () -> {
                                TransactResponse.Builder response = TransactResponse.newBuilder();
                                Entry entry = transaction.get(table, key, EntryDetail.AUTHOR);
                                if (entry != null && entry.revision().value() == null) {
                                    throw new ErasedException(entry.revision().erasureSequence());
                                }
                                return CompletableFuture.completedFuture(
                                        entry == null ? response : response.addEntries(GrpcMessages.entry(entry)));
                            }));
        }

        private CompletableFuture<TransactResponse.Builder> scan(TransactRequest.Scan scan) {
            TableName table = GrpcArguments.clientTable(scan.getTable());
            KeyRange range = GrpcArguments.range(scan.getRange());
            int maxEntries = arguments.config().get(LimitSettings.PAGE_ENTRIES);
            long limit =
                    scan.getLimit() == 0 ? maxEntries : GrpcArguments.number("limit", scan.getLimit(), 1, maxEntries);
            return transactions.inside(
                    call.guard(),
                    id,
                    transaction -> Task.now(() -> {
                        TransactResponse.Builder response = TransactResponse.newBuilder();
                        AtomicLong bytes = new AtomicLong();
                        byte[] next = transaction.scan(table, range, EntryDetail.VALUE, entry -> {
                            io.blockdb.v1.Entry shown = GrpcMessages.entry(entry);
                            boolean fits = bytes.addAndGet(shown.getSerializedSize()) <= GrpcMessages.PAGE_BYTES
                                    && response.getEntriesCount() < limit;
                            if (fits || response.getEntriesCount() == 0) {
                                response.addEntries(shown);
                                return true;
                            }
                            return false;
                        });
                        return next == null ? response : response.setNextKey(GrpcMessages.bytes(next));
                    }));
        }

        private CompletableFuture<TransactResponse.Builder> write(Operation operation) {
            TableName table = GrpcArguments.clientTable(operation.getTable());
            byte[] key = arguments.key(operation.getKey());
            byte[] value = arguments.value(operation);
            hasWritten = true;
            return transactions.inside(
                    call.guard(),
                    id,
                    transaction -> Task.now(() -> {
                        if (value == null) {
                            transaction.delete(table, key);
                        } else {
                            transaction.put(
                                    table,
                                    key,
                                    value,
                                    GrpcArguments.expiry(call.guard().store(), operation));
                        }
                        return TransactResponse.newBuilder();
                    }));
        }

        private TransactResponse.Builder end(TransactionEnd end) {
            ended = true;
            TransactResponse.Builder response = TransactResponse.newBuilder();
            commit(end, id).ifPresent(response::setCommit);
            return response;
        }
    }
}
