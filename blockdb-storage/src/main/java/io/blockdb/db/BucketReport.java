package io.blockdb.db;

import io.blockdb.base.Internal;
import java.util.List;

/**
 * What a check or a restore of a continuous backup has found.
 *
 * @param ledgers by shard: what the backup has, or what was restored
 * @param time of the newest of these blocks, in microseconds since the Unix epoch
 * @param bytes the size of the objects that were read
 * @param blocksLeftOut blocks up to the newest restore point that were not restored
 * @param laterErasures erasures in those blocks that were repeated in the restored ledgers
 * @param unfinished whether the backup has blocks after its newest restore point
 * @param erasedKept erased values that the backup still has
 * @param oldObjects replaced objects with erasable values that are not deleted yet; only a check counts them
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
