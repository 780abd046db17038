package io.blockdb.raft;

import io.blockdb.db.Outcome;
import io.blockdb.raft.catchup.SnapshotInstaller;
import io.blockdb.raft.group.LedgerStateMachine;
import io.blockdb.raft.health.FaultMonitor;
import io.blockdb.raft.reads.LinearizableReads;
import io.blockdb.raft.signing.DivergenceDetector;
import io.blockdb.raft.writes.ProposalMerger;
import io.blockdb.raft.writes.Proposer;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the state machine's events, such as the outcome of each applied Raft entry, to the components of the replica
 * that wait for them.
 */
record ApplyDispatcher(
        Proposer proposer,
        ProposalMerger merger,
        LinearizableReads reads,
        DivergenceDetector agreement,
        SnapshotInstaller refill,
        FaultMonitor faults)
        implements LedgerStateMachine.Listener {
    @Override
    public void applied(long process, long number, @Nullable List<Outcome> outcomes) {
        faults.applied();
        merger.ended(process, number);
        proposer.applied(process, number, outcomes);
    }

    @Override
    public void reached(long term, long index) {
        proposer.reached(term);
        reads.reached(index);
        agreement.waiters.wake();
    }

    @Override
    public void skipped() {
        proposer.abandon();
        agreement.waiters.wake();
    }

    @Override
    public void differs() {
        agreement.compare();
    }

    @Override
    public boolean delayed(IOException cause, long backlogBytes) {
        return faults.delayed(cause, backlogBytes);
    }

    @Override
    public void failed(Throwable cause) {
        faults.fail(cause);
    }

    @Override
    public void needsBlocks(String leaderAddress) {
        refill.onInstallRequested(leaderAddress);
    }
}
