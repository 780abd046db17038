package io.blockdb.bucket;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;

class DirectoryBucketTest extends BucketContract {
    @TempDir
    Path directory;

    @Override
    Bucket newBucket() {
        return Buckets.open(directory.resolve("new/bucket").toString(), Map.of());
    }
}
