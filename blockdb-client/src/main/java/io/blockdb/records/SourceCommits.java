package io.blockdb.records;

import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import io.blockdb.records.ChangeSource.Position;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the SQL transactions that made the changes of one page. A relay writes a transaction's deduplication marker,
 * which has the commit time, and its reason in the same batch as its changes. Nothing else links them, so this class
 * lists the batch of each change.
 *
 * <p>Not thread-safe.
 */
final class SourceCommits {
    private static final Pattern ROW_ID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private record Resolved(
            Backend.BatchKeys batch, @Nullable SourceCommit commit) {}

    private final Backend ledger;
    private final boolean hasMarkers;

    /** The batch of the previous change in each shard. The changes of one batch are adjacent in their shard. */
    private final Map<Long, Resolved> previous = new HashMap<>();

    SourceCommits(Backend ledger) {
        this.ledger = ledger;
        this.hasMarkers = ledger.table(Markers.TABLE.name()).isPresent();
    }

    /** Returns the transaction that wrote an entry, or null if that is unknown. Pass the entries newest first. */
    @Nullable
    SourceCommit of(Key key, Position entry) {
        if (!hasMarkers) {
            return null;
        }
        Resolved known = previous.get(entry.shard());
        if (known == null || entry.sequence() < known.batch.first()) {
            Backend.BatchKeys batch = ledger.batch(key, entry.sequence());
            known = new Resolved(batch, commitOf(batch));
            previous.put(entry.shard(), known);
        }
        return known.commit;
    }

    private @Nullable SourceCommit commitOf(Backend.BatchKeys batch) {
        Key marker = keyIn(batch, Markers.TABLE.name()).orElse(null);
        String time = marker == null ? null : field(marker, "time");
        if (marker == null || time == null) {
            return null;
        }
        Key key = keyIn(batch, Reasons.TABLE).orElse(null);
        String reason =
                key != null ? field(key, Reasons.FIELD) : batch.withheld() && !Reasons.mayRead(ledger) ? null : "";
        try {
            return new SourceCommit(marker.text(), Instant.parse(time), reason);
        } catch (DateTimeException notByARelay) {
            return null;
        }
    }

    private static Optional<Key> keyIn(Backend.BatchKeys batch, String table) {
        return batch.keys().stream()
                .filter(key ->
                        key.table().equals(table) && ROW_ID.matcher(key.text()).matches())
                .findAny();
    }

    /** Returns a string field of a record, or null if the record is absent, erased or has another form. */
    private @Nullable String field(Key key, String name) {
        byte[] value = ledger.find(key).map(Backend.Found::value).orElse(null);
        try {
            return value != null && JsonObjects.parse(value).get(name) instanceof String text ? text : null;
        } catch (IllegalArgumentException notJson) {
            return null;
        }
    }
}
