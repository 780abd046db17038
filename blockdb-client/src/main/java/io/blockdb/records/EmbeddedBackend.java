package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Cursor;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.LocalStore;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Backend} for a database embedded in this process. Its history cursors are the sequence number at which the
 * next page starts, in decimal.
 */
record EmbeddedBackend(BlockDb db) implements Backend {
    /** The size limit of a history page, in bytes. It matches the default of a server. */
    private static final int PAGE_BYTES = 8 << 20;

    static EmbeddedBackend open(Path directory) {
        return new EmbeddedBackend(call(() -> BlockDb.open(directory, Options.defaults())));
    }

    @Override
    public Optional<TableInfo> table(String name) {
        return Optional.of(db.shard().table(TableName.of(name))).filter(TableInfo::declared);
    }

    @Override
    public Duration eraseAfter(String table) {
        return call(() -> db.retention().rule(TableName.of(table)).eraseAfter());
    }

    @Override
    public void create(Table table) {
        call(() -> db.createTable(
                TableName.of(table.name()), TablePolicy.valueOf(table.policy().name()), table.erasable()));
    }

    @Override
    public long write(List<Write> writes, Author author) {
        return call(() -> db.write(batchOf(writes, author)).sequence());
    }

    private static WriteBatch batchOf(List<Write> writes, Author author) {
        WriteBatch batch = new WriteBatch().onBehalfOf(author);
        writes.forEach(write -> add(batch, write));
        return batch;
    }

    private static void add(WriteBatch batch, Write write) {
        TableName table = tableOf(write.key());
        byte[] key = write.key().bytes();
        if (write.value() == null) {
            batch.delete(table, key);
        } else {
            batch.put(table, key, write.value());
        }
        if (Objects.equals(write.expected(), Version.ABSENT)) {
            batch.expectAbsent(table, key);
        } else if (write.expected() != null) {
            batch.expect(table, key, write.expected());
        }
    }

    /**
     * Submits all batches asynchronously and then waits, so that group commit gives them shared blocks and fsyncs
     * without a thread for each.
     */
    @Override
    public int writeSome(List<SourceTransaction> batches) {
        return call(() -> {
            List<CompletableFuture<Boolean>> committed = new ArrayList<>();
            for (SourceTransaction batch : batches) {
                committed.add(db.writeAsync(batchOf(batch.writes(), batch.author()), Runnable::run)
                        .handle((commit, failure) -> failure == null));
            }
            CompletableFuture.allOf(committed.toArray(CompletableFuture<?>[]::new))
                    .get();
            return (int) committed.stream().takeWhile(CompletableFuture::join).count();
        });
    }

    @Override
    public Optional<Found> find(Key key) {
        return call(() -> Optional.ofNullable(db.find(tableOf(key), key.bytes())))
                .map(found -> new Found(found.value()));
    }

    @Override
    public Map<Key, StoredRecord> findAll(List<Key> keys) {
        return call(() -> {
            Map<Key, StoredRecord> found = new HashMap<>();
            for (Key key : keys) {
                Revision revision = db.find(tableOf(key), key.bytes());
                if (revision != null) {
                    found.put(key, record(revision));
                }
            }
            return found;
        });
    }

    @Override
    public Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit) {
        return call(() -> {
            Map<Key, StoredRecord> found = new LinkedHashMap<>();
            try (Cursor cursor =
                    db.snapshot().cursor(TableName.of(table), KeyRange.between(Backend.successor(after), null))) {
                while (found.size() < limit && cursor.next()) {
                    found.put(new Key(table, cursor.key()), record(cursor.revision()));
                }
            }
            return found;
        });
    }

    private static StoredRecord record(Revision revision) {
        return StoredRecord.of(revision.value(), revision.sequence(), revision.erasureSequence());
    }

    @Override
    public Map<Key, Found> last(Key prefix, int limit) {
        return call(() -> {
            Map<Key, Found> found = new LinkedHashMap<>();
            try (Cursor cursor = db.snapshot().cursor(tableOf(prefix), KeyRange.prefix(prefix.bytes()))) {
                for (boolean more = cursor.last(); more && found.size() < limit; more = cursor.previous()) {
                    found.put(
                            new Key(prefix.table(), cursor.key()),
                            new Found(cursor.revision().value()));
                }
            }
            return found;
        });
    }

    @Override
    public VerifierKey firstKey() {
        return call(() -> db.keys().get(0).key());
    }

    @Override
    public int shards() {
        return 1;
    }

    @Override
    public Revisions history(Key key, int size, @Nullable String cursor) {
        return call(() -> {
            HistoryPage page = page(key, cursor == null ? Long.MAX_VALUE : sequenceOf(cursor, key), size);
            List<StoredVersion> versions = new ArrayList<>();
            for (Revision each : page.revisions()) {
                versions.add(stored(each));
            }
            return page.next() < 0
                    ? new Revisions(versions, null, null)
                    : new Revisions(
                            versions,
                            stored(page(key, page.next(), 1).revisions().get(0)),
                            Long.toString(page.next()));
        });
    }

    private long sequenceOf(String cursor, Key key) throws IOException {
        if (!cursor.matches("[0-9]{1,18}") || !hasEntry(key, Long.parseLong(cursor))) {
            throw new IllegalArgumentException(
                    "this is no cursor of the history of " + key + ": start again without a cursor");
        }
        return Long.parseLong(cursor);
    }

    private boolean hasEntry(Key key, long sequence) throws IOException {
        return page(key, sequence, 1).revisions().stream().anyMatch(found -> found.sequence() == sequence);
    }

    private HistoryPage page(Key key, long from, int size) throws IOException {
        return db.snapshot().reversedHistory(tableOf(key), key.bytes(), from, size, PAGE_BYTES);
    }

    private static StoredVersion stored(Revision entry) throws IOException {
        return new StoredVersion(
                entry.sequence(),
                entry.state() == Revision.State.DELETED,
                entry.value(),
                entry.erasureSequence(),
                entry.expiresAt(),
                entry.author(),
                entry.time());
    }

    private LocalStore store() {
        return new LocalStore(() -> db);
    }

    @Override
    public ActivityResult activity(ActivityRequest request) {
        return call(() -> store().moment(ReadPoint.NOW).activity(request, principal -> true));
    }

    @Override
    public Optional<DiffResult> state(ReadPoint at, DiffQuery query) {
        return call(() -> {
            try {
                return Optional.of(store().moment(at).diff(null, query));
            } catch (NoSuchMomentException outside) {
                return Optional.empty();
            }
        });
    }

    @Override
    public StoredVersion completed(Key key, StoredVersion listed) {
        return listed.lacksValue()
                ? call(() -> stored(page(key, listed.sequence(), 1).revisions().get(0)))
                : listed;
    }

    @Override
    public List<String> gaps(TableName table, @Nullable ReadPoint from, ReadPoint to) {
        return call(() -> store().breakWarnings(table, from, to));
    }

    @Override
    public BatchKeys batch(Key key, long sequence) {
        return call(() -> {
            var block = new LedgerFeed(db.engine()).block(sequence);
            long base = block.header().firstSequence();
            int first = (int) (sequence - base);
            while (first > 0 && block.leaf(first - 1).joined()) {
                first--;
            }
            List<Key> keys = new ArrayList<>();
            boolean joined = true;
            for (int i = first; joined; i++) {
                EntryLeaf leaf = block.leaf(i);
                joined = leaf.joined();
                keys.add(new Key(leaf.table().toString(), leaf.key()));
            }
            return new BatchKeys(base + first, keys, false);
        });
    }

    @Override
    public Optional<Receipt> receipt(Key key, @Nullable Long sequence) {
        if (sequence == null) {
            return call(() -> Optional.ofNullable(db.receipt(tableOf(key), key.bytes())));
        }
        return call(() -> hasEntry(key, sequence)
                ? Optional.of(db.engine().receipt(tableOf(key), key.bytes(), sequence, null))
                : Optional.empty());
    }

    @Override
    public List<Key> sync(List<Key> keys) {
        return call(() -> {
            NavigableMap<Long, Key> bySequence = new TreeMap<>();
            for (Key key : keys) {
                var found = db.find(tableOf(key), key.bytes());
                if (found == null) {
                    return List.of();
                }
                bySequence.put(found.sequence(), key);
            }
            db.engine().sync();
            return List.of(bySequence.lastEntry().getValue());
        });
    }

    /**
     * Returns false, because a power failure that loses writes also ends this process, which therefore cannot write
     * later ones.
     */
    @Override
    public boolean mayLoseWrites() {
        return false;
    }

    @Override
    public void close() {
        try {
            db.close();
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private static TableName tableOf(Key key) {
        return TableName.of(key.table());
    }

    private static <T> T call(Callable<T> call) {
        try {
            return call.call();
        } catch (Exception e) {
            throw failure(e);
        }
    }

    private static RuntimeException failure(Exception cause) {
        ErrorCode code = ErrorCode.of(cause);
        if (code == ErrorCode.INTERNAL && cause instanceof IllegalStateException closed) {
            return closed;
        }
        Reason reason = switch (code) {
            case CONFLICT -> cause instanceof ConflictException ? Reason.CONFLICT : Reason.REFUSED;
            case INVALID, UNAUTHORIZED, FORBIDDEN, NOT_FOUND, DUPLICATE_KEY, ERASED, TOO_LARGE -> Reason.REFUSED;
            case OUTCOME_UNKNOWN -> Reason.OUTCOME_UNKNOWN;
            case DEADLOCK, LOCKED, BUSY, READ_ONLY, UNAVAILABLE, NO_LEADER, DEADLINE, DISK_FULL, DAMAGED, INTERNAL ->
                Reason.UNAVAILABLE;
        };
        return new LedgerException(reason, String.valueOf(cause.getMessage()), cause);
    }
}
