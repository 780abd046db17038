package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.pool.ProxyConnection;
import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.Invoice;
import jakarta.persistence.EntityManager;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Who is recorded as the author after a rollback to a savepoint, and what that costs other transactions. */
abstract class SavepointContract extends ValueContract {
    @Test
    void aRollbackToASavepointLeavesNoTrace() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.as("bob", entities -> {
            entities.persist(new Invoice(2, "kept"));
            entities.flush();
            entities.createNativeQuery("SAVEPOINT undone").executeUpdate();
            entities.remove(entities.find(Invoice.class, 1L));
            entities.persist(new Invoice(3, "undone"));
            entities.flush();
            entities.createNativeQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
        });
        assertEquals(List.of("ann: customer=Acme id=1"), app.changes("invoice", "1"));
        assertEquals(List.of("bob: customer=kept id=2"), app.changes("invoice", "2"));
        assertEquals(List.of(), app.changes("invoice", "3"));
        app.assertWhole("invoice");
    }

    /** Writes and flushes, and then undoes that, which releases the locks. */
    static void undone(EntityManager entities, Runnable work) {
        entities.createNativeQuery("SAVEPOINT undone").executeUpdate();
        work.run();
        entities.flush();
        entities.createNativeQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
        entities.clear();
    }

    @Test
    void aWriterAfterARollbackToASavepointKeepsItsChanges() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> List.of(1, 2, 3).forEach(id -> entities.persist(new Invoice(id, "Acme"))));
        app.as("bob", entities -> {
            undone(entities, () -> {
                entities.find(Invoice.class, 1L).customer = "undone";
                entities.find(Invoice.class, 2L).customer = "undone";
                entities.remove(entities.find(Invoice.class, 3L));
            });
            meanwhile(
                    "cid",
                    other -> List.of(1L, 2L, 3L).forEach(id -> other.find(Invoice.class, id).amount = BigDecimal.TEN));
            entities.find(Invoice.class, 2L).customer = "kept";
        });
        assertEquals(List.of("ann: customer=Acme id=1", "cid: amount=10.00"), app.changes("invoice", "1"));
        assertEquals(
                List.of("ann: customer=Acme id=2", "cid: amount=10.00", "bob: customer=kept"),
                app.changes("invoice", "2"));
        assertEquals(List.of("ann: customer=Acme id=3", "cid: amount=10.00"), app.changes("invoice", "3"));
        app.assertWhole("invoice");
    }

    @Test
    void aWriterAfterTheRollbackOfAStatelessSessionKeepsItsChanges() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        Application.USER.set("bob");
        try (var session = app.factory.openStatelessSession()) {
            session.beginTransaction();
            session.createNativeMutationQuery("SAVEPOINT undone").executeUpdate();
            session.delete(session.get(Article.class, "a"));
            session.createNativeMutationQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
            meanwhile("cid", other -> other.find(Article.class, "a").price = 7);
            session.getTransaction().commit();
        }
        assertEquals(List.of("ann: code=a price=0", "cid: price=7"), app.changes("article", "a"));
    }

    @Test
    void nobodyIsBlamedForTheSameColumnOrCollectionAfterARollbackToASavepoint() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            List.of(1, 2, 3).forEach(id -> entities.persist(new Invoice(id, "Acme")));
            entities.find(Invoice.class, 1L).notes.addAll(List.of("a", "b"));
        });
        app.as("bob", entities -> {
            undone(entities, () -> {
                List.of(1L, 2L, 3L).forEach(id -> entities.find(Invoice.class, id).customer = "undone");
                entities.find(Invoice.class, 1L).notes.remove("a");
            });
            meanwhile("cid", other -> {
                other.find(Invoice.class, 1L).customer = "of cid";
                other.find(Invoice.class, 1L).notes.remove("b");
            });
            assertDoesNotThrow(() -> app.sql("UPDATE invoice SET customer = 'of eve' WHERE id = 2"));
            assertDoesNotThrow(() -> app.sql("DELETE FROM invoice WHERE id = 3"));
        });
        app.history.reconcile();
        assertEquals(List.of("ann: customer=Acme id=1", "cid: customer=of cid"), app.changes("invoice", "1"));
        assertEquals(List.of("ann: invoice=1 words=[a, b]", "cid: words=[a]"), app.changes("note", "1"));
        for (String key : List.of("2", "3")) {
            List<String> changes = app.changes("invoice", key);
            assertTrue(changes.size() == 2 && !changes.get(1).startsWith("bob:"), changes::toString);
        }
    }

    /** Sets a savepoint in one of the ways that an application has, and returns the rollback to it. */
    private static Runnable savepoint(EntityManager entities, String way) {
        Session session = entities.unwrap(Session.class);
        if (way.startsWith("JDBC")) {
            Savepoint savepoint = session.doReturningWork(connection -> {
                try (PreparedStatement query = connection.prepareStatement("SELECT 1")) {
                    Connection used = switch (way) {
                        case "JDBC of a query" -> query.getConnection();
                        case "JDBC of the driver's query" ->
                            query.unwrap(Statement.class).getConnection();
                        case "JDBC of the metadata" -> connection.getMetaData().getConnection();
                        default -> connection;
                    };
                    return used.setSavepoint();
                }
            });
            return () -> session.doWork(connection -> connection.rollback(savepoint));
        }
        Consumer<String> execute = sql -> session.doWork(connection -> {
            Connection used = way.equals("driver") ? connection.unwrap(Connection.class) : connection;
            if (way.equals("statement")) {
                try (Statement statement = used.createStatement()) {
                    statement.execute(sql);
                }
            } else {
                try (PreparedStatement statement = used.prepareStatement("/* select */ " + sql)) {
                    statement.execute();
                }
            }
        });
        execute.accept("SAVEPOINT undone");
        return () -> execute.accept("ROLLBACK TO SAVEPOINT undone");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "JDBC",
                "JDBC of a query",
                "JDBC of the driver's query",
                "JDBC of the metadata",
                "statement",
                "comment",
                "driver",
                "unpooled"
            })
    void aSavepointIsNoticedHoweverItIsSet(String way) throws Throwable {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.routed(
                way.equals("unpooled") ? app.source.getJdbcUrl() : null,
                () -> app.as("bob", entities -> {
                    Runnable rollback = savepoint(entities, way);
                    entities.find(Invoice.class, 1L).customer = "undone";
                    entities.flush();
                    rollback.run();
                    meanwhile("cid", other -> other.find(Invoice.class, 1L).amount = BigDecimal.TEN);
                }));
        assertEquals(List.of("ann: customer=Acme id=1", "cid: amount=10.00"), app.changes("invoice", "1"));
        app.assertWhole("invoice");
    }

    @Test
    void statementsAndTheirResultsLeadBackToTheSessionsConnection() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as(
                "ann",
                entities -> entities.unwrap(Session.class).doWork(connection -> {
                    try (Statement plain = connection.createStatement();
                            PreparedStatement prepared = connection.prepareStatement("SELECT 1")) {
                        assertSame(connection, plain.getConnection());
                        assertSame(connection, prepared.getConnection());
                        assertSame(connection, connection.getMetaData().getConnection());
                        assertSame(plain, plain.executeQuery("SELECT 1").getStatement());
                        assertTrue(prepared.execute());
                        assertSame(prepared, prepared.getResultSet().getStatement());
                        assertInstanceOf(ProxyConnection.class, connection.unwrap(ProxyConnection.class));
                    }
                }));
    }

    @Test
    void aFlushBeforeTheSavepointSurvivesTheRollback() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            entities.persist(new Invoice(1, "Acme"));
            entities.find(Invoice.class, 1L).notes.addAll(List.of("a", "b", "c"));
        });
        app.as("bob", entities -> {
            Invoice invoice = entities.find(Invoice.class, 1L);
            invoice.customer = "kept";
            invoice.notes.remove("a");
            entities.flush();
            undone(entities, () -> {
                invoice.customer = "undone";
                invoice.notes.add("d");
            });
        });
        assertEquals(List.of("ann: customer=Acme id=1", "bob: customer=kept"), app.changes("invoice", "1"));
        assertEquals(List.of("ann: invoice=1 words=[a, b, c]", "bob: words=[b, c]"), app.changes("note", "1"));
        app.assertWhole("invoice", "note");
    }

    /** Returns a driver's connection that adds the first word of each statement of the calling test to a list. */
    private static Connection logging(Connection target, Thread test, List<String> statements) {
        return (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, args) -> {
                    if (Thread.currentThread().equals(test) && method.getName().matches("prepare.*|createStatement")) {
                        statements.add(
                                args == null
                                        ? "?"
                                        : args[0].toString().split(" ", 2)[0].toLowerCase(Locale.ROOT));
                    }
                    try {
                        return method.invoke(target, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Release 0.6.0 needs the same five: the find, the lock, the update, the final read and the outbox row. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUpdateWithoutASavepointNeedsNoFurtherStatement(boolean flush) {
        List<String> statements = new ArrayList<>();
        Thread test = Thread.currentThread();
        app.source.setDataSource(new DriverManagerDataSource(app.source.getJdbcUrl()) {
            @Override
            public Connection getConnection() throws SQLException {
                return logging(super.getConnection(), test, statements);
            }
        });
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        app.awaitRelay();
        statements.clear();
        app.as("bob", entities -> {
            entities.find(Article.class, "a").price = 7;
            if (flush) {
                entities.flush();
            }
        });
        assertEquals(List.of("select", "select", "update", "select", "insert"), statements);
        assertEquals(List.of("ann: code=a price=0", "bob: price=7"), app.changes("article", "a"));
    }

    @Test
    void theConnectionProviderStillLeadsToTheApplicationsDataSource() {
        ConnectionProvider provider = app.boot(Shop.ENTITIES)
                .factory
                .unwrap(SessionFactoryImplementor.class)
                .getServiceRegistry()
                .requireService(ConnectionProvider.class);
        assertSame(app.source, provider.unwrap(DataSource.class));
    }
}
