package io.blockdb.io;

/** The clocks of a machine whose time a test controls. */
final class FakeMachine implements MachineClocks {
    static final long SECOND = 1_000_000;
    static final long MINUTE = 60 * SECOND;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;

    /** The real time, in microseconds since the Unix epoch. */
    long real = 1_700_000_000L * SECOND;
    /** How far the wall clock is ahead. */
    long error;
    /** How long the machine has slept. */
    long slept;

    @Override
    public long wallMicros() {
        return real + error;
    }

    @Override
    public long nanoTime() {
        return (real - slept) * 1_000;
    }

    @Override
    public long sleptNanos() {
        return slept * 1_000;
    }
}
