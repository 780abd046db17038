package io.blockdb.hibernate.events;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import javax.sql.DataSource;
import org.hibernate.engine.config.spi.ConfigurationService;
import org.hibernate.engine.jdbc.connections.internal.DatasourceConnectionProviderImpl;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.service.ServiceRegistry;

/**
 * Hibernate's connection provider for a {@link DataSource}, with each connection {@linkplain WatchedConnection
 * watched}. It is a subclass rather than a wrapper, because applications cast the provider to reach its data source.
 *
 * <p>Thread-safe.
 */
@SuppressWarnings({"removal", "serial"}) // Hibernate 6.6 has only this superclass, and no provider is serialised.
final class WatchingProvider extends DatasourceConnectionProviderImpl {
    /** The providers that this class can replace. It extends both in Hibernate 7, and the first is that of 6.6. */
    private static final Set<Class<?>> REPLACEABLE =
            Set.of(DatasourceConnectionProviderImpl.class, DatasourceConnectionProviderImpl.class.getSuperclass());

    private WatchingProvider() {}

    /** Replaces the standard provider of a session factory that is being built. Any other provider is left in place. */
    static void install(SessionFactoryImplementor factory) {
        // Ask the parent registry. The factory's own would cache the result, and never return the replacement.
        ServiceRegistry parent = factory.getSessionFactoryOptions().getServiceRegistry();
        ConnectionProvider standard = parent.getService(ConnectionProvider.class);
        var binding = factory.getServiceRegistry().locateServiceBinding(ConnectionProvider.class);
        if (standard != null && binding != null && REPLACEABLE.contains(standard.getClass())) {
            WatchingProvider provider = new WatchingProvider();
            provider.setDataSource(standard.unwrap(DataSource.class));
            provider.configure(parent.requireService(ConfigurationService.class).getSettings());
            binding.setService(provider);
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        return WatchedConnection.watch(super.getConnection());
    }
}
