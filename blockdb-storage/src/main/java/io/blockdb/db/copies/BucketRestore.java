package io.blockdb.db.copies;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TimeText;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.copies.BucketFormat.Point;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.proof.ShardLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Creates a data directory from a continuous backup. It writes the ledgers while {@link BucketAudit} reads them, builds
 * their indexes, and gives the directory its name when all is proved.
 *
 * <p>Crashes: the next run empties the temporary directory.
 *
 * <p>Threading: one thread.
 */
public final class BucketRestore {
    private final BucketObjects objects;
    private final RestoreTarget target;
    private final Options options;
    private final FileSystem fileSystem;
    private final Opener opener;
    private final List<LedgerRestoreWriter> ledgers = new ArrayList<>();

    /**
     * What a restored ledger says of shards.
     *
     * @param layout null if it is no shard
     * @param parts those of transactions that have not ended
     */
    public record ShardState(@Nullable ShardLayout layout, List<OpenPart> parts) {}

    /** Opens a restored ledger once, which builds its index and overwrites erased values. */
    @FunctionalInterface
    public interface Opener {
        ShardState openAndClose(Path directory, Options options) throws IOException;
    }

    public BucketRestore(BucketObjects objects, Path directory, Options options, Opener opener) {
        this.objects = objects;
        this.fileSystem = options.environment().fileSystem();
        this.target = new RestoreTarget(fileSystem, directory);
        this.options = options.withReadOnly(false)
                .withCreateIfMissing(false)
                .withCheckpointAtClose(false)
                .withAnchorPath(null);
        this.opener = opener;
    }

    /** As {@code ContinuousBackup.restore}. */
    public BucketReport run(BucketAudit audit, @Nullable Long height, @Nullable Long time) throws IOException {
        Path temporary = target.begin();
        target.checkTemporary(temporary);
        BucketReport report;
        try {
            report = copy(audit, temporary, height, Objects.requireNonNullElse(time, Long.MAX_VALUE));
        } catch (CorruptionException e) {
            throw audit.refused(e);
        }
        for (int shard = 0; shard < ledgers.size(); shard++) {
            check(opener.openAndClose(place(temporary, shard), options), shard, report.ledgers());
        }
        TimeStampCopier stamps =
                new TimeStampCopier(Buckets.directory(options.environment(), temporary), Duration.ZERO);
        for (RestoreReport ledger : report.ledgers()) {
            stamps.copy(objects.bucket(), ledger.ledgerId(), ledger.blocks());
        }
        if (report.blocksLeftOut() > 0) {
            DataDirectory.markAsPast(fileSystem, temporary);
        }
        target.finish(temporary);
        return report;
    }

    private static Path place(Path root, int shard) {
        return shard == 0 ? root : root.resolve("shards/" + shard);
    }

    private BucketReport copy(BucketAudit audit, Path temporary, @Nullable Long height, long time) throws IOException {
        Point newest = audit.newest();
        Point cut = cutAt(newest, height, time);
        DataDirectory.unmarkAsPast(fileSystem, temporary);
        try (DataDirectory locked = DataDirectory.open(fileSystem, temporary, false, true)) {
            LedgerId unknown = LedgerId.of(new byte[LedgerId.LENGTH]);
            target.prepare(
                    locked.root(), new BackupFormat.Content(unknown, Ledger.GENESIS, 0, false, false, List.of()));
        }
        Closeable all = () -> close(0);
        try (all) {
            for (int shard = 0; shard < newest.shards().size(); shard++) {
                long last = cut != null
                        ? cut.ends().get(shard).blocks() - 1
                        : Objects.requireNonNullElse(height, Long.MAX_VALUE);
                ledgers.add(new LedgerRestoreWriter(place(temporary, shard), options, last, time));
            }
            Queue<Point> used = new ArrayDeque<>(cut == null ? List.of() : List.of(cut));
            return finish(audit.read(
                    newest,
                    goal -> used.poll(),
                    (shard, block, values) -> ledgers.get(shard).take(block, values)));
        }
    }

    /** The older restore point at which shards end, or null. One ledger can end at any block. */
    private @Nullable Point cutAt(Point newest, @Nullable Long height, long time) throws IOException {
        if (newest.shards().size() == 1) {
            long last = newest.ends().get(0).blocks() - 1;
            if (height != null && (height < 0 || height > last)) {
                throw new IllegalArgumentException(
                        objects.url() + " has no block " + height + ": its newest is " + last);
            }
            return null;
        }
        if (height != null) {
            throw new IllegalArgumentException(objects.url() + " has shards, which have no common height; give a time");
        }
        Point cut = objects.newestPoint(newest, point -> point.time() <= time);
        if (cut == null || cut.shards().size() != newest.shards().size()) {
            throw new IllegalArgumentException(objects.url() + " has no restore point before " + TimeText.of(time));
        }
        return time == Long.MAX_VALUE ? null : cut;
    }

    private void close(int first) throws IOException {
        if (first < ledgers.size()) {
            LedgerRestoreWriter ledger = ledgers.get(first);
            try (ledger) {
                close(first + 1);
            }
        }
    }

    private BucketReport finish(BucketReport whole) throws IOException {
        Point signed = objects.newestPoint(Objects.requireNonNull(objects.newestPoint()), this::isRestored);
        List<RestoreReport> reports = new ArrayList<>();
        long time = 0;
        long leftOut = 0;
        long erasedLater = 0;
        for (int shard = 0; shard < ledgers.size(); shard++) {
            LedgerRestoreWriter ledger = ledgers.get(shard);
            RestoreReport proved = whole.ledgers().get(shard);
            reports.add(ledger.finish(
                    proved, signed == null ? null : signed.shards().get(shard).checkpoint()));
            time = Math.max(time, ledger.end().time());
            leftOut += proved.blocks() - ledger.end().blocks();
            erasedLater += ledger.erasedLater().size();
        }
        return new BucketReport(
                reports, time, whole.bytes(), leftOut, erasedLater, whole.unfinished(), whole.erasedKept(), 0);
    }

    private boolean isRestored(Point point) {
        boolean all = point.shards().size() == ledgers.size();
        for (int shard = 0; all && shard < ledgers.size(); shard++) {
            all = point.ends().get(shard).blocks() <= ledgers.get(shard).end().blocks();
        }
        return all;
    }

    private void check(ShardState opened, int shard, List<RestoreReport> all) throws BackupRefusedException {
        ShardLayout layout = opened.layout();
        boolean fits = layout == null
                ? all.size() == 1
                : layout.count() == all.size()
                        && layout.ledger(shard).equals(all.get(shard).ledgerId())
                        && layout.ledger(0).equals(all.get(0).ledgerId());
        if (!fits) {
            throw new BackupRefusedException(objects.url() + " cannot be proved: ledger "
                    + all.get(shard).ledgerId() + " does not say that it is shard " + shard + " of these "
                    + all.size());
        }
        for (OpenPart part : opened.parts()) {
            if (!ledgers.get(shard)
                    .erasedLater()
                    .subSet(part.sequence() - part.entries(), part.sequence())
                    .isEmpty()) {
                throw new BackupRefusedException("at that time a transaction was open in shard " + shard
                        + ", and one of its values was erased later, so it could not end. Choose a time some seconds"
                        + " earlier or later");
            }
        }
    }
}
