package io.blockdb.db;

import java.util.Locale;

/** Which revisions of a key {@link BlockDb#eraseRevisions} erases. */
public enum RevisionScope {
    /** All of them. */
    ALL,

    /** All but the newest. If the newest is a delete, no value stays. */
    OLDER;

    /**
     * The scope with a name, as {@link #toString} returns it.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static RevisionScope parse(String text) {
        for (RevisionScope scope : values()) {
            if (scope.toString().equals(text)) {
                return scope;
            }
        }
        throw new IllegalArgumentException("revisions must be all or older, is '" + text + "'");
    }

    /** {@code all} or {@code older}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
