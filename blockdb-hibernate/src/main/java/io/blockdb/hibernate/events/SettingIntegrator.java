package io.blockdb.hibernate.events;

import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.config.spi.ConfigurationService;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;

/**
 * The hook that attaches a {@link Recorder} to a session factory. Hibernate discovers this class on the class path, and
 * calls it while building every session factory, so the listeners are installed before the first write. It does nothing
 * unless the factory's settings contain a recorder.
 */
public final class SettingIntegrator implements Integrator {
    /** The name of the Hibernate setting whose value is the {@link Recorder} to attach. */
    public static final String SETTING = "blockdb.recorder";

    /** Creates the integrator. Hibernate calls this constructor through the service loader. */
    public SettingIntegrator() {}

    @Override
    public void integrate(Metadata metadata, BootstrapContext context, SessionFactoryImplementor factory) {
        ConfigurationService configuration = context.getServiceRegistry().requireService(ConfigurationService.class);
        if (configuration.getSettings().get(SETTING) instanceof Recorder recorder) {
            recorder.attach(metadata, factory);
        }
    }

    /**
     * Does nothing, because the listeners are discarded with their factory. The method is needed because it has no
     * default implementation in Hibernate 6.
     */
    @Override
    public void disintegrate(SessionFactoryImplementor factory, SessionFactoryServiceRegistry registry) {}
}
