package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Revision;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.GetResponse;
import io.blockdb.v1.HistoryRequest;
import io.blockdb.v1.HistoryResponse;
import io.blockdb.v1.ScanRequest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Get, scan and history. A list reads its next message only after the client has taken the last one. */
record ReadMethods(GrpcArguments asked, ProofMethods proofs) {
    List<GrpcMethod> methods() {
        return List.of(
                GrpcMethod.unary(GrpcMethod.named("Get"), GrpcMethod.Access.READ, GetRequest.parser(), this::get)
                        .quickly(),
                GrpcMethod.streaming(
                        GrpcMethod.named("Scan"), GrpcMethod.Access.READ, ScanRequest.parser(), this::scan),
                GrpcMethod.streaming(
                        GrpcMethod.named("History"), GrpcMethod.Access.READ, HistoryRequest.parser(), this::history));
    }

    private CompletableFuture<GetResponse> get(GrpcCall call, GetRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        byte[] key = asked.key(request.getKey());
        GuardedStore store = GrpcArguments.store(call, table);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), true).only(table, key);
        CompletableFuture<List<String>> breaks = GrpcArguments.breaks(call, store, table, at);
        CompletableFuture<Moment> moment = breaks.thenCompose(known -> store.read(at));
        return Task.after(moment, call.workers(), () -> {
            Entry entry = moment.join().get(table, key, EntryDetail.AUTHOR);
            if (entry == null) {
                Task<GetResponse> refusal = () -> {
                    throw GrpcMessages.notFound(key, store.absenceWarnings(table, at, key));
                };
                return at.isTime() ? Task.later(call.threads(), refusal) : Task.now(refusal);
            }
            Revision revision = entry.revision();
            if (revision.value() == null) {
                throw new ErasedException(revision.erasureSequence());
            }
            GetResponse.Builder answer =
                    GetResponse.newBuilder().setEntry(GrpcMessages.entry(entry)).addAllBreaks(breaks.join());
            if (!request.getReceipt()) {
                return CompletableFuture.completedFuture(answer.build());
            }
            return Task.later(
                    call.threads(),
                    () -> answer.setReceiptBytes(proofs.receipt(call, revision)).build());
        });
    }

    private CompletableFuture<Void> scan(GrpcCall call, ScanRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        GuardedStore store = GrpcArguments.store(call, table);
        GrpcScanCursor listing = new GrpcScanCursor(call, store, table, request);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), false);
        return ListWarnings.of(call, store, table, at, GrpcArguments.range(request.getRange()))
                .thenCompose(warnings ->
                        store.read(at).thenCompose(moment -> call.repeat(() -> listing.next(moment, warnings))));
    }

    private CompletableFuture<Void> history(GrpcCall call, HistoryRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        byte[] key = asked.key(request.getKey());
        GuardedStore store = GrpcArguments.store(call, table);
        long first = GrpcArguments.number("from_sequence", request.getFromSequence(), 0, Long.MAX_VALUE);
        AtomicLong next = new AtomicLong(first);
        return store.read(GrpcArguments.at(call, store, request.getOptions(), true)
                        .only(table, key))
                .thenCompose(moment -> call.repeat(() -> {
                    store.check(table, false);
                    Moment.History page = moment.history(
                            table,
                            key,
                            next.get(),
                            asked.config().get(LimitSettings.PAGE_ENTRIES),
                            GrpcMessages.PAGE_BYTES);
                    if (page.revisions().isEmpty() && first == 0) {
                        throw GrpcMessages.notFound(key);
                    }
                    next.set(page.next());
                    HistoryResponse.Builder answer = HistoryResponse.newBuilder();
                    page.revisions().forEach(entry -> answer.addEntries(GrpcMessages.entry(entry)));
                    return call.send(answer.build()).thenApply(sent -> page.next() >= 0);
                }));
    }
}
