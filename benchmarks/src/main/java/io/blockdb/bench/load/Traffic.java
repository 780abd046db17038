package io.blockdb.bench.load;

import java.io.IOException;
import org.HdrHistogram.Histogram;

/** Requests that go on while they are measured. Each sender makes its next request when it has the last answer. */
public interface Traffic extends AutoCloseable {
    /**
     * The answers of some time.
     *
     * @param nanos the time of each request that succeeded
     * @param refused the number of the others
     */
    record Answers(Histogram nanos, long refused) {}

    /** Sends requests for some time. */
    Answers run(double seconds) throws IOException, InterruptedException;

    @Override
    void close() throws IOException;
}
