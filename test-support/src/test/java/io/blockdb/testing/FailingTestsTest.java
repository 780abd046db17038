package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs tests that hang or fail, each in a JVM of its own. */
@Tag("gate")
class FailingTestsTest {
    @TempDir
    private Path temp;

    @Test
    void timeOutLogsTheThreadsAndFailsWithTheSeed() throws Exception {
        String log = run("waits", 600, 0);
        assertTrue(log.contains("Thread dump:") && log.contains("--- failed: waits"), log);
        assertTrue(log.lines().anyMatch(line -> line.matches("result: .*TimeoutException.*-Dblockdb.seed=7.*")), log);
    }

    @Test
    void ignoredInterruptEndsTheJvm() throws Exception {
        String log = run("joins", 0, HangingTests.EXIT_CODE);
        assertTrue(log.contains("Thread dump:") && log.contains("joins() still runs"), log);
    }

    private String run(String method, int graceSeconds, int exitCode) throws Exception {
        Path log = temp.resolve("log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "-Djunit.jupiter.execution.timeout.default=100ms",
                        "-D" + HangingTests.GRACE_PROPERTY + "=" + graceSeconds,
                        "-Dblockdb.seed=7",
                        "-Dblockdb.hang=true",
                        Hanging.class.getName(),
                        method)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertEquals(exitCode, process.waitFor(), Files.readString(log));
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
        }
    }

    @EnabledIfSystemProperty(named = "blockdb.hang", matches = "true")
    static final class Hanging {
        public static void main(String[] arguments) {
            SummaryGeneratingListener results = new SummaryGeneratingListener();
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selectMethod(Hanging.class, arguments[0]))
                                    .build(),
                            results);
            Throwable failure = results.getSummary().getFailures().get(0).getException();
            System.out.println("result: " + failure + Arrays.toString(failure.getSuppressed()));
        }

        @Test
        void waits() throws InterruptedException {
            assertEquals(7, Seed.value());
            new CountDownLatch(1).await();
        }

        @Test
        void joins() {
            new CompletableFuture<>().join();
        }
    }
}
