package io.blockdb.db.growth;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.Options;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** Erases a record whose revisions are larger than the heap, and lists the erasures. {@link SmallHeapTest} starts it. */
final class RevisionsHeapTarget {
    private RevisionsHeapTarget() {}

    public static void main(String[] arguments) throws IOException {
        TableName table = TableName.of("people");
        byte[] key = new byte[400];
        Options options = Options.defaults().withDiskReserve(0).withWalSyncIntervalMillis(1000);
        try (BlockDb db = BlockDb.open(Path.of(arguments[0]), options)) {
            db.createTable(table, TablePolicy.VERSIONED, true);
            for (int i = 0; i < 100_000; i++) {
                db.put(table, key, new byte[500]);
            }
            ErasedRevisions done = db.eraseRevisions(table, key, RevisionScope.OLDER, "asked", "");
            AtomicLong listed = new AtomicLong();
            db.erasures(false, erasure -> listed.addAndGet(erasure.pending() ? 0 : 1));
            System.out.println(
                    "found " + done.erased() + " erased, " + listed + " listed, " + done.remaining() + " left");
        }
    }
}
