package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.Principals;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.server.http.fixtures.FaultyServer;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.node.FaultyDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A duty that is added to the list shows in health and metrics, without another change. */
@Timeout(300)
class DutiesTest {
    @TempDir
    private Path temp;

    private static void assertContains(Answer answer, String part) {
        assertTrue(answer.body().contains(part), () -> "no " + part + " in " + answer.body());
    }

    @Test
    void aNewDutyDegradesTheServerWhileItIsPausedAndLeavesItReady() throws Exception {
        AtomicBoolean paused = new AtomicBoolean(true);
        try (FaultyServer faulty = FaultyServer.open(new FaultyDisk(), temp)) {
            RunningServer server = faulty.asked();
            Duty.Step step = () -> paused.get() ? StepResult.paused("no room") : StepResult.DONE;
            faulty.duties
                    .ofServer()
                    .add(new Duty("sorting", "sorting the backup", step)
                            .every(Duration.ofMillis(5))
                            .behind("objects", () -> 7))
                    .start();

            await("it is paused", () -> server.get("/health").field("status").equals("degraded"));
            Answer health = server.get("/health");
            assertEquals(200, health.status());
            assertEquals("sorting the backup is paused: no room", health.field("cause"));
            assertContains(health, "'paused','problem':true,'last_success':0,'behind':7,".replace('\'', '"'));
            assertEquals(200, server.get("/health/ready").status());
            Answer metrics = server.get("/metrics");
            assertContains(metrics, "blockdb_duty_problem{duty=\"sorting\"} 1");
            assertContains(metrics, "blockdb_duty_state{duty=\"sorting\",state=\"paused\"} 1");
            assertContains(metrics, "blockdb_duty_behind{duty=\"sorting\",unit=\"objects\"} 7");
            assertContains(metrics, "blockdb_duty_problem{duty=\"flush\"} 0");

            paused.set(false);
            await("it goes on", () -> server.get("/health").field("status").equals("healthy"));
            assertContains(server.get("/metrics"), "blockdb_duty_problem{duty=\"sorting\"} 0");
        }
    }

    @Test
    void aDutyThatHangsDegradesTheServer() throws Exception {
        try (FaultyServer faulty = FaultyServer.open(new FaultyDisk(), temp)) {
            Duty.Step hangs = () -> {
                try {
                    Thread.sleep(Long.MAX_VALUE);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                return StepResult.DONE;
            };
            Duty duty = new Duty("sorting", "sorting the backup", hangs).stuckAfter(Duration.ofMillis(1));
            faulty.duties.ofShard(0).add(duty).start();
            duty.wake();
            RunningServer server = faulty.asked();
            await("it hangs", () -> server.get("/health").field("cause").startsWith("sorting the backup hangs"));
        }
    }

    @Test
    void withAuthenticationOnlyAnAuditorReadsTheError() throws Exception {
        try (FaultyServer faulty = FaultyServer.open(new FaultyDisk(), temp, Map.of("auth.enabled", "true"))) {
            Duty.Step fails = () -> {
                throw new IOException("table 'mergers' cannot be read");
            };
            Duty duty = new Duty("sorting", "sorting the backup", fails).retryAfter(Duration.ZERO, Duration.ZERO);
            faulty.duties.ofServer().add(duty).attempt();
            RunningServer server = faulty.asked();
            assertEquals("healthy", server.get("/health").field("status"), "one failure is no outage");

            duty.attempt();
            Answer health = server.get("/health");
            assertEquals("sorting the backup keeps failing", health.field("cause"));
            assertFalse(health.body().contains("mergers"), health::body);
            assertEquals(401, server.get("/stats/duties").status());

            Principals principals = faulty.node.principals();
            String id =
                    principals.add("ada", List.of(Grant.of(Role.AUDITOR)), "").id();
            String token = principals.createToken(id, "", 0, "").text().reveal();
            assertContains(server.get("/stats/duties", "Authorization: Bearer " + token), "table 'mergers'");
        }
    }
}
