package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Consistency;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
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
import org.jspecify.annotations.Nullable;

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
        CompletableFuture<StoreSnapshot> moment = store.read(at);
        return Task.after(moment, call.workers(), () -> {
            Entry entry = moment.join().get(table, key, EntryDetail.AUTHOR);
            Task<GetResponse> answer =
                    () -> answer(call, request, entry, store.notes().ofKey(table, at, key, entry != null));
            boolean mayBlock = request.getReceipt() || !at.isPresent();
            return mayBlock ? Task.later(call.threads(), answer) : Task.now(answer);
        });
    }

    private GetResponse answer(GrpcCall call, GetRequest request, @Nullable Entry entry, ReadNotes notes)
            throws IOException {
        if (entry == null) {
            throw GrpcMessages.notFound(request.getKey().toByteArray(), notes);
        }
        Revision revision = entry.revision();
        if (revision.value() == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        GetResponse.Builder answer =
                GetResponse.newBuilder().setEntry(GrpcMessages.entry(entry)).addAllBreaks(notes.breaks());
        return (request.getReceipt() ? answer.setReceiptBytes(proofs.receipt(call, revision)) : answer).build();
    }

    /** The notes of a list, once the store has its moment. Only those of the past need a thread that may block. */
    static CompletableFuture<ReadNotes> notes(
            GrpcCall call, GuardedStore store, TableName table, ReadPoint at, KeyRange range) {
        Task<ReadNotes> search = () -> {
            store.check(table, false);
            return store.notes().ofRange(table, at, range);
        };
        return at.isPresent() ? CompletableFuture.completedFuture(ReadNotes.NONE) : Task.later(call.threads(), search);
    }

    private CompletableFuture<Void> scan(GrpcCall call, ScanRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        GuardedStore store = GrpcArguments.store(call, table);
        GrpcScanCursor listing = new GrpcScanCursor(call, store, table, request);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), false);
        ReadPoint shown = request.getExpired() ? at.sinceExpired(true) : at;
        KeyRange range = GrpcArguments.range(request.getRange());
        return store.read(at)
                .thenCompose(moment -> notes(call, store, table, shown, range)
                        .thenCompose(notes -> call.repeat(() -> listing.next(moment, notes))));
    }

    private CompletableFuture<Void> history(GrpcCall call, HistoryRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        byte[] key = asked.key(request.getKey());
        GuardedStore store = GrpcArguments.store(call, table);
        long first = GrpcArguments.number("from_sequence", request.getFromSequence(), 0, Long.MAX_VALUE);
        AtomicLong next = new AtomicLong(first);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), true).only(table, key);
        CompletableFuture<StoreSnapshot> moment = store.read(at);
        // After that read, this member is as current as was asked.
        Task<ReadNotes> search = () -> store.notes().ofChanges(table, null, at.consistency(Consistency.EVENTUAL, 0));
        return moment.thenCompose(fixed -> Task.later(call.threads(), search))
                .thenCompose(notes -> call.repeat(() -> {
                    store.check(table, false);
                    StoreSnapshot.History page = moment.join()
                            .history(
                                    table,
                                    key,
                                    next.get(),
                                    asked.config().get(LimitSettings.PAGE_ENTRIES),
                                    GrpcMessages.PAGE_BYTES);
                    if (page.revisions().isEmpty() && first == 0) {
                        throw GrpcMessages.notFound(key, notes);
                    }
                    HistoryResponse.Builder answer = HistoryResponse.newBuilder();
                    if (next.getAndSet(page.next()) == first) {
                        answer.addAllBreaks(notes.breaks());
                    }
                    page.revisions().forEach(entry -> answer.addEntries(GrpcMessages.entry(entry)));
                    return call.send(answer.build()).thenApply(sent -> page.next() >= 0);
                }));
    }
}
