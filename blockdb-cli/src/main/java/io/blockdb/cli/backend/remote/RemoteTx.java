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

/** A transaction of a server. */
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
            return get(table, key, EntryDetail.PLACE); // An older server refuses the question for the author.
        }
    }

    /**
     * The entry of a key whose value was erased. A server refuses to get it, but lists it.
     *
     * @throws ErasedException if that fails too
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
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads) {
        ApiCall<?> lock = calls.get(table, key, EntryDetail.VALUE, true).orEmpty(ErrorCode.NOT_FOUND, ErrorCode.ERASED);
        return RemoteStore.refusing(store.newOperation().send(lock)).thenAcceptAsync(locked -> {}, threads);
    }

    /** The server checks the rights itself. The commit is that of the entry which records the outcome. */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(List<Condition.Unchanged> rights, Executor answers) {
        return RemoteStore.refusing(calls.commit(store.newOperation(), written -> written))
                .<@Nullable WriteResult>thenApplyAsync(
                        written -> written.map(store::wrote).orElse(null), answers);
    }

    /** The server aborts a transaction by itself if this does not reach it. */
    @Override
    public void rollback() {
        try {
            Optional<ResponseFields> unused = store.execute(calls.rollback().orEmpty(ErrorCode.CONFLICT));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
