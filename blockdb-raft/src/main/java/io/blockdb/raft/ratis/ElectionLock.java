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
 * Change "election under the lock": an election of Ratis locks an adapter of the server, and all other threads lock the
 * server itself. So a candidate could vote for itself while it granted the same vote to another. Both threads then
 * wrote the file of term and vote at once, and after a restart the member could vote again. This class stands between
 * an election and its adapter.
 */
record ElectionLock(RaftServer.Division division, Object election, Object adapter) implements InvocationHandler {
    /** The methods of the adapter that change term, vote or role. */
    private static final Set<String> CHANGES = Set.of("initElection", "changeToLeader", "rejected");

    /**
     * Must precede each request for a vote or pre-vote. That is early enough: an election raises the term only after a
     * pre-vote, or at its start, where Ratis holds the lock.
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
        if (!CHANGES.contains(method.getName())) {
            return PatchedRpc.call(adapter, method, arguments);
        }
        synchronized (division) {
            if (!(boolean) Reflection.call(election, "shouldRun")) {
                // Ratis ignores the failure of an election that it has ended.
                throw new IllegalStateException("the election has ended while it waited for the lock");
            }
            return PatchedRpc.call(adapter, method, arguments);
        }
    }
}
