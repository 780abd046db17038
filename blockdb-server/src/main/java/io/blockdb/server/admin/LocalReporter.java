package io.blockdb.server.admin;

import io.blockdb.db.BlockDb;
import io.blockdb.db.ShardReport;
import io.blockdb.db.Stats;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.ReplicaStats;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import io.blockdb.service.LocalStore;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@link Reporter} for this member's own replica of a shard.
 *
 * <p>Threading: thread-safe.
 */
record LocalReporter(int shard, Node replica, IntegrityTracker integrity, NodeDuties work) implements Reporter {
    private static final long CATCH_UP_SECONDS = 5;
    private static final int PAGE_ERASURES = 10_000;

    @Override
    public Reporter.Condition condition() throws IOException {
        Stats stats = replica.stats();
        return new Reporter.Condition(
                ReplicaStats.of(shard, replica.nodeId(), stats), integrity.known(shard, stats.scrub()));
    }

    @Override
    public Reporter.DutyList duties() throws IOException {
        return new Reporter.DutyList(work.shardStatus(shard));
    }

    /**
     * Returns the replica's database, after waiting briefly for it to catch up with the leader. A failure to catch up
     * is ignored, so that reports also work without a quorum.
     */
    private BlockDb current() throws IOException {
        if (!replica.leaderId().isEmpty()) {
            replica.awaitCurrent(Consistency.LINEARIZABLE, 0)
                    .copy()
                    .orTimeout(CATCH_UP_SECONDS, TimeUnit.SECONDS)
                    .exceptionally(failure -> null)
                    .join();
        }
        return replica.database();
    }

    @Override
    public ShardReport verify(Reporter.Scope scope) throws IOException {
        BlockDb db = current();
        try {
            return ShardReport.of(
                    shard, LocalStore.ledgerOf(db), replica.nodeId(), integrity.verify(db, scope.parsed()));
        } catch (UnavailableException | IllegalStateException e) {
            throw new NotServedException(replica.nodeId() + " cannot verify it now: " + e.getMessage());
        }
    }

    @Override
    public Reporter.Erasures erasures(boolean pendingOnly, long afterSequence) throws IOException {
        ErasurePage page = erasurePage(pendingOnly, Long.MAX_VALUE, afterSequence + 1, PAGE_ERASURES);
        return new Reporter.Erasures(page.erasures(), page.next() >= 0);
    }

    @Override
    public ErasurePage erasurePage(boolean pendingOnly, long pendingFrom, long from, int countMax) throws IOException {
        return current().erasurePage(pendingOnly, pendingFrom, from, countMax);
    }

    @Override
    public Reporter.Indexes indexes() throws IOException {
        BlockDb db = current();
        return new Reporter.Indexes(db.indexes(), db.stats().entries());
    }
}
