package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.results.ProtectionReport;
import java.util.List;

/**
 * What a restore has made, and what it could not take. The file {@link #LOST} has the details.
 *
 * @param lostEntries entries of the backup after the last block that was proved
 * @param lostValues values of restored entries that are missing although nothing has erased them
 * @param damagedObjects objects that were missing or damaged, also if others had the same content
 * @param missingKeys ids of the backup keys that some objects need and the key file lacks. Nobody can tell what these
 *     objects have
 * @param protections those of the blocks that were left out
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
    /** The name of the list in the restored directory. */
    public static final String LOST = "LOST.jsonl";

    /** The result of a restore that had all keys. */
    public RestoreResult(BucketReport report, long lostEntries, long lostValues, long damagedObjects) {
        this(report, lostEntries, lostValues, damagedObjects, List.of());
    }

    /** The result of a restore that has found no later protections. */
    public RestoreResult(
            BucketReport report, long lostEntries, long lostValues, long damagedObjects, List<String> missingKeys) {
        this(report, lostEntries, lostValues, damagedObjects, missingKeys, ProtectionReport.NONE);
    }

    /** The same result with other {@link #protections}. */
    public RestoreResult with(ProtectionReport found) {
        return new RestoreResult(report, lostEntries, lostValues, damagedObjects, missingKeys, found);
    }

    /** Whether the restored ledgers may differ from the original ones, so that a write would fork them. */
    public boolean isReadOnly() {
        return report.blocksLeftOut() > 0 || lostValues > 0 || !missingKeys.isEmpty();
    }
}
