package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.csrf;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.httpBasic;

import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.transaction.NestedTransactionNotSupportedException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

@SpringBootTest(properties = {"audit.directory=target/ledger-${random.uuid}", "spring.datasource.url=jdbc:h2:mem:test"})
@AutoConfigureMockMvc
class AuditTrailTest {
    @Autowired
    private MockMvcTester web;

    @Autowired
    private InvoiceRepository repository;

    @Autowired
    private AuditTrail trail;

    @Autowired
    private JdbcTemplate jdbc;

    @Autowired
    private PlatformTransactionManager transactions;

    @Test
    void thePageShowsWhoChangedWhat() throws IOException {
        post("ann", "/invoices?id=17&customer=Acme&amount=120");
        post("bob", "/invoices?id=17&customer=Acme&amount=100");
        assertThat(get("/")).contains("/invoices/17/history");
        post("ann", "/invoices/17/delete");
        awaitRelay();

        assertThat(get("/invoices/17/history"))
                .containsSubsequence(
                        "History of this invoice", "ann", "deleted", "bob", "amount: 120.00 → 100.00", "ann", "Acme");
        assertThat(get("/invoices/17/history.json")).contains("\"user\":\"bob\"", "\"before\":\"120.00\"");
        assertThat(web.get().uri("/invoices/17/history")).hasStatus(401);

        long ofBob = trail.invoices().history("17").versions().get(1).sequence();
        Files.writeString(Path.of("target/receipt.json"), get("/invoices/17/receipts/" + ofBob));
    }

    @Test
    void aTransactionHasOneVersionAndARollbackNone() {
        transact(Propagation.REQUIRED, committed -> {
            repository.saveAndFlush(new Invoice(1, "draft", BigDecimal.ONE));
            repository.save(new Invoice(1, "final", BigDecimal.ONE));
        });
        transact(Propagation.REQUIRED, outer -> {
            repository.saveAndFlush(new Invoice(1, "undone", BigDecimal.ONE));
            transact(Propagation.REQUIRES_NEW, inner -> repository.save(new Invoice(2, "inner", BigDecimal.ONE)));
            outer.setRollbackOnly();
        });
        awaitRelay();
        assertThat(trail.invoices().history("1").versions())
                .extracting(each -> each.value().customer())
                .containsExactly("final");
        assertThat(trail.invoices().get("2")).isPresent();
    }

    @Test
    void theAuthorIsWhoMadeTheChangeAndNotWhoCommits() {
        transact(Propagation.REQUIRED, committed -> saveAs("bob", 4));
        assertThatThrownBy(() -> transact(Propagation.REQUIRED, refused -> {
                    saveAs("ann", 5);
                    saveAs("bob", 6);
                }))
                .hasMessageContaining("two users");
        awaitRelay();
        assertThat(trail.invoices().latest("4").orElseThrow().user()).isEqualTo("bob");
        assertThat(repository.findById(5L)).isEmpty();
    }

    @Test
    void aStatelessSessionIsRecordedOrFails(@Autowired EntityManagerFactory jpa) {
        SessionFactory sessions = jpa.unwrap(SessionFactory.class);
        Invoice invoice = new Invoice(7, "Acme", BigDecimal.ONE);
        sessions.inStatelessTransaction(session -> session.upsert(invoice));
        awaitRelay();
        assertThat(trail.invoices().get("7")).isPresent();
        assertThatThrownBy(() -> sessions.inStatelessSession(session -> session.update(invoice)))
                .hasMessageContaining("lacks this change");
    }

    /** The trail would not see a rollback to a savepoint. */
    @Test
    void springOffersNoSavepointsWithJpa() {
        assertThatThrownBy(() -> transact(Propagation.REQUIRED, outer -> transact(Propagation.NESTED, inner -> {})))
                .isInstanceOf(NestedTransactionNotSupportedException.class);
    }

    @Test
    void withoutTheOutboxNothingCommitsAndTheHealthIsDown() {
        jdbc.execute("ALTER TABLE blockdb_outbox RENAME TO away");
        try {
            assertThatThrownBy(() -> repository.save(new Invoice(3, "Acme", BigDecimal.ONE)))
                    .hasStackTraceContaining("cannot insert into blockdb_outbox");
            assertThat(repository.findById(3L)).isEmpty();
            eventually(() -> get("/actuator/health").contains("cannot read blockdb_outbox"));
            assertThat(web.get().uri("/actuator/health")).hasStatus(503);
        } finally {
            jdbc.execute("ALTER TABLE away RENAME TO blockdb_outbox");
        }
        eventually(() -> !get("/actuator/health").contains("DOWN"));
    }

    private void saveAs(String user, long id) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, ""));
        try {
            repository.saveAndFlush(new Invoice(id, "Acme", BigDecimal.ONE));
        } finally {
            SecurityContextHolder.clearContext();
        }
    }

    private void post(String user, String path) {
        assertThat(web.post().uri(path).with(httpBasic(user, user)).with(csrf()))
                .hasRedirectedUrl("/");
    }

    private String get(String path) throws IOException {
        return web.get()
                .uri(path)
                .with(httpBasic("ann", "ann"))
                .exchange()
                .getResponse()
                .getContentAsString();
    }

    private void transact(Propagation propagation, Consumer<TransactionStatus> work) {
        TransactionTemplate template = new TransactionTemplate(transactions);
        template.setPropagationBehavior(propagation.value());
        template.executeWithoutResult(work);
    }

    private void awaitRelay() {
        eventually(() -> jdbc.queryForList("SELECT id FROM blockdb_outbox").isEmpty());
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1)).until(condition);
    }
}
