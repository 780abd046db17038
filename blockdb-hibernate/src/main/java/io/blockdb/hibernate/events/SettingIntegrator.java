package io.blockdb.hibernate.events;

import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.config.spi.ConfigurationService;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;

/**
 * Hibernate finds this class on the class path, and calls it while it builds any session factory. So the listeners are
 * there before anybody can write. It does nothing unless the factory's settings have a {@link Recorder}.
 */
public final class SettingIntegrator implements Integrator {
    /** The name of that setting. */
    public static final String SETTING = "blockdb.recorder";

    /** Called by Hibernate. */
    public SettingIntegrator() {}

    @Override
    public void integrate(Metadata metadata, BootstrapContext context, SessionFactoryImplementor factory) {
        ConfigurationService configuration = context.getServiceRegistry().requireService(ConfigurationService.class);
        if (configuration.getSettings().get(SETTING) instanceof Recorder recorder) {
            recorder.attach(metadata, factory);
        }
    }

    /** Hibernate 6 has no default for it. The listeners end with their factory. */
    @Override
    public void disintegrate(SessionFactoryImplementor factory, SessionFactoryServiceRegistry registry) {}
}
