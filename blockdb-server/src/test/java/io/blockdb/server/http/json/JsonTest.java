package io.blockdb.server.http.json;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Checks that a request on a new thread, such as a virtual one, reuses the buffers of earlier requests. */
final class JsonTest {
    /** Jackson's smallest output buffer has 8,000 bytes. */
    private static final int ALLOCATED_BYTES_MAX = 4 << 10;

    private static final Json.Fields FIELDS = json -> json.writeStringField("key", "value");

    @Test
    void anObjectOnANewThreadReusesBuffers() throws Exception {
        assertReusesBuffers(() -> Json.object(FIELDS));
    }

    @Test
    void aStreamOnANewThreadReusesBuffers() throws Exception {
        assertReusesBuffers(() -> {
            Json.write(OutputStream.nullOutputStream(), FIELDS);
            return true;
        });
    }

    /** Takes the best of many threads, because the first fill the pool, and other tests borrow from it. */
    private static void assertReusesBuffers(Callable<?> request) throws Exception {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 200; i++) {
            FutureTask<Long> allocated = new FutureTask<>(() -> {
                long before = threads.getCurrentThreadAllocatedBytes();
                request.call();
                return threads.getCurrentThreadAllocatedBytes() - before;
            });
            new Thread(allocated).start();
            least = Math.min(least, allocated.get());
        }
        assertTrue(least < ALLOCATED_BYTES_MAX, least + " bytes");
    }
}
