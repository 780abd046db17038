package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.hibernate.Shop.Article;
import io.blockdb.records.LedgerException;
import io.blockdb.testing.SourceServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class MariaDbTest extends DatabaseContract {
    private static SourceServer server;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        server = SourceServer.start("MariaDB", folder);
        try (Connection connection = server.begin();
                Statement statement = connection.createStatement()) {
            statement.execute("ALTER DATABASE shop CHARACTER SET utf8mb4");
        }
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @Override
    String url() {
        return server.url();
    }

    @Override
    String zonedTimestamp() {
        return "TIMESTAMP(6) NULL";
    }

    @Override
    String setTimeZone(String offset) {
        return "SET time_zone = '" + offset + "'";
    }

    @Override
    Triggers triggers() {
        return Triggers.MYSQL;
    }

    @Override
    String otherDatabase(String name) {
        return url().replace("/shop?", "/" + name + "?");
    }

    @Test
    void aReadOnlyServerIsNotReconciled() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.sql("SET GLOBAL read_only = 1");
        try {
            assertTrue(assertThrows(LedgerException.class, app.history::reconcile)
                    .getMessage()
                    .contains("replica"));
        } finally {
            app.sql("SET GLOBAL read_only = 0");
        }
    }

    @Test
    void theKeyComesFromTheRowAndNotFromTheId() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            entities.persist(new Article("eve"));
            entities.flush();
            entities.clear();
            entities.find(Article.class, "EVE").price = 1;
        });
        app.as("bob", entities -> entities.find(Article.class, "Eve").price = 2);
        assertEquals(List.of("ann: code=eve price=1", "bob: price=2"), app.changes("article", "eve"));
        app.assertWhole("article");
    }
}
