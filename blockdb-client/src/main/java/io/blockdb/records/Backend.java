package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The byte-level access to BlockDB that {@link Records} and the outbox relay use, implemented for an embedded database
 * and for a server. All methods report failures as a {@link LedgerException}.
 *
 * <p>Implementations are thread-safe.
 */
interface Backend {
    /** A record that exists, being neither deleted nor expired. Its value is null if it was erased. */
    record Found(byte @Nullable [] value) {}

    /**
     * One page of a record's history.
     *
     * @param versions the page's versions, newest first
     * @param older the first version of the next page, needed to compute the changes of this page's last version; null
     *     on the last page
     * @param cursor the cursor for the next page; null on the last page
     */
    record Revisions(
            List<StoredVersion> versions,
            @Nullable StoredVersion older,
            @Nullable String cursor) {}

    /**
     * Some keys that one batch wrote, in any shard. They include the last 100 in each shard that the caller may see.
     *
     * @param first a sequence number from which the batch has all entries, up to the one that was asked for
     * @param withheld whether the batch also wrote keys that the caller may not see
     */
    record BatchKeys(long first, List<Key> keys, boolean withheld) {}

    /** Returns a table's properties, or empty unless the table was explicitly created and the caller may use it. */
    Optional<TableInfo> table(String name);

    /** Returns the age at which a table's values are erased automatically; zero means never. */
    Duration eraseAfter(String table);

    void create(Table table);

    /** Commits writes atomically, and returns the sequence number of the first. Call {@link #requireTables} first. */
    long write(List<Write> writes, Author author);

    /**
     * Writes several batches in bulk, and returns how many leading batches are known to be committed. Later ones may
     * have committed too. Returns 0 without writing if the server lacks bulk writes, or if writes must be verified.
     * Each batch must end with the put of a key that it expects to be absent, which makes it safe to resend.
     */
    int writeSome(List<SourceTransaction> batches);

    Optional<Found> find(Key key);

    /**
     * Reads the records for a list of distinct keys, omitting absent ones. The results are never verified against
     * proofs.
     */
    Map<Key, StoredRecord> findAll(List<Key> keys);

    /**
     * Reads up to {@code limit} records of a table in key order, starting after a key, or at the first key if that is
     * null. The results are never verified against proofs.
     */
    Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit);

    /**
     * Reads up to {@code limit} records with the highest keys that begin with a prefix, highest first. The results are
     * never verified against proofs.
     */
    Map<Key, Found> last(Key prefix, int limit);

    /** Returns the number of shards, which is 1 for a database without shards. */
    int shards();

    /**
     * Returns the public key in the first block of shard 0. It identifies the database: every copy has it, however old,
     * and no other database does.
     */
    VerifierKey firstKey();

    Revisions history(Key key, int size, @Nullable String cursor);

    /** Reads one page of the activity log. The result is never verified against proofs. */
    ActivityResult activity(ActivityRequest request);

    /**
     * Reads one page of a diff from the beginning of the ledger, which has the state of each record. Returns empty if
     * the time is in the future or before the first block. The result is never verified against proofs.
     */
    Optional<DiffResult> state(ReadPoint at, DiffQuery query);

    /**
     * Returns a version from {@link #activity} or {@link #state} as {@link #history} has it: verified if reads must be,
     * and with its value even if the listing omitted that.
     */
    StoredVersion completed(Key key, StoredVersion listed);

    /**
     * Returns a warning for each of a table's recording gaps in a period.
     *
     * @param from the start of the period, exclusive; null if it has none
     */
    List<String> gaps(TableName table, @Nullable ReadPoint from, ReadPoint to);

    /** Lists the batch that wrote one of a key's entries. The result is never verified against proofs. */
    BatchKeys batch(Key key, long sequence);

    /**
     * Returns the receipt of one of a key's entries, or empty if there is no such entry.
     *
     * @param sequence the entry's sequence number; null for the newest entry
     */
    Optional<Receipt> receipt(Key key, @Nullable Long sequence);

    /**
     * Makes the entries of the given keys durable, so that they survive a power failure.
     *
     * @param keys distinct keys of one table, at least one
     * @return the most recently written of these keys in each shard; empty if any of the keys is absent
     */
    List<Key> sync(List<Key> keys);

    /**
     * Returns whether the database may lose an acknowledged write and yet keep a later one from this process, as a
     * server that syncs periodically can across a power failure. Based on the settings seen by the last {@link #sync}.
     */
    boolean mayLoseWrites();

    void close();

    /**
     * Creates a table unless it already exists with the same properties. Checks first, because a server requires the
     * admin role for a create request even if the table exists.
     */
    default void createIfMissing(Table table) {
        TableInfo wanted = new TableInfo(
                TableName.of(table.name()), TablePolicy.valueOf(table.policy().name()), table.erasable(), true);
        if (table(table.name()).filter(wanted::equals).isEmpty()) {
            create(table);
        }
    }

    /**
     * Throws unless all tables of the writes were explicitly created. Otherwise the database would create them
     * implicitly, as write-once and not erasable.
     */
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

    /**
     * Throws unless a table can hold a record for each row of an SQL table: it must exist, be versioned, and not erase
     * values by age.
     */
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

    /** Returns the smallest key that sorts after the given one, or the smallest possible key if that is null. */
    static byte[] successor(@Nullable Key key) {
        return key == null ? new byte[1] : Arrays.copyOf(key.bytes(), key.bytes().length + 1);
    }
}
