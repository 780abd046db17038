package io.blockdb.bench.engine;

/** What is measured; named as in db_bench where it has the same. They run in this order. */
public enum Workload {
    FILLSYNC(Kind.FILL, 1, "synced puts, 1 thread"),
    FILLSYNC8(Kind.FILL, 8, "synced puts, 8 threads"),
    FILLSYNC64(Kind.FILL, 64, "synced puts, 64 threads"),
    FILLBATCHSYNC(Kind.FILL, 1, "synced batches of 1,000"),
    FILLSEQ(Kind.FILL, 1, "puts in key order"),
    FILLBATCH(Kind.FILL, 1, "batches of 1,000"),
    FILLRANDOMONCE(Kind.FILL, 1, "random puts, write-once table"),
    /** Batches that only prepare reads. The rivals get the keys in order, which leaves their files at their best. */
    LOAD(Kind.FILL, 1, "load"),
    FILLRANDOM(Kind.FILL, 1, "random puts"),
    /** It comes before the other reads, because it fills the caches. */
    SCAN(Kind.READ, 1, "scan"),
    READRANDOM(Kind.READ, 1, "gets"),
    READRANDOM2(Kind.READ, 2, "gets, 2 threads"),
    READMISSING(Kind.READ, 1, "gets of absent keys"),
    SEEKRANDOM(Kind.READ, 1, "seeks, each with the next 10"),
    /** Puts all existing keys, in another random order. */
    OVERWRITE(Kind.WRITE, 1, "overwrites"),
    /** One thread gets while another overwrites as fast as it can. */
    READWHILEWRITING(Kind.WRITE, 1, "gets beside a writer"),
    /** Opens a database that a killed process left with a full memtable, and gets the last key written. */
    OPENCRASHED(Kind.OPEN, 1, "open after kill -9");

    /** What a workload needs and changes. */
    enum Kind {
        /** Starts with an empty directory. */
        FILL,
        /** Changes the data of a fill. */
        WRITE,
        /** Reads the data of a fill, when the database is idle. */
        READ,
        /** Has a database of its own. */
        OPEN
    }

    private final Kind kind;
    private final int threads;
    private final String title;

    Workload(Kind kind, int threads, String title) {
        this.kind = kind;
        this.threads = threads;
        this.title = title;
    }

    Kind kind() {
        return kind;
    }

    int threads() {
        return threads;
    }

    /** The name of its row. */
    public String title() {
        return title;
    }

    boolean synced() {
        return this == FILLSYNC || this == FILLSYNC8 || this == FILLSYNC64 || this == FILLBATCHSYNC;
    }

    boolean batched() {
        return this == FILLBATCH || this == FILLBATCHSYNC || this == LOAD;
    }

    /** Whether it runs for a given time. The others run until they have written every key. */
    boolean timed() {
        return synced() || kind == Kind.READ || this == READWHILEWRITING;
    }
}
