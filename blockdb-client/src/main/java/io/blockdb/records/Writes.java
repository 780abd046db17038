package io.blockdb.records;

import io.blockdb.client.Key;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A set of writes that commit atomically, to any tables of one database: {@code ledger.write(new Writes().put(invoices,
 * "17", paid).delete(reminders, "17"))}. Pass it to {@link Ledger#write} or {@link Outbox#add}.
 *
 * <p>Each object is encoded when it is added, so later changes to it have no effect. A later write of the same key
 * replaces the earlier one, but keeps its condition.
 *
 * <p>Not thread-safe.
 */
public final class Writes {
    private final Map<Key, Write> writes = new LinkedHashMap<>();
    private final Set<Backend> databases = new HashSet<>();

    /** Creates an empty set of writes. */
    public Writes() {}

    /** Adds a write that inserts or replaces a record, like {@link Records#put}, and returns this object. */
    public <T> Writes put(Records<T> records, String key, T value) {
        return add(records, key, records.encode(key, value), null);
    }

    /**
     * Adds a put that requires the record to have the given version, like {@link Records#putIf}, and returns this
     * object. If the condition fails, none of the writes commit.
     */
    public <T> Writes putIf(Records<T> records, String key, T value, long version) {
        return add(records, key, records.encode(key, value), version);
    }

    /** Adds a delete of a record, like {@link Records#delete}, and returns this object. */
    public Writes delete(Records<?> records, String key) {
        return add(records, key, null, null);
    }

    /**
     * Adds a delete that requires the record to have the given version, like {@link Records#deleteIf}, and returns this
     * object. If the condition fails, none of the writes commit.
     */
    public Writes deleteIf(Records<?> records, String key, long version) {
        return add(records, key, null, version);
    }

    private Writes add(Records<?> records, String name, byte @Nullable [] value, @Nullable Long version) {
        Key key = records.key(name);
        if (version != null && version < 1 && version != Version.ABSENT) {
            throw new IllegalArgumentException("a version is at least 1, or Version.ABSENT, not " + version);
        }
        Write earlier = writes.get(key);
        Long expected = earlier == null || earlier.expected() == null ? version : earlier.expected();
        if (version != null && !version.equals(expected)) {
            throw new IllegalArgumentException(
                    key + " cannot have both version " + expected + " and version " + version);
        }
        writes.put(key, new Write(key, value, expected));
        databases.add(records.backend());
        return this;
    }

    /** Returns the writes, after checking that all of them are for the given database. */
    List<Write> to(Backend database) {
        if (!databases.stream().allMatch(database::equals)) {
            throw new IllegalArgumentException(
                    "a write is to the records of another Ledger: take all Records from the one that writes");
        }
        return List.copyOf(writes.values());
    }
}
