package io.blockdb.raft;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.placement.ShardLocator;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;

/**
 * Routes calls of a Java interface to a replica of a given shard. A call runs on this server's replica if one serves,
 * and otherwise goes to another member by RPC. The interface must follow the rules of {@link Calls}.
 *
 * <p>Threading: thread-safe. Calls block.
 *
 * @param <T> the interface that every replica implements
 */
public final class ShardService<T> {
    /** How long a call keeps retrying to find a replica that serves the shard. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Class<T> type;
    private final BiFunction<Integer, RaftMember, T> implementation;
    private final Duration timeout;
    private final LocalReplicas local;
    private final ShardLocator locator;
    private final Calls calls;

    /**
     * One invocation of the service's interface.
     *
     * @param <T> the interface
     * @param <R> the result type
     */
    @FunctionalInterface
    public interface Call<T, R> {
        /** Invokes the interface on a local replica, or on the proxy of a remote one. */
        R on(T replica) throws IOException;
    }

    ShardService(
            Class<T> type,
            BiFunction<Integer, RaftMember, T> implementation,
            Duration timeout,
            LocalReplicas local,
            ShardLocator locator,
            Calls calls) {
        this.type = type;
        this.implementation = implementation;
        this.timeout = timeout;
        this.local = local;
        this.locator = locator;
        this.calls = calls;
    }

    /** Returns a view of this service whose remote calls have a different timeout. */
    public ShardService<T> within(Duration newTimeout) {
        return new ShardService<>(type, implementation, newTimeout, local, locator, calls);
    }

    /**
     * Registers the RPC handler for a shard. The handler accepts other members' calls only while this server's replica
     * of the shard accepts requests.
     */
    void serve(int shard) {
        calls.serve(type, shard, Calls.proxy(type, (proxy, method, arguments) -> {
            RaftMember member = local.acquire(shard);
            if (member == null) {
                throw new NotServedException("the member does not serve shard " + shard);
            }
            try {
                method.setAccessible(true);
                return method.invoke(implementation.apply(shard, member), arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            } finally {
                local.release(shard);
            }
        }));
    }

    /**
     * Makes an idempotent call. If a response is lost, the call is retried, possibly on another replica.
     *
     * @throws NotServedException if no replica responds. The call may have run nevertheless
     */
    public <R> R call(int shard, Call<T, R> call) throws IOException {
        return route(shard, true, call);
    }

    /**
     * Makes a call at most once: it is retried only while it has certainly not run.
     *
     * @throws NotServedException if the call has reached no replica
     * @throws OutcomeUnknownException if the response is lost
     */
    public <R> R callOnce(int shard, Call<T, R> call) throws IOException {
        return route(shard, false, call);
    }

    /**
     * Makes one attempt at a call to another member, preferably the shard's leader.
     *
     * @throws NotServedException if the call has reached no replica
     * @throws OutcomeUnknownException if the response is lost
     */
    public <R> R tryRemote(int shard, Call<T, R> call) throws IOException {
        List<Voter> holders = locator.holders(shard);
        if (holders.isEmpty()) {
            throw new NotServedException("no other member serves shard " + shard);
        }
        return callAt(holders.get(0), shard, call);
    }

    private <R> R callAt(Voter server, int shard, Call<T, R> call) throws IOException {
        return locator.callWhileReachable(server, shard, holder -> call.on(calls.at(holder, type, shard, timeout)));
    }

    private <R> R route(int shard, boolean idempotent, Call<T, R> call) throws IOException {
        long begin = System.nanoTime();
        String reason = "no member serves it";
        for (int attempt = 0;
                System.nanoTime() - begin < SEARCH_NANOS
                        && !Thread.currentThread().isInterrupted();
                attempt++) {
            RaftMember member = local.acquire(shard);
            List<Voter> holders = member == null ? locator.holders(shard) : List.of();
            try {
                if (member != null) {
                    return call.on(implementation.apply(shard, member));
                }
                if (!holders.isEmpty()) {
                    return callAt(holders.get(attempt % holders.size()), shard, call);
                }
            } catch (NotServedException | OutcomeUnknownException e) {
                if (!idempotent && e instanceof OutcomeUnknownException) {
                    throw e;
                }
                reason = String.valueOf(e.getMessage());
            } finally {
                if (member != null) {
                    local.release(shard);
                }
            }
            if (attempt + 1 >= holders.size()) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
        throw new NotServedException("shard " + shard + " is not available now: " + reason);
    }
}
