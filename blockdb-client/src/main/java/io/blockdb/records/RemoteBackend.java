package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientException;
import io.blockdb.client.Key;
import io.blockdb.client.LedgerConflictException;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.Page;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Revision;
import io.blockdb.client.Scan;
import io.blockdb.client.StaleCheckpointException;
import io.blockdb.client.Table;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.BatchCalls;
import io.blockdb.client.wire.BulkCalls;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Backend} for a server, accessed through a {@link BlockDbClient}. If the client has verifier keys, a
 * record's history is built from checked receipts, and the server's listing only determines which receipts to fetch.
 */
final class RemoteBackend implements Backend {
    /** How long the tables and the shard layout are cached. It is short because a restore can remove a table. */
    private static final long TABLES_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The HTTP statuses below 500 for which a retry may succeed: timeout, locked and rate limited. */
    private static final Set<Integer> TEMPORARY = Set.of(408, 423, 429);

    private final BlockDbClient client;
    private final @Nullable TrustedDatabase trusted;
    private volatile Tables tables = new Tables(Map.of(), 0);
    private volatile boolean mayLoseWrites = true;
    private volatile @Nullable Layout layout;

    private record Layout(Optional<ShardLayout> shards, long readNanos) {}

    private record Tables(Map<String, StoreSnapshot.Table> created, long listedNanos) {}

    RemoteBackend(BlockDbClient client) {
        this.client = client;
        this.trusted = client.trustedDatabase();
    }

    @Override
    public Optional<TableInfo> table(String name) {
        return listed(name).map(StoreSnapshot.Table::info);
    }

    @Override
    public Duration eraseAfter(String table) {
        return listed(table).map(found -> found.retention().eraseAfter()).orElse(Duration.ZERO);
    }

    private Optional<StoreSnapshot.Table> listed(String name) {
        Tables known = tables;
        if (!known.created().containsKey(name) || System.nanoTime() - known.listedNanos() > TABLES_NANOS) {
            Map<String, StoreSnapshot.Table> created =
                    call(() -> client.call(EntryCalls.tables(null, false))).tables().stream()
                            .filter(table -> table.info().declared())
                            .collect(Collectors.toMap(
                                    table -> table.info().name().toString(), table -> table));
            known = new Tables(created, System.nanoTime());
            tables = known;
        }
        return Optional.ofNullable(known.created().get(name));
    }

    @Override
    public void create(Table table) {
        call(() -> client.createTable(table));
    }

    @Override
    public long write(List<Write> writes, Author author) {
        Batch batch = new Batch();
        writes.forEach(write -> add(batch, write));
        if (author.hasEndUser()) {
            batch.onBehalfOf(author.endUser(), author.reference().isEmpty() ? null : author.reference());
        }
        return call(() -> trusted == null
                ? client.write(batch).sequence()
                : client.verified().write(batch).entries().get(0).sequence());
    }

    private static void add(Batch batch, Write write) {
        if (write.value() == null) {
            batch.delete(write.key());
        } else {
            batch.put(write.key(), write.value());
        }
        if (Objects.equals(write.expected(), Version.ABSENT)) {
            batch.expectAbsent(write.key());
        } else if (write.expected() != null) {
            batch.expect(write.key(), write.expected());
        }
    }

    @Override
    public int writeSome(List<SourceTransaction> batches) {
        if (trusted != null) {
            return 0;
        }
        List<BulkCalls.Batch> chain = batches.stream()
                .map(batch -> new BulkCalls.Batch(
                        batch.writes().stream().map(RemoteBackend::onWire).toList(), batch.author()))
                .toList();
        return call(() -> client.call(BulkCalls.batches(chain))).map(List::size).orElse(0);
    }

    private static io.blockdb.client.wire.Write onWire(Write write) {
        return new io.blockdb.client.wire.Write(
                TableName.of(write.key().table()), write.key().bytes(), write.value(), 0, 0, write.expected());
    }

    @Override
    public Optional<Found> find(Key key) {
        return call(() -> trusted == null
                ? findUnverified(key)
                : client.verified().get(key).first().map(found -> new Found(found.value())));
    }

    private Optional<Found> findUnverified(Key key) {
        try {
            return client.get(key).map(found -> new Found(found.value()));
        } catch (RefusedException e) {
            if (e.erasureSequence() < 0) {
                throw e;
            }
            return Optional.of(new Found(null));
        }
    }

    @Override
    public Map<Key, StoredRecord> findAll(List<Key> keys) {
        Map<Key, StoredRecord> records = new HashMap<>();
        keys.stream().collect(Collectors.groupingBy(Key::table)).forEach((table, ofTable) -> {
            for (List<byte[]> rest = ofTable.stream().map(Key::bytes).toList(); !rest.isEmpty(); ) {
                BulkCalls.Found found =
                        lookup(TableName.of(table), rest.subList(0, Math.min(rest.size(), PagedQuery.PAGE_MAX)), null);
                for (var entry : found.entries()) {
                    var revision = entry.revision();
                    records.put(
                            new Key(table, revision.key()),
                            StoredRecord.of(revision.value(), revision.sequence(), revision.erasureSequence()));
                }
                rest = rest.subList(found.count(), rest.size());
            }
        });
        return records;
    }

    private BulkCalls.Found lookup(TableName table, List<byte[]> keys, @Nullable Long height) {
        return call(() -> client.call(BulkCalls.lookup(table, keys, height)))
                .orElseThrow(() -> new LedgerException(
                        Reason.REFUSED, "the server is too old for a relay: upgrade it to 0.4.0 or newer", null));
    }

    @Override
    public Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit) {
        Scan scan = Scan.of(table).from(Backend.successor(after)).pageSize(limit);
        return call(() -> {
            Map<Key, StoredRecord> found = new LinkedHashMap<>();
            for (var rows = client.scan(scan).iterator(); found.size() < limit && rows.hasNext(); ) {
                var row = rows.next();
                found.put(row.key(), StoredRecord.of(row.value(), row.sequence(), row.erasureSequence()));
            }
            return found;
        });
    }

    @Override
    public Map<Key, Found> last(Key prefix, int limit) {
        Scan scan = Scan.of(prefix.table()).prefix(prefix.bytes()).reversed().pageSize(limit);
        return call(() -> {
            Map<Key, Found> found = new LinkedHashMap<>();
            for (var rows = client.scan(scan).iterator(); found.size() < limit && rows.hasNext(); ) {
                var row = rows.next();
                found.put(row.key(), new Found(row.value()));
            }
            return found;
        });
    }

    @Override
    public VerifierKey firstKey() {
        return call(() -> client.call(ProofCalls.USUAL.keys()).get(0).key());
    }

    @Override
    public int shards() {
        Cut now = call(() -> client.call(EntryCalls.tables(null, false))).cut();
        return now == null ? 1 : now.heights().size();
    }

    @Override
    public Revisions history(Key key, int size, @Nullable String cursor) {
        return call(() -> {
            // Checking this receipt also proves that the ledger extends the remembered checkpoint, and includes this
            // client's writes.
            Optional<ProvedReceipt> newest = trusted != null && cursor == null ? client.receipt(key) : Optional.empty();
            Page<Revision> page = client.historyPage(key, Revision.Order.NEWEST_FIRST, size, cursor);
            List<Revision> listed = new ArrayList<>(page.items());
            if (page.cursor() != null) {
                listed.addAll(client.historyPage(key, Revision.Order.NEWEST_FIRST, 1, page.cursor())
                        .items());
            }
            if (trusted != null) {
                checkOrder(
                        key,
                        listed,
                        newest.map(found -> found.entry().sequence()).orElse(-1L));
            }
            List<StoredVersion> all = listed.stream().map(this::stored).toList();
            int end = page.items().size();
            return new Revisions(all.subList(0, end), end < all.size() ? all.get(end) : null, page.cursor());
        });
    }

    private static void checkOrder(Key key, List<Revision> listed, long newest) {
        if ((listed.isEmpty() ? -1 : listed.get(0).sequence()) < newest) {
            throw UnprovedException.of("the server's history of " + key + " lacks entry " + newest, "", null);
        }
        for (int i = 1; i < listed.size(); i++) {
            if (listed.get(i).sequence() >= listed.get(i - 1).sequence()) {
                throw UnprovedException.of("the server lists an entry of " + key + " twice, or out of order", "", null);
            }
        }
    }

    private StoredVersion stored(Revision listed) {
        if (trusted == null) {
            return new StoredVersion(
                    listed.sequence(),
                    listed.deletion(),
                    listed.value(),
                    listed.erasureSequence(),
                    listed.expiresAt(),
                    listed.author(),
                    listed.time());
        }
        return proved(trusted, listed.key(), listed.sequence());
    }

    private StoredVersion proved(TrustedDatabase trusted, Key key, long sequence) {
        ProvedReceipt proved = client.receipt(key, sequence)
                .orElseThrow(() -> UnprovedException.of(
                        "the server lists entry " + sequence + " of " + key + ", but has no receipt for it", "", null));
        ProvedEntry entry = proved.entry();
        long erasure = entry.value() == null && !entry.deletion() ? trusted.requireErasure(proved) : -1;
        return new StoredVersion(
                entry.sequence(),
                entry.deletion(),
                entry.value(),
                erasure,
                entry.expiresAt(),
                entry.author(),
                entry.time());
    }

    @Override
    public ActivityResult activity(ActivityRequest request) {
        return call(() -> client.call(DiffCalls.untrustedActivity(request)));
    }

    @Override
    public Optional<DiffResult> state(ReadPoint at, DiffQuery query) {
        return call(() -> client.call(DiffCalls.page(null, at, query, false).orEmptyIf(ApiProblem::isMissingMoment)));
    }

    @Override
    public StoredVersion completed(Key key, StoredVersion listed) {
        if (trusted != null) {
            return call(() -> proved(trusted, key, listed.sequence()));
        } else if (!listed.lacksValue()) {
            return listed;
        }
        return new StoredVersion(
                listed.sequence(),
                false,
                receipt(key, listed.sequence()).map(Receipt::value).orElse(null),
                -1,
                listed.expiresAt(),
                listed.author(),
                listed.time());
    }

    @Override
    public List<String> gaps(TableName table, @Nullable ReadPoint from, ReadPoint to) {
        return call(() -> client.call(DiffCalls.breaks(table, from, to)));
    }

    /**
     * Lists the end of the batch in the entry's shard. A batch that spans shards is a transaction, and only its bundle
     * of receipts leads to the other shards. The server refuses a bundle unless the caller may see all its entries.
     */
    @Override
    public BatchKeys batch(Key key, long sequence) {
        return call(() -> {
            Optional<ShardLayout> shards = layout();
            LedgerId ledger = shards.map(found -> found.ledger(found.shardOf(TableName.of(key.table()), key.bytes())))
                    .orElse(null);
            BatchCalls.Listing end = client.call(BatchCalls.listing(sequence, 0).in(ledger));
            if (end.count() > end.keys().size()) {
                end = client.call(
                        BatchCalls.listing(sequence, end.count() - end.keys().size())
                                .in(ledger));
            }
            // The caller's entries end no later than the batch, and no other batch lies between them.
            long first = Math.min(sequence, end.lastSequence() + 1 - end.count());
            Optional<List<BatchCalls.Written>> all = shards.isEmpty() || end.transaction() == null
                    ? Optional.empty()
                    : client.call(BatchCalls.ofAllShards(end.transaction()));
            return new BatchKeys(
                    first,
                    all.orElse(end.keys()).stream()
                            .map(each -> new Key(each.table().toString(), each.key()))
                            .toList(),
                    all.isEmpty() && (end.withheld() || (shards.isPresent() && end.transaction() != null)));
        });
    }

    private Optional<ShardLayout> layout() {
        Layout known = layout;
        if (known == null || System.nanoTime() - known.readNanos() > TABLES_NANOS) {
            known = new Layout(client.call(BatchCalls.layout()), System.nanoTime());
            layout = known;
        }
        return known.shards();
    }

    @Override
    public Optional<Receipt> receipt(Key key, @Nullable Long sequence) {
        TableName table = TableName.of(key.table());
        return call(() -> trusted == null
                ? client.call(
                        ProofCalls.USUAL.receipt(table, key.bytes(), sequence).orEmpty(ErrorCode.NOT_FOUND))
                : Optional.ofNullable(trusted.receipt(table, key.bytes(), sequence))
                        .map(ProvedReceipt::receipt));
    }

    /**
     * Makes the server's current state durable, and only then looks up the keys. A server restart may have lost keys,
     * unnoticed because of the client's retries. In this order, every key that is found is durable.
     */
    @Override
    public List<Key> sync(List<Key> keys) {
        return call(() -> {
            Cut now = client.call(EntryCalls.tables(null, false)).cut();
            Long height = syncedHeight(now);
            int shards = now == null ? 1 : now.heights().size();
            Map<Integer, NavigableMap<Long, Key>> byShard = new HashMap<>();
            TableName table = TableName.of(keys.get(0).table());
            List<byte[]> rest = keys.stream().map(Key::bytes).toList();
            while (!rest.isEmpty()) {
                BulkCalls.Found found = lookup(table, rest, height);
                if (found.entries().size() < found.count()) {
                    return List.of();
                }
                for (var entry : found.entries()) {
                    byte[] key = entry.revision().key();
                    byShard.computeIfAbsent(ShardLayout.shardOf(table, key, shards), unused -> new TreeMap<>())
                            .put(entry.revision().sequence(), new Key(table.toString(), key));
                }
                rest = rest.subList(found.count(), rest.size());
            }
            return byShard.values().stream()
                    .map(bySequence -> bySequence.lastEntry().getValue())
                    .toList();
        });
    }

    /**
     * Makes the server sync its current blocks by requesting a signed checkpoint, and returns the height of the last
     * block that it covers. Returns null, and requests none, if the server exposes only durable writes anyway.
     */
    private @Nullable Long syncedHeight(@Nullable Cut now) {
        // A sharded database is always a cluster, whose Raft log makes every write durable.
        if (now == null || now.hasShards() || syncInterval() == 0) {
            mayLoseWrites = false;
            return null;
        }
        mayLoseWrites = true;
        return client.call(ProofCalls.USUAL.checkpoint(now.height(0) + 1)).treeSize() - 1;
    }

    private long syncInterval() {
        return client.call(
                AdminCalls.stats().map(stats -> stats.object("config").number("wal_sync_interval")));
    }

    @Override
    public boolean mayLoseWrites() {
        return mayLoseWrites;
    }

    @Override
    public void close() {
        client.close();
    }

    private static <T> T call(Supplier<T> call) {
        try {
            return call.get();
        } catch (BlockDbClientException e) {
            throw new LedgerException(reasonOf(e), String.valueOf(e.getMessage()), e);
        }
    }

    private static Reason reasonOf(BlockDbClientException failure) {
        if (failure instanceof RefusedException refused
                && refused.status() < 500
                && !TEMPORARY.contains(refused.status())) {
            return refused.isConditionFailed() ? Reason.CONFLICT : Reason.REFUSED;
        }
        if (failure instanceof UnprovedException
                || failure instanceof StaleCheckpointException
                || failure instanceof LedgerConflictException) {
            return Reason.UNPROVED;
        }
        return failure instanceof OutcomeUnknownException ? Reason.OUTCOME_UNKNOWN : Reason.UNAVAILABLE;
    }
}
