package io.blockdb.settings;

import static io.blockdb.settings.SettingTypes.ANY_TEXT;
import static io.blockdb.settings.SettingTypes.GB;
import static io.blockdb.settings.SettingTypes.KB;
import static io.blockdb.settings.SettingTypes.PATH;
import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.TB;
import static io.blockdb.settings.SettingTypes.TRUE_OR_FALSE;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.size;
import static io.blockdb.settings.SettingTypes.sizeInBytes;
import static io.blockdb.settings.SettingTypes.smallSize;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;
import static io.blockdb.settings.SettingTypes.word;

import io.blockdb.base.LedgerId;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.proof.KeyHolder;
import io.blockdb.signers.Signers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings in the {@code [database]} section, which configure the storage engine. Those with a flag are also
 * options of the command line. Their ranges lie within those that {@link Options} accepts.
 */
public final class DatabaseSettings {
    public static final SettingTable TABLE = new SettingTable("database", "The data directory and the storage engine.");

    public static final Setting<Path> DATA_DIR = TABLE.declare("data_dir", PATH, "./blockdb_data")
            .flag("-d", "--data-dir")
            .variable("BLOCKDB_DATA_DIR")
            .help("The data directory. It is created if it does not exist.");
    public static final Setting<Optional<LedgerId>> LEDGER_ID = TABLE.declare(
                    "ledger_id", orNone(new LedgerIdType()), "")
            .help(
                    "Expected ledger ID, as shown by 'blockdb-cli stats' (with shards, the ID of shard 0). Prevents",
                    "the server from creating or serving a different ledger, for example when its volume is not",
                    "mounted. An empty member can still join. \"\" disables the check.");

    public static final Setting<Long> MEMTABLE_SIZE_LIMIT = TABLE.declare(
                    "memtable_size_limit", sizeInBytes(4 * KB, 16 * GB), "64MB")
            .flag("--memtable-size")
            .variable("BLOCKDB_MEMTABLE_SIZE")
            .help("Memory for recent entries before they are flushed to disk, in bytes or as text such as \"64MB\".");
    public static final Setting<Integer> MEMTABLES_MAX = TABLE.declare("memtables_max", whole(1, 64), "4")
            .help("Maximum number of memtables waiting to be flushed before writes stall.");
    public static final Setting<Duration> WAL_SYNC_INTERVAL = TABLE.declare(
                    "wal_sync_interval", time(Duration.ZERO, Duration.ofDays(36_500), Duration.ofMillis(1)), "0")
            .flag("--wal-sync-interval")
            .variable("BLOCKDB_WAL_SYNC_INTERVAL")
            .help(
                    "Milliseconds between syncs (fsync) of the write-ahead log. A power failure may lose writes",
                    "acknowledged in that interval. 0 syncs every write before it is acknowledged.");
    public static final Setting<Integer> COMPACTION_THRESHOLD = TABLE.declare(
                    "compaction_threshold", whole(2, 100), "4")
            .flag("--compaction-threshold")
            .variable("BLOCKDB_COMPACTION_THRESHOLD")
            .help("Number of level-0 SSTables that triggers a compaction. Heavy read load triggers one earlier.");
    public static final Setting<Integer> BLOCKCHAIN_BATCH_SIZE = TABLE.declare(
                    "blockchain_batch_size", whole(1, 100_000), "1000")
            .flag("--blockchain-batch-size")
            .variable("BLOCKDB_BLOCKCHAIN_BATCH_SIZE")
            .help("Maximum number of entries in a block. A batch is never split, so it may exceed this.");
    public static final Setting<Long> SSTABLE_SIZE = TABLE.declare("sstable_size", size(4 * KB, GB), "64MB")
            .help("Approximate size of the SSTables that a compaction writes.");
    public static final Setting<Integer> OPEN_SSTABLES_MAX = TABLE.declare(
                    "open_sstables_max", whole(1, 100_000), "512")
            .help("Maximum number of SSTables kept open. Each takes a file descriptor.");
    public static final Setting<Long> PAGE_CACHE_SIZE =
            TABLE.declare("page_cache_size", size(0, TB), "64MB").help("Heap memory for the SSTable page cache.");
    public static final Setting<Long> SEGMENT_SIZE =
            TABLE.declare("segment_size", size(4 * KB, 4 * GB), "128MB").help("Size of a ledger file (segment).");
    public static final Setting<Packing> PACKING = TABLE.declare("packing", word(Packing.class), "auto")
            .help(
                    "Compression of full ledger segments. \"on\" and \"off\" are stored in the data directory; \"auto\"",
                    "keeps the stored choice. Compression is initially on for a new database, and off for one that",
                    "was restored or created before 0.5. A new cluster member inherits the leader's choice. Release",
                    "0.4.0 cannot open compressed data.");
    public static final Setting<Integer> OPEN_SEGMENTS_MAX = TABLE.declare(
                    "open_segments_max", whole(2, 100_000), "128")
            .help("Maximum number of ledger files kept open.");
    public static final Setting<Integer> INLINE_VALUE_LIMIT = TABLE.declare(
                    "inline_value_limit", smallSize(0, 64 * KB), "512B")
            .help(
                    "Values up to this size are also stored in the index, for faster reads. A lower limit can",
                    "increase disk usage, because each larger value occupies a separate ledger frame.");
    public static final Setting<Long> DISK_RESERVE = TABLE.declare("disk_reserve", size(0, TB), "4MB")
            .help("Disk space kept free, in addition to the space needed to flush the memtables.");
    public static final Setting<Long> DISK_WATERMARK = TABLE.declare("disk_watermark", size(0, TB), "128MB")
            .help("Writes are rejected with status 507 while free disk space is below this threshold.");
    public static final Setting<Optional<Path>> SIGNING_KEY = TABLE.declare("signing_key", PATH_OR_NONE, "")
            .flag("--signing-key")
            .variable("BLOCKDB_SIGNING_KEY")
            .help(
                    "Private key file (PKCS #8) for signing checkpoints. By default, a key is generated per ledger",
                    "and data directory.");
    public static final Setting<Optional<Path>> ANCHOR_PATH = TABLE.declare("anchor_path", PATH_OR_NONE, "")
            .flag("--anchor-path")
            .variable("BLOCKDB_ANCHOR_PATH")
            .help(
                    "A second file, preferably on another disk, that records the newest signed checkpoint. It prevents a data",
                    "directory restored from an old backup from signing a conflicting history.");
    public static final Setting<Duration> CHECKPOINT_INTERVAL = TABLE.declare(
                    "checkpoint_interval", time(Duration.ZERO, Duration.ofDays(365), Duration.ofSeconds(1)), "60")
            .flag("--checkpoint-interval")
            .variable("BLOCKDB_CHECKPOINT_INTERVAL")
            .help("Seconds between signed checkpoints while there are writes. 0 signs only on request.");
    public static final Setting<Boolean> CHECKPOINT_AT_CLOSE =
            TABLE.declare("checkpoint_at_close", TRUE_OR_FALSE, "true").help("Signs a checkpoint at shutdown.");
    public static final Setting<Duration> ROOT_PAUSE = TABLE.declare(
                    "root_pause", time(Duration.ZERO, Duration.ofSeconds(10), Duration.ofMillis(1)), "200")
            .help(
                    "Minimum milliseconds between two state roots of a proved table. A state proof requested just",
                    "after a write waits up to this long. Every root is stored permanently in the ledger.");
    public static final Setting<Long> SCRUB_BYTES_PER_SECOND = TABLE.declare(
                    "scrub_bytes_per_second", size(0, TB), "0B")
            .help("Rate of continuous background verification (scrubbing). \"0B\" disables it.");
    public static final Setting<Boolean> BACKGROUND_ERASURE = TABLE.declare("background_erasure", TRUE_OR_FALSE, "true")
            .help(
                    "Automatically erases values older than their table's --erase-after period. After a restore,",
                    "erasure is paused until you run 'blockdb-cli erase --resume'.");
    public static final Setting<Optional<Path>> BACKUP_DIR = TABLE.declare("backup_dir", PATH_OR_NONE, "")
            .help("Directory for snapshot backups requested over HTTP. \"\" rejects such requests.");
    public static final Setting<Optional<String>> SIGNER = TABLE.declare("signer", orNone(new SignerAddressType()), "")
            .flag("--signer")
            .variable("BLOCKDB_SIGNER")
            .outbound()
            .help(
                    "External signer to use instead of a key file: \"vault:URL\" or \"command:/PATH\". See",
                    "docs/operate/signing-keys.md.");
    public static final Setting<Optional<String>> PREVIOUS_SIGNER = TABLE.declare(
                    "previous_signer", orNone(new SignerAddressType()), "")
            .flag("--previous-signer")
            .variable("BLOCKDB_PREVIOUS_SIGNER")
            .outbound()
            .help("The outgoing signer during 'key rotate', which endorses the new key.");
    public static final Setting<Duration> SIGNER_TIMEOUT = TABLE.declare(
                    "signer_timeout",
                    time(Duration.ofMillis(1), Duration.ofMinutes(1), Duration.ofSeconds(1)),
                    Long.toString(Signers.TIMEOUT.toSeconds()))
            .flag("--signer-timeout")
            .variable("BLOCKDB_SIGNER_TIMEOUT")
            .help("Timeout in seconds for each signer call.");
    public static final Setting<Optional<Path>> VAULT_TOKEN_FILE = TABLE.declare("vault_token_file", PATH_OR_NONE, "")
            .flag("--vault-token-file")
            .variable("BLOCKDB_VAULT_TOKEN_FILE")
            .outbound()
            .help("File containing the Vault token, read for each call. If unset, VAULT_TOKEN is used.");
    public static final Setting<String> VAULT_TOKEN = TABLE.declare("vault_token", ANY_TEXT, "")
            .variable("VAULT_TOKEN")
            .secret()
            .help("The token for Vault.");
    public static final Setting<Optional<Path>> VAULT_CA = TABLE.declare("vault_ca", PATH_OR_NONE, "")
            .flag("--vault-ca")
            .variable("BLOCKDB_VAULT_CA", "VAULT_CACERT")
            .outbound()
            .help("PEM file containing Vault's CA certificates. If unset, Java's trust store is used.");

    private DatabaseSettings() {}

    /** Converts the setting values to the storage engine's options. */
    public static Options options(SettingValues values) {
        return Options.defaults()
                .withMemtableSizeLimit(values.get(MEMTABLE_SIZE_LIMIT))
                .withMemtablesMax(values.get(MEMTABLES_MAX))
                .withWalSyncIntervalMillis(values.get(WAL_SYNC_INTERVAL).toMillis())
                .withCompactionThreshold(values.get(COMPACTION_THRESHOLD))
                .withBlockchainBatchSize(values.get(BLOCKCHAIN_BATCH_SIZE))
                .withSstableSize(values.get(SSTABLE_SIZE))
                .withOpenSstablesMax(values.get(OPEN_SSTABLES_MAX))
                .withPageCacheSize(values.get(PAGE_CACHE_SIZE))
                .withSegmentSize(values.get(SEGMENT_SIZE))
                .withPacking(values.get(PACKING))
                .withOpenSegmentsMax(values.get(OPEN_SEGMENTS_MAX))
                .withInlineValueLimit(values.get(INLINE_VALUE_LIMIT))
                .withDiskReserve(values.get(DISK_RESERVE))
                .withSigningKey(values.get(SIGNING_KEY).orElse(null))
                .withSigner(signer(values, SIGNER))
                .withPreviousSigner(signer(values, PREVIOUS_SIGNER))
                .withAnchorPath(values.get(ANCHOR_PATH).orElse(null))
                .withCheckpointIntervalMillis(values.get(CHECKPOINT_INTERVAL).toMillis())
                .withCheckpointAtClose(values.get(CHECKPOINT_AT_CLOSE))
                .withRootPauseMillis(values.get(ROOT_PAUSE).toMillis())
                .withScrubBytesPerSecond(values.get(SCRUB_BYTES_PER_SECOND))
                .withBackgroundErasure(values.get(BACKGROUND_ERASURE));
    }

    private static @Nullable KeyHolder signer(SettingValues values, Setting<Optional<String>> setting) {
        Optional<String> address = values.get(setting);
        if (address.isEmpty()) {
            return null;
        }
        return new Signers(
                        values.get(SIGNER_TIMEOUT),
                        values.get(VAULT_TOKEN),
                        values.get(VAULT_TOKEN_FILE).orElse(null),
                        values.get(VAULT_CA).orElse(null))
                .at(address.get());
    }

    private record LedgerIdType() implements SettingType<LedgerId> {
        @Override
        public String expected() {
            return "a ledger's id of 32 lower-case hex digits";
        }

        @Override
        public Optional<LedgerId> parse(String text) {
            try {
                return Optional.of(LedgerId.parse(text));
            } catch (IllegalArgumentException malformed) {
                return Optional.empty();
            }
        }
    }

    private record SignerAddressType() implements SettingType<String> {
        @Override
        public String expected() {
            return Signers.FORMS;
        }

        @Override
        public Optional<String> parse(String text) {
            return Signers.isAddress(text) ? Optional.of(text) : Optional.empty();
        }

        @Override
        public String label() {
            return "ADDRESS";
        }
    }
}
