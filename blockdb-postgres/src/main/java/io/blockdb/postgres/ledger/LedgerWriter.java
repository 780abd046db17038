package io.blockdb.postgres.ledger;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.AccountCalls;
import io.blockdb.client.wire.BulkCalls;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.Write;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.authors.TransactionAuthor;
import io.blockdb.postgres.ledger.BatchQueue.Batch;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.Source;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes parts in batches, and each exactly once. A batch depends on the position before it, and on each record that it
 * replaces. So neither a repeated request nor a second follower can write twice, and no erasure is overlooked. Batches
 * that wait in the {@link BatchQueue} go in one request, as a chain, and share their syncs.
 *
 * <p>A request never spans two seconds of the source's time. So for each second, some block of the ledger has exactly
 * the transactions up to it.
 *
 * <p>The follower's state changes only in a request of its own, after all parts that wait. So each waiting part has the
 * stored state, and a doubt is durable before the changes that it concerns.
 *
 * <p>Threading: one thread at a time.
 */
public final class LedgerWriter implements RowStore {

    private static final int CACHE_WEIGHT_MAX = 8 << 20;
    private static final int ATTEMPTS = 5;

    /** How much of the tables' states one batch takes. */
    private static final int STATES_WEIGHT_MAX = 2 << 20;

    private final LedgerServer server;
    private final ConnectorName name;
    private final FollowProgress progress;
    private final RowKey positionKey;
    private final boolean sharded;
    private final OwnRecords own;

    /** What the ledger probably has, without values. A wrong guess fails a condition. */
    private final Map<RowKey, StoredRow> cache = new HashMap<>();

    /** The records that changes were judged by, as they will be once the queue is written. */
    private final Map<RowKey, Recent> recent = new HashMap<>();

    private final BatchQueue queue;
    private long cacheWeight;
    private long recentWeight;
    private long sequence;
    private boolean assumesNewEventKeys;

    /** Null until it is needed. Empty without authentication, when writers cannot be told apart. */
    private @Nullable String principal;

    private @Nullable Position position;

    /** @param own whether this writer has given it its value */
    private record Recent(StoredRow stored, boolean own) {}

    /** The ledger is not as this writer knows it. A new writer can go on from there. */
    public static final class OvertakenException extends IOException {
        private static final long serialVersionUID = 1L;

        OvertakenException(RefusedException cause) {
            super("a response from BlockDB was lost, or somebody else writes to the connector's tables", cause);
        }

        OvertakenException(RowKey taken) {
            super("the ledger has a record in the place of a new event: " + taken);
        }
    }

    public LedgerWriter(LedgerServer server, ConnectorName name, FollowProgress progress) throws IOException {
        this.server = server;
        this.name = name;
        this.progress = progress;
        positionKey = new RowKey(name.position(), Position.KEY);
        StoreSnapshot moment = LedgerTables.fixedMoment(server);
        sharded = moment.cut().hasShards();
        queue = new BatchQueue(sharded);
        sequence = StoredRow.read(moment, positionKey).sequence();
        position = Position.read(moment, name.position());
        own = new OwnRecords(name, moment);
    }

    /**
     * Saves the lookup of each event's key. The caller must answer an {@link OvertakenException} with a writer that
     * looks them up.
     */
    public void assumeNewEventKeys() {
        assumesNewEventKeys = true;
    }

    @Override
    public boolean assumesNewEventKeys() {
        return assumesNewEventKeys;
    }

    public boolean hasPosition() {
        return position != null;
    }

    @Override
    public Position position() {
        return Objects.requireNonNull(position);
    }

    /**
     * When a shard last may have lost blocks; 0 if none has. The position can then have survived its rows, so the slot
     * shows no gap. A single ledger loses both together.
     */
    public long lastLoss() throws IOException {
        return sharded
                ? server.execute(DiffCalls.lastLoss(name.position())
                                .orEmptyIf(
                                        problem -> problem.isUnknownRoute() || problem.code() == ErrorCode.NOT_FOUND))
                        .orElse(0L)
                : 0;
    }

    public boolean hasQueued() {
        return !queue.isEmpty();
    }

    @Override
    public void add(Part part) throws IOException {
        assert part.position().state().equals(state());
        predict(part);
        enqueue(part);
        if (queue.isFull()) {
            flush();
        }
    }

    /** Lets the next change of a row be judged without a request, and without ending the chain. */
    private void predict(Part part) {
        Map<RowKey, Recent> after = new HashMap<>();
        for (RowWrite row : part.rows()) {
            if (assumesNewEventKeys && row.mode() == RowWrite.Mode.EVENT && !recent.containsKey(row.key())) {
                // A new event's key is rarely read again. If it is, get first writes the queue.
                continue;
            }
            Write write = row.resolve(guess(row.key()), guess(row.origin()), new Notes());
            if (write != null) {
                StoredRow stored = StoredRow.of(StoredRow.PENDING, write.value());
                after.put(row.key(), new Recent(stored, !stored.erased()));
                recentWeight += row.weight();
            }
        }
        recent.putAll(after);
    }

    /** If an erasure makes it wrong, the write's condition fails, and the next attempt withholds the value. */
    private StoredRow guess(RowKey key) {
        Recent known = recent.get(key);
        return known == null ? StoredRow.ABSENT : known.stored();
    }

    private void enqueue(Part part) {
        warnOfUnclearAuthor(part);
        for (RowWrite row : queue.add(part)) {
            if (row.mode() == RowWrite.Mode.INSERT || row.mode() == RowWrite.Mode.EVENT) {
                expect(row.key(), StoredRow.ABSENT);
            }
        }
        for (RowWrite row : part.rows()) {
            cacheWeight += row.key().weight();
        }
    }

    private void warnOfUnclearAuthor(Part part) {
        if (!part.author().hasEndUser() && part.details().containsKey("context")) {
            progress.warnOnce("a message names no valid user, so it is only in '" + name.transactions()
                    + "': expected JSON whose \"user\" is a text or a number");
        } else if (!part.author().hasEndUser() && part.details().containsKey("users")) {
            progress.warnOnce("the user of a change is unknown, because its table had no working author trigger then");
        } else if (part.details().containsKey("users")) {
            progress.warnOnce("a transaction names several users, so none of them is its author. --show XID prints each"
                    + " row's users. A search by author on a server of 0.4.0 or older misses such transactions");
        } else if (part.details().containsKey("overruled_users")) {
            progress.warnOnce(
                    "a transaction's message and its setting blockdb.user name different users. The message gives the author of"
                            + " all its changes. The other user is only in the field overruled_users of '"
                            + name.transactions() + "'");
        }
    }

    @Override
    public void expect(RowKey key, StoredRow stored) {
        cache.putIfAbsent(key, stored.withoutValue());
    }

    @Override
    public StoredRow get(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException {
        if (!recent.containsKey(key)) {
            if (queue.mayWrite(key) || recentWeight > CACHE_WEIGHT_MAX) {
                flush();
            }
            Stream<RowKey> others =
                    upcoming.get().filter(other -> !recent.containsKey(other) && !queue.mayWrite(other));
            StoredRow.readAhead(server, null, key, others).forEach((found, stored) -> {
                recent.put(found, new Recent(stored, false));
                cache.put(found, stored.withoutValue());
                recentWeight += found.weight() + stored.bytes();
                cacheWeight += found.weight();
            });
        }
        return guess(key);
    }

    @Override
    public StoredRow getOwn(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException {
        if (principal == null) {
            principal = server.execute(AccountCalls.caller().orEmpty(ErrorCode.values()))
                    .orElse("");
        }
        Recent known = recent.get(key);
        if (principal.isEmpty() || (known != null && known.own())) {
            return get(key, upcoming);
        }
        if (queue.mayWrite(key)) {
            flush();
        }
        // Only a single get says who wrote a record.
        Entry entry = server.now().get(key.table(), key.bytes(), EntryDetail.AUTHOR);
        StoredRow stored = entry == null ? StoredRow.ABSENT : StoredRow.of(entry.revision());
        Entry.Author author = entry == null ? null : entry.author();
        String writer = author == null ? "" : Author.parse(author.id()).principal();
        return writer.isEmpty() || writer.equals(principal) ? stored : stored.withoutValue();
    }

    /** Forgets all values. Then no erased one stays in memory, and a foreign write is noticed. */
    public void forgetValues() {
        recent.clear();
        recentWeight = 0;
    }

    @Override
    public void lookUp(List<RowKey> keys, StoredRow.Visitor visitor) throws IOException {
        flush();
        StoredRow.readAll(server, null, keys.stream(), visitor);
    }

    @Override
    public RowStore.Cursor scan(TableName table) throws IOException {
        flush();
        cache.clear();
        forgetValues();
        return RowStore.Cursor.of(server.now(), table, KeyRange.all());
    }

    @Override
    public void store(FollowState next) throws IOException {
        flush();
        store(position().with(next));
    }

    /** Writes what is queued, and a position that belongs to no part. */
    public void store(Position next) throws IOException {
        flush();
        if (!next.equals(position)) {
            changeState(next, null);
        }
    }

    /** The same, for a position that has every change up to a time of the source. */
    public void storeReached(Position next, long micros) throws IOException {
        flush();
        storeEarlierBreaks();
        own.reach(micros);
        changeState(next, null);
    }

    /** Lets the following positions and breaks have the time that was reached at an earlier LSN. */
    public void takeReachedTimeBackTo(long lsn) throws IOException {
        storeEarlierBreaks();
        own.reach(TableBreaks.reachedAt(server, name.position(), lsn));
    }

    /** Records that a table should be followed, but cannot be added yet. */
    public void storeWaiting(String table) throws IOException {
        storeBreaks(table, TableBreaks::beforeLoad);
    }

    /** Records that a table in doubt has missed changes at an unknown time. The break ends with the doubt. */
    public void storeUndatedGap(TableName table) throws IOException {
        storeBreaks(table.toString(), TableBreaks::withUndatedGap);
    }

    private void storeBreaks(String table, UnaryOperator<TableBreaks> change) throws IOException {
        flush();
        storeEarlierBreaks();
        commitInBatches(own.changedBreaks(table, change));
    }

    private void storeEarlierBreaks() throws IOException {
        own.beginRequest();
        commitInBatches(own.earlierBreaks(server, position));
    }

    private void commitInBatches(List<Write> writes) throws IOException {
        if (!writes.isEmpty()) {
            commit(position, commitAllButLastBatch(writes));
        }
    }

    @Override
    public void record(FollowState next, String kind, Map<String, String> details) throws IOException {
        flush();
        record(position().with(next), kind, details);
    }

    private void record(Position next, String kind, Map<String, String> details) throws IOException {
        changeState(next, new Part(next, kind, "", 1, true, details, Author.NONE, List.of(), new Notes()));
    }

    /** Writes a part of a comparison. It may change the state of its own table. */
    public void record(
            Position next,
            String kind,
            long number,
            boolean complete,
            Map<String, String> details,
            List<RowWrite> rows,
            Notes notes)
            throws IOException {
        flush();
        storeEarlierBreaks();
        String key = Part.keyAt(next, sequence + 1);
        enqueue(new Part(
                next,
                kind,
                key,
                number,
                complete,
                details,
                TransactionAuthor.ofFollower(kind.equals(Part.COPY) ? "initial load" : "repair"),
                rows,
                notes));
        flush();
        rows.forEach(row -> recent.remove(row.key()));
    }

    /** Records that the ledger may lack changes. A gap begins an epoch. */
    public void recordGap(Position next, String cause) throws IOException {
        assert !hasQueued() : "the position would leave out the parts that wait";
        Map<String, String> details = Map.of(
                "cause",
                JsonText.quote(cause),
                "after",
                JsonText.quote(Source.lsnText(position == null ? 0 : position.lsn())));
        record(next.with(next.state().afterGap(cause)), Part.GAP, details);
        progress.note("recorded a gap in '" + name.transactions() + "': " + cause);
    }

    /**
     * Writes a position with its state. The states of thousands of tables need several batches. The last one has the
     * record of the source and that of the part, so a restart before it does the same work again.
     */
    private void changeState(Position next, @Nullable Part part) throws IOException {
        storeEarlierBreaks();
        List<Write> writes = commitAllButLastBatch(own.changedTables(position, next));
        writes.addAll(own.changedSource(position, next));
        if (part != null) {
            writes.add(own.record(Part.keyAt(next, sequence + 1), part, Set.of(), part.notes()));
        }
        commit(next, writes);
        position = next;
    }

    /** Returns the writes that are left. */
    private List<Write> commitAllButLastBatch(List<Write> states) throws IOException {
        List<Write> writes = new ArrayList<>();
        int weight = 0;
        for (Write state : states) {
            if (weight > STATES_WEIGHT_MAX) {
                commit(position, writes);
                writes.clear();
                weight = 0;
            }
            writes.add(state);
            weight += 512 + Objects.requireNonNull(state.value()).length;
        }
        return writes;
    }

    /** @param at null only before the first position */
    private void commit(@Nullable Position at, List<Write> writes) throws IOException {
        List<Write> all = new ArrayList<>(writes);
        if (at != null) {
            all.add(0, own.position(at, sequence));
        }
        try {
            long first = server.execute(IdempotentWriter.call(all, Author.NONE, true))
                    .commit()
                    .sequence();
            sequence = at == null ? sequence : first;
            own.committed(all);
        } catch (RefusedException e) {
            throw new OvertakenException(Refusals.requireConflict(e));
        }
    }

    public void flush() throws IOException {
        load(queue.batches());
        while (!queue.isEmpty()) {
            write(queue.nextChain());
        }
        if (cacheWeight > CACHE_WEIGHT_MAX) {
            cache.clear();
            cacheWeight = 0;
        }
        if (recentWeight > CACHE_WEIGHT_MAX) {
            forgetValues();
        }
    }

    private void load(List<Batch> batches) throws IOException {
        Stream<RowKey> keys =
                batches.stream().flatMap(batch -> batch.parts.stream()).flatMap(Part::keysToRead);
        StoredRow.readAll(
                server,
                null,
                keys.filter(key -> !cache.containsKey(key)),
                (key, stored) -> cache.put(key, stored.withoutValue()));
    }

    /** Writes at least the first batch, and takes what is written from the queue. */
    private void write(List<Batch> chain) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                attempt(chain);
                return;
            } catch (RefusedException e) {
                RefusedException conflict = Refusals.requireConflict(e);
                if (attempt == ATTEMPTS
                        || StoredRow.read(server.now(), positionKey).sequence() != sequence) {
                    throw new OvertakenException(conflict);
                }
                chain.forEach(batch -> batch.keys.forEach(cache::remove));
                forgetValues();
            }
        }
    }

    private void attempt(List<Batch> chain) throws IOException {
        load(chain);
        own.beginRequest();
        Map<RowKey, StoredRow> pending = new HashMap<>();
        List<BulkCalls.Batch> requests = new ArrayList<>();
        Position before = position;
        for (Batch batch : chain) {
            requests.add(resolve(batch, before, requests.isEmpty() ? sequence : null, pending));
            before = batch.last().position();
        }
        List<Long> sequences = send(requests);
        queue.removeWritten(sequences.size(), chain.size());
        for (int i = 0; i < sequences.size(); i++) {
            sequence = sequences.get(i);
            position = chain.get(i).last().position();
            remember(chain.get(i), requests.get(i).writes());
        }
    }

    /**
     * The position comes first, because with shards only the first key's sequence is reported. The records of the parts
     * come last, because a chain needs a unique key there.
     *
     * @param pending what the request writes before this batch; gets the rows of this one
     */
    private BulkCalls.Batch resolve(
            Batch batch, @Nullable Position before, @Nullable Long expected, Map<RowKey, StoredRow> pending)
            throws OvertakenException {
        Position next = batch.last().position();
        List<Write> writes = new ArrayList<>(List.of(own.position(next, expected)));
        List<Write> records = new ArrayList<>();
        Function<RowKey, StoredRow> known = key -> pending.getOrDefault(key, Objects.requireNonNull(cache.get(key)));
        for (Part part : batch.parts) {
            Notes notes = part.notes().copy();
            Map<RowKey, StoredRow> written = new LinkedHashMap<>();
            for (RowWrite row : part.rows()) {
                if (row.mode() == RowWrite.Mode.EVENT && known.apply(row.key()).exists()) {
                    throw new OvertakenException(row.key());
                }
                Write write = row.resolve(known.apply(row.key()), known.apply(row.origin()), notes);
                if (write != null) {
                    writes.add(write);
                    written.put(row.key(), StoredRow.of(StoredRow.PENDING, write.value()));
                }
            }
            pending.putAll(written);
            records.add(own.record(part.key(), part, written.keySet(), notes));
            progress.warnOf(notes);
        }
        writes.addAll(own.changedTables(before, next));
        writes.addAll(own.changedSource(before, next));
        writes.addAll(records);
        return new BulkCalls.Batch(writes, batch.last().author());
    }

    /** Returns the first sequence of each batch that was written. */
    private List<Long> send(List<BulkCalls.Batch> chain) throws IOException {
        BulkCalls.Batch first = chain.get(0);
        try {
            Optional<List<Long>> written =
                    chain.size() > 1 ? server.execute(BulkCalls.batches(chain)) : Optional.empty();
            return written.isPresent()
                    ? written.get()
                    : List.of(server.execute(IdempotentWriter.call(first.writes(), first.onBehalfOf(), true))
                            .commit()
                            .sequence());
        } catch (RefusedException e) {
            throw Refusals.explained(e, first.writes());
        }
    }

    /** Caches the rows of the batch that was written last. */
    private void remember(Batch batch, List<Write> writes) {
        batch.keys.forEach(cache::remove);
        own.committed(writes);
        int rows = 0;
        for (Write write : writes) {
            RowKey key = new RowKey(write.table(), write.key());
            if (batch.keys.contains(key)) {
                rows++;
                if (!sharded && !batch.last().kind().equals(Part.COPY)) {
                    expect(key, StoredRow.of(sequence + rows, write.value()));
                }
            }
        }
        for (Part part : batch.parts) {
            progress.marked(part.notes()
                    .keys()
                    .getOrDefault(Notes.Kind.DOUBTFUL, Set.of())
                    .size());
        }
        progress.wrote(rows);
    }
}
