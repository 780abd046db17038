package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.tagged.TaggedInvoice;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The trail is added to an application that has its entities and rows already. */
class FirstStartTest {
    private final DataSource source =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(source);

    @TempDir
    private Path ledger;

    private SessionFactory hibernate(Class<?>... entities) {
        return new HibernatePersistenceConfiguration("test")
                .managedClasses(entities)
                .property("jakarta.persistence.nonJtaDataSource", source)
                .property("hibernate.hbm2ddl.auto", "update")
                .createEntityManagerFactory();
    }

    @Test
    void anOldRowIsRecordedOnceAndItsDeleteShows() {
        try (SessionFactory jpa = hibernate(Invoice.class)) {
            jdbc.execute("INSERT INTO invoice (id, customer, amount) SELECT x, 'Acme', 1 FROM SYSTEM_RANGE(1, 101)");
            new AuditTrail(source, jpa, ledger.toString()).close();
        }
        try (SessionFactory jpa = hibernate(Invoice.class);
                AuditTrail trail = new AuditTrail(source, jpa, ledger.toString())) {
            jpa.inTransaction(session -> session.remove(session.find(Invoice.class, 101L)));
            await().atMost(Duration.ofMinutes(1))
                    .until(() ->
                            jdbc.queryForList("SELECT id FROM blockdb_outbox").isEmpty());
            assertThat(trail.invoices().history("101").versions())
                    .extracting(each ->
                            each.value() == null ? "deleted" : each.value().customer())
                    .containsExactly("deleted", "Acme");
        }
    }

    @Test
    void aCollectionThatWouldBeMissedStopsTheStart() {
        try (SessionFactory jpa = hibernate(Invoice.class, TaggedInvoice.class)) {
            assertThatThrownBy(() -> new AuditTrail(source, jpa, ledger.toString()))
                    .hasMessageContaining("would miss the changes of TaggedInvoice.tags:");
        }
    }
}
