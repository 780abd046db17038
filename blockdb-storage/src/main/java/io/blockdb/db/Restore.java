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

/** Restores databases from snapshot backups. */
public final class Restore {
    private static final Logger LOG = LoggerFactory.getLogger(Restore.class);

    private Restore() {}

    /**
     * Verifies a snapshot backup, and creates a database from it. If the backup has no private keys, the database can
     * be read and written, but signs nothing until it gets a key. Blocks that were written directly to the backup count
     * as unsigned, and cause a warning in the log.
     *
     * @param backup the directory of the backup
     * @param directory the destination, which must be empty or not exist. It can be opened as a database only once the
     *     restore is complete. A corrupt RFC 3161 timestamp is omitted, and listed in the file {@code LOST.jsonl} there
     * @param options the options with which the new database is opened during the restore
     * @param trusted the keys that must have signed every block. Null to use the keys in the backup itself, which
     *     detects corruption but not forgery
     * @param progress receives the number of bytes processed, and the total number
     * @throws BackupRefusedException if the destination is not empty, or the backup fails verification
     * @throws io.blockdb.ledger.DiskFullException if there is too little disk space; the next call resumes the restore
     * @throws IOException if a file cannot be read or written; the next call resumes the restore
     */
    public static RestoreReport restore(
            Path backup, Path directory, Options options, @Nullable CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return restore(backup, directory, options, trusted, progress, LOG::warn);
    }

    /**
     * Restores a snapshot backup, and passes warnings to a callback instead of the log.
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
     * Restores a snapshot backup only up to its signed checkpoint. If that omits blocks, the restored database is
     * read-only.
     *
     * @hidden
     */
    @Internal
    public static RestoreResult restoreSigned(
            Path backup, Path directory, Options options, CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return new BackupRestore(backup, directory, options, trusted, Restore::open, progress).run(true, LOG::warn);
    }

    /** Returns whether a directory is a snapshot backup of a sharded cluster, complete or not. */
    public static boolean hasShards(Path backup, Options options) throws IOException {
        return CutRestore.hasShards(options.environment().fileSystem(), backup);
    }

    /**
     * Restores a snapshot backup of all shards, with the same checks as {@link #restore}. Shard 0 goes into
     * {@code directory}, and shard N into its subdirectory {@code shards/N}.
     *
     * @param trusted a verifier for each ledger; empty to use the keys in the backup itself
     * @return the report of each shard, in shard order
     */
    public static List<RestoreReport> restoreShards(
            Path backup, Path directory, Options options, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return restoreShards(backup, directory, options, trusted, progress, LOG::warn);
    }

    /**
     * Restores a snapshot backup of all shards, and passes warnings to a callback instead of the log.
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

    /**
     * Opens a database during its restore. Age-based erasure is disabled, because the restored ledger may lack a legal
     * hold.
     */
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
