package io.blockdb.db.backup;

import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.List;

/**
 * Reads where each ledger ends at the newest restore point of a continuous backup. Writes nothing, and needs no lease.
 */
public final class BucketEndReader {
    private BucketEndReader() {}

    public static BackupEnd read(BucketObjects objects) throws IOException {
        new BucketMark(objects).requireKey();
        Point loose = objects.intactPointBelow(Long.MAX_VALUE);
        // Listing the pack files of a large backup is slow, and is needed only if no intact restore point exists
        // outside them.
        Point newest = loose != null ? loose : new PackCatalog(objects).newestPoint(any -> true);
        return new BackupEnd(
                objects.url(),
                newest == null
                        ? List.of()
                        : newest.shards().stream().map(BucketEndReader::endOf).toList(),
                BucketCopyList.read(objects),
                BucketBreakList.read(objects));
    }

    private static BackupEnd.Shard endOf(BucketFormat.Shard shard) {
        Checkpoint checkpoint = shard.checkpoint();
        return new BackupEnd.Shard(
                checkpoint == null ? null : checkpoint.origin().ledgerId(),
                shard.end().blocks(),
                shard.end().lastHash(),
                shard.end().time());
    }
}
