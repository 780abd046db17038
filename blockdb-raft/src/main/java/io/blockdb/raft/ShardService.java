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
 * An interface that every replica of every shard offers. A call goes to this server's replica if it has one, and
 * otherwise to another member. The interface must follow the rules of {@link Calls}.
 *
 * <p>Threading: any thread. Calls block.
 *
 * @param <T> the interface
 */
public final class ShardService<T> {
    /** How long a call looks for a replica. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Class<T> type;
    private final BiFunction<Integer, RaftMember, T> implementation;
    private final Duration patience;
    private final LocalReplicas local;
    private final ShardLocator locator;
    private final Calls calls;

    /**
     * A call of the interface.
     *
     * @param <T> the interface
     * @param <R> its result
     */
    @FunctionalInterface
    public interface Call<T, R> {
        /** Makes the call. */
        R on(T replica) throws IOException;
    }

    ShardService(
            Class<T> type,
            BiFunction<Integer, RaftMember, T> implementation,
            Duration patience,
            LocalReplicas local,
            ShardLocator locator,
            Calls calls) {
        this.type = type;
        this.implementation = implementation;
        this.patience = patience;
        this.local = local;
        this.locator = locator;
        this.calls = calls;
    }

    /** The same service for calls that wait another time for an answer. */
    public ShardService<T> within(Duration other) {
        return new ShardService<>(type, implementation, other, local, locator, calls);
    }

    /** Answers the calls of other members for a shard, whenever this server holds it. */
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
     * Makes a call that may run twice. If an answer is lost, another replica is asked.
     *
     * @throws NotServedException if no replica answers. The call may have run nevertheless
     */
    public <R> R call(int shard, Call<T, R> call) throws IOException {
        return route(shard, true, call);
    }

    /**
     * Makes a call that must not run twice.
     *
     * @throws NotServedException if it has reached no replica
     * @throws OutcomeUnknownException if its answer is lost
     */
    public <R> R callOnce(int shard, Call<T, R> call) throws IOException {
        return route(shard, false, call);
    }

    /**
     * Makes one attempt at a call to another member, which is the leader if that is known.
     *
     * @throws NotServedException if it has reached no replica
     * @throws OutcomeUnknownException if its answer is lost
     */
    public <R> R tryRemote(int shard, Call<T, R> call) throws IOException {
        List<Voter> holders = locator.holders(shard);
        if (holders.isEmpty()) {
            throw new NotServedException("no other member serves shard " + shard);
        }
        return callAt(holders.get(0), shard, call);
    }

    private <R> R callAt(Voter server, int shard, Call<T, R> call) throws IOException {
        return locator.callWhileReachable(server, shard, holder -> call.on(calls.at(holder, type, shard, patience)));
    }

    private <R> R route(int shard, boolean repeatable, Call<T, R> call) throws IOException {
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
                if (!repeatable && e instanceof OutcomeUnknownException) {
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
