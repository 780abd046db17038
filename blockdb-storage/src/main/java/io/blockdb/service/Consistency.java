package io.blockdb.service;

import java.util.Locale;

/** How current a read must be on a member of a cluster. */
public enum Consistency {
    /** Sees everything that was acknowledged anywhere before the read began. */
    LINEARIZABLE,
    /** Sees what the leader has applied. */
    LEADER,
    /** Sees everything that was acknowledged some time ago. */
    BOUNDED,
    /** Sees what this member has applied. */
    EVENTUAL;

    /** As requests write it. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
