package io.blockdb.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import java.lang.reflect.Method;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

final class PlainTermIndexTest {
    /** Returns an instance of Ratis's own implementation. */
    private static TermIndex original(long term, long index) throws ReflectiveOperationException {
        Method factory = Reflection.method(TermIndex.Impl.class, "newTermIndex", long.class, long.class);
        return (TermIndex) factory.invoke(null, term, index);
    }

    @Test
    void ratisCreatesPlainInstancesAndInternsNone() {
        for (int member = 0; member < 2; member++) {
            PlainTermIndex.install();
            // Ratis cleans its cache after every 4,096 instances.
            for (long index = 0; index < 5_000; index++) {
                TermIndex created = assertInstanceOf(PlainTermIndex.class, TermIndex.valueOf(3, index));
                assertEquals(List.of(3L, index), List.of(created.getTerm(), created.getIndex()));
                assertNotSame(created, TermIndex.valueOf(3, index));
            }
        }
    }

    @Test
    void anInstanceIsInterchangeableWithThatOfRatis() throws Exception {
        PlainTermIndex.install();
        List<Long> numbers = List.of(-1L, 0L, 1L, 2L, 1L << 32, Long.MAX_VALUE);
        for (long term : numbers) {
            for (long index : numbers) {
                TermIndex plain = TermIndex.valueOf(term, index);
                TermIndex original = original(term, index);

                assertEquals(original, plain);
                assertEquals(plain, original);
                assertEquals(original.hashCode(), plain.hashCode());
                assertEquals(original.toProto(), plain.toProto());
                assertEquals(0, plain.compareTo(original));
                assertNotEquals(plain, original(term - 1, index));
                assertNotEquals(plain, original(term, index - 1));
            }
        }
        assertEquals(original(7, 12).toString(), TermIndex.valueOf(7, 12).toString());
    }
}
