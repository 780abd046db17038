package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.bucket.Bucket;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An anchor that stores each checkpoint in an S3 bucket with Object Lock, so that nobody can delete it until the lock
 * expires.
 */
final class ObjectLockAnchor implements Anchor {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectLockAnchor.class);

    private final AnchorBucket bucket;
    private final String address;
    private final Duration lock;
    private final Environment.Clock clock;
    private boolean lockTested;
    private volatile String warning = "";

    /**
     * Creates the anchor.
     *
     * @param address the bucket's URL, including any endpoint
     * @param lock how long each checkpoint stays locked
     */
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
    public String warning() {
        return warning;
    }

    @Override
    public void check(AnchorSubmission submission) throws IOException {
        if (!lockTested) {
            if (!bucket.testLock(clock.instant())) {
                warning =
                        "it is unknown whether the bucket of the anchors obeys locks, because the server cannot delete an"
                                + " unlocked object either. Allow s3:DeleteObject and s3:DeleteObjectVersion below"
                                + " lock-tests/, remove any default retention, and restart";
                LOG.warn(warning);
            }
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
