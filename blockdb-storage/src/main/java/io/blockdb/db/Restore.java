package io.blockdb.db;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.restore.BackupRestore;
import io.blockdb.db.restore.CutRestore;
import io.blockdb.db.restore.RestoredLedger;
import io.blockdb.db.rules.BreaksTable;
import io.blockdb.db.signing.CompromisedKeys;
import io.blockdb.db.state.Breaks;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates databases from backups. */
public final class Restore {
    private static final Logger LOG = LoggerFactory.getLogger(Restore.class);

    private Restore() {}

    /**
     * Creates a database from a backup. Without its private keys the database can be read and written, but it signs
     * nothing until it gets a key. Blocks that somebody has written to the backup count as unsigned, and cause a
     * warning in the log.
     *
     * @param directory a directory that is empty or does not exist. It opens as a database only when it is complete. A
     *     damaged time stamp is left out, and listed in its file {@code LOST.jsonl}
     * @param options how to open the database
     * @param trusted keys that must have signed every block. Null to use the keys that the backup itself names, which
     *     detects damage but not forgery
     * @throws BackupRefusedException if the directory is not empty, or the backup cannot be proved
     * @throws io.blockdb.ledger.DiskFullException if there is too little space; the next call continues
     * @throws IOException if a file cannot be read or written; the next call continues
     */
    public static RestoreReport restore(
            Path backup, Path directory, Options options, @Nullable CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return restore(backup, directory, options, trusted, progress, LOG::warn);
    }

    /**
     * The same for a program without a log.
     *
     * @hidden
     */
    @Internal
    public static RestoreReport restore(
            Path backup,
            Path directory,
            Options options,
            @Nullable CheckpointVerifier trusted,
            CopyProgress progress,
            Consumer<String> warnings)
            throws IOException {
        return new BackupRestore(backup, directory, options, trusted, Restore::open, progress)
                .run(false, warnings)
                .report()
                .ledgers()
                .get(0);
    }

    /**
     * As {@link #restore}, but leaves out the blocks after the checkpoint. If there are any, the database is read-only.
     *
     * @hidden
     */
    @Internal
    public static RestoreResult restoreSigned(
            Path backup, Path directory, Options options, CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return new BackupRestore(backup, directory, options, trusted, Restore::open, progress).run(true, LOG::warn);
    }

    /** Whether a directory is a backup of a cluster with shards, finished or not. */
    public static boolean hasShards(Path backup, Options options) throws IOException {
        return CutRestore.hasShards(options.environment().fileSystem(), backup);
    }

    /**
     * As {@link #restore}, for a backup of all shards. The directory gets shard 0, and {@code shards/N} in it gets
     * shard N.
     *
     * @param trusted a verifier for each ledger, or none at all
     * @return by shard
     */
    public static List<RestoreReport> restoreShards(
            Path backup, Path directory, Options options, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return restoreShards(backup, directory, options, trusted, progress, LOG::warn);
    }

    /**
     * The same for a program without a log.
     *
     * @hidden
     */
    @Internal
    public static List<RestoreReport> restoreShards(
            Path backup,
            Path directory,
            Options options,
            List<CheckpointVerifier> trusted,
            CopyProgress progress,
            Consumer<String> warnings)
            throws IOException {
        return new CutRestore(backup, directory, options, trusted, Restore::open, progress).run(warnings);
    }

    /** Nothing is erased by age meanwhile, because the ledger may lack a hold. */
    static RestoredLedger open(Path directory, Options options) throws IOException {
        return new Opened(BlockDb.open(directory, options.withBackgroundErasure(false)));
    }

    private record Opened(BlockDb db) implements RestoredLedger {
        @Override
        public @Nullable ShardLayout layout() throws IOException {
            return db.shard().layout();
        }

        @Override
        public List<OpenPart> openParts() throws IOException {
            return db.shard().open(db.snapshot());
        }

        @Override
        public @Nullable TransactionOutcome outcome(String transaction) throws IOException {
            return db.transactions().outcome(transaction);
        }

        @Override
        public List<TableInfo> tables() throws IOException {
            return db.tables();
        }

        @Override
        public RetentionRule rule(TableName table) throws IOException {
            return db.retention().rule(table);
        }

        @Override
        public List<Hold> holds() throws IOException {
            return db.retention().holds();
        }

        @Override
        public List<LedgerKey> keys() throws IOException {
            return db.keys();
        }

        @Override
        public List<Account> accounts() throws IOException {
            return db.principals().accounts();
        }

        @Override
        public @Nullable ApiToken token(String principal, String id) throws IOException {
            return db.principals().token(principal, id);
        }

        @Override
        public Map<String, Long> credentials(String principal) throws IOException {
            return db.principals().credentials(principal);
        }

        @Override
        public void write(List<Operation> operations) throws IOException {
            Commit unused = db.shard().define(operations, SystemTables.RESTORE_AUTHOR);
        }

        @Override
        public List<Break> writtenBreaks() throws IOException {
            return db.shard().breaks().written();
        }

        @Override
        public void writeBreaks() throws IOException {
            Breaks breaks = db.shard().breaks();
            Map<String, KeyEnd> ends = db.stolenKeys();
            for (Break each : breaks.waiting()) {
                KeyEnd end = ends.get(each.subject());
                if (end != null && end.size() < each.blocks()) {
                    breaks.add(List.of(CompromisedKeys.entry(each.subject(), end, each.at(), each.author())));
                    breaks.discard(each::equals);
                }
            }
            for (Break each : breaks.waiting()) {
                Commit unused = db.shard().write(each.author(), List.of(BreaksTable.recording(each)), List.of(), null);
            }
        }

        @Override
        public void close() throws IOException {
            db.close();
        }
    }
}
