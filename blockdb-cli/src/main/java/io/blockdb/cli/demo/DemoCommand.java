package io.blockdb.cli.demo;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.demo.DemoUsers.Author;
import io.blockdb.cli.options.DemoServers;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Windows;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code demo}: starts a local server with sample accounting data, or loads that data into a running server. */
@Command(
        name = "demo",
        description = "Run a demo server with sample accounting data until Ctrl-C.",
        footer = {
            "",
            "The server listens on 127.0.0.1 only. Its data is deleted on exit, unless you specify a new directory",
            "with -d.",
            "",
            "With --url, the sample data is loaded into an existing server instead. The tables customers, invoices,",
            "payments and expenses, and five principals, remain in that server's ledger permanently. BLOCKDB_URL and",
            "BLOCKDB_DATA_DIR are ignored.",
            "",
            "Examples:",
            "  blockdb-cli demo",
            "  blockdb-cli demo --port 9000 -d ./demo_data",
            "  blockdb-cli demo --url http://127.0.0.1:8081 --token-file admin.token"
        })
public final class DemoCommand extends SentenceCommand {
    private static final int USUAL_PORT = 8080;
    private static final int HEAP_MB = 256;
    private static final String ADMIN = "admin";
    private static final List<Column> COLUMNS = List.of(Column.text("url", ""), Column.text("password", ""));

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The server's port; 0 chooses a free one. Default: 8080 if it is free.")
    private @Nullable Integer port;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (session().shared() != null) {
            throw new UsageException("the demo has a database of its own: leave the session to run it");
        }
        // Use only the options, and ignore the environment variables, which may name a production database.
        String url = root().serverSettings().url();
        if (url == null) {
            serve(format, spec().findOption("--data-dir").getValue());
        } else if (port != null) {
            throw new UsageException("--url starts no server: leave out --port");
        } else {
            var server = RemoteDatabaseProvider.required(root(), "demo");
            boolean logins = Boolean.TRUE.equals(
                    server.fetchReport("/api/v1/auth/whoami").get("auth_enabled"));
            explain(
                    format,
                    server.address(),
                    fill(server, url, logins),
                    List.of("All entries are dated today, because a running server keeps its own clock."));
        }
        return ExitCode.DONE;
    }

    private void serve(OutputFormat format, @Nullable Path given) throws IOException {
        int chosen = port();
        if (given != null && Files.exists(given) && !isEmptyDirectory(given)) {
            throw new UsageException(given + " is not an empty directory: name a new one for the demo");
        }
        try (DemoServers servers = new DemoServers(session().cancellation())) {
            Path data = given == null ? servers.directory().resolve("data") : given.toAbsolutePath();
            String password = fill(data);
            String url = servers.awaitUrl(servers.start(
                    "server",
                    HEAP_MB,
                    Map.of("BLOCKDB_AUTH_ENABLED", "true"),
                    "--port=" + chosen,
                    "--data-dir=" + data));
            String end = given == null
                    ? "Ctrl-C stops the server and deletes its data."
                    : "Ctrl-C stops the server. To start it again: "
                            + (Windows.IS_HOST ? "set \"BLOCKDB_AUTH_ENABLED=true\" &&" : "BLOCKDB_AUTH_ENABLED=true")
                            + " blockdb-server --data-dir " + given;
            explain(
                    format,
                    url,
                    password,
                    List.of("The user " + ADMIN + " has the same password, and all permissions.", "", end));
            servers.awaitEnd();
        }
    }

    private int port() throws IOException {
        if (port == null) {
            return DemoServers.isFree(USUAL_PORT) ? USUAL_PORT : 0;
        }
        if (port < 0 || port > 65_535) {
            throw new UsageException("--port must be 0 to 65535, is " + port);
        }
        DemoServers.checkFree(port);
        return port;
    }

    private static boolean isEmptyDirectory(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return false;
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.allMatch(file -> file.endsWith(FileSystem.LOST_AND_FOUND));
        }
    }

    /**
     * Creates a database in a new directory, and writes the sample data with simulated timestamps. Returns the password
     * that the demo's users share.
     */
    private String fill(Path data) throws IOException {
        DemoClock clock = new DemoClock();
        return new OneShotDatabaseProvider(data, root().options().withClock(clock), messages()).loading(db -> {
            Principal admin = db.accounts().add(ADMIN, List.of(Grant.of(Role.ADMIN)));
            DemoUsers users = DemoUsers.create(new Author(db, admin.id()), user -> new Author(db, user.id()));
            new DemoDataWriter(users, clock).write();
            // Give the last block the real time, because a server warns if the newest block is very old.
            clock.set(LocalDateTime.MAX);
            // Record the table's first totals (its counts of entries and keys) now, because only an admin can trigger
            // that. Without totals, most of the auditor's evidence would be signed but not proved.
            boolean unused = EmbeddedDatabase.engine(db).provedTables().recordTotals(DemoDataWriter.PAYMENTS);
            db.accounts().setPassword(admin.id(), users.password().toCharArray());
            return users.password();
        });
    }

    /**
     * Writes the sample data to a running server. Returns the password that the demo's users share, or an empty string
     * if the server has no authentication.
     */
    private String fill(Database server, String url, boolean logins) throws IOException {
        DemoDataWriter.checkAbsent(server);
        Author admin = new Author(server, "");
        DemoUsers.Connector connector =
                user -> new Author(root().serverSettings().connect(url, session(), DemoUsers.token(server, user)), "");
        DemoUsers users = logins ? DemoUsers.create(admin, connector) : DemoUsers.anonymous(admin);
        new DemoDataWriter(users, null).write();
        return users.password();
    }

    private void explain(OutputFormat format, String url, String password, List<String> more) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(url, password.isEmpty() ? null : password);
            }
        } else {
            out().line("The books of an invented company are ready. Open this address in a browser:");
            out().line("");
            out().line("  " + url);
            if (!password.isEmpty()) {
                out().line("  user      " + DemoUsers.AUDITOR);
                out().line("  password  " + password);
            }
            out().line("");
            out().line(
                            "The first quarter closed on 31 March 2026. Who changed a payment later, and who deleted an invoice?");
            out().line("What was booked into March afterwards? What did ann change in the week of 14 December?");
            if (!password.isEmpty()) {
                out().line("The bookkeeper " + DemoUsers.BOOKKEEPER + " has the same password, and may write.");
            }
            for (String line : more) {
                out().line(line);
            }
        }
        out().flush();
    }
}
