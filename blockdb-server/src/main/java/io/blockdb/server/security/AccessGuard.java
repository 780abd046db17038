package io.blockdb.server.security;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.LocalStore;
import io.blockdb.service.Predecessors;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one caller's permissions while its request is served, and hands out the permission-checking views of the
 * database. A caller is authenticated once, but the request may then wait for its body, for a lock, or for this member
 * to catch up. The permissions are therefore checked again at the point where they take effect.
 *
 * <p>Threading: thread-safe.
 */
public final class AccessGuard {
    private final CallerAuthenticator authenticator;
    private final Node node;
    private final RequestMetadata request;
    private final Executor executor;
    private volatile Rights rights;
    private @Nullable StringBuilder deferredReads;

    /**
     * A caller's permissions, with the ledger state that they were derived from.
     *
     * @param basis conditions that the entries granting these permissions are unchanged
     * @param entries the ledger's entry count when the permissions were last found to be current; -1 if they have not
     *     been checked yet
     */
    record Rights(Caller caller, List<Condition.Unchanged> basis, long entries) {}

    AccessGuard(
            CallerAuthenticator authenticator, Node node, RequestMetadata request, Caller caller, Executor executor) {
        this.authenticator = authenticator;
        this.node = node;
        this.request = request;
        this.executor = executor;
        this.rights = new Rights(caller, List.of(), -1);
    }

    /** Returns the whole database, restricted to the caller's permissions. */
    public GuardedStore store() {
        return new GuardedStore(node.store(), this);
    }

    /**
     * Returns this member's replica of one shard, including its system tables, restricted to the caller's permissions.
     * Use it only for reading.
     */
    public GuardedStore ledger(int shard) {
        return new GuardedStore(new LocalStore(node.ledger(shard)), this);
    }

    /**
     * Returns a reminder for an admin who has placed or released a legal hold to do the same in the predecessor
     * databases; see {@link Predecessors#reminders}. The server looks up the predecessors on its own behalf, so the
     * lookup is neither permission-checked nor logged.
     */
    public List<String> reminders(String what) {
        ReadPoint local = ReadPoint.NOW.consistency(Consistency.EVENTUAL, 0);
        return Predecessors.reminders(() -> Task.await(new LocalStore(node.ledger(0)).read(local)), what);
    }

    /** Returns the operations on principals, restricted to the caller's permissions. */
    public GuardedPrincipals principals() {
        return new GuardedPrincipals(authenticator, node, request, this);
    }

    /**
     * Returns whether the caller's credentials are still valid. Unlike {@link #now}, this also detects an expired
     * session or token.
     */
    public boolean isAdmitted() throws IOException {
        return authenticator.reauthenticate(request, caller()) != null;
    }

    /** Returns the caller with the permissions from the last check, which may be stale. */
    public Caller caller() {
        return rights.caller;
    }

    /**
     * Returns the caller with its permissions as of this member's current state. The permissions are therefore at least
     * as recent as any earlier read of the ledger that stores the principals.
     *
     * @throws UnauthorizedException if the caller's credentials were revoked, or the authentication settings no longer
     *     allow them
     */
    public Caller now() throws IOException {
        return rights().caller;
    }

    Rights rights() throws IOException {
        Rights known = rights;
        if (!authenticator.allows(known.caller)) {
            throw new UnauthorizedException(
                    "the cluster's authentication settings have become stricter: log in again", known.caller.id());
        }
        if (known.caller.principal() == null) {
            return known;
        }
        long entries = node.database().snapshot().sequence();
        for (Caller caller = known.caller; known.entries != entries; ) {
            long checked = caller.proof().entries();
            List<Condition.Unchanged> basis = new ArrayList<>(
                    node.principals().basis(caller.id(), caller.proof().token()));
            for (String group : caller.groups()) {
                basis.addAll(node.principals().basis(group, null));
            }
            if (basis.stream().allMatch(entry -> entry.sequence() < checked)) {
                known = new Rights(caller, basis, entries);
                rights = known;
            } else {
                Caller again = authenticator.reauthenticate(request, caller);
                if (again == null) {
                    throw new UnauthorizedException(
                            "the credentials were revoked, or their principal was removed", caller.id());
                }
                caller = again;
            }
        }
        return known;
    }

    /**
     * Waits until this member meets a consistency level, and then completes with the caller's current permissions. Use
     * this where the ledger cannot check the permissions atomically with the operation: before work in another member
     * or ledger, and before changes that cannot carry conditions.
     */
    public CompletableFuture<Caller> confirm(Consistency consistency, long maxLagMillis) {
        return caller().principal() == null
                ? Task.now(this::now)
                : Task.after(
                        Task.start(() -> node.awaitCurrent(consistency, maxLagMillis)),
                        executor,
                        () -> Task.now(this::now));
    }

    /**
     * Checks with a linearizable read that the caller is an admin, and returns the caller's principal id. Blocks until
     * the cluster has responded.
     */
    public String confirmAdmin() throws IOException {
        caller().requireAdmin();
        Caller caller = Task.await(confirm(Consistency.LINEARIZABLE, 0));
        caller.requireAdmin();
        return caller.id();
    }

    /**
     * Completes with the caller, whose permissions are recent enough to authorise a preceding read, or a following
     * write, in any ledger. An unsharded database needs no wait, because its one ledger has both the data and the
     * revocations. With shards, this waits for the local replica of shard 0, which stores the principals, to catch up.
     */
    public CompletableFuture<Caller> current(Consistency consistency, long maxLagMillis) {
        return node.shards() == null ? Task.now(this::now) : confirm(consistency, maxLagMillis);
    }

    /** Returns the executor for the parts of the request that may block. */
    public Executor threads() {
        return executor;
    }

    /**
     * Records in the read audit log ({@link ReadLog}) that the caller reads a key. Call this after the permission check
     * and before sending the response.
     *
     * @param how the kind of read, such as {@code get}
     */
    public void logRead(String how, TableName table, byte[] key) {
        authenticator.reads().record(request, caller(), how, table, key, KeyRange.all(), deferredReads);
    }

    /**
     * Records in the read audit log ({@link ReadLog}) that the caller reads a key range. Call this after the permission
     * check and before sending the response.
     *
     * @param how the kind of read, such as {@code scan}
     * @param table the table that is read; null if the read may reach any table
     */
    public void logRead(String how, @Nullable TableName table, KeyRange range) {
        authenticator.reads().record(request, caller(), how, table, null, range, deferredReads);
    }

    /**
     * Redirects the audit lines of subsequent reads to a buffer, which the caller later passes to
     * {@link ReadLog#enqueue}. While a buffer is set, only one thread at a time may read through this guard.
     *
     * @param lines the buffer; null to resume writing each line immediately
     */
    public void deferReads(@Nullable StringBuilder lines) {
        deferredReads = lines;
    }

    /** Records in the security log that the caller has made a change. */
    public void done(String what) {
        authenticator.trail().done(request, caller().id(), what);
    }
}
