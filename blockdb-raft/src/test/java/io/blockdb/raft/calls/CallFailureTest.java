package io.blockdb.raft.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.SearchLimitException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.NotServedException;
import io.blockdb.service.StoreException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A failure keeps its kind on its way to the member that has made a call. */
class CallFailureTest {
    interface Failing {
        void fail(int unused) throws Exception;
    }

    private static Exception received(Exception thrown) throws Exception {
        Failing target = unused -> {
            throw thrown;
        };
        Method method = Failing.class.getMethod("fail", int.class);
        return assertThrows(Exception.class, () -> OverTheWire.call(target, method, new Object[] {0}));
    }

    @Test
    void everyCodeArrives() throws Exception {
        List<Exception> failures = new ArrayList<>(List.of(
                new DiskFullException("/data", 1, 2),
                new ReadOnlyException("no writes", null),
                new OutcomeUnknownException("no answer", null),
                new NotServedException("elsewhere"),
                new ErasedException(7),
                new SearchLimitException("too many"),
                new DuplicateKeyException(List.of(1), "exists"),
                new NoSuchMomentException(new IllegalArgumentException("no block 9")),
                new IllegalStateException("a mistake")));
        Stream.of(ErrorCode.values()).forEach(code -> failures.add(new StoreException(code, "because")));

        for (Exception failure : failures) {
            Exception received = received(failure);
            assertEquals(ErrorCode.of(failure), ErrorCode.of(received), failure::toString);
            assertTrue(received.getMessage().endsWith(failure.getMessage()), received::toString);
        }
    }

    @Test
    void damageKeepsItsPlace() throws Exception {
        CorruptionException damage =
                new CorruptionException("ledger/a @1.seg", 40_960, 12, "checksum: expected 1, found 2");

        CorruptionException received = assertInstanceOf(CorruptionException.class, received(damage));

        assertTrue(received.isAt(damage));
        assertEquals(damage.length(), received.length());
        assertEquals(damage.reason(), received.reason());
    }
}
