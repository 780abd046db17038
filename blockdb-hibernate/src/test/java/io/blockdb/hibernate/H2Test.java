package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class H2Test extends DatabaseContract {
    @Override
    String url() {
        return Application.h2();
    }

    @Override
    String zonedTimestamp() {
        return "TIMESTAMP(6) WITH TIME ZONE";
    }

    @Override
    String setTimeZone(String offset) {
        return "SET TIME ZONE '" + offset + "'";
    }

    @Override
    Triggers triggers() {
        return Triggers.H2;
    }

    @Override
    String otherDatabase(String name) {
        return Application.h2();
    }

    /** A copy in another directory stands in for a server that has taken over, and an empty database for a tenant's. */
    @Test
    void aDatabaseOfTheSameNameIsTheRelaysOnlyIfItHasTheSameOutbox() throws Throwable {
        app.source.setJdbcUrl("jdbc:h2:" + temp.resolve("first/shop"));
        app.boot(Shop.ENTITIES).load();
        Path script = temp.resolve("copy.sql");
        app.awaitRelay();
        app.sql("SCRIPT TO '" + script + "'");
        app.routed("jdbc:h2:" + temp.resolve("second/shop"), () -> {
            app.sql("RUNSCRIPT FROM '" + script + "'");
            app.as("ann", entities -> entities.persist(new Shop.Article("a")));
            assertEquals(1, app.sql("SELECT seq FROM blockdb_outbox").size());
        });
        assertNull(app.history.status().problem());
        app.routed("jdbc:h2:" + temp.resolve("third/shop"), () -> {
            app.configuration(Shop.ENTITIES, "create").buildSessionFactory().close();
            app.as("ann", entities -> entities.persist(new Shop.Article("a")));
        });
        assertEquals(1, app.gaps("article").size());
    }

    /** H2 misses a deadlock in which a transaction waits to insert a duplicate key. Only its timeout ends that. */
    @Override
    void endAllDeadlocks() {
        app.source.setConnectionInitSql("SET LOCK_TIMEOUT 2000");
    }

    @Override
    List<String> notNull(String table, String... columns) {
        return Stream.of(columns)
                .map(column -> "ALTER TABLE " + table + " ALTER COLUMN " + column + " SET NOT NULL")
                .toList();
    }
}
