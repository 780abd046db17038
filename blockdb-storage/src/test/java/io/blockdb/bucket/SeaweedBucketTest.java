package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.FaultyProxy;
import io.blockdb.testing.FaultyProxy.Fault;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seaweed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class SeaweedBucketTest extends S3Contract {
    @Override
    S3Server server() throws Exception {
        return Seaweed.shared();
    }

    @Test
    @Tag("soak")
    void listsMoreThanAPageOfTheServer() throws Exception {
        Bucket bucket = Buckets.open(server().url(server().newBucket(true), "a b+c"), S3Server.VARIABLES);
        List<String> names = new ArrayList<>();
        for (int i = 1000; i < 2100; i++) {
            names.add("n/" + i / 100 + "/" + i + " &+");
            bucket.put(names.get(names.size() - 1), bytes("x"));
        }
        assertEquals(names, bucket.list("n/", "", 5000));
        assertEquals(
                names,
                versions(bucket, "n/").stream()
                        .map(Bucket.Version::name)
                        .sorted()
                        .toList());
    }

    @Test
    @Tag("soak")
    void aSlowAnswerEndsAtTheTimeLimit() throws Exception {
        try (FaultyProxy proxy = new FaultyProxy(server().port())) {
            behind(proxy, "").put("a", bytes("content"));
            Bucket bucket = behind(proxy, "&timeout=1");
            for (Fault fault : List.of(Fault.SILENCE, Fault.STALLED_ANSWER)) {
                proxy.decide(request -> fault);
                String message = assertThrows(IOException.class, () -> bucket.list("", "", 1))
                        .getMessage();
                assertTrue(message.endsWith("took more than 1 s"), message);
            }
        }
    }
}
