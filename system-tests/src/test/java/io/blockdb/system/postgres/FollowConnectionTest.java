package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Await;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.sql.Connection;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code follow} beside connections that fall silent, a BlockDB that hangs, and synchronous replication. */
@Tag("gate")
class FollowConnectionTest extends FollowFixture {

    private static final String UP_TO_DATE = "up to date";

    private static Cable cable(int from, int to) throws IOException {
        return new Cable(new InetSocketAddress(InetAddress.getLoopbackAddress(), from), to);
    }

    /** The cut cable keeps the old sessions open, so they still hold the follower's lock and its slot. */
    @Test
    void silentConnectionsAreReplaced() throws Exception {
        int port = Ports.reserve();
        String url = postgres.url().replace(":" + postgres.port(), ":" + port) + "?socketTimeout=2";
        int inner = Ports.reserve();
        try (Cable old = cable(inner, postgres.port());
                Cable balancer = cable(port, inner);
                RunningCommand follower = new RunningCommand(cli, "follow " + url + " -t t")) {
            follower.awaitMessage(UP_TO_DATE);
            balancer.leadTo(postgres.port());
            old.cut();
            query("INSERT INTO t VALUES (4, 'd')");
            follower.await("the new row", () -> records(client, "public.t").containsKey("4"));
            has("has been silent for 2 s", follower.said());
        }
    }

    @Test
    @Tag("full")
    void aStatementThatWaitsOutlastsTheDeadline() throws Exception {
        try (Connection writer = postgres.connect()) {
            PostgresProcess.query(writer, "BEGIN; INSERT INTO t VALUES (4, 'd')");
            try (RunningCommand follower =
                    new RunningCommand(cli, "follow " + postgres.url() + "?socketTimeout=1 -t t --once")) {
                follower.await("a long wait for the writer", () -> !query("""
                        SELECT 1 FROM pg_stat_activity
                        WHERE query LIKE 'CREATE_REPLICATION_SLOT%' AND query_start < now() - interval '4 s'""").isEmpty());
                PostgresProcess.query(writer, "COMMIT");
                assertEquals(0, follower.exit(), follower.said());
            }
        }
    }

    @Test
    @Tag("full")
    void postgresShutsDownWhileBlockDbHangs() throws Exception {
        int port = Ports.reserve();
        int server = URI.create(cli.variable("BLOCKDB_URL")).getPort();
        ExecutorService threads = Executors.newSingleThreadExecutor();
        try (Cable cable = cable(port, server);
                RunningCommand follower =
                        new RunningCommand(cli, "follow " + postgres.url() + " -t t --url http://127.0.0.1:" + port)) {
            follower.awaitMessage(UP_TO_DATE);
            cable.cut();
            query("INSERT INTO t VALUES (4, 'd')");
            // The follower's own queries end once it waits for BlockDB.
            postgres.await("""
                    NOT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'blockdb follow'
                        AND backend_type = 'client backend' AND query_start > now() - interval '2 s')""");
            Future<?> stopped = threads.submit(() -> {
                postgres.stop();
                return null;
            });
            try {
                Await.await("the shutdown", stopped::isDone);
                assertEquals(-1, follower.said().indexOf("trying again"), "the follower still waits for BlockDB");
            } finally {
                cable.mend();
                stopped.get();
                postgres.start();
                reconnect();
            }
            follower.await("the new row", () -> records(client, "public.t").containsKey("4"));
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void itStopsWhenItIsNamedAsASynchronousStandby() throws Exception {
        try (RunningCommand follower = new RunningCommand(cli, "follow " + postgres.url() + " -t t")) {
            follower.awaitMessage(UP_TO_DATE);
            setStandbys("FIRST 1 (other, \"BlockDB follow\")");
            assertEquals(2, follower.exit(), follower.said());
            has("has \"BlockDB follow\", so commits could wait", follower.said());
            setStandbys("*");
            says(2, "has *, so commits could wait", follow("--once"));
        } finally {
            setStandbys("");
        }
    }

    private void setStandbys(String names) throws Exception {
        query("ALTER SYSTEM SET synchronous_standby_names = '" + names + "'");
        query("SELECT pg_reload_conf()");
        postgres.await("current_setting('synchronous_standby_names') = '" + names + "'");
    }
}
