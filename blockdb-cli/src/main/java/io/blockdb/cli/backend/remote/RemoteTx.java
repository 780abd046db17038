package io.blockdb.cli.backend.remote;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.TxCalls;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Condition;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A transaction on a server. Each operation is an HTTP request. */
record RemoteTx(RemoteStore store, TxCalls calls) implements Tx {
    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        try {
            return store.execute(calls.get(table, key, detail, false).orEmpty(ErrorCode.NOT_FOUND))
                    .orElse(null);
        } catch (ErasedException erased) {
            return erased(erased, () -> scan(table, RemoteSnapshot.only(key), detail));
        } catch (IllegalArgumentException e) {
            if (detail != EntryDetail.AUTHOR) {
                throw e;
            }
            return get(table, key, EntryDetail.PLACE); // Older servers reject a request for the author.
        }
    }

    /**
     * Returns the entry of a key whose value was erased. A server rejects a get of such a key, but includes its entry
     * in a scan.
     *
     * @param listing opens a scan of that one key
     * @throws ErasedException if the scan fails or does not return the erased entry
     */
    static Entry erased(ErasedException erased, Task<ScanCursor> listing) {
        try (ScanCursor entries = listing.run()) {
            if (entries.next() && entries.entry().revision().erasureSequence() >= 0) {
                return entries.entry();
            }
        } catch (IOException | IllegalArgumentException e) {
            erased.addSuppressed(e);
        }
        throw erased;
    }

    @Override
    public ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) {
        return new PagedEntries(cursor -> store.execute(calls.scan(table, range, detail, cursor)));
    }

    @Override
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        write(new Write(table, key, value, 0, expiresAt, null));
    }

    @Override
    public void delete(TableName table, byte[] key) throws IOException {
        write(new Write(table, key, null, 0, 0, null));
    }

    private void write(Write write) throws IOException {
        ResponseFields unused =
                Task.await(RemoteStore.refusing(store.newOperation().send(calls.write(write))));
    }

    @Override
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor executor) {
        ApiCall<?> lock = calls.get(table, key, EntryDetail.VALUE, true).orEmpty(ErrorCode.NOT_FOUND, ErrorCode.ERASED);
        return RemoteStore.refusing(store.newOperation().send(lock)).thenAcceptAsync(locked -> {}, executor);
    }

    /**
     * Commits the transaction. {@code permissionChecks} is ignored, because the server checks permissions itself. The
     * result's commit is that of the entry that records the transaction's outcome.
     */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> permissionChecks, Executor callbackExecutor) {
        return RemoteStore.refusing(calls.commit(store.newOperation(), written -> written))
                .<@Nullable WriteResult>thenApplyAsync(
                        written -> written.map(store::wrote).orElse(null), callbackExecutor);
    }

    /**
     * Rolls back the transaction. If the request does not reach the server, the server aborts the transaction when it
     * times out.
     */
    @Override
    public void rollback() {
        try {
            Optional<ResponseFields> unused = store.execute(calls.rollback().orEmpty(ErrorCode.CONFLICT));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
