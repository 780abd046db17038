package io.blockdb.cli;

import io.blockdb.base.DaemonThreads;
import io.blockdb.cli.entries.GetCommand;
import io.blockdb.cli.options.ConnectionSettings;
import io.blockdb.cli.options.RootCommand;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.nio.channels.spi.SelectorProvider;
import java.security.SecureRandom;
import java.util.List;

/**
 * Prepares slow parts of the JDK on another core, in the order in which a command needs them. A class-data archive
 * cannot hold these. It initializes no class of a command or of the engine, because two threads that do so can
 * deadlock.
 */
final class Preloader implements Runnable {
    private final String[] arguments;

    private Preloader(String[] arguments) {
        this.arguments = arguments;
    }

    /** Starts the work, unless it could only take the processor from the command. */
    static void start(String[] arguments) {
        if (Runtime.getRuntime().availableProcessors() > 1) {
            DaemonThreads.start("blockdb-preload", new Preloader(arguments));
        }
    }

    @Override
    public void run() {
        // The JDK generates a class for each type of annotation. These two commands have the usual types of picocli.
        for (Class<?> command : List.of(RootCommand.class, GetCommand.class)) {
            var unusedOfClass = command.getAnnotations();
            for (Field field : command.getDeclaredFields()) {
                var unusedOfField = field.getAnnotations();
            }
        }
        if (namesServer()) {
            var unusedProvider = SelectorProvider.provider(); // The JDK first searches all jars for another one.
        } else if (ModuleLayer.boot().findModule("jdk.management").isPresent()) {
            var unusedBean =
                    ManagementFactory.getOperatingSystemMXBean(); // The engine asks for the size of the memory.
        }
        var unusedForWrites = new SecureRandom();
    }

    /** A wrong guess only costs time. */
    private boolean namesServer() {
        for (String argument : arguments) {
            if (argument.startsWith("--url")) {
                return true;
            }
        }
        return System.getenv(ConnectionSettings.URL_VARIABLE) != null;
    }
}
