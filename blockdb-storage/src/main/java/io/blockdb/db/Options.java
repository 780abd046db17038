package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.Libraries;
import io.blockdb.io.Environment;
import io.blockdb.ledger.LedgerOptions;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.Origin;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The settings for opening a database. Each {@code with…} method returns a modified copy, and throws
 * {@link IllegalArgumentException} if the value is out of range. Sizes are in bytes.
 * <pre>{@code
 * Options options = Options.defaults().withMemtableSizeLimit(16 << 20).withWalSyncIntervalMillis(1000);
 * }</pre>
 *
 * <p>Threading: immutable and thread-safe.
 */
public final class Options implements Cloneable {
    static {
        Libraries.require("org.slf4j.Logger", "slf4j-api", "org.slf4j");
        Libraries.requireJackson();
    }

    private static final Options DEFAULTS = new Options();
    private static final long CHECKPOINT_INTERVAL_MILLIS_MAX = 365L * 24 * 60 * 60 * 1000;

    private boolean createIfMissing = true;
    private boolean readOnly = false;
    private long walSyncIntervalMillis = 0;
    private int blockchainBatchSize = 1000;
    private long memtableSizeLimit = 64 << 20;
    private int memtablesMax = 4;
    private int compactionThreshold = 4;
    private long sstableSize = 64 << 20;
    private int openSstablesMax = 512;
    private long pageCacheSize = 64 << 20;
    private long segmentSize = 128 << 20;
    private Packing packing = Packing.AUTO;
    private int openSegmentsMax = 128;
    private int inlineValueLimit = 512;
    private long diskReserve = 4 << 20;
    private long scrubBytesPerSecond = 0;
    private boolean backgroundErasure = true;
    private String ledgerName = Origin.DEFAULT_NAME;
    private String nodeName = "node1";
    private @Nullable Path signingKey = null;
    private @Nullable KeyHolder signer = null;
    private @Nullable KeyHolder previousSigner = null;
    private @Nullable Path anchorPath = null;
    private long checkpointIntervalMillis = 60_000;
    private boolean checkpointAtClose = true;
    private long rootPauseMillis = 200;
    private Timings timings = Timings.off();
    private @Nullable Resources resources = null;
    private BooleanSupplier openingCancelled = () -> false;
    private Supplier<@Nullable String> erasurePause = () -> null;
    private Environment environment = Environment.system();

    private Options() {}

    /**
     * Returns the default options. They create a missing database, sync each write before it returns, and use memtables
     * of 64 MiB.
     */
    public static Options defaults() {
        return DEFAULTS;
    }

    /** Returns a shallow copy, which a {@code with…} method modifies before returning it. */
    private Options copy() {
        try {
            return (Options) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    private Options checked() {
        require(walSyncIntervalMillis >= 0, "wal_sync_interval must not be negative", walSyncIntervalMillis);
        require(
                blockchainBatchSize >= 1 && blockchainBatchSize <= 100_000,
                "blockchain_batch_size must be 1 to 100000",
                blockchainBatchSize);
        require(
                memtableSizeLimit >= 4 << 10 && memtableSizeLimit <= 16L << 30,
                "memtable_size_limit must be 4 KB to 16 GB",
                memtableSizeLimit);
        require(memtablesMax >= 1 && memtablesMax <= 64, "memtables_max must be 1 to 64", memtablesMax);
        require(
                compactionThreshold >= 2 && compactionThreshold <= 100,
                "compaction_threshold must be 2 to 100",
                compactionThreshold);
        require(sstableSize >= 4 << 10 && sstableSize <= 1 << 30, "sstable_size must be 4 KB to 1 GB", sstableSize);
        require(openSstablesMax >= 1, "open_sstables_max must be at least 1", openSstablesMax);
        require(pageCacheSize >= 0, "page_cache_size must not be negative", pageCacheSize);
        require(segmentSize >= 4 << 10 && segmentSize <= 4L << 30, "segment_size must be 4 KB to 4 GB", segmentSize);
        require(openSegmentsMax >= 2, "open_segments_max must be at least 2", openSegmentsMax);
        require(
                inlineValueLimit >= 0 && inlineValueLimit <= 64 << 10,
                "inline_value_limit must be 0 to 64 KB",
                inlineValueLimit);
        require(diskReserve >= 0, "disk_reserve must not be negative", diskReserve);
        require(scrubBytesPerSecond >= 0, "scrub_bytes_per_second must not be negative", scrubBytesPerSecond);
        require(
                checkpointIntervalMillis >= 0 && checkpointIntervalMillis <= CHECKPOINT_INTERVAL_MILLIS_MAX,
                "checkpoint_interval must be 0 to 365 days",
                checkpointIntervalMillis);
        require(rootPauseMillis >= 0 && rootPauseMillis <= 10_000, "root_pause must be 0 to 10 s", rootPauseMillis);
        return this;
    }

    private static void require(boolean holds, String rule, long found) {
        if (!holds) {
            throw new IllegalArgumentException(rule + ", is " + found);
        }
    }

    /** Returns whether opening creates a database in a missing or empty directory. Default: true. */
    public boolean createIfMissing() {
        return createIfMissing;
    }

    /** Returns a copy that sets whether opening creates a database in a missing or empty directory. Default: true. */
    public Options withCreateIfMissing(boolean value) {
        Options copy = copy();
        copy.createIfMissing = value;
        return copy.checked();
    }

    /**
     * Returns whether the database is opened read-only. A read-only database modifies no file, and can be open while
     * another process writes. Default: false.
     */
    public boolean readOnly() {
        return readOnly;
    }

    /** Returns a copy that sets whether the database is opened read-only; see {@link #readOnly}. Default: false. */
    public Options withReadOnly(boolean value) {
        Options copy = copy();
        copy.readOnly = value;
        return copy.checked();
    }

    /**
     * Returns the interval between syncs of the write-ahead log, in milliseconds. With 0, the default, each write is
     * synced to disk before it returns. With a positive interval, writes return without waiting for a sync. They
     * survive a process crash, but a power failure can lose those of the last interval.
     */
    public long walSyncIntervalMillis() {
        return walSyncIntervalMillis;
    }

    /**
     * Returns a copy that sets the interval between syncs of the write-ahead log, in milliseconds. The default, 0,
     * syncs each write before it returns. A positive interval trades durability for speed; see
     * {@link #walSyncIntervalMillis}.
     */
    public Options withWalSyncIntervalMillis(long value) {
        Options copy = copy();
        copy.walSyncIntervalMillis = value;
        return copy.checked();
    }

    /**
     * Returns the maximum number of entries that group commit puts into one block. A single larger batch still gets one
     * block. Default: 1,000.
     */
    public int blockchainBatchSize() {
        return blockchainBatchSize;
    }

    /**
     * Returns a copy that sets the maximum number of entries that group commit puts into one block: 1 to 100,000.
     * Default: 1,000.
     */
    public Options withBlockchainBatchSize(int value) {
        Options copy = copy();
        copy.blockchainBatchSize = value;
        return copy.checked();
    }

    /**
     * Returns the size limit of the memtable (write buffer), in bytes. The memtable is flushed to an SSTable when it is
     * full, or earlier if other databases need the memory. Default: 64 MiB.
     */
    public long memtableSizeLimit() {
        return memtableSizeLimit;
    }

    /**
     * Returns a copy that sets the size limit of the memtable (write buffer), in bytes: 4 KiB to 16 GiB. Default: 64
     * MiB.
     */
    public Options withMemtableSizeLimit(long value) {
        Options copy = copy();
        copy.memtableSizeLimit = value;
        return copy.checked();
    }

    /** Returns how many full memtables may await flushing before writes stall. Default: 4. */
    public int memtablesMax() {
        return memtablesMax;
    }

    /** Returns a copy that sets how many full memtables may await flushing before writes stall: 1 to 64. Default: 4. */
    public Options withMemtablesMax(int value) {
        Options copy = copy();
        copy.memtablesMax = value;
        return copy.checked();
    }

    /**
     * Returns the number of level-0 SSTables that triggers a compaction. Heavy read traffic triggers one earlier.
     * Default: 4.
     */
    public int compactionThreshold() {
        return compactionThreshold;
    }

    /** Returns a copy that sets the number of level-0 SSTables that triggers a compaction: 2 to 100. Default: 4. */
    public Options withCompactionThreshold(int value) {
        Options copy = copy();
        copy.compactionThreshold = value;
        return copy.checked();
    }

    /** Returns the target size of the SSTables that compaction writes, in bytes. Default: 64 MiB. */
    public long sstableSize() {
        return sstableSize;
    }

    /**
     * Returns a copy that sets the target size of the SSTables that compaction writes, in bytes: 4 KiB to 1 GiB.
     * Default: 64 MiB.
     */
    public Options withSstableSize(long value) {
        Options copy = copy();
        copy.sstableSize = value;
        return copy.checked();
    }

    /** Returns the maximum number of SSTables that are kept open. Default: 512. */
    public int openSstablesMax() {
        return openSstablesMax;
    }

    /** Returns a copy that sets the maximum number of SSTables that are kept open, at least 1. Default: 512. */
    public Options withOpenSstablesMax(int value) {
        Options copy = copy();
        copy.openSstablesMax = value;
        return copy.checked();
    }

    /**
     * Returns the maximum size of the cache for SSTable pages, in bytes. The cache is smaller if the caches of all
     * databases together would exceed the process's memory budget. Default: 64 MiB.
     */
    public long pageCacheSize() {
        return pageCacheSize;
    }

    /**
     * Returns a copy that sets the maximum size of the cache for SSTable pages, in bytes; see {@link #pageCacheSize}.
     * Default: 64 MiB.
     */
    public Options withPageCacheSize(long value) {
        Options copy = copy();
        copy.pageCacheSize = value;
        return copy.checked();
    }

    /**
     * Returns the size in bytes at which a ledger segment file is sealed and a new one is started. Default: 128 MiB.
     */
    public long segmentSize() {
        return segmentSize;
    }

    /** Returns a copy that sets the size of the ledger's segment files, in bytes: 4 KiB to 4 GiB. Default: 128 MiB. */
    public Options withSegmentSize(long value) {
        Options copy = copy();
        copy.segmentSize = value;
        return copy.checked();
    }

    /**
     * Returns whether sealed ledger segments are compressed (packed) in the background. Default: {@link Packing#AUTO}.
     */
    public Packing packing() {
        return packing;
    }

    /**
     * Returns a copy that sets whether sealed ledger segments are compressed (packed) in the background. Default:
     * {@link Packing#AUTO}.
     */
    public Options withPacking(Packing value) {
        Options copy = copy();
        copy.packing = Objects.requireNonNull(value, "packing");
        return copy.checked();
    }

    /** Returns the maximum number of ledger segments that are kept open. Default: 128. */
    public int openSegmentsMax() {
        return openSegmentsMax;
    }

    /** Returns a copy that sets the maximum number of ledger segments that are kept open, at least 2. Default: 128. */
    public Options withOpenSegmentsMax(int value) {
        Options copy = copy();
        copy.openSegmentsMax = value;
        return copy.checked();
    }

    /**
     * Returns the size limit in bytes for values that are also stored inline in the index, which saves a ledger read.
     * Larger values are stored only in the ledger. Default: 512.
     */
    public int inlineValueLimit() {
        return inlineValueLimit;
    }

    /**
     * Returns a copy that sets the size limit in bytes for values that are also stored inline in the index: 0 to 64
     * KiB. Default: 512.
     */
    public Options withInlineValueLimit(int value) {
        Options copy = copy();
        copy.inlineValueLimit = value;
        return copy.checked();
    }

    /**
     * Returns the disk space in bytes that writes leave free, in addition to the space needed to flush the memtables.
     * It keeps the disk from filling up completely. Default: 4 MiB.
     */
    public long diskReserve() {
        return diskReserve;
    }

    /**
     * Returns a copy that sets the disk space in bytes that writes leave free; see {@link #diskReserve}. Default: 4
     * MiB.
     */
    public Options withDiskReserve(long value) {
        Options copy = copy();
        copy.diskReserve = value;
        return copy.checked();
    }

    /**
     * Returns the rate of scrubbing, the continuous background verification of an open database, in bytes per second.
     * The default, 0, disables it. {@link Stats#scrub} reports the results.
     */
    public long scrubBytesPerSecond() {
        return scrubBytesPerSecond;
    }

    /**
     * Returns a copy that sets the rate of background verification (scrubbing), in bytes per second. The default, 0,
     * disables it.
     */
    public Options withScrubBytesPerSecond(long value) {
        Options copy = copy();
        copy.scrubBytesPerSecond = value;
        return copy.checked();
    }

    /**
     * Returns the name of a newly created ledger. Its checkpoints show this name followed by the ledger's id (see
     * {@link Origin}). Default: {@code blockdb}.
     */
    public String ledgerName() {
        return ledgerName;
    }

    /**
     * Returns a copy that sets the name that a newly created ledger gets in its checkpoints; see {@link #ledgerName}.
     */
    public Options withLedgerName(String value) {
        Options copy = copy();
        copy.ledgerName = value;
        return copy.checked();
    }

    /**
     * Returns this node's name, which a new ledger records as the owner of its first signing key. Default:
     * {@code node1}.
     */
    public String nodeName() {
        return nodeName;
    }

    /**
     * Returns a copy that sets this node's name, which a new ledger records as the owner of its first signing key.
     * Default: {@code node1}.
     */
    public Options withNodeName(String value) {
        Options copy = copy();
        copy.nodeName = value;
        return copy.checked();
    }

    /**
     * Returns the file with the private key that signs checkpoints, in PKCS#8 format as PEM or DER. A new ledger uses
     * it as its first key. With null, the default, the database generates a key and stores it in the data directory.
     */
    public @Nullable Path signingKey() {
        return signingKey;
    }

    /**
     * Returns a copy that sets the file with the private key that signs checkpoints, or null for a generated key; see
     * {@link #signingKey}.
     */
    public Options withSigningKey(@Nullable Path value) {
        Options copy = copy();
        copy.signingKey = value;
        return copy.checked();
    }

    /**
     * Returns the external signer, which keeps the private key outside this process, or null (the default) if there is
     * none. A new ledger uses the signer's newest key, and {@link BlockDb#rotateKey} switches an existing ledger to
     * that key. While a signer is set, a private key in a file is used only during a rotation, to sign the handover to
     * the new key.
     *
     * <p>While the signer is unavailable, nothing is signed, but reads and writes continue. A read-only database never
     * calls the signer.
     */
    public @Nullable KeyHolder signer() {
        return signer;
    }

    /** Returns a copy that sets the external signer, such as a key in Vault, or null for none; see {@link #signer}. */
    public Options withSigner(@Nullable KeyHolder value) {
        Options copy = copy();
        copy.signer = value;
        return copy.checked();
    }

    /**
     * Returns the outgoing external signer, which {@link BlockDb#rotateKey} replaces with another signer or a key file.
     * Null, the default, if there is none.
     */
    public @Nullable KeyHolder previousSigner() {
        return previousSigner;
    }

    /**
     * Returns a copy that sets the outgoing external signer for a key rotation, or null for none; see
     * {@link #previousSigner}.
     */
    public Options withPreviousSigner(@Nullable KeyHolder value) {
        Options copy = copy();
        copy.previousSigner = value;
        return copy.checked();
    }

    /**
     * Returns the path of a second file that stores the newest signed checkpoint, or null (the default) if there is
     * none. The file prevents a data directory that was restored from an old copy from signing a divergent history.
     * Keep it outside the data directory, preferably on another disk. Its directory must exist, and each database needs
     * its own file.
     */
    public @Nullable Path anchorPath() {
        return anchorPath;
    }

    /**
     * Returns a copy that sets the path of a second file that stores the newest signed checkpoint, or null for none;
     * see {@link #anchorPath}.
     */
    public Options withAnchorPath(@Nullable Path value) {
        Options copy = copy();
        copy.anchorPath = value;
        return copy.checked();
    }

    /**
     * Returns the interval in milliseconds at which checkpoints are signed while there are new writes. With 0, they are
     * signed only on request and on closing. Default: 60,000.
     */
    public long checkpointIntervalMillis() {
        return checkpointIntervalMillis;
    }

    /**
     * Returns a copy that sets the interval in milliseconds at which checkpoints are signed, at most 365 days. With 0,
     * they are signed only on request and on closing. Default: 60,000.
     */
    public Options withCheckpointIntervalMillis(long value) {
        Options copy = copy();
        copy.checkpointIntervalMillis = value;
        return copy.checked();
    }

    /**
     * Returns the minimum interval between two Merkle roots of a proved table, in milliseconds. If the table has just
     * changed, a proof of its current state waits up to this long. A shorter interval grows the ledger faster, because
     * every root is stored in it. Default: 200.
     */
    public long rootPauseMillis() {
        return rootPauseMillis;
    }

    /**
     * Returns a copy that sets the minimum interval between two Merkle roots of a proved table, in milliseconds: 0 to
     * 10,000. See {@link #rootPauseMillis}.
     */
    public Options withRootPauseMillis(long value) {
        Options copy = copy();
        copy.rootPauseMillis = value;
        return copy.checked();
    }

    /**
     * Returns whether closing the database signs a checkpoint of the new writes. That is skipped if more than 64 MiB
     * would have to be read back first. Default: true.
     */
    public boolean checkpointAtClose() {
        return checkpointAtClose;
    }

    /**
     * Returns a copy that sets whether closing the database signs a checkpoint of the new writes; see
     * {@link #checkpointAtClose}. Default: true.
     */
    public Options withCheckpointAtClose(boolean value) {
        Options copy = copy();
        copy.checkpointAtClose = value;
        return copy.checked();
    }

    /**
     * Returns whether a background task erases values once they reach their table's {@link Retention#eraseAfter} age.
     * Default: true.
     */
    public boolean backgroundErasure() {
        return backgroundErasure;
    }

    /**
     * Returns a copy that sets whether a background task erases values once they reach their table's
     * {@link Retention#eraseAfter} age. Default: true.
     */
    public Options withBackgroundErasure(boolean value) {
        Options copy = copy();
        copy.backgroundErasure = value;
        return copy.checked();
    }

    /** Returns the latency histograms that the database records into. By default, nothing is measured. */
    public Timings timings() {
        return timings;
    }

    /** Returns a copy that enables latency measurements, which the database records into the given histograms. */
    public Options withTimings(Timings value) {
        Options copy = copy();
        copy.timings = value;
        return copy.checked();
    }

    /**
     * Returns the memory and threads that the database shares with other databases. With null, the default, it has its
     * own threads and uses the process's memory budget.
     */
    public @Nullable Resources resources() {
        return resources;
    }

    /**
     * Returns a copy that sets the memory and threads that the database shares with other databases, or null for none;
     * see {@link #resources}.
     */
    public Options withResources(@Nullable Resources value) {
        Options copy = copy();
        copy.resources = value;
        return copy.checked();
    }

    /**
     * Returns the callback that pauses background erasure. The callback returns the reason for the pause, or null while
     * erasure may run.
     *
     * @hidden
     */
    @Internal
    public Supplier<@Nullable String> erasurePause() {
        return erasurePause;
    }

    /**
     * Returns a copy with a callback that pauses background erasure by returning a non-null reason. Unlike
     * {@link Retention#pauseWhile}, this option takes effect as soon as the database opens. An empty reason denotes a
     * short, routine pause that health checks do not report.
     *
     * @hidden
     */
    @Internal
    public Options withErasurePause(Supplier<@Nullable String> value) {
        Options copy = copy();
        copy.erasurePause = value;
        return copy.checked();
    }

    /** Returns the supplier that is polled during opening, and cancels it by returning true. */
    BooleanSupplier openingCancelled() {
        return openingCancelled;
    }

    /**
     * Returns a copy with which opening the database can be cancelled, which is useful because rebuilding an index can
     * take a long time. A cancelled open throws {@link OpeningCancelledException}, and the next open resumes its work.
     *
     * @param value polled from any thread until the database is open; returns true to cancel
     */
    public Options withOpeningCancelled(BooleanSupplier value) {
        Options copy = copy();
        copy.openingCancelled = value;
        return copy.checked();
    }

    /**
     * Returns the file system, clock and source of randomness that the database uses. By default, these are the real
     * ones.
     */
    public Environment environment() {
        return environment;
    }

    /** Returns a copy that sets the clock that determines block timestamps and expiry, for tests and simulations. */
    public Options withClock(InstantSource calendar) {
        return withEnvironment(environment.withCalendar(calendar));
    }

    /**
     * Returns a copy that sets the file system, clock and source of randomness that the database uses, for tests and
     * simulations.
     */
    public Options withEnvironment(Environment value) {
        Options copy = copy();
        copy.environment = value;
        return copy.checked();
    }

    /** Returns the subset of these options that configures the ledger's files. */
    public LedgerOptions ledgerOptions() {
        return new LedgerOptions(segmentSize, inlineValueLimit, openSegmentsMax, diskReserve, readOnly);
    }

    /**
     * Returns the settings for logging, except the environment, the timings, the shared resources and the callbacks.
     */
    @Override
    public String toString() {
        return "Options["
                + "createIfMissing=" + createIfMissing
                + ", readOnly=" + readOnly
                + ", walSyncIntervalMillis=" + walSyncIntervalMillis
                + ", blockchainBatchSize=" + blockchainBatchSize
                + ", memtableSizeLimit=" + memtableSizeLimit
                + ", memtablesMax=" + memtablesMax
                + ", compactionThreshold=" + compactionThreshold
                + ", sstableSize=" + sstableSize
                + ", openSstablesMax=" + openSstablesMax
                + ", pageCacheSize=" + pageCacheSize
                + ", segmentSize=" + segmentSize
                + ", packing=" + packing
                + ", openSegmentsMax=" + openSegmentsMax
                + ", inlineValueLimit=" + inlineValueLimit
                + ", diskReserve=" + diskReserve
                + ", scrubBytesPerSecond=" + scrubBytesPerSecond
                + ", backgroundErasure=" + backgroundErasure
                + ", ledgerName=" + ledgerName
                + ", nodeName=" + nodeName
                + ", signingKey=" + signingKey
                + ", signer=" + signer
                + ", previousSigner=" + previousSigner
                + ", anchorPath=" + anchorPath
                + ", checkpointIntervalMillis=" + checkpointIntervalMillis
                + ", checkpointAtClose=" + checkpointAtClose
                + ", rootPauseMillis=" + rootPauseMillis
                + "]";
    }
}
