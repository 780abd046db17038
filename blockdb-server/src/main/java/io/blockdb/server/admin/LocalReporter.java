package io.blockdb.server.admin;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Erasure;
import io.blockdb.db.ShardReport;
import io.blockdb.db.Stats;
import io.blockdb.raft.calls.NotServedException;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.ReplicaStats;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import io.blockdb.service.LocalStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reports on this member's replica of a shard.
 *
 * <p>Threading: any thread.
 */
record LocalReporter(int shard, Node replica, IntegrityTracker integrity, NodeDuties work) implements Reporter {
    private static final long CATCH_UP_SECONDS = 5;
    private static final long PAGE_BYTES = 8 << 20;

    /** About the size of an erasure without its key and its reason. */
    private static final long ERASURE_BYTES = 200;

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

    /** The database, after it has caught up if it can. Reports also work without a majority. */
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
        List<Erasure> page = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        current().erasures(pendingOnly, erasure -> {
            if (erasure.erasedSequence() > afterSequence && bytes.get() < PAGE_BYTES) {
                page.add(erasure);
                bytes.addAndGet(
                        ERASURE_BYTES + erasure.key().length + erasure.reason().length());
            }
        });
        return new Reporter.Erasures(page, bytes.get() >= PAGE_BYTES);
    }

    @Override
    public Reporter.Indexes indexes() throws IOException {
        BlockDb db = current();
        return new Reporter.Indexes(db.indexes(), db.stats().entries());
    }
}
