package io.blockdb.raft;

import static io.blockdb.testing.Await.await;

import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/** The real disk, which can pretend to have less free space, and can hold up a ledger that grows. */
final class HookedDisk {
    static final long REAL = -1;

    volatile long free = REAL;

    /** The reserve of a member that starts with {@link #options}. */
    long reserve;

    private final Environment system = Environment.system();
    private volatile CompletableFuture<?> gate = CompletableFuture.completedFuture(null);
    private volatile String heldFiles = ".seg";
    private volatile boolean waiting;

    private final FileSystem files = (FileSystem) Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                long pretended = free;
                if (pretended != REAL && method.getName().equals("usableSpace")) {
                    return pretended;
                }
                if (method.getName().equals("create") && arguments[0].toString().contains(heldFiles)) {
                    waiting = !gate.isDone();
                    gate.join();
                }
                try {
                    return method.invoke(system.fileSystem(), arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            });

    Options options() {
        return Members.OPTIONS
                .withDiskReserve(reserve)
                .withEnvironment(new Environment(files, system.clock(), system.randomness()));
    }

    /** Whoever begins a segment of the ledger waits from now on. */
    void hold() {
        gate = new CompletableFuture<>();
    }

    /** As {@link #hold()}, for the files with another extension. */
    void hold(String extension) {
        heldFiles = extension;
        hold();
    }

    void awaitHeld() {
        await("the ledger begins a segment", () -> waiting);
    }

    void release() {
        gate.complete(null);
    }
}
