package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.rows.JsonText;
import io.blockdb.service.SourceRecords;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A lease in the relay's write-once table. Each grant or extension is a record with the next number in its key, which
 * only one writer can create. The newest record names the holder and the expiry time, so a holder that crashes blocks
 * the others only until then.
 *
 * <p>Thread-safe.
 */
record Lease(Backend ledger, String name) {
    /** Takes or extends the lease, and returns false if another holder has it or has just taken it. */
    boolean tryTake(String holder, Duration length) {
        String prefix = "lease/" + name + "/";
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        long number = 0;
        for (Map.Entry<Key, Backend.Found> newest :
                ledger.last(Markers.key(prefix), 1).entrySet()) {
            if (!isOf(holder, newest.getValue())
                    && SourceRecords.decodeTime(newest.getValue().value()) > now) {
                return false;
            }
            number = Long.parseLong(newest.getKey().text().substring(prefix.length())) + 1;
        }
        Key key = Markers.key(prefix + String.format(Locale.ROOT, "%017d", number));
        byte[] value = Markers.tagged(key, Map.of("holder", holder, "micros", now + length.toNanos() / 1000));
        new Markers(ledger).writeOnce(List.of(), key, value, Author.NONE);
        return ledger.find(key).filter(found -> isOf(holder, found)).isPresent();
    }

    private static boolean isOf(String holder, Backend.Found grant) {
        return JsonText.quote(holder).equals(JsonText.fields(grant.value()).get("holder"));
    }
}
