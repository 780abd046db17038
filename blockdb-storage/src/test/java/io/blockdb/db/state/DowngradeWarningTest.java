package io.blockdb.db.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.rules.FeatureVersionTable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DowngradeWarningTest {
    @ParameterizedTest
    @CsvSource({
        "0.4.0, 7, 11, 0.4",
        "0.4.0, 9, 10, 0.4",
        "0.4.0, 1, 9,",
        "0.4.0, 10, 11,",
        "0.3.0, 1, 10, 0.4",
        "0.2.0, 8, 9, 0.2",
        "0.1.0, 1, 11, 0.4",
        "0.5.0, 1, 11,",
        "0.5.0, 11, 12, 0.6",
        "0.6.0, 1, 12, 0.6",
        "0.40.0, 1, 11,"
    })
    void namesTheNewestReleaseThatLosesTheLedger(String creator, int before, int after, String release) {
        assertEquals(
                release,
                DowngradeWarning.Change.ofLevel(before, after)
                        .warning("blockdb " + creator)
                        .map(text -> text.replaceAll(".*BlockDB (\\S+) and older.*", "$1"))
                        .orElse(null));
    }

    @ParameterizedTest
    @CsvSource({"0.1.0, true", "0.4.0, true", "0.5.0, false"})
    void packingConcernsLedgersFromBeforeItExisted(String creator, boolean warns) {
        assertEquals(
                warns,
                DowngradeWarning.Change.PACKING.warning("blockdb " + creator).isPresent());
    }

    @Test
    void knowsThisRelease() {
        assertTrue(
                DowngradeWarning.Change.ofLevel(1, FeatureVersionTable.LEVEL + 1)
                        .warning(FeatureVersionTable.WRITER)
                        .isPresent(),
                "add this release to DowngradeWarning.RELEASES");
    }
}
