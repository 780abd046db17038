import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.IOException;
import java.io.Reader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;

/** Runs Debezium's engine, and sends its events to BlockDB in their order. See docs/data/debezium.md. */
public final class ForwardChanges implements DebeziumEngine.ChangeConsumer<ChangeEvent<String, String>> {
    private static final int BODY_LENGTH = 500_000;

    /** A sentence for each change that would not arrive. The parameters are a pattern for the tables, and the publication. */
    private static final String LOSSES = """
            WITH sent AS (
                SELECT c.oid, n.nspname || '.' || c.relname AS name, c.relname, c.relkind, c.relreplident
                FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^(pg_|information_schema$)'
                    AND n.nspname || '.' || c.relname ~* ?)
            SELECT name || ' is partitioned, so its changes do not arrive' FROM sent
            WHERE relkind = 'p' AND NOT EXISTS (SELECT FROM pg_publication WHERE pubname = ? AND pubviaroot)
            UNION ALL SELECT name || ' has the composite column ' || attname || ', which does not arrive'
            FROM sent JOIN pg_attribute ON attrelid = sent.oid JOIN pg_type t ON t.oid = atttypid
            WHERE t.typtype = 'c' OR t.typelem IN (SELECT oid FROM pg_type WHERE typtype = 'c')
            UNION ALL SELECT name || ' has a deferrable key, so records vanish when its rows are renumbered'
            FROM sent JOIN pg_constraint ON conrelid = sent.oid WHERE contype = 'p' AND condeferrable
            UNION ALL SELECT name || ' lacks REPLICA IDENTITY FULL, so an update loses the long values that it does not change'
            FROM sent WHERE relkind = 'r' AND relreplident <> 'f'
            UNION ALL SELECT string_agg(name, ' and ' ORDER BY name) || ' have one name, so their rows overwrite each other'
            FROM sent GROUP BY relname HAVING count(*) > 1
            ORDER BY 1
            """;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final HttpRequest.Builder request;

    private ForwardChanges(URI url, String token) {
        request = HttpRequest.newBuilder(url).timeout(Duration.ofMinutes(2));
        if (token != null) {
            request.header("Authorization", "Bearer " + token);
        }
    }

    public static void main(String[] args) throws IOException {
        if (args.length != 2) {
            System.err.println("expected two arguments: a file with Debezium's settings, and the URL of ingest");
            System.exit(2);
        }
        Properties settings = new Properties();
        try (Reader file = Files.newBufferedReader(Path.of(args[0]))) {
            settings.load(file);
        }
        // By default Debezium drops a TRUNCATE. BlockDB refuses it instead, and says what to do.
        settings.putIfAbsent("skipped.operations", "none");
        warnOfLosses(settings);
        DebeziumEngine.create(Json.class)
                .using(settings)
                .using((success, message, failure) -> {
                    System.err.println(message);
                    System.exit(success ? 0 : 1);
                })
                .notifying(new ForwardChanges(URI.create(args[1]), System.getenv("BLOCKDB_TOKEN")))
                .build()
                .run();
    }

    private static void warnOfLosses(Properties settings) {
        String offsets = settings.getProperty("offset.storage.file.filename");
        if (offsets != null && !Files.exists(Path.of(offsets))) {
            warn(offsets + " does not exist, so Debezium reads all rows. If it has run before, the deletes since then are lost");
        }
        String url = "jdbc:postgresql://%s:%s/%s"
                .formatted(
                        settings.getProperty("database.hostname"),
                        settings.getProperty("database.port", "5432"),
                        settings.getProperty("database.dbname"));
        Properties login = new Properties();
        settings.stringPropertyNames().stream()
                .filter(name -> name.matches("database\\.(user|password|ssl.*)"))
                .forEach(name -> login.setProperty(name.substring("database.".length()), settings.getProperty(name)));
        String tables = settings.getProperty("table.include.list", ".*").replaceAll("\\s*,\\s*", "|");
        try (Connection source = DriverManager.getConnection(url, login);
                PreparedStatement losses = source.prepareStatement(LOSSES)) {
            losses.setString(1, "^(" + tables + ")$");
            losses.setString(2, settings.getProperty("publication.name", "dbz_publication"));
            for (ResultSet found = losses.executeQuery(); found.next(); ) {
                warn(found.getString(1));
            }
        } catch (SQLException e) {
            warn("cannot check which changes would be lost (" + e.getMessage() + ")");
        }
    }

    private static void warn(String loss) {
        System.err.println("Warning: " + loss + ". 'blockdb-cli follow' avoids such losses");
    }

    /** Debezium may forget an event only after BlockDB has stored it. */
    @Override
    public void handleBatch(
            List<ChangeEvent<String, String>> events,
            DebeziumEngine.RecordCommitter<ChangeEvent<String, String>> committer)
            throws InterruptedException {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < events.size(); i++) {
            lines.append(events.get(i).value()).append('\n');
            if (lines.length() >= BODY_LENGTH || i == events.size() - 1) {
                while (!send(lines.toString())) {
                    Thread.sleep(1_000);
                }
                lines.setLength(0);
            }
        }
        for (ChangeEvent<String, String> event : events) {
            committer.markProcessed(event);
        }
        committer.markBatchFinished();
    }

    /** Returns false if the request must be repeated. */
    private boolean send(String lines) throws InterruptedException {
        HttpResponse<String> answer;
        try {
            answer = client.send(
                    request.POST(HttpRequest.BodyPublishers.ofString(lines)).build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            System.err.println("BlockDB does not answer: " + e);
            return false;
        }
        int status = answer.statusCode();
        if (status != 200 && status != 429 && status < 500) {
            throw new IllegalStateException("BlockDB refuses the events: " + answer.body());
        }
        System.out.println(answer.body());
        return status == 200;
    }
}
