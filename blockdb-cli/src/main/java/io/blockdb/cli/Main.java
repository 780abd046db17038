package io.blockdb.cli;

import io.blockdb.cli.frame.Session;
import io.blockdb.cli.output.Failure;
import io.blockdb.cli.output.Messages;
import io.blockdb.cli.output.Streams;
import io.blockdb.db.Clocks;
import java.io.BufferedInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;

/**
 * The entry point of {@code blockdb-cli}. Its launcher says in the property {@code blockdb.terminals} which streams are
 * terminals. Without the property, no stream is treated as a terminal.
 */
public final class Main {
    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        Streams streams = new Streams(
                new BufferedInputStream(new FileInputStream(FileDescriptor.in)),
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err),
                System.getProperty("blockdb.terminals", ""),
                System.getenv());
        Session session = new Session(streams, Clocks.calendar());
        LineEnd lineEnd = new LineEnd(session.messages());
        if (streams.errIsTerminal()) {
            Runtime.getRuntime().addShutdownHook(lineEnd);
        }
        Thread.setDefaultUncaughtExceptionHandler(new LastWord(session.messages()));
        int code = new Cli(session).runProcess(args);
        lineEnd.needed = false;
        System.exit(code);
    }

    /**
     * Ends the process when a thread has run out of memory, because nothing else would complete the work of that
     * thread.
     */
    private record LastWord(Messages messages) implements Thread.UncaughtExceptionHandler {
        @Override
        public void uncaughtException(Thread thread, Throwable thrown) {
            if (Failure.outOfMemory(thrown) != null) {
                Runtime.getRuntime().halt(Failure.of(thrown).report(messages));
            }
            thrown.printStackTrace(messages.stream());
        }
    }

    /**
     * Ends the current line after Ctrl-C, so that the shell's prompt does not follow a progress bar or half a row. A
     * shell does this itself if a signal ends the process, but not if the JVM catches the signal and exits.
     */
    private static final class LineEnd extends Thread {
        private final Messages messages;
        private volatile boolean needed = true;

        LineEnd(Messages messages) {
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
