package io.blockdb.records;

import io.blockdb.client.Key;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes that take effect together, in any tables of one database: {@code ledger.write(new Writes().put(invoices, "17",
 * paid).delete(reminders, "17"))}.
 *
 * <p>An object is encoded at once, so its later changes do not count. A key's last write replaces the earlier ones, and
 * keeps their condition.
 *
 * <p>Threading: one thread at a time.
 */
public final class Writes {
    private final Map<Key, Write> writes = new LinkedHashMap<>();
    private final Set<Backend> databases = new HashSet<>();

    /** Begins without a write. */
    public Writes() {}

    /** Adds a {@link Records#put}, and returns this. */
    public <T> Writes put(Records<T> records, String key, T value) {
        return add(records, key, records.encode(key, value), null);
    }

    /** Adds a {@link Records#putIf}, and returns this. */
    public <T> Writes putIf(Records<T> records, String key, T value, long version) {
        return add(records, key, records.encode(key, value), version);
    }

    /** Adds a {@link Records#delete}, and returns this. */
    public Writes delete(Records<?> records, String key) {
        return add(records, key, null, null);
    }

    /** Adds a {@link Records#deleteIf}, and returns this. */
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

    /** The writes, which must all be meant for this database. */
    List<Write> to(Backend database) {
        if (!databases.stream().allMatch(database::equals)) {
            throw new IllegalArgumentException(
                    "a write is to the records of another Ledger: take all Records from the one that writes");
        }
        return List.copyOf(writes.values());
    }
}
