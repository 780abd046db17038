package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.MemoryBudget;
import io.blockdb.testing.Seed;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares a reply of several pages with a plain text. */
@Tag("gate")
final class RedisReplyTest {
    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final MemoryBudget memory = new MemoryBudget(64 << 20);
    private final RedisReply reply = new RedisReply(memory.forRequest());
    private final StringBuilder expected = new StringBuilder();

    @Test
    void editsWorkAcrossPages() {
        for (int round = 0; round < 50; round++) {
            for (int step = 0; step < 20; step++) {
                edit(random.nextInt(expected.length() + 1));
            }
            StringBuilder found = new StringBuilder();
            for (ByteBuffer page : reply.buffers()) {
                assertTrue(page.capacity() <= 64 << 10);
                found.append(US_ASCII.decode(page));
            }
            assertEquals(0, expected.compareTo(found), "-Dblockdb.seed=" + seed);
            assertTrue(reply.size() <= Math.max(4 << 10, memory.taken()), "a large reply is counted");
            reply.clear();
            expected.setLength(0);
            assertEquals(0, memory.taken());
        }
    }

    private void edit(int place) {
        switch (random.nextInt(6)) {
            case 0 -> {
                reply.truncate(place);
                expected.setLength(place);
            }
            case 1 -> {
                reply.insert(place, () -> reply.array(place));
                expected.insert(place, "*" + place + "\r\n");
                assertTrue(reply.isArrayAt(place));
            }
            case 2 -> {
                ChunkedBytes.Stream rest = reply.cut(place);
                int half = rest.available() / 2;
                reply.restore(rest, half);
                reply.ok().restore(rest, rest.available());
                expected.insert(place + half, "+OK\r\n");
            }
            default -> {
                String value = (place + ",").repeat(random.nextInt(1 << random.nextInt(17)));
                reply.bulk(value);
                expected.append("$" + value.length() + "\r\n" + value + "\r\n");
            }
        }
    }
}
