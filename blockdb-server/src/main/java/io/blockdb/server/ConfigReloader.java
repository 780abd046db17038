package io.blockdb.server;

import io.blockdb.server.config.ConfigException;
import io.blockdb.server.config.ConfigReader;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.LoadedConfig;
import io.blockdb.server.config.LoggingSettings;
import io.blockdb.server.security.tls.Certificates;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SIGHUP: rereads the settings, and applies those that can change while the server is running, which are the
 * log levels and the certificates. If any setting is invalid, or a file cannot be used, nothing changes.
 *
 * <p>Threading: thread-safe; reloads are serialised.
 */
final class ConfigReloader {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

    private final ConfigReader reader;
    private final LoadedConfig started;
    private final ServerLogging logs;
    private final Server server;

    ConfigReloader(ConfigReader reader, LoadedConfig started, ServerLogging logs, Server server) {
        this.reader = reader;
        this.started = started;
        this.logs = logs;
        this.server = server;
    }

    /** Reloads the settings. Errors are logged rather than thrown. */
    synchronized void run() {
        try {
            LoadedConfig loaded = reader.read();
            boolean tls = started.config().speaksTls();
            Certificates certificates = Certificates.read(
                    tls ? loaded.config() : started.config(),
                    InstantSource.system().instant());
            if (tls && certificates == null) {
                LOG.warn("tls.certificate is no longer set; TLS stays on until the server is restarted");
            }
            logs.levels(loaded.config().get(LoggingSettings.LEVEL));
            server.reload(certificates);
            List<String> waiting = started.differences(loaded).stream()
                    .filter(setting -> !setting.equals("logging.level") && !(tls && setting.startsWith("tls.")))
                    .toList();
            if (!waiting.isEmpty()) {
                LOG.warn("These changed settings require a restart: {}", String.join(", ", waiting));
            }
            LOG.info("Settings reloaded; log level {}", loaded.config().get(LoggingSettings.LEVEL));
        } catch (ConfigException e) {
            e.mistakes().forEach(mistake -> LOG.error("Settings not reloaded, nothing has changed: {}", mistake));
        } catch (IOException | RuntimeException e) {
            LOG.error("Settings not reloaded, nothing has changed: {}", FileErrorText.text(e));
        }
    }
}
