package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryBucketTest extends BucketContract {
    @TempDir
    Path directory;

    @Override
    Bucket newBucket() {
        return Buckets.open(directory.resolve("new/bucket").toString(), Map.of());
    }

    @Test
    void leavesNoEmptyDirectory() throws IOException {
        newBucket().put("a/b/c", bytes(""));
        newBucket().delete("a/b/c");
        assertFalse(Files.exists(directory.resolve("new/bucket/a")));
    }

    /** The tests may run as root, who can read every directory. So a file shows whether the bucket looks inside. */
    @Test
    void doesNotLookIntoLostAndFound() throws IOException {
        Files.createFile(Files.createDirectories(directory.resolve("new/bucket/lost+found"))
                .resolve("12"));
        newBucket().put("z", bytes(""));
        assertEquals(List.of("z"), newBucket().list("", "", 10));
    }
}
