package io.blockdb.raft.simulation;

import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/** A fault that the product once had. The models bring it back, by taking the effect from its correction. */
enum Regression {
    NONE(""),
    /** The directory is not synced after a marker is deleted. */
    UNSYNCED_DELETION("a removed member comes back by itself"),
    /** A log is deleted where Ratis looks for it. */
    LOG_DELETED_IN_PLACE("Raft does not start with half a log"),
    /** A member does not notice that its own list lacks it. */
    WAITS_FOR_THE_TIMER("a removed member still serves");

    /** What the simulation must report. */
    final String violation;

    Regression(String violation) {
        this.violation = violation;
    }

    /** The disk as the product gets it. */
    FileSystem on(MemoryFileSystem disk) {
        if (this != UNSYNCED_DELETION && this != LOG_DELETED_IN_PLACE) {
            return disk;
        }
        AtomicBoolean deleted = new AtomicBoolean();
        Class<?>[] types = {FileSystem.class};
        return (FileSystem) Proxy.newProxyInstance(
                FileSystem.class.getClassLoader(), types, (proxy, method, arguments) -> {
                    String name = method.getName();
                    if (deleted.getAndSet(name.equals("delete"))
                            && name.equals("syncDirectory")
                            && this == UNSYNCED_DELETION) {
                        return null;
                    }
                    if (this == LOG_DELETED_IN_PLACE
                            && name.equals("move")
                            && arguments[0] instanceof Path log
                            && !log.endsWith("groups")) {
                        for (String file : disk.list(log.resolve("current"))) {
                            disk.delete(log.resolve("current").resolve(file));
                        }
                    }
                    try {
                        return method.invoke(disk, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
