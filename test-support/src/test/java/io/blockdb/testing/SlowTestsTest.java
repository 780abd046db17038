package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

final class SlowTestsTest {
    private static final AtomicLong SECONDS = new AtomicLong();

    @Test
    void namesEachSlowMethodWithoutATagOnce(@TempDir Path temp) throws IOException {
        Path list = temp.resolve("list");
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(Timed.class))
                                .build(),
                        new SlowTests(list.toString(), () -> TimeUnit.SECONDS.toNanos(SECONDS.get())));
        String type = Timed.class.getName();
        assertEquals(
                List.of("   4.0 s  " + type + "#manyQuickCases", "  10.0 s  " + type + "#slowCases"),
                Files.readAllLines(list).stream().sorted().toList());
    }

    /** The input of the test. Its methods only move the clock. */
    static final class Timed {
        @Test
        void quick() {
            SECONDS.addAndGet(1);
        }

        @RepeatedTest(4)
        void manyQuickCases() {
            SECONDS.addAndGet(1);
        }

        @RepeatedTest(2)
        void slowCases() {
            SECONDS.addAndGet(5);
        }

        @Test
        @Tag("gate")
        void tagged() {
            SECONDS.addAndGet(60);
        }
    }
}
