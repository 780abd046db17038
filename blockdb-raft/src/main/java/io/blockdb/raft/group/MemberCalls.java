package io.blockdb.raft.group;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * The blocking {@link MemberService} calls that members use to form, join and leave a group. The simulation overrides
 * them with its own network.
 */
public class MemberCalls {
    /** The timeout of a short status request to another member. */
    public static final long ANSWER_MILLIS = 1_000;
    /** The timeout of a change to the Raft configuration. */
    public static final long CHANGE_MILLIS = 30_000;

    private static final long CONFIRM_MILLIS = 5_000;

    /** The timeout of a leadership transfer, in which the leader may try several followers. */
    private static final long YIELD_MILLIS = 10_000;

    /** The timeout for notifying a server of its removal. Ratis takes about a second to leave a group. */
    private static final long DISMISS_MILLIS = 3_000;

    private final MemberChannels channels;

    public MemberCalls(MemberChannels channels) {
        this.channels = channels;
    }

    public MemberCalls ofShard(int shard) {
        return new MemberCalls(new MemberChannels(channels, shard));
    }

    public MemberInfo info(String address, long timeoutMillis) throws IOException {
        return MemberService.info(channels.to(address), timeoutMillis);
    }

    public MemberInfo confirm(String leader) throws IOException {
        return MemberService.confirm(channels.to(leader), CONFIRM_MILLIS);
    }

    public void add(String leader, MembershipChange change) throws IOException {
        MemberService.change(channels.to(leader), change, CHANGE_MILLIS);
    }

    public boolean replace(String leader, MembershipChange change) throws IOException {
        return MemberService.replace(channels.to(leader), change, CHANGE_MILLIS);
    }

    public void remove(RaftPeer leader, MembershipChange change) throws IOException {
        MemberService.change(channels.to(leader), change, CHANGE_MILLIS);
    }

    /** Asks a leader to transfer leadership to the member {@code to}, or to any follower if that is null. */
    public void yieldLeadership(String leader, String raftAddress, @Nullable String to) throws IOException {
        if (!MemberService.yieldLeadership(channels.to(raftAddress), to, YIELD_MILLIS)) {
            throw new MemberRefusedException("the leader '" + leader + "' runs an older release, which transfers"
                    + " leadership only when it stops. Stop it, and upgrade it");
        }
    }

    public void invite(String address, String inviter) throws IOException {
        MemberService.invite(channels.to(address), inviter, ANSWER_MILLIS);
    }

    public void notifyRemoved(RaftPeer member) throws IOException {
        MemberService.notifyRemoved(channels.to(member), DISMISS_MILLIS);
    }

    /**
     * Sleeps before a retry. Throws if the thread is interrupted, as a stopping member's workers are, because an
     * interrupted thread would retry without sleeping.
     */
    public void pause(long millis) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted while the members were changed");
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
