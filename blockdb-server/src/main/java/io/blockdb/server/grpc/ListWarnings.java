package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Why a list of a past time may lack records. The first message of the answer has these sentences.
 *
 * @param breaks the breaks up to that time
 * @param expiry that records have expired since
 */
record ListWarnings(List<String> breaks, List<String> expiry) {
    static final ListWarnings NONE = new ListWarnings(List.of(), List.of());

    /** Only a past time needs a thread that may block. */
    static CompletableFuture<ListWarnings> of(
            GrpcCall call, GuardedStore store, TableName table, ReadPoint at, KeyRange range) {
        return at.isTime()
                ? Task.later(
                        call.threads(),
                        () -> new ListWarnings(
                                store.breakWarningsAt(table, at), store.expiryWarnings(table, at, range)))
                : CompletableFuture.completedFuture(NONE);
    }
}
