package io.blockdb.bench;

import java.util.Map;

/**
 * Results of one run of one workload. Times of operations are in microseconds. An operation of a batched workload is a
 * batch.
 *
 * @param engine name of the engine
 * @param benchmark name of the workload
 * @param valueSize length of a value, in bytes
 * @param round number of the round, from 1
 * @param operations number of operations
 * @param entries number of entries written or read; number of bytes for {@code verify}
 * @param userBytes size of the keys and values of these entries
 * @param seconds duration
 * @param perSecond entries per second
 * @param meanMicros mean time of an operation
 * @param p50Micros 50th percentile
 * @param p99Micros 99th percentile
 * @param p999Micros 99.9th percentile
 * @param maxMicros the longest time
 * @param cpuSeconds processor time of the whole process, including background work during the run
 * @param heapLiveMb heap usage after the workload and a garbage collection
 * @param gcCount number of garbage collections
 * @param gcMillis time of the garbage collections
 * @param kernelBytes bytes passed to write calls, including background writes until the database was idle
 * @param deviceBytes bytes written to the device for this process, according to the kernel
 * @param settleSeconds duration of the background work after the run
 * @param diskBytes disk space when idle, 0 if not measured
 * @param extra additional figures of this workload
 */
record Measurement(
        String engine,
        String benchmark,
        int valueSize,
        int round,
        long operations,
        long entries,
        long userBytes,
        double seconds,
        double perSecond,
        double meanMicros,
        double p50Micros,
        double p99Micros,
        double p999Micros,
        double maxMicros,
        double cpuSeconds,

        double heapLiveMb,
        long gcCount,
        long gcMillis,
        long kernelBytes,
        long deviceBytes,
        double settleSeconds,
        long diskBytes,
        Map<String, Double> extra) {
    /** Bytes passed to the kernel per byte of key and value. */
    double kernelPerUserByte() {
        return kernelBytes / (double) Math.max(1, userBytes);
    }

    /** Bytes written to the device per byte of key and value. */
    double devicePerUserByte() {
        return deviceBytes / (double) Math.max(1, userBytes);
    }

    /** Space on disk per byte of key and value. */
    double diskPerUserByte() {
        return diskBytes / (double) Math.max(1, userBytes);
    }

    /** Processor time for each entry. */
    double cpuMicros() {
        return cpuSeconds * 1e6 / Math.max(1, entries);
    }

    /** A readable line. */
    @Override
    public String toString() {
        return "%-16s %-17s %5d B %12s/s  p50 %9.2f  p99 %9.2f  max %11.1f us  cpu %5.2f of %5.2f s  %s"
                .formatted(
                        engine,
                        benchmark,
                        valueSize,
                        "%,.0f".formatted(perSecond),
                        p50Micros,
                        p99Micros,
                        maxMicros,
                        cpuSeconds,
                        seconds,
                        extra.isEmpty() ? "" : extra);
    }
}
