package io.blockdb;

import io.blockdb.ledger.DiskFullException;
import io.blockdb.locks.DeadlockException;
import io.blockdb.service.BreakWarnings;
import io.blockdb.testing.ApiCheck;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The engine offers all that its releases have offered. */
class ApiTest {
    @Test
    void offersWhatTheListsSay() throws Exception {
        ApiCheck.check(
                List.of("io.blockdb.db", "io.blockdb.signers"),
                DeadlockException.class,
                DiskFullException.class,
                BreakWarnings.class);
    }
}
