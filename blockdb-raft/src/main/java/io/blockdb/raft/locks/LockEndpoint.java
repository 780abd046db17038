package io.blockdb.raft.locks;

/** Receives the messages of one direction of a lock connection, in the order in which they were sent. */
public interface LockEndpoint {
    /** Receives the next message. Does not wait for the other member. */
    void accept(LockMessage message);

    /** Closes the connection in both directions, after which messages are dropped. Idempotent. */
    void close();
}
