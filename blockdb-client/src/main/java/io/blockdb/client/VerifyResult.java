package io.blockdb.client;

import java.util.List;
import java.util.Map;

/**
 * The result of a verification that the server ran on its ledger. It is not proved. Clients that do not trust the
 * server should keep receipts and checkpoints, and check those.
 *
 * @param valid whether no damage was found
 * @param blocksVerified number of blocks
 * @param entriesVerified number of entries
 * @param milliseconds how long it took
 * @param failures the damage, each with fields such as {@code file}, {@code offset}, {@code height}, {@code key},
 *     {@code reason}
 */
public record VerifyResult(
        boolean valid,
        long blocksVerified,
        long entriesVerified,
        long milliseconds,
        List<Map<String, Object>> failures) {
    /** Copies the list. */
    public VerifyResult {
        failures = List.copyOf(failures);
    }
}
