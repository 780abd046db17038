package io.blockdb.hibernate;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.blockdb.hibernate.Shop.Article;
import io.blockdb.records.ChangeQuery;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.hibernate.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The auto-configuration. The project in examples/spring-boot tests it with the starters. */
@Tag("gate")
class SpringTest {
    @TempDir
    private Path temp;

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Store {
        @Bean
        HikariDataSource source() {
            HikariDataSource source = new HikariDataSource();
            source.setJdbcUrl(Application.h2());
            return source;
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource source) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setManagedTypes(PersistenceManagedTypes.of(Article.class.getName()));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create"));
            return factory;
        }

        @Bean
        InitializingBean earlyWriter(EntityManagerFactory factory) {
            return () -> save(factory, "ann", "early");
        }
    }

    private static void save(EntityManagerFactory factory, Object principal, String code) {
        SecurityContextHolder.getContext()
                .setAuthentication(
                        principal instanceof Authentication login
                                ? login
                                : new TestingAuthenticationToken(principal, ""));
        try {
            new TransactionTemplate(new JpaTransactionManager(factory))
                    .executeWithoutResult(status -> SharedEntityManagerCreator.createSharedEntityManager(factory)
                            .persist(new Article(code)));
        } finally {
            SecurityContextHolder.clearContext();
        }
    }

    private static ConfigurableApplicationContext run(String... properties) {
        SpringApplication application = new SpringApplication(Store.class);
        application.setRegisterShutdownHook(false);
        return application.run(properties);
    }

    private static String userOf(EntityHistory history, String table, String code) {
        return await(() -> history.records(table).latest(code), found -> found.isPresent())
                .orElseThrow()
                .user();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReasonIsRecordedThroughTheSharedEntityManager(boolean openInView) {
        try (var context = run("--blockdb.directory=" + temp, "--blockdb.entities=Article")) {
            EntityHistory history = context.getBean(EntityHistory.class);
            EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(factory);
            try (EntityManager ofView = factory.createEntityManager()) {
                if (openInView) {
                    TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofView));
                }
                String outside = assertThrows(IllegalStateException.class, () -> history.setReason(shared, "T-1"))
                        .getMessage();
                assertTrue(outside.startsWith("a reason belongs to a transaction"), outside);
                new TransactionTemplate(new JpaTransactionManager(factory)).executeWithoutResult(status -> {
                    history.setReason(shared, "T-2");
                    shared.persist(new Article("a"));
                });
                Class<?> proxy = ofView.getReference(Article.class, "b").getClass();
                var page = await(
                        () -> history.changes(proxy, "a", ChangeQuery.all().after("")),
                        found -> !found.changes().isEmpty());
                assertEquals("T-2", page.changes().get(0).commit().reason());
            } finally {
                TransactionSynchronizationManager.unbindResourceIfPossible(factory);
            }
        }
    }

    /** Its class depends on the version of Spring Boot. */
    private static String health(ConfigurableApplicationContext context) throws ReflectiveOperationException {
        Object indicator = context.getBean("blockdbHealthIndicator");
        return indicator
                .getClass()
                .getInterfaces()[0]
                .getMethod("health")
                .invoke(indicator)
                .toString();
    }

    @Test
    void theTestsRunWithTheVersionsThatTheBuildNames() {
        assertEquals(
                System.getProperty("blockdb.versions"),
                Version.getVersionString() + " "
                        + SpringBootVersion.class.getPackage().getImplementationVersion());
    }

    @Test
    void aBeanThatWritesAtItsStartIsRecorded() throws Exception {
        try (ConfigurableApplicationContext context = run(
                "--blockdb.directory=" + temp,
                "--blockdb.entities=Article",
                "--blockdb.exclude=article.price",
                "--blockdb.tables.article=articles")) {
            EntityHistory history = context.getBean(EntityHistory.class);
            assertEquals("ann", userOf(history, "articles", "early"));
            assertEquals(
                    Map.of("code", "early"),
                    history.records("articles").get("early").orElseThrow());
            await(() -> health(context), health -> health.startsWith("UP") && health.contains("loaded=true"));
        }
    }

    @Test
    void whileTheServerIsDownTheApplicationStartsAndCommitsAndIsUp() throws Exception {
        int port = Ports.reserve();
        try (ConfigurableApplicationContext context =
                run("--blockdb.url=http://127.0.0.1:" + port, "--blockdb.entities=Article")) {
            save(context.getBean(EntityManagerFactory.class), "bob", "waiting");
            assertTrue(health(context).startsWith("UP"), health(context));
            EntityHistory history = context.getBean(EntityHistory.class);
            assertFalse(history.status().loaded());
            Map<String, String> settings =
                    Map.of("database.data_dir", "" + temp, "server.port", "" + port, "server.shutdown_timeout", "0s");
            try (Server server = Server.start(ServerConfig.of(settings))) {
                assertEquals(port, server.port());
                await(history::status, status -> status.loaded() && status.problem() == null);
                assertEquals("bob", userOf(history, "article", "waiting"));
            }
        }
    }

    record Account(long id, String passwordHash) {}

    record Named(String passwordHash) implements AuthenticatedPrincipal {
        @Override
        public String getName() {
            return "auth0|7";
        }
    }

    record Id(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    private static Authentication naming(Object principal, String name) {
        return new TestingAuthenticationToken(principal, "") {
            private static final long serialVersionUID = 1;

            @Override
            public String getName() {
                return name;
            }
        };
    }

    @Test
    void onlyARealNameBecomesTheAuthor() throws Exception {
        try (ConfigurableApplicationContext context =
                run("--blockdb.directory=" + temp, "--blockdb.entities=Article")) {
            EntityHistory history = context.getBean(EntityHistory.class);
            EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
            Account account = new Account(7, "2a10hash");
            UUID uuid = UUID.randomUUID();
            Map<Object, String> named = Map.of(
                    7L,
                    "7",
                    uuid,
                    uuid.toString(),
                    "cn=ann,dc=org",
                    "cn=ann,dc=org",
                    new Named("2a10hash"),
                    "auth0|7",
                    new User("bob", "2a10hash", List.of()),
                    "bob",
                    new Id("ann@example.com"),
                    "ann@example.com",
                    new Id("Ann Smith"),
                    "Ann Smith",
                    naming(account, "google|8"),
                    "google|8");
            named.forEach((principal, name) -> {
                save(factory, principal, name);
                assertEquals(name, userOf(history, "article", name));
            });
            await(history::status, status -> status.loaded() && status.problem() == null);
            List<Object> nameless = List.of(
                    account,
                    new Object(),
                    new Id("7:2a10hash"),
                    Map.of("token", "2a10hash"),
                    naming(account, account.toString()),
                    new TestingAuthenticationToken(new TestingAuthenticationToken(account, ""), ""));
            for (int i = 0; i < nameless.size(); i++) {
                save(factory, nameless.get(i), "nameless" + i);
                assertEquals("", userOf(history, "article", "nameless" + i), nameless.get(i)::toString);
            }
            String health = health(context);
            assertTrue(health.contains("SpringTest$Account") && health.contains("public String getName()"), health);
            assertFalse(health.contains("2a10hash"), health);
        }
    }

    @Test
    void switchedOffItNeedsNoSettingsAndWarnsAtEachStart() throws Exception {
        Path ledger = temp.resolve("unused");
        for (String setting : List.of("--blockdb.entities=", "--blockdb.directory=" + ledger)) {
            try (Warnings warnings = new Warnings();
                    ConfigurableApplicationContext context = run("--blockdb.enabled=false", setting)) {
                assertEquals(1, warnings.containing("blockdb.enabled is false").size());
                EntityHistory history = context.getBean(EntityHistory.class);
                history.reconcile();
                assertThrows(IllegalStateException.class, () -> history.records("article"));
                assertTrue(health(context).contains("switched off"), health(context));
                try (Connection connection = context.getBean(DataSource.class).getConnection();
                        ResultSet outbox = connection.getMetaData().getTables(null, null, "BLOCKDB%", null)) {
                    assertFalse(outbox.next());
                }
            }
        }
        assertFalse(Files.exists(ledger));
    }

    @Test
    void theScheduleIsAPropertyAndItsLastRunIsInTheHealthDetails() throws Exception {
        try (ConfigurableApplicationContext context = run(
                "--blockdb.directory=" + temp,
                "--blockdb.entities=Article",
                "--blockdb.include=article.price",
                "--blockdb.reconcile-every=1s")) {
            EntityHistory history = context.getBean(EntityHistory.class);
            Instant loaded =
                    await(history::status, EntityHistory.Status::loaded).reconciled();
            await(history::status, status -> status.reconciled().isAfter(loaded));
            assertTrue(health(context).contains("reconciled=20"), health(context));
        }
    }

    @Test
    void aMissingPropertyStopsTheStart() {
        for (List<String> example : List.of(
                List.of("--blockdb.entities=Article", "blockdb.directory or blockdb.url, found neither"),
                List.of("--blockdb.directory=" + temp, "blockdb.entities"))) {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(
                    assertThrows(RuntimeException.class, () -> run(example.get(0))));
            assertTrue(cause.getMessage().endsWith(example.get(1)), cause::toString);
        }
    }
}
