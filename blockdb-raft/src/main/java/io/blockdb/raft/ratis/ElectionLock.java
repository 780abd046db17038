package io.blockdb.raft.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Ratis patch "election under the lock": a proxy that makes Ratis's {@code LeaderElection} hold the division's lock
 * when it changes the term, vote or role. The election locks only an adapter of the division, while all other threads
 * lock the division itself. A candidate could therefore vote for itself while granting the same term's vote to another.
 * Both threads would write the vote file at once, and after a restart the member could vote again.
 */
record ElectionLock(RaftServer.Division division, Object election, Object adapter) implements InvocationHandler {
    /** The names of the adapter's methods that change the term, vote or role. */
    private static final Set<String> MUTATING_METHODS = Set.of("initElection", "changeToLeader", "rejected");

    /**
     * Installs the proxy in the division's running election, if it is not there yet. Must precede each outgoing vote or
     * pre-vote request. That is early enough, because an election increments the term only after a pre-vote, or when
     * the election starts. At the start, Ratis itself holds the division's lock.
     */
    static void install(RaftServer.Division division) throws IOException {
        Object election =
                ((AtomicReference<?>) Reflection.get(Reflection.call(division, "getRole"), "leaderElection")).get();
        if (election == null) {
            return;
        }
        Object adapter = Reflection.get(election, "server");
        Class<?> type = adapter.getClass();
        if (!Proxy.isProxyClass(type)) {
            ElectionLock lock = new ElectionLock(division, election, adapter);
            Reflection.set(
                    election, "server", Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), lock));
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        method.setAccessible(true);
        if (!MUTATING_METHODS.contains(method.getName())) {
            return PatchedRpc.call(adapter, method, arguments);
        }
        synchronized (division) {
            if (!(boolean) Reflection.call(election, "shouldRun")) {
                // Ratis ignores an exception from an election that it has already stopped.
                throw new IllegalStateException("the election has ended while it waited for the lock");
            }
            return PatchedRpc.call(adapter, method, arguments);
        }
    }
}
