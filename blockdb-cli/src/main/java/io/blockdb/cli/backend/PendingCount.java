package io.blockdb.cli.backend;

import io.blockdb.service.Task;
import java.io.IOException;

/**
 * Retries a request for which the database must count the entries of a long period. The database counts only a limited
 * number of entries per call, and each call fails with a "pending" error until the count is complete.
 */
public final class PendingCount {
    private PendingCount() {}

    /**
     * Runs work, and retries it while it fails with a "pending" error. Gives up if two consecutive errors report the
     * same progress.
     */
    public static <T> T repeat(Task<T> work) throws IOException {
        // Compare only with the previous message. Different members or shards may report the same numbers by chance, so
        // only an immediate repeat shows that the count has stalled.
        for (String last = ""; ; ) {
            try {
                return work.run();
            } catch (IOException e) {
                String message = String.valueOf(e.getMessage());
                if (!ServerTexts.saysCountIsPending(e) || message.equals(last)) {
                    throw e;
                }
                last = message;
            }
        }
    }
}
