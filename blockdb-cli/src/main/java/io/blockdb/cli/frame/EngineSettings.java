package io.blockdb.cli.frame;

import io.blockdb.cli.output.PathText;
import io.blockdb.cli.output.Streams;
import io.blockdb.db.Options;
import io.blockdb.proof.KeyHolder;
import io.blockdb.signers.Signers;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The settings of the engine. Few users need these options, so only the help of the whole program lists them. Each can
 * also be set by an environment variable, which the option overrides.
 */
public final class EngineSettings {
    @Option(names = "--wal-sync-interval", paramLabel = "MS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String walSyncInterval;

    @Option(names = "--memtable-size", paramLabel = "SIZE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String memtableSize;

    @Option(names = "--compaction-threshold", paramLabel = "N", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String compactionThreshold;

    @Option(names = "--blockchain-batch-size", paramLabel = "N", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String blockchainBatchSize;

    @Option(names = "--signing-key", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String signingKey;

    @Option(names = "--signer", paramLabel = "ADDRESS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String signer;

    @Option(names = "--previous-signer", paramLabel = "ADDRESS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String previousSigner;

    @Option(names = "--signer-timeout", paramLabel = "SECONDS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String signerTimeout;

    @Option(names = "--vault-token-file", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String vaultTokenFile;

    @Option(names = "--vault-ca", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String vaultCa;

    @Option(names = "--anchor-path", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String anchorPath;

    @Option(names = "--checkpoint-interval", paramLabel = "SECONDS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String checkpointInterval;

    /** The lines about these settings in the help of the whole program. */
    public static String[] help() {
        return new String[] {
            "  --wal-sync-interval MS      0: every write is on disk before it is answered (default);",
            "                              else how many milliseconds of writes a power failure may lose",
            "  --memtable-size SIZE        memory for recent entries, such as 64MB (default)",
            "  --compaction-threshold N    SSTables of level 0 that start a compaction (default 4)",
            "  --blockchain-batch-size N   maximum number of entries in a block (default 1000)",
            "  --signing-key FILE          private key that signs, PKCS #8; default: the one generated for the ledger",
            "  --signer ADDRESS            key outside the process: vault:URL or command:/PATH (docs/signing-keys.md)",
            "  --previous-signer ADDRESS   the signer that 'key rotate' is to replace",
            "  --signer-timeout S          how long one call of a signer may take (default 5)",
            "  --vault-token-file FILE     token for Vault; default: $VAULT_TOKEN",
            "  --vault-ca FILE             authority of Vault's certificate (PEM); default: $VAULT_CACERT",
            "  --anchor-path FILE          second copy of the newest signed checkpoint, best on another disk",
            "  --checkpoint-interval S     how often to sign in interactive mode (default 60); 0: only at its end",
            "",
            "Each can also be set by an environment variable, such as BLOCKDB_WAL_SYNC_INTERVAL."
        };
    }

    /** Whether the command line sets any. */
    public boolean given() {
        return walSyncInterval != null
                || memtableSize != null
                || compactionThreshold != null
                || blockchainBatchSize != null
                || signingKey != null
                || signer != null
                || previousSigner != null
                || signerTimeout != null
                || vaultTokenFile != null
                || vaultCa != null
                || anchorPath != null
                || checkpointInterval != null;
    }

    /**
     * The engine's options with these settings.
     *
     * @throws UsageException if one of them is invalid
     */
    public Options options(Streams streams) {
        // A command must not erase anything on the side, least of all one that is about to place a hold.
        Options options = Options.defaults().withBackgroundErasure(false);
        options = set(streams, "wal-sync-interval", walSyncInterval, options, EngineSettings::milliseconds);
        options = set(streams, "memtable-size", memtableSize, options, text -> {
            long size = Sizes.parse(text);
            return old -> old.withMemtableSizeLimit(size);
        });
        options = set(streams, "compaction-threshold", compactionThreshold, options, text -> {
            int count = (int) whole(text, Integer.MAX_VALUE);
            return old -> old.withCompactionThreshold(count);
        });
        options = set(streams, "blockchain-batch-size", blockchainBatchSize, options, text -> {
            int count = (int) whole(text, Integer.MAX_VALUE);
            return old -> old.withBlockchainBatchSize(count);
        });
        options = set(streams, "signing-key", signingKey, options, text -> {
            Path file = file(text);
            return old -> old.withSigningKey(file);
        });
        KeyHolder current = signer(streams, "signer", signer);
        KeyHolder previous = signer(streams, "previous-signer", previousSigner);
        options = options.withSigner(current).withPreviousSigner(previous);
        options = set(streams, "anchor-path", anchorPath, options, text -> {
            Path file = file(text);
            return old -> old.withAnchorPath(file);
        });
        return set(streams, "checkpoint-interval", checkpointInterval, options, text -> {
            long seconds = whole(text, 1L << 40);
            return old -> old.withCheckpointIntervalMillis(1000 * seconds);
        });
    }

    private @Nullable KeyHolder signer(Streams streams, String name, @Nullable String option) {
        if ((option != null ? option : streams.variable(Setting.variable(name))).isEmpty()) {
            return null;
        }
        Duration timeout = parsed(streams, "signer-timeout", signerTimeout, EngineSettings::timeLimit);
        Path authorities = parsed(streams, "vault-ca", vaultCa, EngineSettings::file);
        String usual = streams.variable("VAULT_CACERT");
        Signers signers = new Signers(
                timeout == null ? Signers.TIMEOUT : timeout,
                streams.variable("VAULT_TOKEN"),
                parsed(streams, "vault-token-file", vaultTokenFile, EngineSettings::file),
                authorities != null || usual.isEmpty() ? authorities : file(usual));
        return parsed(streams, name, option, signers::at);
    }

    private static Duration timeLimit(String text) {
        if (!text.matches("[1-9]|[1-5][0-9]|60")) {
            throw new UsageException("'" + text + "' is not a whole number from 1 to 60");
        }
        return Duration.ofSeconds(Long.parseLong(text));
    }

    /** The settings, each with the origin of its value. */
    public List<Setting> list(Streams streams) {
        Options usual = Options.defaults();
        return List.of(
                Setting.of(streams, "wal-sync-interval", walSyncInterval, usual.walSyncIntervalMillis() + ""),
                Setting.of(streams, "memtable-size", memtableSize, Sizes.format(usual.memtableSizeLimit())),
                Setting.of(streams, "compaction-threshold", compactionThreshold, usual.compactionThreshold() + ""),
                Setting.of(streams, "blockchain-batch-size", blockchainBatchSize, usual.blockchainBatchSize() + ""),
                Setting.of(streams, "signing-key", signingKey, "in the data directory"),
                Setting.of(streams, "signer", signer, "none"),
                Setting.of(streams, "previous-signer", previousSigner, "none"),
                Setting.of(streams, "signer-timeout", signerTimeout, Signers.TIMEOUT.toSeconds() + ""),
                Setting.of(streams, "vault-token-file", vaultTokenFile, "none"),
                Setting.of(streams, "vault-ca", vaultCa, "none"),
                Setting.of(streams, "anchor-path", anchorPath, "none"),
                Setting.of(
                        streams,
                        "checkpoint-interval",
                        checkpointInterval,
                        usual.checkpointIntervalMillis() / 1000 + ""));
    }

    private static Path file(String text) {
        if (text.isEmpty()) {
            throw new UsageException("the name of a file is missing");
        }
        return PathText.of(text);
    }

    private static Function<Options, Options> milliseconds(String text) {
        long milliseconds = whole(text, 1L << 40);
        return old -> old.withWalSyncIntervalMillis(milliseconds);
    }

    private static Options set(
            Streams streams,
            String name,
            @Nullable String option,
            Options options,
            Function<String, Function<Options, Options>> setting) {
        Options changed =
                parsed(streams, name, option, text -> setting.apply(text).apply(options));
        return changed == null ? options : changed;
    }

    /** Parses the option, else its variable. Null if neither is set. */
    private static <T> @Nullable T parsed(
            Streams streams, String name, @Nullable String option, Function<String, T> parse) {
        String variable = Setting.variable(name);
        String text = option != null ? option : streams.variable(variable);
        if (option == null && text.isEmpty()) {
            return null;
        }
        try {
            return parse.apply(text);
        } catch (IllegalArgumentException | UsageException e) {
            throw new UsageException((option != null ? "--" + name : variable) + ": " + e.getMessage());
        }
    }

    private static long whole(String text, long max) {
        if (text.isEmpty()
                || text.length() > 15
                || !text.chars().allMatch(c -> c >= '0' && c <= '9')
                || Long.parseLong(text) > max) {
            throw new UsageException("'" + text + "' is not a whole number from 0 to " + max);
        }
        return Long.parseLong(text);
    }
}
