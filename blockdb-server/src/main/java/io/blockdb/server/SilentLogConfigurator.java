package io.blockdb.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;

/**
 * Keeps Logback silent unless the program configures it. A program with all of the distribution's jars on its class
 * path gets Logback, whose default configuration would write to that program's standard output.
 *
 * <p>Threading: Logback calls this class once.
 */
@ConfiguratorRank(ConfiguratorRank.FALLBACK)
public final class SilentLogConfigurator extends DefaultJoranConfigurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        super.configure(context); // Reads logback.xml, if there is one.
        if (context.getLoggerList().stream()
                .noneMatch(logger -> logger.iteratorForAppenders().hasNext())) {
            // Without an appender, the default level (debug) would make libraries build messages that are never
            // written.
            context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
        }
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
