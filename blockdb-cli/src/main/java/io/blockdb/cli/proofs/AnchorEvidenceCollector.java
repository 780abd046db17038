package io.blockdb.cli.proofs;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.bucket.Bucket;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.TimeStamp;
import io.blockdb.service.Task;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Fetches what the anchors have, and hands it to the audit of a ledger.
 *
 * @param bucket the locked bucket, or null
 * @param stampRoots the trusted certificates of time stamps; empty if stamps are not audited
 * @param witnesses the witnesses, or null
 * @param kept checkpoints that the auditor has, by the name of their file
 */
record AnchorEvidenceCollector(
        @Nullable AnchorBucket bucket,
        List<X509Certificate> stampRoots,
        @Nullable WitnessEvidence witnesses,
        Map<String, Checkpoint> kept) {
    private static final int READS_AT_ONCE = 16;

    void collect(AnchorAudit audit) throws IOException {
        if (bucket != null) {
            readBucket(bucket, audit);
        }
        for (Map.Entry<String, Checkpoint> each : kept.entrySet()) {
            if (each.getValue().origin().ledgerId().equals(audit.id())) {
                audit.expect("kept checkpoints");
                audit.add("kept checkpoints", each.getKey(), each.getValue(), null);
            }
        }
        if (!stampRoots.isEmpty()) {
            readStamps(audit);
        }
        if (witnesses != null) {
            witnesses.collect(audit);
        }
    }

    private static void readBucket(AnchorBucket bucket, AnchorAudit audit) throws IOException {
        audit.expect("bucket");
        List<Bucket.Version> all = bucket.versions(audit.id());
        ExecutorService readers = Executors.newFixedThreadPool(READS_AT_ONCE);
        try {
            for (int from = 0; from < all.size(); from += READS_AT_ONCE) {
                List<Bucket.Version> some = all.subList(from, Math.min(all.size(), from + READS_AT_ONCE));
                List<CompletableFuture<Optional<Checkpoint>>> reads = new ArrayList<>();
                for (Bucket.Version each : some) {
                    reads.add(CompletableFuture.completedFuture(each)
                            .thenComposeAsync(version -> Task.now(() -> read(bucket, version)), readers));
                }
                for (int i = 0; i < some.size(); i++) {
                    Bucket.Version version = some.get(i);
                    String where = bucket.bucket().url() + "/" + version.name() + " (version " + version.id() + ")";
                    Optional<Checkpoint> read = Task.await(reads.get(i));
                    if (read.isPresent()) {
                        audit.add("bucket", where, read.get(), version.time());
                    } else {
                        audit.warn(where + (version.deleteMarker() ? " hides a checkpoint" : " is not a checkpoint"));
                    }
                }
            }
        } finally {
            readers.shutdownNow();
        }
    }

    private static Optional<Checkpoint> read(AnchorBucket bucket, Bucket.Version version) throws IOException {
        return Optional.ofNullable(version.deleteMarker() ? null : bucket.read(version.name(), version.id()));
    }

    private void readStamps(AnchorAudit audit) throws IOException {
        audit.expect("stamps");
        long after = 0;
        for (List<AnchoredCheckpoint> page = audit.ledger().stamps(0);
                !page.isEmpty();
                page = audit.ledger().stamps(after)) {
            for (AnchoredCheckpoint each : page) {
                if (each.size() <= after) {
                    throw new IOException("the server has sent its time stamps in the wrong order");
                }
                addStamps(audit, each);
                after = each.size();
            }
        }
        for (AnchoredCheckpoint each : audit.ledger().newest()) {
            if (each.size() > after) {
                addStamps(audit, each);
            }
        }
    }

    private void addStamps(AnchorAudit audit, AnchoredCheckpoint stamped) throws IOException {
        String where = "the time stamp of block " + (stamped.size() - 1);
        for (AnchorAcceptance each : stamped.of(AnchorAcceptance.Kind.STAMP)) {
            try {
                TimeStamp stamp = TimeStamp.parse(each.evidence());
                String unused = stamp.verify(stamped.checkpoint(), stampRoots);
                audit.add("stamps", where, stamped.checkpoint(), stamp.time());
            } catch (MalformedException e) {
                audit.warn(where + " does not count: " + e.getMessage());
            } catch (ProofException e) {
                audit.warn(where + " does not count: " + e.reason());
            }
        }
    }
}
