package io.blockdb.bench.engine;

import java.util.List;
import java.util.Map;

/** An engine of the long run. It takes entries of varying length, and returns ranges so that they can be checked. */
interface RangeEngine extends Engine {
    /** The first {@code count} entries at or after a key, or fewer at the end of the table. */
    List<Map.Entry<byte[], byte[]>> range(byte[] from, int count) throws Exception;

    /** Compresses the permanent log now, instead of in the background. Does nothing if the engine keeps no such log. */
    default void compressLog() throws Exception {}
}
