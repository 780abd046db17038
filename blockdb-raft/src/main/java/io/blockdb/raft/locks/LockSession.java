package io.blockdb.raft.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.locks.DeadlockException;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTarget;
import io.blockdb.service.Task;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The receiving end of a lock connection. It holds the locks of another member's transactions in this member's lock
 * table, until they are released or the connection ends.
 *
 * <p>If this member has no memory left for a lock, it replies as if the lock were granted. Local writes to that key
 * then do not wait. That is better than failing a transaction that may never conflict with such a write.
 *
 * <p>Threading: one thread at a time calls {@link #accept}, and the other methods are thread-safe. Locks are never
 * requested or released while holding this object's monitor, because the lock table completes other waiters' futures.
 */
final class LockSession implements LockEndpoint {
    /** The estimated heap usage of a lock, excluding its key but including a share of its owner. */
    static final int LOCK_OVERHEAD_BYTES = 256;

    private final LocalLocks local;
    private final LockEndpoint replies;

    /** The requests that have no reply yet, by request number. */
    private final Map<Long, LockTicket> waiting = new ConcurrentHashMap<>();

    /** The local stand-ins for the other member's transactions, by transaction id. */
    @GuardedBy("this")
    private final Map<String, Proxy> proxies = new HashMap<>();

    /** The number of ticks since the last message, counted only while this session holds locks. */
    @GuardedBy("this")
    private int silentTicks;

    @GuardedBy("this")
    private boolean closed;

    /** Represents a remote transaction in the local lock table, with the bytes reserved for its locks. */
    private record Proxy(LockOwner owner, long bytes) {}

    LockSession(LocalLocks local, LockEndpoint replies) {
        this.local = local;
        this.replies = replies;
    }

    @Override
    public void accept(LockMessage message) {
        synchronized (this) {
            silentTicks = 0;
        }
        if (message instanceof LockMessage.Lock lock) {
            lock(lock);
        } else if (message instanceof LockMessage.Cancel cancel) {
            LockTicket ticket = waiting.get(cancel.request());
            if (ticket != null) {
                ticket.withdrawal().run();
            }
        } else if (message instanceof LockMessage.Release release) {
            release(release.transaction());
        } else if (message instanceof LockMessage.Ping) {
            replies.accept(new LockMessage.Pong());
        }
    }

    private void lock(LockMessage.Lock lock) {
        long request = lock.request();
        LockOwner owner = admit(lock);
        if (owner == null) {
            replies.accept(new LockMessage.Granted(request, local.blocks()));
            return;
        }
        LockTicket ticket = local.request(owner, LockTarget.key(lock.table(), lock.key()), lock.ahead());
        waiting.put(request, ticket);
        CompletableFuture<?> unused = ticket.reply().whenComplete((blocks, failure) -> {
            waiting.remove(request);
            if (failure == null) {
                blocks.ifPresent(applied -> replies.accept(new LockMessage.Granted(request, applied)));
            } else if (Task.cause(failure) instanceof DeadlockException deadlock) {
                replies.accept(new LockMessage.Deadlock(request, String.valueOf(deadlock.getMessage())));
            } else {
                // The lock table is full or this session has been closed. Let the transaction proceed without the lock.
                replies.accept(new LockMessage.Granted(request, local.blocks()));
            }
        });
    }

    /**
     * Reserves memory for a lock request, and returns the owner that represents its transaction. Returns null if the
     * memory budget is exhausted or the session is closed.
     */
    private synchronized @Nullable LockOwner admit(LockMessage.Lock lock) {
        long bytes = (long) lock.key().length + LOCK_OVERHEAD_BYTES;
        if (closed || !local.reserve(bytes)) {
            return null;
        }
        Proxy known = proxies.get(lock.transaction());
        Proxy proxy = known == null
                ? new Proxy(local.table.begin(local.table.nextAge(), lock.transaction()), bytes)
                : new Proxy(known.owner, known.bytes + bytes);
        proxies.put(lock.transaction(), proxy);
        return proxy.owner;
    }

    private void release(String transaction) {
        Proxy proxy;
        synchronized (this) {
            proxy = proxies.remove(transaction);
        }
        if (proxy != null) {
            local.free(proxy.bytes);
            local.table.releaseAll(proxy.owner);
        }
    }

    /** Counts a tick. Returns whether the session is over, because it was closed or its lease has expired. */
    synchronized boolean tick() {
        return closed || (!proxies.isEmpty() && ++silentTicks > ClusterLocks.LEASE_TICKS);
    }

    @Override
    public void close() {
        List<String> transactions;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            transactions = List.copyOf(proxies.keySet());
        }
        // Close the replies first. Releasing one transaction may grant a lock to the next, and that grant must not be
        // reported.
        replies.close();
        transactions.forEach(this::release);
    }
}
