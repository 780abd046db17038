package io.blockdb.bench.engine;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The common interface of all databases for the workloads. Each adapter uses its database like a user who wants good
 * performance, and returns keys and values in new arrays.
 *
 * <p>Whether a put is on disk when it returns is decided when the database is opened ({@link EngineSettings#synced}).
 *
 * <p>Threading: {@link #put} and {@link #get} from any thread, the others from one thread, while no other method
 * runs.
 */
interface Engine extends AutoCloseable {
    /** Puts a key. Neither array changes afterwards. */
    void put(byte[] key, byte[] value) throws Exception;

    /** Puts several keys, all or none. */
    void putBatch(byte[][] keys, byte[][] values) throws Exception;

    /** The value of a key, or null if there is none. */
    byte @Nullable [] get(byte[] key) throws Exception;

    /** Reads the first entry at or after a key and the {@code next} entries after it. Returns the number of entries. */
    int seek(byte[] key, int next) throws Exception;

    /** Reads all entries in order. Returns their number. */
    long scan() throws Exception;

    /** Flushes memory to disk, and waits until there is no background work. */
    void rest() throws Exception;

    /** Whether a background compaction is running or pending. False for databases without compaction. */
    default boolean isCompacting() throws Exception {
        return false;
    }

    @Override
    void close() throws IOException;
}
