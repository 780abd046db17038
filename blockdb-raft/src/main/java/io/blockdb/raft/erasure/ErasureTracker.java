package io.blockdb.raft.erasure;

import io.blockdb.db.Engine;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.LedgerStateMachine;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which members have removed an erased value from both their ledger and their Raft log. Querying a member
 * also prompts it to purge the value from its log.
 *
 * <p>Threading: thread-safe.
 */
public final class ErasureTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ErasureTracker.class);
    private static final long RESPONSE_TIMEOUT_MILLIS = 2_000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int OVERWRITTEN = 1;
    private static final int PURGED = 2;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Supplier<Engine> engine;
    private final Supplier<@Nullable LedgerStateMachine> stateMachine;
    private final LogPurger purge;

    public ErasureTracker(
            ReplicationGroup group,
            MemberChannels channels,
            Executor workers,
            Supplier<Engine> engine,
            Supplier<@Nullable LedgerStateMachine> stateMachine,
            LogPurger purge) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
        this.engine = engine;
        this.stateMachine = stateMachine;
        this.purge = purge;
    }

    /**
     * A request for the progress of one erasure on a member.
     *
     * @param sequence the sequence number of the erasure's entry in {@code _erasures}
     * @param index a Raft log index after which no entry contains the value
     */
    record StatusRequest(long sequence, long index) {
        byte[] encode() {
            return ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(sequence)
                    .putLong(index)
                    .array();
        }

        static StatusRequest decode(byte[] request) throws IOException {
            if (request.length != 2 * Long.BYTES) {
                throw new IOException("a question about an erasure has " + request.length + " bytes, expected 16");
            }
            ByteBuffer in = ByteBuffer.wrap(request);
            return new StatusRequest(in.getLong(), in.getLong());
        }
    }

    /**
     * Handles another member's {@link StatusRequest}. Returns one byte of flags that say whether this member has
     * overwritten the value and purged its log.
     */
    public byte[] answer(byte[] request) throws IOException {
        return new byte[] {(byte) state(StatusRequest.decode(request))};
    }

    private int state(StatusRequest statusRequest) {
        LedgerStateMachine machine = stateMachine.get();
        AppliedPoint applied = machine == null ? null : machine.applied();
        if (applied == null || applied.index() < statusRequest.index()) {
            return 0;
        }
        boolean purged = !purge.holds(statusRequest.index());
        if (!purged) {
            purge.eraseSoon(statusRequest.index());
        }
        return (engine.get().isOverwritten(statusRequest.sequence()) ? OVERWRITTEN : 0) | (purged ? PURGED : 0);
    }

    /**
     * Waits until all reachable members have completed an erasure, or the timeout expires, and returns each member's
     * progress. This member must already have applied the erasure.
     *
     * @param sequence the sequence number of the erasure's entry in {@code _erasures}
     */
    public List<MemberErasure> await(long sequence, long millis) {
        LedgerStateMachine machine = stateMachine.get();
        AppliedPoint erased = machine == null ? null : machine.erased();
        StatusRequest statusRequest = new StatusRequest(sequence, erased == null ? -1 : erased.index());
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        List<CompletableFuture<MemberErasure>> results = new ArrayList<>();
        for (RaftPeer peer : group.members().all()) {
            results.add(CompletableFuture.supplyAsync(() -> await(peer, statusRequest, end), workers));
        }
        return results.stream().map(CompletableFuture::join).toList();
    }

    private MemberErasure await(RaftPeer peer, StatusRequest statusRequest, long end) {
        String nodeId = Voter.nameOf(peer.getId());
        for (; ; ) {
            int state;
            try {
                state = group.isSelf(peer)
                        ? state(statusRequest)
                        : MemberService.erased(channels.to(peer), statusRequest.encode(), RESPONSE_TIMEOUT_MILLIS)[0];
            } catch (IOException e) {
                LOG.debug("{} does not say whether it has erased a value: {}", nodeId, e.toString());
                return new MemberErasure(nodeId, false, false, false);
            }
            MemberErasure known = new MemberErasure(nodeId, true, (state & OVERWRITTEN) != 0, (state & PURGED) != 0);
            if (known.done() || System.nanoTime() - end >= 0) {
                return known;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
