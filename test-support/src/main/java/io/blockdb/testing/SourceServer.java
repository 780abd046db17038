package io.blockdb.testing;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A MariaDB or PostgreSQL of a test's own, on a port of the loopback.
 *
 * @param url for JDBC, with a parameter
 */
public record SourceServer(String url, Closeable process) implements Closeable {
    private static final String USER = System.getProperty("user.name");

    /** Starts {@code MariaDB} or {@code PostgreSQL}, or skips the test if it is not installed. */
    public static SourceServer start(String product, Path temp) throws Exception {
        return product.equals("MariaDB") ? mariaDb(temp.resolve("mariadb")) : postgres();
    }

    /** PostgreSQL refuses to run as root, and another user cannot enter the test's directory. */
    private static SourceServer postgres() throws Exception {
        Process config = new ProcessBuilder(Program.POSTGRESQL.require(), "--bindir").start();
        String programs = new String(config.getInputStream().readAllBytes(), UTF_8).strip();
        Path folder = Files.createTempDirectory("postgres");
        List<String> user = USER.equals("root")
                ? List.of("setpriv", "--reuid", "nobody", "--regid", "65534", "--clear-groups")
                : List.of();
        if (!user.isEmpty()) {
            Files.setOwner(
                    folder,
                    folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        String password = UUID.randomUUID().toString();
        Files.writeString(folder.resolve("password"), password);
        Process init = launch(
                folder,
                user,
                programs + "/initdb",
                "-D data -U ann -E UTF8 --no-locale --no-sync -A scram-sha-256 --pwfile password");
        assertEquals(0, init.waitFor(), log(folder));
        int port = Ports.reserve();
        Process process = launch(
                folder,
                user,
                programs + "/postgres",
                "-D data -h 127.0.0.1 -p " + port + " -c unix_socket_directories= -c dynamic_shared_memory_type=mmap");
        awaitLine(process, folder, "ready to accept");
        return new SourceServer(
                "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=ann&password=" + password, () -> {
                    // On this signal it ends its children, and then itself.
                    new ProcessBuilder("sh", "-c", "kill -QUIT " + process.pid()).start();
                    process.onExit().join();
                    Directories.delete(folder);
                });
    }

    /** Without accounts it starts in an empty directory. */
    private static SourceServer mariaDb(Path folder) throws Exception {
        int port = Ports.reserve();
        String program = Program.MARIADB.require();
        Process process = launch(
                Files.createDirectory(folder),
                List.of(program, "--no-defaults", "--datadir=" + folder, "--secure-file-priv=" + folder),
                "--user=" + USER,
                "--socket=socket --bind-address=127.0.0.1 --port=" + port + " --skip-grant-tables");
        awaitLine(process, folder, "ready for connections");
        return new SourceServer(
                "jdbc:mariadb://127.0.0.1:" + port + "/shop?createDatabaseIfNotExist=true&sslMode=disable",
                () -> process.destroyForcibly().onExit().join());
    }

    /** The command consists of some words, one more, and options that are separated by spaces. */
    private static Process launch(Path folder, List<String> words, String word, String options) throws IOException {
        List<String> command = new ArrayList<>(words);
        command.add(word);
        command.addAll(List.of(options.split(" ")));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().retainAll(List.of("PATH"));
        return builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
    }

    private static void awaitLine(Process process, Path folder, String line) throws IOException {
        await(() -> log(folder), said -> said.contains(line) || !process.isAlive());
        assertTrue(process.isAlive(), log(folder));
    }

    private static String log(Path folder) throws IOException {
        return Files.readString(folder.resolve("log"));
    }

    /** A new connection without auto-commit. */
    public Connection begin() throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        connection.setAutoCommit(false);
        return connection;
    }

    @Override
    public void close() throws IOException {
        process.close();
    }
}
