package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.results.ProtectionReport;
import java.util.List;

/**
 * The result of a restore, with counts of what could not be restored. The file {@link #LOST} has the details.
 *
 * @param lostEntries the number of entries in the backup after the last verified block
 * @param lostValues the number of restored entries whose values are missing although they were never erased
 * @param damagedObjects the number of missing or corrupt objects, even if other objects had the same content
 * @param missingKeys the ids of the encryption keys that some objects need but the key file lacks. The contents of
 *     those objects are unknown
 * @param protections what was done with the legal holds and other protections in the omitted blocks
 * @hidden
 */
@Internal
public record RestoreResult(
        BucketReport report,
        long lostEntries,
        long lostValues,
        long damagedObjects,
        List<String> missingKeys,
        ProtectionReport protections) {
    /** The name of the file in the restored directory that lists what was lost. */
    public static final String LOST = "LOST.jsonl";

    /** Creates a result without missing encryption keys or later protections. */
    public RestoreResult(BucketReport report, long lostEntries, long lostValues, long damagedObjects) {
        this(report, lostEntries, lostValues, damagedObjects, List.of());
    }

    /** Creates a result without later protections. */
    public RestoreResult(
            BucketReport report, long lostEntries, long lostValues, long damagedObjects, List<String> missingKeys) {
        this(report, lostEntries, lostValues, damagedObjects, missingKeys, ProtectionReport.NONE);
    }

    /** Returns a copy with {@link #protections()} replaced. */
    public RestoreResult with(ProtectionReport found) {
        return new RestoreResult(report, lostEntries, lostValues, damagedObjects, missingKeys, found);
    }

    /**
     * Returns whether the restored database is read-only. That is the case if the restored ledgers may differ from the
     * originals, because a write would then create a fork.
     */
    public boolean isReadOnly() {
        return report.blocksLeftOut() > 0 || lostValues > 0 || !missingKeys.isEmpty();
    }
}
