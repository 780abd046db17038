package io.blockdb.raft.writes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.group.MemberThreads;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.upgrade.RulesVersionGate;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The proposer of a leader whose log never applies an entry. */
class ProposerTest {
    private final MemberThreads.SharedPools pools = new MemberThreads.SharedPools(ShardSettings.ONE_LEDGER);
    private final AtomicInteger appended = new AtomicInteger();
    private Proposer proposer;

    private static final class LeadingGroup extends ReplicationGroup {
        LeadingGroup() {
            super(0);
        }

        @Override
        public RaftPeer leader() {
            return RaftPeer.newBuilder().setId("a").build();
        }

        @Override
        public long term() {
            return 1;
        }

        @Override
        public boolean isSelf(RaftPeer peer) {
            return true;
        }
    }

    @AfterEach
    void stop() {
        pools.stop();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aProposalFailsIfTheProposerStopsWhileItIsBeingSent(boolean closes) {
        // The proposer calls this after checking that it is open, and before it registers the proposal.
        Supplier<String> pauseReason = () -> {
            if (closes) {
                proposer.close();
            } else {
                proposer.failAll(new IOException("the disk has failed"));
            }
            return "";
        };
        ProposalMerger merger = new ProposalMerger(
                (followers, bytes) -> {
                    appended.incrementAndGet();
                    return SubmitOutcome.UNKNOWN;
                },
                (nanos, task) -> {},
                () -> 0);
        ReplicationGroup group = new LeadingGroup();
        RulesVersionGate gate = new RulesVersionGate(group, null, null, null, null, null);
        proposer = new Proposer(group, null, merger, pauseReason, gate, null, null, new MemberThreads(pools), null);

        Operation put = new Operation.Put(TableName.of("t"), new byte[1], new byte[1], 0);
        CompletableFuture<?> write =
                proposer.replicate(List.of(new Batch("", List.of(put), List.of(Batch.NO_SALT), null)));
        assertEquals(0, appended.get());
        ExecutionException failure = assertThrows(ExecutionException.class, () -> write.get(1, TimeUnit.MINUTES));
        assertInstanceOf(ReadOnlyException.class, failure.getCause());
    }
}
