package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.records.LedgerException.Reason;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A directory or a server, in bytes. Each method fails with a {@link LedgerException}.
 *
 * <p>Threading: any thread.
 */
interface Backend {
    /** A record that is not absent. Its value is null if it was erased. */
    record Found(byte @Nullable [] value) {}

    /**
     * A page of a history, the newest first. Unless it is the last, it has the first version of the next page, and its
     * cursor.
     */
    record Revisions(
            List<StoredVersion> versions,
            @Nullable StoredVersion older,
            @Nullable String cursor) {}

    /** A table that was created, and that the caller may use. */
    Optional<TableInfo> table(String name);

    /** The period after which a table's values are erased; zero for never. */
    Duration eraseAfter(String table);

    void create(Table table);

    /** Writes all or nothing, and returns the sequence of the first write. Call {@link #requireTables} first. */
    long write(List<Write> writes, Author author);

    /**
     * Writes these batches together, and returns how many of the first ones are committed; others may be too. That is
     * none where it would save nothing, or could not be verified. Each batch must end with the put of a key that it
     * expects to be absent.
     */
    int writeSome(List<SourceTransaction> batches);

    Optional<Found> find(Key key);

    /** Those of some distinct keys' records that are not absent. They are not verified. */
    Map<Key, StoredRecord> findAll(List<Key> keys);

    /**
     * The records of a table that follow a key, or else the first ones, in the order of their keys. They are not
     * verified.
     */
    Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit);

    /** The values of the highest keys that begin with a prefix, the highest first. They are not verified. */
    Map<Key, Found> last(Key prefix, int limit);

    /** The number of shards; 1 for a single ledger. */
    int shards();

    /**
     * The public key in the first block of shard 0. Every copy of the database has it, however old, and no other
     * database does.
     */
    VerifierKey firstKey();

    Revisions history(Key key, int size, @Nullable String cursor);

    /** @param sequence null for the newest entry */
    Optional<Receipt> receipt(Key key, @Nullable Long sequence);

    /**
     * Makes sure that these distinct keys of one table will survive a power failure. Returns the one that each shard
     * has written last, or nothing if any key is missing.
     */
    List<Key> sync(List<Key> keys);

    /**
     * Whether a confirmed write may be lost while a later one of this program survives, as far as the last
     * {@link #sync} has seen.
     */
    boolean mayLoseWrites();

    void close();

    /** Asks first, because a server lets only an admin create a table, even one that exists. */
    default void createIfMissing(Table table) {
        TableInfo wanted = new TableInfo(
                TableName.of(table.name()), TablePolicy.valueOf(table.policy().name()), table.erasable(), true);
        if (table(table.name()).filter(wanted::equals).isEmpty()) {
            create(table);
        }
    }

    /** The database would create a missing table by itself, write-once and not erasable. */
    default void requireTables(List<Write> writes) {
        writes.stream().map(write -> write.key().table()).distinct().forEach(this::requireTable);
    }

    private TableInfo requireTable(String name) {
        return table(name)
                .orElseThrow(() -> new LedgerException(
                        Reason.REFUSED,
                        "table '" + name
                                + "' was not created, or the caller has no right to it. Create it with Ledger.createTable,"
                                + " or with: blockdb-cli table create " + name + " --policy versioned --erasable",
                        null));
    }

    /** Fails unless a table can keep a record for each row of an SQL table. */
    default void requireTableForRows(String name) {
        TablePolicy policy = requireTable(name).policy();
        if (policy != TablePolicy.VERSIONED) {
            throw new LedgerException(
                    Reason.REFUSED,
                    "table '" + name + "' must be versioned to record rows, but is " + policy
                            + ". Record them in another table",
                    null);
        }
        if (!eraseAfter(name).isZero()) {
            throw new LedgerException(
                    Reason.REFUSED,
                    "table '" + name + "' has erase_after, so a row that rarely changes would be withheld for ever."
                            + " Run: blockdb-cli table alter " + name + " --erase-after off",
                    null);
        }
    }

    /** The lowest key that follows another, or the lowest of all. */
    static byte[] successor(@Nullable Key key) {
        return key == null ? new byte[1] : Arrays.copyOf(key.bytes(), key.bytes().length + 1);
    }
}
