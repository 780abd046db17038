package io.blockdb;

import io.blockdb.testing.ApiCheck;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The module offers all that its releases have offered. */
class ApiTest {
    @Test
    void offersWhatTheListsSay() throws Exception {
        ApiCheck.check(List.of(
                "io.blockdb.access",
                "io.blockdb.base",
                "io.blockdb.proof",
                "io.blockdb.proof.evidence",
                "io.blockdb.proof.keys"));
    }
}
