package io.blockdb.cli;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Streams;
import io.blockdb.cli.output.WindowsConsole;
import io.blockdb.db.Clocks;
import io.blockdb.io.Windows;
import io.blockdb.text.WindowsArguments;
import java.io.BufferedInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;

/**
 * The entry point of {@code blockdb-cli}. The launcher script sets the system property {@code blockdb.terminals} to say
 * which standard streams are terminals. Without that property, no stream counts as a terminal. On Windows, the program
 * queries the console API instead.
 */
public final class Main {
    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        Preloader.start(args);
        disableLogging();
        Streams streams = new Streams(
                new BufferedInputStream(new FileInputStream(FileDescriptor.in)),
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err),
                System.getProperty("blockdb.terminals", ""),
                System.getenv());
        if (Windows.IS_HOST) {
            streams = WindowsConsole.attach(streams);
        }
        CliSession session = new CliSession(streams, Clocks.calendar());
        NewlineHook lineEnd = new NewlineHook(session.messages());
        if (streams.errIsTerminal()) {
            Runtime.getRuntime().addShutdownHook(lineEnd);
        }
        CrashHandler crashHandler = new CrashHandler(session.messages());
        Thread.setDefaultUncaughtExceptionHandler(crashHandler);
        // Catch Errors too. For an uncaught one the JVM would exit with code 1, which scripts take for a negative
        // result or a recording gap.
        int code = ExitCode.COULD_NOT;
        try {
            code = new Cli(session).runProcess(Windows.IS_HOST ? WindowsArguments.orElse(args) : args);
        } catch (RuntimeException | Error e) {
            crashHandler.uncaughtException(Thread.currentThread(), e);
        } finally {
            lineEnd.needed = false;
            System.exit(code);
        }
    }

    /**
     * Selects SLF4J's no-op provider, because standard output is reserved for results, and standard error for messages
     * to the user. Naming a provider also stops SLF4J from searching every jar for one.
     */
    private static void disableLogging() {
        System.getProperties().putIfAbsent("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        System.getProperties().putIfAbsent("slf4j.internal.verbosity", "ERROR");
    }

    /**
     * Handles uncaught exceptions. It halts the process if a thread has run out of memory, because nothing else would
     * complete that thread's work. For other exceptions it prints the stack trace.
     */
    private record CrashHandler(ErrorOutput messages) implements Thread.UncaughtExceptionHandler {
        @Override
        public void uncaughtException(Thread thread, Throwable thrown) {
            if (ErrorReport.outOfMemory(thrown) != null) {
                try {
                    ErrorReport.of(thrown).report(messages);
                } finally {
                    // The report itself may run out of memory.
                    Runtime.getRuntime().halt(ExitCode.COULD_NOT);
                }
            }
            thrown.printStackTrace(messages.stream());
        }
    }

    /**
     * A shutdown hook that prints a newline after Ctrl-C, so that the shell's prompt does not follow a progress bar or
     * half a row. A shell prints that newline itself if a signal kills the process, but not if the JVM catches the
     * signal and exits.
     */
    private static final class NewlineHook extends Thread {
        private final ErrorOutput messages;
        private volatile boolean needed = true;

        NewlineHook(ErrorOutput messages) {
            this.messages = messages;
        }

        @Override
        public void run() {
            if (needed) {
                messages.line("");
            }
        }
    }
}
