package io.blockdb.bench.load;

/** What a request to a server does. */
public enum Work {
    PUT(1),
    /** Puts 100 entries at once: all or none. */
    BATCH(100),
    /** Puts 100 values of 10,000 bytes at once. Only BlockDB is asked for that. */
    MEGABYTE(100),
    /** Puts two entries if two keys are absent. */
    TRANSACTION(2),
    /** Gets a key with everything that was acknowledged before. */
    GET_LINEARIZABLE(1),
    /** Gets a key as the member that is asked knows it. */
    GET_EVENTUAL(1);

    private final int entries;

    Work(int entries) {
        this.entries = entries;
    }

    /** Number of entries of a request. */
    public int entries() {
        return entries;
    }

    public boolean reads() {
        return this == GET_LINEARIZABLE || this == GET_EVENTUAL;
    }
}
