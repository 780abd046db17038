package io.blockdb.evidence;

import java.util.ArrayList;
import java.util.List;

/**
 * The differences and notes from comparing an evidence file with its database, as {@link EvidenceAudit} does.
 *
 * <p>Threading: not thread-safe.
 */
public final class AuditFindings {
    private static final int DIFFERENCES_MAX = 100;

    private final List<String> differences = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private long omitted;

    AuditFindings() {}

    /**
     * Returns a description of each way in which the file contradicts the database, up to the first 100. Empty if the
     * file passes.
     */
    public List<String> differences() {
        return List.copyOf(differences);
    }

    /** Returns the number of further differences that {@link #differences()} omits. */
    public long omitted() {
        return omitted;
    }

    /**
     * Returns notes for the reader that are not failures: what was compared, what could not be compared, and other
     * caveats.
     */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    void differs(String text) {
        if (differences.size() < DIFFERENCES_MAX) {
            differences.add(text);
        } else {
            omitted++;
        }
    }

    void note(String text) {
        notes.add(text);
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
