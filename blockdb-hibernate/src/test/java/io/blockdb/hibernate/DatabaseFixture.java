package io.blockdb.hibernate;

import jakarta.persistence.EntityManager;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * An application on one SQL database product. The contracts for each subject extend each other, so that one test class
 * runs them all on one server.
 */
abstract class DatabaseFixture {
    @TempDir
    Path temp;

    Application app;

    abstract String url();

    @BeforeEach
    void open() throws Exception {
        app = new Application(url(), temp);
    }

    @AfterEach
    void close() throws SQLException {
        try (Application closed = app) {
            closed.history.close();
            closed.sql("DROP TABLE IF EXISTS blockdb_outbox, blockdb_outbox_target, truth");
        }
    }

    /**
     * Runs a transaction in another thread, and waits for its commit. If it needed a lock of the caller, the test would
     * time out.
     */
    void meanwhile(String user, Consumer<EntityManager> work) {
        CompletableFuture.runAsync(() -> app.as(user, work), task -> new Thread(task).start())
                .join();
    }
}
