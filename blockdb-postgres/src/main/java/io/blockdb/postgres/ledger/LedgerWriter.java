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
 * Writes transaction parts to the ledger in batches, each part exactly once. A batch is conditional on the connector's
 * previous position, and on each record that it replaces (optimistic concurrency control). Neither a repeated request
 * nor a second connector can therefore write twice, and no erasure is overlooked. Batches that wait in the
 * {@link BatchQueue} are sent in one request, and share their fsyncs.
 *
 * <p>A new request begins whenever the source's commit time enters a new second. For each second, some block of the
 * ledger therefore ends with exactly the transactions up to that second.
 *
 * <p>The connector's state changes only in a separate request, after all queued parts are written. Each queued part
 * therefore has the stored state, and a table is durably in doubt before the affected changes are written.
 *
 * <p>Threading: not thread-safe.
 */
public final class LedgerWriter implements RowStore {

    private static final int CACHE_WEIGHT_MAX = 8 << 20;
    private static final int ATTEMPTS = 5;

    /** The approximate limit on the bytes of table states in one batch. */
    private static final int STATES_WEIGHT_MAX = 2 << 20;

    private final LedgerServer server;
    private final ConnectorName name;
    private final FollowProgress progress;
    private final RowKey positionKey;
    private final boolean sharded;
    private final OwnRecords ownRecords;

    /**
     * The sequence and erasure status that each key probably has in the ledger, without values. It supplies the
     * conditions of writes, so an outdated entry only makes a condition fail.
     */
    private final Map<RowKey, StoredRow> cache = new HashMap<>();

    /**
     * Recently read or written records with their values, as they will be once the queue is flushed. The old rows of
     * changes are checked against these.
     */
    private final Map<RowKey, Recent> recent = new HashMap<>();

    private final BatchQueue queue;
    private long cacheWeight;
    private long recentWeight;
    /** The sequence of the stored position's entry, on which the next batch is conditional. */
    private long positionSequence;

    private boolean assumesNewEventKeys;

    /**
     * The principal as which the connector is authenticated, or null until first needed. It is empty if the server has
     * no authentication, in which case writers cannot be told apart.
     */
    private @Nullable String principal;

    private @Nullable Position position;

    /**
     * A cached record with its value.
     *
     * @param own whether this writer wrote the value
     */
    private record Recent(StoredRow stored, boolean own) {}

    /**
     * Thrown when the ledger differs from what this writer expected, for example after a lost response or another
     * client's write. The caller can recover by creating a new writer, which rereads the position.
     */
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
        StoreSnapshot snapshot = LedgerTables.fixedMoment(server);
        sharded = snapshot.cut().hasShards();
        queue = new BatchQueue(sharded);
        positionSequence = StoredRow.read(snapshot, positionKey).sequence();
        position = Position.read(snapshot, name.position());
        ownRecords = new OwnRecords(name, snapshot);
    }

    /**
     * Skips the lookup of each event's key, on the assumption that it is unused. After an {@link OvertakenException},
     * the caller must continue with a new writer that does look the keys up.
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
     * Returns the last time at which a shard may have lost blocks, in microseconds since the epoch, or 0 if none has.
     * The position can survive the loss of rows in another shard, so the slot would show no gap. An unsharded ledger
     * loses position and rows together.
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

    /**
     * Caches the records as a part will leave them, so that the next change of the same row needs neither a lookup nor
     * a flush.
     */
    private void predict(Part part) {
        Map<RowKey, Recent> after = new HashMap<>();
        for (RowWrite row : part.rows()) {
            if (assumesNewEventKeys && row.mode() == RowWrite.Mode.EVENT && !recent.containsKey(row.key())) {
                // Do not cache a new outbox event, because its key is rarely read again. If the key is read, get()
                // flushes the queue first.
                continue;
            }
            Write write = row.resolve(cachedOrAbsent(row.key()), cachedOrAbsent(row.origin()), new Notes());
            if (write != null) {
                StoredRow stored = StoredRow.of(StoredRow.PENDING, write.value());
                after.put(row.key(), new Recent(stored, !stored.erased()));
                recentWeight += row.weight();
            }
        }
        recent.putAll(after);
    }

    /**
     * Returns the cached record of a key, or {@link StoredRow#ABSENT}. The record may have been erased since it was
     * cached. A write that relies on it then fails its condition, and the retry withholds the value.
     */
    private StoredRow cachedOrAbsent(RowKey key) {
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
        return cachedOrAbsent(key);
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
        // A bulk lookup does not return authors, so read this record with a single get.
        Entry entry = server.now().get(key.table(), key.bytes(), EntryDetail.AUTHOR);
        StoredRow stored = entry == null ? StoredRow.ABSENT : StoredRow.of(entry.revision());
        Entry.Author author = entry == null ? null : entry.author();
        String writer = author == null ? "" : Author.parse(author.id()).principal();
        return writer.isEmpty() || writer.equals(principal) ? stored : stored.withoutValue();
    }

    /** Drops all cached values, so that no erased value stays in memory, and other clients' writes are noticed. */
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

    /** Flushes the queue, and then stores a position and any changed connector state, without a transaction record. */
    public void store(Position next) throws IOException {
        flush();
        if (!next.equals(position)) {
            changeState(next, null);
        }
    }

    /**
     * Flushes the queue, and then stores a position with a new watermark: the ledger has every change up to the source
     * time {@code micros}.
     */
    public void storeReached(Position next, long micros) throws IOException {
        flush();
        storeEarlierBreaks();
        ownRecords.reach(micros);
        changeState(next, null);
    }

    /**
     * Rewinds the watermark to the one recorded before the connector read past {@code lsn}. Subsequent positions and
     * recording gaps use that earlier time.
     */
    public void takeReachedTimeBackTo(long lsn) throws IOException {
        storeEarlierBreaks();
        ownRecords.reach(TableBreaks.reachedAt(server, name.position(), lsn));
    }

    /**
     * Opens a recording gap for a table that should be captured, but cannot be added yet. Does nothing if the table
     * already has recorded gaps.
     */
    public void storeWaiting(String table) throws IOException {
        storeBreaks(table, TableBreaks::beforeLoad);
    }

    /**
     * Opens a recording gap for a table in doubt that has missed changes at an unknown time. The gap ends with the
     * table's comparison.
     */
    public void storeUndatedGap(TableName table) throws IOException {
        storeBreaks(table.toString(), TableBreaks::withUndatedGap);
    }

    private void storeBreaks(String table, UnaryOperator<TableBreaks> change) throws IOException {
        flush();
        storeEarlierBreaks();
        commitInBatches(ownRecords.changedBreaks(table, change));
    }

    private void storeEarlierBreaks() throws IOException {
        ownRecords.beginRequest();
        commitInBatches(ownRecords.earlierBreaks(server, position));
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

    /**
     * Writes one batch of rows from the initial load or the repair of a table, with the connector as author. Flushes
     * all queued changes first.
     *
     * @param next the replication position to store with the rows. It includes the table's state, which may have
     *     changed
     * @param kind {@link Part#COPY} for an initial load, or {@link Part#REPAIR}
     * @param number the batch's number within the load or repair, from 1
     * @param complete whether this is the last batch
     */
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
        String key = Part.keyAt(next, positionSequence + 1);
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

    /**
     * Writes a gap record, which says that the ledger may lack changes, and stores the position. This starts a new
     * epoch in the keys of transaction records.
     */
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
     * Writes a position and the changed connector state, and the transaction record of {@code part} unless that is
     * null. The states of thousands of tables need several batches. Only the last batch has the new position, the
     * source's state and the transaction record. After a crash before that batch, the work is repeated.
     */
    private void changeState(Position next, @Nullable Part part) throws IOException {
        storeEarlierBreaks();
        List<Write> writes = commitAllButLastBatch(ownRecords.changedTables(position, next));
        writes.addAll(ownRecords.changedSource(position, next));
        if (part != null) {
            writes.add(ownRecords.record(Part.keyAt(next, positionSequence + 1), part, Set.of(), part.notes()));
        }
        commit(next, writes);
        position = next;
    }

    /**
     * Splits writes of connector state into size-limited batches, and commits all but the last batch. Returns the last
     * batch's writes, for the caller to commit.
     */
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

    /**
     * Commits writes as one batch, together with a conditional write of the position.
     *
     * @param at the position to write; null only before the first position is stored
     */
    private void commit(@Nullable Position at, List<Write> writes) throws IOException {
        List<Write> all = new ArrayList<>(writes);
        if (at != null) {
            all.add(0, ownRecords.position(at, positionSequence));
        }
        try {
            long first = server.execute(IdempotentWriter.call(all, Author.NONE, true))
                    .commit()
                    .sequence();
            positionSequence = at == null ? positionSequence : first;
            ownRecords.committed(all);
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

    /**
     * Sends batches in one request, of which at least the first is written, and removes the written batches from the
     * queue. After a conflict it rereads the records and retries, unless the stored position has changed.
     */
    private void write(List<Batch> chain) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                attempt(chain);
                return;
            } catch (RefusedException e) {
                RefusedException conflict = Refusals.requireConflict(e);
                if (attempt == ATTEMPTS
                        || StoredRow.read(server.now(), positionKey).sequence() != positionSequence) {
                    throw new OvertakenException(conflict);
                }
                chain.forEach(batch -> batch.keys.forEach(cache::remove));
                forgetValues();
            }
        }
    }

    private void attempt(List<Batch> chain) throws IOException {
        load(chain);
        ownRecords.beginRequest();
        Map<RowKey, StoredRow> pending = new HashMap<>();
        List<BulkCalls.Batch> requests = new ArrayList<>();
        Position before = position;
        for (Batch batch : chain) {
            requests.add(resolve(batch, before, requests.isEmpty() ? positionSequence : null, pending));
            before = batch.last().position();
        }
        List<Long> sequences = send(requests);
        queue.removeWritten(sequences.size(), chain.size());
        for (int i = 0; i < sequences.size(); i++) {
            positionSequence = sequences.get(i);
            position = chain.get(i).last().position();
            remember(chain.get(i), requests.get(i).writes());
        }
    }

    /**
     * Builds the conditional writes of one batch. The position comes first, because with shards only the first key's
     * sequence is reported. The transaction records come last, because the server makes the next batch conditional on
     * the last put, whose key must be unique.
     *
     * @param expected the sequence that the stored position must have; null for all but the request's first batch
     * @param pending the rows that earlier batches of the request write. This batch's rows are added
     */
    private BulkCalls.Batch resolve(
            Batch batch, @Nullable Position before, @Nullable Long expected, Map<RowKey, StoredRow> pending)
            throws OvertakenException {
        Position next = batch.last().position();
        List<Write> writes = new ArrayList<>(List.of(ownRecords.position(next, expected)));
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
            records.add(ownRecords.record(part.key(), part, written.keySet(), notes));
            progress.warnOf(notes);
        }
        writes.addAll(ownRecords.changedTables(before, next));
        writes.addAll(ownRecords.changedSource(before, next));
        writes.addAll(records);
        return new BulkCalls.Batch(writes, batch.last().author());
    }

    /**
     * Sends the batches in one request, and returns the first sequence of each batch that was written. The server may
     * write only a prefix of them.
     */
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

    /** Updates the caches and the progress counters for the batch that was just written. */
    private void remember(Batch batch, List<Write> writes) {
        batch.keys.forEach(cache::remove);
        ownRecords.committed(writes);
        int rows = 0;
        for (Write write : writes) {
            RowKey key = new RowKey(write.table(), write.key());
            if (batch.keys.contains(key)) {
                rows++;
                if (!sharded && !batch.last().kind().equals(Part.COPY)) {
                    expect(key, StoredRow.of(positionSequence + rows, write.value()));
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
