package io.blockdb.server.security;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.service.Consistency;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that enforces a caller's permissions. Each operation is checked when it is made, and all of them again
 * at commit.
 *
 * <p>Threading: not thread-safe.
 */
public final class GuardedTx implements Tx {
    private final Tx transaction;
    private final boolean readOnly;

    /**
     * Whether the database is sharded. A read then sees the newest state of a shard that may not store the principals,
     * so the permissions must be confirmed with shard 0 after each read.
     */
    private final boolean sharded;

    private final Set<TableName> read = new HashSet<>();
    private final Set<TableName> written = new HashSet<>();
    private AccessGuard guard;

    GuardedTx(Tx transaction, boolean readOnly, boolean sharded, AccessGuard guard) {
        this.readOnly = readOnly;
        this.transaction = transaction;
        this.sharded = sharded;
        this.guard = guard;
    }

    /** Switches to the guard of the next request in this transaction, whose credentials then apply. */
    public void continueAs(AccessGuard next) {
        this.guard = next;
    }

    /**
     * Returns whether the transaction is read-only, by request or because the caller had no write permission when it
     * began.
     */
    public boolean readOnly() {
        return readOnly;
    }

    /** Checks that the caller may write a table, or read it if {@code writes} is false. */
    public void check(TableName table, boolean writes) throws IOException {
        guard.store().check(table, writes);
    }

    private void beforeRead(TableName table) throws IOException {
        guard.now().requireRead(table);
        read.add(table);
    }

    private Caller afterRead(TableName table) throws IOException {
        Caller caller = sharded ? Task.await(guard.current(Consistency.LINEARIZABLE, 0)) : guard.now();
        caller.requireRead(table);
        return caller;
    }

    private Caller beforeWrite(TableName table) throws IOException {
        Caller caller = guard.now();
        caller.requireWrite(table);
        if (readOnly) {
            throw new IllegalArgumentException(
                    "the transaction is read-only, or began before the caller was granted write permission");
        }
        written.add(table);
        return caller;
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        beforeRead(table);
        guard.logRead("get", table, key);
        Entry entry = transaction.get(table, key, detail);
        Caller caller = afterRead(table);
        return entry == null ? null : GuardedSnapshot.shown(entry, caller);
    }

    /**
     * Opens a scan. Permissions are confirmed with the cluster at most once, at the start, and each advance checks them
     * against this member's state.
     */
    @Override
    public ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException {
        beforeRead(table);
        guard.logRead("scan", table, range);
        ScanCursor entries = transaction.scan(table, range, detail);
        try {
            Caller unused = afterRead(table);
        } catch (IOException | RuntimeException e) {
            entries.close();
            throw e;
        }
        return GuardedSnapshot.shown(entries, () -> {
            beforeRead(table);
            return guard.caller();
        });
    }

    /**
     * Buffers a put. If a write-once key exists, a writer without read permission gets the same error whether or not
     * the values are equal, and so cannot test guesses of the stored value.
     */
    @Override
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        if (beforeWrite(table).mayRead(table)) {
            transaction.put(table, key, value, expiresAt);
            return;
        }
        try {
            transaction.put(table, key, value, expiresAt);
        } catch (DuplicateKeyException e) {
            throw GuardedStore.exists();
        }
        Entry now = transaction.get(table, key, EntryDetail.VALUE);
        if (now != null && now.revision().sequence() >= 0) {
            throw GuardedStore.exists();
        }
    }

    @Override
    public void delete(TableName table, byte[] key) throws IOException {
        Caller unused = beforeWrite(table);
        transaction.delete(table, key);
    }

    @Override
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor executor) {
        return Task.start(() -> {
            Caller unused = beforeWrite(table);
            return transaction.lock(table, key, executor);
        });
    }

    /**
     * Commits the transaction, on the condition that the caller's permissions are unchanged.
     *
     * @param extraConditions further conditions for the commit. Protocol handlers pass an empty list
     */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> extraConditions, Executor callbackExecutor) throws IOException {
        if (written.isEmpty() || guard.caller().principal() == null) {
            return transaction.commit(extraConditions, callbackExecutor);
        }
        return guard.current(Consistency.LINEARIZABLE, 0)
                .thenCompose(current -> Task.start(() -> {
                    AccessGuard.Rights rights = check();
                    List<Condition.Unchanged> all = new ArrayList<>(rights.basis());
                    all.addAll(extraConditions);
                    return transaction.commit(all, callbackExecutor);
                }))
                .exceptionallyCompose(failure -> {
                    transaction.rollback();
                    return Task.start(() -> CompletableFuture.failedFuture(explained(failure)));
                });
    }

    private AccessGuard.Rights check() throws IOException {
        AccessGuard.Rights rights = guard.rights();
        written.forEach(rights.caller()::requireWrite);
        read.forEach(rights.caller()::requireRead);
        return rights;
    }

    private Throwable explained(Throwable failure) throws IOException {
        if (GuardedStore.isOnRights(failure)) {
            AccessGuard.Rights unused = check();
            return new RefusedException(
                    RefusedException.Reason.CONDITION_FAILED,
                    List.of(),
                    "the author's permissions changed during the commit; nothing was written");
        }
        return written.stream().allMatch(guard.caller()::mayRead) ? failure : GuardedStore.hidden(failure);
    }

    @Override
    public void rollback() {
        transaction.rollback();
    }
}
