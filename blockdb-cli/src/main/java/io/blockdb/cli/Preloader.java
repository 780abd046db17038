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
 * Shortens startup by initialising slow parts of the JDK on a background thread, in the order in which a command needs
 * them. A class data sharing (CDS) archive cannot cache these parts. The thread initialises no command or engine class,
 * because concurrent class initialisation can deadlock.
 */
final class Preloader implements Runnable {
    private final String[] arguments;

    private Preloader(String[] arguments) {
        this.arguments = arguments;
    }

    /** Starts the preloading thread, except on a single processor, where it would only slow down the command. */
    static void start(String[] arguments) {
        if (Runtime.getRuntime().availableProcessors() > 1) {
            DaemonThreads.start("blockdb-preload", new Preloader(arguments));
        }
    }

    @Override
    public void run() {
        // Make the JDK generate its proxy class for each annotation type. These two commands use picocli's common
        // annotations.
        for (Class<?> command : List.of(RootCommand.class, GetCommand.class)) {
            var unusedOfClass = command.getAnnotations();
            for (Field field : command.getDeclaredFields()) {
                var unusedOfField = field.getAnnotations();
            }
        }
        if (namesServer()) {
            var unusedProvider = SelectorProvider.provider(); // Finding the provider searches all jars.
        } else if (ModuleLayer.boot().findModule("jdk.management").isPresent()) {
            // The engine reads the memory size from this bean.
            var unusedBean = ManagementFactory.getOperatingSystemMXBean();
        }
        var unusedForWrites = new SecureRandom();
    }

    /** Guesses whether the command will connect to a server. A wrong guess only costs time. */
    private boolean namesServer() {
        for (String argument : arguments) {
            if (argument.startsWith("--url")) {
                return true;
            }
        }
        return System.getenv(ConnectionSettings.URL_VARIABLE) != null;
    }
}
