package io.blockdb.bench.engine;

/**
 * Settings for opening a database.
 *
 * @param synced whether a put is on disk when it returns; if not, it survives the end of the process if the database
 *     supports that
 * @param writeOnce only for BlockDB: whether keys go to a write-once table, which looks up the key before a write
 * @param ascending only for LMDB: whether each key is larger than all before, so that it can be appended
 * @param valueSize size of the longest value, in bytes
 * @param memtableBytes size of a memtable, if there is one
 * @param cacheBytes size of the read cache, if the database has one
 * @param syncMillis only for BlockDB and the write-once variant of RocksDB: interval of background syncs for puts that
 *     are not synced
 */
record EngineSettings(
        boolean synced,
        boolean writeOnce,
        boolean ascending,
        int valueSize,
        long memtableBytes,
        long cacheBytes,
        long syncMillis) {
    /** Memtables of 64 MiB, and a background sync each second. */
    static EngineSettings of(int valueSize, long cacheBytes) {
        return new EngineSettings(false, false, false, valueSize, 64 << 20, cacheBytes, 1000);
    }

    /** The settings for a new database that a workload fills. */
    EngineSettings forFill(Workload workload, boolean inOrder) {
        return new EngineSettings(
                workload.synced(),
                workload == Workload.FILLRANDOMONCE,
                inOrder,
                valueSize,
                memtableBytes,
                cacheBytes,
                syncMillis);
    }
}
