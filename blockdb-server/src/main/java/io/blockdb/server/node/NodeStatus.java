package io.blockdb.server.node;

/**
 * Whether a node can currently serve reads and writes.
 *
 * @param state which requests the node serves
 * @param cause a sentence that explains a restriction, or what needs repair; empty if there is neither
 */
public record NodeStatus(State state, String cause) {
    /** The requests that a node serves. */
    public enum State {
        /** The node serves nothing yet, because it is opening the database or waiting for its cluster. */
        STARTING,
        /** The node serves reads and writes. */
        SERVING,
        /** The node serves reads, and rejects writes until disk space is freed. */
        DISK_FULL,
        /** The node serves only reads. */
        READ_ONLY,
        /** The node serves nothing, because it was removed from its cluster. */
        REMOVED,
        /** The node serves nothing, because the server is stopping or has lost its directory lock. */
        STOPPED
    }

    /** Returns whether the node serves reads. */
    public boolean readable() {
        return state == State.SERVING || state == State.READ_ONLY || state == State.DISK_FULL;
    }

    /** Returns whether the node serves reads and writes. */
    public boolean ready() {
        return state == State.SERVING;
    }

    /** Returns whether the node serves reads and writes, and nothing needs repair. */
    public boolean healthy() {
        return ready() && cause.isEmpty();
    }
}
