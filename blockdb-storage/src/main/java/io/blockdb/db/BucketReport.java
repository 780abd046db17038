package io.blockdb.db;

import io.blockdb.base.Internal;
import java.util.List;

/**
 * The result of verifying or restoring a continuous backup.
 *
 * @param ledgers for each shard, what the backup contains or what was restored
 * @param time the timestamp of the newest block in {@code ledgers}, in microseconds since the Unix epoch
 * @param bytes the total size of the objects that were read
 * @param blocksLeftOut the number of blocks up to the newest restore point that were not restored
 * @param laterErasures the number of erasures in those omitted blocks that were reapplied to the restored ledgers
 * @param unfinished whether the backup has blocks after its newest restore point
 * @param erasedKept the number of erased values that the backup still contains
 * @param oldObjects the number of superseded objects with erasable values that are not deleted yet; counted only by a
 *     verification
 * @hidden
 */
@Internal
public record BucketReport(
        List<RestoreReport> ledgers,
        long time,
        long bytes,
        long blocksLeftOut,
        long laterErasures,
        boolean unfinished,
        long erasedKept,
        long oldObjects) {}
