package io.blockdb.db.open;

import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Replication;
import io.blockdb.db.Stats;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.backup.Backup;
import io.blockdb.db.commit.BlockAppender;
import io.blockdb.db.commit.LedgerBootstrap;
import io.blockdb.db.commit.LocalReplication;
import io.blockdb.db.commit.OfflineMemberReplication;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.erasure.ErasureOperations;
import io.blockdb.db.erasure.RetentionSweeper;
import io.blockdb.db.erasure.SpaceReclaimer;
import io.blockdb.db.find.execution.FieldIndexVerifier;
import io.blockdb.db.find.execution.FieldIndexes;
import io.blockdb.db.find.execution.UniqueLookup;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.FrameIndexWriter;
import io.blockdb.db.index.IndexMaintenance;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.packing.SegmentPacker;
import io.blockdb.db.signing.CompromisedKeys;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.signing.SystemTableWriter;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.Breaks;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.db.state.StatsReader;
import io.blockdb.db.state.UnfinishedCopy;
import io.blockdb.db.stateproofs.TableProvers;
import io.blockdb.db.totals.TotalsRecorder;
import io.blockdb.db.verify.Scrubber;
import io.blockdb.db.verify.Verifier;
import io.blockdb.io.FileSystem;
import io.blockdb.io.LockLostException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The composition root of an open database: creates its components, starts their background tasks, and closes them. So
 * the order of startup and shutdown is defined in one place.
 *
 * <p>Threading: thread-safe.
 */
public final class Components implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Components.class);

    public final DataDirectory directory;
    public final Options options;
    public final LedgerState state;
    public final List<String> recoveryNotes;
    public final FieldIndexes fieldIndexes;
    public final BlockAppender appender;
    public final UnfinishedCopy copy;
    public final WritePath writePath;
    public final SigningService signing;
    public final TableProvers provers;
    public final TotalsRecorder totals;
    public final BlockInfoCache blocks;
    public final ReadViewFactory views;
    public final ErasureOperations erasures;
    public final Breaks breaks;
    public final CompromisedKeys thefts;
    public final SegmentPacker packer;

    private final @Nullable IndexMaintenance maintenance;
    private final @Nullable Replication replication;
    private final Scrubber scrubber;
    private final SpaceReclaimer reclaimer;
    private final FrameIndexWriter frameIndexes;
    private final StatsReader statistics;
    private final long entriesAtOpen;

    /** Recovers the ledger and the index of a directory. */
    public interface Recovery {
        DatabaseOpener.OpenResult run(DataDirectory directory, Options options) throws IOException;

        /** Opens the directory's ledger and index read-only, without changing any file. */
        default LedgerState readOnly(DataDirectory directory, Options options) throws IOException {
            return run(directory, options.withReadOnly(true)).state();
        }
    }

    /**
     * Commits a batch of a retention sweep: the erasures of the entries with these sequences, together with the sweep's
     * progress.
     */
    public interface SweepWriter {
        Commit write(List<Long> sequences, String reason, Operation.Sweep progress) throws IOException;
    }

    private Components(
            DataDirectory directory,
            Options options,
            List<Break> pendingBreaks,
            DatabaseOpener.OpenResult opened,
            Function<BlockAppender, @Nullable Replication> replicationFactory) {
        this.directory = directory;
        this.options = options;
        this.state = opened.state();
        this.entriesAtOpen = state.entries();
        this.maintenance = opened.maintenance();
        this.recoveryNotes = List.copyOf(opened.notes());
        this.fieldIndexes = new FieldIndexes(directory, options, state);
        this.blocks = new BlockInfoCache(state);
        this.views = new ReadViewFactory(state, options.environment().clock(), blocks);
        this.breaks = new Breaks(state, views, blocks, directory.root(), options, pendingBreaks);
        this.reclaimer = new SpaceReclaimer(state, views, options);
        this.packer = new SegmentPacker(state, options, directory.ledger());
        this.appender = new BlockAppender(state, new UniqueLookup(state, fieldIndexes), reclaimer.copyThinner());
        this.copy = new UnfinishedCopy(state, options.environment().fileSystem(), directory);
        this.replication = replicationFactory.apply(appender);
        this.writePath = new WritePath(state, fieldIndexes, breaks, options, replication);
        this.scrubber = new Scrubber(directory, options, state, state.duties());
        SystemTableWriter systemWriter = writePath::system;
        this.thefts = new CompromisedKeys(state.ledger(), breaks::all);
        this.signing = new SigningService(
                directory, options, state, blocks, thefts, systemWriter, replication, state.duties());
        state.throttle().setSource("read_back", signing::pressure);
        this.provers =
                new TableProvers(directory, options, state, signing, this::writeRoot, replication, this::mayWriteRoot);
        this.totals = new TotalsRecorder(
                state,
                systemWriter,
                this::mayWriteUpkeep,
                options.environment().clock(),
                TotalsRecorder.STEPS_PER_CALL);
        this.erasures =
                new ErasureOperations(state, directory, options.environment().fileSystem());
        this.frameIndexes = new FrameIndexWriter(state, options, state.duties());
        this.statistics = new StatsReader(directory, options, state, maintenance, recoveryNotes);
    }

    /**
     * Opens the database in a directory, and starts its background tasks.
     *
     * @param replicationFactory creates the replication that commits the writes. It returns null if the database is
     *     written only through {@code Engine}
     */
    public static Components open(
            Path directory,
            Options options,
            Recovery recovery,
            Function<BlockAppender, @Nullable Replication> replicationFactory)
            throws IOException {
        return assemble(directory, options, recovery, replicationFactory).startPacking(false);
    }

    private static Components assemble(
            Path directory,
            Options options,
            Recovery recovery,
            Function<BlockAppender, @Nullable Replication> replicationFactory)
            throws IOException {
        FileSystem files = options.environment().fileSystem();
        DataDirectory data = options.readOnly()
                ? DataDirectory.openBesideWriter(files, directory)
                : DataDirectory.open(files, directory, false, options.createIfMissing());
        try {
            Options fenced = options.withEnvironment(options.environment().withFileSystem(data.fencedFiles()));
            List<Break> pendingBreaks = BreaksFile.read(files, directory);
            Components components =
                    new Components(data, fenced, pendingBreaks, recovery.run(data, fenced), replicationFactory);
            components.startRenewingLock();
            components.fieldIndexes.begin();
            components.scrubber.start();
            components.reclaimer.start();
            components.frameIndexes.start();
            components.provers.begin();
            return components;
        } catch (IOException | RuntimeException | Error e) {
            data.closeAfter(e);
            throw e;
        }
    }

    /**
     * Opens a standalone database, and creates its ledger if it has none. The directory of a cluster member, or of a
     * shard in a backup, is opened so that it rejects writes.
     */
    public static Components openAlone(Path directory, Options options, Recovery recovery) throws IOException {
        OfflineMemberReplication member =
                options.readOnly() ? null : offline(options.environment().fileSystem(), directory);
        Components components = assemble(
                directory,
                options,
                recovery,
                appender -> member != null ? member : new LocalReplication(appender, options));
        boolean isNew = components.state.head() == null && !options.readOnly();
        if (isNew) {
            if (member != null) {
                try (components) {
                    throw member.refusal();
                }
            }
            new LedgerBootstrap(components.directory, components.options, components.appender).runOrClose(components);
        }
        return components.startPacking(isNew);
    }

    /**
     * Returns a replication that rejects all writes if the directory belongs to a cluster member or is a shard in a
     * backup; otherwise null.
     */
    private static @Nullable OfflineMemberReplication offline(FileSystem files, Path directory) throws IOException {
        if (DataDirectory.belongsToMember(files, directory)) {
            return OfflineMemberReplication.ofMember(directory);
        }
        return isShardInBackup(files, directory) ? OfflineMemberReplication.ofShardInBackup(directory) : null;
    }

    private static boolean isShardInBackup(FileSystem files, Path directory) throws IOException {
        Path root = directory.toAbsolutePath().normalize();
        return String.valueOf(root.getFileName()).startsWith("shard-")
                && files.exists(root.resolveSibling(BackupFormat.CUT_NAME));
    }

    /**
     * Starts segment compression, as the last step of an open. If that fails, closes the database, because the
     * application has not received the database yet and cannot close it.
     */
    private Components startPacking(boolean isNew) throws IOException {
        try {
            packer.start(isNew);
            return this;
        } catch (IOException e) {
            try (this) {
                throw e;
            }
        }
    }

    /**
     * Starts the task that renews the directory lock every second. Writes renew it themselves; with this task, an idle
     * database also reacquires the lock or notices its loss.
     */
    private void startRenewingLock() {
        Duty duty = state.duties()
                .add(new Duty("lock", "keeping other writers out", this::renewLock).every(Duration.ofSeconds(1)));
        if (!options.readOnly()) {
            duty.start();
        }
    }

    private StepResult renewLock() throws IOException {
        try {
            directory.checkLock();
            return StepResult.DONE;
        } catch (LockLostException e) {
            state.fail(e);
            return StepResult.stopped(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns whether the directory is a snapshot backup or part of one. Appending a block there would fork the ledger.
     */
    private boolean isBackupCopy() throws IOException {
        FileSystem files = options.environment().fileSystem();
        Path root = directory.root().toAbsolutePath().normalize();
        return files.exists(root.resolve(BackupFormat.FILE_NAME))
                || files.exists(root.resolve(BackupFormat.PART_NAME))
                || isShardInBackup(files, root);
    }

    private boolean mayWriteUpkeep(int level) throws IOException {
        return !options.readOnly() && !isBackupCopy() && writePath.mayWriteUpkeep(level);
    }

    /**
     * Returns whether the Merkle root of a proved table may be written to the ledger. In a snapshot backup it may not,
     * because the new block would fork the ledger. The exception is a backup that was written to after it was opened,
     * whose ledger is forked already.
     */
    private boolean mayWriteRoot() throws IOException {
        return state.entries() > entriesAtOpen || !isBackupCopy();
    }

    private void writeRoot(List<Operation> root, String author) throws IOException {
        if (!mayWriteRoot()) {
            throw new ReadOnlyException(
                    directory.root()
                            + " is a snapshot backup, and the proof needs a new root, which would fork its ledger; nothing was written. Ask the live database, or restore the copy into another directory",
                    null);
        }
        Commit unused = writePath.system(root, author);
    }

    /**
     * Records the compromise of a signing key as a recording gap. Returns true if the gap's entry is in the ledger, and
     * false if that entry is left to a later write.
     */
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException {
        KeyEnd end = thefts.reportedEnd(signing.keys(), keyId, kept);
        Break compromise =
                CompromisedKeys.entry(keyId, end, options.environment().clock().micros(), author);
        writePath.record(compromise);
        return breaks.waiting().stream().map(Break::key).noneMatch(compromise.key()::equals);
    }

    /**
     * Creates the retention sweeper, which erases old values, and starts it if background erasure is enabled and the
     * database is writable.
     */
    public RetentionSweeper startSweeper(SweepWriter writer) {
        RetentionSweeper sweeper =
                new RetentionSweeper(state, views, blocks, breaks, options, reclaimer, writer::write);
        if (replication != null && options.backgroundErasure() && !options.readOnly()) {
            sweeper.start(replication);
        }
        return sweeper;
    }

    /** Returns the database's current statistics, such as sizes, entry counts and heights. */
    public Stats stats() throws IOException {
        return statistics.read(scrubber.state(), signing.newestSize(), signing.problem());
    }

    /**
     * Verifies the ledger and the indexes from the bytes on disk.
     *
     * @param checkOpen throws to end the verification early
     */
    public VerifyReport verify(Recovery recovery, VerifyScope scope, VerifyProgress progress, Runnable checkOpen)
            throws IOException {
        VerifyReport report = Verifier.open(
                        directory, options, state, recovery::readOnly, scope, progress, System::nanoTime)
                .runWhile(checkOpen);
        return new FieldIndexVerifier(directory, state, fieldIndexes, options).addTo(report, scope, provers);
    }

    /** Writes a snapshot backup of the database's current state to {@code target}. */
    public BackupReport backup(Recovery recovery, Path target, BackupOptions backupOptions, CopyProgress progress)
            throws IOException {
        if (!options.readOnly()) {
            return copyTo(target, backupOptions, progress);
        }
        // Back up from a second, fresh instance. The backup must include what another process has written since, but
        // this read-only instance must not advance without a refresh.
        Components present = openAlone(directory.root(), options, recovery);
        try (present) {
            return present.copyTo(target, backupOptions, progress);
        }
    }

    private BackupReport copyTo(Path target, BackupOptions backupOptions, CopyProgress progress) throws IOException {
        return new Backup(directory, options, state, backupOptions, progress)
                .run(target, signing::checkpoint, signing::newest, signing::checkpointOf);
    }

    /**
     * Completes the writes in progress, signs a last checkpoint, syncs the ledger, and closes all files. Call this only
     * once.
     */
    @Override
    public void close() throws IOException {
        // Background tasks may write, so they stop before the write path does. Index maintenance stops later, because
        // writers may be waiting for it.
        state.duties().stop();
        packer.stop();
        reclaimer.stop();
        provers.close();
        signing.stop();
        writePath.close();
        LsmIndex index = state.index();
        try (directory;
                index) {
            try {
                signing.signAtClose();
                if (maintenance != null) {
                    maintenance.close(state.hasFailed());
                }
                frameIndexes.storeAtClose();
            } finally {
                // Close the secondary indexes only now, because index maintenance removes erased values from them until
                // it ends.
                fieldIndexes.close();
                state.ledger().close();
            }
        } catch (LockLostException e) {
            // The final fsync needs no directory lock, so no write is lost. Only the record of the clean close is
            // missing.
            LOG.warn("{}", e.getMessage());
        }
    }
}
