package io.blockdb.hibernate;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.records.Ledger;
import io.blockdb.records.Version;
import io.blockdb.service.BreakReader;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.function.Executable;

/** An application with plain Hibernate and an embedded ledger. */
final class Application implements AutoCloseable {
    static final ThreadLocal<String> USER = new ThreadLocal<>();
    static final String MARK = "may include earlier changes";

    /** If set, the thread's connections go to this URL instead of the pool, as with a routing data source. */
    final ThreadLocal<String> route = new ThreadLocal<>();

    /** Prepares or wraps each connection that is handed out. */
    volatile UnaryOperator<Connection> onConnect = connection -> connection;

    final HikariDataSource source = new HikariDataSource() {
        @Override
        public Connection getConnection() throws SQLException {
            return onConnect.apply(
                    route.get() == null ? super.getConnection() : DriverManager.getConnection(route.get()));
        }
    };
    final BlockDb db;
    final Ledger ledger;
    EntityHistory history;
    SessionFactory factory;

    static String h2() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=180000";
    }

    Application(String url, Path directory) throws IOException {
        source.setJdbcUrl(url);
        db = BlockDb.open(directory, Options.defaults());
        ledger = Ledger.of(db).withUser(USER::get);
    }

    /** Creates the schema of some entities, and records them all. */
    Application boot(List<Class<?>> entities) {
        String[] names = entities.stream()
                .map(type -> type.getAnnotation(Entity.class).name())
                .toArray(String[]::new);
        return boot(entities, choice -> choice.entities(names), "create-drop");
    }

    /** Starts Hibernate, perhaps again, but not the relay. */
    Application boot(List<Class<?>> entities, UnaryOperator<EntityHistory.Builder> choice, String schemaAction) {
        stop();
        history = choice.apply(EntityHistory.builder(source, ledger)).build();
        Configuration configuration = configuration(entities, schemaAction);
        configuration.getProperties().putAll(history.settings());
        factory = configuration.buildSessionFactory();
        return this;
    }

    Configuration configuration(List<Class<?>> entities, String schemaAction) {
        Configuration configuration = new Configuration();
        entities.forEach(configuration::addAnnotatedClass);
        configuration.getProperties().put("hibernate.connection.datasource", source);
        return configuration
                .setProperty("hibernate.hbm2ddl.auto", schemaAction)
                .setProperty("hibernate.jdbc.batch_size", "20");
    }

    Application load() {
        history.start();
        await(history::status, EntityHistory.Status::loaded);
        return this;
    }

    void as(String user, Consumer<EntityManager> work) {
        USER.set(user);
        try (EntityManager entities = factory.openSession()) {
            entities.getTransaction().begin();
            try {
                work.accept(entities);
                entities.getTransaction().commit();
            } finally {
                if (entities.getTransaction().isActive()) {
                    entities.getTransaction().rollback();
                }
            }
        } finally {
            USER.remove();
        }
    }

    /** Runs some work with the calling thread's connections routed to another URL. */
    void routed(String url, Executable work) throws Throwable {
        route.set(url);
        try {
            work.execute();
        } finally {
            route.remove();
        }
    }

    /** Writes a record as an earlier release has relayed it. */
    void recordFormerly(String table, String key, String json) {
        ledger.records(table, (String text) -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8))
                .put(key, json);
    }

    /** Runs a statement, and returns the texts in the rows of its result. */
    List<List<String>> sql(String text) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            List<List<String>> rows = new ArrayList<>();
            for (ResultSet result = statement.execute(text) ? statement.getResultSet() : null;
                    result != null && result.next(); ) {
                List<String> row = new ArrayList<>();
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row);
            }
            return rows;
        }
    }

    void awaitRelay() {
        await(
                () -> sql("SELECT seq FROM blockdb_outbox LIMIT 1").isEmpty() ? "" : "" + history.status(),
                String::isEmpty);
    }

    /** The versions of a record once the outbox is empty, the oldest first. */
    List<Version<Map<String, Object>>> versions(String table, String key) {
        awaitRelay();
        List<Version<Map<String, Object>>> versions =
                new ArrayList<>(history.records(table).history(key, 1000, null).versions());
        Collections.reverse(versions);
        return versions;
    }

    /** For each version its author, and the new values of the fields that it has changed. */
    List<String> changes(String table, String key) {
        return versions(table, key).stream().map(Application::describe).toList();
    }

    private static String describe(Version<Map<String, Object>> version) {
        StringBuilder text = new StringBuilder(version.user())
                .append(version.reference().isEmpty() ? ":" : " (" + version.reference() + "):");
        if (version.value() == null) {
            return text.append(' ').append(version.state()).toString();
        }
        version.value().forEach((column, value) -> {
            boolean changed = version.changes().stream()
                    .anyMatch(change -> change.field().split("[.\\[]")[0].equals(column)
                            && (value != null || change.before() != null));
            if (changed) {
                text.append(' ').append(column).append('=').append(value);
            }
        });
        return text.toString();
    }

    List<Recording.Span> gaps(String table) throws IOException {
        awaitRelay();
        return BreakReader.of(List.of(db), null, ReadPoint.NOW).recording(TableName.of(table)).breaks().stream()
                .filter(span -> span.kind() != Recording.Kind.LAG)
                .toList();
    }

    /** Asserts that the records are the rows, and that no change was missed on the way there. */
    void assertWhole(String... tables) throws IOException {
        history.reconcile();
        for (String table : tables) {
            assertEquals(List.of(), gaps(table), table);
        }
    }

    private void stop() {
        if (history != null) {
            history.close();
        }
        if (factory != null) {
            factory.close();
            factory = null;
        }
    }

    @Override
    public void close() {
        try (source;
                ledger) {
            stop();
        }
    }
}
