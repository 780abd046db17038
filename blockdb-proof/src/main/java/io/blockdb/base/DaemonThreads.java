package io.blockdb.base;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates named daemon threads, which do not keep the JVM alive.
 *
 * @hidden
 */
@Internal
public final class DaemonThreads {
    private DaemonThreads() {}

    /** Starts a daemon thread that runs the task, and returns it. */
    public static Thread start(String name, Runnable task) {
        Thread thread = named(name).newThread(task);
        thread.start();
        return thread;
    }

    /** Returns a factory for daemon threads that all have the given name. */
    public static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Returns a factory for daemon threads that are named with the prefix and a counter, starting at 1. */
    public static ThreadFactory numbered(String prefix) {
        AtomicInteger number = new AtomicInteger();
        return task -> named(prefix + number.incrementAndGet()).newThread(task);
    }
}
