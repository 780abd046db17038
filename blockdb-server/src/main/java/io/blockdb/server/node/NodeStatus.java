package io.blockdb.server.node;

/**
 * What a node can do now.
 *
 * @param state what it can do
 * @param cause a sentence that says why it cannot do everything, or what needs repair; otherwise empty
 */
public record NodeStatus(State state, String cause) {
    /** What a node can do. */
    public enum State {
        /** Nothing yet: the database is being opened. */
        STARTING,
        /** Everything. */
        SERVING,
        /** Reads, and no writes until there is more room on the disk. */
        DISK_FULL,
        /** Reads only. */
        READ_ONLY,
        /** Nothing: the server is stopping, or has lost its directory. */
        STOPPED
    }

    /** Whether reads are answered. */
    public boolean readable() {
        return state == State.SERVING || state == State.READ_ONLY || state == State.DISK_FULL;
    }

    /** Whether reads and writes are answered. */
    public boolean ready() {
        return state == State.SERVING;
    }

    /** Whether reads and writes are answered, and nothing needs repair. */
    public boolean healthy() {
        return ready() && cause.isEmpty();
    }
}
