package io.blockdb.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class DirectoryFindingsTest {
    private static String advice(long freeMegabytes, long totalMegabytes) {
        return DirectoryFindings.space("disk", freeMegabytes << 20, totalMegabytes << 20)
                .advice();
    }

    @Test
    void aSmallVolumeNeedsToGrowAndAFullOneNeedsSpace() {
        assertTrue(advice(400, 400).startsWith("use a larger volume"));
        assertTrue(advice(400, 40_000).startsWith("free some space"));
        assertEquals("", advice(4_000, 40_000));
    }
}
