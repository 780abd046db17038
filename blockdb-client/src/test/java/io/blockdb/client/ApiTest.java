package io.blockdb.client;

import io.blockdb.testing.ApiCheck;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The client offers all that its releases have offered. */
class ApiTest {
    @Test
    void offersWhatTheListsSay() throws Exception {
        ApiCheck.check(List.of("io.blockdb.client", "io.blockdb.client.junit", "io.blockdb.records"));
    }
}
