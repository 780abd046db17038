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
 * The settings of an open database. Immutable; each {@code with…} method returns a changed copy. Sizes are in bytes.
 *
 * <pre>{@code
 * Options options = Options.defaults().withMemtableSizeLimit(16 << 20).withWalSyncIntervalMillis(1000);
 * }</pre>
 *
 * <p>Threading: any thread.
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

    /** The defaults: create a missing database, sync each write before it returns, 64 MB memtables. */
    public static Options defaults() {
        return DEFAULTS;
    }

    /** A copy that a {@code with…} method may change. */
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

    /** Whether to create a database in a missing or empty directory. */
    public boolean createIfMissing() {
        return createIfMissing;
    }

    /** A copy with {@link #createIfMissing} set. */
    public Options withCreateIfMissing(boolean value) {
        Options copy = copy();
        copy.createIfMissing = value;
        return copy.checked();
    }

    /** Whether to open the database without changing any file. */
    public boolean readOnly() {
        return readOnly;
    }

    /** A copy with {@link #readOnly} set. */
    public Options withReadOnly(boolean value) {
        Options copy = copy();
        copy.readOnly = value;
        return copy.checked();
    }

    /**
     * Milliseconds between syncs. With 0, the default, each write is on disk before it returns. Otherwise a power
     * failure can lose the writes of that many milliseconds, although they have returned.
     */
    public long walSyncIntervalMillis() {
        return walSyncIntervalMillis;
    }

    /** A copy with {@link #walSyncIntervalMillis} set. */
    public Options withWalSyncIntervalMillis(long value) {
        Options copy = copy();
        copy.walSyncIntervalMillis = value;
        return copy.checked();
    }

    /** The most entries of one block, unless a single batch has more; 1 to 100,000. */
    public int blockchainBatchSize() {
        return blockchainBatchSize;
    }

    /** A copy with {@link #blockchainBatchSize} set. */
    public Options withBlockchainBatchSize(int value) {
        Options copy = copy();
        copy.blockchainBatchSize = value;
        return copy.checked();
    }

    /**
     * Memory for recent entries. When it is full, or other databases need the memory, they are flushed to an SSTable.
     */
    public long memtableSizeLimit() {
        return memtableSizeLimit;
    }

    /** A copy with {@link #memtableSizeLimit} set. */
    public Options withMemtableSizeLimit(long value) {
        Options copy = copy();
        copy.memtableSizeLimit = value;
        return copy.checked();
    }

    /** How many memtables may wait to be flushed before writers have to wait. */
    public int memtablesMax() {
        return memtablesMax;
    }

    /** A copy with {@link #memtablesMax} set. */
    public Options withMemtablesMax(int value) {
        Options copy = copy();
        copy.memtablesMax = value;
        return copy.checked();
    }

    /** Number of level-0 SSTables that starts a compaction; at least 2. Many reads start one earlier. */
    public int compactionThreshold() {
        return compactionThreshold;
    }

    /** A copy with {@link #compactionThreshold} set. */
    public Options withCompactionThreshold(int value) {
        Options copy = copy();
        copy.compactionThreshold = value;
        return copy.checked();
    }

    /** Approximate size of the SSTables that a compaction writes. */
    public long sstableSize() {
        return sstableSize;
    }

    /** A copy with {@link #sstableSize} set. */
    public Options withSstableSize(long value) {
        Options copy = copy();
        copy.sstableSize = value;
        return copy.checked();
    }

    /** The most SSTables that are kept open. */
    public int openSstablesMax() {
        return openSstablesMax;
    }

    /** A copy with {@link #openSstablesMax} set. */
    public Options withOpenSstablesMax(int value) {
        Options copy = copy();
        copy.openSstablesMax = value;
        return copy.checked();
    }

    /**
     * The most memory for cached pages of SSTables. The cache is smaller if those of all databases exceed the budget.
     */
    public long pageCacheSize() {
        return pageCacheSize;
    }

    /** A copy with {@link #pageCacheSize} set. */
    public Options withPageCacheSize(long value) {
        Options copy = copy();
        copy.pageCacheSize = value;
        return copy.checked();
    }

    /** Size of the ledger's segment files. */
    public long segmentSize() {
        return segmentSize;
    }

    /** A copy with {@link #segmentSize} set. */
    public Options withSegmentSize(long value) {
        Options copy = copy();
        copy.segmentSize = value;
        return copy.checked();
    }

    /** Whether full segments are packed in the background. Default: {@link Packing#AUTO}. */
    public Packing packing() {
        return packing;
    }

    /** A copy with {@link #packing} set. */
    public Options withPacking(Packing value) {
        Options copy = copy();
        copy.packing = Objects.requireNonNull(value, "packing");
        return copy.checked();
    }

    /** The most ledger segments that are kept open. */
    public int openSegmentsMax() {
        return openSegmentsMax;
    }

    /** A copy with {@link #openSegmentsMax} set. */
    public Options withOpenSegmentsMax(int value) {
        Options copy = copy();
        copy.openSegmentsMax = value;
        return copy.checked();
    }

    /** Values up to this size are also stored in the index; larger ones only in the ledger. */
    public int inlineValueLimit() {
        return inlineValueLimit;
    }

    /** A copy with {@link #inlineValueLimit} set. */
    public Options withInlineValueLimit(int value) {
        Options copy = copy();
        copy.inlineValueLimit = value;
        return copy.checked();
    }

    /**
     * Free disk space that writes do not use, in addition to the space needed to flush the memtables. It keeps the disk
     * from filling up.
     */
    public long diskReserve() {
        return diskReserve;
    }

    /** A copy with {@link #diskReserve} set. */
    public Options withDiskReserve(long value) {
        Options copy = copy();
        copy.diskReserve = value;
        return copy.checked();
    }

    /**
     * Speed at which an open database is continuously verified in the background, in bytes per second; 0 turns that
     * off. {@link Stats#scrub} has the results.
     */
    public long scrubBytesPerSecond() {
        return scrubBytesPerSecond;
    }

    /** A copy with {@link #scrubBytesPerSecond} set. */
    public Options withScrubBytesPerSecond(long value) {
        Options copy = copy();
        copy.scrubBytesPerSecond = value;
        return copy.checked();
    }

    /** The name of a new ledger in its checkpoints. The ledger's id follows the name (see {@link Origin}). */
    public String ledgerName() {
        return ledgerName;
    }

    /** A copy with {@link #ledgerName} set. */
    public Options withLedgerName(String value) {
        Options copy = copy();
        copy.ledgerName = value;
        return copy.checked();
    }

    /** Name of the node that owns the first key of a new ledger. */
    public String nodeName() {
        return nodeName;
    }

    /** A copy with {@link #nodeName} set. */
    public Options withNodeName(String value) {
        Options copy = copy();
        copy.nodeName = value;
        return copy.checked();
    }

    /**
     * File with the private key that signs checkpoints: PKCS#8, as PEM or DER. A new ledger uses it as its first key.
     * If null, the database generates a key and keeps it in the data directory.
     */
    public @Nullable Path signingKey() {
        return signingKey;
    }

    /** A copy with {@link #signingKey} set. */
    public Options withSigningKey(@Nullable Path value) {
        Options copy = copy();
        copy.signingKey = value;
        return copy.checked();
    }

    /**
     * The holder of a signing key outside the process, or null. A new ledger takes its newest key, and so does
     * {@link BlockDb#rotateKey}. With a signer, key files only sign for their successor. While it fails, nothing is
     * signed, and reads and writes go on. A database that is open read-only never calls it.
     */
    public @Nullable KeyHolder signer() {
        return signer;
    }

    /** A copy with {@link #signer} set. */
    public Options withSigner(@Nullable KeyHolder value) {
        Options copy = copy();
        copy.signer = value;
        return copy.checked();
    }

    /** The signer that {@link BlockDb#rotateKey} is to replace with another signer or with a key file, or null. */
    public @Nullable KeyHolder previousSigner() {
        return previousSigner;
    }

    /** A copy with {@link #previousSigner} set. */
    public Options withPreviousSigner(@Nullable KeyHolder value) {
        Options copy = copy();
        copy.previousSigner = value;
        return copy.checked();
    }

    /**
     * A second file that remembers the newest signed checkpoint. It should be outside the data directory, best on
     * another disk. It keeps a data directory that was restored from an old copy from signing a second history. Its
     * directory must exist, and each database needs its own file. Null if there is none.
     */
    public @Nullable Path anchorPath() {
        return anchorPath;
    }

    /** A copy with {@link #anchorPath} set. */
    public Options withAnchorPath(@Nullable Path value) {
        Options copy = copy();
        copy.anchorPath = value;
        return copy.checked();
    }

    /**
     * Milliseconds between signed checkpoints while there are new writes. With 0, checkpoints are signed only on
     * request and at close.
     */
    public long checkpointIntervalMillis() {
        return checkpointIntervalMillis;
    }

    /** A copy with {@link #checkpointIntervalMillis} set. */
    public Options withCheckpointIntervalMillis(long value) {
        Options copy = copy();
        copy.checkpointIntervalMillis = value;
        return copy.checked();
    }

    /**
     * The least milliseconds between two roots of a proved table. A proof of the present waits up to this long if the
     * table has just changed. Every root stays in the ledger.
     */
    public long rootPauseMillis() {
        return rootPauseMillis;
    }

    /** A copy with {@link #rootPauseMillis} set. */
    public Options withRootPauseMillis(long value) {
        Options copy = copy();
        copy.rootPauseMillis = value;
        return copy.checked();
    }

    /** Whether closing the database signs a checkpoint of the new writes, if that does not take long. */
    public boolean checkpointAtClose() {
        return checkpointAtClose;
    }

    /** A copy with {@link #checkpointAtClose} set. */
    public Options withCheckpointAtClose(boolean value) {
        Options copy = copy();
        copy.checkpointAtClose = value;
        return copy.checked();
    }

    /** Whether values are erased in the background when {@link Retention#eraseAfter} says so. Default: true. */
    public boolean backgroundErasure() {
        return backgroundErasure;
    }

    /** A copy with {@link #backgroundErasure} set. */
    public Options withBackgroundErasure(boolean value) {
        Options copy = copy();
        copy.backgroundErasure = value;
        return copy.checked();
    }

    /** Records how long operations take. By default nothing is measured. */
    public Timings timings() {
        return timings;
    }

    /** A copy with {@link #timings} set. */
    public Options withTimings(Timings value) {
        Options copy = copy();
        copy.timings = value;
        return copy.checked();
    }

    /** Memory and threads that the database shares with others; null if it uses the memory budget of the process. */
    public @Nullable Resources resources() {
        return resources;
    }

    /** A copy with {@link #resources} set. */
    public Options withResources(@Nullable Resources value) {
        Options copy = copy();
        copy.resources = value;
        return copy.checked();
    }

    /**
     * Says why the background erasure must pause now, or gives null.
     *
     * @hidden
     */
    @Internal
    public Supplier<@Nullable String> erasurePause() {
        return erasurePause;
    }

    /**
     * As {@link Retention#pauseWhile}, but from the moment at which the database opens. An empty reason stands for a
     * short and usual pause, which health does not report.
     *
     * @hidden
     */
    @Internal
    public Options withErasurePause(Supplier<@Nullable String> value) {
        Options copy = copy();
        copy.erasurePause = value;
        return copy.checked();
    }

    /** Returns true to cancel the opening of the database. */
    BooleanSupplier openingCancelled() {
        return openingCancelled;
    }

    /**
     * A copy whose opening can be cancelled, which is useful because rebuilding an index takes long. A cancelled open
     * throws {@link OpeningCancelledException}. The next open continues from there.
     *
     * @param value polled from any thread until the database is open; returns true to cancel
     */
    public Options withOpeningCancelled(BooleanSupplier value) {
        Options copy = copy();
        copy.openingCancelled = value;
        return copy.checked();
    }

    /** The file system, clock and randomness to use. */
    public Environment environment() {
        return environment;
    }

    /** A copy that takes the times of blocks and of expiry from another clock, for tests and simulations. */
    public Options withClock(InstantSource calendar) {
        return withEnvironment(environment.withCalendar(calendar));
    }

    /** A copy with {@link #environment} set. */
    public Options withEnvironment(Environment value) {
        Options copy = copy();
        copy.environment = value;
        return copy.checked();
    }

    /** The ledger's part of these options. */
    public LedgerOptions ledgerOptions() {
        return new LedgerOptions(segmentSize, inlineValueLimit, openSegmentsMax, diskReserve, readOnly);
    }

    /** All settings, for logs, except the environment, the timings, the shared resources and the cancellation. */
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
