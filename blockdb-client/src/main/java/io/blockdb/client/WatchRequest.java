package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.EntryCalls;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Selects the entries that a {@link Watch} delivers: {@code WatchRequest.of("orders").withPrefix("2026-").from(0)}.
 *
 * <p>Immutable: each method returns a modified copy.
 *
 * @param table the name of the table to watch
 * @param key the only key to watch; null for all keys
 * @param prefix the prefix of the keys to watch; null for all keys
 * @param from the first sequence number, inclusive, which may be in the past; null for the entries written from now on
 * @param lastEventId the {@link Change#eventId} of the last entry already processed, or null. It takes precedence over
 *     {@code from}
 * @param values whether to deliver the values
 * @param silenceMax the idle timeout: the client reconnects if no data arrives for this long, not even a heartbeat
 * @param ledgerId the id of the only ledger to watch, in hex; null for all shards
 */
public record WatchRequest(
        String table,
        byte @Nullable [] key,
        byte @Nullable [] prefix,
        @Nullable Long from,
        @Nullable String lastEventId,
        boolean values,
        Duration silenceMax,
        @Nullable String ledgerId) {
    private static final Duration SILENCE_MAX = Duration.ofSeconds(45);

    /**
     * Validates the request.
     *
     * @throws IllegalArgumentException if the table's name is invalid, both a key and a prefix are given, or the idle
     *     timeout is not positive
     */
    public WatchRequest {
        TableName.of(table);
        if (key != null && prefix != null) {
            throw new IllegalArgumentException("a watch can have a key or a prefix, not both");
        }
        if (silenceMax.isNegative() || silenceMax.isZero()) {
            throw new IllegalArgumentException("the longest silence must be positive, but is " + silenceMax);
        }
    }

    /** Creates a request that is not restricted to one shard. */
    public WatchRequest(
            String table,
            byte @Nullable [] key,
            byte @Nullable [] prefix,
            @Nullable Long from,
            @Nullable String lastEventId,
            boolean values,
            Duration silenceMax) {
        this(table, key, prefix, from, lastEventId, values, silenceMax, null);
    }

    /** Returns a request for all entries written to a table from now on, with their values. */
    public static WatchRequest of(String table) {
        return new WatchRequest(table, null, null, null, null, true, SILENCE_MAX);
    }

    /** Returns a request for all entries written to one key from now on, with their values. */
    public static WatchRequest of(Key key) {
        return new WatchRequest(key.table(), key.bytes(), null, null, null, true, SILENCE_MAX);
    }

    /** Restricts the watch to the keys that begin with a string, encoded as UTF-8. */
    public WatchRequest withPrefix(String text) {
        return new WatchRequest(table, key, StrictText.utf8(text), from, lastEventId, values, silenceMax, ledgerId);
    }

    /** Restricts the watch to one shard, given by its {@link Change#ledgerId}. */
    public WatchRequest inLedger(String id) {
        return new WatchRequest(table, key, prefix, from, lastEventId, values, silenceMax, id);
    }

    /**
     * Starts the watch at a sequence number, inclusive; 0 is the beginning of the ledger. With shards, any number other
     * than 0 requires a single key or {@link #inLedger}.
     */
    public WatchRequest from(long sequence) {
        return new WatchRequest(table, key, prefix, sequence, lastEventId, values, silenceMax, ledgerId);
    }

    /** Resumes the watch after the entry with the given {@link Change#eventId}. */
    public WatchRequest after(String eventId) {
        return new WatchRequest(table, key, prefix, from, eventId, values, silenceMax, ledgerId);
    }

    /** Omits the values from the delivered entries. */
    public WatchRequest withoutValues() {
        return new WatchRequest(table, key, prefix, from, lastEventId, false, silenceMax, ledgerId);
    }

    /**
     * Sets the idle timeout, after which the client reconnects if no data has arrived. It must exceed the server's
     * heartbeat interval of 15 seconds. Default: 45 seconds.
     */
    public WatchRequest silenceMax(Duration longest) {
        return new WatchRequest(table, key, prefix, from, lastEventId, values, longest, ledgerId);
    }

    ApiRequest resuming(@Nullable String eventId) {
        return EntryCalls.watch(table, key, prefix, ledgerId, from, values, eventId);
    }
}
