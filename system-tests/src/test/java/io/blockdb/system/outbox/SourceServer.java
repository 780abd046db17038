package io.blockdb.system.outbox;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/** A MariaDB or PostgreSQL of a test's own, on a port of the loopback. */
record SourceServer(String url, Closeable process) implements Closeable {
    static SourceServer start(String product, Path temp) throws Exception {
        return product.equals("MariaDB") ? mariaDb(temp.resolve("mariadb")) : postgres();
    }

    private static SourceServer postgres() throws Exception {
        PostgresProcess postgres = new PostgresProcess();
        URI address = URI.create(postgres.url());
        String[] login = address.getUserInfo().split(":", 2);
        return new SourceServer(
                "jdbc:postgresql://127.0.0.1:" + address.getPort() + "/postgres?user=" + login[0] + "&password="
                        + URLEncoder.encode(login[1], UTF_8),
                postgres::close);
    }

    /** Without accounts it starts in an empty directory. */
    private static SourceServer mariaDb(Path folder) throws Exception {
        int port = Ports.reserve();
        Path log = Files.createDirectory(folder).resolve("log");
        Process process = Launched.prepare(
                        Program.MARIADB.require(),
                        "--no-defaults",
                        "--datadir=" + folder,
                        "--secure-file-priv=" + folder,
                        "--socket=socket",
                        "--bind-address=127.0.0.1",
                        "--port=" + port,
                        "--user=" + System.getProperty("user.name"),
                        "--skip-grant-tables")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        await(() -> Files.readString(log), said -> said.contains("ready for connections") || !process.isAlive());
        assertTrue(process.isAlive(), Files.readString(log));
        return new SourceServer(
                "jdbc:mariadb://127.0.0.1:" + port + "/shop?createDatabaseIfNotExist=true",
                () -> process.destroyForcibly().onExit().join());
    }

    Connection begin() throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        connection.setAutoCommit(false);
        return connection;
    }

    @Override
    public void close() throws IOException {
        process.close();
    }
}
