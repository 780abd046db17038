package io.blockdb.db;

/** Determines whether a table's keys can be updated and deleted. The policy is fixed when the table is created. */
public enum TablePolicy {
    /**
     * Each key is written once, and cannot be updated or deleted. Putting the same value again succeeds, and writes
     * nothing.
     */
    WRITE_ONCE("write-once"),
    /** A put adds a revision, and a delete hides the key. The history keeps every revision. */
    VERSIONED("versioned");

    private final String text;

    TablePolicy(String text) {
        this.text = text;
    }

    /**
     * Parses {@code write-once} or {@code versioned}.
     *
     * @throws IllegalArgumentException if the string is anything else
     */
    public static TablePolicy parse(String text) {
        for (TablePolicy policy : values()) {
            if (policy.text.equals(text)) {
                return policy;
            }
        }
        throw new IllegalArgumentException("policy must be write-once or versioned, is '" + text + "'");
    }

    /** Returns {@code write-once} or {@code versioned}, as used in the ledger and on the command line. */
    @Override
    public String toString() {
        return text;
    }
}
