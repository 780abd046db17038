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

/**
 * The gRPC methods {@code Get}, {@code Scan} and {@code History}. The two streaming methods read the next page only
 * after the previous one has been written to the connection.
 */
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
        CompletableFuture<StoreSnapshot> snapshot = store.read(at);
        return Task.after(snapshot, call.workers(), () -> {
            Entry entry = snapshot.join().get(table, key, EntryDetail.AUTHOR);
            Task<GetResponse> response =
                    () -> response(call, request, entry, store.notes().ofKey(table, at, key, entry != null));
            boolean mayBlock = request.getReceipt() || !at.isPresent();
            return mayBlock ? Task.later(call.threads(), response) : Task.now(response);
        });
    }

    private GetResponse response(GrpcCall call, GetRequest request, @Nullable Entry entry, ReadNotes notes)
            throws IOException {
        if (entry == null) {
            throw GrpcMessages.notFound(request.getKey().toByteArray(), notes);
        }
        Revision revision = entry.revision();
        if (revision.value() == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        GetResponse.Builder response =
                GetResponse.newBuilder().setEntry(GrpcMessages.entry(entry)).addAllBreaks(notes.breaks());
        return (request.getReceipt() ? response.setReceiptBytes(proofs.receipt(call, revision)) : response).build();
    }

    /**
     * Finds the warnings about expired records and recording gaps for a range read. Call it once the snapshot is open.
     * A read of the present has no warnings. For a historical read, the search may block, so it runs on the thread
     * pool.
     */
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
                .thenCompose(snapshot -> notes(call, store, table, shown, range)
                        .thenCompose(notes -> call.repeat(() -> listing.next(snapshot, notes))));
    }

    private CompletableFuture<Void> history(GrpcCall call, HistoryRequest request) throws IOException {
        TableName table = GrpcArguments.table(request.getTable());
        byte[] key = asked.key(request.getKey());
        GuardedStore store = GrpcArguments.store(call, table);
        long first = GrpcArguments.number("from_sequence", request.getFromSequence(), 0, Long.MAX_VALUE);
        AtomicLong next = new AtomicLong(first);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), true).only(table, key);
        CompletableFuture<StoreSnapshot> snapshot = store.read(at);
        // The snapshot read has already met the requested consistency, so the search for recording gaps can use local
        // state.
        Task<ReadNotes> search = () -> store.notes().ofChanges(table, null, at.consistency(Consistency.EVENTUAL, 0));
        return snapshot.thenCompose(fixed -> Task.later(call.threads(), search))
                .thenCompose(notes -> call.repeat(() -> {
                    store.check(table, false);
                    StoreSnapshot.History page = snapshot.join()
                            .history(
                                    table,
                                    key,
                                    next.get(),
                                    asked.config().get(LimitSettings.PAGE_ENTRIES),
                                    GrpcMessages.PAGE_BYTES);
                    if (page.revisions().isEmpty() && first == 0) {
                        throw GrpcMessages.notFound(key, notes);
                    }
                    HistoryResponse.Builder response = HistoryResponse.newBuilder();
                    if (next.getAndSet(page.next()) == first) {
                        response.addAllBreaks(notes.breaks());
                    }
                    page.revisions().forEach(entry -> response.addEntries(GrpcMessages.entry(entry)));
                    return call.send(response.build()).thenApply(sent -> page.next() >= 0);
                }));
    }
}
