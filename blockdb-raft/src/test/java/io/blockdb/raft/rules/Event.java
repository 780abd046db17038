package io.blockdb.raft.rules;

/**
 * A place for a fault, such as {@code log-sync@f1#2}: the second sync of the log on the first follower.
 *
 * @param name of a file and an operation, or of a message. A request is an event where it arrives, and its answer, such as
 *     {@code vote-answer}, where it leaves
 * @param role the member's part at the start of the run: {@code leader}, {@code f1} to {@code f4}, or {@code new}
 * @param number counts the events of this name on this member, from 1
 */
record Event(Kind kind, String name, String role, int number) {
    /** Decides which faults can strike. */
    enum Kind {
        /** A request with entries, or its answer. */
        ENTRIES,
        /** Any other request or answer. */
        MESSAGE,
        FILE,
        /** A follower has checked the term of a request, and appends its entries next. */
        ACCEPTED
    }

    @Override
    public String toString() {
        return name + "@" + role + "#" + number;
    }
}
