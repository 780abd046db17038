package io.blockdb.testing;

import java.io.IOException;
import java.util.Map;

/** An S3 server on the loopback address: {@link FakeS3} or {@link Seaweed}. */
public interface S3Server {
    String KEY_ID = "test";
    String SECRET = "test-secret";

    /** The credentials as environment variables. They also keep a process from asking a metadata service. */
    Map<String, String> VARIABLES =
            Map.of("AWS_ACCESS_KEY_ID", KEY_ID, "AWS_SECRET_ACCESS_KEY", SECRET, "AWS_EC2_METADATA_DISABLED", "true");

    int port();

    /**
     * Creates a bucket, and returns its name.
     *
     * @param locking whether it keeps versions and has Object Lock
     */
    String newBucket(boolean locking) throws IOException;

    /** Writes an object without a condition, as another program could. */
    void overwrite(String bucket, String key, byte[] content) throws IOException;

    /** Deletes an object without naming a version. In a bucket with versions, that only hides it. */
    void hide(String bucket, String key) throws IOException;

    /** The URL of a prefix, with the endpoint. */
    default String url(String bucket, String prefix) {
        return "s3://" + bucket + "/" + prefix + "?endpoint=http://127.0.0.1:" + port();
    }
}
