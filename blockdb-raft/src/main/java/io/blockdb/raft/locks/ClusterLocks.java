package io.blockdb.raft.locks;

import io.blockdb.locks.ActiveWrites;
import io.blockdb.locks.DistributedLocks;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTable;
import io.blockdb.locks.LockTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One member's part of the cluster's lock manager. It acquires the locks of this member's transactions on all members,
 * in the three steps that the package comment describes, and accepts the other members' lock connections.
 *
 * <p>Threading: one thread at a time calls {@link #tick}. The other methods are thread-safe. No method blocks.
 */
public final class ClusterLocks implements DistributedLocks {
    /**
     * The interval between calls of {@link #tick}. Timeouts are counted in ticks, so a process that was paused does not
     * time out other members when it resumes.
     */
    public static final long TICK_MILLIS = 250;

    /**
     * The timeout, in ticks, for a member's reply to a ping. It also applies to a lock request that the arbiter, the
     * member that orders all requests, has already granted.
     */
    static final int REPLY_TICKS = 4;

    /**
     * The lease, in ticks: how long a connection may be silent before its locks are released. It is half the timeout of
     * a wait for a lock.
     */
    static final int LEASE_TICKS = 20;

    private final LockHost host;
    private final Executor executor;
    private final LocalLocks local;
    private final Map<LockOwner, LockHolder> holders = new ConcurrentHashMap<>();
    private final Set<Acquisition> acquisitions = ConcurrentHashMap.newKeySet();

    /** The outgoing lock connections, by Raft id. They are created when this member first takes a lock. */
    private final Map<String, LockLink> links = new ConcurrentHashMap<>();

    private final Set<LockSession> sessions = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * Creates the lock manager of one member.
     *
     * @param executor resumes a transaction that has acquired its lock; it must not reject tasks
     * @param foreignBytesMax the most memory that other members' locks may use on this member
     */
    public ClusterLocks(LockHost host, Executor executor, long foreignBytesMax) {
        this.host = host;
        this.executor = executor;
        this.local = new LocalLocks(host::blocks, foreignBytesMax);
    }

    @Override
    public LockTable table() {
        return local.table;
    }

    @Override
    public ActiveWrites writes() {
        return local.writes;
    }

    @Override
    public CompletableFuture<Boolean> lock(LockOwner owner, LockTarget key) {
        Acquisition acquisition = new Acquisition(holders.computeIfAbsent(owner, LockHolder::new), key);
        acquisitions.add(acquisition);
        CompletableFuture<?> unused = acquisition.result.whenComplete((granted, failure) -> {
            acquisitions.remove(acquisition);
            acquisition.leaveQueue();
        });
        acquisition.queue();
        return acquisition.result;
    }

    /**
     * A lock request that waits in the queue of the arbiter, the member that orders all requests. The arbiter may have
     * changed since.
     */
    private record Queued(String arbiter, LockTicket ticket) {}

    /** The acquisition of one lock: queueing at the arbiter, locking on all members, and catching up. */
    private final class Acquisition {
        final CompletableFuture<Boolean> result = new CompletableFuture<>();
        private final LockHolder holder;
        private final LockTarget key;

        /** The request that waits at the arbiter, or null once it has its reply. */
        private volatile @Nullable Queued queued;

        /** The members' replies to {@link #enforce}, or null until the arbiter has granted the lock. */
        private volatile @Nullable List<CompletableFuture<OptionalLong>> replies;

        private final AtomicInteger replyTicks = new AtomicInteger();

        Acquisition(LockHolder holder, LockTarget key) {
            this.holder = holder;
            this.key = key;
        }

        /**
         * Step 1: queues for the lock at the arbiter. This is repeated if the arbiter changes or its connection ends.
         */
        void queue() {
            if (holder.released) {
                result.completeExceptionally(new CancellationException("the request for a lock was withdrawn"));
            }
            if (result.isDone()) {
                return;
            }
            String arbiter = arbiter();
            LockTicket ticket = request(arbiter, false);
            queued = new Queued(arbiter, ticket);
            CompletableFuture<?> unused = ticket.reply().whenComplete((granted, failure) -> {
                queued = null;
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (granted.isPresent()) {
                    enforce();
                } else {
                    queue();
                }
            });
            if (result.isDone()) {
                leaveQueue();
            }
        }

        void leaveQueue() {
            Queued current = queued;
            if (current != null) {
                current.ticket.withdrawal().run();
            }
        }

        /**
         * Step 2: locks the key on all members, ahead of their queues. An unresponsive member is not awaited, but still
         * gets the request in case it is merely slow.
         */
        private void enforce() {
            holder.keys.add(key);
            List<CompletableFuture<OptionalLong>> sent = new ArrayList<>();
            for (String member : otherMembers()) {
                CompletableFuture<OptionalLong> reply = request(member, true).reply();
                if (!responds(member)) {
                    reply.complete(OptionalLong.empty());
                }
                sent.add(reply);
            }
            sent.add(request(host.self(), true).reply());
            replies = sent;
            CompletableFuture<?> unused = CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new))
                    .whenComplete((all, failure) -> {
                        if (failure != null) {
                            result.completeExceptionally(failure);
                        } else {
                            catchUp(sent);
                        }
                    });
        }

        /**
         * Step 3: catches up if any member has applied more blocks, so that the transaction reads the key's last write.
         * A failure is ignored, because the commit detects a stale read.
         */
        private void catchUp(List<CompletableFuture<OptionalLong>> all) {
            long applied = host.blocks();
            boolean behind = all.stream().anyMatch(reply -> reply.join().orElse(0) > applied);
            CompletableFuture<Void> current = behind ? host.awaitCurrent() : CompletableFuture.completedFuture(null);
            CompletableFuture<?> unused = current.whenCompleteAsync((done, failure) -> result.complete(true), executor);
        }

        private LockTicket request(String member, boolean ahead) {
            return member.equals(host.self())
                    ? local.request(holder.owner, key, ahead)
                    : link(member).request(holder, key, ahead);
        }

        void tick(String arbiter) {
            Queued current = queued;
            List<CompletableFuture<OptionalLong>> awaited = replies;
            if (current != null && (holder.released || !current.arbiter.equals(arbiter))) {
                current.ticket.withdrawal().run();
            } else if (awaited != null && replyTicks.incrementAndGet() > REPLY_TICKS) {
                awaited.forEach(reply -> reply.complete(OptionalLong.empty()));
            }
        }
    }

    private String arbiter() {
        String self = host.self();
        return host.members().stream()
                .filter(member -> member.equals(self) || responds(member))
                .findFirst()
                .orElse(self);
    }

    private boolean responds(String member) {
        return !closed && link(member).responds();
    }

    private List<String> otherMembers() {
        String self = host.self();
        return closed
                ? List.of()
                : host.members().stream().filter(member -> !member.equals(self)).toList();
    }

    private LockLink link(String member) {
        return links.computeIfAbsent(member, id -> new LockLink(host, id, holders.values()));
    }

    /**
     * Releases a transaction's locks on all members. The other members are notified before the local release, so that
     * they receive the release before the next holder's request.
     */
    @Override
    public void releaseAll(LockOwner owner) {
        LockHolder holder = holders.remove(owner);
        if (holder != null) {
            holder.released = true;
            links.values().forEach(link -> link.release(holder));
        }
        local.table.releaseAll(owner);
    }

    /** Accepts a lock connection from another member, and returns the endpoint that receives its requests. */
    public LockEndpoint accept(LockEndpoint replies) {
        LockSession session = new LockSession(local, replies);
        sessions.add(session);
        if (closed) {
            session.close();
        }
        return session;
    }

    /** Handles all timeouts, and changes of the leader or the membership. Called every {@link #TICK_MILLIS}. */
    public void tick() {
        for (LockSession session : List.copyOf(sessions)) {
            if (session.tick()) {
                sessions.remove(session);
                session.close();
            }
        }
        if (links.isEmpty() && holders.isEmpty()) {
            return;
        }
        List<String> others = otherMembers();
        links.forEach((member, link) -> {
            if (!others.contains(member) && links.remove(member, link)) {
                link.close();
            }
        });
        others.forEach(member -> link(member).tick());
        String arbiter = arbiter();
        acquisitions.forEach(acquisition -> acquisition.tick(arbiter));
    }

    /**
     * Closes all lock connections. The other members then release this member's locks, and this member releases theirs.
     */
    public void close() {
        closed = true;
        links.values().forEach(LockLink::close);
        sessions.forEach(LockSession::close);
    }
}
