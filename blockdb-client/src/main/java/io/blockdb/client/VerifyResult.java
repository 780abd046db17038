package io.blockdb.client;

import java.util.List;
import java.util.Map;

/**
 * The result of a verification that the server ran on its own ledger. The result is not proved, so a client that does
 * not trust the server should keep and check receipts and checkpoints instead.
 *
 * @param valid whether the verification found no corruption
 * @param blocksVerified the number of blocks that were verified
 * @param entriesVerified the number of entries that were verified
 * @param milliseconds how long the verification took
 * @param failures the problems found, each with fields such as {@code file}, {@code offset}, {@code height},
 *     {@code key} and {@code reason}
 */
public record VerifyResult(
        boolean valid,
        long blocksVerified,
        long entriesVerified,
        long milliseconds,
        List<Map<String, Object>> failures) {
    /** Creates a result with an immutable copy of the failures. */
    public VerifyResult {
        failures = List.copyOf(failures);
    }
}
