package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** With default options, a database of any size works with the available heap. */
@Timeout(600)
class SmallHeapTest {
    private static final long MEGABYTE = 1 << 20;

    private final List<String> notes = new ArrayList<>();

    @TempDir
    Path temp;

    @Test
    @Tag("full")
    void muchMoreThanTheHeapHoldsIsWrittenScannedVerifiedAndIndexed() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx40m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SmallHeapTarget.class.getName(),
                        temp.resolve("db").toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            List<String> lines = new String(process.getInputStream().readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("scanned") || line.startsWith("slow") || line.startsWith("valid"))
                    .toList();
            assertEquals(
                    List.of(
                            "scanned " + SmallHeapTarget.ENTRIES,
                            "slow reader at key-000000001",
                            "valid true",
                            "scanned again " + SmallHeapTarget.ENTRIES),
                    lines);
            assertEquals(0, process.waitFor());
        } finally {
            process.destroyForcibly();
        }
    }

    private Options fit(Options asked, long megabytes) {
        notes.clear();
        return HeapShare.fit(asked, megabytes * MEGABYTE, notes);
    }

    @Test
    void aLargeHeapChangesNothing() {
        for (long heap : new long[] {980, 1024, 64 << 10}) {
            assertEquals(
                    Options.defaults().toString(), fit(Options.defaults(), heap).toString());
            assertEquals(List.of(), notes);
        }
    }

    @Test
    void defaultsAdaptToASmallHeapWithoutANote() {
        for (long heap = 16; heap < 980; heap += 7) {
            Options fitted = fit(Options.defaults(), heap);
            long memtables = fitted.memtableSizeLimit() * fitted.memtablesMax();
            assertTrue(fitted.memtablesMax() >= 2, () -> "writers would wait for each flush: " + fitted);
            assertTrue(memtables <= heap * MEGABYTE / 3, () -> "memtables: " + fitted);
            assertTrue(fitted.pageCacheSize() <= heap * MEGABYTE / 3, () -> "pages: " + fitted);
            assertEquals(List.of(), notes);
        }
    }

    @Test
    void theMemtablesOfAReadOnlyOpenFitTogetherBecauseNoneIsFlushed() {
        for (long heap = 16; heap < 980; heap += 7) {
            Options fitted = fit(Options.defaults().withReadOnly(true), heap);
            long memtables = fitted.memtableSizeLimit() * Opener.READ_ONLY_MEMTABLES_MAX;
            assertTrue(memtables <= heap * MEGABYTE / 3, () -> "memtables: " + fitted);
            assertEquals(List.of(), notes);
        }
    }

    @Test
    void invalidSettingIsReportedWithItsLimits() {
        Options fitted = fit(Options.defaults().withMemtableSizeLimit(600 * MEGABYTE), 600);
        assertEquals(100 * MEGABYTE, fitted.memtableSizeLimit());
        assertEquals(
                List.of(
                        "memtable_size_limit is 600 MB, which does not fit into the heap of 600 MB: 100 MB are used. Set it"
                                + " lower, or give Java a heap of 3,600 MB (-Xmx)."),
                notes);
        assertEquals(
                200 * MEGABYTE,
                fit(Options.defaults().withPageCacheSize(1000 * MEGABYTE), 600).pageCacheSize());
        assertEquals(1, notes.size());
        fit(Options.defaults().withMemtableSizeLimit(100 * MEGABYTE), 600);
        assertEquals(List.of(), notes);
    }
}
