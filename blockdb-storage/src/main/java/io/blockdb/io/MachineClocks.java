package io.blockdb.io;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/**
 * The operating system's wall clock, monotonic clock and suspend time, which {@link ProcessClock} compares to detect
 * clock jumps. Implementations are thread-safe.
 */
interface MachineClocks {
    /** Returns the wall-clock time in microseconds since the Unix epoch. It jumps when the clock is set. */
    long wallMicros();

    /**
     * Returns the monotonic time in nanoseconds, like {@link System#nanoTime}. It never jumps, but may stop while the
     * machine is suspended.
     */
    long nanoTime();

    /**
     * Returns how long the machine has been suspended, in nanoseconds. Only the difference between two results is
     * meaningful.
     *
     * @throws IOException if the system does not report the suspend time
     */
    long sleptNanos() throws IOException;

    /** The clocks of this machine. */
    MachineClocks SYSTEM = new MachineClocks() {
        private static final Path UPTIME = Path.of("/proc/uptime");
        private static final long MICROS_PER_SECOND = 1_000_000;
        private static final int NANOS_PER_MICRO = 1_000;
        private static final double NANOS_PER_SECOND = 1e9;

        @Override
        public long wallMicros() {
            Instant now = Instant.now();
            return now.getEpochSecond() * MICROS_PER_SECOND + now.getNano() / NANOS_PER_MICRO;
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        // Subtracts System.nanoTime from Linux's uptime. Only the uptime advances while the machine is suspended.
        @Override
        public long sleptNanos() throws IOException {
            String text = Files.readString(UPTIME, StandardCharsets.US_ASCII);
            try {
                double seconds = Double.parseDouble(text.substring(0, text.indexOf(' ')));
                return (long) (seconds * NANOS_PER_SECOND) - System.nanoTime();
            } catch (NumberFormatException | IndexOutOfBoundsException e) {
                throw new IOException("'" + text + "' in " + UPTIME + " does not begin with a number of seconds", e);
            }
        }
    };
}
