package io.blockdb.records;

import io.blockdb.client.Key;
import io.blockdb.proof.Receipt;
import io.blockdb.records.LedgerException.Reason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the records of one table as Java objects. Obtain an instance from {@link Ledger#records}. A key is a
 * string of 1 to 64,000 bytes in UTF-8. A failed call throws a {@link LedgerException}.
 *
 * <p>Writes are rejected until the table has been {@linkplain Ledger#createTable created}. Each write commits
 * immediately, so rolling back a transaction in another database does not undo it. To tie writes to such a transaction,
 * use an {@link Outbox}.
 *
 * <p>Thread-safe.
 *
 * @param <T> the type of the objects
 */
public final class Records<T> {
    private static final int PAGE_SIZE = 20;
    private static final int PAGE_SIZE_MAX = 1000;

    private final Ledger ledger;
    private final String table;
    private final Converter<T, byte[]> encoder;
    private final Converter<byte[], T> decoder;

    Records(Ledger ledger, String table, Converter<T, byte[]> encoder, Converter<byte[], T> decoder) {
        this.ledger = ledger;
        this.table = table;
        this.encoder = Objects.requireNonNull(encoder, "encoder");
        this.decoder = Objects.requireNonNull(decoder, "decoder");
    }

    /** Inserts or replaces a record, and returns its new {@link Version#version}. */
    public long put(String key, T value) {
        return ledger.commit(new Writes().put(this, key, value).to(backend()));
    }

    /**
     * Writes a record only if it has not changed since you read it (compare-and-swap), and returns its new
     * {@link Version#version}.
     *
     * @param version the {@link Version#version} that you read, or {@link Version#ABSENT} if the record must not exist
     * @throws LedgerException with {@link Reason#CONFLICT} if the record has another version
     */
    public long putIf(String key, T value, long version) {
        return ledger.commit(new Writes().putIf(this, key, value, version).to(backend()));
    }

    /**
     * Deletes a record, keeping its history.
     *
     * @throws LedgerException with {@link Reason#REFUSED} if the record is absent
     */
    public void delete(String key) {
        ledger.write(new Writes().delete(this, key));
    }

    /**
     * Deletes a record only if it has not changed since you read it, keeping its history.
     *
     * @param version the {@link Version#version} that you read
     * @throws LedgerException with {@link Reason#CONFLICT} if the record has another version
     */
    public void deleteIf(String key, long version) {
        ledger.write(new Writes().deleteIf(this, key, version));
    }

    /**
     * Returns a record's current value, or empty if the record was never written, or is deleted, expired or erased.
     * {@link #latest} distinguishes these cases.
     */
    public Optional<T> get(String key) {
        return backend().find(key(key)).map(Backend.Found::value).map(bytes -> decode(key, bytes));
    }

    /**
     * Returns a record's newest version, even if that is deleted, expired or erased. Returns empty if the record was
     * never written.
     */
    public Optional<Version<T>> latest(String key) {
        return history(key, 1, null).versions().stream().findFirst();
    }

    /** Returns the first page of a record's history: up to 20 versions, newest first. */
    public History<T> history(String key) {
        return history(key, PAGE_SIZE, null);
    }

    /**
     * Returns one page of a record's history, newest version first. Writes made while you page do not shift the later
     * pages.
     *
     * @param size the maximum number of versions, 1 to 1,000. A page of large values may have fewer
     * @param cursor null for the first page, and otherwise the previous page's {@link History#cursor}. An invalid
     *     cursor is rejected
     */
    public History<T> history(String key, int size, @Nullable String cursor) {
        if (size < 1 || size > PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + PAGE_SIZE_MAX + " versions, not " + size);
        }
        Backend.Revisions page = backend().history(key(key), size, cursor);
        List<StoredVersion> stored = page.versions();
        List<Version<T>> versions = new ArrayList<>();
        for (int i = 0; i < stored.size(); i++) {
            StoredVersion older = i + 1 < stored.size() ? stored.get(i + 1) : page.older();
            versions.add(stored.get(i).after(older, bytes -> decode(key, bytes)));
        }
        return new History<>(versions, page.cursor());
    }

    /**
     * Returns one page of this table's changes, newest first. No index is used: the ledger is scanned backwards until
     * the page is full, so give the query a period if few changes match.
     */
    public ChangePage<T> changes(ChangeQuery query) {
        return Selection.changes(List.of(Selection.ofKey(this, null)), query);
    }

    /**
     * Returns one page of a record's changes, newest first. Unlike {@link #history}, the result has the recording gaps,
     * and the SQL transaction of each change.
     */
    public ChangePage<T> changes(String key, ChangeQuery query) {
        return Selection.changes(List.of(Selection.ofKey(this, key)), query);
    }

    /**
     * Returns a record as the ledger had it at a time, which is compared with {@link Version#time}. The result has one
     * row, or none if the record was absent. A time in the future means the present.
     */
    public PastState<T> at(String key, Instant time) {
        return Selection.at(List.of(Selection.ofKey(this, key)), time, null);
    }

    /**
     * Returns the receipt (inclusion proof) of a record's newest version, as JSON that {@code blockdb-cli check} can
     * verify offline. Returns empty if the record was never written.
     */
    public Optional<String> receipt(String key) {
        return backend().receipt(key(key), null).map(Receipt::toJson);
    }

    /**
     * Returns the receipt of the version with the given {@link Version#sequence}, in the form of
     * {@link #receipt(String)}. Returns empty if the record has no such version.
     */
    public Optional<String> receipt(String key, long sequence) {
        return sequence < 0
                ? Optional.empty()
                : backend().receipt(key(key), sequence).map(Receipt::toJson);
    }

    Backend backend() {
        return ledger.backend();
    }

    String table() {
        return table;
    }

    Key key(String key) {
        return Key.of(table, key);
    }

    byte[] encode(String key, T value) {
        // Copy the bytes: the encoder may reuse its array, and the write may be held until a transaction ends.
        return convert(encoder, Objects.requireNonNull(value, "value"), "encoder", key)
                .clone();
    }

    T decode(String key, byte[] value) {
        return convert(decoder, value, "decoder", key);
    }

    private <F, R> R convert(Converter<F, R> converter, F from, String name, String key) {
        try {
            return Objects.requireNonNull(converter.convert(from), "it returned null");
        } catch (Exception e) {
            // Omit the cause's message, in which a JSON library may quote the value.
            throw new LedgerException(
                    Reason.CONVERSION,
                    "the " + name + " failed on a value of " + key(key) + ", with "
                            + e.getClass().getName(),
                    e);
        }
    }
}
