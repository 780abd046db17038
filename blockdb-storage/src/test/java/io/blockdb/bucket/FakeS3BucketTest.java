package io.blockdb.bucket;

import io.blockdb.testing.FakeS3;
import io.blockdb.testing.S3Server;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;

class FakeS3BucketTest extends S3Contract {
    @AutoClose
    private final FakeS3 server;

    FakeS3BucketTest() throws IOException {
        server = new FakeS3();
    }

    @Override
    S3Server server() {
        return server;
    }
}
