package io.blockdb.testing;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Closes several things at the same time. Each member of a cluster needs a second to stop, in which it only waits. */
public final class Together {
    private Together() {}

    /** Returns when all are closed, and throws the first failure. */
    public static void close(Collection<? extends AutoCloseable> all) throws IOException {
        List<FutureTask<Boolean>> closing = all.stream().map(Together::start).toList();
        IOException failure = null;
        for (FutureTask<Boolean> each : closing) {
            try {
                each.get();
            } catch (ExecutionException | InterruptedException e) {
                failure = failure == null ? new IOException("closing has failed", e) : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private static FutureTask<Boolean> start(AutoCloseable one) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            one.close();
            return true;
        });
        new Thread(task, "closing").start();
        return task;
    }
}
