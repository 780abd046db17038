package io.blockdb.cli.doctor;

import io.blockdb.db.Clocks;
import java.util.List;

/** The {@code doctor} check that compares the system clock with the timestamp of the database's newest block. */
final class ClockFindings {
    private static final String SECTION = "database";
    private static final String NAME = "clock";

    private ClockFindings() {}

    /** Returns the finding about the clock. The database must have at least one block. */
    static List<Finding> of(Clocks clocks) {
        String problem = clocks.problem();
        if (problem != null) {
            return List.of(Finding.warning(
                    SECTION, NAME, problem, "see docs/operate/clocks.md for the effects on the database"));
        }
        if (clocks.isLongPause()) {
            return List.of(Finding.warning(
                    SECTION,
                    NAME,
                    clocks.difference(),
                    "check the system date before the next write, because block timestamps can never decrease"));
        }
        return List.of(Finding.ok(SECTION, NAME, clocks.difference()));
    }

    /** Returns whether a recovery note is about the clock, and would therefore duplicate this class's finding. */
    static boolean covers(String note) {
        return note.startsWith("The clock ");
    }
}
