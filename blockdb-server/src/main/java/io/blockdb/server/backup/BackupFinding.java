package io.blockdb.server.backup;

import io.blockdb.access.Principal;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * The result of comparing a database with what is at the URL of its continuous backup. {@link BackupDecision}
 * determines the consequence.
 */
sealed interface BackupFinding {
    /** The findings that need no details. */
    enum Plain implements BackupFinding {
        /**
         * No comparison was possible: the bucket does not respond, the encryption key is missing, or the ledger cannot
         * be read.
         */
        UNKNOWN,
        /** There is no backup at the URL. An unmounted disk looks the same. */
        ABSENT,
        /**
         * A backup exists, but has no restore point for these ledgers. The writer later determines whether it can be
         * continued.
         */
        UNRELATED,
        /** The ledgers have all blocks of the backup. */
        MATCHING
    }

    /**
     * The finding that the backup has a block that the ledgers lack.
     *
     * @param mismatch describes that block, for the operator
     * @param loss whether a recorded data loss explains the difference
     */
    record Different(String mismatch, BackupDifference difference, BackupEnd.RecordedLoss loss)
            implements BackupFinding {}

    /** The database to compare, or some of its shards. The two tasks are run only if the backup differs. */
    record Database(List<ComparedLedger> ledgers, Task<BreakList> breaks, Task<List<Principal>> principals) {}

    /** Compares a database with a backup that exists. */
    static BackupFinding of(Bucket bucket, BackupEncryption keys, BackupEnd end, Database database) throws IOException {
        List<ComparedLedger> ledgers = database.ledgers();
        for (ComparedLedger ledger : ledgers) {
            if (ledger.shard() >= end.shards().size() || !end.isOf(ledger.id())) {
                return Plain.UNRELATED;
            }
        }
        for (ComparedLedger ledger : ledgers) {
            String mismatch = end.mismatch(ledger);
            if (mismatch != null) {
                LoggerFactory.getLogger(BackupFinding.class)
                        .info("Reading the blocks in which {} differs from this database: {}", end.url(), mismatch);
                return new Different(
                        mismatch,
                        ContinuousBackup.difference(
                                bucket, keys, ledgers, database.principals().run()),
                        end.recordedLoss(database.breaks().run(), ledgers));
            }
        }
        return Plain.MATCHING;
    }
}
