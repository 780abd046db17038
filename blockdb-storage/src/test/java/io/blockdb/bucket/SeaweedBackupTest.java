package io.blockdb.bucket;

import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seaweed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The part of {@link SeaweedBucketTest} that needs only one bucket, and so is quick. */
@Tag("full")
class SeaweedBackupTest {
    @Test
    void listsAndTakesAContinuousBackup() throws Exception {
        Seaweed server = Seaweed.shared();
        String bucket = server.newBucket(true);
        S3Contract.checkBackup(Buckets.open(server.url(bucket, "a b+c"), S3Server.VARIABLES));
        BucketContract.checkListings(Buckets.open(server.url(bucket, "names"), S3Server.VARIABLES));
    }
}
