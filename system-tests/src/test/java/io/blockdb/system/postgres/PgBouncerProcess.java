package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Await;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

/** A PgBouncer with a single session, which it never resets. So each client finds all that the last one has left. */
final class PgBouncerProcess implements AutoCloseable {

    private final int port = Ports.reserve();
    private final Process process;

    /** @param settings further lines of its configuration */
    PgBouncerProcess(PostgresProcess postgres, Path folder, String... settings) throws Exception {
        Files.writeString(folder.resolve("pool.ini"), """
                [databases]
                postgres = host=127.0.0.1 port=%s user=ann password=%s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %s
                unix_socket_dir =
                auth_type = any
                default_pool_size = 1
                server_reset_query =
                %s
                """.formatted(
                        postgres.port(), PostgresProcess.PASSWORD, port, String.join("\n", settings)));
        ProcessBuilder builder = Launched.prepare(Program.PGBOUNCER.require(), "pool.ini");
        if (PostgresProcess.ROOT) {
            builder.command().addAll(1, List.of("-u", "nobody"));
        }
        Path log = folder.resolve("pool.log");
        process = builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Await.await("the start of PgBouncer", () -> {
            assertTrue(process.isAlive(), Files.readString(log));
            return Files.readString(log).contains("process up");
        });
    }

    int port() {
        return port;
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + port + "/postgres", "ann", "");
    }

    /** The settings, locks, statements, cursors and temporary tables that an application finds. */
    String state() throws SQLException {
        try (Connection application = connect()) {
            return PostgresProcess.query(application, """
                    SELECT name || ' = ' || setting FROM pg_settings WHERE source = 'session' AND setting <> reset_val
                    UNION ALL SELECT mode FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
                    UNION ALL SELECT statement FROM pg_prepared_statements
                    UNION ALL SELECT name FROM pg_cursors WHERE is_holdable
                    UNION ALL SELECT relname FROM pg_class WHERE relpersistence = 't' ORDER BY 1""");
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
