package io.blockdb.bench.run;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** What a {@link Sample} can hold. Times are in microseconds, and costs are those of one entry. */
public enum Figure {
    /** Entries written or read in a second. */
    PER_SECOND,
    /** The time of something that is done once, or the mean time of an operation. */
    MICROS,
    P50_MICROS,
    P99_MICROS,
    P999_MICROS,
    MAX_MICROS,
    /** Processor time of the only process, or of the leader. */
    CPU_MICROS,
    FOLLOWER_CPU_MICROS,
    /** Processor time of all members together. */
    MEMBERS_CPU_MICROS,
    CLIENT_CPU_MICROS,
    /** Requests that were answered with an error. They count in no other figure. */
    REFUSED,
    /** Requests at a fixed rate that ended with an error or a timeout. They count in the latencies, but not in the rate. */
    FAILED,
    /** The rate of the writes that ran beside the measured work. */
    WRITES_PER_SECOND,
    /** The rate of those writes just before. */
    WRITES_BEFORE_PER_SECOND,
    /** The size of a proof, a database or a backlog. */
    BYTES,
    BYTES_PER_SECOND,
    /** Space on disk for each byte of key and value. */
    SPACE,
    /** The size of the operating system's page cache. */
    CACHE_BYTES,
    /** The time that a process needs until it answers at all. */
    START_MICROS,
    /** The part of the processor time that the JIT compilers took, from 0 to 1. */
    COMPILER_SHARE;

    /** The name in results. */
    @JsonValue
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
