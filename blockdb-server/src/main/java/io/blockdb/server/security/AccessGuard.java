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
 * The rights of one caller while it is served. A caller is admitted once, but its request may wait: for its body, for a
 * lock, or until this member has caught up. So the rights are looked up again where they take effect.
 *
 * <p>Threading: any thread.
 */
public final class AccessGuard {
    private final CallerAuthenticator authenticator;
    private final Node node;
    private final RequestMetadata facts;
    private final Executor threads;
    private volatile Rights rights;
    private @Nullable StringBuilder deferredReads;

    /**
     * What a caller may do.
     *
     * @param basis the entries that say so
     * @param entries how many entries the ledger had when they were found to be the newest; -1 if never
     */
    record Rights(Caller caller, List<Condition.Unchanged> basis, long entries) {}

    AccessGuard(CallerAuthenticator authenticator, Node node, RequestMetadata facts, Caller caller, Executor threads) {
        this.authenticator = authenticator;
        this.node = node;
        this.facts = facts;
        this.threads = threads;
        this.rights = new Rights(caller, List.of(), -1);
    }

    /** All keys, as far as the caller may use them. */
    public GuardedStore store() {
        return new GuardedStore(node.store(), this);
    }

    /** This member's replica of one shard with its system tables, to read only. */
    public GuardedStore ledger(int shard) {
        return new GuardedStore(new LocalStore(node.ledger(shard)), this);
    }

    /** As {@link Predecessors#reminders}, after an admin has placed or released a hold. It is no read of the caller. */
    public List<String> reminders(String what) {
        ReadPoint local = ReadPoint.NOW.consistency(Consistency.EVENTUAL, 0);
        return Predecessors.reminders(() -> Task.await(new LocalStore(node.ledger(0)).read(local)), what);
    }

    /** The principals, as far as the caller may see and change them. */
    public GuardedPrincipals principals() {
        return new GuardedPrincipals(authenticator, node, facts, this);
    }

    /**
     * Whether the caller would still be admitted. Unlike {@link #now}, this notices that a session or a token has
     * expired.
     */
    public boolean isAdmitted() throws IOException {
        return authenticator.reauthenticate(facts, caller()) != null;
    }

    /** The caller as it was last seen. */
    public Caller caller() {
        return rights.caller;
    }

    /**
     * The caller as this member knows it now. That covers everything that was read before from the ledger of the
     * principals.
     *
     * @throws UnauthorizedException if its credentials have ended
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
                Caller again = authenticator.reauthenticate(facts, caller);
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
     * Asks the cluster, and completes with the caller as it is at least that current. It is for what another member or
     * another ledger will do, and for changes that have no conditions.
     */
    public CompletableFuture<Caller> confirm(Consistency consistency, long maxLagMillis) {
        return caller().principal() == null
                ? Task.now(this::now)
                : Task.after(
                        Task.start(() -> node.awaitCurrent(consistency, maxLagMillis)),
                        threads,
                        () -> Task.now(this::now));
    }

    /** Waits until the cluster has confirmed that the caller is an admin, and returns its id. */
    public String confirmAdmin() throws IOException {
        caller().requireAdmin();
        Caller caller = Task.await(confirm(Consistency.LINEARIZABLE, 0));
        caller.requireAdmin();
        return caller.id();
    }

    /**
     * Completes with the rights that hold for what was read before, or is written next, in any ledger. One ledger has
     * its revocations before the values that follow them. With shards, shard 0 must catch up first.
     */
    public CompletableFuture<Caller> current(Consistency consistency, long maxLagMillis) {
        return node.shards() == null ? Task.now(this::now) : confirm(consistency, maxLagMillis);
    }

    /** Runs the work of a request that may block. */
    public Executor threads() {
        return threads;
    }

    /**
     * Records in the {@link ReadLog} that the caller reads a key. Call it after the check of the right, and before the
     * answer.
     */
    public void logRead(String how, TableName table, byte[] key) {
        authenticator.reads().record(facts, caller(), how, table, key, KeyRange.all(), deferredReads);
    }

    /**
     * The same for a range.
     *
     * @param table null if the read may reach any table
     */
    public void logRead(String how, @Nullable TableName table, KeyRange range) {
        authenticator.reads().record(facts, caller(), how, table, null, range, deferredReads);
    }

    /**
     * Collects the lines of further reads for {@link ReadLog#enqueue}. Meanwhile only one thread at a time may read.
     *
     * @param lines null to write each line at once again
     */
    public void deferReads(@Nullable StringBuilder lines) {
        deferredReads = lines;
    }

    /** Records a change in the security log. */
    void done(String what) {
        authenticator.trail().done(facts, caller().id(), what);
    }
}
