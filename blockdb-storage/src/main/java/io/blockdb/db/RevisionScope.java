package io.blockdb.db;

import java.util.Locale;

/** Selects which revisions of a key {@link BlockDb#eraseRevisions} erases. */
public enum RevisionScope {
    /** All revisions of the key. */
    ALL,

    /** All revisions except the newest. If the newest is a delete, no value remains. */
    OLDER;

    /**
     * Parses {@code all} or {@code older}.
     *
     * @throws IllegalArgumentException if the string is anything else
     */
    public static RevisionScope parse(String text) {
        for (RevisionScope scope : values()) {
            if (scope.toString().equals(text)) {
                return scope;
            }
        }
        throw new IllegalArgumentException("revisions must be all or older, is '" + text + "'");
    }

    /** Returns {@code all} or {@code older}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
