package io.blockdb.raft.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.locks.DeadlockException;
import io.blockdb.locks.LockTarget;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The requesting end of the lock connection to one other member. It also acts as the failure detector for that member.
 *
 * <p>The link is <i>down</i> from the end of a connection until the member replies to a ping on a new connection.
 * Requests are dropped meanwhile, so that none accumulate for an unavailable member. When the link is up again, all
 * current locks are sent again.
 *
 * <p>Threading: thread-safe. Messages are sent while holding this object's monitor, which orders them. Futures are
 * completed outside the monitor.
 */
final class LockLink {
    private static final int NO_PING = -1;

    private final LockHost host;
    private final String member;

    /** A live view of the local transactions that have requested cluster-wide locks. */
    private final Collection<LockHolder> holders;

    /** The futures of the requests that have no reply yet, by request number. */
    @GuardedBy("this")
    private final Map<Long, CompletableFuture<OptionalLong>> waiting = new HashMap<>();

    @GuardedBy("this")
    private long requests;

    /** The current connection, or null while none is open. */
    @GuardedBy("this")
    private @Nullable Connection connection;

    @GuardedBy("this")
    private boolean down;

    /** Whether the link has been closed permanently. */
    @GuardedBy("this")
    private boolean closed;

    /** The number of ticks since the unanswered ping was sent, or {@link #NO_PING} if none is outstanding. */
    @GuardedBy("this")
    private int pingTicks = NO_PING;

    /** Receives the replies on one connection. Replies on an abandoned connection have no effect. */
    private final class Connection implements LockEndpoint {
        private @Nullable LockEndpoint requestEnd;

        @Override
        public void accept(LockMessage reply) {
            if (reply instanceof LockMessage.Granted granted) {
                complete(granted.request(), OptionalLong.of(granted.blocks()));
            } else if (reply instanceof LockMessage.Deadlock deadlock) {
                CompletableFuture<OptionalLong> rejected = take(deadlock.request());
                if (rejected != null) {
                    rejected.completeExceptionally(DeadlockException.ofOtherMember(deadlock.description()));
                }
            } else if (reply instanceof LockMessage.Pong) {
                onPong(this);
            }
        }

        @Override
        public void close() {
            disconnect(this);
        }
    }

    LockLink(LockHost host, String member, Collection<LockHolder> holders) {
        this.host = host;
        this.member = member;
        this.holders = holders;
    }

    /**
     * Returns whether the member is considered responsive, which it is until a connection fails or a ping times out.
     */
    synchronized boolean responds() {
        return !down && pingTicks < ClusterLocks.REPLY_TICKS;
    }

    /**
     * Sends a {@link LockMessage.Lock}. The ticket's reply is immediately empty if the link is down or the transaction
     * has ended.
     */
    synchronized LockTicket request(LockHolder holder, LockTarget key, boolean ahead) {
        if (down || holder.released) {
            return new LockTicket(CompletableFuture.completedFuture(OptionalLong.empty()), () -> {});
        }
        long request = sendLock(holder, key, ahead);
        CompletableFuture<OptionalLong> reply = new CompletableFuture<>();
        waiting.put(request, reply);
        // Forget the request however its future completes, because a caller that stops waiting completes the future
        // directly.
        CompletableFuture<?> unused = reply.whenComplete((blocks, failure) -> forget(request));
        return new LockTicket(reply, () -> withdraw(request));
    }

    @GuardedBy("this")
    private long sendLock(LockHolder holder, LockTarget key, boolean ahead) {
        long request = requests++;
        send(new LockMessage.Lock(
                request, holder.owner.name(), key.table(), Objects.requireNonNull(key.from()), ahead));
        return request;
    }

    private synchronized void forget(long request) {
        waiting.keySet().remove(request);
    }

    private void withdraw(long request) {
        synchronized (this) {
            if (waiting.containsKey(request)) {
                send(new LockMessage.Cancel(request));
            }
        }
        complete(request, OptionalLong.empty());
    }

    /** Asks the member to release a transaction's locks. {@link LockHolder#released} must already be set. */
    synchronized void release(LockHolder holder) {
        if (connection != null && !down) {
            send(new LockMessage.Release(holder.owner.name()));
        }
    }

    private void complete(long request, OptionalLong blocks) {
        CompletableFuture<OptionalLong> reply = take(request);
        if (reply != null) {
            reply.complete(blocks);
        }
    }

    private synchronized @Nullable CompletableFuture<OptionalLong> take(long request) {
        return waiting.remove(request);
    }

    @GuardedBy("this")
    private void send(LockMessage message) {
        Connection open = connection;
        if (open == null) {
            open = new Connection();
            open.requestEnd = host.connect(member, open);
            connection = open;
            if (!down) {
                sendAllLocks();
            }
        }
        Objects.requireNonNull(open.requestEnd).accept(message);
    }

    @GuardedBy("this")
    private void sendAllLocks() {
        for (LockHolder holder : holders) {
            for (LockTarget key : holder.keys) {
                long unused = sendLock(holder, key, true);
            }
        }
    }

    private synchronized void onPong(Connection from) {
        if (from == connection) {
            pingTicks = NO_PING;
            if (down) {
                down = false;
                sendAllLocks();
            }
        }
    }

    /**
     * Sends a ping to renew the lease while there are locks, or to probe a member that is down. Closes a connection
     * whose ping has been unanswered for the whole lease.
     */
    void tick() {
        Connection silent = null;
        synchronized (this) {
            if (pingTicks != NO_PING) {
                silent = ++pingTicks > ClusterLocks.LEASE_TICKS ? connection : null;
            } else if (!closed && (down || !holders.isEmpty())) {
                pingTicks = 0;
                send(new LockMessage.Ping());
            }
        }
        if (silent != null) {
            disconnect(silent);
        }
    }

    private void disconnect(Connection ended) {
        List<CompletableFuture<OptionalLong>> unanswered;
        LockEndpoint requestEnd;
        synchronized (this) {
            if (ended != connection) {
                return;
            }
            requestEnd = Objects.requireNonNull(ended.requestEnd);
            connection = null;
            down = true;
            pingTicks = NO_PING;
            unanswered = List.copyOf(waiting.values());
            waiting.clear();
        }
        requestEnd.close();
        unanswered.forEach(reply -> reply.complete(OptionalLong.empty()));
    }

    /** Closes the link permanently. The other member then releases all of this member's locks. */
    void close() {
        Connection open;
        synchronized (this) {
            closed = true;
            down = true;
            open = connection;
        }
        if (open != null) {
            disconnect(open);
        }
    }
}
