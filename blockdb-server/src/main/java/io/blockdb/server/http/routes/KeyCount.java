package io.blockdb.server.http.routes;

import io.blockdb.service.ScanCursor;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of counting the keys of a scan, until the scan ends or the request's time runs out.
 *
 * @param keys how many keys were counted
 * @param next the first key that was not counted; null if all were counted
 */
record KeyCount(long keys, byte @Nullable [] next) {
    /**
     * The number of keys between checks of the deadline. Reading the clock takes longer than advancing to the next key.
     */
    private static final int KEYS_PER_DEADLINE_CHECK = 256;

    /**
     * Counts the keys of a scan, without reading their values, until the scan ends or time runs out.
     *
     * @param timedOut tests whether the request's time is used up. Some keys are always counted first, so that each
     *     request makes progress
     */
    static KeyCount of(ScanCursor cursor, BooleanSupplier timedOut) throws IOException {
        long keys = 0;
        while (cursor.next()) {
            if (keys > 0 && keys % KEYS_PER_DEADLINE_CHECK == 0 && timedOut.getAsBoolean()) {
                return new KeyCount(keys, cursor.key());
            }
            keys++;
        }
        return new KeyCount(keys, null);
    }
}
