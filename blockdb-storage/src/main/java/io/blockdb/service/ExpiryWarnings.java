package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Warns that a read of the past leaves out records that have expired since. Each method may block. It turns
 * a failure into a warning, so that the read itself still succeeds.
 *
 * @param at the moment of the read
 * @param option what the reader gives to see those records
 */
public record ExpiryWarnings(Store store, ReadPoint at, TableName table, String option) {
    /** A warning is not worth reading a large table again. */
    private static final int KEYS_COMPARED_MAX = 1_000;

    /** For a key that was not found. */
    public Optional<String> ofKey(byte[] key) {
        return search(() -> read(true).get(table, key, EntryDetail.VALUE) == null
                ? Optional.empty()
                : Optional.of("the record existed then, but has expired since: " + option + " includes it"));
    }

    /** For several keys that were not found. */
    public Optional<String> ofKeys(List<byte[]> keys) {
        return search(() -> {
            Moment asItWas = read(true);
            for (byte[] key : keys) {
                if (asItWas.get(table, key, EntryDetail.VALUE) != null) {
                    return some();
                }
            }
            return Optional.empty();
        });
    }

    /** For a list or a count. */
    public Optional<String> ofRange(KeyRange range) {
        return search(() -> compare(StoreScan.of(table, range, EntryDetail.KEY)));
    }

    private Optional<String> search(Task<Optional<String>> search) {
        try {
            return at.isPresent() || at.sinceExpired() ? Optional.empty() : search.run();
        } catch (IOException | StoreException | IllegalArgumentException e) {
            return unsure();
        }
    }

    private Optional<String> compare(StoreScan keys) throws IOException {
        Moment asRead = read(false);
        boolean canExpire = asRead.tables(false).stream()
                .map(Moment.Table::info)
                .anyMatch(info -> info.name().equals(table) && info.policy() == TablePolicy.VERSIONED);
        if (!canExpire) {
            return Optional.empty();
        }
        try (ScanCursor all = read(true).scan(keys);
                ScanCursor shown = asRead.scan(keys)) {
            for (int compared = 0; compared < KEYS_COMPARED_MAX; compared++) {
                if (!all.next()) {
                    return Optional.empty();
                }
                if (!shown.next() || !Arrays.equals(all.key(), shown.key())) {
                    return some();
                }
            }
        }
        return unsure();
    }

    private Optional<String> some() {
        return Optional.of("some records have expired since then, and are left out: " + option + " includes them");
    }

    private Optional<String> unsure() {
        return Optional.of("if records have expired since then, they are left out: " + option + " includes them");
    }

    private Moment read(boolean sinceExpired) throws IOException {
        return Task.await(store.read(at.sinceExpired(sinceExpired)));
    }
}
