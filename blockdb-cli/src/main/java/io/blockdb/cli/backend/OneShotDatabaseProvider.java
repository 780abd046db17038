package io.blockdb.cli.backend;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Opens a data directory for one operation of a command, and closes it afterwards. No checkpoint is signed unless the
 * command requests one, because signing would make a command take a third longer (docs/internals/decisions/signing.md).
 */
public final class OneShotDatabaseProvider implements DatabaseProvider {
    /**
     * The minimum interval between WAL syncs during a bulk load. A power failure may lose the writes of the last
     * interval, but only before the load is reported as done.
     */
    private static final long LOADING_SYNC_MILLIS = 1000;

    private final Path directory;
    private final Options options;
    private final ErrorOutput messages;
    private boolean shardNoted;

    public OneShotDatabaseProvider(Path directory, Options options, ErrorOutput messages) {
        this.directory = directory;
        this.options = options.withCheckpointIntervalMillis(0).withCheckpointAtClose(false);
        this.messages = messages;
    }

    @Override
    public Path directory() {
        return directory;
    }

    /** Returns whether the data directory holds more than one shard. Opens no ledger. */
    public boolean hasSeveralShards() {
        return new ShardDirectories(directory, options).held().size() > 1;
    }

    /**
     * Returns a provider for each shard that the data directory holds, or just this provider if the directory has no
     * shard subdirectories.
     */
    public List<DatabaseProvider> shards() {
        ShardDirectories shards = new ShardDirectories(directory, options);
        List<Integer> held = shards.held();
        if (held.size() < 2) {
            return List.of(this);
        }
        ShardLayout layout = shards.layout();
        if (layout != null && layout.count() > held.size()) {
            messages.note(directory + " has only the shards " + held + " of " + layout.count()
                    + "; other members hold the rest. Use --url to access all shards");
        }
        return held.stream()
                .<DatabaseProvider>map(shard -> new OneShotDatabaseProvider(
                        shards.directory(shard), ShardDirectories.options(options, shard), messages))
                .toList();
    }

    @Override
    public <T> T reading(Work<T> work) throws IOException {
        return with(readOnly(), work);
    }

    @Override
    public <T> T writing(Work<T> work) throws IOException {
        return with(options, work);
    }

    @Override
    public <T> T signing(Work<T> work) throws IOException {
        return with(options.withCreateIfMissing(false), work);
    }

    @Override
    public <T> T loading(Work<T> work) throws IOException {
        long interval = Math.max(options.walSyncIntervalMillis(), LOADING_SYNC_MILLIS);
        return with(options.withWalSyncIntervalMillis(interval), work);
    }

    @Override
    public DatabaseStatistics stats() throws IOException {
        try {
            return reading(Database::statistics);
        } catch (NoDatabaseException e) {
            return writing(Database::statistics);
        }
    }

    @Override
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return BlockDb.verify(directory, readOnly(), scope, progress);
    }

    private Options readOnly() {
        return options.withReadOnly(true).withCreateIfMissing(false);
    }

    private <T> T with(Options openOptions, Work<T> work) throws IOException {
        BlockDb db = BlockDb.open(directory, openOptions);
        ShardLedger shard = db.shard();
        try (db) {
            reportRecovery(db, messages);
            warnOfKeyInTrial(directory, openOptions, messages);
            try {
                return work.with(new EmbeddedDatabase(
                        db, () -> shardNoted = shardNoted || SingleShardGuard.note(db, directory, messages)));
            } finally {
                warnOfNoDowngrade(db, messages);
            }
        } finally {
            // The flush at the close may have converted the index.
            shard.takeDowngradeWarning().ifPresent(messages::warning);
        }
    }

    /**
     * Prints the engine's warning, if there is one, that earlier releases can no longer open the ledger. The command
     * line has no log in which that warning would appear. Call this even after a failed command.
     */
    public static void warnOfNoDowngrade(BlockDb db, ErrorOutput messages) {
        db.shard().takeDowngradeWarning().ifPresent(messages::warning);
    }

    /**
     * Warns if a detached copy (a restored test copy) is opened for writing with a configured signing key, because
     * signing with the original database's key would create a fork. The original's settings often reach such a copy by
     * mistake, through the environment or a file.
     */
    public static void warnOfKeyInTrial(Path directory, Options openOptions, ErrorOutput messages) throws IOException {
        if (!openOptions.readOnly()
                && (openOptions.signer() != null || openOptions.signingKey() != null)
                && MemberFiles.isDetached(MemberFiles.dataDirectoryOf(directory))) {
            messages.warning(
                    "this is a detached copy, but the setting signer or signing_key gives it a key. Signing with the original's key creates a fork: remove that setting, and do not distribute proofs from this copy");
        }
    }

    /** Prints what recovery did when the database was opened, and a note if the directory holds only one shard. */
    public static void report(BlockDb db, Path directory, ErrorOutput messages) throws IOException {
        reportRecovery(db, messages);
        SingleShardGuard.note(db, directory, messages);
    }

    /** Prints what recovery did when the database was opened. */
    public static void reportRecovery(BlockDb db, ErrorOutput messages) {
        for (String note : db.recoveryNotes()) {
            messages.line("Recovery: " + Text.printable(note));
        }
    }
}
