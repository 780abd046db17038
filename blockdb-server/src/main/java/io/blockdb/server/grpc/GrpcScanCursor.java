package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/**
 * The paging state of one {@code Scan} call. It opens a new store cursor for each page, so nothing stays open while it
 * waits for the client.
 *
 * <p>Threading: used by one thread at a time.
 */
final class GrpcScanCursor {
    private static final int ENTRIES_MAX = 1_000;

    private final GrpcCall call;
    private final GuardedStore store;
    private final TableName table;
    private final ScanRequest request;
    private final EntryDetail detail;
    private KeyRange remainingRange;
    private long remaining;
    private boolean notesSent;

    GrpcScanCursor(GrpcCall call, GuardedStore store, TableName table, ScanRequest request) {
        this.call = call;
        this.store = store;
        this.table = table;
        this.request = request;
        this.detail = GrpcArguments.detail(request.getDetail());
        this.remainingRange = GrpcArguments.range(request.getRange());
        this.remaining = GrpcArguments.limit(request.getLimit());
    }

    /**
     * Reads and sends the next page. The future completes with true if another page follows. Only the first page
     * carries the warnings in {@code notes}.
     */
    CompletableFuture<Boolean> next(StoreSnapshot snapshot, ReadNotes notes) throws IOException {
        store.check(table, false);
        ScanResponse.Builder response = ScanResponse.newBuilder();
        if (!notesSent) {
            response.addAllBreaks(notes.breaks()).addAllWarnings(notes.expiry());
            notesSent = true;
        }
        int pageLimit = (int) Math.min(remaining, ENTRIES_MAX);
        boolean more;
        try (ScanCursor entries = snapshot.scan(
                new StoreScan(table, remainingRange, detail, request.getReverse(), request.getExpired(), pageLimit))) {
            more = entries.next();
            for (int bytes = 0; more && response.getEntriesCount() < pageLimit; more = entries.next()) {
                io.blockdb.v1.Entry entry = detail == EntryDetail.KEY
                        ? GrpcMessages.key(table, entries.key(), entries.sequence())
                                .build()
                        : GrpcMessages.entry(entries.entry());
                bytes += entry.getSerializedSize();
                if (bytes > GrpcMessages.PAGE_BYTES && response.getEntriesCount() > 0) {
                    break;
                }
                response.addEntries(entry);
            }
            if (more) {
                byte[] key = entries.key();
                remainingRange = request.getReverse()
                        ? KeyRange.between(remainingRange.from(), Arrays.copyOf(key, key.length + 1))
                        : KeyRange.between(key, remainingRange.to());
            }
        }
        remaining = more ? remaining - response.getEntriesCount() : 0;
        return call.send(response.setAt(snapshot.cut().toString()).build()).thenApply(sent -> remaining > 0);
    }
}
