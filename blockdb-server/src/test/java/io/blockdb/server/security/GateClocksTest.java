package io.blockdb.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.db.Options;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.EmbeddedNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a gate while the machine's clock is changed during a session. */
class GateClocksTest {
    private static final int ROUNDS = QuickAuthSettings.ROUNDS;
    private static final QuickAuthSettings SETTINGS = new QuickAuthSettings();

    private final TestClock steady = new TestClock();
    private final TestClock calendar = new TestClock();

    @TempDir
    private Path directory;

    private static RequestMetadata bearer(String token) {
        return new RequestMetadata("r-1", "GET", "/x", "192.0.2.1", "Bearer " + token);
    }

    @Test
    void sessionsExpireByTheMonotonicClockAndTokensByTheWallClock() throws IOException {
        try (EmbeddedNode node = EmbeddedNodes.open(directory, Options.defaults(), "node1", "127.0.0.1:0")) {
            CallerAuthenticator authenticator = new CallerAuthenticator(SETTINGS, node, steady, calendar);
            Principal ada = node.principals()
                    .add("ada", List.of(Grant.of(Role.READER)), "correct horse".toCharArray(), ROUNDS, "");
            CallerAuthenticator.Login login = authenticator.login(
                    new RequestMetadata("r-0", "POST", "/login", "192.0.2.1", null), "ada", "correct horse");
            Instant day = calendar.instant().plus(Duration.ofDays(1));
            String token = node.principals()
                    .createToken(ada.id(), "ci", ChronoUnit.MICROS.between(Instant.EPOCH, day), "")
                    .text()
                    .reveal();
            assertEquals(ada, authenticator.admit(bearer(token), false).principal());
            calendar.pass(Duration.ofDays(1));
            assertEquals(ada, authenticator.admit(bearer(login.token()), false).principal());
            assertThrows(UnauthorizedException.class, () -> authenticator.admit(bearer(token), false));
            steady.pass(Duration.ofHours(2));
            assertThrows(UnauthorizedException.class, () -> authenticator.admit(bearer(login.token()), false));
        }
    }
}
