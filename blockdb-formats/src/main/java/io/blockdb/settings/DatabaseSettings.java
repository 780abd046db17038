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
 * The table {@code [database]} of the settings. The command line has those with a flag, too. The ranges lie within those
 * of {@link Options}.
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
                    "The id of the ledger, as 'blockdb-cli stats' shows it; with shards, that of shard 0. The server then never",
                    "begins or serves another ledger. An empty member may still join. \"\": any ledger.");

    public static final Setting<Long> MEMTABLE_SIZE_LIMIT = TABLE.declare(
                    "memtable_size_limit", sizeInBytes(4 * KB, 16 * GB), "64MB")
            .flag("--memtable-size")
            .variable("BLOCKDB_MEMTABLE_SIZE")
            .help("Memory for recent entries before they are flushed to disk, in bytes or as text such as \"64MB\".");
    public static final Setting<Integer> MEMTABLES_MAX = TABLE.declare("memtables_max", whole(1, 64), "4")
            .help("Number of memtables that may wait to be flushed. When there are more, writers wait.");
    public static final Setting<Duration> WAL_SYNC_INTERVAL = TABLE.declare(
                    "wal_sync_interval", time(Duration.ZERO, Duration.ofDays(36_500), Duration.ofMillis(1)), "0")
            .flag("--wal-sync-interval")
            .variable("BLOCKDB_WAL_SYNC_INTERVAL")
            .help(
                    "0 syncs every write to disk before it is acknowledged. Otherwise the time in milliseconds between syncs:",
                    "a power failure may lose the writes acknowledged in that time.");
    public static final Setting<Integer> COMPACTION_THRESHOLD = TABLE.declare(
                    "compaction_threshold", whole(2, 100), "4")
            .flag("--compaction-threshold")
            .variable("BLOCKDB_COMPACTION_THRESHOLD")
            .help("Number of SSTables in level 0 that starts a compaction. Many reads start one earlier.");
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
            TABLE.declare("page_cache_size", size(0, TB), "64MB").help("Heap memory for caching pages of SSTables.");
    public static final Setting<Long> SEGMENT_SIZE =
            TABLE.declare("segment_size", size(4 * KB, 4 * GB), "128MB").help("Size of a ledger file (segment).");
    public static final Setting<Packing> PACKING = TABLE.declare("packing", word(Packing.class), "auto")
            .help(
                    "Whether full segments are packed to save space. The data directory remembers \"on\" and \"off\". With \"auto\", a",
                    "new database packs, and an upgraded, joined or restored one does not. Release 0.4.0 cannot open packed data.");
    public static final Setting<Integer> OPEN_SEGMENTS_MAX = TABLE.declare(
                    "open_segments_max", whole(2, 100_000), "128")
            .help("Maximum number of ledger files kept open.");
    public static final Setting<Integer> INLINE_VALUE_LIMIT = TABLE.declare(
                    "inline_value_limit", smallSize(0, 64 * KB), "512B")
            .help(
                    "Values up to this size are also stored in the index, where they are read faster. Larger ones are in the ledger only.",
                    "A lower limit can cost space, because each larger value gets a frame of its own.");
    public static final Setting<Long> DISK_RESERVE = TABLE.declare("disk_reserve", size(0, TB), "4MB")
            .help("Free disk space that writes never use, in addition to what flushing the memtables needs.");
    public static final Setting<Long> DISK_WATERMARK = TABLE.declare("disk_watermark", size(0, TB), "128MB")
            .help(
                    "With less free disk space than this, writes are refused with status 507. They resume when there is space again.");
    public static final Setting<Optional<Path>> SIGNING_KEY = TABLE.declare("signing_key", PATH_OR_NONE, "")
            .flag("--signing-key")
            .variable("BLOCKDB_SIGNING_KEY")
            .help(
                    "File of the private key that signs checkpoints (PKCS #8). Without it, a key is generated for the ledger and",
                    "directory.");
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
    public static final Setting<Boolean> CHECKPOINT_AT_CLOSE = TABLE.declare(
                    "checkpoint_at_close", TRUE_OR_FALSE, "true")
            .help("Whether the server signs a checkpoint when it stops.");
    public static final Setting<Duration> ROOT_PAUSE = TABLE.declare(
                    "root_pause", time(Duration.ZERO, Duration.ofSeconds(10), Duration.ofMillis(1)), "200")
            .help(
                    "Least milliseconds between two roots of a proved table. A proved list right after a write waits up to this long.",
                    "Every root stays in the ledger.");
    public static final Setting<Long> SCRUB_BYTES_PER_SECOND = TABLE.declare(
                    "scrub_bytes_per_second", size(0, TB), "0B")
            .help("Rate at which the database is continuously verified in the background. \"0B\" turns it off.");
    public static final Setting<Boolean> BACKGROUND_ERASURE = TABLE.declare("background_erasure", TRUE_OR_FALSE, "true")
            .help(
                    "Whether the server erases values that are older than their table's --erase-after. After a restore, it",
                    "also waits for 'blockdb-cli erase --resume'.");
    public static final Setting<Optional<Path>> BACKUP_DIR = TABLE.declare("backup_dir", PATH_OR_NONE, "")
            .help("Directory for backups requested over HTTP. \"\" refuses such requests.");
    public static final Setting<Optional<String>> SIGNER = TABLE.declare("signer", orNone(new SignerAddressType()), "")
            .flag("--signer")
            .variable("BLOCKDB_SIGNER")
            .outbound()
            .help(
                    "A signing key outside the process: \"vault:URL\" or \"command:/PATH\". Without it, a key file signs.",
                    "See docs/operate/signing-keys.md.");
    public static final Setting<Optional<String>> PREVIOUS_SIGNER = TABLE.declare(
                    "previous_signer", orNone(new SignerAddressType()), "")
            .flag("--previous-signer")
            .variable("BLOCKDB_PREVIOUS_SIGNER")
            .outbound()
            .help("The signer that 'key rotate' is to replace. It signs for the new key.");
    public static final Setting<Duration> SIGNER_TIMEOUT = TABLE.declare(
                    "signer_timeout",
                    time(Duration.ofMillis(1), Duration.ofMinutes(1), Duration.ofSeconds(1)),
                    Long.toString(Signers.TIMEOUT.toSeconds()))
            .flag("--signer-timeout")
            .variable("BLOCKDB_SIGNER_TIMEOUT")
            .help("Seconds that one call of a signer may take.");
    public static final Setting<Optional<Path>> VAULT_TOKEN_FILE = TABLE.declare("vault_token_file", PATH_OR_NONE, "")
            .flag("--vault-token-file")
            .variable("BLOCKDB_VAULT_TOKEN_FILE")
            .outbound()
            .help("File with the token for Vault, which is read for each call. Without it, VAULT_TOKEN has the token.");
    public static final Setting<String> VAULT_TOKEN = TABLE.declare("vault_token", ANY_TEXT, "")
            .variable("VAULT_TOKEN")
            .secret()
            .help("The token for Vault.");
    public static final Setting<Optional<Path>> VAULT_CA = TABLE.declare("vault_ca", PATH_OR_NONE, "")
            .flag("--vault-ca")
            .variable("BLOCKDB_VAULT_CA", "VAULT_CACERT")
            .outbound()
            .help("PEM file of the authorities that issue Vault's certificate. Without it, Java's authorities count.");

    private DatabaseSettings() {}

    /** The engine's options for these values. */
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
