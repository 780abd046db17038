package io.blockdb.evidence;

import java.util.ArrayList;
import java.util.List;

/**
 * What the comparison of an evidence file with its database has found.
 *
 * <p>Threading: one thread at a time.
 */
public final class AuditFindings {
    private static final int DIFFERENCES_MAX = 100;

    private final List<String> differences = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private long omitted;

    AuditFindings() {}

    /** Where the file contradicts the database; empty if it passes. Of very many, these are the first. */
    public List<String> differences() {
        return List.copyOf(differences);
    }

    /** How many more differences there are. */
    public long omitted() {
        return omitted;
    }

    /** What was compared, what could not be, and what else the reader of the file must know. */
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
