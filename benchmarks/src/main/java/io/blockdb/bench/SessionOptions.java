package io.blockdb.bench;

/**
 * Options for running workloads.
 *
 * @param engine the engine to measure
 * @param settings settings for opening it
 * @param entries number of keys
 * @param seconds maximum time for a workload
 * @param syncedSeconds maximum time for a workload that syncs
 * @param seed seed for keys and values
 */
record SessionOptions(
        EngineKind engine, EngineSettings settings, long entries, double seconds, double syncedSeconds, long seed) {
    /** The same options with fewer entries, for a warm-up. */
    SessionOptions withEntries(long fewer, double atMostSeconds) {
        return new SessionOptions(
                engine,
                settings,
                Math.min(entries, fewer),
                Math.min(seconds, atMostSeconds),
                Math.min(syncedSeconds / 3, atMostSeconds),
                seed);
    }
}
