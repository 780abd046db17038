package io.blockdb.raft.group;

import io.blockdb.raft.calls.MemberChannels;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftPeer;

/**
 * The calls of {@link MemberService} by which members come and go. The simulation overrides them with its own network.
 */
public class MemberCalls {
    public static final long ANSWER_MILLIS = 1_000;
    public static final long CHANGE_MILLIS = 30_000;
    private static final long CONFIRM_MILLIS = 5_000;

    /** Ratis takes about a second to leave a group. */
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

    public void invite(String address, String inviter) throws IOException {
        MemberService.invite(channels.to(address), inviter, ANSWER_MILLIS);
    }

    public void notifyRemoved(RaftPeer member) throws IOException {
        MemberService.notifyRemoved(channels.to(member), DISMISS_MILLIS);
    }

    /**
     * Waits before a call is repeated. A member that stops interrupts its workers, and such a thread does not sleep.
     */
    public void pause(long millis) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted while the members were changed");
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
