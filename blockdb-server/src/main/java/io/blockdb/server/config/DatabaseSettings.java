package io.blockdb.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The table {@code [database]}: the data directory and the storage engine. The ranges match
 * {@link io.blockdb.db.Options}.
 */
final class DatabaseSettings {
    private static final String SECTION = "database";
    private static final long KB = 1L << 10;
    private static final long GB = 1L << 30;
    private static final long TB = 1L << 40;

    static final Setting<Path> DATA_DIR = new Setting<>(
                    SECTION,
                    "data_dir",
                    SettingTypes.file(),
                    "./blockdb_data",
                    "The data directory. It is created if it does not exist.")
            .flag("-d", "--data-dir")
            .variable("BLOCKDB_DATA_DIR");
    static final Setting<Long> MEMTABLE_SIZE_LIMIT = new Setting<>(
                    SECTION,
                    "memtable_size_limit",
                    SettingTypes.size(4 * KB, 16 * GB, true),
                    "64MB",
                    "Memory for recent entries before they are flushed to disk, in bytes or as text such as \"64MB\".")
            .flag("--memtable-size")
            .variable("BLOCKDB_MEMTABLE_SIZE");
    static final Setting<Integer> MEMTABLES_MAX = new Setting<>(
            SECTION,
            "memtables_max",
            SettingTypes.whole(1, 64),
            "4",
            "Number of memtables that may wait to be flushed. When there are more, writers wait.");
    static final Setting<Duration> WAL_SYNC_INTERVAL = new Setting<>(
                    SECTION,
                    "wal_sync_interval",
                    SettingTypes.time(Duration.ZERO, Duration.ofHours(1), Duration.ofMillis(1)),
                    "0",
                    "0 syncs every write to disk before it is acknowledged. Otherwise the time in milliseconds between syncs:",
                    "a power failure may lose the writes acknowledged in that time.")
            .flag("--wal-sync-interval")
            .variable("BLOCKDB_WAL_SYNC_INTERVAL");
    static final Setting<Integer> COMPACTION_THRESHOLD = new Setting<>(
                    SECTION,
                    "compaction_threshold",
                    SettingTypes.whole(2, 100),
                    "4",
                    "Number of SSTables in level 0 that starts a compaction. Many reads start one earlier.")
            .flag("--compaction-threshold")
            .variable("BLOCKDB_COMPACTION_THRESHOLD");
    static final Setting<Integer> BLOCKCHAIN_BATCH_SIZE = new Setting<>(
                    SECTION,
                    "blockchain_batch_size",
                    SettingTypes.whole(1, 100_000),
                    "1000",
                    "Maximum number of entries in a block. A batch is never split, so it may exceed this.")
            .flag("--blockchain-batch-size")
            .variable("BLOCKDB_BLOCKCHAIN_BATCH_SIZE");
    static final Setting<Long> SSTABLE_SIZE = new Setting<>(
            SECTION,
            "sstable_size",
            SettingTypes.size(4 * KB, GB, false),
            "64MB",
            "Approximate size of the SSTables that a compaction writes.");
    static final Setting<Integer> OPEN_SSTABLES_MAX = new Setting<>(
            SECTION,
            "open_sstables_max",
            SettingTypes.whole(1, 100_000),
            "512",
            "Maximum number of SSTables kept open. Each takes a file descriptor.");
    static final Setting<Long> PAGE_CACHE_SIZE = new Setting<>(
            SECTION,
            "page_cache_size",
            SettingTypes.size(0, TB, false),
            "64MB",
            "Heap memory for caching pages of SSTables.");
    static final Setting<Long> SEGMENT_SIZE = new Setting<>(
            SECTION,
            "segment_size",
            SettingTypes.size(4 * KB, 4 * GB, false),
            "128MB",
            "Size of a ledger file (segment).");
    static final Setting<Integer> OPEN_SEGMENTS_MAX = new Setting<>(
            SECTION,
            "open_segments_max",
            SettingTypes.whole(2, 100_000),
            "128",
            "Maximum number of ledger files kept open.");
    static final Setting<Long> INLINE_VALUE_LIMIT = new Setting<>(
            SECTION,
            "inline_value_limit",
            SettingTypes.size(0, 64 * KB, false),
            "512B",
            "Values up to this size are also stored in the index, where they are read faster. Larger ones are in the ledger only.");
    static final Setting<Long> DISK_RESERVE = new Setting<>(
            SECTION,
            "disk_reserve",
            SettingTypes.size(0, TB, false),
            "4MB",
            "Free disk space that writes never use, in addition to what flushing the memtables needs.");
    static final Setting<Long> DISK_WATERMARK = new Setting<>(
            SECTION,
            "disk_watermark",
            SettingTypes.size(0, TB, false),
            "128MB",
            "With less free disk space than this, writes are refused with status 507. They resume when there is space again.");
    static final Setting<Optional<Path>> SIGNING_KEY = new Setting<>(
                    SECTION,
                    "signing_key",
                    SettingTypes.fileOrNone(),
                    "",
                    "File of the private key that signs checkpoints (PKCS #8). \"\" uses a key that is generated for the ledger and",
                    "directory.")
            .variable("BLOCKDB_SIGNING_KEY");
    static final Setting<Optional<Path>> ANCHOR_PATH = new Setting<>(
                    SECTION,
                    "anchor_path",
                    SettingTypes.fileOrNone(),
                    "",
                    "A second file, preferably on another disk, that records the newest signed checkpoint. It prevents a data",
                    "directory restored from an old backup from signing a conflicting history. \"\" turns it off.")
            .variable("BLOCKDB_ANCHOR_PATH");
    static final Setting<Duration> CHECKPOINT_INTERVAL = new Setting<>(
                    SECTION,
                    "checkpoint_interval",
                    SettingTypes.time(Duration.ZERO, Duration.ofDays(365), Duration.ofSeconds(1)),
                    "60",
                    "Seconds between signed checkpoints while there are writes. 0 signs only on request.")
            .variable("BLOCKDB_CHECKPOINT_INTERVAL");
    static final Setting<Boolean> CHECKPOINT_AT_CLOSE = new Setting<>(
            SECTION,
            "checkpoint_at_close",
            SettingTypes.yesOrNo(),
            "true",
            "Whether the server signs a checkpoint when it stops.");
    static final Setting<Long> SCRUB_BYTES_PER_SECOND = new Setting<>(
            SECTION,
            "scrub_bytes_per_second",
            SettingTypes.size(0, TB, false),
            "0B",
            "Rate at which the database is continuously verified in the background. \"0B\" turns it off.");
    static final Setting<Boolean> BACKGROUND_ERASURE = new Setting<>(
            SECTION,
            "background_erasure",
            SettingTypes.yesOrNo(),
            "true",
            "Whether the server erases values that are older than their table's --erase-after. Switch it off on all",
            "members after a restore, until the legal holds are placed again.");
    static final Setting<Optional<Path>> BACKUP_DIR = new Setting<>(
            SECTION,
            "backup_dir",
            SettingTypes.fileOrNone(),
            "",
            "Directory for backups requested over HTTP. \"\" refuses such requests.");

    static final List<Setting<?>> ALL = List.of(
            DATA_DIR,
            MEMTABLE_SIZE_LIMIT,
            MEMTABLES_MAX,
            WAL_SYNC_INTERVAL,
            COMPACTION_THRESHOLD,
            BLOCKCHAIN_BATCH_SIZE,
            SSTABLE_SIZE,
            OPEN_SSTABLES_MAX,
            PAGE_CACHE_SIZE,
            SEGMENT_SIZE,
            OPEN_SEGMENTS_MAX,
            INLINE_VALUE_LIMIT,
            DISK_RESERVE,
            DISK_WATERMARK,
            SIGNING_KEY,
            ANCHOR_PATH,
            CHECKPOINT_INTERVAL,
            CHECKPOINT_AT_CLOSE,
            SCRUB_BYTES_PER_SECOND,
            BACKGROUND_ERASURE,
            BACKUP_DIR);

    private DatabaseSettings() {}

    static ServerConfig.Database config(SettingValues values) {
        return new ServerConfig.Database(
                values.get(DATA_DIR),
                values.get(MEMTABLE_SIZE_LIMIT),
                values.get(MEMTABLES_MAX),
                values.get(WAL_SYNC_INTERVAL),
                values.get(COMPACTION_THRESHOLD),
                values.get(BLOCKCHAIN_BATCH_SIZE),
                values.get(SSTABLE_SIZE),
                values.get(OPEN_SSTABLES_MAX),
                values.get(PAGE_CACHE_SIZE),
                values.get(SEGMENT_SIZE),
                values.get(OPEN_SEGMENTS_MAX),
                values.get(INLINE_VALUE_LIMIT).intValue(),
                values.get(DISK_RESERVE),
                values.get(DISK_WATERMARK),
                values.get(SIGNING_KEY).orElse(null),
                SignerSettings.signer(values, SignerSettings.SIGNER),
                SignerSettings.signer(values, SignerSettings.PREVIOUS_SIGNER),
                values.get(ANCHOR_PATH).orElse(null),
                values.get(CHECKPOINT_INTERVAL),
                values.get(CHECKPOINT_AT_CLOSE),
                values.get(SCRUB_BYTES_PER_SECOND),
                values.get(BACKGROUND_ERASURE),
                values.get(BACKUP_DIR).orElse(null));
    }
}
