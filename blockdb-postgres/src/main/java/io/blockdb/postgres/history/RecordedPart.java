package io.blockdb.postgres.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.Revision;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One batch-sized part of a captured transaction, read back from the ledger: its transaction record, and the entries
 * that the same batch wrote.
 *
 * <p>The transaction record lists only keys. A batch writes no key twice, and writes its rows before its transaction
 * records. The part's entry for a key is therefore the last one before the transaction record. Sequences of different
 * shards cannot be compared, but in a sharded database each batch has a point in time of its own.
 */
public final class RecordedPart {

    private static final int HISTORY_BYTES = 16 << 20;
    private static final JsonFactory JSON = new JsonFactory();

    private final Store store;
    private final Entry entry;
    private final byte[] json;
    private final Boundary boundary;

    /** A value that a record had. {@code bytes} is null if the value was erased. */
    public record Value(byte @Nullable [] bytes) {}

    /**
     * The change that the transaction part made to one record. {@code before} is null if the record did not exist, and
     * {@code after} if it was deleted.
     */
    public record Row(
            TableName table,
            String key,
            long sequence,
            @Nullable Value before,
            @Nullable Value after) {}

    public interface RowHandler {
        void accept(Row row) throws IOException;
    }

    /**
     * Reads a transaction record, and locates the batch that wrote it.
     *
     * @param key a key that {@link #keysOf} has returned
     */
    public RecordedPart(Store store, TableName transactions, byte[] key) throws IOException {
        this.store = store;
        Entry found = Boundary.now(store).get(transactions, key, EntryDetail.AUTHOR);
        byte[] value = found == null ? null : found.revision().value();
        if (found == null || value == null) {
            throw new IOException("the record " + new String(key, UTF_8) + " has just been erased");
        }
        entry = found;
        json = value;
        Cut now = Boundary.now(store).cut();
        boundary = now.hasShards()
                ? Boundary.find(
                        store,
                        now,
                        found.requirePlace().timestamp(),
                        snapshot -> snapshot.get(transactions, key, EntryDetail.VALUE) != null)
                : Boundary.at(found.requirePlace().height());
    }

    /**
     * Returns the keys of all transaction records with this transaction id, in WAL order. They may belong to several
     * transactions, because PostgreSQL reuses ids after a wraparound.
     */
    public static List<byte[]> keysOf(StoreSnapshot snapshot, TableName transactions, long xid, Runnable checkCancelled)
            throws IOException {
        List<byte[]> keys = new ArrayList<>();
        Query query = Query.of(transactions).where("xid = " + xid).limit(1_000);
        byte[] next = null;
        do {
            SearchResultPage page = snapshot.find(query.after(next), EntryDetail.KEY, checkCancelled);
            page.hits().forEach(hit -> keys.add(hit.key()));
            next = page.next();
        } while (next != null);
        keys.sort(Arrays::compareUnsigned);
        return keys;
    }

    /**
     * Returns whether the transaction record was imported from another database, so that this ledger lacks the
     * transaction's entries. A connector's batch always replaces an earlier position, whereas an import writes the
     * position only once. So the record counts as imported unless its batch replaced a position.
     */
    public boolean isImported(TableName positions) throws IOException {
        Cut before = boundary.before();
        Entry earlier = before == null ? null : positionAt(before, positions);
        Entry later = positionAt(boundary.after(), positions);
        return earlier == null
                || later == null
                || earlier.revision().sequence() == later.revision().sequence();
    }

    private @Nullable Entry positionAt(Cut cut, TableName positions) throws IOException {
        return SourceTime.position(Boundary.read(store, cut), positions, EntryDetail.VALUE);
    }

    public String key() {
        return new String(entry.revision().key(), UTF_8);
    }

    public byte[] json() {
        return json;
    }

    /** Returns the part's author as stored in the ledger, including any attribution mark. */
    public Entry.Author author() {
        return Objects.requireNonNullElse(entry.author(), new Entry.Author("", null));
    }

    public String describeAuthor() {
        return Author.parse(author().id()).describe(author().name());
    }

    /**
     * Returns a top-level field of the transaction record: a string without its quotes, and any other value as JSON.
     * Returns null if the field is absent.
     */
    public @Nullable String detail(String name) throws IOException {
        try (JsonParser parser = JSON.createParser(json)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                boolean wanted = parser.currentName().equals(name);
                boolean nested = parser.nextToken().isStructStart();
                int begin = (int) parser.currentTokenLocation().getByteOffset();
                int end = (int) parser.skipChildren().currentLocation().getByteOffset();
                if (wanted) {
                    return nested ? new String(json, begin, end - begin, UTF_8) : parser.getText();
                }
            }
            return null;
        }
    }

    /**
     * Returns a function that lists the users who changed a row, with an empty name for an unknown user. The lists are
     * empty unless the transaction has several users or an unknown one.
     */
    public Function<Row, List<String>> users() throws IOException {
        Map<List<String>, List<String>> byRow = new HashMap<>();
        for (ResponseFields user : listedUsers()) {
            ResponseFields rows = user.object("rows");
            for (String table : rows.asMap().keySet()) {
                for (String key : rows.items(table, String.class)) {
                    byRow.computeIfAbsent(List.of(table, key), unused -> new ArrayList<>())
                            .add(user.text("user", "") + (user.isTrue("database_login") ? " (database login)" : ""));
                }
            }
        }
        return row -> byRow.getOrDefault(List.of(row.table().toString(), row.key()), List.of());
    }

    private List<ResponseFields> listedUsers() throws IOException {
        try {
            return ResponseFields.parse(json).objectsIfAny("users", each -> each);
        } catch (MalformedException e) {
            throw new IOException("the record " + key() + " has no valid list of users: " + e.getMessage(), e);
        }
    }

    /** Passes each row that the part changed to the handler, reading one at a time. */
    public void forEachRow(RowHandler handler) throws IOException {
        ResponseFields rows = ResponseFields.parse(json).object("rows");
        StoreSnapshot after = Boundary.read(store, boundary.after());
        for (String table : rows.asMap().keySet()) {
            for (String key : rows.items(table, String.class)) {
                handler.accept(row(after, TableName.of(table), key));
            }
        }
    }

    private Row row(StoreSnapshot after, TableName table, String key) throws IOException {
        byte[] bytes = key.getBytes(UTF_8);
        Cut before = boundary.before();
        List<RecordChange> changes = after.diff(
                        before == null ? null : ReadPoint.NOW.cut(before),
                        DiffQuery.of(table).range(KeyRange.between(bytes, Arrays.copyOf(bytes, bytes.length + 1))))
                .page()
                .changes();
        if (changes.size() == 1 && changes.get(0).eventCount() == 1) {
            RecordChange change = changes.get(0);
            return new Row(
                    table, key, change.events().get(0).sequence(), value(change.before()), value(change.after()));
        }
        if (boundary.after().hasShards()) {
            throw new IOException(
                    "the entry of the key " + key + " in table '" + table + "' was lost with its shard, or the shards'"
                            + " clocks do not tell this transaction from its neighbours. See 'history' of that key");
        }
        return fromHistory(after, table, key);
    }

    /**
     * Finds the part's entry for a key in the key's history. This is needed if the same block has other entries for
     * that key.
     */
    private Row fromHistory(StoreSnapshot after, TableName table, String key) throws IOException {
        Revision earlier = null;
        Revision own = null;
        for (long from = 0; from >= 0; ) {
            StoreSnapshot.History page =
                    after.history(table, key.getBytes(UTF_8), from, Integer.MAX_VALUE, HISTORY_BYTES);
            for (Entry each : page.revisions()) {
                if (each.revision().sequence() < entry.revision().sequence()) {
                    earlier = own;
                    own = each.revision();
                }
            }
            from = page.next();
        }
        if (own == null) {
            throw new IOException("the record " + key() + " names the key " + key + " in table '" + table
                    + "', but the ledger has no such entry: somebody else has written that record");
        }
        return new Row(table, key, own.sequence(), value(earlier), value(own));
    }

    private static @Nullable Value value(RecordChange.@Nullable Value value) {
        return value == null ? null : new Value(value.bytes());
    }

    private static @Nullable Value value(@Nullable Revision revision) {
        return revision == null || revision.state() == Revision.State.DELETED ? null : new Value(revision.value());
    }
}
