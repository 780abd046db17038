package io.blockdb.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.spi.FilterReply;
import ch.qos.logback.core.status.Status;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import io.blockdb.server.config.LogFormat;
import io.blockdb.server.config.LogLevels;
import io.blockdb.server.config.LoggingSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.SecurityLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures the process's logging from the server's settings alone. Logback's own configuration files are not used.
 *
 * <p>Threading: thread-safe.
 */
final class ServerLogging {
    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(ServerLogging.class);

    static final String TIME = "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'";

    private static final String PREFIX = "%d{" + TIME + ", UTC} %-5level [%thread] %logger{36} - ";

    /**
     * The layout of a text log line. It replaces line breaks and control characters, so that client input in a message
     * can neither forge a log line nor control a terminal.
     */
    private static final String PATTERN = PREFIX + "%replace(%replace(%msg){'\\r?\\n', ' | '}){'\\p{Cntrl}', '?'}%n%ex";

    /**
     * The loggers of libraries whose info messages are of no use to an operator. By default, they log only warnings and
     * errors.
     */
    private static final List<String> VERBOSE_LOGGERS =
            List.of("org.eclipse.jetty", "io.javalin", "net.openhft", "org.apache.ratis", "software.amazon.awssdk");

    /**
     * The loggers that by default log only errors, because they repeat their warnings. Ratis does so for absent
     * members, unresolved names and short JVM pauses. BlockDB itself reports each absent member once.
     */
    private static final List<String> REPETITIVE_LOGGERS = List.of(
            "org.apache.ratis.grpc.server",
            "org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl",
            "org.apache.ratis.server.RaftServer$Division",
            "org.apache.ratis.util.JvmPauseMonitor",
            // The AWS SDK would warn of each malformed line in its profile files before every request.
            "software.amazon.awssdk.profiles");

    /**
     * The loggers of libraries that log headers and bodies, including tokens and passwords, at levels below info. They
     * are never set to those levels.
     */
    private static final List<String> SECRET_LOGGERS =
            List.of("org.eclipse.jetty", "io.javalin", "software.amazon.awssdk");

    private static final Duration SIZE_CHECKED_EVERY = Duration.buildBySeconds(1);

    private final LoggerContext context;
    /** Whether the security log has its own file. If so, it is written regardless of the root log level. */
    private final boolean hasAuditFile;

    /**
     * Drops the error that Ratis logs if a message from the leader arrives while this member is stopping, which is not
     * a failure.
     */
    private static final class ClosingMemberFilter extends Filter<ILoggingEvent> {
        @Override
        public FilterReply decide(ILoggingEvent event) {
            IThrowableProxy cause = event.getThrowableProxy();
            boolean closing = cause != null
                    && event.getLoggerName().startsWith("org.apache.ratis")
                    && cause.getClassName().endsWith(".ServerNotReadyException");
            return closing ? FilterReply.DENY : FilterReply.NEUTRAL;
        }
    }

    private ServerLogging(LoggerContext context, boolean hasAuditFile) {
        this.context = context;
        this.hasAuditFile = hasAuditFile;
    }

    /**
     * Configures the server's log and the security log.
     *
     * @param auditFile the file for the security log; null to write it to the server's log
     * @throws IOException if a file cannot be written
     */
    static ServerLogging start(ServerConfig config, @Nullable Path auditFile) throws IOException {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        // reset() has set the root level to debug. Raise it now, because other threads may log before the configured
        // levels are applied.
        context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        Path file = config.get(LoggingSettings.FILE).orElse(null);
        context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).addAppender(started(context, config, file));
        if (auditFile != null) {
            Logger audit = context.getLogger(SecurityLog.LOGGER);
            audit.addAppender(auditAppender(config, auditFile.toAbsolutePath()));
            audit.setAdditive(false);
        }
        ServerLogging logs = new ServerLogging(context, auditFile != null);
        logs.levels(config.get(LoggingSettings.LEVEL));
        return logs;
    }

    private static AuditFileAppender auditAppender(ServerConfig config, Path file) throws IOException {
        try {
            Files.createDirectories(file.resolveSibling(""));
            return new AuditFileAppender(
                    file,
                    config.get(LoggingSettings.FILE_SIZE),
                    config.get(LoggingSettings.FILES_KEPT),
                    new AuditEncoder(config.get(LoggingSettings.FORMAT)));
        } catch (IOException e) {
            throw new IOException("auth.audit_file: " + file + " cannot be written: " + e.getMessage(), e);
        }
    }

    private static OutputStreamAppender<ILoggingEvent> started(
            LoggerContext context, ServerConfig config, @Nullable Path file) throws IOException {
        OutputStreamAppender<ILoggingEvent> appender =
                file == null ? console(context) : file(context, file.toAbsolutePath(), config);
        appender.setContext(context);
        appender.setEncoder(encoder(context, config.get(LoggingSettings.FORMAT)));
        appender.addFilter(new ClosingMemberFilter());
        appender.start();
        if (!appender.isStarted()) {
            throw new IOException("logging.file: " + file + " cannot be written" + cause(context));
        }
        return appender;
    }

    private static OutputStreamAppender<ILoggingEvent> console(LoggerContext context) {
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(context);
        appender.setTarget("System.err");
        return appender;
    }

    private static OutputStreamAppender<ILoggingEvent> file(LoggerContext context, Path file, ServerConfig config)
            throws IOException {
        Path directory = file.getParent();
        if (directory != null) {
            Files.createDirectories(directory);
        }
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setFile(file.toString());
        LogRollingPolicy kept = new LogRollingPolicy(file, config.get(LoggingSettings.FILES_KEPT));
        kept.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> full = new SizeBasedTriggeringPolicy<>();
        full.setContext(context);
        full.setCheckIncrement(SIZE_CHECKED_EVERY);
        full.setMaxFileSize(new FileSize(config.get(LoggingSettings.FILE_SIZE)));
        full.start();
        appender.setRollingPolicy(kept);
        appender.setTriggeringPolicy(full);
        return appender;
    }

    private static Encoder<ILoggingEvent> encoder(LoggerContext context, LogFormat format) {
        if (format == LogFormat.JSON) {
            JsonEncoder encoder = new JsonEncoder();
            encoder.setContext(context);
            encoder.setWithSequenceNumber(false);
            encoder.setWithNanoseconds(false);
            encoder.setWithContext(false);
            encoder.setWithMessage(false);
            encoder.setWithArguments(false);
            encoder.setWithFormattedMessage(true);
            encoder.start();
            return encoder;
        }
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setPattern(PATTERN);
        encoder.start();
        return encoder;
    }

    private static String cause(LoggerContext context) {
        return context.getStatusManager().getCopyOfStatusList().stream()
                .filter(status -> status.getEffectiveLevel() == Status.ERROR)
                .map(status -> ": " + status.getMessage())
                .reduce("", (first, last) -> last);
    }

    /** Applies the configured levels to all loggers, replacing the previous ones. */
    void levels(LogLevels levels) {
        Map<String, Level> own = new HashMap<>();
        Level quiet = level(levels.root()).isGreaterOrEqual(Level.WARN) ? level(levels.root()) : Level.WARN;
        VERBOSE_LOGGERS.forEach(name -> own.put(name, quiet));
        Level silent = quiet == Level.OFF ? Level.OFF : Level.ERROR;
        REPETITIVE_LOGGERS.forEach(name -> own.put(name, silent));
        if (hasAuditFile) {
            own.put(SecurityLog.LOGGER, Level.INFO);
            own.put(SecurityLog.READS_LOGGER, Level.INFO);
        }
        // Set the libraries' levels before the root level, so that a library that logs secrets never inherits a low
        // level, even briefly.
        own.forEach((name, level) -> context.getLogger(name).setLevel(level));
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        for (Logger logger : context.getLoggerList()) {
            if (!logger.equals(root) && !own.containsKey(logger.getName())) {
                logger.setLevel(null);
            }
        }
        root.setLevel(level(levels.root()));
        for (Map.Entry<String, LogLevels.Level> named : levels.named().entrySet()) {
            Level requested = level(named.getValue());
            if (logsSecrets(named.getKey()) && !requested.isGreaterOrEqual(Level.INFO)) {
                context.getLogger(named.getKey()).setLevel(Level.INFO);
                LOG.warn(
                        "{} stays at info: at lower levels it logs what clients send, including tokens and passwords",
                        named.getKey());
            } else if (!named.getKey().equals(SecurityLog.READS_LOGGER)) {
                context.getLogger(named.getKey()).setLevel(requested);
            }
        }
    }

    private static boolean logsSecrets(String logger) {
        return SECRET_LOGGERS.stream().anyMatch(name -> logger.equals(name) || logger.startsWith(name + "."));
    }

    private static Level level(LogLevels.Level level) {
        return Level.toLevel(level.name().toUpperCase(Locale.ROOT));
    }

    /** Flushes and closes the log files. */
    void stop() {
        context.stop();
    }
}
