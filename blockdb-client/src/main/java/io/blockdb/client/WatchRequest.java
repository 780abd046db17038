package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.EntryCalls;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Selects the entries that a {@link Watch} delivers: {@code WatchRequest.of("orders").withPrefix("2026-").from(0)}.
 * Immutable; every method returns a changed copy.
 *
 * @param table the table
 * @param key the only key; null for all keys
 * @param prefix the prefix of the keys; null for all keys
 * @param from the first sequence number, which may be in the past; null for the entries written from now on
 * @param lastEventId {@link Change#eventId} of the last processed entry; null if there is none. Takes precedence over
 *     {@code from}
 * @param values whether to deliver the values
 * @param silenceMax after how long without any data, even a heartbeat, the client reconnects
 * @param ledgerId the only ledger, in hex; null for all shards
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

    /** @throws IllegalArgumentException if the table's name exceeds a limit, or key and prefix are both given */
    public WatchRequest {
        TableName.of(table);
        if (key != null && prefix != null) {
            throw new IllegalArgumentException("a watch can have a key or a prefix, not both");
        }
        if (silenceMax.isNegative() || silenceMax.isZero()) {
            throw new IllegalArgumentException("the longest silence must be positive, but is " + silenceMax);
        }
    }

    /** A request that names no ledger. */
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

    /** All keys of a table, from now on, with their values. */
    public static WatchRequest of(String table) {
        return new WatchRequest(table, null, null, null, null, true, SILENCE_MAX);
    }

    /** One key, from now on, with its values. */
    public static WatchRequest of(Key key) {
        return new WatchRequest(key.table(), key.bytes(), null, null, null, true, SILENCE_MAX);
    }

    /** Only keys that begin with the UTF-8 of a text. */
    public WatchRequest withPrefix(String text) {
        return new WatchRequest(table, key, StrictText.utf8(text), from, lastEventId, values, silenceMax, ledgerId);
    }

    /** Only the shard with this {@link Change#ledgerId}. */
    public WatchRequest inLedger(String id) {
        return new WatchRequest(table, key, prefix, from, lastEventId, values, silenceMax, id);
    }

    /**
     * Starts at a sequence number, inclusive. 0 is the beginning of the ledger. With shards, another number needs a key
     * or {@link #inLedger}.
     */
    public WatchRequest from(long sequence) {
        return new WatchRequest(table, key, prefix, sequence, lastEventId, values, silenceMax, ledgerId);
    }

    /** Resumes after the event with this id. */
    public WatchRequest after(String eventId) {
        return new WatchRequest(table, key, prefix, from, eventId, values, silenceMax, ledgerId);
    }

    /** Leaves out the values. */
    public WatchRequest withoutValues() {
        return new WatchRequest(table, key, prefix, from, lastEventId, false, silenceMax, ledgerId);
    }

    /** Sets the longest silence. It must exceed the server's heartbeat interval of 15 seconds. */
    public WatchRequest silenceMax(Duration longest) {
        return new WatchRequest(table, key, prefix, from, lastEventId, values, longest, ledgerId);
    }

    ApiRequest resuming(@Nullable String eventId) {
        return EntryCalls.watch(table, key, prefix, ledgerId, from, values, eventId);
    }
}
