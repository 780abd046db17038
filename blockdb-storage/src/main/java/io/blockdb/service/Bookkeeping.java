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
 * Recognises what a follower or a relay writes only to keep its own place, so that lists for people can leave it out.
 * Such an entry meets two conditions:
 *
 * <ul>
 *   <li>Its value ends with a <i>tag</i>: a checksum of the key, the replaced value and the new one. The writer tags
 *       nothing that people must see. A value that is edited, copied or put back has a wrong tag, also without
 *       authentication.
 *   <li>Its principal is the first that wrote the key {@value #SOURCE_KEY}. Anybody can compute a tag, but not choose a
 *       principal.
 * </ul>
 *
 * <p>Threading: one thread at a time.
 */
public final class Bookkeeping {

    /** The key whose first writer owns the bookkeeping. */
    public static final String SOURCE_KEY = "source";

    /** Where the relay of an outbox keeps its markers. */
    public static final TableName TABLE_OF_RELAY = TableName.of("blockdb_outbox");

    private static final Pattern TABLE_OF_FOLLOWER = Pattern.compile("([a-z0-9_]+)_(?:position|transactions)");

    private static final int TAG_BYTES = ending(0).length;

    private final StoreSnapshot moment;
    private final Map<TableName, Optional<String>> owners = new HashMap<>();
    private long hidden;

    /** @param moment may read all tables, because an auditor sees entries without their values */
    Bookkeeping(StoreSnapshot moment) {
        this.moment = moment;
    }

    /**
     * Appends the tag to a value, as the field {@code bookkeeping}.
     *
     * @param replaced the key's present value; null if it has never had one
     * @param json an object with at least one field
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

    /** Counts an entry as hidden if it is bookkeeping. Returns whether the caller must leave it out. */
    boolean tryHide(ActivityPage.Row row) throws IOException {
        boolean hides = isBookkeeping(row);
        if (hides) {
            hidden++;
        }
        return hides;
    }

    /** How many entries {@link #tryHide} has hidden. */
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
        Matcher follower = TABLE_OF_FOLLOWER.matcher(table.toString());
        if (!follower.matches() && !table.equals(TABLE_OF_RELAY)) {
            return Optional.empty();
        }
        TableName withSource = follower.matches() ? TableName.of(follower.group(1) + "_position") : table;
        return revision(withSource, SOURCE_KEY.getBytes(UTF_8), 0)
                .map(Entry::author)
                .map(author -> Author.parse(author.id()).principal());
    }

    /** Null for a value that is absent, erased, or too long for the bounded work of a page. */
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
        return moment.history(table, key, from, 1, 1).revisions().stream().findFirst();
    }
}
