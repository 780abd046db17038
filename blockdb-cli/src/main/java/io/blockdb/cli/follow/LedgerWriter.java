package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.AccountCalls;
import io.blockdb.client.wire.BulkCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.Write;
import io.blockdb.db.RefusedException;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Packs parts into batches, and writes each exactly once. A batch depends on the position before it, and on each record
 * that it replaces. So neither a repeated request nor a second follower can write twice, and no erasure is overlooked.
 * Batches that wait go in one request, as a chain, and share their syncs.
 *
 * <p>Threading: one thread at a time.
 */
final class LedgerWriter implements RowStore {

    private static final int CHAIN_MAX = 256;
    private static final int CACHE_WEIGHT_MAX = 8 << 20;
    private static final int QUEUE_WEIGHT_MAX = Part.WEIGHT_MAX / 4;
    private static final int ATTEMPTS = 5;

    private final RemoteDatabase server;
    private final FollowerName name;
    private final FollowProgress progress;
    private final RowKey positionKey;
    private final boolean sharded;

    /** What the ledger probably has, without values. A wrong guess fails a condition. */
    private final Map<RowKey, StoredRow> cache = new HashMap<>();

    private final List<Batch> queue = new ArrayList<>();
    private final Set<RowKey> queuedKeys = new HashSet<>();
    private long cacheWeight;
    private long queueWeight;
    private long sequence;
    private String principal = "";
    private @Nullable Position position;

    /** How many batches the next request has. Other writers end a chain early, and its rest was then sent in vain. */
    private int chainLength = 2;

    /** Parts that have one author, and no key twice. */
    private static final class Batch {
        final List<Part> parts = new ArrayList<>();
        final Set<RowKey> keys = new HashSet<>();
        int weight;

        Part last() {
            return parts.get(parts.size() - 1);
        }

        boolean takes(Part part, int more) {
            return parts.get(0).author().equals(part.author())
                    && keys.size() + parts.size() + part.rows().size() <= Part.ROWS_MAX
                    && weight + more <= Part.WEIGHT_MAX
                    && part.rows().stream().noneMatch(row -> keys.contains(row.key()));
        }
    }

    /** The position in the ledger is not the one that this writer knows. A new writer can go on from there. */
    static final class OvertakenException extends IOException {
        private static final long serialVersionUID = 1L;

        OvertakenException(RefusedException cause) {
            super("an answer of BlockDB was lost, or somebody else writes to the follower's tables", cause);
        }
    }

    LedgerWriter(RemoteDatabase server, FollowerName name, FollowProgress progress) throws IOException {
        this.server = server;
        this.name = name;
        this.progress = progress;
        positionKey = new RowKey(name.position(), Position.KEY);
        Moment moment = LedgerTables.fixedMoment(server);
        sharded = moment.cut().hasShards();
        sequence = StoredRow.read(moment, positionKey).sequence();
        position = Position.read(moment, name.position());
    }

    boolean hasPosition() {
        return position != null;
    }

    /** The position that is durable. */
    Position position() {
        return Objects.requireNonNull(position);
    }

    boolean hasQueued() {
        return !queue.isEmpty();
    }

    @Override
    public void add(Part part) throws IOException {
        if (!part.author().hasEndUser() && part.details().containsKey("context")) {
            progress.warnOnce("a message names no valid user, so it is only in '" + name.transactions()
                    + "': expected JSON whose \"user\" has up to 128 bytes, without / and #");
        }
        int weight = part.weight();
        if (queue.isEmpty() || !queue.get(queue.size() - 1).takes(part, weight)) {
            queue.add(new Batch());
        }
        Batch batch = queue.get(queue.size() - 1);
        batch.parts.add(part);
        batch.weight += weight;
        for (RowWrite row : part.rows()) {
            batch.keys.add(row.key());
            cacheWeight += row.key().weight();
            if (queuedKeys.add(row.key())
                    && (row.mode() == RowWrite.Mode.INSERT || row.mode() == RowWrite.Mode.EVENT)) {
                expect(row.key(), StoredRow.ABSENT);
            }
        }
        queueWeight += weight;
        if (queueWeight > QUEUE_WEIGHT_MAX) {
            flush();
        }
    }

    @Override
    public void expect(RowKey key, StoredRow stored) {
        cache.putIfAbsent(key, stored.withoutValue());
    }

    @Override
    public StoredRow get(RowKey key) throws IOException {
        if (queuedKeys.contains(key)) {
            flush();
        }
        Entry entry = server.now().get(key.table(), key.bytes(), EntryDetail.AUTHOR);
        StoredRow stored = entry == null ? StoredRow.ABSENT : StoredRow.of(entry.revision());
        Entry.Author author = entry == null ? null : entry.author();
        if (author != null && isForeign(Author.parse(author.id()).principal())) {
            // What another principal has written must not become part of a row.
            stored = stored.withoutValue();
        }
        cache.put(key, stored.withoutValue());
        return stored;
    }

    @Override
    public RowStore.Cursor scan(TableName table) throws IOException {
        flush();
        cache.clear();
        return RowStore.Cursor.of(server.now(), table);
    }

    /** Without authentication, writers cannot be told apart. */
    private boolean isForeign(String writer) throws IOException {
        if (!writer.isEmpty() && principal.isEmpty()) {
            principal = server.execute(AccountCalls.caller().orEmpty(ErrorCode.values()))
                    .orElse("");
        }
        return !writer.isEmpty() && !writer.equals(principal);
    }

    /** Writes what is queued, and a position that belongs to no part. */
    void store(Position next) throws IOException {
        flush();
        if (!next.equals(position)) {
            try {
                List<Write> writes =
                        new ArrayList<>(List.of(put(name.position(), Position.KEY, next.toJson(), sequence)));
                addState(writes, position, next);
                sequence = server.execute(IdempotentWriter.call(writes, Author.NONE, true))
                        .commit()
                        .sequence();
                position = next;
            } catch (RefusedException e) {
                throw new OvertakenException(requireConflict(e));
            }
        }
    }

    /** Records that the ledger may lack changes. A gap begins an epoch. */
    void recordGap(Position next, String cause) throws IOException {
        FollowState old = next.state();
        FollowState state =
                new FollowState(old.identity(), old.epoch() + 1, old.publication(), old.tables(), old.incidents());
        Map<String, String> details = Map.of(
                "cause",
                JsonText.quote(cause),
                "after",
                JsonText.quote(Source.lsnText(position == null ? 0 : position.lsn())));
        add(new Part(
                next.with(state.after(Part.GAP, cause)),
                Part.GAP,
                0,
                1,
                true,
                details,
                Author.NONE,
                List.of(),
                new Notes()));
        flush();
        progress.note("recorded a gap in '" + name.transactions() + "': " + cause);
    }

    void flush() throws IOException {
        load(queue);
        while (!queue.isEmpty()) {
            write(nextChain());
        }
        queuedKeys.clear();
        queueWeight = 0;
        if (cacheWeight > CACHE_WEIGHT_MAX) {
            cache.clear();
            cacheWeight = 0;
        }
    }

    private void load(List<Batch> batches) throws IOException {
        Stream<RowKey> keys =
                batches.stream().flatMap(batch -> batch.parts.stream()).flatMap(Part::keysToRead);
        cache.putAll(StoredRow.readAll(server, null, keys.filter(key -> !cache.containsKey(key))));
    }

    /** The first batches of the queue, as many as fit into a request. */
    private List<Batch> nextChain() {
        int length = 0;
        for (int writes = 0, weight = 0; !sharded && length < Math.min(chainLength, queue.size()); length++) {
            Batch batch = queue.get(length);
            writes += batch.keys.size() + batch.parts.size() + 2;
            weight += batch.weight;
            if (writes > Part.ROWS_MAX || weight > Part.WEIGHT_MAX) {
                break;
            }
        }
        return List.copyOf(queue.subList(0, Math.max(1, length)));
    }

    /** Writes at least the first batch, and takes what is written from the queue. */
    private void write(List<Batch> chain) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                attempt(chain);
                return;
            } catch (RefusedException e) {
                RefusedException conflict = requireConflict(e);
                if (attempt == ATTEMPTS
                        || StoredRow.read(server.now(), positionKey).sequence() != sequence) {
                    throw new OvertakenException(conflict);
                }
                chain.forEach(batch -> batch.keys.forEach(cache::remove));
            }
        }
    }

    private static RefusedException requireConflict(RefusedException refusal) {
        if (refusal.reason() != RefusedException.Reason.CONDITION_FAILED
                && refusal.reason() != RefusedException.Reason.TABLE_CHANGED) {
            throw refusal;
        }
        return refusal;
    }

    private void attempt(List<Batch> chain) throws IOException {
        load(chain);
        Map<RowKey, StoredRow> pending = new HashMap<>();
        List<BulkCalls.Batch> requests = new ArrayList<>();
        Position before = position;
        for (Batch batch : chain) {
            requests.add(resolve(batch, before, requests.isEmpty() ? sequence : null, pending));
            before = batch.last().position();
        }
        List<Long> sequences = send(requests);
        chainLength = sequences.size() < chain.size()
                ? sequences.size() + 1
                : Math.min(CHAIN_MAX, chainLength + chain.size());
        queue.subList(0, sequences.size()).clear();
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
            Batch batch, @Nullable Position before, @Nullable Long expected, Map<RowKey, StoredRow> pending) {
        Position next = batch.last().position();
        List<Write> writes = new ArrayList<>(List.of(put(name.position(), Position.KEY, next.toJson(), expected)));
        List<Write> records = new ArrayList<>();
        Function<RowKey, StoredRow> known = key -> pending.getOrDefault(key, Objects.requireNonNull(cache.get(key)));
        for (Part part : batch.parts) {
            Notes notes = part.notes().copy();
            Map<RowKey, StoredRow> written = new LinkedHashMap<>();
            for (RowWrite row : part.rows()) {
                Write write = row.resolve(known.apply(row.key()), known.apply(row.origin()), notes);
                if (write != null) {
                    writes.add(write);
                    written.put(row.key(), StoredRow.of(StoredRow.PENDING, write.value()));
                }
            }
            pending.putAll(written);
            records.add(put(name.transactions(), part.key(), part.toJson(written.keySet(), notes), null));
            progress.warnOf(notes);
        }
        addState(writes, before, next);
        writes.addAll(records);
        return new BulkCalls.Batch(writes, batch.last().author());
    }

    private void addState(List<Write> writes, @Nullable Position before, Position next) {
        if (before == null || !next.state().equals(before.state())) {
            writes.add(put(name.position(), Position.STATE_KEY, next.state().toJson(), null));
        }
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
            throw explained(e, first.writes());
        }
    }

    /** Caches the rows of the batch that was written last. */
    private void remember(Batch batch, List<Write> writes) {
        batch.keys.forEach(cache::remove);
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
        progress.wrote(rows);
    }

    /** The log keeps a refused row, so correcting it in PostgreSQL does not help. */
    private static RuntimeException explained(RefusedException refusal, List<Write> writes) {
        boolean rule = refusal.reason() == RefusedException.Reason.RULE_VIOLATED;
        if (!rule && refusal.reason() != RefusedException.Reason.DUPLICATE_VALUE) {
            return refusal;
        }
        String row = refusal.operations().stream()
                .findFirst()
                .map(writes::get)
                .map(write -> new RowKey(write.table(), write.key()).toString())
                .orElse("a row");
        return FollowException.refusal(
                "BlockDB refuses " + row + ": " + refusal.getMessage(),
                "The history needs each committed row, so "
                        + (rule ? "remove the rule with table alter --require ''" : "delete the unique index")
                        + ", and start the follower again");
    }

    private static Write put(TableName table, String key, byte[] value, @Nullable Long expected) {
        return new Write(table, key.getBytes(UTF_8), value, 0, 0, expected);
    }
}
