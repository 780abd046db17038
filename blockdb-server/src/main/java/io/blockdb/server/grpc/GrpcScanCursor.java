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
 * A scan in progress. It holds nothing open while it waits for its client.
 *
 * <p>Threading: one thread at a time.
 */
final class GrpcScanCursor {
    private static final int ENTRIES_MAX = 1_000;

    private final GrpcCall call;
    private final GuardedStore store;
    private final TableName table;
    private final ScanRequest request;
    private final EntryDetail detail;
    private KeyRange rest;
    private long left;
    private boolean begun;

    GrpcScanCursor(GrpcCall call, GuardedStore store, TableName table, ScanRequest request) {
        this.call = call;
        this.store = store;
        this.table = table;
        this.request = request;
        this.detail = GrpcArguments.detail(request.getDetail());
        this.rest = GrpcArguments.range(request.getRange());
        this.left = GrpcArguments.limit(request.getLimit());
    }

    /** Sends the next message, and completes with whether another one follows. The first one has the notes. */
    CompletableFuture<Boolean> next(StoreSnapshot moment, ReadNotes notes) throws IOException {
        store.check(table, false);
        ScanResponse.Builder answer = ScanResponse.newBuilder();
        if (!begun) {
            answer.addAllBreaks(notes.breaks()).addAllWarnings(notes.expiry());
            begun = true;
        }
        int wanted = (int) Math.min(left, ENTRIES_MAX);
        boolean more;
        try (ScanCursor entries =
                moment.scan(new StoreScan(table, rest, detail, request.getReverse(), request.getExpired(), wanted))) {
            more = entries.next();
            for (int bytes = 0; more && answer.getEntriesCount() < wanted; more = entries.next()) {
                io.blockdb.v1.Entry entry = detail == EntryDetail.KEY
                        ? GrpcMessages.key(table, entries.key(), entries.sequence())
                                .build()
                        : GrpcMessages.entry(entries.entry());
                bytes += entry.getSerializedSize();
                if (bytes > GrpcMessages.PAGE_BYTES && answer.getEntriesCount() > 0) {
                    break;
                }
                answer.addEntries(entry);
            }
            if (more) {
                byte[] key = entries.key();
                rest = request.getReverse()
                        ? KeyRange.between(rest.from(), Arrays.copyOf(key, key.length + 1))
                        : KeyRange.between(key, rest.to());
            }
        }
        left = more ? left - answer.getEntriesCount() : 0;
        return call.send(answer.setAt(moment.cut().toString()).build()).thenApply(sent -> left > 0);
    }
}
