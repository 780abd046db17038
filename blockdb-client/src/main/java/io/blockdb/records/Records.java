package io.blockdb.records;

import io.blockdb.client.Key;
import io.blockdb.proof.Receipt;
import io.blockdb.records.LedgerException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The records of one table, as objects. A key is a text of 1 to 64,000 bytes in UTF-8.
 *
 * <p>A write is refused until the table is {@linkplain Ledger#createTable created}. It takes effect at once, so the
 * rollback of a transaction in another database does not undo it. Use an {@link Outbox} there.
 *
 * <p>Threading: any thread.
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

    /** Adds or replaces a record, and returns its new {@link Version#version}. */
    public long put(String key, T value) {
        return ledger.commit(new Writes().put(this, key, value).to(backend()));
    }

    /**
     * Like {@link #put}, if nobody has changed the record. Otherwise it fails with {@link Reason#CONFLICT}.
     *
     * @param version the {@link Version#version} that you have read, or {@link Version#ABSENT} for a new record
     */
    public long putIf(String key, T value, long version) {
        return ledger.commit(new Writes().putIf(this, key, value, version).to(backend()));
    }

    /** Deletes a record. Its history stays. The call is refused if the record is absent. */
    public void delete(String key) {
        ledger.write(new Writes().delete(this, key));
    }

    /** Like {@link #delete}, with the condition of {@link #putIf}. */
    public void deleteIf(String key, long version) {
        ledger.write(new Writes().deleteIf(this, key, version));
    }

    /**
     * The present value. Empty if the record was never written, or is deleted, expired or erased; {@link #latest} says
     * which.
     */
    public Optional<T> get(String key) {
        return backend().find(key(key)).map(Backend.Found::value).map(bytes -> decode(key, bytes));
    }

    /** The newest version, in whatever state. Empty if the record was never written. */
    public Optional<Version<T>> latest(String key) {
        return history(key, 1, null).versions().stream().findFirst();
    }

    /** The first page of the history, with up to 20 versions, the newest first. */
    public History<T> history(String key) {
        return history(key, PAGE_SIZE, null);
    }

    /**
     * A page of the history, the newest version first. New writes do not move the later pages.
     *
     * @param size the most versions, 1 to 1,000. A page of large values ends earlier
     * @param cursor null for the first page, and then {@link History#cursor}. A text that is no cursor is refused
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
     * The receipt of the newest version, as JSON that {@code blockdb-cli check} checks offline. Empty if the record was
     * never written.
     */
    public Optional<String> receipt(String key) {
        return backend().receipt(key(key), null).map(Receipt::toJson);
    }

    /**
     * Like {@link #receipt(String)}, for the version with a {@link Version#sequence}. Empty if the record has no such
     * version.
     */
    public Optional<String> receipt(String key, long sequence) {
        return sequence < 0
                ? Optional.empty()
                : backend().receipt(key(key), sequence).map(Receipt::toJson);
    }

    Backend backend() {
        return ledger.backend();
    }

    Key key(String key) {
        return Key.of(table, key);
    }

    byte[] encode(String key, T value) {
        // The encoder may use its array again, and a write can wait for the end of a transaction.
        return convert(encoder, Objects.requireNonNull(value, "value"), "encoder", key)
                .clone();
    }

    private T decode(String key, byte[] value) {
        return convert(decoder, value, "decoder", key);
    }

    private <F, R> R convert(Converter<F, R> converter, F from, String name, String key) {
        try {
            return Objects.requireNonNull(converter.convert(from), "it returned null");
        } catch (Exception e) {
            // The message of a JSON library can quote the value.
            throw new LedgerException(
                    Reason.CONVERSION,
                    "the " + name + " failed on a value of " + key(key) + ", with "
                            + e.getClass().getName(),
                    e);
        }
    }
}
