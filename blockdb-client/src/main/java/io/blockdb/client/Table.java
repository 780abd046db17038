package io.blockdb.client;

/**
 * The properties of a table.
 *
 * @param name the table's name
 * @param policy whether keys can be overwritten and deleted. A table's policy never changes
 * @param erasable whether values written from now on can be erased later
 */
public record Table(String name, Policy policy, boolean erasable) {
    /** Determines whether a table's keys can be overwritten and deleted. */
    public enum Policy {
        /** Each key can be written only once, and cannot be overwritten or deleted. */
        WRITE_ONCE("write-once"),
        /** A put adds a revision, and a delete hides the key. Every revision stays in the key's history. */
        VERSIONED("versioned");

        private final String text;

        Policy(String text) {
            this.text = text;
        }

        /** Returns {@code write-once} or {@code versioned}. */
        @Override
        public String toString() {
            return text;
        }
    }
}
