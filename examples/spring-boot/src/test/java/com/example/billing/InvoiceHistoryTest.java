package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.csrf;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.httpBasic;

import io.blockdb.hibernate.EntityHistory;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

@SpringBootTest(
        properties = {"blockdb.directory=target/ledger-${random.uuid}", "spring.datasource.url=jdbc:h2:mem:test"})
@AutoConfigureMockMvc
class InvoiceHistoryTest {
    @Autowired
    private MockMvcTester web;

    @Autowired
    private InvoiceRepository repository;

    @Autowired
    private EntityHistory entities;

    @Autowired
    private JdbcTemplate jdbc;

    @Autowired
    private PlatformTransactionManager transactions;

    @BeforeEach
    void awaitInitialLoad() {
        eventually(() -> entities.status().loaded());
    }

    @Test
    void thePageShowsWhoChangedWhat() throws IOException {
        post("ann", "/invoices?id=17&customer=Acme&amount=120");
        post("ann", "/invoices/17/lines?article=Bolt&pieces=3");
        post("bob", "/invoices?id=17&customer=Acme&amount=100&reason=T-874");
        assertThat(get("/")).contains("/invoices/17/history", "3 × Bolt");
        post("ann", "/invoices/17/delete");
        awaitRelay();

        assertThat(get("/invoices/17/history"))
                .containsSubsequence("ann", "deleted", "bob", "T-874", "amount: 120.00 → 100.00")
                .containsSubsequence("T-874", "ann", "invoice_lines", "pieces: – → 3", "ann", "Acme")
                .contains("pieces: 3 → –", "/receipts/invoice_lines?key=");
        assertThat(web.get().uri("/invoices/17/history")).hasStatus(401);

        long ofBob =
                entities.records("invoices").history("17").versions().get(1).sequence();
        Files.writeString(Path.of("target/receipt.json"), get("/receipts/invoices?key=17&entry=" + ofBob));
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
        assertThat(entities.records("invoices").history("1").versions())
                .extracting(each -> each.value().get("customer"))
                .containsExactly("final");
        assertThat(entities.records("invoices").get("2")).isPresent();
    }

    @Test
    void thePageDoesNotBlameAnEditorForAChangeInSql() throws IOException {
        post("ann", "/invoices?id=7&customer=Acme&amount=120");
        jdbc.update("UPDATE invoice SET amount = 9000 WHERE id = 7");
        post("bob", "/invoices?id=7&customer=Apex&amount=9000");
        awaitRelay();
        assertThat(get("/invoices/7/history"))
                .containsSubsequence("Changes may be missing", "bob", "may include earlier changes", "ann");
    }

    @Test
    void withoutTheOutboxNothingCommitsAndTheHealthSaysWhy() {
        jdbc.execute("ALTER TABLE blockdb_outbox RENAME TO away");
        try {
            assertThatThrownBy(() -> repository.save(new Invoice(3, "Acme", BigDecimal.ONE)))
                    .hasStackTraceContaining("cannot insert into blockdb_outbox");
            assertThat(repository.findById(3L)).isEmpty();
            eventually(() -> get("/actuator/health").contains("cannot read blockdb_outbox"));
            assertThat(web.get().uri("/actuator/health")).hasStatusOk();
        } finally {
            jdbc.execute("ALTER TABLE away RENAME TO blockdb_outbox");
        }
        eventually(() -> !get("/actuator/health").contains("problem"));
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
