package io.blockdb.testing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.PreInterruptCallback;
import org.junit.jupiter.api.extension.PreInterruptContext;

/**
 * Logs all threads when a test times out. JUnit then interrupts the test, but that ends no deadlock, no {@code join} of a
 * future and no read from a socket. So if the test still runs two minutes later, this ends the JVM and its child processes.
 */
public final class HangingTests implements PreInterruptCallback {
    static final String GRACE_PROPERTY = "blockdb.timeout.grace.seconds";
    static final int EXIT_CODE = 124;

    /** Called by JUnit, which finds this class through META-INF/services. */
    public HangingTests() {}

    @Override
    public void beforeThreadInterrupt(PreInterruptContext interrupt, ExtensionContext context) {
        String test = context.getRequiredTestClass().getSimpleName() + " " + context.getDisplayName();
        Thread thread = interrupt.getThreadToInterrupt();
        System.err.println(threadDump() + test + " has timed out" + frames(thread.getStackTrace()));

        Timer timer = new Timer("hanging-test", true);
        timer.schedule(
                new TimerTask() {
                    @Override
                    public void run() {
                        halt(test, thread);
                    }
                },
                TimeUnit.SECONDS.toMillis(Long.getLong(GRACE_PROPERTY, 120)));
        try {
            context.getStore(ExtensionContext.Namespace.GLOBAL).put(timer, (AutoCloseable) timer::cancel);
        } catch (RuntimeException e) {
            // The test has ended during the dump, and its store is closed.
            timer.cancel();
        }
    }

    private static void halt(String test, Thread thread) {
        System.err.println(test + " still runs after its interrupt, so the JVM ends" + frames(thread.getStackTrace()));
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        try {
            // Surefire passes the output to Maven in the background.
            TimeUnit.SECONDS.sleep(1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // A shutdown hook could wait for the lock that the test holds.
        Runtime.getRuntime().halt(EXIT_CODE);
    }

    /** Threads with the same stack share an entry, because a cluster has hundreds of idle ones. */
    private static String threadDump() {
        Map<String, List<String>> threads = new TreeMap<>();
        Thread.getAllStackTraces()
                .forEach((thread, stack) -> threads.computeIfAbsent(frames(stack), key -> new ArrayList<>())
                        .add(thread.getName() + " " + thread.getState()));
        return threads.entrySet().stream()
                .map(entry -> entry.getValue() + entry.getKey())
                .collect(Collectors.joining("\n", "Thread dump:\n", "\n"));
    }

    private static String frames(StackTraceElement[] stack) {
        return Arrays.stream(stack)
                .takeWhile(frame -> !frame.getClassName().startsWith("org.junit.platform."))
                .map(frame -> "\n\tat " + frame)
                .collect(Collectors.joining());
    }
}
