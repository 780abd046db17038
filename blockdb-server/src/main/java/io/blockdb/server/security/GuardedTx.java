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
 * A transaction as one caller may use it. Each step is checked when it is made, and all of them again at the commit.
 *
 * <p>Threading: one thread at a time.
 */
public final class GuardedTx implements Tx {
    private final Tx transaction;
    private final boolean readOnly;

    /** Whether each read sees the newest state, of a ledger that does not have the principals. */
    private final boolean spread;

    private final Set<TableName> read = new HashSet<>();
    private final Set<TableName> written = new HashSet<>();
    private AccessGuard guard;

    GuardedTx(Tx transaction, boolean readOnly, boolean spread, AccessGuard guard) {
        this.readOnly = readOnly;
        this.transaction = transaction;
        this.spread = spread;
        this.guard = guard;
    }

    /** Goes on with the credentials of another request. */
    public void continueAs(AccessGuard next) {
        this.guard = next;
    }

    /** Whether it can only read. */
    public boolean readOnly() {
        return readOnly;
    }

    /** As {@link GuardedStore#check}. */
    public void check(TableName table, boolean writes) throws IOException {
        guard.store().check(table, writes);
    }

    private void beforeRead(TableName table) throws IOException {
        guard.now().requireRead(table);
        read.add(table);
    }

    private Caller afterRead(TableName table) throws IOException {
        Caller caller = spread ? Task.await(guard.current(Consistency.LINEARIZABLE, 0)) : guard.now();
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

    /** The cluster is asked once. Each further step is checked with what this member knows. */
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

    /** A writer who may not read gets the same refusal for any value, if a write-once key exists. */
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
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads) {
        return Task.start(() -> {
            Caller unused = beforeWrite(table);
            return transaction.lock(table, key, threads);
        });
    }

    /** @param more is empty for a face; the conditions on the caller's own rights are added */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(List<Condition.Unchanged> more, Executor answers)
            throws IOException {
        if (written.isEmpty() || guard.caller().principal() == null) {
            return transaction.commit(more, answers);
        }
        return guard.current(Consistency.LINEARIZABLE, 0)
                .thenCompose(current -> Task.start(() -> {
                    AccessGuard.Rights rights = check();
                    List<Condition.Unchanged> all = new ArrayList<>(rights.basis());
                    all.addAll(more);
                    return transaction.commit(all, answers);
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
