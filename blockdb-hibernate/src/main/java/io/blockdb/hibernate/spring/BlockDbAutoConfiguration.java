package io.blockdb.hibernate.spring;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import io.blockdb.hibernate.EntityHistory;
import io.blockdb.records.Ledger;
import jakarta.persistence.EntityManagerFactory;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.util.ClassUtils;

/**
 * The Spring Boot auto-configuration that creates an {@link EntityHistory} for the entity manager factory of the
 * primary data source. An application that includes this library without configuring it fails to start, instead of
 * silently running without a history. With {@code blockdb.enabled=false} it starts, and logs a warning each time.
 */
@AutoConfiguration
@ConditionalOnClass(AbstractEntityManagerFactoryBean.class)
@EnableConfigurationProperties(BlockDbProperties.class)
public final class BlockDbAutoConfiguration {
    private static final boolean HAS_SECURITY = ClassUtils.isPresent(
            "org.springframework.security.core.context.SecurityContextHolder",
            BlockDbAutoConfiguration.class.getClassLoader());

    private static final System.Logger LOG = System.getLogger(BlockDbAutoConfiguration.class.getName());

    /** Null without Spring Security. */
    private final @Nullable Logins logins = HAS_SECURITY ? new Logins() : null;

    BlockDbAutoConfiguration() {}

    /** Matches unless the history is switched off. It converts the property just as {@link BlockDbProperties} does. */
    static final class Enabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind("blockdb.enabled", Boolean.class)
                    .orElseGet(() -> true);
        }
    }

    static final class Disabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !new Enabled().matches(context, metadata);
        }
    }

    @Bean
    @Conditional(Enabled.class)
    @ConditionalOnMissingBean
    Ledger blockdbLedger(BlockDbProperties properties) {
        String directory = properties.directory();
        if ((directory == null) == properties.url().isEmpty()) {
            throw new IllegalStateException(
                    "set either blockdb.directory or blockdb.url, found " + (directory == null ? "neither" : "both"));
        }
        Ledger ledger = directory != null ? Ledger.open(Path.of(directory)) : Ledger.of(client(properties));
        return logins != null ? ledger.withUser(logins::currentName) : ledger;
    }

    private static BlockDbClient client(BlockDbProperties properties) {
        BlockDbClientBuilder client = BlockDbClient.builder(properties.url().toArray(String[]::new));
        return (properties.token() == null ? client : client.token(properties.token())).build();
    }

    @Bean
    @Conditional(Enabled.class)
    @ConditionalOnMissingBean
    EntityHistory blockdbEntityHistory(DataSource source, Ledger ledger, BlockDbProperties properties) {
        EntityHistory.Builder history = EntityHistory.builder(source, ledger)
                .entities(properties.entities().toArray(String[]::new))
                .exclude(properties.exclude().toArray(String[]::new))
                .include(properties.include().toArray(String[]::new));
        if (properties.reconcileEvery() != null) {
            history.reconcileEvery(properties.reconcileEvery());
        }
        properties.tables().forEach(history::table);
        return history.build();
    }

    /** Lets an application that injects the history start while it is switched off. */
    @Bean
    @Conditional(Disabled.class)
    @ConditionalOnMissingBean
    EntityHistory blockdbSwitchedOffHistory() {
        return EntityHistory.switchedOff();
    }

    /**
     * Adds the history's Hibernate settings to the entity manager factory bean of the primary data source. It uses a
     * post-processor because Spring Boot's own hook for Hibernate settings has a different name in each major version.
     */
    @Bean
    @Conditional(Enabled.class)
    static BeanPostProcessor blockdbHibernateSettings(
            ObjectProvider<EntityHistory> history, ObjectProvider<DataSource> source) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof AbstractEntityManagerFactoryBean factory
                        && source.getObject().equals(factory.getDataSource())) {
                    factory.getJpaPropertyMap().putAll(history.getObject().settings());
                }
                return bean;
            }
        };
    }

    /**
     * Starts the history when the application context has been refreshed. By then, SQL scripts and migrations have
     * created the schema and its initial rows.
     */
    @Bean
    ApplicationListener<ContextRefreshedEvent> blockdbStart(
            EntityHistory history, ObjectProvider<EntityManagerFactory> factories, BlockDbProperties properties) {
        if (!properties.enabled()) {
            LOG.log(
                    Level.WARNING,
                    "BlockDB records no history, because blockdb.enabled is false."
                            + " Unless this is a test, call EntityHistory.reconcile() after switching it on again");
            return event -> {};
        }
        if (logins != null) {
            history.reportUserProblems(logins::problem);
        }
        return event -> {
            // Wait for any factory that is initialised lazily or in the background.
            factories.forEach(EntityManagerFactory::getMetamodel);
            history.start();
        };
    }

    /**
     * Returns the details for the health indicator. The indicator's status is always UP, because the application works
     * without the ledger, and an orchestrator must not restart it during a ledger outage.
     */
    private static Map<String, Object> details(EntityHistory history) {
        EntityHistory.Status status = history.status();
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("lagSeconds", status.lag().toSeconds());
        details.put("loaded", status.loaded());
        if (status.reconciled() != null) {
            details.put("reconciled", status.reconciled().toString());
        }
        if (status.problem() != null) {
            details.put("problem", status.problem());
        }
        return details;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    static final class HealthOfBoot4 {
        @Bean
        org.springframework.boot.health.contributor.HealthIndicator blockdbHealthIndicator(EntityHistory history) {
            return () -> org.springframework.boot.health.contributor.Health.up()
                    .withDetails(details(history))
                    .build();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    static final class HealthOfBoot3 {
        @Bean
        org.springframework.boot.actuate.health.HealthIndicator blockdbHealthIndicator(EntityHistory history) {
            return () -> org.springframework.boot.actuate.health.Health.up()
                    .withDetails(details(history))
                    .build();
        }
    }
}
