package io.blockdb.cli.backend;

import io.blockdb.service.Task;
import java.io.IOException;

/**
 * Retries a request for which the database must count the entries of a long period. The database counts only a limited
 * number per call, and fails with a "pending" error until it has finished.
 */
public final class PendingCount {
    private PendingCount() {}

    /**
     * Runs work, and retries it as long as it fails with a pending count whose progress message differs from the
     * previous one.
     */
    public static <T> T repeat(Task<T> work) throws IOException {
        // Compare only with the previous message: the next member or shard may report the same numbers as an earlier
        // one, so only an immediate repeat shows a stall.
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
