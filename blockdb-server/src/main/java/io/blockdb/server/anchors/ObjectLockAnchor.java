package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.bucket.Bucket;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.time.Duration;

/** Stores each checkpoint in a bucket from which nobody can delete it. */
final class ObjectLockAnchor implements Anchor {
    private final AnchorBucket bucket;
    private final String address;
    private final Duration lock;
    private final Environment.Clock clock;
    private boolean lockTested;

    /** @param address the URL with its endpoint */
    ObjectLockAnchor(Bucket bucket, String address, Duration lock, Environment.Clock clock) {
        this.bucket = new AnchorBucket(bucket);
        this.address = address;
        this.lock = lock;
        this.clock = clock;
    }

    @Override
    public AnchorAcceptance.Kind kind() {
        return AnchorAcceptance.Kind.BUCKET;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public void check(AnchorSubmission submission) throws IOException {
        if (!lockTested) {
            bucket.testLock(clock.instant());
            lockTested = true;
        }
        Checkpoint largest = bucket.largest(submission.checkpoint().origin().ledgerId(), submission.accepted());
        if (largest != null) {
            submission.requireContinues(largest);
        }
    }

    @Override
    public byte[] send(AnchorSubmission submission) throws IOException {
        bucket.put(submission.checkpoint(), clock.instant().plus(lock));
        return new byte[0];
    }
}
