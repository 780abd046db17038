package io.blockdb.cli.audit;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.bucket.Bucket;
import io.blockdb.cli.audit.AuditSource.DatedCheckpoint;
import io.blockdb.cli.audit.AuditSource.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.TimeStamp;
import io.blockdb.service.Task;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Fetches checkpoints from the anchors that the command line names, and adds them to the audit of a ledger.
 *
 * @param bucket the S3 bucket with locked checkpoints, or null if no bucket is audited
 * @param stampRoots the trusted root certificates of time-stamping authorities; empty if time stamps are not audited
 * @param witnesses the source of witness cosignatures, or null if they are not audited
 * @param kept the checkpoints that the auditor has saved, by file name
 */
record AnchorEvidenceCollector(
        @Nullable AnchorBucket bucket,
        List<X509Certificate> stampRoots,
        @Nullable WitnessEvidence witnesses,
        Map<String, Checkpoint> kept) {
    private static final int READS_AT_ONCE = 16;
    /**
     * The number of consecutive failed reads after which the bucket is considered unreachable. A read that the bucket
     * rejects does not count as failed.
     */
    private static final int FAILURES_MAX = 2 * READS_AT_ONCE;

    /** Orders object versions by checkpoint size, with which their names begin, and then by time, earliest first. */
    private static final Comparator<Bucket.Version> ORDER = Comparator.comparing(
                    (Bucket.Version version) -> version.name().split("-", 2)[0])
            .thenComparing(Bucket.Version::time, Comparator.nullsFirst(Comparator.naturalOrder()));

    void collect(AnchorAudit audit) {
        if (bucket != null) {
            readBucket(bucket, audit);
        }
        kept.forEach((file, checkpoint) -> {
            if (checkpoint.origin().ledgerId().equals(audit.id())) {
                AuditSource unused = audit.source(Kind.KEPT);
                audit.add(Kind.KEPT, file, new DatedCheckpoint(checkpoint, null), null);
            }
        });
        if (!stampRoots.isEmpty()) {
            readStamps(audit);
        }
        if (witnesses != null) {
            witnesses.collect(audit);
        }
    }

    private static void readBucket(AnchorBucket bucket, AnchorAudit audit) {
        long from = audit.source(Kind.BUCKET).rememberedBlocks();
        List<Bucket.Version> all = new ArrayList<>();
        audit.attempt(Kind.BUCKET, "the bucket", () -> bucket.versions(audit.id(), from, all::add));
        all.sort(ORDER);
        audit.attempt(Kind.BUCKET, "the rest of the bucket", () -> readVersions(bucket, all, audit));
    }

    private static void readVersions(AnchorBucket bucket, List<Bucket.Version> all, AnchorAudit audit)
            throws IOException {
        ExecutorService readers = Executors.newFixedThreadPool(READS_AT_ONCE);
        try {
            int failures = 0;
            for (int from = 0; from < all.size(); from += READS_AT_ONCE) {
                if (failures >= FAILURES_MAX) {
                    throw new IOException("it has stopped answering, with " + (all.size() - from) + " versions left");
                }
                List<Bucket.Version> batch = all.subList(from, Math.min(all.size(), from + READS_AT_ONCE));
                List<CompletableFuture<Optional<AnchorBucket.LockedCheckpoint>>> reads = new ArrayList<>();
                for (Bucket.Version each : batch) {
                    reads.add(CompletableFuture.completedFuture(each)
                            .thenComposeAsync(version -> Task.now(() -> read(bucket, version)), readers));
                }
                for (int i = 0; i < batch.size(); i++) {
                    failures = addVersion(bucket, batch.get(i), reads.get(i), audit) ? 0 : failures + 1;
                }
            }
        } finally {
            readers.shutdownNow();
        }
    }

    private static Optional<AnchorBucket.LockedCheckpoint> read(AnchorBucket bucket, Bucket.Version version)
            throws IOException {
        return Optional.ofNullable(version.deleteMarker() ? null : bucket.read(version.name(), version.id()));
    }

    /**
     * Waits for one object version to be read, and adds its checkpoint to the audit. Returns whether the bucket
     * responded, even if with a rejection.
     */
    private static boolean addVersion(
            AnchorBucket bucket,
            Bucket.Version version,
            CompletableFuture<Optional<AnchorBucket.LockedCheckpoint>> read,
            AnchorAudit audit) {
        String where = bucket.bucket().url() + "/" + version.name() + " (version " + version.id() + ")";
        try {
            AnchorBucket.LockedCheckpoint found = Task.await(read).orElse(null);
            if (found == null) {
                audit.warn(where + (version.deleteMarker() ? " hides a checkpoint" : " is not a checkpoint"));
            } else {
                audit.add(
                        Kind.BUCKET,
                        where,
                        new DatedCheckpoint(found.checkpoint(), version.time()),
                        found.lockedUntil());
            }
            return true;
        } catch (IOException e) {
            audit.source(Kind.BUCKET).complete = false;
            audit.unchecked("an object in the bucket", e);
            return e instanceof Bucket.RefusedException;
        }
    }

    private void readStamps(AnchorAudit audit) {
        AuditSource source = audit.source(Kind.STAMPS);
        audit.attempt(Kind.STAMPS, "the stamps", () -> readHourlyStamps(audit, source.rememberedBlocks()));
        audit.attempt(Kind.STAMPS, "the newest stamp", () -> {
            for (AnchoredCheckpoint each : audit.ledger().newest()) {
                if (source.last == null || each.size() > source.last.size()) {
                    addStamps(audit, each);
                }
            }
        });
    }

    private void readHourlyStamps(AnchorAudit audit, long from) throws IOException {
        long after = from;
        List<AnchoredCheckpoint> page;
        do {
            page = audit.ledger().stamps(after);
            for (AnchoredCheckpoint each : page) {
                if (each.size() <= after) {
                    throw new IOException("the server has sent its time stamps in the wrong order");
                }
                addStamps(audit, each);
                after = each.size();
            }
        } while (!page.isEmpty() && after <= audit.blocks());
    }

    private void addStamps(AnchorAudit audit, AnchoredCheckpoint stamped) {
        String where = "the time stamp of block " + (stamped.size() - 1);
        for (AnchorAcceptance each : stamped.of(AnchorAcceptance.Kind.STAMP)) {
            try {
                TimeStamp stamp = TimeStamp.parse(each.evidence());
                String unused = stamp.verify(stamped.checkpoint(), stampRoots);
                audit.add(Kind.STAMPS, where, new DatedCheckpoint(stamped.checkpoint(), stamp.time()), null);
            } catch (MalformedException | ProofException e) {
                if (audit.compare(Kind.STAMPS, where, stamped.checkpoint())) {
                    audit.warn(where + " does not count: "
                            + (e instanceof ProofException refusal ? refusal.reason() : e.getMessage()));
                }
            }
        }
    }
}
