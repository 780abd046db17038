package io.blockdb.server.http.routes;

import io.blockdb.service.ScanCursor;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of counting keys within one request.
 *
 * @param keys how many keys were counted
 * @param next the first key that was not counted; null: all were counted
 */
record KeyCount(long keys, byte @Nullable [] next) {
    /** Reading the clock takes longer than moving to the next key. */
    private static final int KEYS_BETWEEN_LOOKS = 256;

    /**
     * Counts the keys of a listing without reading values.
     *
     * @param over whether the request's time is used up. Some keys are always counted, so that a listing makes progress
     */
    static KeyCount of(ScanCursor cursor, BooleanSupplier over) throws IOException {
        long keys = 0;
        while (cursor.next()) {
            if (keys > 0 && keys % KEYS_BETWEEN_LOOKS == 0 && over.getAsBoolean()) {
                return new KeyCount(keys, cursor.key());
            }
            keys++;
        }
        return new KeyCount(keys, null);
    }
}
