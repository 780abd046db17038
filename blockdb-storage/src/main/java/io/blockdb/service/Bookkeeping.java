package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.RecordChange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Recognises the entries that a PostgreSQL connector or an outbox relay writes only to track its own progress, so that
 * the activity log can hide them. Such a <i>bookkeeping</i> entry meets two conditions:
 *
 * <ul>
 *   <li>Its value ends with a <i>tag</i>: a CRC-32C of the key, the replaced value and the new value. The writer tags
 *       nothing that users need to see. A value that was edited, copied or reverted has a wrong tag, so this check
 *       works even without authentication.
 *   <li>Its principal is the one that first wrote the key {@value #SOURCE_KEY}. Anyone can compute a tag, but nobody
 *       can choose the principal.
 * </ul>
 *
 * <p>Threading: not thread-safe.
 */
public final class Bookkeeping {

    /**
     * The key that identifies the source database, in a connector's position table or in the relay's table. An entry
     * can count as bookkeeping only if its author is the principal who first wrote this key.
     */
    public static final String SOURCE_KEY = "source";

    /** The table in which the outbox relay stores its deduplication markers and other progress records. */
    public static final TableName TABLE_OF_RELAY = TableName.of("blockdb_outbox");

    private static final Pattern CONNECTOR_TABLE = Pattern.compile("([a-z0-9_]+)_(?:position|transactions)");

    private static final int TAG_BYTES = ending(0).length;

    private final StoreSnapshot snapshot;
    private final Map<TableName, Optional<String>> owners = new HashMap<>();
    private long hidden;

    /**
     * Creates a filter for one page of the activity log.
     *
     * @param snapshot must be able to read all tables. Checking a tag needs the entry's value, which is missing from
     *     the page if the caller is an auditor without read permission
     */
    Bookkeeping(StoreSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /**
     * Returns a copy of a JSON value with the bookkeeping tag appended as the field {@code bookkeeping}.
     *
     * @param replaced the key's current value; null if the key has never had one
     * @param json a JSON object with at least one field
     */
    public static byte[] tag(byte[] key, byte @Nullable [] replaced, byte[] json) {
        return withTag(key, replaced, json, json.length - 1);
    }

    private static byte[] withTag(byte[] key, byte @Nullable [] replaced, byte[] json, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(key);
        if (replaced != null) {
            checksum.update(replaced);
        }
        checksum.update(json, 0, length);
        return ByteBuffer.allocate(length + TAG_BYTES)
                .put(json, 0, length)
                .put(ending((int) checksum.getValue()))
                .array();
    }

    private static byte[] ending(int checksum) {
        return (",\"bookkeeping\":\"" + HexFormat.of().toHexDigits(checksum) + "\"}").getBytes(UTF_8);
    }

    /** Returns whether a row is a bookkeeping entry, which the caller must then omit, and if so counts it as hidden. */
    boolean tryHide(ActivityPage.Row row) throws IOException {
        boolean hides = isBookkeeping(row);
        if (hides) {
            hidden++;
        }
        return hides;
    }

    /** Returns the number of entries that {@link #tryHide} has hidden. */
    long hidden() {
        return hidden;
    }

    private boolean isBookkeeping(ActivityPage.Row row) throws IOException {
        RecordChange change = row.change();
        RecordChange.Value after = change.after();
        boolean readded = change.before() == null && change.baseSequence() >= 0;
        if (after == null || after.expiresAt() != 0 || readded || !isByOwner(row)) {
            return false;
        }
        byte[] value = bytes(row, after);
        return value != null
                && value.length > TAG_BYTES
                && Arrays.equals(
                        value, withTag(change.key(), bytes(row, change.before()), value, value.length - TAG_BYTES));
    }

    private boolean isByOwner(ActivityPage.Row row) throws IOException {
        Optional<String> owner = owners.get(row.table());
        if (owner == null) {
            owner = readOwner(row.table());
            owners.put(row.table(), owner);
        }
        return owner.isPresent()
                && owner.get().equals(Author.parse(row.event().author()).principal());
    }

    private Optional<String> readOwner(TableName table) throws IOException {
        Matcher connector = CONNECTOR_TABLE.matcher(table.toString());
        if (!connector.matches() && !table.equals(TABLE_OF_RELAY)) {
            return Optional.empty();
        }
        TableName withSource = connector.matches() ? TableName.of(connector.group(1) + "_position") : table;
        return revision(withSource, SOURCE_KEY.getBytes(UTF_8), 0)
                .map(Entry::author)
                .map(author -> Author.parse(author.id()).principal());
    }

    /**
     * Returns a value's bytes, reading them from the key's history if the row lacks them. Returns null if the value is
     * absent or erased, or exceeds the length limit that bounds the work per page.
     */
    private byte @Nullable [] bytes(ActivityPage.Row row, RecordChange.@Nullable Value value) throws IOException {
        if (value == null || value.length() > ActivityQuery.VALUE_BYTES_MAX) {
            return null;
        }
        return value.bytes() != null
                ? value.bytes()
                : revision(row.table(), row.change().key(), value.sequence())
                        .map(entry -> entry.revision().value())
                        .orElse(null);
    }

    private Optional<Entry> revision(TableName table, byte[] key, long from) throws IOException {
        return snapshot.history(table, key, from, 1, 1).revisions().stream().findFirst();
    }
}
